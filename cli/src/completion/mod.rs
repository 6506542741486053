//! Shell completion.
//!
//! A shell's script knows no commands: on each Tab it runs `nomadctl __complete`, so it never goes out of date. Generators for
//! clap are of no use here, because they do not know flags with a single dash.

mod bash;
mod cluster;
mod command;
mod install;
mod line;
mod shell;
mod suggest;
mod value;

pub(crate) use command::{CompletionArgs, run_top_level};
