//! From words to an exit code.
//!
//! Purpose: find the command, read its flags, run it, report its failure.
//! Limits: one command per call; prints through the given [`Ui`] only.

use std::ffi::OsString;
use std::path::Path;
use std::sync::Arc;

use api::{LeaderlessReads, NEVER_MS};
use clap::FromArgMatches;
use frontend::format::{Clock, go_duration};
use frontend::{CommandError, CommandResult, Context, Environment, Exit, Hints, OutputMode, PROGRAM, Ui};
use serde_json::{Value, json};
use text::nearest_name;

use crate::go_flags::{self, Parsed};
use crate::local::{Cli, platform};
use crate::{VERSION, command_tree, completion, help, json_flags};

/// The name that scripts know, by which the program can be called as well.
pub const NOMAD: &str = "nomad";

/// The arguments and environment that a process was started with.
#[derive(Clone, Debug)]
pub struct Invocation {
    /// Name that the program was called by: [`PROGRAM`], or [`NOMAD`] through a link.
    pub program: &'static str,
    /// Words after the program's name.
    pub args: Vec<String>,
    /// Environment variables.
    pub env: Environment,
    /// The present.
    pub clock: Clock,
}

impl Invocation {
    /// Takes arguments, environment and clock of this process.
    #[must_use]
    pub fn from_process() -> Invocation {
        let text = |word: OsString| word.to_string_lossy().into_owned();
        let called = std::env::args_os().next().is_some_and(|path| {
            let path = Path::new(&path);
            path.ends_with(NOMAD) || path.ends_with("nomad.exe")
        });
        Invocation {
            program: if called { NOMAD } else { PROGRAM },
            args: std::env::args_os().skip(1).map(text).collect(),
            env: Environment::from_process(),
            clock: Clock::system(),
        }
    }
}

/// Runs a command and returns its exit code. A command whose output was lost has failed.
pub fn run(invocation: &Invocation, ui: &Ui) -> i32 {
    let code = match completion::run_top_level(invocation, ui) {
        Some(outcome) => exit_code(outcome, ui),
        None => find_and_run(invocation, ui),
    };
    let Some(error) = ui.write_error() else { return code };

    ui.error(&CommandError::io(format!("Error writing output: {error}")));
    let words: Vec<&str> = invocation.args.iter().map(String::as_str).collect();
    code.max(error_code(&words))
}

/// Returns the exit code for an error of the command that `words` begin with. For a plan, 1 means that there are changes.
fn error_code(words: &[&str]) -> i32 {
    if matches!(words, ["job", "plan", ..] | ["plan", ..]) { Exit::PLAN_FAILED.0 } else { Exit::FAILED.0 }
}

fn find_and_run(invocation: &Invocation, ui: &Ui) -> i32 {
    let root = command_tree::along(&invocation.args);
    let mode = json_flags::mode(&root, &invocation.args);
    let refuse = |message: String| {
        ui.set_mode(mode);
        ui.error(&CommandError::usage(message));
    };

    match CommandMatch::in_tree(&root, &invocation.args) {
        CommandMatch::Version => {
            ui.set_mode(mode);
            ui.report(&version_text(invocation.program), &version_document());
            0
        }
        CommandMatch::Help { code } => {
            ui.print(&named(invocation.program, &help::top(&root)));
            code
        }
        CommandMatch::FlagsFirst { flag } => {
            refuse(format!("{flag} must follow the command it belongs to\n"));
            ui.print(&named(invocation.program, &help::top(&root)));
            1
        }
        CommandMatch::Unknown { group, word, near } => {
            let path = if group.is_empty() { String::new() } else { format!("{} ", group.join(" ")) };
            let near = near.map(|near| format!(" Did you mean \"{path}{near}\"?")).unwrap_or_default();
            refuse(format!("There is no command \"{path}{word}\".{near}\n"));
            let command = walk(&root, &group);
            let text =
                if group.is_empty() { help::top(&root) } else { help::group(&group.join(" "), command) };
            ui.print(&named(invocation.program, &text));
            if group.is_empty() { Exit::UNKNOWN_COMMAND.0 } else { 1 }
        }
        CommandMatch::Group { path, code } => {
            ui.print(&named(invocation.program, &help::group(&path.join(" "), walk(&root, &path))));
            code
        }
        CommandMatch::Leaf { path, words } => leaf(invocation, ui, root, &path, words),
    }
}

