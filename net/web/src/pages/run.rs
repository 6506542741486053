//! Running a job: its text, what would happen, and then doing it.

use api::view::PlanResponse;
use api::words::why_lines;
use maud::{Markup, html};
use model::{Job, JobKey, VariableKey};
use serde_json::Value;
use state::State;

use super::{Missing, suggestion, variables, versions};
use crate::frame::{Section, page};
use crate::look::{
    Action, Mark, breadcrumb, changes, encode, field, job_path, shape, source_changes, split_namespace,
    with_clients,
};
use crate::{Page, Question, Reader, Right};

/// The example that a new job can start from.
const EXAMPLE: &str = r#"job "example" {
  group "web" {
    count = 1

    task "server" {
      driver = "docker"

      config {
        image = "nginx:1.29"
      }

      resources {
        cpu    = 100
        memory = 64
      }
    }
  }
}
"#;

/// Variables below this path hold job templates, in the item `template`.
const TEMPLATES: &str = "nomad/job-templates/";

const FILE_FUNCTIONS: [&str; 6] = ["abspath", "file", "filebase64", "fileexists", "fileset", "pathexpand"];

/// The editor: empty but for an example, or with the job (`from`, `version`, `try`, `format`) or `template` that the address names.
///
/// # Errors
/// The reader may not see the jobs of that namespace.
pub fn run(state: &State, reader: &Reader<'_>, question: &Question) -> Result<Page, Missing> {
    let key = named_key(reader, question)?;
    let current = key.as_ref().and_then(|key| state.job(key));
    let job = key.as_ref().and_then(|key| named_version(state, key, question));
    // The editor outlasts its job, since the reader may have a draft.
    let is_gone = key.is_some() && job.is_none();
    let blank = if is_gone { "" } else { EXAMPLE };
    let tried = job.and_then(|job| suggestion::apply(job, question));
    let wants_json = question.text("format") == "json";
    let written = job.and_then(|job| state.source_of(job)).filter(|_| tried.is_none() && !wants_json);
    let json = || tried.as_ref().or(job).map_or_else(|| blank.to_owned(), runnable_json);
    let text = written.map_or_else(json, |written| written.source.clone());
    let values = written.map(|written| versions::variable_values(written)).unwrap_or_default();
    let (template, namespace) = split_namespace(question.text("template"));
    let template =
        (!template.is_empty()).then(|| variables::api_path(&VariableKey::new(namespace, template)));
    let title = job.map_or_else(|| "Run a job".to_owned(), |job| format!("Edit {}", job.id));
    let namespace = key
        .as_ref()
        .map_or_else(|| reader.home(state, |name| reader.can("submit-job", name)), |key| &*key.namespace);
    let counts =
        current.filter(|job| written.is_some() && !job.kind().is_system()).map(|job| group_counts(job));
    let main = html! {
        @if let Some(job) = job { (breadcrumb(&job_path(&job.key()), &job.id)) } @else { (breadcrumb("/ui/jobs", "Jobs")) }
        div #title .title { h1 { (title) } div .actions { (templates(state, reader, question)) } }
        p .muted {
            @if tried.is_some() { "This is the job as JSON, with the suggested change. Make the same change in your job file." }
            @else if !question.text("try").is_empty() { "The suggested change could not be applied. Make it by hand." }
            @else if wants_json { "This is the job as the servers have it. Make the same change in your job file." }
            @else { "A job file in HCL or JSON. Nothing changes until you have seen the plan and run it." }
        }
        @if is_gone { p #gone .card.wait { "There is no such job or version. It may have been purged or garbage collected." } }
        @if written.is_some_and(|written| reads_files(&written.source)) {
            p #local-files .card.wait {
                "This job file seems to use files of the machine that submitted it, which the editor cannot read. "
                a href=(question.with("format", "json")) { "Edit the job as JSON" }
            }
        }
        div #job-editor data-job=[key.as_ref().map(|key| &*key.id)] data-widget="editor" data-namespace=(namespace) data-counts=[counts]
            data-template=[template] data-plan[tried.is_some()] data-address=(question.with("", "")) {
            (toolbar())
            p #draft .card.wait hidden { "Your unsaved changes were restored. " button type="button" { "Discard changes" } }
            div #counts .card.wait hidden { p {} label .check { input type="checkbox" checked; "Keep the current counts" } }
            div .columns {
                div { (fields(&text, &values)) }
                div #outcome {
                    div #problems role="alert" {}
                    p #overtaken .card.bad role="alert" hidden {
                        "The job has changed since you began to edit it. Running this text would undo that change."
                    }
                    div #plan {}
                }
            }
            // Not a parameter of the widget, which would start over with each version.
            input #base-index type="hidden" value=[current.map(|job| job.job_modify_index)];
        }
    };
    Ok(page(state, reader, Section::Jobs, &title, &main))
}

/// The job as JSON that starts it if it is stopped, as its file would.
fn runnable_json(job: &Job) -> String {
    format!("{:#}", Job { stop: false, ..job.clone() }.to_json())
}

