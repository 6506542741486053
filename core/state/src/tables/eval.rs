//! Evaluations.

use std::sync::Arc;

use model::{Eval, EvalId, JobKey};

use crate::sorted_set::SortedSet;
use crate::{State, Table};

impl State {
    /// The evaluation of that id.
    #[must_use]
    pub fn eval(&self, id: EvalId) -> Option<&Arc<Eval>> {
        self.evals.get(&id)
    }

    /// Every evaluation, by id.
    pub fn evals(&self) -> impl Iterator<Item = &Arc<Eval>> {
        self.evals.values()
    }

    /// The evaluations of a job, by id.
    pub fn evals_of_job(&self, key: &JobKey) -> impl Iterator<Item = &Arc<Eval>> {
        let ids = self.job_links.get(key).map(|links| &links.evals);
        ids.into_iter().flat_map(SortedSet::iter).filter_map(|id| self.evals.get(&id))
    }

    /// The evaluations of a job that are not terminal, by id.
    pub fn open_evals_of_job(&self, key: &JobKey) -> impl Iterator<Item = &Arc<Eval>> {
        let ids = self.job_links.get(key).map(|links| &links.open_evals);
        ids.into_iter().flat_map(SortedSet::iter).filter_map(|id| self.evals.get(&id))
    }

    /// Stores an evaluation. Indexes on the record are the caller's.
    pub(crate) fn put_eval(&mut self, eval: Eval) {
        let (id, created, open) = (eval.id, eval.create_index, !eval.status.is_terminal());
        let key = eval.job.clone();
        self.index_hold(&eval);
        let old = self.evals.insert(id, Arc::new(eval));
        self.orders.evals.follow(id, old.map(|old| old.create_index), created);
        let links = self.links_mut(&key);
        links.evals.insert(id);
        if open {
            links.open_evals.insert(id);
        } else {
            links.open_evals.remove(id);
        }
        self.indexes.set(Table::Evals, self.index);
    }

    /// Forgets an evaluation.
    pub(crate) fn remove_eval(&mut self, id: EvalId) -> Option<Arc<Eval>> {
        let removed = self.evals.remove(&id)?;
        self.orders.evals.remove((removed.create_index, id));
        self.holding_evals.remove(&id);
        self.unlink(&removed.job, |links| {
            links.evals.remove(id);
            links.open_evals.remove(id);
        });
        self.indexes.set(Table::Evals, self.index);
        Some(removed)
    }
}