/// Returns what `-version` prints. Programs that call `nomad` look for the version of Nomad.
pub(crate) fn version_text(program: &str) -> String {
    let own = format!("{PROGRAM} v{VERSION}");
    if program == NOMAD { format!("{}\n{own}", nomad_version()) } else { own }
}

/// Returns the versions for scripts.
pub(crate) fn version_document() -> Value {
    json!({ "Name": PROGRAM, "Version": VERSION, "NomadVersion": model::COMPATIBLE_WITH })
}

/// Returns which Nomad this program stands in for, as that one says it.
pub(crate) fn nomad_version() -> String {
    format!("Nomad v{}", model::COMPATIBLE_WITH)
}

/// Returns a help text with the name that the program was called by.
pub(crate) fn named(program: &str, text: &str) -> String {
    let own = |before: &str| format!("{before}{PROGRAM} ");
    let called = |before: &str| format!("{before}{program} ");
    ["Usage: ", "'", "("]
        .iter()
        .fold(text.to_owned(), |text, before| text.replace(&own(before), &called(before)))
}

/// The result of matching the words before the flags against the command tree.
enum CommandMatch<'a> {
    Version,
    Help { code: i32 },
    FlagsFirst { flag: &'a str },
    Unknown { group: Vec<&'a str>, word: &'a str, near: Option<String> },
    Group { path: Vec<&'a str>, code: i32 },
    Leaf { path: Vec<&'a str>, words: &'a [String] },
}

impl<'a> CommandMatch<'a> {
    fn in_tree(root: &clap::Command, words: &'a [String]) -> CommandMatch<'a> {
        let mut path: Vec<&str> = Vec::new();
        let mut command = root;
        for (place, word) in words.iter().enumerate() {
            // A command that does something itself beside those below it.
            let runs = !path.is_empty() && !command.is_subcommand_required_set();
            match (place, word.as_str()) {
                (0, "-version" | "--version" | "-v") => return CommandMatch::Version,
                (0, "-h" | "-help" | "--help") => return CommandMatch::Help { code: 0 },
                (_, "-h" | "-help" | "--help") if !runs => return CommandMatch::Group { path, code: 0 },
                (0, flag) if flag.starts_with('-') => return CommandMatch::FlagsFirst { flag },
                _ => {}
            }
            let Some(next) = command.find_subcommand(word) else {
                if runs {
                    return CommandMatch::Leaf { path, words: &words[place..] };
                }
                let names = command.get_subcommands().filter(|command| !command.is_hide_set());
                let near = nearest_name(word, names.map(clap::Command::get_name)).map(str::to_owned);
                return CommandMatch::Unknown { group: path, word, near };
            };
            path.push(word);
            command = next;
            if !command.has_subcommands() {
                return CommandMatch::Leaf { path, words: &words[place + 1..] };
            }
        }
        match path.is_empty() {
            true => CommandMatch::Help { code: 127 },
            false if !command.is_subcommand_required_set() => CommandMatch::Leaf { path, words: &[] },
            false => CommandMatch::Group { path, code: 1 },
        }
    }
}

fn walk<'a>(root: &'a clap::Command, path: &[&str]) -> &'a clap::Command {
    path.iter().fold(root, |command, word| {
        command.find_subcommand(word).expect("the path was found in the same tree")
    })
}

