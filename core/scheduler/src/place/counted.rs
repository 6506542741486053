//! The allocations of a job on the nodes, as anti-affinity, distinct rules and spreads count them.

use model::{Job, Name, TaskGroup};
use state::State;

use super::GroupFeasibility;
use super::change::{Change, ChangeKind, Log};
use crate::cluster::Cluster;
use crate::feasible::{DistinctHosts, DistinctProperty};
use crate::rank::{NO_VALUE, Property, Spreads};
use crate::reason::Reason;
use crate::sparse::Sparse;

/// Counts by node and by property value.
#[derive(Debug, Clone)]
pub(crate) struct Counted {
    group: Name,
    hosts: DistinctHosts,
    /// Allocations of the group by row.
    of_group: Sparse<u32>,
    /// Allocations of the job by row; only kept for `distinct_hosts` of the job.
    of_job: Sparse<u32>,
    /// Rows on which something was counted.
    rows: Vec<usize>,
    /// Those of them on which allocations of the group were; only kept where other groups count as well.
    group_rows: Vec<usize>,
    properties: Vec<(DistinctProperty, Property)>,
    pub(crate) spreads: Spreads,
}

impl Counted {
    /// The counts of the snapshot, in which the job has the `existing` allocations.
    pub(crate) fn new(
        cluster: &Cluster<'_>,
        job: &Job,
        group: &TaskGroup,
        feasible: &GroupFeasibility,
        earlier_weight: f64,
        existing: &mut Log,
    ) -> Self {
        let properties = DistinctProperty::of(job, group).into_iter().map(|rule| {
            let property = feasible.property(&rule.target);
            (rule, property)
        });
        let hosts = DistinctHosts::of(job, group);
        let mut counted = Self {
            group: group.name.as_str().into(),
            hosts,
            of_group: Sparse::new(cluster.len()),
            of_job: Sparse::new(if hosts == DistinctHosts::Job { cluster.len() } else { 0 }),
            rows: Vec::new(),
            group_rows: Vec::new(),
            properties: properties.collect(),
            spreads: Spreads::of(job, group, earlier_weight, |target| feasible.property(target)),
        };
        for change in existing.of(counted.only_group(), 0) {
            counted.follow(cluster, change);
        }
        counted
    }

    /// Rows on which something was counted.
    pub(crate) fn rows(&self) -> &[usize] {
        &self.rows
    }

    /// Whether nodes are kept off by how many allocations share a property with them.
    const fn limits_properties(&self) -> bool {
        !self.properties.is_empty()
    }

    /// The name of the group, unless allocations of other groups count as well.
    pub(crate) fn only_group(&self) -> Option<&str> {
        (self.hosts != DistinctHosts::Job && !self.limits_properties()).then_some(&self.group)
    }

    /// Whether the allocations of all groups are counted, and only the count by row depends on which group this is.
    pub(crate) fn is_of_job(&self) -> bool {
        let group_only = self.properties.iter().any(|(rule, _)| rule.group_only);
        self.only_group().is_none() && self.spreads.is_empty() && !group_only
    }

    /// Counts for another group, which had these changes so far; tells the rows on which that makes a difference.
    pub(crate) fn turn_to(&mut self, group: &str, changes: &[&Change]) -> Vec<usize> {
        self.group = group.into();
        let mut rows = std::mem::take(&mut self.group_rows);
        for &row in &rows {
            *self.of_group.get_mut(row) = 0;
        }
        for change in changes {
            if let Some(row) = change.row
                && shift(self.of_group.get_mut(row), change.kind)
            {
                self.group_rows.push(row);
            }
        }
        rows.extend(&self.group_rows);
        rows
    }

    /// Allocations of the group on a row.
    pub(crate) fn of_group(&self, row: usize) -> u32 {
        self.of_group.get(row)
    }

    /// Name of the group.
    pub(crate) const fn group(&self) -> &Name {
        &self.group
    }

