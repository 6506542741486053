//! Finds the IDs that begin with a prefix: seeks to it, and stops at a limit.
//!
//! Limits: plugins and scaling policies have no index, so their nodes and jobs are read in slices.

use std::iter;
use std::ops::Bound::{Included, Unbounded};

use model::{AllocId, DeploymentId, EvalId, JobKey, Name, NodeId, VariableKey};
use state::State;
use state::tables::Span;

use super::csi_reads::plugin_ids;
use super::quotas;
use super::reading::{as_id, in_namespace};
use crate::authorize::{Capability, On};
use crate::cluster::Cluster;
use crate::read::Records;
use crate::{ApiError, Call};

/// Contexts whose ids are UUIDs.
const BY_UUID: [&str; 6] = ["allocs", "deployment", "evals", "host_volumes", "nodes", "scaling_policy"];

/// One caller's search of a state.
pub(super) struct Searcher<'a, C: Cluster> {
    pub(super) call: &'a Call<C>,
    pub(super) state: &'a State,
}

/// A record whose ID has the prefix.
pub(super) struct Hit<'a> {
    /// Empty for what belongs to the whole cluster.
    pub(super) namespace: &'a str,
    pub(super) id: String,
}

impl<'a, C: Cluster> Searcher<'a, C> {
    /// Whether the caller may see anything of a context; others are left out of the answer.
    pub(super) async fn may_search(&self, context: &str) -> Result<bool, ApiError> {
        let Call { authorized, query, .. } = self.call;
        Ok(match context {
            "vars" if authorized.is_management() => true,
            "quotas" if authorized.allows(Capability::QuotaRead, On::Cluster) => true,
            "namespaces" | "node_pools" | "quotas" | "vars" => !self.find(context, "", 1).await?.is_empty(),
            "nodes" | "plugins" => authorized.allows(capability(context), On::Cluster),
            _ if query.all_namespaces() => authorized.allows(capability(context), On::AnyNamespace),
            _ => authorized.allows(capability(context), On::Namespace(&query.namespace)),
        })
    }

    /// Whether a record is in the searched namespace, and the caller may see it.
    pub(super) fn may_see(&self, context: &str, namespace: &str, id: &str) -> bool {
        let on = match context {
            "quotas" => return quotas::is_name_visible(&self.call.authorized, self.state, id),
            "namespaces" => On::Namespace(id),
            "node_pools" => On::NodePool(id),
            "nodes" | "plugins" => On::Cluster,
            "vars" => On::Variables { namespace, path: id },
            _ if in_namespace(self.call, namespace) => On::Namespace(namespace),
            _ => return false,
        };
        self.call.authorized.allows(capability(context), on)
    }

    /// Returns the first `limit` hits that the caller may see, sorted and with each ID once.
    pub(super) async fn find(
        &self,
        context: &str,
        prefix: &str,
        limit: usize,
    ) -> Result<Vec<Hit<'a>>, ApiError> {
        let prefix = if BY_UUID.contains(&context) { as_id(prefix) } else { prefix.to_owned() };
        let mut candidates = match context {
            "plugins" => Box::new(self.plugins(&prefix).await?.into_iter()),
            "scaling_policy" => Box::new(self.scaling_policies(&prefix, limit).await?.into_iter()),
            _ => self.seek(context, prefix.into()),
        };

