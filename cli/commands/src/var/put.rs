//! `var put`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;

use super::conflict;
use super::input::Input;
use super::output::{self, Form};

/// Create or change a variable
///
/// Give a path and items, a specification as @file or - for stdin, or both. The value of an item may also be @file or
/// -. An existing variable is replaced only with -check-index or -force.
#[derive(clap::Args, Debug)]
pub(crate) struct PutArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Replace the variable only if it has this modify index; 0 means that it must not exist yet
    #[arg(long, value_name = "index")]
    check_index: Option<u64>,

    /// Replace the variable regardless of its modify index
    #[arg(long)]
    force: bool,

    /// Format of the specification. Default: json for files ending in .json, otherwise hcl
    #[arg(long = "in", value_name = "hcl|json", value_parser = ["hcl", "json"])]
    input: Option<String>,

    /// Output format: table, json, hcl, go-template or none. Default: none on a terminal, otherwise json
    #[arg(long, value_name = "form")]
    out: Option<Form>,

    /// Template for -out go-template
    #[arg(long, value_name = "template")]
    template: Option<String>,

    /// Print status messages even when the variable is printed
    #[arg(long)]
    verbose: bool,

    /// Path of the variable, or its specification
    #[arg(value_name = "path|@file|-")]
    target: String,

    /// Items as key=value, optionally preceded by a specification
    #[arg(value_name = "name=value")]
    items: Vec<String>,
}

impl PutArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let form = output::choose_form(context.ui, self.out, Form::None, Form::Json)?;
        output::check_template(form == Form::GoTemplate, self.template.as_deref())?;
        let input = Input::read(context, &self.target, &self.items, self.input.as_deref())?;
        if input.path.trim_start_matches('/').contains("//") {
            return Err(CommandError::invalid(format!(
                "Error: the path {:?} has two slashes in a row",
                input.path
            )));
        }
        if let Some(trimmed) = input.path.strip_suffix('/') {
            context.ui.warn(&format!("Warning: the final slash is kept, so {trimmed:?} is another variable"));
        }
        let client = context.client(&self.global)?.scoped(None, input.namespace.as_deref());
        let index = self.check_index.or(input.modify_index).unwrap_or(0);
        let variable = json!({ "Path": input.path, "Items": input.items });
        let check = (!self.force).then_some(index);
        let asked = client.variables().put(&input.path, variable, check).await;
        let variable = asked
            .map_err(|error| conflict::failure(&error, "creating variable", index, context.clock))?
            .value;
        if form == Form::None || self.verbose {
            let done = if variable.create_index == variable.modify_index { "Created" } else { "Updated" };
            let text =
                format!("{done} variable {:?} with modify index {}", variable.path, variable.modify_index);
            if form == Form::None { context.ui.print(&text) } else { context.ui.warn(&text) }
        }
        output::print(context, form, self.template.as_deref(), &variable)?;
        let page = format!("variables/var/{}@{}", variable.path, variable.namespace);
        context.web_hint(&client, "variable details", &page);
        Ok(Exit::OK)
    }
}
