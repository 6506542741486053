//! Evaluations: what made the scheduler look at a job, and what came of it.

use std::sync::Arc;

use maud::{Markup, Render, html};
use model::{Eval, EvalId, EvalStatus};
use state::State;

use super::Missing;
use crate::frame::{Section, page};
use crate::look::{
    List, Mark, Of, alloc_table, breadcrumb, clock, heading, job_link, job_path, newest_first, status,
};
use crate::{Page, Question, Reader, Right, why};

/// All evaluations, or the one that `currentEval` names.
///
/// # Errors
/// There is no such evaluation that the reader may see.
pub fn evaluations(state: &State, reader: &Reader<'_>, question: &Question) -> Result<Page, Missing> {
    let main = match question.text("currentEval") {
        "" => {
            let all = state.evals().filter(|eval| reader.shows_jobs(&eval.job.namespace)).collect();
            html! { (heading("Evaluations", html! {}, html! {})) (list(question, all, true)) }
        }
        id => {
            let eval = id.parse().ok().and_then(|id| state.eval(id));
            let eval = eval.filter(|eval| reader.may(Right::ReadJob(&eval.job.namespace)));
            detail(state, reader, question, eval.ok_or(Missing("evaluation"))?)
        }
    };
    Ok(page(state, reader, Section::Evaluations, "Evaluations", &main))
}

pub(super) fn link(id: EvalId) -> Markup {
    html! { a .id href={ "/ui/evaluations?currentEval=" (id) } title=(id) { (id.short()) } }
}

/// The newest evaluation first.
pub(super) fn list(question: &Question, mut all: Vec<&Arc<Eval>>, with_job: bool) -> Markup {
    all.sort_by_cached_key(|eval| std::cmp::Reverse(eval.create_index));
    let name = |eval: &Eval| {
        let failure = eval.failed.iter().next().map(|(group, failed)| why::of_group(group, failed));
        html! { (link(eval.id)) span .why { (failure.as_deref().unwrap_or(&eval.status_description)) } }
    };
    List::new(question, "evaluations", &all, |eval| eval.id.to_string())
        .status(|eval| (mark(eval.status), eval.status.as_str()))
        .column("Evaluation", |eval| eval.id.to_string(), |eval| name(eval))
        .wide()
        .column("Job", |eval| &*eval.job.id, |eval| job_link(&eval.job, &eval.job.id))
        .only_if(with_job)
        .text("Trigger", |eval| eval.trigger.as_str())
        .menu()
        .minor()
        .time("Created", |eval| eval.create_time)
        .minor()
        .render()
}

fn detail(state: &State, reader: &Reader<'_>, question: &Question, eval: &Eval) -> Markup {
    let explain = html! { a .button href={ (job_path(&eval.job)) "/placement" } { "Explain placement" } };
    let related = [("Previous", eval.previous), ("Next", eval.next), ("Blocked", eval.blocked)];
    html! {
        (breadcrumb("/ui/evaluations", "Evaluations"))
        (heading(&format!("Evaluation {}", eval.id.short()), status(mark(eval.status), eval.status.as_str()), explain))
        p .muted { (eval.status_description) }
        dl {
            dt { "ID" } dd .id { (eval.id) }
            dt { "Job" } dd { (job_link(&eval.job, &eval.job.id)) }
            dt { "Trigger" } dd { (eval.trigger.as_str()) }
            dt { "Priority" } dd { (eval.priority) }
            dt { "Created" } dd { (clock(eval.create_time)) }
            @if !eval.wait_until.is_never() { dt { "Waits until" } dd { (clock(eval.wait_until)) } }
            @for (title, id) in related { @if !id.is_none() { dt { (title) } dd { (link(id)) } } }
        }
        @for (group, failed) in &eval.failed {
            section .card.wait { h2 { "Group " (group) " was not placed" } p { (why::of_group(group, failed)) } }
        }
        h2 { "Allocations" }
        (alloc_table(state, reader, question, Of::Job, &newest_first(state.allocs_of_eval(eval.id))))
    }
}

const fn mark(status: EvalStatus) -> Mark {
    match status {
        EvalStatus::Blocked => Mark::Wait,
        EvalStatus::Pending => Mark::Busy,
        EvalStatus::Complete => Mark::Ok,
        EvalStatus::Failed => Mark::Bad,
        EvalStatus::Canceled => Mark::Done,
    }
}
