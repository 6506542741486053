//! `context add`.

use std::path::{Path, PathBuf};

use api::{Address, TlsSetupError};
use frontend::contexts::{ContextError, Contexts, NONE, SavedContext};
use frontend::{CommandError, CommandResult, Context, Exit, Ui};

use super::list::document;

const MAX_TOKEN_BYTES: u64 = 64 << 10;

/// Save the settings of a cluster under a name
///
/// Only the given flags are saved, and no NOMAD_* variable. Certificates stay where they are: the context holds their
/// paths. The cluster is not contacted.
#[derive(clap::Args, Debug)]
pub(crate) struct AddArgs {
    #[command(flatten)]
    settings: SavedContext,

    /// Replace a context of the same name, with all its settings
    #[arg(long)]
    force: bool,

    /// Name of the new context
    #[arg(value_name = "name")]
    name: String,
}

impl AddArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let name = &self.name;
        check_name(name)?;
        let saved = self.checked_settings(context.ui)?;

        let is_current = Contexts::update(context.env, |contexts| {
            if contexts.by_name.contains_key(name) && !self.force {
                return Err(ContextError::Exists(name.clone()));
            }
            contexts.by_name.insert(name.clone(), saved.clone());
            Ok(contexts.current.as_ref() == Some(name))
        })?;

        context.ui.report(
            &format!("Saved context {name:?} ({})", saved.address),
            &document(name, &saved, is_current),
        );
        if !is_current {
            context.ui.print(&format!("Switch to it with '{} context use {name}'.", context.program));
        }
        Ok(Exit::OK)
    }

    /// Returns the settings in a form that works from any directory.
    fn checked_settings(&self, ui: &Ui) -> Result<SavedContext, CommandError> {
        let mut saved = self.settings.clone();

        let mut address = Address::parse(&saved.address).map_err(usage)?;
        if let Address::Unix { path } = &mut address {
            *path = std::path::absolute(&*path).map_err(usage)?;
        }
        saved.address = address.to_string();

        if saved.client_cert.is_some() != saved.client_key.is_some() {
            return Err(usage(TlsSetupError::HalfPair));
        }
        if saved.tls_skip_verify && matches!(address, Address::Quic { .. }) {
            return Err(usage(TlsSetupError::QuicVerifies));
        }
        for path in [&mut saved.ca_cert, &mut saved.ca_path, &mut saved.client_cert, &mut saved.client_key] {
            *path = path.as_deref().map(existing_path).transpose()?;
        }

        for setting in [&mut saved.region, &mut saved.namespace, &mut saved.token] {
            setting.take_if(|value| value.is_empty());
        }
        saved.token = saved.token.map(|flag| read_token(flag, ui)).transpose()?;
        Ok(saved)
    }
}

fn check_name(name: &str) -> Result<(), CommandError> {
    if name == NONE {
        return Err(usage(format!("the name {NONE:?} is reserved for using no context")));
    }
    if !name.starts_with(char::is_alphanumeric)
        || !name.chars().all(|c| c.is_alphanumeric() || "-_.@".contains(c))
    {
        return Err(usage(format!("{name:?} is not a valid name for a context"))
            .hint("Use letters and digits, and after the first also - _ . @"));
    }
    Ok(())
}

/// Makes a path absolute. Links are kept, since a renewal may point them at new certificates.
fn existing_path(path: &Path) -> Result<PathBuf, CommandError> {
    path.metadata()
        .and_then(|_| std::path::absolute(path))
        .map_err(|error| CommandError::io(format!("Error reading {}: {error}", path.display())))
}

fn read_token(flag: String, ui: &Ui) -> Result<String, CommandError> {
    let text = if flag == "-" {
        let input = ui
            .read_input(MAX_TOKEN_BYTES)
            .map_err(|error| CommandError::io(format!("Error reading stdin: {error}")))?;
        String::from_utf8_lossy(&input).into_owned()
    } else {
        flag
    };

    let token = text.trim_start_matches('\u{feff}').trim();
    if token.is_empty() || !token.chars().all(|c| c.is_ascii_graphic()) {
        return Err(usage("the token must be a secret ID and nothing else"));
    }
    Ok(token.to_owned())
}

fn usage(reason: impl std::fmt::Display) -> CommandError {
    CommandError::usage(format!("Error: {reason}"))
}
