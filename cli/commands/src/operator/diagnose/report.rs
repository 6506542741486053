//! Results of the checks, as text and as JSON.

use std::net::SocketAddr;

use api::view::ConditionView;
use serde_json::{Value, json};
use wire::Carrier;

/// The result of one check, with its explanation.
#[derive(Clone, Debug)]
pub(super) enum Outcome {
    Pass(String),
    Fail(String),
    /// It has failed, but is not needed.
    Warn(String),
    Skip(String),
}

impl Outcome {
    pub(super) const fn has_failed(&self) -> bool {
        matches!(self, Self::Fail(_))
    }

    fn status_and_detail(&self) -> (&'static str, &str) {
        match self {
            Self::Pass(detail) => ("pass", detail),
            Self::Fail(detail) => ("fail", detail),
            Self::Warn(detail) => ("warn", detail),
            Self::Skip(detail) => ("skip", detail),
        }
    }
}

/// The results for one address of a server.
pub(super) struct Report {
    server: String,
    address: Option<SocketAddr>,
    name: Outcome,
    pub(super) udp: Outcome,
    pub(super) packet_size: Outcome,
    pub(super) certificate: Outcome,
    pub(super) tcp: Outcome,
    transport: Outcome,
}

impl Report {
    /// Begins a report with the outcome of name resolution.
    pub(super) fn new(server: &str, address: Option<SocketAddr>, name: Outcome) -> Self {
        let skipped = || Outcome::Skip("an earlier check failed".to_owned());
        Self {
            server: server.to_owned(),
            address,
            name,
            udp: skipped(),
            packet_size: skipped(),
            certificate: skipped(),
            tcp: skipped(),
            transport: skipped(),
        }
    }

    /// Returns what a new connection would use, if anything works. Failures of the other way then become warnings.
    pub(super) fn choose_carrier(&mut self, forced: Option<Carrier>) -> Option<Carrier> {
        let ways = [(Carrier::Udp, &self.packet_size), (Carrier::Tcp, &self.tcp)];
        let (carrier, _) = ways.into_iter().find(|(carrier, outcome)| {
            matches!(outcome, Outcome::Pass(_)) && forced.is_none_or(|forced| forced == *carrier)
        })?;

        for outcome in [&mut self.udp, &mut self.packet_size, &mut self.tcp] {
            if let Outcome::Fail(detail) = outcome {
                *outcome = Outcome::Warn(std::mem::take(detail));
            }
        }
        self.transport = Outcome::Pass(format!("new connections use {}", carrier.as_str().to_uppercase()));
        Some(carrier)
    }

    pub(super) fn finish(self) -> Section {
        let checks = [
            ("name", self.name),
            ("udp", self.udp),
            ("packet-size", self.packet_size),
            ("certificate", self.certificate),
            ("tcp", self.tcp),
            ("transport", self.transport),
        ];
        Section {
            server: self.server,
            address: self.address,
            checks: checks.map(|(name, outcome)| (name.to_owned(), outcome)).into(),
        }
    }
}

/// A part of the command's output.
pub(super) struct Section {
    server: String,
    address: Option<SocketAddr>,
    checks: Vec<(String, Outcome)>,
}

impl Section {
    /// Shows each of the agent's conditions as a failed check; none if it has none.
    pub(super) fn of_conditions(conditions: Vec<ConditionView>) -> Option<Self> {
        let check = |ConditionView { kind, message, remedy, since, .. }| {
            let since = since.split_once('.').map_or(since.clone(), |(seconds, _)| format!("{seconds}Z"));
            (kind, Outcome::Fail(format!("{message} (since {since}). {remedy}")))
        };
        let checks = Vec::from_iter(conditions.into_iter().map(check));
        (!checks.is_empty()).then(|| Self { server: "this agent".to_owned(), address: None, checks })
    }

    pub(super) fn has_failed(&self) -> bool {
        self.checks.iter().any(|(_, outcome)| outcome.has_failed())
    }

    pub(super) fn to_text(&self) -> String {
        let lines = self.checks.iter().map(|(name, outcome)| {
            let (status, detail) = outcome.status_and_detail();
            format!("  {status}  {name:<11}  {detail}\n")
        });
        format!("{}\n{}\n", self.server, String::from_iter(lines))
    }

    pub(super) fn to_json(&self) -> Value {
        let checks = self.checks.iter().map(|(name, outcome)| {
            let (status, detail) = outcome.status_and_detail();
            json!({ "Name": name, "Status": status, "Detail": detail })
        });
        json!({ "Server": self.server, "Address": self.address, "Failed": self.has_failed(), "Checks": Vec::from_iter(checks) })
    }
}
