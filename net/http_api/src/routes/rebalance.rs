//! `/v1/rebalance`: plans, begins, shows and cancels the rebalance of the cluster. Nomad has no such endpoint.

use api::request::RebalanceRequest;
use api::view::RebalanceView;
use control::rebalance::{self, Movable, RebalanceError, plan_rebalance};
use control::request::RequestError;
use model::JobKey;
use state::apply::RebalanceCommand;
use state::tables::{Rebalance, RebalanceGoal};
use state::{ApplyError, Command, Table};

use super::errors::{not_applied, refused};
use super::explain::{in_simulation_lane, may_read};
use crate::authorize::Capability;
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::read::{self, at_index};
use crate::route::{Method, Reach, handler};
use crate::what_if::within_time_limit;
use crate::{ApiError, Call, ErrorKind, Json, Meta, Route, views};

const PATH: &str = "/v1/rebalance";
/// The right to drain.
const WRITE: &[Capability] = &[Capability::NodeWrite];

/// The endpoints of rebalancing.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let planners = &[Capability::OperatorRead, Capability::NodeWrite];
    vec![
        Route::of_cluster(
            Method::Write,
            "/v1/rebalance/plan",
            planners,
            Reach::Region,
            handler(plan::<C>).takes::<RebalanceRequest>(),
        ),
        Route::of_cluster(
            Method::Write,
            PATH,
            WRITE,
            Reach::Leader,
            handler(begin::<C>).takes::<RebalanceRequest>(),
        ),
        Route::of_cluster(Method::Get, PATH, &[Capability::NodeRead], Reach::Region, handler(last::<C>)),
        Route::of_cluster(Method::Delete, PATH, WRITE, Reach::Leader, handler(cancel::<C>)),
    ]
}

/// `PUT /v1/rebalance/plan`
async fn plan<C: Cluster>(mut call: Call<C>) -> Result<Json<RebalanceView>, ApiError> {
    Json::new(&planned(&mut call).await?.0)
}

/// `PUT /v1/rebalance`; it stores nothing if no move helps.
async fn begin<C: Cluster>(mut call: Call<C>) -> Result<Json<RebalanceView>, ApiError> {
    let (plan, command) = planned(&mut call).await?;
    let Some(command) = command else { return Json::new(&plan) };
    let (view, meta) = commit(&call, command).await?;
    Ok(Json::new(&RebalanceView { gain: plan.gain, ..view })?.with_meta(meta))
}

/// `GET /v1/rebalance`
async fn last<C: Cluster>(call: Call<C>) -> Result<Json<RebalanceView>, ApiError> {
    read::object(&call, &[Table::Allocs], |state| {
        let missing = || {
            ApiError::not_found("the cluster has not been rebalanced").with_meta(call.read_meta(state.index))
        };
        let rebalance = state.rebalance().ok_or_else(missing)?;
        let may_see = |namespace: &str| may_read(&call.authorized, namespace);
        at_index(rebalance.modify_index, &views::rebalance(state, rebalance, &may_see))
    })
    .await
}

/// `DELETE /v1/rebalance`
async fn cancel<C: Cluster>(call: Call<C>) -> Result<Json<RebalanceView>, ApiError> {
    // Also keeps a request that can change nothing from raising the cluster's feature level.
    if call.backend.snapshot().running_rebalance().is_none() {
        return Err(ApiError::not_found(ApplyError::NoRebalanceInProgress.to_string()));
    }
    let (view, meta) = commit(&call, Command::Rebalance(Box::new(RebalanceCommand::Cancel))).await?;
    Ok(Json::new(&view)?.with_meta(meta))
}

async fn commit<C: Cluster>(call: &Call<C>, command: Command) -> Result<(RebalanceView, Meta), ApiError> {
    let applied = call.propose(command).await?;
    applied
        .reply
        .as_ref()
        .map_err(|error| ApiError::bad_request(error.to_string()).with_kind(not_applied(error).kind()))?;

    let (state, may_see) = (call.backend.snapshot(), |namespace: &str| may_read(&call.authorized, namespace));
    let view = state.rebalance().map(|rebalance| views::rebalance(&state, rebalance, &may_see));
    Ok((view.unwrap_or_default(), Meta::write(applied.index)))
}

/// Returns the plan for a request, with the command that begins it.
async fn planned<C: Cluster>(call: &mut Call<C>) -> Result<(RebalanceView, Option<Command>), ApiError> {
    let request = call.take::<RebalanceRequest>().await?;
    let request = question(call, request)?;
    let (backend, authorized) = (std::sync::Arc::clone(&call.backend), call.authorized.clone());
    in_simulation_lane(move |is_wanted| {
        let state = backend.snapshot();
        let plan = plan_rebalance(
            &state,
            backend.now(),
            &request,
            backend.random_id(),
            &within_time_limit(is_wanted),
        )
        .map_err(impossible)?;
        Ok((
            views::rebalance_plan(&state, &plan, &|namespace| may_read(&authorized, namespace)),
            plan.command(),
        ))
    })
    .await
}

fn question<C: Cluster>(
    call: &Call<C>,
    request: RebalanceRequest,
) -> Result<rebalance::RebalanceRequest, ApiError> {
    let RebalanceRequest { goal, job_id, max_moves, batch, gangs } = request;
    let namespace = call.query.namespace.as_str();
    let goal = match (goal.as_str(), job_id.as_str()) {
        ("pack", "") => RebalanceGoal::Pack,
        ("spread", "") => RebalanceGoal::Spread,
        ("pack" | "spread", _) | ("fit", "") => {
            return Err(ApiError::bad_request("JobID is given with the goal fit, and only with that"));
        }
        ("fit", _) if !may_read(&call.authorized, namespace) => {
            return Err(refused(RequestError::PermissionDenied));
        }
        ("fit", id) => RebalanceGoal::Fit(JobKey::new(namespace, id)),
        _ => return Err(ApiError::bad_request("Goal must be pack, spread or fit")),
    };
    if max_moves.is_some_and(|moves| !(1..=Rebalance::MAX_MOVES).contains(&moves)) {
        return Err(ApiError::bad_request(format!(
            "MaxMoves must be between 1 and {}",
            Rebalance::MAX_MOVES
        )));
    }
    Ok(rebalance::RebalanceRequest { goal, movable: Movable { batch, gangs }, max_moves })
}

fn impossible(error: RebalanceError) -> ApiError {
    let text = error.to_string();
    match error {
        RebalanceError::JobNotFound(_) => ApiError::not_found(text),
        RebalanceError::InProgress | RebalanceError::NotWaiting(_) | RebalanceError::OtherCause { .. } => {
            ApiError::bad_request(text).with_kind(ErrorKind::Conflict)
        }
        RebalanceError::Unfinished(_) => ApiError::internal(format!("{text}; ask for fewer moves")),
    }
}
