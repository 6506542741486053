//! Variables: a tree of paths, and an editor.
//!
//! Limits: pages hold paths and times only. The script reads the items from `/v1/var`, so that each read is audited as one.

use std::collections::BTreeMap;

use maud::{Markup, Render, html};
use model::{Job, JobKey, Variable, VariableKey};
use state::State;

use super::Missing;
use crate::frame::{Section, page};
use crate::look::{Action, List, encode, encode_path, field, heading, job_link, many, split_namespace, when};
use crate::{Page, Question, ROWS, Reader, Right};

/// A variable, or a folder with the one that changed last.
struct Row<'a> {
    name: &'a str,
    variable: &'a Variable,
    /// Number of variables in a folder; 0 for a variable.
    below: u64,
}

pub(super) fn may(reader: &Reader<'_>, capability: &'static str, key: &VariableKey) -> bool {
    reader.may(Right::Variable(capability, &key.namespace, &key.path))
}

pub(super) fn api_path(key: &VariableKey) -> String {
    format!("/v1/var/{}?namespace={}", encode_path(&key.path), encode(&key.namespace))
}

/// The page that the path names: `path/FOLDER`, `var/PATH@NAMESPACE` or `new`.
///
/// # Errors
/// There is no such page, or no such variable that the reader may see.
pub fn variables(state: &State, reader: &Reader<'_>, question: &Question) -> Result<Page, Missing> {
    let (title, main) = match question.view().split_once('/').unwrap_or((question.view(), "")) {
        ("" | "path", folder) => ("Variables", tree(state, reader, question, folder)),
        ("new", "") => ("New variable", create(state, reader, question)),
        ("var", name) => {
            let (path, namespace) = split_namespace(name);
            let key = VariableKey::new(namespace.trim_end_matches("/edit"), path);
            let found =
                state.variable(&key).filter(|_| may(reader, "list", &key) || may(reader, "read", &key));
            (path, detail(state, reader, found.ok_or(Missing("variable"))?))
        }
        _ => return Err(Missing("page")),
    };
    Ok(page(state, reader, Section::Variables, title, &main))
}

/// Links to the folders above a path.
fn parents(path: &str) -> Markup {
    const MAX_DEPTH: usize = 64;
    html! {
        p .path {
            a href="/ui/variables" { "Variables" } " / "
            @for ((end, _), name) in path.match_indices('/').zip(path.split('/')).take(MAX_DEPTH) {
                a href={ "/ui/variables/path/" (encode_path(&path[..end])) } { (name) } " / "
            }
        }
    }
}

/// The namespace for a new variable at a path.
pub(super) fn home<'a>(state: &'a State, reader: &'a Reader<'_>, path: &str) -> &'a str {
    reader.home(state, |namespace| reader.may(Right::Variable("write", namespace, path)))
}

fn create_button(reader: &Reader<'_>, namespace: &str, path: &str) -> Markup {
    html! {
        @if reader.may(Right::Variable("write", namespace, path)) {
            a .button.primary href={ "/ui/variables/new?path=" (encode(path)) "&in=" (encode(namespace)) } { "New variable" }
        }
    }
}

/// One folder; with a filter, everything below it.
fn tree(state: &State, reader: &Reader<'_>, question: &Question, folder: &str) -> Markup {
    let prefix = if folder.is_empty() { String::new() } else { format!("{folder}/") };
    let (mut folders, mut leaves) = (BTreeMap::new(), Vec::new());
    for variable in
        state.variables().filter(|one| reader.shows(&one.key.namespace) && may(reader, "list", &one.key))
    {
        let Some(name) = variable.key.path.strip_prefix(&prefix) else { continue };
        let Some((name, _)) = name.split_once('/').filter(|_| question.text("q").is_empty()) else {
            leaves.push(Row { name, variable, below: 0 });
            continue;
        };
        let row = folders.entry((name, &variable.key.namespace)).or_insert(Row { name, variable, below: 0 });
        row.below += 1;
        row.variable = std::cmp::max_by_key(row.variable, variable, |one| one.modify_time);
    }
    let rows: Vec<Row<'_>> = folders.into_values().chain(leaves).collect();
    html! {
        @if !folder.is_empty() { (parents(folder)) }
        (heading(if folder.is_empty() { "Variables" } else { &prefix }, html! {}, create_button(reader, home(state, reader, &prefix), &prefix)))
        (list(question, &prefix, &rows))
    }
}

fn list(question: &Question, prefix: &str, rows: &[Row<'_>]) -> Markup {
    let name = |Row { name, variable, below }: &Row<'_>| {
        html! {
            @if *below > 0 {
                a href={ "/ui/variables/path/" (encode_path(prefix)) (encode(name)) } { b { (name) "/" } }
                span .aside.muted { (many(*below, "variable")) }
            } @else {
                a href={ "/ui/variables/var/" (encode_path(&variable.key.path)) "@" (encode(&variable.key.namespace)) } { (name) }
                @if variable.lock.is_some() { " " span .tag { "locked" } }
            }
        }
    };
    List::new(question, "variables", rows, |row| {
        format!("{}-{}@{}", row.below.min(1), row.name, row.variable.key.namespace)
    })
    .column("Path", |row| row.name, name)
    .wide()
    .text("Namespace", |row| &row.variable.key.namespace)
    .time("Modified", |row| row.variable.modify_time)
    .minor()
    .render()
}

