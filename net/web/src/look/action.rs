//! Actions: buttons and forms that carry the call of the public API which they make.
//!
//! Paths may hold placeholders such as `{Name}`. The script fills them from the form's fields, from the selected rows of a
//! list, or, in the page that is opened afterwards, from the response.

use maud::{Markup, Render, html};
use serde_json::{Value, json};

/// A change that the reader can ask for. Renders as a button, with a dialog if it needs confirmation.
#[derive(Debug, Default)]
pub(crate) struct Action {
    label: String,
    method: &'static str,
    path: String,
    body: Option<String>,
    confirm: Option<String>,
    precondition: Option<String>,
    fields: Markup,
    preview: Option<String>,
    then: Option<String>,
    procedure: Option<&'static str>,
    command: Option<&'static str>,
    class: Option<&'static str>,
}

impl Action {
    pub(crate) fn post(label: &str, path: impl Into<String>) -> Self {
        Self { label: label.to_owned(), method: "POST", path: path.into(), ..Self::default() }
    }

    pub(crate) fn delete(label: &str, path: impl Into<String>) -> Self {
        Self { method: "DELETE", ..Self::post(label, path).dangerous() }
    }

    pub(crate) fn label(self, label: String) -> Self {
        Self { label, ..self }
    }

    /// Sets the JSON body, to which the fields are added.
    pub(crate) fn body(self, body: Value) -> Self {
        Self { body: Some(body.to_string()), ..self }
    }

    /// Asks before the call is made.
    pub(crate) fn confirm(self, question: impl Into<String>) -> Self {
        Self { confirm: Some(question.into()), ..self }
    }

    /// Reads `path` just before the call, to see that the object's `field` is still `index`.
    /// For routes that cannot check an index themselves.
    pub(crate) fn if_unchanged(self, path: &str, field: &str, index: u64) -> Self {
        let precondition = json!({ "path": path, "field": field, "index": index });
        Self { precondition: Some(precondition.to_string()), ..self }
    }

    pub(crate) fn fields(self, fields: Markup) -> Self {
        Self { fields, ..self }
    }

    /// Shows the outcome of a what-if query in the dialog, if the reader may run one.
    pub(crate) fn preview(self, allowed: bool, query: &str) -> Self {
        Self { preview: allowed.then(|| format!("/v1/ui/whatif?{query}")), ..self }
    }

    /// Shows the excerpt of another page in the dialog. It is fetched when the dialog opens.
    pub(crate) fn excerpt(self, page: String) -> Self {
        Self { preview: Some(page), ..self }
    }

    /// Opens a page after the call has succeeded.
    pub(crate) fn then(self, page: impl Into<String>) -> Self {
        Self { then: Some(page.into()), ..self }
    }

    /// Names an entry of `PROCEDURES` in `procedures.js`, for changes that take more than one call.
    pub(crate) fn procedure(self, name: &'static str) -> Self {
        Self { procedure: Some(name), ..self }
    }

    /// Repeats the call for each selected row, and shows the command that does the same.
    pub(crate) fn for_selection(self, command: &'static str) -> Self {
        Self { command: Some(command), ..self }
    }

    pub(crate) fn primary(self) -> Self {
        Self { class: Some("primary"), ..self }
    }

    pub(crate) fn dangerous(self) -> Self {
        Self { class: Some("danger"), ..self }
    }

    /// Renders the action as a form in the page. The id keeps what was typed while the page changes around it.
    pub(crate) fn inline(&self, id: &str) -> Markup {
        html! { div .editor id=(id) { (self.form(self.confirm.as_deref())) } }
    }

    fn form(&self, question: Option<&str>) -> Markup {
        html! {
            form .fields data-submit="change" data-method=(self.method) data-path=(self.path) data-body=[&self.body]
                data-then=[&self.then] data-procedure=[self.procedure] data-command=[self.command]
                data-precondition=[&self.precondition] {
                @if let Some(question) = question { h2 { (self.label) } p { (question) } }
                (self.fields)
                @if self.command.is_some() { pre .source.command tabindex="0" {} }
                @if let Some(source) = &self.preview { div data-preview=(source) { p .muted { "Loading …" } } }
                p .error role="alert" {}
                div .buttons {
                    @if question.is_some() { output {} button type="button" data-click="close" { "Cancel" } }
                    button class=(self.class.unwrap_or("primary")) type="submit" { (self.label) }
                }
            }
        }
    }
}

impl Render for Action {
    fn render(&self) -> Markup {
        let click = if self.confirm.is_some() { "confirm" } else { "send" };
        // "Jump to" opens the dialog even of an action whose button does not.
        let question = self.confirm.as_deref().unwrap_or("This takes effect at once.");
        html! {
            button class=[self.class] type="button" data-click=(click) { (self.label) }
            dialog aria-label=(self.label) { (self.form(Some(question))) }
        }
    }
}
