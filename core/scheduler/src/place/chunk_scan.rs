//! The scan of one chunk's cohorts: plain quantities by vector, then cores and devices for the cohorts where they matter.
//!
//! It only reads, so chunks can be scanned in parallel.

use std::collections::BTreeMap;
use std::hint::black_box;

use smallvec::SmallVec;
use state::columns::FreeGroup;

use super::cohorts::{Cohorts, Common, Member};
use super::group_pass::{Exclusive, GroupPass};
use super::picks::{DevicePicker, Sample, predict_cores};
use super::roster::Prediction;
use super::shortage::{ByShortage, Shortage};
use super::static_ports::PortUse;
use crate::candidate_set::amounts;
use crate::cluster::Cluster;
use crate::rank::{Algorithm, Bounds, DeviceAffinity, DeviceTerms, Scan, Vacancy, mean};

/// Entries of the cache of predictions. The same cohorts recur in every chunk, above all those of idle nodes.
const CACHE_SIZE: usize = 128;

/// The results of scanning a run of chunks. Cohorts go by their numbers, in rising order.
#[derive(Debug, Default)]
pub(super) struct Findings {
    pub(super) bounds: Vec<f32>,
    pub(super) shortages: Vec<Option<Shortage>>,
    /// The number of rows without room, by node class.
    pub(super) exhausted: Vec<ByShortage<i32>>,
    pub(super) predictions: Vec<(usize, Prediction)>,
    /// Rows whose ports need a closer look, or that spreads cannot rank with their cohort because their devices add a term.
    pub(super) singles: Vec<usize>,
}

impl Findings {
    /// Appends the findings of the next run.
    pub(super) fn followed_by(mut self, next: Self) -> Self {
        self.bounds.extend(next.bounds);
        self.shortages.extend(next.shortages);
        for (sum, rows) in self.exhausted.iter_mut().flatten().zip(next.exhausted.as_flattened()) {
            *sum += rows;
        }
        self.predictions.extend(next.predictions);
        self.singles.extend(next.singles);
        self
    }

    #[inline]
    fn close(&mut self, place: usize, members: &[Member], shortage: Shortage) {
        self.bounds[place] = f32::NEG_INFINITY;
        self.shortages[place] = Some(shortage);
        match &mut self.exhausted[..] {
            [only_class] => only_class[shortage as usize] += i32::try_from(members.len()).unwrap_or(i32::MAX),
            by_class => {
                members.iter().for_each(|member| by_class[member.class as usize][shortage as usize] += 1)
            }
        }
    }
}

/// Scans a run of neighbouring chunks.
pub(super) struct ChunkScanner<'a> {
    pass: &'a GroupPass,
    cluster: &'a Cluster<'a>,
    picker: &'a DevicePicker,
    /// Recent cohorts with the positions of their predictions. Empty until the first one.
    cache: Vec<Option<(Common, usize)>>,
    /// The MHz of the cores that would be picked, by the hash of a node's hardware.
    cores: BTreeMap<u64, Option<u64>>,
    /// The picks of a group that needs samples, by the same hash.
    samples: BTreeMap<u64, Result<Sample, Shortage>>,
    /// A buffer for the cohorts of a chunk that need a prediction.
    pending: Vec<usize>,
    /// A buffer for the devices that a placement would leave.
    remaining: Vec<FreeGroup>,
    pub(super) findings: Findings,
}

impl<'a> ChunkScanner<'a> {
    /// Prepares for chunks with so many `places` in their columns.
    pub(super) fn new(pass: &'a GroupPass, cluster: &'a Cluster<'a>, places: usize) -> Self {
        let findings = Findings {
            bounds: Vec::with_capacity(places),
            shortages: vec![None; places],
            exhausted: vec![ByShortage::default(); cluster.candidate_set().classes.len()],
            ..Findings::default()
        };
        Self {
            pass,
            cluster,
            picker: &pass.feasible.picker,
            cache: Vec::new(),
            cores: BTreeMap::new(),
            samples: BTreeMap::new(),
            pending: Vec::new(),
            remaining: Vec::new(),
            findings,
        }
    }

