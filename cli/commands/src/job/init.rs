//! `job init`.
//!
//! Limits: templates come from variables below `nomad/job-templates`, as people keep them there; what they say is
//! not checked.

use api::{ApiError, Client, Query, Request};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use jobspec::ExampleKind;
use serde_json::{Value, json};

use crate::example::write_new;

/// Name of the file that is written unless told otherwise.
const DEFAULT_FILE: &str = "example.nomad.hcl";
/// Path of the variables that hold templates.
const TEMPLATES: &str = "nomad/job-templates";

/// Write an example job file
///
/// The example is a small web service, ready to edit and run. With -template, a template from the variables below
/// nomad/job-templates is written instead. An existing file is not overwritten.
#[derive(clap::Args, Debug)]
pub(crate) struct InitArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Leave the comments out
    #[arg(long)]
    short: bool,

    /// Write an example of three parts that start in order: Redis, an API and nginx
    #[arg(long, conflicts_with_all = ["template", "list_templates"])]
    stack: bool,

    /// Write an example of two services that talk through the service mesh
    #[arg(long, conflicts_with_all = ["stack", "template", "list_templates"])]
    connect: bool,

    /// Write this template instead of the example
    #[arg(long, value_name = "name")]
    template: Option<String>,

    /// List the templates
    #[arg(long)]
    list_templates: bool,

    /// File to write
    #[arg(value_name = "filename")]
    file: Option<String>,
}

impl InitArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        if self.list_templates {
            return self.list(context).await;
        }
        let file = self.file.as_deref().unwrap_or(DEFAULT_FILE);
        let text = match &self.template {
            Some(name) => template(&context.client(&self.global)?, name).await?,
            None if self.connect && self.short => without_comments(jobspec::example(ExampleKind::Connect)),
            None if self.connect => jobspec::example(ExampleKind::Connect).to_owned(),
            None if self.stack && self.short => without_comments(jobspec::example(ExampleKind::Stack)),
            None if self.stack => jobspec::example(ExampleKind::Stack).to_owned(),
            None if self.short => jobspec::example(ExampleKind::Short).to_owned(),
            None => jobspec::example(ExampleKind::Explained).to_owned(),
        };
        write_new("Job file", file, &text)?;
        context.ui.report(&format!("Example job file written to {file}"), &json!({ "File": file }));
        Ok(Exit::OK)
    }

    async fn list(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let request = Request::get("/v1/vars", Query::prefix(format!("{TEMPLATES}/")));
        let found: Vec<Value> = client
            .json(request)
            .await
            .map_err(|error| CommandError::request("listing the templates", &error))?
            .value;
        let path = |variable: &Value| variable.get("Path").and_then(Value::as_str).map(str::to_owned);
        let paths = found.iter().filter_map(path);
        let names: Vec<String> = paths
            .filter_map(|path| Some(path.strip_prefix(TEMPLATES)?.strip_prefix('/')?.to_owned()))
            .collect();
        context.ui.document(&json!(names));
        if names.is_empty() {
            context.ui.print(&format!("No templates found below {TEMPLATES}"));
        } else {
            context.ui.print(&format!("Templates for 'job init -template=<name>':\n{}", names.join("\n")));
        }
        Ok(Exit::OK)
    }
}

fn without_comments(example: &str) -> String {
    let lines = example.split_inclusive('\n').filter(|line| !line.trim_start().starts_with('#'));
    lines.skip_while(|line| line.trim().is_empty()).collect()
}

/// Returns the text of a template: the item `template` of its variable.
async fn template(client: &Client, name: &str) -> Result<String, CommandError> {
    let path = format!("{TEMPLATES}/{name}");
    let missing = |what: &str| {
        CommandError::not_found(format!("{what} {path:?}")).hint("List them with -list-templates.")
    };
    let request = Request::get(format!("/v1/var/{path}"), Query::default());
    let variable: Value = match client.json(request).await {
        Ok(reply) => reply.value,
        Err(ApiError::Status { status: 404, .. }) => return Err(missing("There is no variable")),
        Err(error) => return Err(CommandError::request("reading the template", &error)),
    };
    let text = variable.pointer("/Items/template").and_then(Value::as_str);
    text.map(str::to_owned).ok_or_else(|| missing("There is no item \"template\" in variable"))
}