/// Whether a job file may call a function that only the command line has.
fn reads_files(source: &str) -> bool {
    let is_boundary = |character: char| !character.is_alphanumeric() && character != '_';
    let mut calls = source.split_inclusive(is_boundary).filter_map(|word| word.strip_suffix('('));
    calls.any(|name| FILE_FUNCTIONS.contains(&name))
}

/// The count of each group as JSON. After scaling it differs from that in the job's file.
fn group_counts(job: &Job) -> Value {
    job.task_groups.iter().map(|group| (group.name.clone(), group.count)).collect()
}

fn toolbar() -> Markup {
    html! {
        div .filter {
            button #open-file type="button" { "Open a file …" } input #file type="file" hidden;
            button #save-file type="button" { "Save as a file" }
            label .check { input #wrap type="checkbox" checked; "Wrap" }
            div .actions { button #plan-job type="button" { "Plan" } button #run-job .primary type="button" disabled { "Run" } }
        }
    }
}

fn fields(text: &str, values: &str) -> Markup {
    html! {
        div .code-field {
            pre aria-hidden="true" {}
            textarea #source aria-label="Job file" spellcheck="false" autocapitalize="off" { "\n" (text) }
        }
        p .muted { "Tab indents, Shift+Tab outdents. Esc moves on to the next control." }
        details open[!values.is_empty()] {
            summary { "Variable values" }
            div .code-field.short {
                pre aria-hidden="true" {}
                textarea #values spellcheck="false" autocapitalize="off" aria-label="Variable values" placeholder="count = 3" { "\n" (values) }
            }
        }
    }
}

fn named_key(reader: &Reader<'_>, question: &Question) -> Result<Option<JobKey>, Missing> {
    if question.text("from").is_empty() {
        return Ok(None);
    }
    let (id, namespace) = split_namespace(question.text("from"));
    if reader.may(Right::ReadJob(namespace)) {
        Ok(Some(JobKey::new(namespace, id)))
    } else {
        Err(Missing("job"))
    }
}

fn named_version<'a>(state: &'a State, key: &JobKey, question: &Question) -> Option<&'a Job> {
    let version = question.text("version").parse();
    let job: &Job = version.map_or(state.job(key), |version| state.job_version(key, version))?;
    Some(job)
}

fn templates(state: &State, reader: &Reader<'_>, question: &Question) -> Markup {
    let home = variables::home(state, reader, TEMPLATES);
    let keys = state.variables().map(|variable| &variable.key);
    let readable = keys.filter(|key| key.path.starts_with(TEMPLATES) && variables::may(reader, "read", key));
    let all: Vec<_> = readable
        .take(200)
        .map(|key| (format!("{}@{}", key.path, key.namespace), &key.path[TEMPLATES.len()..]))
        .collect();
    let options = [("", "Start from a template")]
        .into_iter()
        .chain(all.iter().map(|(value, name)| (value.as_str(), *name)));
    html! {
        @if !all.is_empty() { form data-input="filter" { (field::choice("Template", "template", question.text("template"), options)) } }
        @if reader.may(Right::Variable("write", home, TEMPLATES)) {
            (Action::post("Save as template", format!("/v1/var/{TEMPLATES}{{Name}}?cas=0&namespace={}", encode(home)))
                .procedure("saveTemplate")
                .confirm(format!("Templates are kept as variables below {TEMPLATES}."))
                .fields(field::required("Name", "Name", "")))
        }
    }
}

/// Renders a plan: the failed placements with their reasons, and every difference, also between the old and new source.
#[must_use]
pub fn plan(plan: &PlanResponse, sources: Option<(&str, &str)>, is_stopped: bool) -> String {
    let html = html! {
        @for dependency in &plan.dependencies { p .card.wait { (shape(Mark::Wait)) (dependency.description) "." } }
        @if is_stopped {
            p .card.wait { (shape(Mark::Wait)) "Nothing would run, because the job has " code { "\"Stop\": true" } "." }
        } @else if plan.failed_tg_allocs.is_empty() && plan.dependencies.is_empty() {
            p .card.ok { (shape(Mark::Ok)) "All allocations would be placed." }
        } @else if !plan.failed_tg_allocs.is_empty() {
            section .card.wait {
                h2 { (shape(Mark::Wait)) "Not all allocations would be placed" }
                @for (group, metric) in &plan.failed_tg_allocs {
                    ul .reasons { @for line in why_lines(group, metric) { li { (with_clients(line.trim())) } } }
                }
            }
        }
        @if !plan.warnings.trim().is_empty() { p .card.wait.text { (plan.warnings.trim().replace("\n\n", "\n")) } }
        @if !plan.next_periodic_launch.is_empty() { p { "It would be launched at " (plan.next_periodic_launch) "." } }
        h2 { "What would change" }
        @if let Some(diff) = &plan.diff { (changes(diff.clone())) }
        @if let Some((old, new)) = sources { (source_changes(old, new)) }
    };
    html.into_string()
}