/// The variables that a job's tasks can read without a policy.
pub(super) fn of_job(state: &State, reader: &Reader<'_>, question: &Question, job: &Job) -> Markup {
    let own = own_path(state, job);
    let keys = implicit_paths(state, job)
        .into_iter()
        .map(|path| VariableKey::new(job.namespace.as_str(), path.as_str()));
    let found = keys.filter(|key| may(reader, "list", key)).filter_map(|key| state.variable(&key));
    let rows: Vec<Row<'_>> =
        found.map(|variable| Row { name: &variable.key.path, variable, below: 0 }).collect();
    html! {
        div .title {
            p .muted { "Tasks can read " code { "nomad/jobs" } ", " code { (own) } " and the paths of their group and task below it." }
            div .actions { (create_button(reader, &job.namespace, &own)) }
        }
        (list(question, "", &rows))
    }
}

fn own_path(state: &State, job: &Job) -> String {
    format!("nomad/jobs/{}", state.owner_of(job))
}

fn implicit_paths(state: &State, job: &Job) -> Vec<String> {
    let own = own_path(state, job);
    let mut paths = vec!["nomad/jobs".to_owned(), own.clone()];
    for group in &job.task_groups {
        paths.push(format!("{own}/{}", group.name));
        paths.extend(group.tasks.iter().map(|task| format!("{own}/{}/{}", group.name, task.name)));
    }
    paths
}

/// The jobs whose tasks can read a variable: by its path, or, for managers, by a policy that is attached to them.
fn readers(state: &State, reader: &Reader<'_>, key: &VariableKey) -> Markup {
    let id = key.path.strip_prefix("nomad/jobs/").and_then(|rest| rest.split('/').next());
    let job = id.and_then(|id| state.job(&JobKey::new(&*key.namespace, id)));
    let job = job.filter(|job| {
        reader.may(Right::ReadJob(&job.namespace))
            && implicit_paths(state, job).iter().any(|path| **path == *key.path)
    });
    let attached = state.acl_policies().filter(|_| reader.may(Right::Manage)).filter_map(|stored| {
        let workload = stored.policy.job_acl.as_ref().filter(|one| !one.job.is_empty())?;
        acl::Permit::of([&*stored.rules])
            .on_variable(&key.namespace, &key.path, "read")
            .then_some((workload, &stored.policy.name))
    });
    html! {
        @if &*key.path == "nomad/jobs" { span { "readable by every job in the namespace" } }
        @if let Some(job) = job { span { "readable by job " (job_link(&job.key(), &job.id)) } }
        @for (workload, policy) in attached.take(ROWS) { span { "readable by job " (workload.job) " through policy " (policy) } }
    }
}

/// The editor of items, as rows or as JSON.
fn items(source: Option<String>, writable: bool) -> Markup {
    html! {
        div #items data-widget="items" data-source=[source] {
            div .filter {
                label .check { input .reveal type="checkbox"; "Show values" }
                label .check { input .as-json type="checkbox"; "JSON" }
                @if writable { button .add type="button" { "Add item" } }
                output .error {}
            }
            template { div .item {
                input aria-label="Key" placeholder="Key" readonly[!writable];
                textarea aria-label="Value" placeholder="Value" rows="1" spellcheck="false" readonly[!writable] {}
                @if writable { button .remove type="button" { "Remove" } }
            } }
            div .rows {}
            textarea name="Items" data-as="json" aria-label="Items as JSON" rows="10" spellcheck="false" readonly[!writable] hidden {}
            input type="hidden" name="ModifyIndex" data-as="json" value="0";
        }
    }
}

fn create(state: &State, reader: &Reader<'_>, question: &Question) -> Markup {
    let namespace = Some(question.text("in"))
        .filter(|name| !name.is_empty())
        .unwrap_or_else(|| home(state, reader, question.text("path")));
    let fields = html! {
        (field::required("Path", "Path", question.text("path"))) (field::required("Namespace", "Namespace", namespace))
        (items(None, true))
    };
    let save = Action::post("Create", "/v1/var/{Path}?namespace={Namespace}&cas=0")
        .then("/ui/variables/var/{Path}@{Namespace}");
    html! { (parents("")) h1 { "New variable" } (save.fields(fields).inline("variable")) }
}

fn detail(state: &State, reader: &Reader<'_>, variable: &Variable) -> Markup {
    let key = &variable.key;
    let folder = format!(
        "/ui/variables/path/{}",
        encode_path(key.path.rsplit_once('/').map_or("", |(folder, _)| folder))
    );
    let delete = Action::delete("Delete", format!("{}&cas={}", api_path(key), variable.modify_index))
        .confirm(format!("Delete variable {:?} in namespace {:?}?", key.path, key.namespace))
        .then(&folder);
    let save = Action::post("Save", api_path(key) + "&cas={ModifyIndex}").then(&folder);
    html! {
        (parents(&key.path))
        (heading(&key.path, html! {}, html! { @if may(reader, "destroy", key) { (delete) } }))
        p .facts {
            span { "namespace " (key.namespace) } span { "modified " (when(variable.modify_time)) }
            @if variable.lock.is_some() { span { "locked" } }
            (readers(state, reader, key))
        }
        @if !may(reader, "read", key) { p .none { "Your token does not allow reading this variable." } }
        @else if may(reader, "write", key) { (save.fields(items(Some(api_path(key)), true)).inline("variable")) }
        @else { (items(Some(api_path(key)), false)) }
    }
}
