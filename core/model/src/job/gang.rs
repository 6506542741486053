//! The `gang` block: allocations that are placed, stopped and evicted together.

use crate::document;
use crate::document::key;
use crate::{Job, TaskGroup};

document! {
    /// The rules of a gang.
    Gang / GangDraft {
        /// Smallest number of allocations that the gang may start with; all of them by default.
        min: Option<i64> = "Min" ptr show => key("min"),
        /// Node attribute, such as `${meta.rack}`, that must have the same value for all members.
        same: String = "Same" val show => key("same"),
    }
}

/// A gang with its groups: one group, or all groups of a job.
#[derive(Debug, Clone, Copy)]
pub struct GangGroups<'a> {
    /// The block.
    pub rules: &'a Gang,
    /// The groups, in the order of ranks. Never empty.
    pub groups: &'a [TaskGroup],
    /// The position of the first of them in the job.
    pub first: usize,
}

impl<'a> GangGroups<'a> {
    /// Returns the name that tells it from other gangs of its job.
    #[must_use]
    pub fn name(&self) -> &'a str {
        &self.groups[0].name
    }

    /// Whether a group belongs to it.
    #[must_use]
    pub fn contains(&self, group: &str) -> bool {
        self.groups.iter().any(|own| own.name == group)
    }

    /// Returns the number of members when all are placed.
    #[must_use]
    pub fn size(&self) -> u32 {
        self.groups.iter().map(count_of).fold(0, u32::saturating_add)
    }

    /// Returns the fewest members that it may start with. A gang that was scaled below its `min` needs all.
    #[must_use]
    pub fn min(&self) -> u32 {
        let min = self.rules.min.and_then(|min| u32::try_from(min).ok());
        min.unwrap_or(u32::MAX).min(self.size())
    }

    /// Returns the rank of a member: groups are numbered through in their order.
    #[must_use]
    pub fn rank(&self, group: &str, index: u32) -> u32 {
        let earlier = self.groups.iter().take_while(|own| own.name != group);
        earlier.map(count_of).fold(index, u32::saturating_add)
    }

    /// Returns the position of the group in the job and the index of every member, by rank.
    pub fn members(&self) -> impl Iterator<Item = (usize, u32)> + use<'a> {
        let groups = (self.first..).zip(self.groups);
        groups.flat_map(|(position, group)| (0..count_of(group)).map(move |index| (position, index)))
    }
}

impl Job {
    /// Whether it or one of its groups has a `gang` block.
    #[must_use]
    pub fn has_gangs(&self) -> bool {
        self.task_groups.iter().any(|group| self.is_in_gang(group))
    }

    /// Whether one of its groups belongs to a gang.
    #[must_use]
    pub const fn is_in_gang(&self, group: &TaskGroup) -> bool {
        self.gang.is_some() || group.gang.is_some()
    }

    /// Returns the gang that a group belongs to.
    #[must_use]
    pub fn gang_of(&self, group: &str) -> Option<GangGroups<'_>> {
        let position = self.group_position(group)?;
        let all = self.task_groups.as_slice();
        match &self.gang {
            Some(rules) => Some(GangGroups { rules, groups: all, first: 0 }),
            None => {
                let rules = all[position].gang.as_ref()?;
                Some(GangGroups { rules, groups: &all[position..=position], first: position })
            }
        }
    }
}

fn count_of(group: &TaskGroup) -> u32 {
    u32::try_from(group.count).unwrap_or(0)
}
