//! Servers as a client sees them: they take every report and push what a test assigns.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::sync::Arc;
use std::time::Duration;

use client::{
    BoxFuture, Client, DataAnswer, DataPlace, DataRequest, LinkError, Registered, ServerLink, Watched,
};
use futures::{StreamExt as _, stream};
use model::link::{AllocPush, Assignment};
use model::lookup::{Finding, Findings, FoundService, Items, LookUp, Question};
use model::{
    AllocId, AllocUpdate, Assigned, ClientStatus, DesiredStatus, IdentityName, Job, Name, Nanos, Node,
    NodeEvent, Secret, SignedIdentity,
};
use parking_lot::Mutex;
use tokio::io::AsyncWriteExt;
use tokio::net::UnixListener;
use tokio::sync::{mpsc, watch};

/// The interval that the answer to a ping asks for; a registration asks for half of it.
pub(crate) const PING_EVERY: Duration = Duration::from_millis(50);

#[derive(Default)]
pub(crate) struct Servers(Mutex<State>);

#[derive(Default)]
struct State {
    nodes: Vec<Node>,
    updates: BTreeMap<AllocId, AllocUpdate>,
    largest_report: usize,
    assignments: BTreeMap<AllocId, (Assignment, Arc<Job>)>,
    watchers: Vec<mpsc::Sender<Watched>>,
    pings: u32,
    left: Option<Nanos>,
    /// The deadline of the drain that the client has asked for. A registration ends it, as with real servers.
    drain: Option<Nanos>,
    index: u64,
    /// Id of their cluster; empty as from those of the first release.
    cluster: Name,
    down: bool,
    /// Registrations, answered or not.
    attempts: u32,
    /// They take registrations and end every watch, as a leader without a quorum does.
    lacks_quorum: bool,
    /// A registration gets no answer, as over a link that is cut.
    hangs: bool,
    /// The epoch that a registration is said to have missed.
    missed: Option<model::Timestamp>,
    found: watch::Sender<ServiceCatalog>,
    signed: u32,
    signs_nothing: bool,
    /// The client of another node, and how often it was asked for data.
    other: Option<Arc<Client>>,
    asked: u32,
    /// Leaves questions about data open.
    mute: bool,
    /// The fault of the next transfer.
    transfer_fault: Option<TransferFault>,
}

/// The fate of a transfer after its first block.
#[derive(Clone, Copy)]
pub(crate) enum TransferFault {
    Stalls,
    /// As when the sender cannot read a file.
    EndsEarly,
}

/// The services that templates can look up.
#[derive(Clone, Default)]
struct ServiceCatalog {
    index: u64,
    /// Ports of the one service that there is.
    ports: Vec<u16>,
}

impl ServiceCatalog {
    fn answer(&self, question: &Question) -> Finding {
        let service = |port: &u16| FoundService {
            id: port.to_string().into(),
            namespace: "default".into(),
            address: "10.0.0.1".into(),
            port: *port,
            tags: Vec::new(),
            job: "db".into(),
            alloc: AllocId::NONE,
            node: "n".into(),
            datacenter: "dc1".into(),
        };
        match question {
            Question::Services => Finding::Services(vec![("db".into(), Vec::new())]),
            Question::Service(_) => Finding::Service(self.ports.iter().map(service).collect()),
            Question::Variables(prefix) => Finding::Variables(vec![format!("{prefix}/j").into()]),
            Question::VariableOf { namespace, path } => {
                self.answer(&Question::Variable(format!("{namespace}:{path}").into()))
            }
            Question::Variable(path) if &**path == "other" => Finding::Denied,
            Question::Variable(path) => Finding::Variable(
                (&**path == "nomad/jobs/j").then(|| Items([("user".to_owned(), "u".to_owned())].into())),
            ),
        }
    }
}

impl Servers {
    /// Assigns allocations of the first group of a job, in one push.
    pub(crate) fn assign(&self, job: &Arc<Job>, ids: &[AllocId]) {
        self.assign_with(job, ids, &Assigned::default());
    }

    pub(crate) fn assign_with(&self, job: &Arc<Job>, ids: &[AllocId], assigned: &Assigned) {
        self.assign_quietly(job, ids, assigned, AllocId::NONE);
        self.0.lock().push(ids, &[], false);
    }

