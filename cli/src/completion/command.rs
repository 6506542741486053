//! `completion`, the flags that install it, and the hidden command that the shells call.

use clap::ValueEnum as _;
use frontend::{CommandError, CommandResult, Context, Exit, Ui, WITHOUT_JSON};

use super::install;
use super::shell::Shell;
use crate::Invocation;

/// Print the completion script for a shell
///
/// It completes commands, flags and files, and the names and IDs of the cluster. To try it in bash or zsh, run 'source
/// <(nomadctl completion bash)' with the name of your shell; in fish, 'nomadctl completion fish | source'.
///
/// 'nomadctl -autocomplete-install' sets it up for every new shell, and 'nomadctl -autocomplete-uninstall' undoes that.
/// For PowerShell, add 'nomadctl completion powershell | Out-String | Invoke-Expression' to the file $PROFILE.
#[derive(clap::Args, Debug)]
#[group(id = WITHOUT_JSON)]
pub(crate) struct CompletionArgs {
    /// bash, zsh, fish or powershell
    #[arg(value_name = "shell")]
    shell: Shell,
}

impl CompletionArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        context.ui.print(self.shell.script(context.program).trim_end());
        Ok(Exit::OK)
    }
}

/// Runs the parts of completion that are outside of the command tree; `None` if the arguments name none of them.
pub(crate) fn run_top_level(invocation: &Invocation, ui: &Ui) -> Option<CommandResult> {
    let (first, rest) = invocation.args.split_first()?;
    let change = match first.as_str() {
        "-autocomplete-install" | "--autocomplete-install" => install::install,
        "-autocomplete-uninstall" | "--autocomplete-uninstall" => install::uninstall,
        "__complete" => {
            let (shell, words) = rest.split_first()?;
            ui.print(&Shell::from_str(shell, false).ok()?.reply(words, &invocation.env));
            return Some(Ok(Exit::OK));
        }
        _ => return None,
    };

    if !rest.is_empty() {
        return Some(Err(CommandError::usage(format!("{first} takes no arguments"))));
    }
    Some(change(invocation, ui))
}
