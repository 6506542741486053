//! Go templates for `-t`.
//!
//! Purpose: `{{.ID}}` over the JSON of an answer.
//! Limits: the functions of Go's text/template, and those of sprig as `sprig_…`.

use std::sync::OnceLock;

use render::{ProcessError, Renderer};
use serde_json::Value;

static RENDERER: OnceLock<Renderer> = OnceLock::new();

/// An error from rendering a template.
#[derive(Debug, thiserror::Error)]
#[error("template: {0}")]
pub struct TemplateError(ProcessError);

/// Renders all later templates in child processes. A program that cannot be such a child, like a test, does not call this.
pub fn set_renderer(renderer: Renderer) {
    RENDERER.get_or_init(|| renderer);
}

/// Renders a template over JSON.
pub fn render_template(template: &str, data: &Value) -> Result<String, TemplateError> {
    let result = match RENDERER.get().map(|renderer| renderer.format(template, data)) {
        // No child starts on Windows, or in a chroot without `/proc`. The template is the user's own, and can only end this command.
        None | Some(Err(ProcessError::Start(_))) => {
            render::format(template, data).map_err(ProcessError::from)
        }
        Some(result) => result,
    };
    result.map_err(TemplateError)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_and_loops_work() {
        let data = serde_json::json!([{"ID": "a", "Version": 3}, {"ID": "b", "Version": 4}]);
        let text = render_template("{{range .}}{{.ID}}:{{.Version}} {{end}}", &data).unwrap();
        assert_eq!(text, "a:3 b:4 ");
    }

    #[test]
    fn a_broken_template_and_an_unknown_function_are_refused() {
        assert!(render_template("{{.ID", &Value::Null).is_err());
        let error = render_template("{{sprig_nope .ID}}", &Value::Null).unwrap_err().to_string();
        assert!(error.contains("sprig_nope"), "{error}");
    }
}
