//! `/v1/allocations` and `/v1/allocation/:id`.

use std::sync::Arc;

use api::view::AllocStopped;
use control::request::{self, StopAlloc};
use model::{Alloc, AllocId};
use state::{State, Table};

use super::errors::{not_applied, refused};
use super::reading::{self, found, uuid_prefix};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::filter::{self, EvaluateError};
use crate::propose::Propose as _;
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Method, Reach, handler};
use crate::views::{Allocation, AllocationStub, Id, Placing, StubParts};
use crate::{ApiError, Call, ErrorKind, Json, Meta, PageKey, Route};

/// The endpoints of allocations.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const READ: &[Capability] = &[Capability::Namespace("read-job")];
    vec![
        Route {
            method: Method::Get,
            path: "/v1/allocations",
            capability: READ,
            scope: Scope::Namespace,
            filter: Filter::Entries,
            reach: Reach::Region,
            handler: handler(list::<C>).paged().flags(&["resources", "task_states"]),
        },
        Route {
            method: Method::Get,
            path: "/v1/allocation/:id",
            capability: READ,
            scope: Scope::Object,
            filter: Filter::None,
            reach: Reach::Region,
            handler: handler(one::<C>),
        },
        Route {
            method: Method::Write,
            path: "/v1/allocation/:id/stop",
            capability: &[Capability::Namespace("alloc-lifecycle")],
            scope: Scope::Object,
            filter: Filter::None,
            reach: Reach::Leader,
            handler: handler(stop::<C>).flags(&["no_shutdown_delay", "reschedule"]),
        },
    ]
}

/// `GET /v1/allocations`
async fn list<C: Cluster>(mut call: Call<C>) -> Result<Json<Vec<AllocationStub<'static>>>, ApiError> {
    call.query.prefix = uuid_prefix(&call.query.prefix, "alloc")?;
    let parts = StubParts {
        resources: call.query.raw.boolean("resources")?.unwrap_or(false),
        task_states: call.query.raw.boolean("task_states")?.unwrap_or(true),
    };
    read::page(&call, Allocations { parts, placing: Placing::default() }).await
}

struct Allocations {
    parts: StubParts,
    placing: Placing,
}

impl List for Allocations {
    type Record = Arc<Alloc>;
    type Entry<'a> = AllocationStub<'a>;
    const TABLES: &'static [Table] = &[Table::Allocs];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Arc<Alloc>>, ApiError> {
        Ok(if seek.is_by_id() {
            seek.ordered(state.allocs_in(seek.uuids(AllocId)).cloned())
        } else {
            seek.ordered(state.allocs_by_creation(seek.created()).cloned())
        })
    }

    fn includes(&self, _: &State, seek: Seek<'_>, alloc: &Arc<Alloc>) -> bool {
        seek.has_namespace(&alloc.job.namespace)
    }

    fn scope(alloc: &Arc<Alloc>) -> On<'_> {
        On::Namespace(&alloc.job.namespace)
    }

    fn entry<'a>(&self, state: &State, alloc: &'a Arc<Alloc>) -> AllocationStub<'a> {
        self.placing.stub(state, alloc, self.parts)
    }
}

impl Paged for Allocations {
    fn key(seek: Seek<'_>, alloc: &Arc<Alloc>) -> PageKey {
        seek.id_or_creation(&alloc.id, alloc.create_index)
    }

    fn matches(&self, _: &State, alloc: &Arc<Alloc>, filter: &filter::Filter) -> Result<bool, EvaluateError> {
        Allocation::from(&**alloc).matches(filter)
    }
}

/// `GET /v1/allocation/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<Allocation<'static>>, ApiError> {
    let id: AllocId = reading::id(call.param("id"), "alloc")?;
    read::object(&call, &[Table::Allocs], |state| {
        let alloc = found(&call, state.alloc(id), state.indexes.of(Table::Allocs), "alloc not found")?;
        // Whoever may not read it is told that there is none.
        let unknown =
            |_| ApiError::internal(format!("Unknown allocation \"{id}\"")).with_kind(ErrorKind::NotFound);
        call.authorized.require(On::Namespace(&alloc.job.namespace)).map_err(unknown)?;

        let mut view = Allocation::from(&**alloc);
        view.eval_id = Id(Placing::default().eval_of(state, alloc).0);
        view.signing_key_id = Id(state.signing_key(alloc).map_or(0, |key| key.id.0));
        at_index(alloc.modify_index, &view)
    })
    .await
}

/// `PUT /v1/allocation/:id/stop`
async fn stop<C: Cluster>(call: Call<C>) -> Result<Json<AllocStopped>, ApiError> {
    let id: AllocId = reading::id(call.param("id"), "alloc")?;
    let state = call.backend.snapshot();
    let alloc = state.alloc(id).ok_or_else(|| ApiError::not_found("allocation not found"))?;
    call.authorized.require(On::Namespace(&alloc.job.namespace))?;
    let eval = call.backend.eval_id();
    let request = StopAlloc {
        id,
        no_shutdown_delay: call.query.raw.boolean("no_shutdown_delay")?.unwrap_or(false),
        reschedule: call.query.raw.boolean("reschedule")?.unwrap_or(false),
        eval,
    };
    let command = request::stop_alloc(&state, call.backend.now(), request).map_err(refused)?;
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    let body = AllocStopped { eval_id: eval.to_string(), index: applied.index };
    Ok(Json::new(&body)?.with_meta(Meta::write(applied.index)))
}
