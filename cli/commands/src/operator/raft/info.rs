//! `operator raft info`.

use std::path::PathBuf;

use frontend::{CommandResult, Context, Exit};
use serde_json::json;

use super::log::read;

/// Show the length of a stopped server's Raft log
///
/// Reads the directory directly; no server may be running on it. Nothing is changed.
#[derive(clap::Args, Debug)]
pub(crate) struct InfoArgs {
    /// Data directory of an agent
    #[arg(value_name = "dir")]
    dir: PathBuf,
}

impl InfoArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let log = read(&self.dir)?;
        let (first, last, length) = log.range().unwrap_or_default();
        context.ui.print(&format!(
            "path:        {}\nlength:      {length}\nfirst index: {first}\nlast index:  {last}",
            log.path.display()
        ));
        context.ui.document(&json!({
            "Path": log.path.to_string_lossy(), "Length": length, "FirstIndex": first, "LastIndex": last,
        }));
        Ok(Exit::OK)
    }
}
