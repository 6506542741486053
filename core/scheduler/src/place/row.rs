//! One row: whether it may take an allocation of the group, and what would be in use then. `rank/score.rs` scores that.

use model::{AllocId, Node};
use smallvec::SmallVec;

use super::cohorts::{Cohorts, Common};
use super::group_pass::{Exclusive, GroupPass};
use super::ranking::RowScore;
use super::request::Request;
use super::roster::Prediction;
use super::tally::Verdict;
use crate::assign::Picked;
use crate::candidate_set::{amounts, index};
use crate::cluster::Cluster;
use crate::fits::{Misfit, amounts_fit};
use crate::rank::{Algorithm, DeviceTerms, ScoreInputs, Scorer, Terms, stranded};
use crate::reason::Reason;
use crate::usage::Amounts;

/// A row as it would be after a placement.
#[derive(Debug, Clone)]
pub(crate) struct After {
    pub(crate) used: Amounts,
    pub(crate) picked: Picked,
    pub(crate) devices: DeviceTerms,
}

/// The score that was computed last: rows that are alike often follow each other.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Last(Option<(ScoreInputs, Scored)>);

/// A score without its tie-break.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Scored {
    pub(super) sum: f64,
    terms: u8,
    pub(super) stranded: u8,
}

impl Scored {
    pub(super) const fn with_tie(self, tie: u64) -> RowScore {
        RowScore { sum: self.sum, terms: self.terms, tie }
    }
}

impl GroupPass {
    /// Whether a feasible row may be used, and what it is ranked by then.
    pub(super) fn look(&mut self, cluster: &mut Cluster<'_>, row: usize) -> (Verdict, Option<RowScore>) {
        if let Some(reason) = self.kept_off(cluster, row) {
            return (Verdict::Filtered(self.tally.reason(&reason.to_string())), None);
        }
        let after = if self.has_ports_to_spare(cluster, row) {
            self.after_plain(cluster, row)
        } else {
            self.after(cluster, row, AllocId::NONE)
        };
        match after {
            Ok(after) => {
                let inputs = self.inputs(cluster, row, after.used, after.devices);
                (Verdict::Open, Some(self.row_score(cluster, row, self.score_inputs(inputs))))
            }
            Err(reason) => (Verdict::Exhausted(self.tally.reason(&reason.to_string())), None),
        }
    }

    /// Whether only dynamic ports are to be picked, and a row has enough of them whichever are in use.
    fn has_ports_to_spare(&self, cluster: &mut Cluster<'_>, row: usize) -> bool {
        let wanted = self.dynamic_ports.filter(|_| self.exclusive == Exclusive::Ports);
        wanted.is_some_and(|wanted| {
            let needed = cluster.most_ports_on(row) + wanted;
            cluster.broken(row).is_none() && self.feasible.ports[row] as usize >= needed
        })
    }

    /// The score of every node of a cohort; `number` is its number in the roster.
    pub(super) fn score_cohort(
        &self,
        cohorts: &Cohorts,
        cohort: usize,
        number: usize,
        last: &mut Last,
    ) -> Scored {
        let row = cohorts.members(cohort)[0].row as usize;
        let common = cohorts.common(cohort);
        let is_predicted = self.exclusive == Exclusive::Scored || common.hardware.largest_share > 0;
        let prediction = if is_predicted { self.roster.prediction(number) } else { None };
        self.score_unless_last(self.cohort_inputs(&common, row, prediction.unwrap_or_default()), last)
    }

    /// Returns the inputs of a row's score, from the properties of its cohort.
    #[inline]
    pub(super) fn cohort_inputs(&self, common: &Common, row: usize, prediction: Prediction) -> ScoreInputs {
        ScoreInputs {
            has: amounts(&common.has),
            used: amounts(&common.used).plus(self.amounts_with_cores(prediction.cores_mhz)),
            there: 0,
            affinity: self.feasible.affinity.as_ref().map(|scores| scores[row]),
            devices: prediction.devices,
        }
    }

    fn row_score(&self, cluster: &Cluster<'_>, row: usize, scored: Scored) -> RowScore {
        scored.with_tie(self.ties.of(index(row), cluster.candidate_set().rows[row].mixed, scored.stranded))
    }

    fn inputs(&self, cluster: &Cluster<'_>, row: usize, used: Amounts, devices: DeviceTerms) -> ScoreInputs {
        let affinity = self.feasible.affinity.as_ref().map(|scores| scores[row]);
        ScoreInputs { has: cluster.has(row), used, there: self.counted.of_group(row), affinity, devices }
    }

    fn score_unless_last(&self, inputs: ScoreInputs, last: &mut Last) -> Scored {
        match last.0 {
            Some((known, scored)) if known == inputs => scored,
            Some(_) | None => last.0.insert((inputs, self.score_inputs(inputs))).1,
        }
    }

    fn score_inputs(&self, inputs: ScoreInputs) -> Scored {
        let (sum, terms) = self.scorer().sum(inputs, false);
        Scored { sum, terms, stranded: self.stranded(inputs.has, inputs.used) }
    }

    fn stranded(&self, has: Amounts, used: Amounts) -> u8 {
        if self.algorithm == Algorithm::Pack { stranded(has, used) } else { 0 }
    }

    /// The tie-break of a row that would be used so.
    pub(crate) fn tie(&self, cluster: &Cluster<'_>, row: usize, used: Amounts) -> u64 {
        self.ties.of(
            index(row),
            cluster.candidate_set().rows[row].mixed,
            self.stranded(cluster.has(row), used),
        )
    }

