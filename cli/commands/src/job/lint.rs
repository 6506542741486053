//! Mistakes in a job that servers accept and that fail a task on its client: unknown driver keys and template functions, volumes
//! without a root to mount them in, and CRLF in scripts.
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
            let problems = lint_config(task)
                .into_iter()
                .chain(task.templates.iter().flat_map(lint_template))
                .chain(lint_mounts(task))
                .chain(lint_line_endings(task));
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

fn lint_mounts(task: &Task) -> Option<String> {
    let has_no_root = matches!(task.driver.as_str(), "raw_exec" | "qemu");
    (has_no_root && !task.volume_mounts.is_empty())
        .then(|| format!("driver {} cannot mount volumes: its tasks have no root of their own", task.driver))
}

/// Heredocs keep the line endings of their file, and a shell takes the CR for part of a word.
fn lint_line_endings(task: &Task) -> Option<String> {
    let args = task.config.as_ref().and_then(|config| config.entries()?.get("args")?.as_array());
    let args = args.into_iter().flatten().filter_map(serde_json::Value::as_str);
    let templates = task.templates.iter().map(|template| template.data.as_str());
    let mut scripts = args.chain(templates.filter(|text| text.starts_with("#!")));
    scripts.any(|text| text.ends_with("\r\n")).then(|| {
        "args or a template have CRLF line endings, which break scripts: save the file with LF".to_owned()
    })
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

#[cfg(test)]
mod tests {
    use model::JobDraft;
    use serde_json::json;

    use super::lint_job;

    fn count_warnings(task: &serde_json::Value) -> usize {
        let job = json!({ "ID": "j", "TaskGroups": [{ "Name": "g", "Tasks": [task] }] });
        lint_job(&JobDraft::from_json(&job).unwrap().into_job("global")).len()
    }

    #[test]
    fn a_volume_mount_without_a_root_gets_a_warning() {
        for (driver, warnings) in [("raw_exec", 1), ("qemu", 1), ("exec", 0), ("docker", 0)] {
            let task =
                json!({ "Driver": driver, "VolumeMounts": [{ "Volume": "data", "Destination": "/data" }] });
            assert_eq!(count_warnings(&task), warnings, "{driver}");
        }
    }

    #[test]
    fn a_script_with_crlf_gets_a_warning() {
        for (task, warnings) in [
            (json!({ "Config": { "args": ["-c", "date\r\n"] } }), 1),
            (json!({ "Config": { "args": ["-c", "date\n"] } }), 0),
            (json!({ "Templates": [{ "EmbeddedTmpl": "#!/bin/sh\r\n" }] }), 1),
            (json!({ "Templates": [{ "EmbeddedTmpl": "a,b\r\n" }] }), 0),
        ] {
            assert_eq!(count_warnings(&task), warnings, "{task}");
        }
    }
}
