//! The scan of one chunk's cohorts: plain quantities by vector, then cores and devices for the cohorts where they matter.
//!
//! It only reads, so chunks can be scanned in parallel.

use std::collections::BTreeMap;
use std::hint::black_box;

use smallvec::SmallVec;
use state::columns::FreeGroup;

use super::cohorts::{Cohorts, Common, Member};
use super::group_pass::{Exclusive, GroupPass};
use super::picks::{DevicePicker, predict_cores};
use super::roster::Prediction;
use super::shortage::{ByShortage, Shortage};
use crate::candidate_set::amounts;
use crate::cluster::Cluster;
use crate::rank::{Algorithm, Bounds, DeviceTerms, Scan, Vacancy, mean};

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
    /// Rows that spreads cannot rank with their cohort, because their devices add a term.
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
    /// A buffer for the cohorts of a chunk that need a prediction.
    pending: Vec<usize>,
    /// A buffer for the devices that a placement would leave.
    remaining: Vec<FreeGroup>,
    pub(super) findings: Findings,
}

impl<'a> ChunkScanner<'a> {
    /// Prepares for chunks with so many `places` in their columns.
    pub(super) fn new(
        pass: &'a GroupPass,
        cluster: &'a Cluster<'a>,
        picker: &'a DevicePicker,
        places: usize,
    ) -> Self {
        let findings = Findings {
            bounds: Vec::with_capacity(places),
            shortages: vec![None; places],
            exhausted: vec![ByShortage::default(); cluster.candidate_set().classes.len()],
            ..Findings::default()
        };
        Self {
            pass,
            cluster,
            picker,
            cache: Vec::new(),
            cores: BTreeMap::new(),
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
        if closed == cohorts.places() - cohorts.len() && !picks && smallest_share.is_none() {
            return;
        }

        let (smallest_share, defers) = (smallest_share.unwrap_or(u64::MAX), self.pass.defers_idle_devices);
        let mut pending = std::mem::take(&mut self.pending);
        for (cohort, &hardware) in cohorts.hardware().iter().enumerate() {
            let place = start + cohort;
            if picks {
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
        self.remaining.resize_with(before.len(), FreeGroup::default);
        for (copy, group) in self.remaining.iter_mut().zip(before) {
            // `clone` would copy the remainders one by one.
            *copy = FreeGroup { remainders: SmallVec::from_slice(&group.remainders), ..*group };
        }
        let picked = picker
            .take(&mut self.remaining, &cluster.candidate_set().device_models)
            .ok_or(Shortage::Devices)?;

        let mut cores_mhz = 0;
        if pass.ask.cores > 0 {
            let held = || cluster.snapshot().columns().held(cluster.id(row));
            let predict = || predict_cores(cluster.node(row), held(), pass.ask.cores);
            cores_mhz =
                self.cores.entry(common.hardware.hash).or_insert_with(predict).ok_or(Shortage::Cores)?;
        }
        self.check_room(common, cores_mhz)?;

        let capacity = amounts(&common.has);
        let before = Vacancy { room: capacity.minus(amounts(&common.used)), devices: before };
        let after =
            Vacancy { room: before.room.minus(pass.amounts_with_cores(cores_mhz)), devices: &self.remaining };
        let loss = pass.mix.as_ref().and_then(|mix| mix.loss(capacity, before, after));
        Ok(Prediction { cores_mhz, devices: DeviceTerms::new(picked, loss) })
    }

    #[inline]
    fn check_room(&self, common: &Common, cores_mhz: u64) -> Result<(), Shortage> {
        let missing = common.missing(self.pass.amounts_with_cores(cores_mhz));
        let shortages =
            [Shortage::MaxAllocs, Shortage::Cpu, Shortage::Memory, Shortage::Disk, Shortage::Bandwidth];
        missing.iter().position(|amount| *amount > 0).map_or(Ok(()), |first| Err(shortages[first]))
    }
}
