//! Names of versions.

mod apply;
mod unset;

use frontend::{CommandError, subcommands};

subcommands! {
    /// The subcommands of `job tag`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum TagCommand {
        Apply(apply::ApplyArgs),
        Unset(unset::UnsetArgs),
    }
}

/// Checks the value of `-name`. With a slash in it, the API would take the tag's whole path for the ID of a job.
fn tag_name(given: Option<&str>) -> Result<&str, CommandError> {
    match given {
        None | Some("") => Err(CommandError::usage("A name is required: give it with -name")),
        Some(name) if name.contains('/') => {
            Err(CommandError::usage("The name of a tag cannot contain a slash"))
        }
        Some(name) => Ok(name),
    }
}
