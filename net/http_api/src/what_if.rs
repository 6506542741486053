//! Simulated changes: the question, and the answer on any state, a live one or a saved one.
//!
//! Limits: [`TIME_LIMIT`] for one answer.

use std::time::{Duration, Instant};

use api::request::{WhatIfNodes, WhatIfRequest, WhatIfRun};
use control::what_if::{Hypothesis, Selector, WhatIf, WhatIfError, what_if};
use model::{JobKey, JobLimits, NodeId, Timestamp};
use serde_json::Value;
use state::State;

use crate::routes::refused;
use crate::{ApiError, ErrorKind};

/// The time limit for computing an answer.
const TIME_LIMIT: Duration = Duration::from_secs(60);

/// The namespace of a question.
#[derive(Clone, Copy, Debug)]
pub struct DraftNamespace<'a> {
    /// Its name.
    pub name: &'a str,
    /// Whether it was asked for; otherwise the one that a job names goes first.
    pub given: bool,
}

/// A question that was understood.
#[derive(Clone, Debug)]
pub struct WhatIfQuestion(Hypothesis);

impl WhatIfQuestion {
    /// Reads a question: exactly one of `Drain`, `Lose`, `Add`, `Run` and `Scale`.
    ///
    /// # Errors
    /// It is none, or its job is not valid.
    pub fn parse(
        request: WhatIfRequest,
        namespace: DraftNamespace<'_>,
        state: &State,
        region: &str,
    ) -> Result<WhatIfQuestion, ApiError> {
        let WhatIfRequest { drain, lose, add, run, scale } = request;
        Ok(WhatIfQuestion(match (drain, lose, add, run, scale) {
            (Some(nodes), None, None, None, None) => Hypothesis::Drain(selector(nodes)),
            (None, Some(nodes), None, None, None) => Hypothesis::Lose(selector(nodes)),
            (None, None, Some(add), None, None) => {
                Hypothesis::Add { count: add.count.try_into().unwrap_or(0), like: add.like }
            }
            (None, None, None, Some(run), None) => {
                Hypothesis::Run(Box::new(job(run, namespace, state, region)?))
            }
            (None, None, None, None, Some(scale)) => {
                let count = scale.count.ok_or_else(|| ApiError::bad_request("Count must be a number"))?;
                let job = JobKey::new(namespace.name, scale.job_id.as_str());
                Hypothesis::Scale { job, group: scale.group, count }
            }
            _ => {
                return Err(ApiError::bad_request(
                    "exactly one of Drain, Lose, Add, Run and Scale must be given",
                ));
            }
        }))
    }

    /// The nodes that it would drain; none for other questions.
    pub(crate) fn drained(&self, state: &State) -> Vec<NodeId> {
        let Hypothesis::Drain(selector) = &self.0 else { return Vec::new() };
        selector.select(state).unwrap_or_default()
    }

    /// Answers on a copy of `state`; `seed` is random. It gives up once the answer is no longer wanted.
    ///
    /// # Errors
    /// The question is about something that is not there, or takes too long.
    pub fn answer(
        &self,
        state: &State,
        now: Timestamp,
        region: &str,
        seed: u128,
        is_wanted: &dyn Fn() -> bool,
    ) -> Result<WhatIf, ApiError> {
        what_if(state, now, region, &self.0, seed, &within_time_limit(is_wanted)).map_err(impossible)
    }
}

/// Returns whether to go on with an answer that is begun now.
pub(crate) fn within_time_limit(is_wanted: &dyn Fn() -> bool) -> impl Fn() -> bool {
    let deadline = Instant::now() + TIME_LIMIT;
    move || is_wanted() && Instant::now() < deadline
}

fn impossible(error: WhatIfError) -> ApiError {
    match error {
        // The real request has status 500 for these mistakes only because it has in Nomad.
        WhatIfError::Request(error) => match refused(error) {
            error if error.status().is_server_error() => {
                let kind = if error.kind() == ErrorKind::Failed { ErrorKind::Invalid } else { error.kind() };
                ApiError::bad_request(error.text()).with_kind(kind)
            }
            error => error,
        },
        WhatIfError::Unbounded(_) => ApiError::internal(error.to_string()),
        WhatIfError::NodeNotFound(_) => {
            ApiError::bad_request(error.to_string()).with_kind(ErrorKind::NotFound)
        }
        WhatIfError::NoNodes
        | WhatIfError::SeveralNodes(_)
        | WhatIfError::TooManyNodes(_)
        | WhatIfError::NoGroup(_) => ApiError::bad_request(error.to_string()),
    }
}

/// The job of a question, with its defaults filled in and checked.
fn job(
    run: WhatIfRun<Value>,
    namespace: DraftNamespace<'_>,
    state: &State,
    region: &str,
) -> Result<model::Job, ApiError> {
    let mut draft = crate::routes::draft_with_id(run.job.map(Into::into).as_ref())?;
    if namespace.given || draft.namespace.as_deref().unwrap_or("").is_empty() {
        draft.namespace = Some(namespace.name.to_owned());
    }
    if let Some(namespace) = draft.namespace.as_deref().and_then(|name| state.namespace(name)) {
        control::request::apply_namespace_defaults(
            &mut draft,
            namespace,
            JobLimits::default().default_priority,
        );
    }
    crate::job_growth::check_defaults(&draft)?;
    let job = draft.into_job(region);
    // A question may be asked with any priority, and about jobs that use Vault.
    let limits =
        JobLimits { max_priority: JobLimits::HIGHEST_PRIORITY, refuse_vault: false, ..JobLimits::default() };
    match job.validate_within(&limits).error_text() {
        Some(text) => Err(ApiError::bad_request(text)),
        None => Ok(job),
    }
}

fn selector(WhatIfNodes { nodes, meta, datacenter, node_class, node_pool }: WhatIfNodes) -> Selector {
    Selector { nodes, meta, datacenter, class: node_class, pool: node_pool }
}
