//! News about a task that is starting: the progress of its downloads, an empty disk, or the reason why it failed.

use std::fmt;

use api::view::{FailureStage, TaskEventView, TaskStateView};
use serde::Serialize;

use crate::format::Length;

/// Events of a task that is waiting for a download.
const DOWNLOADS: [&str; 3] = ["Driver", "Downloading Artifacts", "Download Progress"];
/// Characters of a line that are shown.
const MAX_LINE: usize = 500;

/// Something that a user who waits for a task should know.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct TaskNews {
    #[serde(rename = "AllocID")]
    pub(super) alloc: String,
    pub(super) task: String,
    pub(super) kind: NewsKind,
    pub(super) message: String,
    /// The log that `last_lines` are from.
    pub(super) stream: &'static str,
    pub(super) last_lines: Vec<String>,
    #[serde(skip)]
    pub(super) length: Length,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum NewsKind {
    Downloading,
    EmptyDisk,
    StartFailed,
    Exited,
    Unhealthy,
}

impl fmt::Display for TaskNews {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let message = self.message.lines().map(printable).collect::<Vec<_>>().join("\n  ");
        write!(f, "Task {:?} in allocation {:?}", self.task, self.length.id(&self.alloc))?;
        match self.kind {
            NewsKind::Downloading | NewsKind::EmptyDisk => write!(f, ": {message}")?,
            NewsKind::StartFailed => write!(f, " could not start: {message}")?,
            NewsKind::Exited => write!(f, " failed: {message}")?,
            NewsKind::Unhealthy => write!(f, " did not become healthy")?,
        }

        if !self.last_lines.is_empty() {
            write!(f, "\n  Last lines of its {}:", self.stream)?;
        }
        self.last_lines.iter().try_for_each(|line| write!(f, "\n  | {}", printable(line)))
    }
}

/// Returns the event of the download that a task is waiting for.
pub(super) fn download(task: &TaskStateView) -> Option<&TaskEventView> {
    task.events.last().filter(|event| task.state == "pending" && DOWNLOADS.contains(&event.kind.as_str()))
}

/// Returns the latest failure of a task. An exit that somebody asked for is none.
pub(super) fn failure(task: &TaskStateView) -> Option<(NewsKind, &TaskEventView)> {
    let (stage, event) = task.failure_event().filter(|_| !task.has_beaten_signal())?;
    if event.kind == "Killing" && task.state == "running" {
        // It may yet finish within its shutdown delay.
        return None;
    }
    let kind = match stage {
        FailureStage::Start => NewsKind::StartFailed,
        FailureStage::Run => NewsKind::Exited,
        FailureStage::Health => NewsKind::Unhealthy,
    };
    Some((kind, event))
}

/// Shortens a line, and removes colours and whatever else could control the terminal.
fn printable(line: &str) -> String {
    // Of a line that was redrawn, as by a progress bar, the last state counts.
    let line = line.trim_end().rsplit('\r').next().unwrap_or_default();

    let mut pieces = line.split("\u{1b}[");
    let first = pieces.next();
    let rest = pieces.filter_map(|piece| Some(piece.split_once(|end: char| end.is_ascii_alphabetic())?.1));
    let characters = first.into_iter().chain(rest).flat_map(str::chars);
    characters.filter(|character| *character == '\t' || !character.is_control()).take(MAX_LINE).collect()
}
