//! Placement of an instance on the node that has its data.

use std::sync::Arc;

use model::Job;

use super::placer::{Placed, Placer};
use super::request::Request;
use super::tally::Verdict;

impl Placer<'_> {
    /// Places an allocation on its preferred node if that has room, and nowhere else.
    pub(crate) fn place_at_home(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
    ) -> Option<Placed> {
        let row = self.cluster.row(request.preferred?)?;
        let passes_holds = self.holds.exempt(&job.task_groups[group].name, request.index);
        let mut place = |placer: &mut Self| {
            let is_open = placer.pass(job, group, request.index).0.verdict(row) == Verdict::Open;
            if is_open { placer.try_place(job, group, request) } else { None }
        };
        if passes_holds { self.without_holds(place) } else { place(self) }
    }
}