    /// The tie-break of a row on which others are preempted. It follows from the job instead of the evaluation, so that
    /// `job plan` and `whatif` name the same victims as the run after them.
    pub(super) fn preemption_tie(&self, cluster: &Cluster<'_>, row: usize, used: Amounts) -> u64 {
        let mixed = cluster.candidate_set().rows[row].mixed;
        self.ties.for_job(self.job()).of(index(row), mixed, self.stranded(cluster.has(row), used))
    }

    /// Returns the amounts that the group requests where no cores are picked.
    pub(super) fn plain_amounts(&self) -> Amounts {
        self.amounts(self.ask.cpu_mhz)
    }

    /// Returns the amounts that the group requests, given the MHz of the cores that it gets.
    pub(super) fn amounts_with_cores(&self, cores_mhz: u64) -> Amounts {
        self.amounts(self.ask.cpu_mhz.saturating_add(cores_mhz))
    }

    fn amounts(&self, cpu_mhz: u64) -> Amounts {
        Amounts::asked(&self.ask, cpu_mhz)
    }

    /// Checks that a node has a network for the tasks that ask for one of their own.
    fn reach_network(&self, node: &Node) -> Result<(), Reason> {
        let has_one = || node.resources.networks.iter().any(|network| &*network.mode == "host");
        if self.own_networks && !has_one() { Err(Reason::NetworkMissing) } else { Ok(()) }
    }

    /// The row after a placement, where nothing has to be picked.
    fn after_plain(&self, cluster: &Cluster<'_>, row: usize) -> Result<After, Reason> {
        if let Some(misfit) = cluster.broken(row) {
            return Err(misfit.before_the_plan());
        }
        self.reach_network(cluster.node(row))?;
        let used = cluster.used(row).plus(self.plain_amounts());
        let max = cluster.candidate_set().rows[row].max_allocs;
        if max > 0 && cluster.allocs(row) >= max {
            return Err(Misfit::MaxAllocs.into());
        }
        amounts_fit(cluster.has(row), used)?;
        Ok(self.after_picks(cluster, row, used, Picked::default()))
    }

    #[inline]
    fn after_picks(&self, cluster: &Cluster<'_>, row: usize, used: Amounts, picked: Picked) -> After {
        let has_devices = cluster.candidate_set().rows[row].has_devices;
        let loss = if has_devices { self.loss_on(cluster, row, used, &picked) } else { None };
        let devices = DeviceTerms::new(picked.affinity, loss);
        After { used, picked, devices }
    }

    /// The row after a placement of the allocation of that id.
    ///
    /// # Errors
    /// What is missing.
    pub(crate) fn after(&self, cluster: &mut Cluster<'_>, row: usize, id: AllocId) -> Result<After, Reason> {
        if self.exclusive == Exclusive::Nothing {
            return self.after_plain(cluster, row);
        }
        self.reach_network(cluster.node(row))?;
        let picked = cluster.pick(row, self.task_group(), id)?;
        let node = cluster.node(row);
        let (max, exclusive) =
            (cluster.candidate_set().rows[row].max_allocs, picked.assigned.exclusive.as_deref());
        if max > 0 && cluster.allocs(row) >= max {
            return Err(Misfit::MaxAllocs.into());
        }
        let kept = |core: &u16| node.reserved.cores.contains(core);
        if exclusive.is_some_and(|exclusive| exclusive.tasks.iter().any(|task| task.cores.iter().any(kept))) {
            return Err(Misfit::Cores.into());
        }
        if let Some(misfit) = cluster.broken(row) {
            return Err(misfit.before_the_plan());
        }
        let used = cluster.used(row).plus(self.amounts(self.ask.cpu_with_cores(exclusive)));
        amounts_fit(cluster.has(row), used)?;
        Ok(self.after_picks(cluster, row, used, picked))
    }

    /// The row after a placement, as far as its score depends on it.
    ///
    /// # Errors
    /// What is missing.
    pub(super) fn after_scored(
        &self,
        cluster: &mut Cluster<'_>,
        row: usize,
        id: AllocId,
    ) -> Result<After, Reason> {
        match self.exclusive {
            Exclusive::Nothing | Exclusive::Ports => self.after_plain(cluster, row),
            Exclusive::Scored => match self.roster.prediction_for_row(row) {
                Some(Prediction { cores_mhz, devices }) => {
                    let used = cluster.used(row).plus(self.amounts_with_cores(cores_mhz));
                    Ok(After { used, picked: Picked::default(), devices })
                }
                None => self.after(cluster, row, id),
            },
        }
    }

    /// What a row is ranked by if the previous attempt failed on it.
    pub(super) fn penalized_score(&self, cluster: &Cluster<'_>, row: usize, after: &After) -> RowScore {
        let inputs = self.inputs(cluster, row, after.used, after.devices);
        let (sum, terms) = self.scorer().sum(inputs, true);
        RowScore { sum, terms, tie: self.tie(cluster, row, after.used) }
    }

    /// All terms of a row, that of spreads too.
    pub(crate) fn terms(&self, cluster: &Cluster<'_>, row: usize, after: &After, request: &Request) -> Terms {
        let failed_here = request.penalty.contains(&cluster.id(row));
        let inputs = self.inputs(cluster, row, after.used, after.devices);
        self.scorer().terms(inputs, failed_here, self.spread_term(row))
    }

    /// The term of spreads for a row; 0 without spreads.
    fn spread_term(&self, row: usize) -> f64 {
        let spreads = &self.counted.spreads;
        let values: SmallVec<u32, 4> = spreads.terms.iter().map(|term| term.property.by_row[row]).collect();
        spreads.score(&values)
    }

    pub(super) fn scorer(&self) -> Scorer<'_> {
        let count = u32::try_from(self.task_group().count).unwrap_or(0);
        Scorer { algorithm: self.algorithm, ask: &self.ask, count, anti_affinity: self.anti_affinity }
    }
}
