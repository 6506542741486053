//! The allocations of a job, an evaluation, a deployment or a node.

use std::sync::Arc;

use model::{Alloc, DeploymentId, EvalId, JobKey, NodeId};
use state::{State, Table};

use super::reading::{self, job_key};
use crate::authorize::{Capability, On};
use crate::cluster::Cluster;
use crate::read::{self, List, Records, Seek};
use crate::views::{Allocation, AllocationStub, Placing, StubParts};
use crate::{ApiError, Authorized, Call, Contact, Json, Meta};

type Stubs = Json<Vec<AllocationStub<'static>>>;

/// `GET /v1/job/*id/allocations`: those of the present incarnation of the job, or all.
pub(super) async fn job<C: Cluster>(call: Call<C>) -> Result<Stubs, ApiError> {
    let all = call.query.raw.boolean("all")?.unwrap_or(false);
    read::whole(&call, StubsOf(OfJob { key: job_key(&call), all }, Placing::default())).await
}

/// `GET /v1/evaluation/:id/allocations`
pub(super) async fn evaluation<C: Cluster>(call: Call<C>) -> Result<Stubs, ApiError> {
    let owner = OfEval { id: reading::id(call.param("id"), "eval")?, caller: call.authorized.clone() };
    read::whole(&call, StubsOf(owner, Placing::default())).await
}

/// `GET /v1/deployment/allocations/:id`
pub(super) async fn deployment<C: Cluster>(call: Call<C>) -> Result<Stubs, ApiError> {
    let id = reading::id(call.param("id"), "deployment")?;
    let owner = OfDeployment { id, caller: call.authorized.clone(), contact: call.backend.contact() };
    read::whole(&call, StubsOf(owner, Placing::default())).await
}

/// `GET /v1/node/:id/allocations`: whole, as client agents of old wanted them.
pub(super) async fn node<C: Cluster>(call: Call<C>) -> Result<Json<Vec<Allocation<'static>>>, ApiError> {
    // What is not an ID has no allocations either.
    let id = call.param("id").parse().unwrap_or(NodeId::NONE);
    read::whole(&call, OnNode { id, caller: call.authorized.clone() }).await
}

/// Something whose allocations are listed as stubs.
trait Owner: Send + Sync + 'static {
    const TABLES: &'static [Table];

    fn candidates<'a>(&'a self, state: &'a State) -> Result<Records<'a, Arc<Alloc>>, ApiError>;

    fn has(&self, _state: &State, _placing: &Placing, _alloc: &Alloc) -> bool {
        true
    }
}

struct StubsOf<O>(O, Placing);

impl<O: Owner> List for StubsOf<O> {
    type Record = Arc<Alloc>;
    type Entry<'a> = AllocationStub<'a>;
    const TABLES: &'static [Table] = O::TABLES;
    const IS_SELECTION: bool = true;

    fn records<'a>(&'a self, state: &'a State, _: Seek<'_>) -> Result<Records<'a, Arc<Alloc>>, ApiError> {
        self.0.candidates(state)
    }

    fn includes(&self, state: &State, _: Seek<'_>, alloc: &Arc<Alloc>) -> bool {
        self.0.has(state, &self.1, alloc)
    }

    fn scope(alloc: &Arc<Alloc>) -> On<'_> {
        On::Namespace(&alloc.job.namespace)
    }

    fn revision(&self, _: &State, alloc: &Arc<Alloc>) -> u64 {
        alloc.modify_index
    }

    fn entry<'a>(&self, state: &State, alloc: &'a Arc<Alloc>) -> AllocationStub<'a> {
        self.1.stub(state, alloc, StubParts::USUAL)
    }
}

struct OfJob {
    key: JobKey,
    all: bool,
}

impl Owner for OfJob {
    const TABLES: &'static [Table] = &[Table::Allocs, Table::Jobs];

    fn candidates<'a>(&'a self, state: &'a State) -> Result<Records<'a, Arc<Alloc>>, ApiError> {
        Ok(Box::new(state.allocs_of_job(&self.key).cloned()))
    }

    fn has(&self, state: &State, _: &Placing, alloc: &Alloc) -> bool {
        self.all || state.job(&self.key).is_none_or(|job| job.create_index == alloc.job.create_index)
    }
}

struct OfEval {
    id: EvalId,
    caller: Authorized,
}

impl Owner for OfEval {
    const TABLES: &'static [Table] = &[Table::Allocs, Table::Evals];

    fn candidates<'a>(&'a self, state: &'a State) -> Result<Records<'a, Arc<Alloc>>, ApiError> {
        let Some(eval) = state.eval(self.id) else {
            return Ok(Box::new(state.allocs_of_eval(self.id).cloned()));
        };
        self.caller.require(On::Namespace(&eval.job.namespace))?;
        // What the evaluation placed may have been stopped by another one since.
        Ok(Box::new(state.allocs_of_job(&eval.job).cloned()))
    }

    fn has(&self, state: &State, placing: &Placing, alloc: &Alloc) -> bool {
        placing.eval_of(state, alloc) == self.id
    }
}

struct OfDeployment {
    id: DeploymentId,
    caller: Authorized,
    contact: Contact,
}

impl Owner for OfDeployment {
    const TABLES: &'static [Table] = &[Table::Allocs, Table::Deployments];

    fn candidates<'a>(&'a self, state: &'a State) -> Result<Records<'a, Arc<Alloc>>, ApiError> {
        let meta = Meta::read(state.indexes.of(Table::Deployments), self.contact);
        let deployment = state
            .deployment(self.id)
            .ok_or_else(|| ApiError::not_found("deployment not found").with_meta(meta))?;
        self.caller.require(On::Namespace(&deployment.job.namespace))?;
        Ok(Box::new(state.allocs_of_deployment(self.id).cloned()))
    }
}

struct OnNode {
    id: NodeId,
    caller: Authorized,
}

impl List for OnNode {
    type Record = Arc<Alloc>;
    type Entry<'a> = Allocation<'a>;
    const TABLES: &'static [Table] = &[Table::Allocs];
    const IS_SELECTION: bool = true;

    fn records<'a>(&'a self, state: &'a State, _: Seek<'_>) -> Result<Records<'a, Arc<Alloc>>, ApiError> {
        Ok(Box::new(state.allocs_on_node(self.id).cloned()))
    }

    fn includes(&self, _: &State, _: Seek<'_>, alloc: &Arc<Alloc>) -> bool {
        self.caller.allows(Capability::Namespace("read-job"), On::Namespace(&alloc.job.namespace))
    }

    fn scope(_: &Arc<Alloc>) -> On<'_> {
        On::Cluster
    }

    fn revision(&self, _: &State, alloc: &Arc<Alloc>) -> u64 {
        alloc.modify_index
    }

    fn entry<'a>(&self, _: &State, alloc: &'a Arc<Alloc>) -> Allocation<'a> {
        Allocation::from(&**alloc)
    }
}
