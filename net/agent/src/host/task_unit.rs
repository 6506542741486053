//! The systemd unit for tasks, which an agent that runs as a service writes to `/run` and starts.
//!
//! It owns a delegated cgroup, so systemd leaves the tasks' limits alone. And since it is ordered between the agent and what tasks
//! need, the host's shutdown waits for them. It cannot be part of the package: its name and command follow from the configuration.

use std::path::Path;
use std::process::Output;
use std::time::Duration;
use std::{env, fs, io};

use tokio::process::Command;

const UNITS: &str = "/run/systemd/system";
/// At boot the unit waits for Docker.
const TIMEOUT: Duration = Duration::from_mins(3);
/// A slice is otherwise stopped as soon as the shutdown begins, and with it the containers in it.
const KEEP_SLICE: &str = "# Written by nomadctl.\n[Unit]\nDefaultDependencies=no\n";

/// An error from setting the unit up.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UnitError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("systemctl: {0}")]
    Refused(String),
}

/// Starts the unit in `slice`, and returns its cgroup. None if the agent is no service of systemd, or that is no top-level slice.
pub(crate) async fn start(slice: &str) -> Result<Option<String>, UnitError> {
    let stem = slice
        .strip_suffix(".slice")
        .filter(|stem| stem.chars().all(|c| c.is_ascii_alphanumeric() || c == '_'));
    let (Some(stem), Some(agent)) = (stem, own_service()) else { return Ok(None) };

    let unit = format!("{stem}-tasks.service");
    let mut command = vec![env::current_exe()?.display().to_string()];
    command.extend(env::args().skip(1));
    let mut has_changed = install(&unit, &unit_text(slice, &agent, &env::current_dir()?, &command))?;
    // The second has the containers that were started without this unit.
    for slice in [slice.to_owned(), format!("{stem}_containers.slice")] {
        has_changed |= install(&format!("{slice}.d/nomadctl.conf"), KEEP_SLICE)?;
    }

    if has_changed {
        order(&["daemon-reload"]).await?;
    }
    order(&["start", &unit]).await?;
    Ok(Some(format!("{slice}/{unit}")))
}

/// Whether systemd is shutting the host down.
pub(crate) async fn is_host_stopping() -> bool {
    Path::new(UNITS).is_dir()
        && systemctl(&["is-system-running"]).await.is_ok_and(|output| output.stdout.starts_with(b"stopping"))
}

/// Returns the system service whose main process this is, if that may write units.
fn own_service() -> Option<String> {
    let is_service = std::os::unix::process::parent_id() == 1
        && rustix::process::geteuid().is_root()
        && Path::new(UNITS).is_dir();
    let groups = fs::read_to_string("/proc/self/cgroup").ok().filter(|_| is_service)?;
    groups
        .lines()
        .filter_map(|line| line.rsplit('/').next())
        .find(|name| name.ends_with(".service"))
        .map(str::to_owned)
}

fn unit_text(slice: &str, agent: &str, directory: &Path, command: &[String]) -> String {
    let quote = |word: &String| format!("{word:?}").replace('%', "%%").replace('$', "$$");
    let command = Vec::from_iter(command.iter().map(quote)).join(" ");
    let directory = directory.display().to_string().replace('%', "%%");
    format!(
        "# Written by nomadctl.
[Unit]
Description=Tasks of nomadctl
After=network.target network-online.target nss-lookup.target remote-fs.target containerd.service docker.service podman.service
Before={agent}
RefuseManualStop=yes

[Service]
Type=exec
Slice={slice}
Delegate=yes
WorkingDirectory={directory}
ExecStart=sleep infinity
ExecStop=-{command} -halt-tasks
RemainAfterExit=yes
KillMode=process
TimeoutStopSec=20min
TasksMax=infinity
OOMPolicy=continue
OOMScoreAdjust=-1000
"
    )
}

/// Writes a file below [`UNITS`], and returns whether it was different.
fn install(name: &str, text: &str) -> io::Result<bool> {
    let path = Path::new(UNITS).join(name);
    if fs::read_to_string(&path).is_ok_and(|found| found == text) {
        return Ok(false);
    }
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    files::write_atomic(&path, text, 0o644).map(|()| true)
}

async fn order(arguments: &[&str]) -> Result<(), UnitError> {
    let output = systemctl(arguments).await?;
    if output.status.success() {
        Ok(())
    } else {
        Err(UnitError::Refused(String::from_utf8_lossy(&output.stderr).trim().to_owned()))
    }
}

async fn systemctl(arguments: &[&str]) -> io::Result<Output> {
    let mut command = Command::new("systemctl");
    tokio::time::timeout(
        TIMEOUT,
        command.args(arguments).env_remove("NOTIFY_SOCKET").kill_on_drop(true).output(),
    )
    .await?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_arguments_of_the_agent_stay_text() {
        let command =
            ["/usr/bin/nomadctl", "agent", "-meta", "a=\"5% of $HOME\"\nExecStop=x"].map(str::to_owned);
        let text = unit_text("nomad.slice", "nomadctl.service", Path::new("/"), &command);
        let stops = Vec::from_iter(text.lines().filter(|line| line.starts_with("ExecStop")));
        assert_eq!(
            stops,
            [
                r#"ExecStop=-"/usr/bin/nomadctl" "agent" "-meta" "a=\"5%% of $$HOME\"\nExecStop=x" -halt-tasks"#
            ]
        );
    }
}
