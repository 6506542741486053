//! The versions of a job with their differences, and the source of each.

use std::sync::Arc;

use maud::{Markup, html};
use model::{Job, JobKey, JobSubmission, Timestamp};
use serde_json::json;
use state::State;

use super::job_actions::revert;
use crate::look::{
    Action, changes, cut, encode, field, job_api, job_name, job_path, pager, source_changes, when,
};
use crate::{Question, Reader, Right};

/// Longest text of a job that is shown, in bytes.
const MAX_TEXT: usize = 256 << 10;

/// The newest version first, each compared with the one before it or with the one that the address names.
pub(super) fn versions(state: &State, reader: &Reader<'_>, question: &Question, key: &JobKey) -> Markup {
    let mut all: Vec<&Arc<Job>> = state.job_versions(key).collect();
    all.sort_by_key(|job| std::cmp::Reverse(job.version));
    let newest = all.first().map_or(0, |job| job.version);
    let named = |name: &str| all.iter().find(|job| job.version.to_string() == question.text(name));
    // The dialog of a revert asks for what it would change.
    if let Some((current, wanted)) = all.first().zip(named("back")) {
        return html! {
            div .excerpt {
                p .muted { "Changes from the current version " (current.version) ":" }
                (difference(current, wanted))
            }
        };
    }
    let base = named("against");
    html! {
        @if all.len() > 1 {
            form #filter .filter data-input="filter" { select name="against" aria-label="Compare with" {
                option value="" { "Compare with the previous version" }
                @for job in &all {
                    option value=(job.version) selected[base.is_some_and(|base| base.version == job.version)] {
                        "Compare with version " (job.version)
                    }
                }
            } }
        }
        @for job in cut(&all, question) {
            section .card id={ "version-" (job.version) } {
                div .title {
                    h2 { a href={ (job_path(key)) "/definition?version=" (job.version) } { "Version " (job.version) } }
                    @if job.version == newest { span .tag { "current" } }
                    @if job.stop { span .tag { "stopped" } } @else if job.stable { span .tag { "stable" } }
                    @if let Some(tag) = &job.version_tag { b .tag title=(tag.description) { (tag.name) } }
                    span .muted { (when(Timestamp(job.submit_time.unwrap_or(0)))) (author(state, reader, job)) }
                    div .actions { (actions(reader, job, newest)) }
                }
                @let old = base.or_else(|| all.iter().find(|old| old.version < job.version));
                @if let Some(old) = old.filter(|old| old.version != job.version) {
                    (difference(old, job))
                    @if let Some((old, new)) = state.source_of(old).zip(state.source_of(job)) { (source_changes(&old.source, &new.source)) }
                }
            }
        }
        (pager(all.len(), question))
    }
}

/// Names the token that registered a version, starting with " by". Only managers may know the names of tokens.
fn author(state: &State, reader: &Reader<'_>, job: &Job) -> String {
    match state
        .acl_token(&job.nomad_token_id)
        .filter(|token| !token.name.is_empty() && reader.may(Right::Manage))
    {
        Some(token) => format!(" by {}", token.name),
        None if job.nomad_token_id.is_empty() => String::new(),
        None => format!(" by token {}", api::words::short_id(&job.nomad_token_id)),
    }
}

fn actions(reader: &Reader<'_>, job: &Job, newest: u64) -> Markup {
    let key = job.key();
    let tag_path = |name: &str| job_api(&key, &format!("/versions/{name}/tag"));
    html! {
        @if reader.may_change("tag-job-version", &job.namespace) {
            @if let Some(tag) = &job.version_tag {
                (Action::delete("Remove tag", tag_path(&encode(&tag.name))).confirm("Without its tag, the version may be garbage collected."))
            } @else {
                (Action::post("Tag", tag_path("{Name}"))
                    .body(json!({ "Version": job.version }))
                    .confirm("A tagged version is never garbage collected.")
                    .fields(html! { (field::required("Name", "Name", "")) (field::optional("Description", "Description", "")) }))
            }
        }
        @if reader.can("submit-job", &job.namespace) {
            a .button href={ "/ui/jobs/run?from=" (job_name(&key)) "&version=" (job.version) } { "Clone and edit" }
        }
        @if job.version != newest && !job.stop && reader.may_change("revert-job", &job.namespace) { (revert(&key, job.version, newest)) }
    }
}

/// Renders the changes between two versions, as `job history -p` prints them.
pub(super) fn difference(old: &Job, new: &Job) -> Markup {
    let json = serde_json::to_vec(&model::diff::job_diff(Some(old), Some(new), None));
    match json.and_then(|json| serde_json::from_slice(&json)) {
        Ok(diff) => changes(diff),
        Err(error) => html! { p .error { "The versions cannot be compared: " (error) } },
    }
}

/// The values of a submission's variables, as the text of a variables file.
pub(super) fn variable_values(submission: &JobSubmission) -> String {
    let flags = submission.variable_flags.iter().map(|(name, value)| {
        // Command lines send simple values only, percent-encoded. Other clients may send a list or a map as it is.
        let decoded = text::percent_decode(value, true).unwrap_or_else(|| value.clone());
        let quoted = hcl2::syntax::escape_templates(&json!(decoded).to_string());
        format!("{name} = {}\n", if value.starts_with(['[', '{']) { value } else { &quoted })
    });
    // Flags override files, and a later file an earlier one.
    let files = submission.variables.trim_end();
    let files = (!files.is_empty()).then(|| format!("{files}\n"));
    hcl2::syntax::last_assignments(&files.into_iter().chain(flags).collect::<String>())
}

/// The source of a version, or its JSON.
pub(super) fn definition(state: &State, question: &Question, job: &Job) -> Markup {
    let version = question.text("version").parse().unwrap_or(job.version);
    let earlier = || state.job_version(&job.key(), version).map(|job| &**job);
    let Some(job) = Some(job).filter(|job| job.version == version).or_else(earlier) else {
        return html! { p .none { "Version " (version) " does not exist." } };
    };
    let written = state.source_of(job);
    let shown = written.filter(|_| question.text("as") != "json");
    let text = shown.map_or_else(|| format!("{:#}", job.to_json()), |shown| shown.source.clone());
    let end = text.floor_char_boundary(MAX_TEXT);
    html! {
        form #filter .filter data-input="filter" {
            b { "Version " (version) }
            @if written.is_some() { (field::choice("Format", "as", question.text("as"), [("", "Source"), ("json", "Full JSON")])) }
            @else { span .muted { "Shown as JSON, because it was registered without its source." } }
        }
        pre .source tabindex="0" data-widget="highlighted" data-version=(crate::fingerprint(&text)) { (text[..end]) }
        @if end < text.len() { p .muted { "The rest of its " (text.len()) " bytes is not shown." } }
        @if let Some(values) = shown.map(|shown| variable_values(shown)).filter(|values| !values.is_empty()) {
            h2 { "Variable values" }
            pre .source { (values) }
        }
    }
}
