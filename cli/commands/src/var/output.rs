//! A variable in every form in which it can be printed.

use std::fmt::Write as _;

use api::view::{VariableLockView, VariableView};
use clap::ValueEnum;
use frontend::format::{KeyValue, render_template};
use frontend::{CommandError, Context, Ui};
use serde_json::{Map, Value, json};

/// The output format of a variable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Form {
    /// A human-readable table
    Table,
    /// JSON, as accepted by `var put -in json`
    Json,
    /// HCL, as accepted by `var put`
    Hcl,
    /// The output of -template
    GoTemplate,
    /// No output
    None,
}

/// Returns the form that `-out` names. Without that flag it is `json`, except on a terminal.
pub(super) fn choose_form<F: PartialEq>(
    ui: &Ui,
    out: Option<F>,
    on_terminal: F,
    json: F,
) -> Result<F, CommandError> {
    match out {
        Some(form) if ui.is_json() && form != json => {
            Err(CommandError::usage("With -json or -json-output, -out can only be json"))
        }
        Some(form) => Ok(form),
        None if ui.is_terminal() && !ui.is_json() => Ok(on_terminal),
        None => Ok(json),
    }
}

/// Refuses a template without its form, and the form without a template.
pub(super) fn check_template(is_form: bool, template: Option<&str>) -> Result<(), CommandError> {
    match (is_form, template) {
        (true, None) => Err(CommandError::usage(
            "A template must be supplied using '-template' when using go-template formatting",
        )),
        (false, Some(_)) => {
            Err(CommandError::usage("The '-template' flag is only valid when using 'go-template' formatting"))
        }
        (true, Some(_)) | (false, None) => Ok(()),
    }
}

/// Prints a variable.
pub(super) fn print(
    context: &Context<'_>,
    form: Form,
    template: Option<&str>,
    variable: &VariableView,
) -> Result<(), CommandError> {
    let text = match form {
        Form::None => return Ok(()),
        Form::Table => table(context, variable),
        Form::Json => serde_json::to_string_pretty(&document(variable))
            .map_err(|error| CommandError::failed(format!("Error formatting the variable: {error}")))?,
        Form::Hcl => hcl(variable)?,
        Form::GoTemplate => render_template(template.unwrap_or_default(), &document(variable))
            .map_err(|error| CommandError::failed(format!("Error formatting the data: {error}")))?,
    };
    context.ui.print_data(&text);
    Ok(())
}

fn document(variable: &VariableView) -> Value {
    let mut document = json!({
        "Namespace": variable.namespace, "Path": variable.path, "CreateIndex": variable.create_index,
        "ModifyIndex": variable.modify_index, "CreateTime": variable.create_time,
        "ModifyTime": variable.modify_time, "Items": variable.items,
    });
    if let Some(VariableLockView { id, ttl, lock_delay }) = &variable.lock {
        document["Lock"] = json!({ "ID": id, "TTL": ttl, "LockDelay": lock_delay });
    }
    document
}

fn table(context: &Context<'_>, variable: &VariableView) -> String {
    let time = |nanos| context.clock.absolute(nanos);
    let changed = (variable.modify_time != variable.create_time).then(|| time(variable.modify_time));
    let mut text = KeyValue::new()
        .add("Namespace", &variable.namespace)
        .add("Path", &variable.path)
        .add("Create Time", time(variable.create_time))
        .add_some("Modify Time", changed)
        .add("Check Index", variable.modify_index)
        .add_some(
            "Lock ID",
            variable.lock.as_ref().map(|lock| if lock.id.is_empty() { "<hidden>" } else { &lock.id }),
        )
        .render();
    let items = variable.items.iter().fold(KeyValue::new(), |block, (name, value)| block.add(name, value));
    // Writing to a string cannot fail.
    let _ = write!(text, "\n\nItems\n{}", items.render());
    text
}

fn hcl(variable: &VariableView) -> Result<String, CommandError> {
    let items: Map<String, Value> =
        variable.items.iter().map(|(name, value)| (name.clone(), value.as_str().into())).collect();
    let document = json!({
        "namespace": variable.namespace, "path": variable.path, "modify_index": variable.modify_index,
        "items": items,
    });
    let text = hcl::to_string(&document);
    let text =
        text.map_err(|error| CommandError::failed(format!("Error formatting the variable: {error}")))?;
    Ok(text.trim_end().to_owned())
}
