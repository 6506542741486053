//! Reading a state.

use std::borrow::Cow;
use std::io::Read;
use std::sync::Arc;

use model::{
    AllocMetric, Deployment, DynamicVolume, Eval, Job, JobKey, JobSubmission, Name, Namespace, Node,
    NodePool, PassMetrics, RootKey, Variable, VolumeClaim,
};

use super::alloc_row::{
    AllocRow, EndRow, JobPlace, JobRecordRow, JobRow, PieceRow, RootRow, ServicesRow, SubmissionRow,
    SummaryRow,
};
use super::frame::{Frame, Kind, read_start};
use super::read_ahead::each_frame;
use crate::apply::Restoring;
use crate::shared_metrics::SharedMetrics;
use crate::store::Indexes;
use crate::tables::{AllocLoader, parent_of};
use crate::{FEATURE_LEVEL, State};

/// An error from reading a state.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The source failed or ended early.
    #[error("cannot read snapshot")]
    Io(#[from] std::io::Error),
    /// It does not begin as snapshots do.
    #[error("this is not a valid snapshot")]
    NoSnapshot,
    /// It holds what only newer versions know.
    #[error(
        "the state was written by a newer version of nomadctl (feature level {found}, this one knows \
         {FEATURE_LEVEL}): use that version"
    )]
    Newer {
        /// The feature level that it needs.
        found: u8,
    },
    /// A frame is of a kind that this version does not know.
    #[error("snapshot has a frame of unknown kind {found}")]
    UnknownKind {
        /// The kind.
        found: u8,
    },
    /// A frame is at the wrong place.
    #[error("frames of the snapshot are out of order")]
    OutOfOrder,
    /// A frame is too large.
    #[error("snapshot frame of {bytes} bytes is too large")]
    FrameTooLarge {
        /// Its size.
        bytes: usize,
    },
    /// Bytes follow the rows of a frame.
    #[error("unexpected bytes follow the rows of a snapshot frame")]
    Trailing,
    /// A row is damaged.
    #[error("cannot decode snapshot")]
    Format(#[from] msgpack::Error),
    /// An allocation refers to something that is not there.
    #[error("allocation {alloc} refers to a {what} that is not in the snapshot")]
    Dangling {
        /// The allocation.
        alloc: model::AllocId,
        /// The object that it refers to.
        what: &'static str,
    },
    /// A job has the groups of a parent that is not there.
    #[error("job {job} refers to a parent that is not in the snapshot")]
    NoParent {
        /// The job.
        job: JobKey,
    },
    /// Services belong to an allocation that is not there.
    #[error("services of allocation {alloc}, which is not in the snapshot")]
    Orphan {
        /// The allocation.
        alloc: model::AllocId,
    },
    /// Rows are missing.
    #[error("snapshot is not complete")]
    Incomplete,
}

impl State {
    /// Reads a state. Everything is read before anything is given out.
    ///
    /// # Errors
    /// [`ReadError`] says what is wrong; nothing is skipped.
    pub fn read_snapshot(input: &mut dyn Read) -> Result<Self, ReadError> {
        let level = read_start(input)?;
        let mut reader = Reader::default();
        reader.state.level = level;
        each_frame(input, |frame| reader.take(frame))?;
        reader.finish()
    }
}

/// A state that is being read, with what later rows refer to by position.
#[derive(Default)]
struct Reader {
    state: State,
    newest: Option<Kind>,
    indexes: Option<Indexes>,
    jobs: Vec<(JobKey, Arc<Job>)>,
    /// Passes, each with the metrics that allocations without scores share.
    passes: Vec<Arc<AllocMetric>>,
    own_scores: SharedMetrics,
    allocs: AllocLoader,
    complete: bool,
}

impl Reader {
    fn take(&mut self, frame: Frame) -> Result<(), ReadError> {
        let turns = [Some(Kind::Passes), Some(Kind::Allocs)];
        let in_turn = turns.contains(&Some(frame.kind)) && turns.contains(&self.newest);
        let first = self.newest.is_none() && frame.kind == Kind::Root;
        if !first && !in_turn && self.newest.is_none_or(|newest| newest > frame.kind) {
            return Err(ReadError::OutOfOrder);
        }
        self.newest = Some(frame.kind);
        if frame.kind > Kind::Allocs {
            self.allocs.flush(&mut self.state, &self.jobs);
        }
        let state = &mut self.state;
        match frame.kind {
            Kind::Root => frame.every(|root| self.indexes = Some(take_root(state, root))),
            Kind::Namespaces => frame.every(|row: Namespace| state.put_namespace(row)),
            Kind::NodePools => frame.every(|row: NodePool| state.put_node_pool(row)),
            Kind::Nodes => frame.every(|row: Node| state.put_node(row)),
            Kind::JobVersions => frame.each(|row| {
                self.jobs.push(take_job(state, row)?);
                Ok(())
            }),
            Kind::Submissions => frame.every(|row: SubmissionRow| {
                state.put_submission(row.key, JobSubmission::clone(&row.submission))
            }),
            Kind::Summaries => {
                frame.every(|row: SummaryRow| state.job_summaries.insert(row.key, row.summary))
            }
            Kind::JobRecords => {
                frame.every(|row: JobRecordRow| state.job_records.insert(row.key, row.record))
            }
            Kind::Evals => frame.every(|row: Eval| state.put_eval(row)),
            Kind::Deployments => frame.every(|row: Deployment| state.put_deployment(row)),
            Kind::Passes => frame.every(|pass: PassMetrics| {
                self.passes.push(Arc::new(AllocMetric { pass: Arc::new(pass), ..AllocMetric::default() }))
            }),
            Kind::Allocs => self.take_allocs(frame),
            Kind::Services => frame.each(|row| take_services(state, row)),
            Kind::Acl => frame.every(|row| state.take_acl_row(row)),
            Kind::Variables => frame.every(|row: Variable| state.put_variable(Arc::new(row))),
            Kind::RootKeys => frame.every(|row: RootKey| state.put_root_key(row)),
            Kind::Volumes => frame.every(|row: DynamicVolume| state.put_volume(row)),
            Kind::VolumeClaims => frame.every(|row: VolumeClaim| state.put_volume_claim(row)),
            Kind::Pieces => frame.every(|row| take_piece(state, row)),
            Kind::End => frame.every(|end| self.complete = self.counts_agree(&end)),
        }
    }

