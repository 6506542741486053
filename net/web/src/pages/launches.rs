//! The outcomes of a periodic or parameterized job's children, which outlive the children.

use maud::{Markup, html};
use model::Job;
use state::State;
use state::tables::{ChildOutcome, Outcome};

use crate::look::{Mark, clock, job_link, job_path, status, table};

/// The last outcomes, and the last failure if it is older than those.
pub(super) fn outcomes(state: &State, job: &Job) -> Markup {
    let key = job.key();
    let Some(outcomes) = state.child_outcomes(&key) else { return html! {} };
    let older_failure = outcomes.last_failure.iter().filter(|failure| !outcomes.recent.contains(failure));
    let row = |child: &ChildOutcome| {
        let (mark, word, reason) = match &child.outcome {
            Outcome::Succeeded => (Mark::Ok, "succeeded", ""),
            Outcome::Failed(reason) => (Mark::Bad, "failed", &**reason),
            Outcome::Stopped => (Mark::Done, "stopped", ""),
        };
        let link = job_link(&model::JobKey::new(key.namespace.clone(), child.id.clone()), &child.id);
        html! { tr { td { (clock(child.time)) } td { (status(mark, word)) } td { (link) } td .text { (reason) } } }
    };

    html! {
        div .title.spaced {
            h2 { "Recent outcomes" }
            span .muted { (outcomes.failed) " of " (outcomes.ended) " failed in all" }
            div .actions { a href={ (job_path(&key)) "/activity" } { "Earlier ones" } }
        }
        (table(&["Ended", "Outcome", "Job", "Reason"], html! { @for child in outcomes.recent.iter().chain(older_failure) { (row(child)) } }))
    }
}
