//! Context of a running command: client, output, clock and environment.
//!
//! Limits: lives for one command.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use api::{Client, ClientConfig, LeaderlessReads};
use parking_lot::Mutex;
use wire::ca::Expiry;

use crate::agent_host::AgentHost;
use crate::format::Clock;
use crate::{CommandError, Environment, GlobalArgs, Hints, Ui};

/// Output, environment and clock of a command.
#[derive(Clone, Copy, Debug)]
pub struct Context<'a> {
    /// The destination of output.
    pub ui: &'a Ui,
    /// Name that the program was called by.
    pub program: &'static str,
    /// Version of the program, without a `v`.
    pub version: &'static str,
    /// Environment variables.
    pub env: &'a Environment,
    /// The present.
    pub clock: &'a Clock,
    /// The words after the program's name.
    pub args: &'a [String],
    /// Builds the commands that are suggested to the user.
    pub hints: &'a Hints,
    /// The files of an agent on this host.
    pub agent_host: &'a dyn AgentHost,
    /// Whether answers came from a server that knows no leader.
    pub leaderless: &'a Arc<LeaderlessReads>,
    /// The address of the web interface, from `-ui` until a page of it has been named.
    pub wanted_ui: &'a Mutex<Option<String>>,
}

impl Context<'_> {
    /// Makes the client of a command.
    pub fn client(&self, global: &GlobalArgs) -> Result<Client, CommandError> {
        let client = self.client_without_signals(global)?;
        if let Some(closer) = client.quic_closer() {
            // The kernel closes only TCP connections. An agent would take the silence for an outage, and keep the command of an
            // interrupted `alloc exec` running for minutes.
            os::signals::on_fatal(move |end| closer.close_then(end)).map_err(CommandError::caused_by)?;
        }
        Ok(client)
    }

    /// Makes the client of a command that handles Ctrl-C itself.
    pub fn client_without_signals(&self, global: &GlobalArgs) -> Result<Client, CommandError> {
        let config = self.client_config(global)?;
        let client =
            GlobalArgs::connect(ClientConfig { leaderless: Some(Arc::clone(self.leaderless)), ..config })?;
        if global.open_ui {
            *self.wanted_ui.lock() = Some(self.http_address(&client).to_string());
        }
        Ok(client)
    }

    /// Makes the client of a command whose answers may take long.
    pub fn patient_client(&self, global: &GlobalArgs) -> Result<Client, CommandError> {
        const PATIENCE: Duration = Duration::from_secs(900);
        let config = self.client_config(global)?;
        GlobalArgs::connect(ClientConfig { timeout: PATIENCE, ..config })
    }

    /// Puts the settings of a client together, and warns if its certificate ends soon.
    fn client_config(&self, global: &GlobalArgs) -> Result<ClientConfig, CommandError> {
        let config = global.client_config_with(self.env, |warning| self.ui.warn(warning))?;
        let expiry = shown_certificate(&config).and_then(Expiry::of_command_line);
        if let Some(warning) = expiry.and_then(|expiry| expiry.warning(SystemTime::now().into())) {
            self.ui.warn(&format!("Warning: {warning}"));
        }
        Ok(config)
    }

    /// Tells whether what is printed may carry colours.
    #[must_use]
    pub fn colour(&self, global: &GlobalArgs) -> bool {
        let set = |name: &str| self.env.get(name).is_some();
        if self.ui.is_json() || global.no_color || set("NOMAD_CLI_NO_COLOR") || set("NO_COLOR") {
            return false;
        }
        global.force_color || set("NOMAD_CLI_FORCE_COLOR") || self.ui.is_terminal()
    }

    /// Says how to get the next page, when there is one.
    pub fn next_page(&self, token: &str) {
        if token.is_empty() {
            return;
        }
        let command = self.hints.next_page(token);
        self.ui.print(&format!("\nResults have been paginated. To get the next page run:\n\n{command}"));
    }

    /// Points to a page of the web interface when `NOMAD_CLI_SHOW_HINTS` asks for it; `-ui` opens it as well.
    pub fn web_hint(&self, client: &Client, what: &str, path: &str) {
        let address = self.take_wanted_ui();
        let is_wanted = address.is_some();
        if !is_wanted && self.env.switch("NOMAD_CLI_SHOW_HINTS") != Some(true) {
            return;
        }

        let address = address.unwrap_or_else(|| self.http_address(client).to_string());
        let page = format!("{address}/ui/{path}");
        self.ui.warn(&format!("\n\n==> View {what} in the Web UI: {page}"));
        if is_wanted {
            self.open_in_browser(&page);
        }
    }

    /// Returns the address that `-ui` asked for, once.
    pub fn take_wanted_ui(&self) -> Option<String> {
        self.wanted_ui.lock().take()
    }

    /// Has the desktop open an address, if there is one.
    pub fn open_in_browser(&self, address: &str) {
        let Some((program, args)) = os::desktop::opener(|name| self.env.get(name).is_some()) else { return };
        if !self.ui.is_terminal() || !address.starts_with("http") {
            return;
        }
        let opened = Command::new(program)
            .args(args)
            .arg(address)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        if opened.is_err() {
            self.ui.warn(&format!("No program that opens addresses was found: {program} is missing."));
        }
    }
}

/// The file of the certificate that a client shows, if its address is one with TLS.
pub fn shown_certificate(config: &ClientConfig) -> Option<&Path> {
    let address = config.address.to_string();
    config
        .tls
        .client_cert
        .as_deref()
        .filter(|_| address.starts_with("https:") || address.starts_with("quic:"))
}
