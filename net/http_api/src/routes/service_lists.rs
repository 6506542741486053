//! Lists of the registrations of services.
//!
//! Limits: no index has them by ID, so a page sorts all that have the requested name or job.

use std::sync::Arc;

use model::{Alloc, AllocId, JobKey, Name, ServiceRegistration};
use state::{State, Table};

use super::reading::job_key;
use super::service_choice::Choice;
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::read::{self, List, Paged, Records, Seek};
use crate::views::{CheckedService, RegisteredService};
use crate::{ApiError, Call, Contact, Json, Meta, PageKey, Query};

/// The most allocations whose services are sorted at once. Discovery of a small service must not queue behind scans.
const MAX_SMALL: usize = 500;

/// `GET /v1/service/:name`
pub(super) async fn named<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Vec<RegisteredService<'static>>>, ApiError> {
    let choice = Choice::parse(call.query.raw.text("choose"))?;
    let selection = Selection { name: Some(call.param("name").into()), choice, ..Selection::default() };
    read::page(&call, Named(selection.measured(&call))).await
}

/// `GET /v1/health/services`: registrations with their checks; `name` and `job` choose among them.
pub(super) async fn health<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Vec<CheckedService<'static>>>, ApiError> {
    let [name, job] = ["name", "job"]
        .map(|key| Some(call.query.raw.text(key)).filter(|text| !text.is_empty()).map(Name::from));
    let selection = Selection { name, job, ..Selection::default() };
    read::page(&call, Checked(selection.measured(&call))).await
}

/// `GET /v1/job/*id/services`
pub(super) async fn of_job<C: Cluster>(
    call: Call<C>,
) -> Result<Json<Vec<RegisteredService<'static>>>, ApiError> {
    read::whole(&call, OfJob { key: job_key(&call), contact: call.backend.contact() }).await
}

/// A handle of a registration, valid for the state that it was found in.
struct Registration {
    alloc: Arc<Alloc>,
    id: Name,
    /// Its place among the services of the allocation.
    position: usize,
}

impl Registration {
    fn all_of(state: &State, alloc: &Arc<Alloc>) -> impl Iterator<Item = Self> {
        let services = state.services_of_alloc(alloc.id).iter().enumerate();
        services.map(|(position, service)| Self {
            alloc: Arc::clone(alloc),
            id: Name::clone(&service.instance.id),
            position,
        })
    }

    fn service<'a>(&self, state: &'a State) -> &'a ServiceRegistration {
        &state.services_of_alloc(self.alloc.id)[self.position]
    }

    fn key(&self) -> PageKey {
        PageKey::Namespaced { namespace: self.alloc.job.namespace.clone(), id: self.id.to_string() }
    }
}

/// The registrations that a query wants.
#[derive(Default)]
struct Selection {
    name: Option<Name>,
    job: Option<Name>,
    choice: Option<Choice>,
    is_large: bool,
}

impl Selection {
    fn measured<C: Cluster>(self, call: &Call<C>) -> Self {
        let is_everything = self.name.is_none() && self.job.is_none();
        let is_large = is_everything
            || self.allocs(&call.backend.snapshot(), &call.query, MAX_SMALL + 1).len() > MAX_SMALL;
        Self { is_large, ..self }
    }

    /// Returns the registrations by namespace and ID.
    fn sorted(&self, state: &State, query: &Query) -> Vec<Registration> {
        let mut allocs = self.allocs(state, query, usize::MAX);
        allocs.dedup();

        let mut found: Vec<_> = allocs
            .into_iter()
            .filter_map(|id| state.alloc(id))
            .flat_map(|alloc| Registration::all_of(state, alloc))
            .collect();
        if let Some(name) = &self.name {
            found.retain(|registration| registration.service(state).instance.name == *name);
        }
        found.sort_by(|left, right| {
            (&left.alloc.job.namespace, &left.id).cmp(&(&right.alloc.job.namespace, &right.id))
        });
        if let Some(choice) = &self.choice {
            choice.keep(&mut found, |registration| &registration.id);
        }
        found
    }