    fn assign_quietly(&self, job: &Arc<Job>, ids: &[AllocId], assigned: &Assigned, previous: AllocId) {
        let mut state = self.0.lock();
        for (index, id) in (0..).zip(ids) {
            state.index += 1;
            let assignment = Assignment {
                id: *id,
                job: 0,
                group: job.task_groups[0].name.as_str().into(),
                index,
                desired: DesiredStatus::Run,
                assigned: assigned.clone(),
                previous,
                earlier: Vec::new(),
                victims: Vec::new(),
                roster: None,
                deployment: None,
                no_shutdown_delay: false,
                alloc_modify_index: state.index,
                created: model::Timestamp::NEVER,
                waits: false,
                missed: false,
                awaited_for: None,
                isolated: false,
                restart: None,
            };
            state.assignments.insert(*id, (assignment, Arc::clone(job)));
        }
    }

    /// Assigns an allocation that replaces another.
    pub(crate) fn assign_after(&self, job: &Arc<Job>, id: AllocId, previous: AllocId) {
        self.assign_quietly(job, &[id], &Assigned::default(), previous);
        self.0.lock().push(&[id], &[], false);
    }

    /// Assigns an allocation that differs from the usual one.
    pub(crate) fn assign_changed(&self, job: &Arc<Job>, id: AllocId, change: impl FnOnce(&mut Assignment)) {
        self.assign_quietly(job, &[id], &Assigned::default(), AllocId::NONE);
        self.change(id, |assignment, _| change(assignment));
    }

    /// Changes an assignment and pushes it.
    pub(crate) fn change(&self, id: AllocId, change: impl FnOnce(&mut Assignment, &mut Arc<Job>)) {
        let mut state = self.0.lock();
        state.index += 1;
        let index = state.index;
        let (assignment, job) = state.assignments.get_mut(&id).expect("assigned");
        change(assignment, job);
        assignment.alloc_modify_index = index;
        state.push(&[id], &[], false);
    }

    pub(crate) fn stop(&self, id: AllocId) {
        self.change(id, |assignment, _| assignment.desired = DesiredStatus::Stop);
    }

    /// Lets clients have data of another one.
    pub(crate) fn lend(&self, client: &Arc<Client>) {
        self.0.lock().other = Some(Arc::clone(client));
    }

    /// Answers no question about data from now on.
    pub(crate) fn mute(&self) {
        self.0.lock().mute = true;
    }

    pub(crate) fn spoil_next_transfer(&self, fault: TransferFault) {
        self.0.lock().transfer_fault = Some(fault);
    }

    /// Returns the number of requests for data so far.
    pub(crate) fn asked_for_data(&self) -> u32 {
        self.0.lock().asked
    }

    /// Lets templates find a service at these ports.
    pub(crate) fn serve(&self, ports: &[u16]) {
        let state = self.0.lock();
        state.found.send_modify(|found| {
            found.index += 1;
            found.ports = ports.to_vec();
        });
    }

    pub(crate) fn remove(&self, id: AllocId) {
        let mut state = self.0.lock();
        state.assignments.remove(&id);
        state.push(&[], &[id], false);
    }

    /// Forgets every assignment without telling anybody.
    pub(crate) fn forget_all(&self) {
        self.0.lock().assignments.clear();
    }

    /// Restores a snapshot from before the first assignment.
    pub(crate) fn restore_empty(&self) {
        let mut state = self.0.lock();
        state.assignments.clear();
        let push = AllocPush { report: true, ..state.message(&[], &[], true) };
        state.tell(&Watched::Push(push));
    }

    /// Makes them servers of a cluster, for clients that connect from now on.
    pub(crate) fn belong_to(&self, cluster: &str) {
        self.0.lock().cluster = cluster.into();
    }

    /// Ends every connection, and refuses new ones until it is up again.
    pub(crate) fn set_down(&self, down: bool) {
        let mut state = self.0.lock();
        (state.down, state.hangs) = (down, false);
        state.watchers.clear();
    }

    pub(crate) fn tell(&self, watched: &Watched) {
        self.0.lock().tell(watched);
    }

    pub(crate) fn refuse_identities(&self) {
        self.0.lock().signs_nothing = true;
    }

