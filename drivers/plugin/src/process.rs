//! The process of a plugin.
//!
//! A file identifies it by boot, pid and start time, so that the next agent can end it and never hits another process.

use std::fs;
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileTypeExt};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use driver::signal::Signal;
use sandbox::pidfd::{PidFd, boot_id};
use serde::{Deserialize, Serialize};
use tokio::io::BufReader;
use tokio::process::{Child, Command};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::handshake::{Address, ENVIRONMENT, PORTS};
use crate::{Host, PluginConfig, output};

const HANDSHAKE: Duration = Duration::from_secs(60);
/// The time to wait for an exit, and for the last output after it.
pub(crate) const EXIT: Duration = Duration::from_secs(2);
/// Longest directory that leaves room for the socket's name in an address.
const MAX_SOCKET_DIR: usize = 88;
const FILE: &str = "process.json";

/// A running plugin. Dropping it kills the process, but not the tasks that it started.
pub(crate) struct Process {
    child: Child,
    identity: Identity,
    stdout: JoinSet<String>,
    stderr: JoinSet<String>,
}

/// The file that identifies a process.
#[derive(Serialize, Deserialize)]
pub(crate) struct Identity {
    boot: String,
    pid: i32,
    start_ticks: u64,
    pub(crate) address: Option<Address>,
}

impl Process {
    pub(crate) fn spawn(program: &Path, config: &PluginConfig, host: &Host, dir: &Path) -> io::Result<Self> {
        if !os::IS_LINUX {
            return Err(os::needs_linux("an external plugin"));
        }
        fs::DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
        let mut command = Command::new(program);
        for name in &host.denied_environment {
            command.env_remove(name);
        }
        command.args(&config.args).envs(ENVIRONMENT);
        command.env("PLUGIN_MIN_PORT", PORTS.0.to_string()).env("PLUGIN_MAX_PORT", PORTS.1.to_string());
        if dir.as_os_str().len() <= MAX_SOCKET_DIR {
            command.env("PLUGIN_UNIX_SOCKET_DIR", dir);
        }
        // Its tasks inherit from it.
        sandbox::open_files::restore_in(command.as_std_mut());
        sandbox::spawn::default_signals_in(command.as_std_mut());
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.process_group(0).kill_on_drop(true).spawn()?;
        let pid = child.id().unwrap_or_default().cast_signed();
        let start_ticks = sandbox::proc_stat::read(pid)?.start_ticks;
        let identity = Identity { boot: boot_id()?, pid, start_ticks, address: None };
        identity.write(dir);
        let mut stderr = JoinSet::new();
        if let Some(pipe) = child.stderr.take() {
            stderr.spawn(output::forward(config.name.clone(), BufReader::new(pipe)));
        }
        Ok(Self { child, identity, stdout: JoinSet::new(), stderr })
    }

    /// Waits for the plugin to say where it listens.
    pub(crate) async fn handshake(&mut self, name: &str, dir: &Path) -> Result<Address, String> {
        let mut stdout = BufReader::new(self.child.stdout.take().ok_or("it has no output")?);
        let line = timeout(HANDSHAKE, output::read_line(&mut stdout)).await;
        let line = line.map_err(|_| format!("it sent no handshake within {HANDSHAKE:?}"))?;
        let Some(line) = line else { return Err(self.explain("it closed its output".to_owned()).await) };
        let address = Address::parse(&line)?;
        self.stdout.spawn(output::forward(name.to_owned(), stdout));
        self.identity.address = Some(address.clone());
        self.identity.write(dir);
        Ok(address)
    }

    pub(crate) async fn exited(&mut self) {
        // The status is kept for `explain`.
        let _ = self.child.wait().await;
    }

    /// Describes the exit of the process, which says more than the `symptom` that it caused; if there is none, the symptom.
    pub(crate) async fn explain(&mut self, symptom: String) -> String {
        let Ok(Ok(status)) = timeout(EXIT / 4, self.child.wait()).await else { return symptom };
        match timeout(EXIT, self.stderr.join_next()).await {
            Ok(Some(Ok(last))) if !last.is_empty() && status.code().is_some() => {
                format!("it ended with {status}: {last}")
            }
            _ => format!("it ended with {status}"),
        }
    }

    pub(crate) async fn kill(mut self, dir: &Path) {
        // It may have exited already.
        let _ = timeout(EXIT, self.child.kill()).await;
        // The next launch tries again.
        let _ = self.identity.end(dir);
    }
}

impl Identity {
    pub(crate) fn read(dir: &Path) -> io::Result<Option<Self>> {
        let json = files::if_present(files::retry_read(|| fs::read(dir.join(FILE))))?;
        Ok(json.and_then(|json| serde_json::from_slice(&json).ok()))
    }

    /// A full disk must not keep a plugin from stopping its tasks, so a failure is only logged.
    fn write(&self, dir: &Path) {
        if let Err(error) =
            serde_json::to_vec(self).map_err(io::Error::from).and_then(|json| fs::write(dir.join(FILE), json))
        {
            tracing::warn!(dir = %dir.display(), %error, "cannot record a plugin's process");
        }
    }

    /// Returns the process if it is still running.
    pub(crate) fn process(&self) -> io::Result<Option<PidFd>> {
        if boot_id()? != self.boot {
            return Ok(None);
        }
        files::if_present(PidFd::open_exact(self.pid, self.start_ticks))
    }

    /// Kills the process and removes its socket and this file; any of them may be gone. After an error all of them stay.
    pub(crate) fn end(&self, dir: &Path) -> io::Result<()> {
        if let Some(process) = self.process()? {
            let _ = process.signal(Signal::KILL.number());
        }
        if let Some(Address::Unix(path)) = &self.address
            && path.symlink_metadata().is_ok_and(|file| file.file_type().is_socket())
        {
            let _ = fs::remove_file(path);
        }
        let _ = fs::remove_file(dir.join(FILE));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unreadable_file_does_not_mean_that_no_plugin_runs() {
        let dir = tempfile::tempdir().expect("directory");
        assert!(matches!(Identity::read(dir.path()), Ok(None)));
        fs::create_dir(dir.path().join(FILE)).expect("obstacle");
        assert!(Identity::read(dir.path()).is_err());
    }
}
