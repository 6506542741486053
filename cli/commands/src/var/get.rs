//! `var get`.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::output::{self, Form};

/// Show a variable
#[derive(clap::Args, Debug)]
pub(crate) struct GetArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Print only the raw value of this item
    #[arg(long, value_name = "name")]
    item: Option<String>,

    /// Output format: table, json, hcl or go-template. Default: table on a terminal, otherwise json
    #[arg(long, value_name = "form")]
    out: Option<Form>,

    /// Template for -out go-template
    #[arg(long, value_name = "template")]
    template: Option<String>,

    /// Path of the variable
    #[arg(value_name = "path")]
    path: String,
}

impl GetArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let form = output::choose_form(context.ui, self.out, Form::Table, Form::Json)?;
        output::check_template(form == Form::GoTemplate, self.template.as_deref())?;
        let client = context.client(&self.global)?;
        let variable = match client.variables().get(&self.path, Query::default()).await {
            Ok(reply) => reply.value,
            Err(error) if error.status() == Some(404) => {
                return Err(CommandError::not_found("Variable not found"));
            }
            Err(error) => return Err(CommandError::request("retrieving variable", &error)),
        };
        if let Some(name) = &self.item {
            let missing = || CommandError::not_found(format!("Variable does not contain {name:?} item"));
            let value = variable.items.get(name).ok_or_else(missing)?;
            if context.ui.is_json() {
                context.ui.document(&json!(value));
            } else {
                context.ui.raw_out(value.as_bytes());
            }
            return Ok(Exit::OK);
        }
        output::print(context, form, self.template.as_deref(), &variable)?;
        let page = format!("variables/var/{}@{}", variable.path, variable.namespace);
        context.web_hint(&client, "variable details", &page);
        Ok(Exit::OK)
    }
}
