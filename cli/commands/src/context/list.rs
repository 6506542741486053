//! `context list`.

use frontend::contexts::{Contexts, SavedContext};
use frontend::format::Table;
use frontend::{CommandResult, Context, Exit};
use serde_json::{Value, json};

/// List the saved contexts
///
/// An asterisk marks the one that commands use. Tokens are never shown.
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {}

impl ListArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let contexts = Contexts::load(context.env)?;
        let current = context.env.get("NOMAD_CONTEXT").or(contexts.current.as_deref());

        let mut table = Table::with_blanks(&["Current", "Name", "Address", "Region", "Namespace", "Token"]);
        let mut documents = Vec::new();
        for (name, saved) in &contexts.by_name {
            let is_current = current == Some(name.as_str());
            table.row([
                if is_current { "*" } else { "" },
                name.as_str(),
                saved.address.as_str(),
                saved.region.as_deref().unwrap_or_default(),
                saved.namespace.as_deref().unwrap_or_default(),
                if saved.token.is_some() { "yes" } else { "no" },
            ]);
            documents.push(document(name, saved, is_current));
        }

        let text = if table.is_empty() { "No contexts found".to_owned() } else { table.render() };
        context.ui.report(&text, &documents.into());
        Ok(Exit::OK)
    }
}

/// Describes a context without its token.
pub(super) fn document(name: &str, saved: &SavedContext, is_current: bool) -> Value {
    json!({
        "Name": name,
        "Current": is_current,
        "Address": saved.address,
        "Region": saved.region,
        "Namespace": saved.namespace,
        "HasToken": saved.token.is_some(),
        "CACert": saved.ca_cert,
        "CAPath": saved.ca_path,
        "ClientCert": saved.client_cert,
        "ClientKey": saved.client_key,
        "TLSServerName": saved.tls_server_name,
        "TLSSkipVerify": saved.tls_skip_verify,
    })
}