    pub(crate) fn attempts(&self) -> u32 {
        self.0.lock().attempts
    }

    pub(crate) fn hang(&self) {
        self.0.lock().hangs = true;
    }

    pub(crate) fn refuse_as_outdated(&self, missed: Option<model::Timestamp>) {
        self.0.lock().missed = missed;
    }

    pub(crate) fn lose_quorum(&self) {
        let mut state = self.0.lock();
        state.lacks_quorum = true;
        state.watchers.clear();
    }

    /// Takes an allocation for lost or unknown, as servers do while a client is silent.
    pub(crate) fn presume(&self, id: AllocId, status: ClientStatus) {
        self.0.lock().updates.get_mut(&id).expect("reported").status = status;
    }

    pub(crate) fn update_of(&self, id: AllocId) -> Option<AllocUpdate> {
        self.0.lock().updates.get(&id).cloned()
    }

    pub(crate) fn updates(&self) -> Vec<AllocUpdate> {
        self.0.lock().updates.values().cloned().collect()
    }

    /// The most updates that one request has carried.
    pub(crate) fn largest_report(&self) -> usize {
        self.0.lock().largest_report
    }

    pub(crate) fn nodes(&self) -> Vec<Node> {
        self.0.lock().nodes.clone()
    }

    pub(crate) fn pings(&self) -> u32 {
        self.0.lock().pings
    }

    /// Returns the number of identities signed so far.
    pub(crate) fn signed(&self) -> u32 {
        self.0.lock().signed
    }

    pub(crate) fn drain_deadline(&self) -> Option<Nanos> {
        self.0.lock().drain
    }

    pub(crate) fn left(&self) -> Option<Nanos> {
        self.0.lock().left
    }

    fn answer<T: Send + 'static>(
        &self,
        answer: impl FnOnce(&mut State) -> T,
    ) -> BoxFuture<'_, Result<T, LinkError>> {
        let mut state = self.0.lock();
        let answer =
            if state.down { Err(LinkError::Unavailable("down".to_owned())) } else { Ok(answer(&mut state)) };
        Box::pin(std::future::ready(answer))
    }
}

impl State {
    fn push(&mut self, ids: &[AllocId], removed: &[AllocId], complete: bool) {
        let push = self.message(ids, removed, complete);
        self.tell(&Watched::Push(push));
    }

    fn tell(&mut self, watched: &Watched) {
        self.watchers.retain(|watcher| watcher.try_send(watched.clone()).is_ok());
    }

    fn message(&self, ids: &[AllocId], removed: &[AllocId], complete: bool) -> AllocPush {
        let mut push =
            AllocPush { index: self.index, complete, removed: removed.to_vec(), ..AllocPush::default() };
        if complete {
            push.cluster = Name::clone(&self.cluster);
        }
        for id in ids {
            let (assignment, job) = &self.assignments[id];
            let position = push.jobs.iter().position(|known| Arc::ptr_eq(known, job)).unwrap_or_else(|| {
                push.jobs.push(Arc::clone(job));
                push.jobs.len() - 1
            });
            let job = u32::try_from(position).expect("few jobs");
            push.allocs.push(Assignment { job, ..assignment.clone() });
        }
        push
    }
}

