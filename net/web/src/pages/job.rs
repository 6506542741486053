//! A job: one sentence that says how it is, and a tab for each of its parts.

use api::view::ExplainView;
use history::About;
use maud::{Markup, html};
use model::{Job, JobKey, Timestamp};
use state::State;

use super::{
    Missing, activity, deployments, dispatch, evaluations, exec, group, job_actions, logs, missing,
    placement, services, summary, variables, versions,
};
use crate::condition::{condition, counts, sentence};
use crate::frame::{Section, page};
use crate::look::{
    Mark, Of, alloc_table, encode, heading, job_link, job_name, job_path, newest_first, status,
    tabs_with_menu, when,
};
use crate::{Page, Question, Reader, Right};

/// The tabs, by their part of the path. The first [`MAIN_TABS`] are always in sight, the others in a menu.
const TABS: [(&str, &str); 14] = [
    ("", "Summary"),
    ("task-logs", "Logs"),
    ("placement", "Placement"),
    ("deployments", "Deployments"),
    ("versions", "Versions"),
    ("activity", "Activity"),
    ("allocations", "Allocations"),
    ("definition", "Definition"),
    ("evaluations", "Evaluations"),
    ("services", "Services"),
    ("variables", "Variables"),
    ("actions", "Actions"),
    ("exec", "Terminal"),
    ("dispatch", "Dispatch"),
];
const MAIN_TABS: usize = 6;

/// The path of a group's page. A group that is named like a tab needs a prefix.
pub(super) fn group_path(key: &JobKey, group: &str) -> String {
    let is_taken = group.contains('/') || TABS.iter().any(|(tab, _)| *tab == group);
    format!("{}/{}{}", job_path(key), if is_taken { "groups/" } else { "" }, encode(group))
}

/// Tells whether the page says where the job's groups would go, for which the scheduler has to be asked.
#[must_use]
pub fn needs_explanation(state: &State, question: &Question, key: &JobKey) -> bool {
    let view = question.view();
    state
        .job(key)
        .is_some_and(|job| view == "placement" || (view.is_empty() && counts(state, job).queued > 0))
}

/// The page of a job. `explained` is what the scheduler says of its groups, where it was asked.
///
/// # Errors
/// The job or its group does not exist.
pub fn job(
    state: &State,
    reader: &Reader<'_>,
    question: &Question,
    key: &JobKey,
    explained: Option<&ExplainView>,
) -> Result<Page, Missing> {
    let history = || activity::browse(state, reader, question, About::Job(&key.id), &key.namespace);
    let Some(job) = state.job(key) else {
        let is_known = activity::has_records(reader, About::Job(&key.id), &key.namespace);
        return is_known
            .then(|| missing::gone(state, reader, Section::Jobs, &key.id, &history()))
            .ok_or(Missing("job"));
    };
    let (tab, rest) = question.view().split_once('/').unwrap_or((question.view(), ""));
    // Nomad has a tab for the clients of a job; here the allocations name them.
    let tab = if tab == "clients" && job.group(tab).is_none() { "allocations" } else { tab };
    let body = match tab {
        "" => summary::summary(state, reader, question, job, explained),
        "placement" => placement::placement(reader, question, explained),
        "allocations" => {
            alloc_table(state, reader, question, Of::Job, &newest_first(state.allocs_of_job(key)))
        }
        "task-logs" => logs::of_job(state, reader, question, job),
        "activity" => history(),
        "deployments" => deployments::deployments(state, reader, question, job),
        "versions" => versions::versions(state, reader, question, key),
        "definition" => versions::definition(state, question, job),
        "evaluations" => evaluations::list(question, state.evals_of_job(key).collect(), false),
        "services" => services::of_job(state, reader, question, key),
        "variables" => variables::of_job(state, reader, question, job),
        "actions" => exec::actions(state, reader, job),
        "exec" => exec::choose(state, reader, question, job, rest),
        "dispatch" => dispatch::dispatch(reader, job),
        _ => {
            let name = question.view().strip_prefix("groups/").unwrap_or(question.view());
            group::group(state, reader, question, job, job.group(name).ok_or(Missing("group"))?)
        }
    };
    let address = |path: &str| format!("{}/{path}", job_path(key)).trim_end_matches('/').to_owned();
    let shown = |tabs: &[(&'static str, &'static str)]| -> Vec<_> {
        let tabs = tabs.iter().filter(|(path, _)| *path == tab || has_tab(reader, job, path));
        tabs.map(|&(path, name)| (address(path), name, path == tab)).collect()
    };
    let main = html! {
        div #head {
            (head(state, reader, job, explained.is_some_and(placement::says_why)))
            (tabs_with_menu("Parts of the job", shown(&TABS[..MAIN_TABS]), &shown(&TABS[MAIN_TABS..])))
        }
        (body)
    };
    Ok(page(state, reader, Section::Jobs, &job.name, &main))
}

fn has_tab(reader: &Reader<'_>, job: &Job, tab: &str) -> bool {
    let mut tasks = job.task_groups.iter().flat_map(|group| &group.tasks);
    let runs_itself = !job.is_periodic() && !job.is_parameterized();
    match tab {
        "actions" => tasks.any(|task| !task.actions.is_empty()),
        "exec" => runs_itself && reader.can("alloc-exec", &job.namespace),
        "allocations" | "deployments" | "services" => runs_itself,
        "task-logs" => reader.may_read_logs(&job.namespace),
        "dispatch" => false,
        _ => true,
    }
}

/// Renders a job's status, description and actions, without repeating what the page below says.
fn head(state: &State, reader: &Reader<'_>, job: &Job, said: bool) -> Markup {
    let (mark, word) = condition(state, job, reader.now);
    let parent = JobKey::new(job.namespace.as_str(), job.parent_id.as_str());
    let colour = if mark == Mark::Wait { "&colour=reason" } else { "" };
    html! {
        p .path {
            a href="/ui/jobs" { "Jobs" } " / " @if !job.parent_id.is_empty() { (job_link(&parent, &job.parent_id)) " / " }
        }
        (heading(&job.name, status(mark, word), job_actions::of_job(state, reader, job)))
        @if let Some(why) = sentence(state, job, mark, reader.now).filter(|_| !(said && mark == Mark::Wait)) {
            p .sentence { (why) }
        }
        (super::jobs::failing_checks(state, reader, job))
        p .facts {
            span { (job.job_type) }
            @if let Some(periodic) = &job.periodic {
                span { "schedule " code { (periodic.spec) (periodic.specs.join(", ")) } " " (periodic.time_zone) }
                @let next = periodic.schedule("").ok().and_then(|schedule| schedule.next_after(reader.now));
                @if let Some(next) = next.filter(|_| periodic.enabled && !job.stop) { span { "next launch " (when(next)) } }
            }
            span { "priority " (job.priority) }
            span { "namespace " (job.namespace) }
            span { "node pool " (job.node_pool) }
            span { "datacenters " (job.datacenters.join(", ")) }
            span { "version " (job.version) ", " (when(Timestamp(job.submit_time.unwrap_or(0)))) }
            @if reader.may(Right::ReadNodes) { a href={ "/ui/topology?job=" (job_name(&job.key())) (colour) } { "Show on the map" } }
        }
    }
}
