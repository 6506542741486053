//! `var list`.

use clap::ValueEnum;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{PageArgs, Table, canonical_json, render_template};
use frontend::{CommandError, CommandResult, Exit};

use super::output;

/// The output format of the list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Form {
    /// A human-readable table
    Table,
    /// The response of the API
    Json,
    /// Only the paths
    Terse,
    /// The output of -template
    GoTemplate,
}

/// List variables
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    page: PageArgs,

    /// Output format: table, json, terse or go-template. Default: table on a terminal, otherwise json
    #[arg(long, value_name = "form")]
    out: Option<Form>,

    /// Template for -out go-template
    #[arg(long, value_name = "template")]
    template: Option<String>,

    /// List only variables whose path begins with this prefix
    #[arg(value_name = "prefix")]
    prefix: Option<String>,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let form = output::choose_form(context.ui, self.out, Form::Table, Form::Json)?;
        output::check_template(form == Form::GoTemplate, self.template.as_deref())?;
        let client = context.client(&self.global)?;
        let mut query = self.page.query();
        query.prefix.clone_from(&self.prefix);
        let asked = client.variables().list(query).await;
        let reply = asked.map_err(|error| CommandError::request("retrieving variables", &error))?;
        let text = match form {
            Form::Json => canonical_json(&reply.raw),
            Form::Terse if client.config().namespace.as_deref() == Some("*") => {
                let width = reply.value.iter().map(|variable| variable.namespace.len()).max().unwrap_or(0);
                let lines = reply
                    .value
                    .iter()
                    .map(|variable| format!("{:width$}  {}", variable.namespace, variable.path));
                lines.collect::<Vec<_>>().join("\n")
            }
            Form::Terse => reply.value.iter().map(|one| one.path.as_str()).collect::<Vec<_>>().join("\n"),
            Form::GoTemplate => render_template(self.template.as_deref().unwrap_or_default(), &reply.raw)
                .map_err(|error| CommandError::failed(format!("Error formatting the data: {error}")))?,
            Form::Table if reply.value.is_empty() => "No matching variables found".to_owned(),
            Form::Table => {
                let mut table = Table::new(&["Namespace", "Path", "Last Updated"]);
                for one in &reply.value {
                    table.row([
                        one.namespace.clone(),
                        one.path.clone(),
                        context.clock.absolute(one.modify_time),
                    ]);
                }
                table.render()
            }
        };
        if !text.is_empty() {
            context.ui.print_data(&text);
        }
        if form == Form::Table {
            context.next_page(&reply.meta.next_token);
        }
        Ok(Exit::OK)
    }
}