    /// Scans the next chunk, whose first cohort has the number `first`.
    pub(super) fn scan(&mut self, scan: &Scan, cohorts: &Cohorts, first: usize) {
        let start = self.findings.bounds.len();
        self.findings.bounds.resize(start + cohorts.places(), 0.0);
        let closed = scan.run(cohorts.columns(), &mut self.findings.bounds[start..]);

        let picks = self.pass.exclusive == Exclusive::Scored;
        let smallest_share = self.pass.mix.as_ref().map(|mix| mix.smallest_share().millionths());
        let is_plain = !picks && smallest_share.is_none() && self.pass.feasible.static_ports.is_none();
        if is_plain && closed == cohorts.places() - cohorts.len() {
            return;
        }

        let (smallest_share, defers) = (smallest_share.unwrap_or(u64::MAX), self.pass.defers_idle_devices);
        let mut pending = std::mem::take(&mut self.pending);
        for (cohort, &hardware) in cohorts.hardware().iter().enumerate() {
            let place = start + cohort;
            if hardware.ports == PortUse::Unsure {
                self.findings
                    .singles
                    .extend(cohorts.members(cohort).iter().map(|member| member.row as usize));
            }

            if hardware.ports == PortUse::Taken {
                self.findings.close(place, cohorts.members(cohort), Shortage::Port);
            } else if picks {
                match self.picker.shortfall(hardware) {
                    0 => pending.push(cohort),
                    _ => self.findings.close(place, cohorts.members(cohort), Shortage::Devices),
                }
            } else if self.findings.bounds[place] == f32::NEG_INFINITY {
                if let Err(shortage) = self.check_room(&cohorts.common(cohort), 0) {
                    self.findings.close(place, cohorts.members(cohort), shortage);
                }
            } else if defers && hardware.whole_devices > 0 {
                self.findings.bounds[place] = f32::NEG_INFINITY;
            } else if u64::from(hardware.largest_share) >= smallest_share {
                pending.push(cohort);
            }
        }

        // In a short loop the cache misses overlap.
        for &cohort in pending.iter().filter(|&&cohort| cohorts.hardware()[cohort].largest_share > 0) {
            let devices = self.cluster.committed_devices(cohorts.members(cohort)[0].row as usize);
            black_box(
                devices
                    .map(|devices| (devices.groups[0].whole, devices.groups[0].remainders.first().copied())),
            );
        }

        for cohort in pending.drain(..) {
            let place = start + cohort;
            match self.score(cohorts, cohort, first + cohort, self.findings.bounds[place]) {
                Ok(bound) => self.findings.bounds[place] = bound,
                Err(shortage) => self.findings.close(place, cohorts.members(cohort), shortage),
            }
        }
        self.pending = pending;
    }

    /// Records the prediction for a cohort and returns its corrected bound.
    fn score(
        &mut self,
        cohorts: &Cohorts,
        cohort: usize,
        number: usize,
        bound: f32,
    ) -> Result<f32, Shortage> {
        let (common, members) = (cohorts.common(cohort), cohorts.members(cohort));
        let row = members[0].row as usize;

        if self.cache.is_empty() {
            self.cache.resize(CACHE_SIZE, None);
            self.findings.predictions.reserve(2 * CACHE_SIZE);
        }
        let entry = common.bucket(0, CACHE_SIZE);
        let prediction = match self.cache[entry].as_ref().filter(|(cached, _)| *cached == common) {
            Some((_, position)) => self.findings.predictions[*position].1,
            None => self.predict(&common, row)?,
        };
        self.cache[entry] = Some((common, self.findings.predictions.len()));
        self.findings.predictions.push((number, prediction));

        let adds_term = prediction.devices.affinity.is_some();
        if self.pass.algorithm != Algorithm::Pack && prediction.cores_mhz == 0 && !adds_term {
            return Ok(bound);
        }

        let (sum, terms) = self.pass.scorer().sum(self.pass.cohort_inputs(&common, row, prediction), false);
        if self.pass.counted.spreads.is_empty() {
            return Ok(Bounds::rounded(mean(sum, terms)));
        }
        if adds_term {
            self.findings.singles.extend(members.iter().map(|member| member.row as usize));
        }
        Ok(Bounds::rounded(sum))
    }