        let (mut hits, mut pace) = (Vec::new(), self.call.account.pace());
        while hits.len() < limit
            && let Some(hit) = candidates.next()
        {
            pace.step().await?;
            if self.may_see(context, hit.namespace, &hit.id) {
                hits.push(hit);
            }
        }
        hits.sort_by(|left, right| left.id.cmp(&right.id));
        hits.dedup_by(|left, right| left.id == right.id);
        Ok(hits)
    }

    fn seek(&self, context: &str, prefix: Name) -> Records<'a, Hit<'a>> {
        let (state, query) = (self.state, &self.call.query);
        let only = (!query.all_namespaces()).then_some(query.namespace.as_str());
        let names = from(Name::clone(&prefix));
        // Any start does for a prefix that no UUID has, since the first record ends the search.
        let uuid = u128::from_str_radix(&format!("{:0<32}", prefix.replace('-', "")), 16).unwrap_or(0);

        match context {
            "allocs" => leading(prefix, state.allocs_in(from(AllocId(uuid))), |alloc| {
                hit(&alloc.job.namespace, &alloc.id)
            }),
            "deployment" => leading(prefix, state.deployments_in(from(DeploymentId(uuid))), |deployment| {
                hit(&deployment.job.namespace, &deployment.id)
            }),
            "evals" => {
                leading(prefix, state.evals_in(from(EvalId(uuid))), |eval| hit(&eval.job.namespace, &eval.id))
            }
            "host_volumes" => {
                leading(prefix, state.volumes_in(names), |volume| hit(&volume.namespace, &volume.id))
            }
            "namespaces" => leading(prefix, state.namespaces_in(names), |namespace| hit("", &namespace.name)),
            "node_pools" => leading(prefix, state.node_pools_in(names), |pool| hit("", &pool.name)),
            "nodes" => leading(prefix, state.nodes_in(from(NodeId(uuid))), |node| hit("", &node.id)),
            "quotas" => leading(prefix, state.quotas_in(names), |quota| hit("", &quota.spec.name)),
            "jobs" => per_namespace(prefix, only, move |namespace, id| {
                state.jobs_in(from(JobKey { namespace, id })).map(|job| hit(&job.namespace, &job.id))
            }),
            // As in Nomad, in every namespace that the caller may see.
            "vars" => per_namespace(prefix, None, move |namespace, path| {
                let variables = state.variables_in(from(VariableKey { namespace, path }));
                variables.map(|variable| hit(&variable.key.namespace, &variable.key.path))
            }),
            "volumes" => per_namespace(prefix, only, move |namespace, id| {
                state.csi().volumes_in(from((namespace, id))).map(|volume| hit(&volume.namespace, &volume.id))
            }),
            _ => Box::new(iter::empty()),
        }
    }

    async fn plugins(&self, prefix: &str) -> Result<Vec<Hit<'a>>, ApiError> {
        let ids = plugin_ids(self.call, self.state).await?;
        Ok(ids.iter().filter(|id| id.starts_with(prefix)).map(|id| hit("", id)).collect())
    }

    async fn scaling_policies(&self, prefix: &str, limit: usize) -> Result<Vec<Hit<'a>>, ApiError> {
        let (mut hits, mut pace) = (Vec::new(), self.call.account.pace());
        for job in self.state.jobs() {
            pace.step().await?;
            if self.may_see("jobs", &job.namespace, &job.id) {
                let policies = job
                    .scaling_policies()
                    .filter(|policy| policy.id.starts_with(prefix) && super::scaling::is_shown(job, policy));
                hits.extend(policies.map(|policy| hit(&job.namespace, &policy.id)));
            }
            if hits.len() >= limit {
                break;
            }
        }
        Ok(hits)
    }
}

/// Returns the capability that shows the records of a context.
fn capability(context: &str) -> Capability {
    match context {
        "allocs" | "deployment" | "evals" | "jobs" | "scaling_policy" => Capability::Namespace("read-job"),
        "host_volumes" => Capability::Namespace("host-volume-read"),
        "namespaces" => Capability::AnyToken,
        "node_pools" => Capability::NodePool("read"),
        "nodes" => Capability::NodeRead,
        "plugins" => Capability::Plugin("list"),
        "vars" => Capability::Variables("list"),
        "volumes" => Capability::Namespace("csi-list-volume"),
        _ => Capability::Management,
    }
}

fn hit<'a>(namespace: &'a str, id: &impl ToString) -> Hit<'a> {
    Hit { namespace, id: id.to_string() }
}

const fn from<K>(first: K) -> Span<K> {
    (Included(first), Unbounded)
}

/// Returns the records before the first that lacks the prefix.
fn leading<'a, R: 'a>(
    prefix: Name,
    records: impl Iterator<Item = R> + Send + 'a,
    as_hit: fn(R) -> Hit<'a>,
) -> Records<'a, Hit<'a>> {
    Box::new(records.map(as_hit).take_while(move |hit| hit.id.starts_with(&*prefix)))
}

/// Seeks to the prefix in each namespace of a table, or `only` in one. `read_from` takes a namespace and an ID.
fn per_namespace<'a, I: Iterator<Item = Hit<'a>> + Send + 'a>(
    prefix: Name,
    only: Option<&'a str>,
    read_from: impl Fn(Name, Name) -> I + Copy + Send + 'a,
) -> Records<'a, Hit<'a>> {
    // The table itself names the namespaces, because dead jobs outlive theirs.
    let first_from =
        move |start: &str| read_from(start.into(), Name::default()).next().map(|hit| hit.namespace);
    let namespaces = iter::successors(only.or_else(|| first_from("")), move |last| {
        if only.is_some() { None } else { first_from(&format!("{last}\0")) }
    });

    Box::new(namespaces.flat_map(move |namespace| {
        let prefix = Name::clone(&prefix);
        read_from(namespace.into(), Name::clone(&prefix))
            .take_while(move |hit| hit.namespace == namespace && hit.id.starts_with(&*prefix))
    }))
}
