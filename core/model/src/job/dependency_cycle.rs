//! Cycle detection among `depends_on` blocks, by an iterative depth-first search.
//!
//! The vertices are groups, so two jobs may wait for each other as long as no group waits for itself.
//! Limits: visits each group that can be reached once.

use std::collections::BTreeSet;

use crate::Job;

/// Groups that wait for each other.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("depends_on forms a cycle: {}", .path.join(" -> "))]
pub struct DependencyCycleError {
    /// Begins and ends with the same entry.
    path: Vec<String>,
}

/// A group, or a whole job, which leads to each of its groups.
#[derive(Clone, Copy)]
struct Vertex<'a> {
    job: &'a Job,
    group: Option<&'a str>,
}

impl Job {
    /// Checks that none of its groups leads to a cycle. `other_job` looks up the other jobs of its namespace.
    ///
    /// # Errors
    /// The first cycle found.
    pub fn check_dependency_cycles<'a>(
        &'a self,
        other_job: impl Fn(&str) -> Option<&'a Job>,
    ) -> Result<(), DependencyCycleError> {
        let find_job = |id: &str| if id == self.id { Some(self) } else { other_job(id) };
        let root = Vertex { job: self, group: None };
        let mut stack = vec![(root, root.successors(&find_job))];
        let mut entered = BTreeSet::from([root.key()]);
        let mut finished = BTreeSet::new();

        while let Some((vertex, successors)) = stack.last_mut() {
            let Some(next) = successors.next() else {
                finished.insert(vertex.key());
                stack.pop();
                continue;
            };

            if entered.insert(next.key()) {
                stack.push((next, next.successors(&find_job)));
            } else if !finished.contains(&next.key()) {
                let path = stack.iter().map(|(vertex, _)| *vertex);
                return Err(cycle_error(path.skip_while(|vertex| vertex.key() != next.key()).collect()));
            }
        }
        Ok(())
    }
}

impl<'a> Vertex<'a> {
    fn key(self) -> (&'a str, Option<&'a str>) {
        (&self.job.id, self.group)
    }

    fn successors(self, find_job: &dyn Fn(&str) -> Option<&'a Job>) -> std::vec::IntoIter<Self> {
        let job = self.job;
        let successors: Vec<Self> = match self.group {
            None => job.task_groups.iter().map(|group| Self { job, group: Some(&group.name) }).collect(),
            Some(group) => job
                .dependencies_of(group)
                .filter_map(|dependency| {
                    Some(Self { job: find_job(dependency.job_id(job))?, group: dependency.group_name() })
                })
                .collect(),
        };
        successors.into_iter()
    }
}

/// Names each group of a cycle as briefly as is unambiguous.
fn cycle_error(cycle: Vec<Vertex<'_>>) -> DependencyCycleError {
    let is_within_job = cycle.iter().all(|vertex| vertex.job.id == cycle[0].job.id && vertex.group.is_some());
    let label = |Vertex { job, group }: Vertex<'_>| {
        let group = group?;
        Some(match job.task_groups.len() {
            _ if is_within_job => group.to_owned(),
            1 => job.id.clone(),
            _ => format!("{}.{group}", job.id),
        })
    };

    let mut path: Vec<String> = cycle.into_iter().filter_map(label).collect();
    path.extend(path.first().cloned());
    DependencyCycleError { path }
}