impl ServerLink for Servers {
    fn register(&self, node: Node) -> BoxFuture<'_, Result<Registered, LinkError>> {
        self.0.lock().attempts += 1;
        if self.0.lock().hangs {
            return Box::pin(std::future::pending());
        }
        if let Some(missed) = self.0.lock().missed {
            return Box::pin(std::future::ready(Err(LinkError::Outdated(missed))));
        }
        self.answer(|state| {
            state.nodes.push(node);
            state.drain = None;
            Registered { ping_every: PING_EVERY / 2, grace: Duration::from_secs(10) }
        })
    }

    fn ping(&self) -> BoxFuture<'_, Result<Duration, LinkError>> {
        self.answer(|state| {
            state.pings += 1;
            PING_EVERY
        })
    }

    fn update(&self, updates: Vec<AllocUpdate>) -> BoxFuture<'_, Result<(), LinkError>> {
        self.answer(|state| {
            state.largest_report = state.largest_report.max(updates.len());
            state.updates.extend(updates.into_iter().map(|update| (update.id, update)));
        })
    }

    fn events(&self, _: Vec<NodeEvent>) -> BoxFuture<'_, Result<(), LinkError>> {
        self.answer(|_| ())
    }

    fn leaving(&self, back_in: Nanos) -> BoxFuture<'_, Result<(), LinkError>> {
        self.answer(|state| state.left = Some(back_in))
    }

    fn drain(&self, deadline: Nanos, _: bool) -> BoxFuture<'_, Result<(), LinkError>> {
        self.answer(|state| state.drain = Some(deadline))
    }

    fn data(&self, asked: DataRequest) -> BoxFuture<'_, (DataAnswer, DataPlace)> {
        let (other, open) = {
            let mut state = self.0.lock();
            state.asked += 1;
            (state.other.clone(), state.mute)
        };
        Box::pin(async move {
            if open {
                return std::future::pending().await;
            }
            let Some(other) = other else { return (DataAnswer::NodeDown, DataPlace::default()) };
            let Some((mut file, dir)) = other.data(asked.previous).expect("known") else {
                return (DataAnswer::NotYet, DataPlace::default());
            };
            let mut bytes = Vec::new();
            tokio::task::block_in_place(|| file.read_to_end(&mut bytes)).expect("archive");
            let rest = bytes.split_off(512);
            let piece = |bytes: Vec<u8>| stream::iter([std::io::Result::Ok(hyper::body::Bytes::from(bytes))]);
            let fault = self.0.lock().transfer_fault.take();
            let archive = match fault {
                None => piece(bytes).chain(piece(rest)).boxed(),
                Some(TransferFault::Stalls) => piece(bytes).chain(stream::pending()).boxed(),
                Some(TransferFault::EndsEarly) => piece(bytes).boxed(),
            };
            let place = DataPlace { node: Some("other".to_owned()), path: Some(dir.display().to_string()) };
            (DataAnswer::Archive(archive), place)
        })
    }

    fn look_up(&self, asked: LookUp) -> BoxFuture<'_, Result<Findings, LinkError>> {
        let (mut changed, open) = {
            let mut state = self.0.lock();
            state.asked += 1;
            if state.down {
                return Box::pin(std::future::ready(Err(LinkError::Unavailable("down".to_owned()))));
            }
            (state.found.subscribe(), state.mute)
        };
        Box::pin(async move {
            if open {
                return std::future::pending().await;
            }
            let wait = changed.wait_for(|found| found.index > asked.newer_than || asked.newer_than == 0);
            let found = wait.await.expect("servers").clone();
            let answer = |question: &Question| found.answer(question);
            Ok(Findings {
                index: found.index,
                answers: asked.questions.iter().map(answer).collect(),
                revisions: Vec::new(),
            })
        })
    }

    fn identities(
        &self,
        _: AllocId,
        wanted: Vec<IdentityName>,
    ) -> BoxFuture<'_, Result<Vec<SignedIdentity>, LinkError>> {
        if self.0.lock().signs_nothing {
            return Box::pin(std::future::ready(Err(LinkError::Refused("it has ended".to_owned()))));
        }
        self.answer(|state| {
            let sign = |name: IdentityName| {
                state.signed += 1;
                let token = Secret::new(format!("{}-{}", name.identity, state.signed));
                SignedIdentity { name, token, expires: model::Timestamp::NEVER }
            };
            wanted.into_iter().map(sign).collect()
        })
    }

    fn serve_api(&self, listener: UnixListener) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            while let Ok((mut connection, _)) = listener.accept().await {
                connection.write_all(b"the API").await.expect("written");
            }
        })
    }

    fn watch(&self) -> mpsc::Receiver<Watched> {
        let mut state = self.0.lock();
        let (sender, receiver) = mpsc::channel(64);
        if state.lacks_quorum {
            return receiver;
        }
        // As real servers do: of what has ended only the id is told.
        let over = |id: &AllocId| state.updates.get(id).is_some_and(|update| update.status.is_terminal());
        let (ended, wanted): (Vec<AllocId>, Vec<AllocId>) = state.assignments.keys().partition(|id| over(id));
        let mut message = state.message(&wanted, &[], true);
        message.ended = ended;
        sender.try_send(Watched::Push(message)).expect("room");
        state.watchers.push(sender);
        receiver
    }
}
