//! Changes of the state as the event stream tells them, without secrets.

use control::event_ring::LoggedEvent;
use model::{JobKey, NodeId, VariableKey};
use schemars::JsonSchema;
use serde::Serialize;
use state::apply::{AclChange, ServiceChange};
use state::{Cause, Change, State};

use super::acl::{AclAuthMethodDetails, AclTokenDetails};
use super::event_payload::{EventPayload, EventVolume, last};
use super::{Allocation, Doc, Lazy, LockIds, NodeDetails, VariableMetadata, redacted_csi_volume, service};

/// Topics that only management tokens may follow.
pub(crate) const ACL_TOPICS: [&str; 5] =
    ["ACLPolicy", "ACLRole", "ACLToken", "ACLAuthMethod", "ACLBindingRule"];

/// One event of the stream.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Event<'a> {
    pub(crate) topic: &'static str,
    #[serde(rename = "Type")]
    pub(crate) kind: &'static str,
    pub(crate) key: String,
    pub(crate) namespace: &'a str,
    /// Further keys by which it is found.
    pub(crate) filter_keys: Option<Vec<String>>,
    index: u64,
    payload: EventPayload<'a>,
}

/// The records of an entry of the log.
#[derive(Clone, Copy)]
struct Source<'a> {
    index: u64,
    /// Those that it wrote.
    state: &'a State,
    /// Those that it removed, as they last were.
    removed: Option<&'a State>,
}

impl<'a> Event<'a> {
    /// The event of a change. Events of one entry are of one type, where the entry has a name for all that it did.
    pub(crate) fn of(change: &'a Change, logged: &'a LoggedEvent, lock_ids: LockIds) -> Option<Self> {
        let index = logged.applied.index;
        let event = Source { index, state: &logged.records, removed: logged.removed.as_deref() }
            .event(change, lock_ids)?;
        let kind = match (logged.applied.cause, event.topic) {
            (Cause::Annotation, _) => return None,
            (Cause::NodeRegistration, "Node") => "NodeRegistration",
            // Nomad stores the outcome of an evaluation apart from its plan.
            (Cause::Plan, "Evaluation") | (Cause::NodeRegistration | Cause::Other, _) | (_, "Service") => {
                event.kind
            }
            (Cause::Plan, _) => "PlanResult",
            (Cause::Reports, _) => "AllocationUpdated",
            (Cause::Transitions, _) => "AllocationUpdateDesiredStatus",
            (Cause::Registration, _) => "JobRegistered",
            (Cause::Deregistration, _) => "JobDeregistered",
            (Cause::Evaluations, _) => "EvaluationUpdated",
            (Cause::DeploymentStatus, _) => "DeploymentStatusUpdate",
            (Cause::Promotion, _) => "DeploymentPromotion",
            (Cause::Health, _) => "DeploymentAllocHealth",
            (Cause::Drain, _) => "NodeDrain",
            (Cause::Eligibility, _) => "NodeEligibility",
        };
        Some(Self { kind, index, ..event })
    }

    fn new(topic: &'static str, kind: &'static str, key: impl ToString, namespace: &'a str) -> Self {
        Self { topic, kind, key: key.to_string(), namespace, ..Self::default() }
    }

