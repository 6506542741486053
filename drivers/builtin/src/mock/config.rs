//! The `config` block of a `mock_driver` task.

use std::time::Duration;

pub(crate) use driver::config::tasks::mock::FIELDS;
use driver::config::{ConfigError, ConfigErrors, Decoded, decode};
use driver::{ConfigMap, DriverNetwork};
use serde::{Deserialize, Serialize};

/// A checked block.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Config {
    pub(super) command: Command,
    pub(super) start_error: Option<String>,
    pub(super) start_error_recoverable: bool,
    pub(super) start_block_for: Duration,
    pub(super) kill_after: Duration,
    pub(super) plugin_exit_after: Option<Duration>,
    pub(super) signal_error: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) exec_command: Option<Box<Command>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) network: Option<DriverNetwork>,
}

/// The run time, output and exit of the task, or of a command in it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Command {
    pub(super) run_for: Duration,
    pub(super) exit_code: i32,
    pub(super) exit_signal: i32,
    pub(super) exit_err_msg: Option<String>,
    pub(super) stdout: Print,
    pub(super) stderr: Print,
}

/// A text that is printed at the start and `repeat` times more, `every` so often.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Print {
    pub(super) text: String,
    pub(super) repeat: u32,
    pub(super) every: Duration,
}

impl Config {
    /// Checks a block.
    ///
    /// # Errors
    /// Every mistake, each with its place.
    pub(super) fn decode(config: &ConfigMap) -> Result<Self, ConfigErrors> {
        let decoded = decode(&FIELDS, config)?;
        let span = |key| decoded.duration(key).unwrap_or_default();
        Ok(Self {
            command: command(&decoded),
            start_error: filled(decoded.text("start_error")),
            start_error_recoverable: decoded.bool("start_error_recoverable").unwrap_or(false),
            start_block_for: span("start_block_for"),
            kill_after: span("kill_after"),
            plugin_exit_after: decoded.duration("plugin_exit_after").filter(|span| !span.is_zero()),
            signal_error: filled(decoded.text("signal_error")),
            exec_command: decoded.block("exec_command").map(|block| Box::new(command(&block))),
            network: network(&decoded)?,
        })
    }
}

fn command(decoded: &Decoded) -> Command {
    let number = |key| decoded.int(key).and_then(|number| i32::try_from(number).ok()).unwrap_or(0);
    let print = |text, repeat, every| Print {
        text: decoded.text(text).unwrap_or_default(),
        repeat: decoded.int(repeat).and_then(|number| u32::try_from(number).ok()).unwrap_or(0),
        every: decoded.duration(every).unwrap_or_default(),
    };
    Command {
        run_for: decoded.duration("run_for").unwrap_or_default(),
        exit_code: number("exit_code"),
        exit_signal: number("exit_signal"),
        exit_err_msg: filled(decoded.text("exit_err_msg")),
        stdout: print("stdout_string", "stdout_repeat", "stdout_repeat_duration"),
        stderr: print("stderr_string", "stderr_repeat", "stderr_repeat_duration"),
    }
}

fn filled(text: Option<String>) -> Option<String> {
    text.filter(|text| !text.is_empty())
}

/// Reads the network of a task; without an address it has none.
fn network(decoded: &Decoded) -> Result<Option<DriverNetwork>, ConfigError> {
    let ports = filled(decoded.text("driver_port_map")).map(|map| port_map(&map)).transpose()?;
    let Some(text) = filled(decoded.text("driver_ip")) else { return Ok(None) };
    let Ok(address) = text.parse() else {
        return Err(ConfigError::new("config.driver_ip", format!("expected an IP address, found {text:?}")));
    };
    let advertise = decoded.bool("driver_advertise").unwrap_or(false);
    Ok(Some(DriverNetwork { address, advertise, ports: ports.into_iter().collect() }))
}

/// A port map is `label:port`, one pair.
fn port_map(map: &str) -> Result<(String, u16), ConfigError> {
    match map.split_once(':').map(|(label, port)| (label, port.parse::<u16>())) {
        Some((label, Ok(port))) if !label.is_empty() && port > 0 => Ok((label.to_owned(), port)),
        _ => Err(ConfigError::new("config.driver_port_map", format!("expected label:port, found {map:?}"))),
    }
}
