//! The card of a job whose groups wait for dependencies, or have failed by one.

use std::collections::BTreeSet;

use maud::{Markup, html};
use model::{Job, JobKey};
use scheduler::DependencyChecker;
use state::State;

use crate::look::{Mark, job_link, shape};

/// The number of dependencies, and of links to their jobs, that are shown.
const MAX_SHOWN: usize = 20;

pub(super) fn card(state: &State, job: &Job) -> Markup {
    let unmet = DependencyChecker::new(state).unmet_of_job(&job.key());
    if unmet.is_empty() {
        return html! {};
    }

    let (mark, title) = if unmet.iter().any(|dependency| dependency.failed) {
        (Mark::Bad, "A dependency failed")
    } else {
        (Mark::Wait, "Waiting for dependencies")
    };
    let other_jobs: BTreeSet<JobKey> = job
        .dependencies()
        .map(|dependency| JobKey::new(job.namespace.as_str(), dependency.job_id(job)))
        .filter(|key| *key.id != job.id && state.job(key).is_some())
        .collect();

    html! {
        section class={ "card " (mark.name()) } aria-label="Dependencies" {
            h2 { (shape(mark)) (title) }
            ul .reasons {
                @for dependency in unmet.iter().take(MAX_SHOWN) { li { (dependency.to_string()) } }
                @if unmet.len() > MAX_SHOWN { li { "… and " (unmet.len() - MAX_SHOWN) " more" } }
            }
            @if !other_jobs.is_empty() {
                p .facts { span { "Depends on" } @for key in other_jobs.iter().take(MAX_SHOWN) { (job_link(key, &key.id)) } }
            }
        }
    }
}