    /// Takes note of a change; tells the row of its node.
    pub(crate) fn follow(&mut self, cluster: &Cluster<'_>, change: &Change) -> Option<usize> {
        let row = change.row;
        let mine = change.group == self.group;
        if let Some(row) = row {
            let in_group = mine && shift(self.of_group.get_mut(row), change.kind);
            let in_job = self.hosts == DistinctHosts::Job && shift(self.of_job.get_mut(row), change.kind);
            if in_group || in_job {
                self.rows.push(row);
            }
            if in_group && self.only_group().is_none() {
                self.group_rows.push(row);
            }
        }
        if change.live {
            for (rule, property) in &mut self.properties {
                if mine || !rule.group_only {
                    shift_property(property, row, change, cluster.snapshot());
                }
            }
            if mine {
                let added = change.kind == ChangeKind::Added;
                self.spreads.count(added, row.is_some(), |property| {
                    value_on(property, row, change, cluster.snapshot())
                });
            }
        }
        row
    }

    /// Returns the reason why a distinct rule keeps the group off a row, if one does.
    pub(crate) fn reason(&self, row: usize) -> Option<Reason> {
        let hosts = match self.hosts {
            DistinctHosts::Off => 0,
            DistinctHosts::Group => self.of_group.get(row),
            DistinctHosts::Job => self.of_job.get(row),
        };
        if hosts > 0 {
            return Some(Reason::DistinctHosts);
        }
        let reason = |rule: &DistinctProperty, text: String| {
            Some(Reason::DistinctProperty { target: rule.text.as_str().into(), text })
        };
        let wrong = self.properties.iter().find_map(|(rule, _)| Some((rule, rule.problem.clone()?)));
        if let Some((rule, problem)) = wrong {
            return reason(rule, problem);
        }
        self.properties.iter().find_map(|(rule, property)| {
            let value = property.by_row[row];
            if value == NO_VALUE {
                return reason(rule, format!("missing property {:?}", rule.text));
            }
            let count = property.count(value);
            let full = u64::from(count) >= rule.limit;
            let text = || {
                format!("distinct_property: {}={} used by {count} allocs", rule.text, property.name(value))
            };
            if full { reason(rule, text()) } else { None }
        })
    }

    /// Returns the rows that a `distinct_property` keeps the group off; some of them several times.
    pub(crate) fn rows_beyond_limits(&self) -> impl Iterator<Item = usize> {
        self.properties.iter().flat_map(|(rule, property)| {
            let is_closed = move |value: u32| {
                rule.problem.is_some() || value == NO_VALUE || u64::from(property.count(value)) >= rule.limit
            };
            let rows = property.by_row.iter().enumerate();
            rows.filter_map(move |(row, value)| is_closed(*value).then_some(row))
        })
    }

    /// The rows that share a limited value with this one, when its limit is near.
    pub(crate) fn sharing(&self, row: usize) -> Vec<usize> {
        let mut rows = Vec::new();
        for (rule, property) in &self.properties {
            let value = property.by_row[row];
            if u64::from(property.count(value)) + 1 < rule.limit {
                continue;
            }
            let same = property.by_row.iter().enumerate().filter(|entry| *entry.1 == value && entry.0 != row);
            rows.extend(same.map(|entry| entry.0));
        }
        rows
    }
}

/// Counts one in or out; tells whether it is the first.
fn shift(count: &mut u32, kind: ChangeKind) -> bool {
    match kind {
        ChangeKind::Added => *count += 1,
        ChangeKind::Removed => *count = count.saturating_sub(1),
    }
    kind == ChangeKind::Added && *count == 1
}

/// The value of the node that a change is about.
fn value_on(property: &mut Property, row: Option<usize>, change: &Change, snapshot: &State) -> u32 {
    match row {
        Some(row) => property.by_row[row],
        None => snapshot.node(change.node).map_or(NO_VALUE, |node| property.value_of(node)),
    }
}

fn shift_property(property: &mut Property, row: Option<usize>, change: &Change, snapshot: &State) {
    let value = value_on(property, row, change, snapshot);
    match change.kind {
        ChangeKind::Added => property.add(value),
        ChangeKind::Removed => property.remove(value),
    }
}