fn leaf(invocation: &Invocation, ui: &Ui, root: clap::Command, path: &[&str], words: &[String]) -> i32 {
    let command = walk(&root, path);
    let name = path.join(" ");
    let help_hint = format!("For additional help try '{} {name} -help'", invocation.program);
    let mode = json_flags::mode(command, words);
    let refuse = |error: CommandError| {
        ui.set_mode(mode);
        ui.error(&error);
        error_code(path)
    };

    if let Some(error) = platform::refusal(path) {
        return refuse(error);
    }
    let ours = go_flags::are_allowed_anywhere(path);
    let words = if ours { go_flags::flags_first(command, words) } else { words.to_vec() };
    let mut flags = match go_flags::rewrite(command, &words) {
        Ok(Parsed::Help) => {
            ui.print(&named(invocation.program, &help::leaf(&name, command)));
            return 0;
        }
        Ok(Parsed::Misplaced(flag)) => {
            return refuse(CommandError::usage(move_to_front(&flag)).hint(help_hint));
        }
        Ok(Parsed::Words(flags)) => flags,
        Err(text) if mode == OutputMode::Json => return refuse(CommandError::usage(text).hint(help_hint)),
        Err(text) => {
            let help = named(invocation.program, &help::leaf(&name, command));
            return refuse(CommandError::usage(format!("{text}\n\n{help}")));
        }
    };

    let arguments = flags.iter().position(|word| word == "--").map_or(&[][..], |end| &flags[end + 1..]);
    let (least, most) = help::argument_counts(command);
    if arguments.len() < least || most.is_some_and(|most| arguments.len() > most) {
        let mut error = CommandError::usage(help::argument_rule(command));
        error.hints.extend(go_flags::flag_among(command, arguments).map(|flag| move_to_front(flag)));
        return refuse(error.hint(help_hint));
    }

    ui.set_mode(json_flags::take(command, &mut flags));
    let hints = Hints::new(&name, &flags);
    let all = [PROGRAM].iter().chain(path).map(|&word| word.to_owned()).chain(flags);
    // The tree is gone before a command runs, which an agent does for months.
    let matches = root.try_get_matches_from(all);
    match matches.and_then(|matches| Cli::from_arg_matches(&matches)) {
        Ok(cli) => execute(invocation, ui, &hints, cli),
        Err(error) => {
            let text = error.to_string();
            let text = text.trim_start_matches("error: ").split("\n\n").next().unwrap_or_default().trim();
            // clap writes two dashes where this program shows one.
            let text = text.replace("'--", "'-");
            refuse(CommandError::usage(text).hint(help_hint))
        }
    }
}

/// Says where a flag belongs. Its value is left out, since that may be a secret.
fn move_to_front(flag: &str) -> String {
    let name = flag.split_once('=').map_or(flag, |(name, _)| name);
    format!("Flags come before arguments: move {name} to the front")
}

fn execute(invocation: &Invocation, ui: &Ui, hints: &Hints, cli: Cli) -> i32 {
    let leaderless = Arc::new(LeaderlessReads::default());
    let context = Context {
        ui,
        program: invocation.program,
        version: VERSION,
        env: &invocation.env,
        clock: &invocation.clock,
        args: &invocation.args,
        hints,
        agent_host: &platform::ThisHost,
        leaderless: &leaderless,
        wanted_ui: &parking_lot::Mutex::default(),
    };
    let outcome = cli.run(&context);
    if let Some(address) = context.take_wanted_ui() {
        ui.warn(&format!("The web interface is at {address}/ui/; 'ui' opens the page of an ID."));
    }
    if let Some(ms) = leaderless.oldest_ms() {
        let heard = match ms {
            // Also answers that do not say when.
            0..1_000 => String::new(),
            NEVER_MS.. => " It has not heard from one since it was started.".to_owned(),
            _ => {
                let ago = go_duration(i64::try_from(ms / 1_000).unwrap_or(0).saturating_mul(1_000_000_000));
                format!(" It last heard from one {ago} ago.")
            }
        };
        ui.warn(&format!(
            "Warning: the server that answered had no leader, so this may be out of date.{heard}"
        ));
        ui.warn("Ask another server. If this lasts, see 'nomadctl help troubleshooting'.");
    }
    exit_code(outcome, ui)
}

/// Reports a command's error, if any, and returns its exit code.
fn exit_code(outcome: CommandResult, ui: &Ui) -> i32 {
    match outcome {
        Ok(exit) => exit.0,
        Err(error) => {
            ui.error(&error);
            error.exit.0
        }
    }
}
