//! Completions for bash, zsh and fish: commands and flags by what was typed so far.

use std::fmt::Write as _;

use super::help::Page;

/// Returns the words that can follow a command: its subcommands and flags.
fn words(page: &Page) -> String {
    let commands = page.commands.iter().map(|(name, _)| name.clone());
    commands.chain(page.flags.iter().cloned()).collect::<Vec<_>>().join(" ")
}

/// The script for bash. zsh reads it, too, by its `bashcompinit`.
pub(super) fn bash(pages: &[Page]) -> String {
    let mut text = "# Completion of nomadctl: commands and flags.\n_nomadctl() {\n\
        \x20   local typed=\"\" word\n\
        \x20   for word in \"${COMP_WORDS[@]:1:COMP_CWORD-1}\"; do\n\
        \x20       [[ $word == -* ]] || typed=\"$typed $word\"\n\
        \x20   done\n\
        \x20   local words=\"\"\n\
        \x20   case \"${typed# }\" in\n"
        .to_owned();
    for page in pages {
        // Writing to a String cannot fail.
        let _ = writeln!(text, "        \"{}\") words=\"{}\" ;;", page.words.join(" "), words(page));
    }
    text += "    esac\n    COMPREPLY=($(compgen -W \"$words\" -- \"${COMP_WORDS[COMP_CWORD]}\"))\n\
        \x20   [[ ${#COMPREPLY[@]} -gt 0 ]] || compopt -o default\n}\ncomplete -F _nomadctl nomadctl\n";
    text
}

/// The script for zsh.
pub(super) fn zsh(pages: &[Page]) -> String {
    format!("#compdef nomadctl\nautoload -U +X bashcompinit && bashcompinit\n{}", bash(pages))
}

/// The script for fish.
pub(super) fn fish(pages: &[Page]) -> String {
    let mut text = "# Completion of nomadctl: commands and flags.\nfunction __nomadctl_at\n\
        \x20   set -l typed (commandline -opc | string match -v -- '-*')\n\
        \x20   test \"$typed[2..-1]\" = \"$argv\"\nend\ncomplete -c nomadctl -f\n"
        .to_owned();
    for page in pages {
        let at = page.words.join(" ");
        for (name, about) in &page.commands {
            let about = about.replace('\'', "\\'");
            let _ = writeln!(text, "complete -c nomadctl -n '__nomadctl_at {at}' -a {name} -d '{about}'");
        }
        for flag in &page.flags {
            let _ = writeln!(
                text,
                "complete -c nomadctl -n '__nomadctl_at {at}' -o {}",
                flag.trim_start_matches('-')
            );
        }
    }
    text
}