    /// Looks up at most `limit` allocations. One that offers the name several times is repeated.
    fn allocs(&self, state: &State, query: &Query, limit: usize) -> Vec<AllocId> {
        let namespaces = if query.all_namespaces() {
            state.namespaces().map(|namespace| namespace.name.as_str()).collect()
        } else {
            vec![query.namespace.as_str()]
        };

        let mut ids = Vec::new();
        for namespace in namespaces {
            let room = limit - ids.len();
            if let Some(job) = self.job.as_deref() {
                ids.extend(
                    state.allocs_of_job(&JobKey::new(namespace, job)).map(|alloc| alloc.id).take(room),
                );
            } else if let Some(name) = &self.name {
                ids.extend(state.services_named(namespace, name).map(|(alloc, _)| alloc).take(room));
            } else {
                ids.extend(state.service_allocs(namespace).into_iter().take(room));
            }
        }
        ids
    }
}

struct Named(Selection);

impl List for Named {
    type Record = Registration;
    type Entry<'a> = RegisteredService<'a>;
    const TABLES: &'static [Table] = &[Table::Services];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Registration>, ApiError> {
        Ok(seek.ordered(self.0.sorted(state, seek.query).into_iter()))
    }

    fn needs_scan(&self, _: Seek<'_>) -> bool {
        self.0.is_large
    }

    fn scope(registration: &Registration) -> On<'_> {
        On::Namespace(&registration.alloc.job.namespace)
    }

    fn entry<'a>(&self, state: &'a State, registration: &'a Registration) -> RegisteredService<'a> {
        RegisteredService::new(state, &registration.alloc, registration.service(state))
    }
}

impl Paged for Named {
    fn key(_: Seek<'_>, registration: &Registration) -> PageKey {
        registration.key()
    }
}

struct Checked(Selection);

impl List for Checked {
    type Record = Registration;
    type Entry<'a> = CheckedService<'a>;
    const TABLES: &'static [Table] = &[Table::Services, Table::Checks, Table::Nodes];

    fn records<'a>(&self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Registration>, ApiError> {
        Ok(seek.ordered(self.0.sorted(state, seek.query).into_iter()))
    }

    fn needs_scan(&self, _: Seek<'_>) -> bool {
        self.0.is_large
    }

    fn scope(registration: &Registration) -> On<'_> {
        On::Namespace(&registration.alloc.job.namespace)
    }

    fn entry<'a>(&self, state: &'a State, registration: &'a Registration) -> CheckedService<'a> {
        CheckedService::new(state, &registration.alloc, registration.service(state))
    }
}

impl Paged for Checked {
    fn key(_: Seek<'_>, registration: &Registration) -> PageKey {
        registration.key()
    }
}

struct OfJob {
    key: JobKey,
    contact: Contact,
}

impl List for OfJob {
    type Record = Registration;
    type Entry<'a> = RegisteredService<'a>;
    const TABLES: &'static [Table] = &[Table::Services, Table::Jobs];
    const IS_SELECTION: bool = true;

    fn records<'a>(&'a self, state: &'a State, _: Seek<'_>) -> Result<Records<'a, Registration>, ApiError> {
        if state.job(&self.key).is_none() {
            let meta = Meta::read(state.indexes.of(Table::Jobs), self.contact);
            return Err(ApiError::not_found("job not found").with_meta(meta));
        }
        Ok(Box::new(state.allocs_of_job(&self.key).flat_map(|alloc| Registration::all_of(state, alloc))))
    }

    fn scope(registration: &Registration) -> On<'_> {
        On::Namespace(&registration.alloc.job.namespace)
    }

    fn revision(&self, state: &State, registration: &Registration) -> u64 {
        registration.service(state).modify_index
    }

    fn entry<'a>(&self, state: &'a State, registration: &'a Registration) -> RegisteredService<'a> {
        RegisteredService::new(state, &registration.alloc, registration.service(state))
    }
}
