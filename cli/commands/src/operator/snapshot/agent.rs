//! `operator snapshot agent`.
//!
//! Limits: saves to a local directory; files that were not made by it are never removed.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use api::{Client, SnapshotKeys};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs, span};
use serde_json::json;

use super::coverage::Coverage;
use super::fetch::fetch;
use super::keys::{KeyArgs, warn_without_keys};

const PREFIX: &str = "nomad-state-";
const SUFFIX: &str = ".snap";

/// Save snapshots at regular intervals
///
/// Runs until it is interrupted. A failed save is reported and retried at the next interval. Older files are removed
/// only after a newer one has been written and verified.
#[derive(clap::Args, Debug)]
pub(crate) struct AgentArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Time between snapshots, such as 30m or 1h
    #[arg(long, value_name = "duration", default_value = "1h")]
    interval: String,

    /// Number of snapshots to keep
    #[arg(long, value_name = "files", default_value_t = 30)]
    retain: usize,

    /// Directory to save the snapshots in
    #[arg(long, value_name = "directory", default_value = ".")]
    dir: PathBuf,

    /// Allow any server to provide the snapshot, even without a leader
    #[arg(long)]
    stale: bool,

    /// Save once and stop
    #[arg(long)]
    once: bool,

    #[command(flatten)]
    key: KeyArgs,
}

impl AgentArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let interval =
            span(&self.interval).filter(|interval| *interval >= Duration::from_secs(1)).ok_or_else(|| {
                CommandError::usage(format!(
                    "invalid interval {:?}: a duration of at least 1s, such as 30m or 1h",
                    self.interval
                ))
            })?;
        if self.retain == 0 {
            return Err(CommandError::usage("invalid -retain 0: at least one file must be kept"));
        }
        fs::create_dir_all(&self.dir)
            .map_err(|error| CommandError::io(format!("Error creating {}: {error}", self.dir.display())))?;
        let keys = self.key.read(false)?;
        let client = context.patient_client(&self.global)?;
        let mut warned = false;
        loop {
            match self.save(context, &client, &keys, &mut warned).await {
                Ok(()) if self.once => return Ok(Exit::OK),
                Err(error) if self.once => return Err(error),
                Ok(()) => {}
                Err(error) => context.ui.error(&CommandError { hints: Vec::new(), ..error }),
            }
            if context.ui.is_closed() {
                return Ok(Exit::OK);
            }
            tokio::select! {
                () = tokio::time::sleep(interval) => {}
                _ = tokio::signal::ctrl_c() => return Ok(Exit::OK),
            }
        }
    }

    async fn save(
        &self,
        context: &Context<'_>,
        client: &Client,
        keys: &SnapshotKeys,
        warned: &mut bool,
    ) -> Result<(), CommandError> {
        // Twenty digits sort as numbers do.
        let name = format!("{PREFIX}{:020}{SUFFIX}", context.clock.now_ns());
        let file = self.dir.join(&name);
        let inspected = fetch(context, client, self.stale, keys, &file).await?;
        context.ui.print(&format!("State at index {} written to {}", inspected.meta.index, file.display()));
        context.ui.event(&json!({ "File": file.to_string_lossy(), "Meta": inspected.meta }));
        if !std::mem::replace(warned, true) || inspected.lost_root_keys() > 0 {
            warn_without_keys(context, &inspected);
        }
        self.remove_old(context, &name, &Coverage::of(&inspected));
        Ok(())
    }

    fn remove_old(&self, context: &Context<'_>, written: &str, newest: &Coverage) {
        let Ok(entries) = fs::read_dir(&self.dir) else { return };
        let names = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
        for name in expired(names, written, self.retain) {
            let path = self.dir.join(&name);
            if is_snapshot(&name)
                && let Err(reason) = Coverage::read(&path).and_then(|old| newest.supersede(&old))
            {
                context.ui.warn(&format!("Warning: keeping {}: {reason}", path.display()));
            } else if let Err(error) = fs::remove_file(&path) {
                context.ui.warn(&format!("Error removing {}: {error}", path.display()));
            }
        }
    }
}

/// Returns the snapshots beyond the newest `retain`, and the interrupted downloads of their time.
fn expired(names: impl Iterator<Item = String>, written: &str, retain: usize) -> Vec<String> {
    // Files that a wrong clock has dated later must not push out the new one.
    let names = names.filter(|name| name.as_str() <= written);
    let (mut snapshots, others): (Vec<_>, Vec<_>) = names.partition(|name| is_snapshot(name));
    snapshots.sort_unstable();
    let kept = snapshots.split_off(snapshots.len().saturating_sub(retain));

    let interrupted = others
        .into_iter()
        .filter(|name| name.strip_suffix(files::PARTIAL_SUFFIX).is_some_and(is_snapshot))
        .filter(|name| kept.first().is_some_and(|oldest| name < oldest));
    snapshots.into_iter().chain(interrupted).collect()
}

fn is_snapshot(name: &str) -> bool {
    let number = name.strip_prefix(PREFIX).and_then(|rest| rest.strip_suffix(SUFFIX));
    number.is_some_and(|number| number.len() == 20 && number.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interrupted_downloads_expire_with_the_snapshots_of_their_time() {
        let whole = |time: u64| format!("{PREFIX}{time:020}{SUFFIX}");
        let partial = |time| whole(time) + files::PARTIAL_SUFFIX;
        let names = [whole(3), whole(1), partial(2), partial(4), "another.partial".to_owned()];

        assert_eq!(expired(names.into_iter(), &whole(3), 1), [whole(1), partial(2)]);
    }

    #[test]
    fn files_from_the_future_push_out_nothing() {
        let whole = |time: u64| format!("{PREFIX}{time:020}{SUFFIX}");

        assert_eq!(expired([1, 2, 8, 9].map(whole).into_iter(), &whole(2), 1), [whole(1)]);
    }
}