    fn predict(&mut self, common: &Common, row: usize) -> Result<Prediction, Shortage> {
        let Self { pass, cluster, picker, .. } = *self;
        let devices = if common.hardware.largest_share > 0 { cluster.committed_devices(row) } else { None };
        let before = devices.map_or(&[][..], |devices| &devices.groups);
        let (cores_mhz, picked) = if picker.needs_sample {
            self.pick_on_sample(common, row)?
        } else {
            self.pick_by_counts(common, row, before)?
        };
        self.check_room(common, cores_mhz)?;

        let capacity = amounts(&common.has);
        let before = Vacancy { room: capacity.minus(amounts(&common.used)), devices: before };
        let after =
            Vacancy { room: before.room.minus(pass.amounts_with_cores(cores_mhz)), devices: &self.remaining };
        let loss = pass.mix.as_ref().and_then(|mix| mix.loss(capacity, before, after));
        Ok(Prediction { cores_mhz, devices: DeviceTerms::new(picked, loss) })
    }

    /// Returns the MHz of the cores and the affinity of the devices that would be picked, and leaves the rest in `remaining`.
    fn pick_by_counts(
        &mut self,
        common: &Common,
        row: usize,
        before: &[FreeGroup],
    ) -> Result<(u64, DeviceAffinity), Shortage> {
        let Self { pass, cluster, picker, .. } = *self;
        copy_groups(before, &mut self.remaining);
        let models = &cluster.candidate_set().device_models;
        let picked = picker.take(&mut self.remaining, models).ok_or(Shortage::Devices)?;
        if pass.ask.cores == 0 {
            return Ok((0, picked));
        }

        let held = || cluster.snapshot().columns().held(cluster.id(row));
        let predict = || predict_cores(cluster.node(row), held(), pass.ask.cores);
        let cores_mhz =
            self.cores.entry(common.hardware.hash).or_insert_with(predict).ok_or(Shortage::Cores)?;
        Ok((cores_mhz, picked))
    }

    /// Like [`Self::pick_by_counts`], for requests that counts do not decide.
    fn pick_on_sample(&mut self, common: &Common, row: usize) -> Result<(u64, DeviceAffinity), Shortage> {
        let Self { pass, cluster, .. } = *self;
        let sample = self.samples.entry(common.hardware.hash).or_insert_with(|| {
            let held = cluster.snapshot().columns().held(cluster.id(row));
            let devices = cluster.committed_devices(row).filter(|_| common.hardware.largest_share > 0);
            Sample::of(cluster.node(row), devices, held, pass.task_group())
        });
        let sample = sample.as_ref().map_err(|shortage| *shortage)?;
        copy_groups(&sample.remaining, &mut self.remaining);
        Ok((sample.cores_mhz, sample.affinity))
    }

    #[inline]
    fn check_room(&self, common: &Common, cores_mhz: u64) -> Result<(), Shortage> {
        let missing = common.missing(self.pass.amounts_with_cores(cores_mhz));
        let shortages =
            [Shortage::MaxAllocs, Shortage::Cpu, Shortage::Memory, Shortage::Disk, Shortage::Bandwidth];
        missing.iter().position(|amount| *amount > 0).map_or(Ok(()), |first| Err(shortages[first]))
    }
}

#[inline]
fn copy_groups(groups: &[FreeGroup], copies: &mut Vec<FreeGroup>) {
    copies.resize_with(groups.len(), FreeGroup::default);
    for (copy, group) in copies.iter_mut().zip(groups) {
        // `clone` would copy the remainders one by one.
        *copy = FreeGroup { remainders: SmallVec::from(group.remainders.as_slice()), ..*group };
    }
}
