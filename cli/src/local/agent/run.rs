//! Running an agent until a signal ends it.

use agent::{AgentReport, Reload, StopSignal, log, run_agent};
use frontend::{CommandError, CommandResult, Context, Exit};
use telemetry::log::{Level, Line};

use super::AgentArgs;
use crate::local::runtime;

impl AgentArgs {
    /// Runs the agent until a signal ends it.
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let args = self.with_environment(context.env);
        let dev_dir = args.dev_dir();
        let config = args.configuration().map_err(CommandError::caused_by)?;
        let settings = config.log_settings().map_err(CommandError::caused_by)?;
        log::start(&settings).map_err(CommandError::caused_by)?;
        if args.halt_tasks {
            runtime::many_threads()?
                .block_on(agent::halt_detached_tasks(&config))
                .map_err(CommandError::caused_by)?;
            return Ok(Exit::OK);
        }
        let is_json = config.log_json;
        let shown = |level, text: String| if is_json { json_lines(level, &text) } else { text };
        for note in config.notes.iter().cloned().chain(config.gap_warnings()).chain(args.notes()) {
            context.ui.warn(&shown(Level::Warn, note));
        }
        let reload = Reload::new(move || args.configuration());
        let leave = (config.leave_on_interrupt, config.leave_on_terminate);
        let runtime = runtime::many_threads()?;
        let started = |report: &AgentReport| context.ui.print(&shown(Level::Info, describe(report)));
        let signal =
            runtime.block_on(run_agent(config, reload, &started)).map_err(CommandError::caused_by)?;
        if let Some(dir) = dev_dir {
            // Whatever is left belongs to nobody.
            let _ = agent::remove_tree(&dir);
        }
        let left = match signal {
            StopSignal::Interrupt => leave.0,
            StopSignal::Terminate => leave.1,
        };
        Ok(if left { Exit::OK } else { Exit::FAILED })
    }
}

/// Returns a text for the console in the form of the JSON log.
fn json_lines(level: Level, text: &str) -> String {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    lines.map(|line| Line::now(level, "agent", line.to_owned()).json(false)).collect::<Vec<_>>().join("\n")
}

fn describe(report: &AgentReport) -> String {
    let mut lines = vec!["==> nomadctl agent started\n".to_owned()];
    lines.push(format!("    Name      {}", report.name));
    lines.push(format!("    HTTP API  {}", report.http_address));
    lines.push(format!("    Agents    {} (UDP)", report.rpc_address));
    if let Some(node) = &report.node_id {
        lines.push(format!("    Node      {node}"));
    }
    if let Some(open) = &report.open {
        lines.push(format!("\n    WARNING: {open}."));
    }
    if report.has_open_api {
        let text =
            "ACLs are off: anyone who reaches the HTTP API can run anything; see 'nomadctl help production'";
        lines.push(format!("\n    WARNING: {text}."));
    }
    if report.insecure {
        lines.push(
            "\n    WARNING: tls.insecure is set: whoever reaches the port for agents can join and run anything."
                .to_owned(),
        );
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_of_a_banner_becomes_an_object() {
        let message =
            |line: &str| serde_json::from_str::<serde_json::Value>(line).expect("JSON")["@message"].clone();
        let messages: Vec<_> = json_lines(Level::Info, "started\n\n  Name a").lines().map(message).collect();
        assert_eq!(messages, ["started", "Name a"]);
    }
}