    fn take_allocs(&mut self, frame: Frame) -> Result<(), ReadError> {
        let with_one = frame.ahead::<AllocRow>().iter().filter(|row| row.scores.len() == 1);
        let owns: Vec<_> = with_one.map(|row| (row.pass, &row.scores[0])).collect();
        self.own_scores.prefetch(&owns);
        frame.each(|row| self.take_alloc(row))
    }

    fn take_alloc(&mut self, mut row: AllocRow) -> Result<(), ReadError> {
        let missing = |what| ReadError::Dangling { alloc: row.id, what };
        let position = row.job as usize;
        let job = self.jobs.get(position).map(|(_, job)| Arc::clone(job));
        let job = job.ok_or_else(|| missing("job version"))?;
        let pass = self.passes.get(row.pass as usize).ok_or_else(|| missing("pass"))?;
        let scores = Cow::Owned(std::mem::take(&mut row.scores));
        let mut metrics = self.own_scores.metrics((row.pass, pass), row.node, scores);
        if row.coalesced_failures > 0 {
            Arc::make_mut(&mut metrics).coalesced_failures = row.coalesced_failures;
        }
        let node_name = match (&row.node_name, self.state.node(row.node)) {
            (Some(name), _) => Name::clone(name),
            (None, Some(node)) => Name::clone(&node.name),
            (None, None) => return Err(missing("node")),
        };
        let alloc = row.into_alloc(job, node_name, metrics);
        let state = &mut self.state;
        // An allocation that is there twice stands in the place of another.
        if self.allocs.put(state, &self.jobs, position, alloc) { Ok(()) } else { Err(ReadError::Incomplete) }
    }

    fn counts_agree(&self, end: &EndRow) -> bool {
        let state = &self.state;
        [
            (state.nodes.len(), end.nodes),
            (state.jobs.len(), end.jobs),
            (state.evals.len(), end.evals),
            (state.deployments.len(), end.deployments),
            (state.allocs.len(), end.allocs),
        ]
        .into_iter()
        .all(|(found, written)| found as u64 == written)
    }

    fn finish(mut self) -> Result<State, ReadError> {
        let indexes = self.indexes.ok_or(ReadError::OutOfOrder)?;
        if !self.complete {
            return Err(ReadError::Incomplete);
        }
        self.state.indexes = indexes;
        Ok(self.state)
    }
}

fn take_root(state: &mut State, root: RootRow) -> Indexes {
    state.index = root.index;
    state.base = root.base;
    state.now = root.now;
    state.cluster_id = root.cluster_id;
    state.config = root.config;
    state.restored = root.restored;
    state.autopilot = root.autopilot;
    state.tracked_versions = root.tracked_versions.unwrap_or(model::JobLimits::DEFAULT_TRACKED_VERSIONS);
    state.last_plans = root.last_plans;
    state.rebalance = root.rebalance;
    state.replication_source = root.replication_source;
    state.namespace_uses = root.namespace_uses.into_iter().collect();
    // The tables of a new region are not empty; those of the snapshot are complete.
    state.namespaces.clear();
    state.node_pools.clear();
    root.intentions.into_iter().for_each(|intention| state.put_intention(intention));
    root.quotas.into_iter().for_each(|quota| state.put_quota(Arc::unwrap_or_clone(quota)));
    root.csi_volumes.into_iter().for_each(|volume| state.put_csi_volume(volume));
    root.csi_details.into_iter().for_each(|(key, details)| state.put_csi_details(key, details));
    Indexes::from_all(&root.indexes)
}

fn take_piece(state: &mut State, row: PieceRow) {
    let mut restoring = match state.restoring.take() {
        Some(restoring) => Arc::unwrap_or_clone(restoring),
        None => Restoring { id: row.id, since: row.since, pieces: Vec::new() },
    };
    restoring.pieces.push(row.piece);
    state.restoring = Some(Arc::new(restoring));
}

fn take_services(state: &mut State, row: ServicesRow) -> Result<(), ReadError> {
    let alloc = state.alloc(row.alloc).ok_or(ReadError::Orphan { alloc: row.alloc })?;
    let namespace = Name::from(alloc.job.namespace.as_str());
    state.put_services(&namespace, row.alloc, Arc::unwrap_or_clone(row.services));
    Ok(())
}

fn take_job(state: &mut State, mut row: JobRow) -> Result<(JobKey, Arc<Job>), ReadError> {
    let key = state.key_of(&row.job);
    if row.groups_of_parent {
        let parent = parent_of(&key, &row.job).and_then(|parent| state.job(&parent));
        let parent = parent.ok_or_else(|| ReadError::NoParent { job: key.clone() })?;
        Arc::make_mut(&mut row.job).task_groups = parent.task_groups.clone();
    }
    match row.place {
        JobPlace::Current => state.put_job(Arc::clone(&row.job)),
        JobPlace::Kept => state.put_job_version(key.clone(), Arc::clone(&row.job)),
        JobPlace::Forgotten => {}
    }
    Ok((key, row.job))
}
