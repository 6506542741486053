//! From the `check` blocks of a service to probes with final addresses, and to the rules for their results.

use connector::{Tls, Trust};
use lifecycle::offer::{CheckRestartRules, CheckRules};
use model::{Check, CheckRestart, CheckType, Name, Nanos, OnUpdate, ServiceHealth, ServiceInstance};
use sha2::{Digest, Sha256};

use super::check::{CheckKind, CheckSpec};
use super::offer::Owned;
use super::registration::counts_for_health;
use super::script::Script;
use crate::task::Scope;

impl Owned<'_> {
    /// Says which checks of the service are not made.
    pub(super) fn unmade(&self, instance: &ServiceInstance) -> Vec<String> {
        let reason = |check: &Check| match self.kind(check, instance) {
            CheckKind::Unsupported(reason) => Some(format!(
                "check {:?} of service {:?} is not made: {reason}",
                check.name, self.service.name
            )),
            CheckKind::Tcp(_) | CheckKind::Http { .. } | CheckKind::Grpc { .. } | CheckKind::Script(_) => {
                None
            }
        };
        self.service.checks.iter().filter_map(reason).collect()
    }

    pub(super) fn check(&self, check: &Check, instance: &ServiceInstance) -> (CheckRules, CheckSpec) {
        let text = |text: &str| self.scope.text(text);
        let id = Name::from(self.check_id(check));
        let name = Name::from(text(&check.name));
        let kind = self.kind(check, instance);
        // What cannot be made tells nothing: no deployment waits for it.
        let made = !matches!(kind, CheckKind::Unsupported(_));
        let counts = self.on_update(check) != Some(OnUpdate::Ignore) && made;
        let spec = CheckSpec {
            id,
            name,
            service: Name::clone(&instance.name),
            instance: Name::clone(&instance.id),
            task: Name::from(self.task.unwrap_or_default()),
            group: Name::from(self.place.alloc.name()),
            counts,
            initial: Name::from(check.initial_status.as_str()),
            run_by_consul: self.is_in_consul() && made && !matches!(kind, CheckKind::Script(_)),
            kind,
            interval: at_least_a_second(check.interval),
            timeout: at_least_a_second(check.timeout),
            notes: Name::from(text(&check.notes)),
            warns_after: u32::try_from(check.failures_before_warning).ok().filter(|failures| *failures > 0),
            turns_after: (in_a_row(check.success_before_passing), in_a_row(check.failures_before_critical)),
        };
        let rules = CheckRules {
            id: spec.key(),
            name: Name::clone(&spec.name),
            counts: counts && counts_for_health(self.place.alloc, self.task),
            restart: check.check_restart.as_ref().filter(|_| made).and_then(|rules| self.restart(rules)),
            initial: (made && self.is_with_servers(instance))
                .then(|| check.initial_status.as_str().parse().unwrap_or(ServiceHealth::Pending)),
        };
        (rules, spec)
    }

    /// Hashes what tells one check from every other.
    fn check_id(&self, check: &Check) -> String {
        let (alloc, task) = (self.place.alloc.id.to_string(), self.task.unwrap_or_default());
        let group: &str = &self.place.alloc.group;
        let service = self.service;
        let owner: [&str; 5] = [&alloc, group, task, &service.name, &service.port_label];
        // Checks that differ only in other fields, such as two unnamed scripts, are told apart by their order.
        let earlier = service.checks.iter().take_while(|other| !std::ptr::eq(*other, check));
        let twins = earlier.filter(|other| id_fields(other) == id_fields(check)).map(|_| "twin");

        let mut hash = Sha256::new();
        for part in owner.into_iter().chain(id_fields(check)).chain(twins) {
            hash.update(part.as_bytes());
            hash.update([0]);
        }
        hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// Builds the restart rules of a check. They apply to the task that has the service, or to all tasks of the group.
    fn restart(&self, rules: &CheckRestart) -> Option<CheckRestartRules> {
        let limit = u32::try_from(rules.limit).ok().filter(|limit| *limit > 0)?;
        let tasks = match self.task {
            Some(name) => vec![Name::from(name)],
            None => {
                let group = self.place.alloc.task_group();
                group
                    .into_iter()
                    .flat_map(|group| &group.tasks)
                    .map(|task| Name::from(task.name.as_str()))
                    .collect()
            }
        };
        Some(CheckRestartRules { limit, grace: rules.grace, ignore_warnings: rules.ignore_warnings, tasks })
    }

    fn kind(&self, check: &Check, instance: &ServiceInstance) -> CheckKind {
        let check_type = check.check_type.known_in_any_case();
        if check_type == Some(CheckType::Script) {
            return self.script(check);
        }

        let (service_port, fixed) =
            (self.scope.text(&self.service.port_label), self.scope.text(&self.service.address));
        let is_published =
            self.service.address_mode.is_auto() && self.ports.iter().any(|port| *port.label == *service_port);
        let mode = &check.address_mode;
        let address = match check.port_label.as_str() {
            // The host may have no route to an address that a driver advertises.
            "" if mode.is_empty() && is_published => self.address(&service_port, mode, &fixed),
            "" if mode.is_empty() => Ok((instance.address.to_string(), instance.port)),
            "" => self.address(&service_port, mode, ""),
            // A number is a port where the service is.
            label if mode.is_empty() && !instance.address.is_empty() && label.parse::<u16>().is_ok() => {
                Ok((instance.address.to_string(), label.parse().unwrap_or(0)))
            }
            label => self.address(&self.scope.text(label), mode, &fixed),
        };
        let (host, port) = match address {
            Ok((_, 0)) => return CheckKind::Unsupported("the check has no port".to_owned()),
            Ok(address) => address,
            Err(reason) => return CheckKind::Unsupported(reason),
        };
        let address = host_and_port(&host, port);
        match check_type {
            Some(CheckType::Tcp) => CheckKind::Tcp(address),
            Some(CheckType::Http) => {
                let is_https = self.scope.text(&check.protocol).eq_ignore_ascii_case("https");
                let tls = is_https.then(|| self.tls(check, host));
                self.http(check, address, tls)
            }
            Some(CheckType::Grpc) => {
                let tls = check.grpc_use_tls.then(|| self.tls(check, host));
                CheckKind::Grpc { address, service: self.scope.text(&check.grpc_service), tls }
            }
            Some(CheckType::Script) | None => {
                let other = check.check_type.as_str().to_ascii_lowercase();
                CheckKind::Unsupported(format!("checks of type {other:?} are not supported yet"))
            }
        }
    }

    /// A command in the task that the check or its service names, or that the service belongs to.
    fn script(&self, check: &Check) -> CheckKind {
        let named =
            [check.task_name.as_str(), self.service.task_name.as_str(), self.task.unwrap_or_default()];
        let Some(task) = named.into_iter().find(|name| !name.is_empty()) else {
            return CheckKind::Unsupported("a script check needs a task".to_owned());
        };

        // A group's script runs in a task, and sees that task's variables.
        let env = self.place.alloc.credentials.service_environment(task);
        let scope = Scope { env: env.as_ref().unwrap_or(self.scope.env), ..self.scope.clone() };
        let words = std::iter::once(&check.command).chain(&check.args);
        CheckKind::Script(Script {
            task: task.to_owned(),
            command: words.map(|word| scope.text(word)).collect(),
            warning_passes: self.on_update(check) == Some(OnUpdate::IgnoreWarnings),
        })
    }

    /// Returns the policy by which a check's result affects deployments.
    fn on_update(&self, check: &Check) -> Option<OnUpdate> {
        if check.on_update.is_empty() { self.service.on_update.known() } else { check.on_update.known() }
    }

    /// Builds the TLS settings of a check.
    fn tls(&self, check: &Check, host: String) -> Tls {
        let name = self.scope.text(&check.tls_server_name);
        Tls {
            server_name: Some(if name.is_empty() { host } else { name }),
            trust: if check.tls_skip_verify { Trust::Unverified } else { Trust::System },
            identity: None,
        }
    }

    fn http(&self, check: &Check, address: String, tls: Option<Tls>) -> CheckKind {
        let text = |text: &str| self.scope.text(text);
        let path = text(&check.path);
        let header = |(name, values): (&String, &Vec<String>)| {
            values.iter().map(|value| (text(name), text(value))).collect::<Vec<_>>()
        };
        CheckKind::Http {
            address,
            method: if check.method.is_empty() { "GET".to_owned() } else { text(&check.method) },
            path: if path.starts_with('/') { path } else { format!("/{path}") },
            headers: check.header.iter().flat_map(header).collect(),
            body: text(&check.body),
            tls,
            warning_passes: self.on_update(check) == Some(OnUpdate::IgnoreWarnings),
        }
    }
}

/// Returns `host:port`, with brackets around an IPv6 address.
pub(crate) fn host_and_port(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

fn id_fields(check: &Check) -> [&str; 6] {
    [&check.name, check.check_type.as_str(), &check.path, &check.method, &check.port_label, &check.body]
}

fn in_a_row(results: i64) -> u32 {
    u32::try_from(results).unwrap_or(0).max(1)
}

fn at_least_a_second(time: Nanos) -> std::time::Duration {
    time.max(Nanos::from_secs(1)).to_duration()
}