    fn with(mut self, fill: impl FnOnce(&mut EventPayload<'a>)) -> Self {
        fill(&mut self.payload);
        self
    }

    fn also(self, keys: impl Into<Vec<String>>) -> Self {
        Self { filter_keys: Some(keys.into()), ..self }
    }

    fn also_if_known<const N: usize>(self, keys: Option<[&String; N]>) -> Self {
        Self { filter_keys: keys.map(|keys| keys.into_iter().cloned().collect()), ..self }
    }
}

impl<'a> Source<'a> {
    fn event(self, change: &'a Change, lock_ids: LockIds) -> Option<Event<'a>> {
        Some(match change {
            Change::Job(key) => self.job(key)?,
            Change::JobRemoved(key) => self.removed_job(key),
            Change::Eval(id) => {
                let eval = self.state.eval(*id)?;
                Event::new("Evaluation", "EvaluationUpdated", id, &eval.job.namespace)
                    .with(|payload| payload.evaluation = Some(Lazy::new(eval)))
                    .also([eval.job.id.to_string(), eval.deployment.text()])
            }
            Change::Alloc { alloc, .. } => {
                Event::new("Allocation", "AllocationUpdated", alloc.id, &alloc.job.namespace)
                    .with(|payload| payload.allocation = Some(Allocation::from(&**alloc).without_job()))
                    .also([alloc.job.id.clone(), alloc.deployment.text()])
            }
            Change::Deployment(id) => {
                let deployment = self.state.deployment(*id)?;
                Event::new("Deployment", "DeploymentStatusUpdate", id, &deployment.job.namespace)
                    .with(|payload| payload.deployment = Some(Lazy::new(deployment)))
                    .also([deployment.job.id.to_string()])
            }
            Change::Service(change) => self.service(change),
            Change::Node(id) => self.node(*id)?,
            Change::NodeRemoved(id) => self.removed_node(*id),
            Change::NodePool(name) => self.node_pool(name),
            Change::Variable(key) => self.variable(key, lock_ids),
            Change::Volume(id) => self.host_volume(id),
            Change::CsiVolume((namespace, id)) => self.csi_volume(namespace, id),
            Change::Acl(change) => self.acl(change),
            Change::Table(_)
            | Change::LockRenewed(_)
            | Change::RestartDue(_)
            | Change::Rebalance
            | Change::Summary(_)
            | Change::EvalRemoved(_)
            | Change::AllocRemoved { .. }
            | Change::DeploymentRemoved(_)
            | Change::Namespace(_)
            | Change::Quota(_)
            | Change::Config => return None,
        })
    }

    /// Returns the type of an event about a record that was written or removed, and the record.
    fn find<T>(
        self,
        [written, removed]: [&'static str; 2],
        get: impl Fn(&'a State) -> Option<T>,
    ) -> (&'static str, Option<T>) {
        get(self.state)
            .map_or_else(|| (removed, self.removed.and_then(&get)), |record| (written, Some(record)))
    }

    fn job(self, key: &'a JobKey) -> Option<Event<'a>> {
        // What is stored beside a job, such as an older version or a rolling restart, is no event of it.
        let job = &**self.state.job(key).filter(|job| job.modify_index == self.index)?;
        let kind = if job.stop { "JobDeregistered" } else { "JobRegistered" };
        Some(
            Event::new("Job", kind, &key.id, &key.namespace)
                .with(|payload| payload.job = last(Some(Doc::Borrowed(job)), &[])),
        )
    }

    fn removed_job(self, key: &'a JobKey) -> Event<'a> {
        let job = self.removed.and_then(|removed| removed.job(key)).map(|job| Doc::Borrowed(&**job));
        // The type of garbage collection: a purge has that of its cause.
        Event::new("Job", "JobBatchDeregistered", &key.id, &key.namespace).with(|payload| {
            payload.deleted = true;
            payload.job = last(job, &[("ID", &key.id), ("Namespace", &key.namespace)]);
        })
    }

    fn service(self, change: &'a ServiceChange) -> Event<'a> {
        let kind = if change.gone { "ServiceDeregistration" } else { "ServiceRegistration" };
        let (job, instance) = (&change.job, &change.service.instance);
        Event::new("Service", kind, &instance.id, &job.namespace)
            .with(|payload| payload.service = Some(service(self.state, change)))
            .also([job.id.to_string(), instance.name.to_string()])
    }

    fn node(self, id: NodeId) -> Option<Event<'a>> {
        let node = self.state.node(id)?;
        let view = NodeDetails::with_alloc_index(self.state, node);
        Some(
            Event::new("Node", "NodeStreamEvent", id, "")
                .with(|payload| payload.node = last(Some(view), &[])),
        )
    }

    fn removed_node(self, id: NodeId) -> Event<'a> {
        let node = self.removed.and_then(|removed| removed.node(id)).map(|node| NodeDetails::from(&**node));
        Event::new("Node", "NodeDeregistration", id, "")
            .with(|payload| payload.node = last(node, &[("ID", &id.to_string())]))
    }

    fn node_pool(self, name: &str) -> Event<'a> {
        let (kind, pool) = self.find(["NodePoolUpserted", "NodePoolDeleted"], |state| state.node_pool(name));
        let pool = pool.map(|pool| Doc::owned(pool.shown()));
        Event::new("NodePool", kind, name, "")
            .with(|payload| payload.node_pool = last(pool, &[("Name", name)]))
    }

    fn variable(self, key: &'a VariableKey, lock_ids: LockIds) -> Event<'a> {
        let view = match self.state.variable(key) {
            Some(variable) => VariableMetadata::new(variable, lock_ids),
            None => VariableMetadata::absent(key),
        };
        Event::new("Variable", "VariableUpdated", &key.path, &key.namespace).with(|payload| {
            payload.deleted = self.state.variable(key).is_none();
            payload.variable = Some(view);
        })
    }

    fn host_volume(self, id: &str) -> Event<'a> {
        let (kind, volume) =
            self.find(["HostVolumeRegistered", "HostVolumeDeleted"], |state| state.volume(id));
        let view = volume.map(|volume| EventVolume::Host(Doc::Borrowed(volume)));
        Event::new("HostVolume", kind, id, volume.map_or("", |volume| &volume.namespace))
            .with(|payload| payload.volume = last(view, &[("ID", id)]))
            .also_if_known(volume.map(|volume| [&volume.id, &volume.name, &volume.plugin_id]))
    }

    fn csi_volume(self, namespace: &'a str, id: &str) -> Event<'a> {
        let (kind, volume) = self.find(["CSIVolumeRegistered", "CSIVolumeDeregistered"], |state| {
            state.csi().volume(namespace, id)
        });
        let view = volume.map(|volume| EventVolume::Csi(redacted_csi_volume(volume)));
        Event::new("CSIVolume", kind, id, namespace)
            .with(|payload| payload.volume = last(view, &[("ID", id), ("Namespace", namespace)]))
            .also_if_known(volume.map(|volume| [&volume.id, &volume.name, &volume.plugin_id]))
    }

    fn acl(self, change: &AclChange) -> Event<'a> {
        let [policies, roles, tokens, auth_methods, binding_rules] = ACL_TOPICS;
        match change {
            AclChange::Policy(name) => {
                let (kind, stored) =
                    self.find(["ACLPolicyUpserted", "ACLPolicyDeleted"], |state| state.acl_policy(name));
                let view = stored.map(|stored| Doc::Borrowed(&stored.policy));
                Event::new(policies, kind, name, "")
                    .with(|payload| payload.policy = last(view, &[("Name", name)]))
            }
            AclChange::Role(id) => {
                let (kind, role) =
                    self.find(["ACLRoleUpserted", "ACLRoleDeleted"], |state| state.acl_role(id));
                let view = role.map(|role| Doc::Borrowed(&**role));
                Event::new(roles, kind, id, "")
                    .with(|payload| payload.role = last(view, &[("ID", id)]))
                    .also_if_known(role.map(|role| [&role.name]))
            }
            AclChange::Token(accessor) => {
                let (kind, view) = self.find(["ACLTokenUpserted", "ACLTokenDeleted"], |state| {
                    Some(AclTokenDetails::new(state, state.acl_token(accessor)?).without_secret())
                });
                Event::new(tokens, kind, accessor, "")
                    .with(|payload| payload.token = last(view, &[("AccessorID", accessor)]))
            }
            AclChange::AuthMethod(name) => {
                let (kind, method) = self.find(["ACLAuthMethodUpserted", "ACLAuthMethodDeleted"], |state| {
                    state.acl_auth_method(name)
                });
                let view = || last(method.map(|method| AclAuthMethodDetails::new(method)), &[("Name", name)]);
                // The first is Nomad's name for it; the second is formed as for every other topic.
                Event::new(auth_methods, kind, name, "")
                    .with(|payload| (payload.auth_method, payload.acl_auth_method) = (view(), view()))
            }
            AclChange::BindingRule(id) => {
                let (kind, rule) = self.find(["ACLBindingRuleUpserted", "ACLBindingRuleDeleted"], |state| {
                    state.acl_binding_rule(id)
                });
                let view = rule.map(|rule| Doc::Borrowed(&**rule));
                Event::new(binding_rules, kind, id, "")
                    .with(|payload| payload.binding_rule = last(view, &[("ID", id)]))
                    .also_if_known(rule.map(|rule| [&rule.auth_method]))
            }
        }
    }
}
