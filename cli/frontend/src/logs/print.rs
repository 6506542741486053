//! Printing the output of a task: unchanged, with a prefix on each line, or as JSON.

use api::Client;
use api::view::AllocStub;
use futures::future::try_join_all;
use serde_json::json;

use super::labelled::Labelled;
use super::{Log, ReadMode, Tail};
use crate::format::{JsonLines, Length};
use crate::{CommandError, Ui};

/// ANSI colours of prefixes. Red is left out, since it would look like an error.
const COLOURS: [u8; 10] = [36, 33, 32, 35, 34, 96, 93, 92, 95, 94];

/// The destination of a printed stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    Out,
    Err,
}

impl Target {
    pub fn write(self, ui: &Ui, bytes: &[u8]) {
        match self {
            Target::Out => ui.raw_out(bytes),
            Target::Err => ui.raw_err(bytes),
        }
    }
}

/// The logs of a task to print.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Streams {
    /// Each to the stream of the same name.
    #[default]
    Both,
    Stdout,
    /// To stdout.
    Stderr,
}

impl Streams {
    const fn targets(self) -> &'static [(&'static str, Target)] {
        match self {
            Streams::Both => &[("stdout", Target::Out), ("stderr", Target::Err)],
            Streams::Stdout => &[("stdout", Target::Out)],
            Streams::Stderr => &[("stderr", Target::Out)],
        }
    }
}

/// The way in which a prefix names an allocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Labels {
    /// Such as `1a2b3c4d`.
    Ids(Length),
    /// Such as `app.api[0]`.
    Names,
}

/// The style of the prefixes that tell tasks apart.
#[derive(Clone, Copy, Debug)]
pub struct Prefixes {
    pub labels: Labels,
    pub colour: bool,
}

impl Prefixes {
    /// Returns the prefix of a task; `number` chooses its colour.
    #[must_use]
    pub fn render(self, alloc: &AllocStub, task: &str, number: usize) -> String {
        let mut label = match self.labels {
            Labels::Ids(length) => format!("{} {task}", length.id(&alloc.id)),
            Labels::Names => format!("{} {task}", alloc.name),
        };
        label.retain(|character| !character.is_control());

        if self.colour {
            format!("\u{1b}[{}m{label}\u{1b}[0m", COLOURS[number % COLOURS.len()])
        } else {
            label
        }
    }
}

/// The output of one task.
#[derive(Clone, Debug)]
pub struct TaskOutput {
    pub alloc: String,
    pub task: String,
    pub streams: Streams,
    pub tail: Option<Tail>,
    pub mode: ReadMode,
    /// Begins every line, except in JSON.
    pub prefix: Option<String>,
}

impl TaskOutput {
    pub async fn print(&self, client: &Client, ui: &Ui) -> Result<(), CommandError> {
        let logs = self.streams.targets().iter().map(|&(kind, target)| {
            self.print_log(ui, Log { client, alloc: &self.alloc, task: &self.task, kind }, target)
        });
        try_join_all(logs).await.map(drop)
    }

    async fn print_log(&self, ui: &Ui, log: Log<'_>, target: Target) -> Result<(), CommandError> {
        if ui.is_json() {
            let mut lines =
                JsonLines::new(ui, json!({ "AllocID": log.alloc, "Task": log.task, "Stream": log.kind }));
            let result = log.read(ui, self.tail, self.mode, |bytes| lines.push(bytes)).await;
            lines.finish();
            return result;
        }

        let Some(prefix) = &self.prefix else {
            return log.read(ui, self.tail, self.mode, |bytes| target.write(ui, bytes)).await;
        };
        let mut lines = Labelled::new(prefix);
        let result = log.read(ui, self.tail, self.mode, |bytes| target.write(ui, &lines.push(bytes))).await;
        target.write(ui, &lines.flush());
        result.map_err(|error| CommandError { message: format!("{prefix}: {}", error.message), ..error })
    }
}
