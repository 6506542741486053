//! All filters together. Constraints on what nodes of one class share are evaluated once per class.
//!
//! The health of drivers and the networks of a node are no part of its class but of its offer: what one
//! node lacks of that, it may have again, so it never rules its class out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Constraint, GANGS_ATTRIBUTE, ISOLATION_ATTRIBUTE, Job, Name, Node, NodeId, Operator, TaskGroup};
use state::State;

use super::constraint::Check;
use super::device::DeviceCheck;
use super::driver::DriverCheck;
use super::lost_address::LostAddressCheck;
use super::network::NetworkCheck;
use super::rows::Rows;
use super::secret::SecretCheck;
use super::volume::VolumeCheck;
use crate::reason::Reason;

/// The filters of a group and its job.
#[derive(Debug, Clone)]
pub(crate) struct GroupFilter {
    pub(super) job_checks: Vec<Check>,
    job_escaped: bool,
    pub(super) drivers: DriverCheck,
    pub(super) checks: Vec<Check>,
    escaped: bool,
    pub(super) devices: DeviceCheck,
    pub(super) network: NetworkCheck,
    lost_addresses: LostAddressCheck,
    pub(super) secrets: SecretCheck,
    pub(super) volumes: VolumeCheck,
    /// Classes that an earlier look of the same evaluation ruled out.
    ruled_out: BTreeSet<u64>,
}

/// The filter results for every node.
#[derive(Debug, Clone, Default)]
pub(crate) struct Feasibility {
    /// By node: none when it may be used, else the reason that metrics count.
    pub(crate) reasons: Vec<Option<Name>>,
    /// Whether any node of a class may be used, now or without leaving its class.
    pub(crate) classes: Arc<BTreeMap<u64, bool>>,
    /// Whether classes say nothing about the group.
    pub(crate) escaped: bool,
}

/// The result of the class-level filters for one class.
#[derive(Debug, Clone)]
enum ClassVerdict {
    Eligible,
    /// Filtered, for this reason.
    Ineligible(Name),
}

/// The reason under which metrics count the second and later nodes of a class.
pub const INELIGIBLE: &str = "computed class ineligible";

impl GroupFilter {
    pub(crate) fn new(job: &Job, group: &TaskGroup) -> Self {
        let of = |list: &[model::Constraint]| list.iter().map(Check::of_constraint).collect::<Vec<_>>();
        let job_checks = of(&job.constraints);
        let mut checks = of(&group.constraints);
        checks.extend(group.tasks.iter().flat_map(|task| of(&task.constraints)));
        checks.extend(of(&gang_constraints(job, group)));
        Self {
            job_escaped: job_checks.iter().any(|check| check.unique),
            escaped: checks.iter().any(|check| check.unique),
            job_checks,
            checks,
            drivers: DriverCheck::of(group),
            devices: DeviceCheck::of(group),
            network: NetworkCheck::of(group),
            lost_addresses: LostAddressCheck::default(),
            secrets: SecretCheck::of(group),
            volumes: VolumeCheck::of(job, group),
            ruled_out: BTreeSet::new(),
        }
    }

    /// The same filters for a new placement: with the volumes and data that the group holds on to, and its namespace's isolation.
    pub(crate) fn holding(mut self, state: &State, job: &Job, group: &TaskGroup) -> Self {
        self.volumes.hold(state, job, group);
        self.lost_addresses = LostAddressCheck::of(state, job, group);
        if group.networks.iter().any(|network| network.mode == "bridge") && state.is_isolated(&job.namespace)
        {
            self.checks.push(Check::of_constraint(&is_set(format!("${{attr.{ISOLATION_ATTRIBUTE}}}"))));
        }
        self
    }

    /// The same filters for an allocation that already has its devices.
    pub(crate) fn without_devices(self) -> Self {
        Self { devices: DeviceCheck::default(), ..self }
    }

    /// The same filters after the plan has placed these instances of the group.
    pub(crate) fn beside(mut self, placed: &[(u32, NodeId)]) -> Self {
        placed.iter().for_each(|(index, node)| self.volumes.assign(*index, *node));
        self
    }

    /// The same filters after a look that ruled classes out.
    pub(crate) fn after(self, ruled_out: Option<&BTreeSet<u64>>) -> Self {
        Self { ruled_out: ruled_out.cloned().unwrap_or_default(), ..self }
    }

    /// Whether all nodes of the node's class are kept off as well.
    pub(crate) fn rules_class_out(&self, node: &Node, index: u32) -> bool {
        self.reason(node, index, false).is_some_and(|reason| reason.by_class)
    }

    /// Whether a constraint excludes a node, whatever else the node lacks.
    pub(crate) fn excludes(&self, node: &Node) -> bool {
        self.job_checks.iter().chain(&self.checks).any(|check| !check.matches(node))
    }

    /// Whether the verdict depends on the number of the allocation.
    pub(crate) fn per_alloc(&self) -> bool {
        self.volumes.per_alloc || self.lost_addresses.per_alloc()
    }

    /// Whether the verdict can depend on where the group has run.
    pub(crate) const fn depends_on_past(&self) -> bool {
        !self.lost_addresses.is_empty()
    }

    /// Whether nodes of one kind can get different verdicts.
    pub(crate) fn is_unique(&self) -> bool {
        self.job_escaped
            || self.escaped
            || self.network.is_unique()
            || self.lost_addresses.is_unique()
            || self.volumes.is_unique()
    }

