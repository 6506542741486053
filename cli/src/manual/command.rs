//! `help`.
//!
//! Limits: a name is tried as a topic, then as a command, then as a block. So `help service` is the command.

use frontend::{CommandError, CommandResult, Context, Exit};
use serde_json::{Value, json};
use text::nearest_name;

use super::blocks::{Blocks, Entry};
use super::search::{Hit, search};
use super::section::slug;
use super::show::show;
use super::topics::{PARTS, Topic, list, topic, topics};
use crate::run::named;
use crate::{command_tree, help};

/// Search results that people are shown; JSON has all.
const SHOWN_HITS: usize = 12;

/// Show or search the manual, or show the help of a command
///
/// Name a topic ('storage'), a section ('environment ports'), a command ('job run'), or a block or key of a job file
/// ('job.group.update', 'driver.docker.image'). The end of a path is enough if it is unambiguous and is not a topic or command.
#[derive(clap::Args, Debug)]
pub(crate) struct HelpArgs {
    /// List the sections of the manual that contain all the words, best first. Put -- before a word that begins with a dash
    #[arg(long)]
    search: bool,

    /// Name to look up, or words to search for. Default: list the commands and topics
    #[arg(value_name = "word")]
    words: Vec<String>,
}

impl HelpArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let name = self.words.join(" ");
        if self.search {
            return print_hits(context, &name);
        }

        let root = command_tree::along(&self.words);
        let Some((first, rest)) = self.words.split_first() else {
            context.ui.report(&named(context.program, &help::top(&root)), &contents());
            return Ok(Exit::OK);
        };
        let command = self.words.iter().try_fold(&root, |command, word| command.find_subcommand(word));

        let outcome = match (topic(first), command) {
            (Some(topic), _) if rest.is_empty() => Ok((topic, topic.text.to_owned())),
            (_, Some(command)) => {
                let write = if command.has_subcommands() { help::group } else { help::leaf };
                let text = named(context.program, &write(&name, command));
                context.ui.report(&text, &json!({ "Command": name, "Text": text }));
                if context.ui.is_terminal() {
                    point_to_blocks(context, &name);
                }
                return Ok(Exit::OK);
            }
            (Some(topic), None) => section(topic, &rest.join(" ")).map(|text| (topic, text)),
            (None, None) => block(&name, &root),
        };
        let (topic, text) = outcome.map_err(|error| error.with_exit(Exit::UNKNOWN_COMMAND))?;

        if context.ui.is_json() {
            context.ui.document(&json!({ "Topic": topic.name, "Text": text }));
        } else {
            show(topic, &text, context.ui, context.env);
        }
        Ok(Exit::OK)
    }
}

/// Returns the names in the manual that may follow `help` and `words`, with descriptions. Paths grow one part at a time.
pub(crate) fn next_words(words: &[String], prefix: &str) -> Vec<(String, String)> {
    match words {
        [] if prefix.contains('.') => {
            let is_next = |path: &String| path.strip_prefix(prefix).is_some_and(|rest| !rest.contains('.'));
            Blocks::of_manual()
                .entries()
                .into_keys()
                .filter(is_next)
                .map(|path| (path, String::new()))
                .collect()
        }
        [] => topics().map(|topic| (topic.name.to_owned(), topic.about.to_owned())).collect(),
        [name] => {
            let sections = topic(name).into_iter().flat_map(Topic::sections).skip(1);
            sections.map(|section| (section.anchor, section.title)).collect()
        }
        _ => Vec::new(),
    }
}

fn contents() -> Value {
    let entries = PARTS.into_iter().flat_map(|(part, topics)| {
        topics.iter().map(move |topic| json!({ "Topic": topic.name, "Part": part, "Summary": topic.about }))
    });
    entries.collect()
}

/// Finds a section by its heading or anchor.
fn section(topic: &'static Topic, name: &str) -> Result<String, CommandError> {
    let sections = topic.sections();
    let found = sections.iter().find(|section| section.anchor == slug(name));
    found.map(|section| section.text.to_owned()).ok_or_else(|| {
        let anchors = indented(sections.iter().map(|section| section.anchor.clone()));
        CommandError::not_found(format!("The topic \"{}\" has no section \"{name}\".", topic.name))
            .hint(format!("Its sections are:{anchors}"))
    })
}

/// Finds a block or key. This is the last try, so its error also suggests topics and commands.
fn block(name: &str, root: &clap::Command) -> Result<(&'static Topic, String), CommandError> {
    let blocks = Blocks::of_manual();
    match blocks.find(&name.replace(' ', ".")).as_slice() {
        [] => {}
        [entry] => return Ok((entry.block.topic, entry.markdown())),
        entries => {
            let paths = indented(entries.iter().map(Entry::path));
            return Err(CommandError::ambiguous(format!(
                "\"{name}\" matches several blocks or keys:{paths}"
            )));
        }
    }

    let names = topics().map(|topic| topic.name).chain(root.get_subcommands().map(clap::Command::get_name));
    let near = nearest_name(name, names).map(str::to_owned).into_iter().chain(blocks.suggest(name));
    let question = match near.collect::<Vec<_>>().as_slice() {
        [] => String::new(),
        [near] => format!(" Did you mean \"{near}\"?"),
        several => format!(" Did you mean one of these?{}", indented(several.iter().cloned())),
    };
    Err(if name.contains('.') {
        CommandError::not_found(format!("There is no block or key \"{name}\".{question}"))
    } else {
        CommandError::not_found(format!("There is no topic or command \"{name}\".{question}"))
            .hint(format!("\n{}", list()))
    })
}

/// Names the blocks that a command of the same name hides, such as `service`.
fn point_to_blocks(context: &Context<'_>, name: &str) {
    for entry in Blocks::of_manual().find(name).iter().filter(|entry| entry.key.is_none()) {
        let words = entry.block.help_words();
        context.ui.print(&format!("\nFor the block of job files, see '{} help {words}'.", context.program));
    }
}

fn indented(lines: impl Iterator<Item = String>) -> String {
    lines.map(|line| format!("\n    {line}")).collect()
}

fn print_hits(context: &Context<'_>, query: &str) -> CommandResult {
    if query.trim().is_empty() {
        return Err(CommandError::usage("-search needs at least one word"));
    }
    let hits = search(query);
    let command = |hit: &Hit| format!("{} help {}", context.program, hit.section.help_words());

    let shown = hits.iter().take(SHOWN_HITS);
    let mut lines: Vec<String> = shown.map(|hit| format!("{}\n    {}", command(hit), hit.excerpt)).collect();
    if hits.is_empty() {
        lines.push(format!("No section of the manual matches \"{query}\""));
    } else if hits.len() > SHOWN_HITS {
        lines.push(format!(
            "\nShowing {SHOWN_HITS} of {} sections. Add a word, or use -json for all.",
            hits.len()
        ));
    }

    let document = |hit: &Hit| {
        let Hit { section, excerpt, .. } = hit;
        json!({ "Topic": section.topic.name, "Section": section.title, "Command": command(hit), "Excerpt": excerpt })
    };
    context.ui.report(&lines.join("\n"), &hits.iter().map(document).collect());
    Ok(Exit::OK)
}
