//! `/v1/acl/policies` and `/v1/acl/policy/:name`.

use std::sync::Arc;

use control::identity::is_of;
use control::request::acl::admit_policy;
use model::{AclPolicy, Name};
use state::apply::AclCommand;
use state::tables::StoredPolicy;
use state::{State, Table};

use super::document::{change, check_path, decode, refused};
use super::{enabled, own, shared};
use crate::access::policy_names;
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::filter::{self, EvaluateError};
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Method};
use crate::views::acl::{AclPolicyDetails, AclPolicyStub};
use crate::views::{Doc, Sent, hash};
use crate::{ApiError, Authorized, Call, Json, PageKey, Reply, Route};

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![
        own("/v1/acl/policies", Filter::Entries, enabled(list::<C>).paged()),
        own("/v1/acl/policy/self", Filter::Entries, enabled(mine::<C>).paged()),
        own("/v1/acl/policy/:name", Filter::None, enabled(one::<C>)),
        shared(Method::Write, "/v1/acl/policy/:name", enabled(upsert::<C>).takes::<Sent<AclPolicy>>()),
        shared(Method::Delete, "/v1/acl/policy/:name", enabled(delete::<C>)),
    ]
}

/// Whether a policy is one of the caller's.
fn is_own(caller: &Authorized, state: &State, policy: &StoredPolicy) -> bool {
    let Some(access) = caller.access() else { return false };
    if let Some(token) = state.acl_token(&access.accessor) {
        return policy_names(state, token).contains(&policy.policy.name);
    }
    match (access.permit.workload(), &policy.policy.job_acl) {
        (Some(workload), Some(wanted)) => is_of(workload, wanted),
        (None, _) => policy.policy.name == crate::access::ANONYMOUS,
        (Some(_), None) => false,
    }
}

enum Policies {
    All,
    OwnedBy(Box<Authorized>),
}

impl List for Policies {
    type Record = Arc<StoredPolicy>;
    type Entry<'a> = AclPolicyStub<'a>;
    const TABLES: &'static [Table] = &[Table::AclPolicies];

    fn records<'a>(
        &self,
        state: &'a State,
        seek: Seek<'_>,
    ) -> Result<Records<'a, Arc<StoredPolicy>>, ApiError> {
        Ok(seek.ordered(state.acl_policies_in(seek.names(&seek.query.prefix)).cloned()))
    }

    fn includes(&self, state: &State, _: Seek<'_>, stored: &Arc<StoredPolicy>) -> bool {
        match self {
            Self::All => true,
            Self::OwnedBy(caller) => is_own(caller, state, stored),
        }
    }

    fn scope(_: &Arc<StoredPolicy>) -> On<'_> {
        On::Cluster
    }

    fn entry<'a>(&self, _: &State, stored: &'a Arc<StoredPolicy>) -> AclPolicyStub<'a> {
        AclPolicyStub::new(&stored.policy)
    }
}

impl Paged for Policies {
    fn key(_: Seek<'_>, stored: &Arc<StoredPolicy>) -> PageKey {
        PageKey::Id(stored.policy.name.clone())
    }

    fn matches(
        &self,
        _: &State,
        stored: &Arc<StoredPolicy>,
        filter: &filter::Filter,
    ) -> Result<bool, EvaluateError> {
        filter.matches(&Doc::Borrowed(&stored.policy))
    }
}

/// `GET /v1/acl/policies`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<AclPolicyStub<'static>>>, ApiError> {
    if call.authorized.is_management() { read::page(&call, Policies::All).await } else { mine(call).await }
}

/// `GET /v1/acl/policy/self`
async fn mine<C: Cluster>(call: Call<C>) -> Result<Json<Vec<AclPolicyStub<'static>>>, ApiError> {
    read::page(&call, Policies::OwnedBy(Box::new(call.authorized.clone()))).await
}

/// `GET /v1/acl/policy/:name`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<AclPolicyDetails<'static>>, ApiError> {
    read::object(&call, &[Table::AclPolicies], |state| {
        let all = call.authorized.is_management();
        let found = state.acl_policy(call.param("name"));
        let stored = match found.filter(|stored| all || is_own(&call.authorized, state, stored)) {
            Some(stored) => stored,
            None if !all => return Err(ApiError::permission_denied()),
            None => {
                let meta = call.read_meta(state.indexes.of(Table::AclPolicies));
                return Err(ApiError::not_found("ACL policy not found").with_meta(meta));
            }
        };
        at_index(stored.policy.modify_index, &AclPolicyDetails::new(stored))
    })
    .await
}

/// `PUT /v1/acl/policy/:name`
async fn upsert<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let mut policy: AclPolicy = decode(&call.take().await?)?;
    check_path(&policy.name, call.param("name"), "ACL policy name")?;
    admit_policy(&policy).map_err(refused)?;
    policy.hash = hash(policy.to_json());
    change(&call, AclCommand::UpsertPolicies(vec![policy])).await
}

/// `DELETE /v1/acl/policy/:name`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    change(&call, AclCommand::DeletePolicies(vec![Name::from(call.param("name"))])).await
}