    /// Looks at every node; `index` is the number of the allocation to place.
    pub(crate) fn evaluate(&self, rows: Rows<'_>, index: u32) -> Feasibility {
        if self.is_unique() {
            return self.settle(rows, rows.each(|node| self.reason(node, index, false)));
        }
        let offered = rows.by_offer(|node| self.drivers.are_offered(node) && self.network.is_offered(node));
        let kinds = rows.kinds.iter().zip(offered);
        let reasons: Vec<Option<Filtered>> =
            kinds.map(|(kind, offered)| self.reason(rows.first_of(kind), index, offered)).collect();
        self.settle(rows, rows.for_every_node(&reasons))
    }

    /// Returns the reason why one node may not be used; none when it may.
    pub(crate) fn reason_alone(&self, node: &Node, index: u32) -> Option<Name> {
        self.reason(node, index, false).map(|reason| reason.name)
    }

    /// Computes the verdict that all nodes of the class share.
    fn class_verdict(&self, node: &Node) -> ClassVerdict {
        let failed = |checks: &[Check]| {
            checks.iter().find(|check| !check.matches(node)).map(|check| Name::from(check.text.as_str()))
        };
        let job = if self.job_escaped { None } else { failed(&self.job_checks) };
        job.map_or(ClassVerdict::Eligible, ClassVerdict::Ineligible)
    }

    /// `offered` says that the node is known to have the drivers and the network.
    fn reason(&self, node: &Node, index: u32, offered: bool) -> Option<Filtered> {
        if let ClassVerdict::Ineligible(name) = self.class_verdict(node) {
            return Some(Filtered { name, by_class: true, lasts: true });
        }
        let failed = |checks: &[Check]| {
            checks.iter().find(|check| !check.matches(node)).map(|check| Name::from(check.text.as_str()))
        };
        if self.job_escaped
            && let Some(name) = failed(&self.job_checks)
        {
            return Some(Filtered { name, by_class: false, lasts: false });
        }
        let of_group = |name: Name, lasts: bool| {
            Some(Filtered { name, by_class: !self.escaped, lasts: !self.escaped && lasts })
        };
        if !offered && self.drivers.missing(node).is_some() {
            return of_group(Reason::DRIVER_MISSING.into(), self.drivers.class_lacks(node));
        }
        if let Some(name) = failed(&self.checks) {
            return of_group(name, true);
        }
        if !self.devices.is_empty() && self.devices.missing(node).is_some() {
            return of_group(Reason::DEVICE_MISSING.into(), self.devices.class_lacks(node));
        }
        if !offered && let Some(reason) = self.network.reason(node) {
            return of_group(reason.into(), false);
        }
        if let Some(reason) = self.lost_address(node, index) {
            return Some(Filtered { name: reason.into(), by_class: false, lasts: false });
        }
        if self.secrets.missing(node).is_some() {
            return of_group(Reason::SECRETS_PROVIDER_MISSING.into(), true);
        }
        let missing = self.volumes.missing(node, index).is_some();
        missing.then(|| Filtered { name: Reason::HOST_VOLUME_MISSING.into(), by_class: false, lasts: false })
    }

    /// Returns the reason why a lost address keeps an instance off a node. The claim on a volume outlasts the allocations.
    pub(super) fn lost_address(&self, node: &Node, index: u32) -> Option<String> {
        self.lost_addresses.reason(node, index).filter(|_| !self.volumes.is_home(node, index))
    }

    /// Words the reasons as metrics count them, and derives what is known of classes.
    fn settle(&self, rows: Rows<'_>, reasons: Vec<Option<Filtered>>) -> Feasibility {
        let mut result = Feasibility { escaped: self.job_escaped || self.escaped, ..Feasibility::default() };
        let mut seen: BTreeSet<(u64, Name)> = BTreeSet::new();
        let mut classes = BTreeMap::new();
        let mut noted: Vec<Option<bool>> = vec![None; rows.kinds.len()];
        for (&kind, reason) in rows.kind_of.iter().zip(reasons) {
            let class = rows.kinds[kind as usize].class;
            let eligible = reason.as_ref().is_none_or(|reason| !reason.lasts);
            if noted[kind as usize].replace(eligible) != Some(eligible) {
                *classes.entry(class).or_insert(false) |= eligible;
            }
            result.reasons.push(reason.map(|reason| {
                let known = self.ruled_out.contains(&class);
                let repeated = reason.by_class && (known || !seen.insert((class, reason.name.clone())));
                if repeated { Name::from(INELIGIBLE) } else { reason.name }
            }));
        }
        Feasibility { classes: Arc::new(classes), ..result }
    }
}

/// A member of a gang needs a client that knows gangs, and a node that has its `same` attribute.
fn gang_constraints(job: &Job, group: &TaskGroup) -> Vec<Constraint> {
    let Some(gang) = job.gang.as_ref().or(group.gang.as_ref()) else { return Vec::new() };
    let targets = [format!("${{attr.{GANGS_ATTRIBUTE}}}"), gang.same.clone()];
    targets.into_iter().filter(|target| !target.is_empty()).map(is_set).collect()
}

fn is_set(ltarget: String) -> Constraint {
    Constraint { ltarget, rtarget: String::new(), operand: Operator::IsSet.into() }
}

/// The reason why a node is filtered.
#[derive(Debug, Clone)]
struct Filtered {
    name: Name,
    /// Whether metrics count the other nodes of its class as ruled out with it.
    by_class: bool,
    /// Whether it holds for as long as the node is of its class.
    lasts: bool,
}
