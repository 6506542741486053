//! Mistakes in a job that servers accept and that fail a task on its client: unknown driver keys and template functions.
//!
//! Limits: built-in drivers and embedded templates only. Values are not checked, since they are interpolated on the client.

use driver_config::tasks::fields_of;
use driver_config::{ConfigMap, Field, Kind, objects, unknown_key};
use model::{Gap, Job, Task, Template};
use render::FunctionSupport;

/// Returns a warning for each mistake.
pub(super) fn lint_job(job: &Job) -> Vec<String> {
    let mut warnings = Vec::new();
    for group in &job.task_groups {
        for task in &group.tasks {
            let problems = lint_config(task).into_iter().chain(task.templates.iter().flat_map(lint_template));
            warnings.extend(
                problems.map(|problem| format!("group {:?} task {:?}: {problem}", group.name, task.name)),
            );
        }
    }
    warnings
}

fn lint_config(task: &Task) -> Vec<String> {
    let config = task.config.as_ref().and_then(|config| config.entries());
    let (Some(fields), Some(config)) = (fields_of(&task.driver), config) else { return Vec::new() };
    unknown_keys(&format!("{} config", task.driver), fields, config)
}

fn unknown_keys(path: &str, fields: &[Field], config: &ConfigMap) -> Vec<String> {
    let mut problems = Vec::new();
    for (key, value) in config {
        let Some(field) = fields.iter().find(|field| field.name == key) else {
            let known: Vec<&str> = fields.iter().map(|field| field.name).collect();
            problems.push(format!("{path}: {}", unknown_key(key, &known)));
            continue;
        };

        if let Kind::Block(nested) | Kind::Blocks(nested) = field.kind {
            for block in objects(value).unwrap_or_default() {
                problems.extend(unknown_keys(&format!("{path}.{key}"), nested, block));
            }
        }
    }
    problems
}

fn lint_template(template: &Template) -> impl Iterator<Item = String> {
    template.function_names().filter_map(|name| {
        let problem = match FunctionSupport::of(name) {
            FunctionSupport::Supported => return None,
            FunctionSupport::Unsupported => Gap::TEMPLATE_FUNCTIONS.warning(),
            FunctionSupport::Unknown { suggestion: None } => "unknown function".to_owned(),
            FunctionSupport::Unknown { suggestion: Some(meant) } => {
                format!("unknown function, did you mean {meant:?}?")
            }
        };
        Some(format!("the template for {:?} calls {name:?}: {problem}", template.destination))
    })
}
