//! A server of one: what it is asked to agree on is applied at once.

mod operations;
mod storage;

use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use bytes::Bytes;
use control::event_ring::{EventRing, Missed};
use control::introduction::Expected;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use gossip::{Member, Profile, Status};
use http_api::access::{AclSettings, Identity};
use http_api::authorize::{Caller, Permit};
use http_api::cluster::{AgentInfo, Cluster, Events, LocalClient, ServerInfo};
use http_api::query::Consistency;
use http_api::stats::HostFacts;
use http_api::{
    ApiError, Backend, Contact, Destination, Diagnostics, Position, Rotation, Schedulers, Secrets, Watch,
    access,
};
use keyring::Keyring;
use model::document::GoMap;
use model::{IntroductionRules, JobKind, NodeId, RootKeyId, Sealed, Timestamp, VariableKey};
use parking_lot::Mutex;
use serde_json::json;
use state::apply::KeyringCommand;
use state::watch::WatchKey;
use state::{Applied, Command, Entry, News, Snapshot, State};
use telemetry::journal::JournalQuery;
use telemetry::metrics::{Gauge, Gauges, Registry, Report, Series};
use tokio::sync::watch;

/// The start of the fake's clock, in ns since the epoch.
const START: i64 = 1_795_362_554_000_000_000;
/// Entries for streams that begin before they are opened.
const KEPT_EVENTS: usize = 1_000;

/// A server of one.
pub(super) struct Fake {
    state: watch::Sender<Snapshot>,
    log: Arc<Mutex<EventRing>>,
    history: Mutex<Arc<Vec<history::Record>>>,
    examined: Mutex<u64>,
    ids: Mutex<u128>,
    pub(super) knows_leader: Mutex<bool>,
    acl: AclSettings,
    logins: login::Pending,
    volume_locks: http_api::csi::VolumeLocks,
    job_index: http_api::routes::SharedJobIndex,
    keyring: Keyring,
    /// The directory of the keyring.
    _dir: tempfile::TempDir,
    gossip_keys: Mutex<gossip::Keyring>,
    /// The URI and body of each request to the node.
    node_calls: Mutex<String>,
}

impl Fake {
    pub(super) fn new(acl: AclSettings) -> Fake {
        let dir = tempfile::tempdir().unwrap();
        Fake {
            acl,
            logins: login::Pending::default(),
            volume_locks: http_api::csi::VolumeLocks::default(),
            job_index: http_api::routes::SharedJobIndex::default(),
            keyring: Keyring::open(dir.path()).unwrap(),
            _dir: dir,
            state: watch::Sender::new(Arc::new(State::default())),
            log: Arc::new(Mutex::new(EventRing::new(KEPT_EVENTS))),
            ids: Mutex::new(0),
            knows_leader: Mutex::new(true),
            history: Mutex::default(),
            examined: Mutex::default(),
            gossip_keys: Mutex::default(),
            node_calls: Mutex::default(),
        }
    }

    /// Seals gossip with a key, as `server.encrypt` does.
    pub(super) fn encrypt(&self, key: &str) {
        *self.gossip_keys.lock() = gossip::Keyring::new(key).unwrap();
    }

    /// Returns what the node was asked since the last call.
    pub(super) fn take_node_calls(&self) -> String {
        std::mem::take(&mut self.node_calls.lock())
    }

    /// Returns how many records lists have examined since the last call.
    pub(super) fn take_examined(&self) -> u64 {
        std::mem::take(&mut self.examined.lock())
    }

    /// Takes back everything since a state; the log of events stays.
    pub(super) fn go_back_to(&self, state: &Snapshot) {
        self.state.send_replace(Arc::clone(state));
    }

    /// Something changed of which no event is known: every reader misses it.
    pub(super) fn lose_an_event(&self) {
        let mut state = State::clone(&self.state.borrow());
        state.index += 1;
        let snapshot = Arc::new(state);
        self.log.lock().record(&snapshot, &News { applied: Vec::new(), incomplete: true });
        self.state.send_replace(snapshot);
    }

    /// Applies a command.
    pub(super) fn apply(&self, command: Command) -> Arc<Applied> {
        self.apply_entry(&Entry::new(self.now(), command))
    }

    fn apply_entry(&self, entry: &Entry) -> Arc<Applied> {
        let mut state = State::clone(&self.state.borrow());
        let observation = history::Observation::before(&state, entry);
        let applied = Arc::new(state.apply(state.index + 1, entry));
        let mut history = self.history.lock();
        let history = Arc::make_mut(&mut history);
        // A test may have gone back to an earlier state.
        history.retain(|record| record.position.0 < applied.index);
        history.extend(observation.records(&state, &applied));
        let snapshot = Arc::new(state);
        let news = News { applied: vec![Arc::clone(&applied)], incomplete: false };
        self.log.lock().record(&snapshot, &news);
        self.state.send_replace(snapshot);
        applied
    }
}

impl Watch for Fake {
    type Snapshot = Snapshot;
    type Topic = WatchKey;

    fn snapshot(&self) -> Snapshot {
        self.state.borrow().clone()
    }

    fn floor(&self, snapshot: &Snapshot) -> u64 {
        snapshot.restored
    }

    fn changed<'a>(&'a self, seen: &'a Snapshot, topics: &'a [WatchKey]) -> BoxFuture<'a, ()> {
        let mut newest = self.state.subscribe();
        // Whoever waits for one record is woken by every change of another, which is allowed.
        let newest_of = |state: &Snapshot| {
            let index = |topic: &WatchKey| match topic {
                WatchKey::Table(table) => state.indexes.of(*table),
                _ => state.index,
            };
            topics.iter().map(index).max()
        };
        let seen = newest_of(seen);
        Box::pin(async move {
            newest.wait_for(|state| newest_of(state) > seen).await.unwrap();
        })
    }
}

impl Backend for Fake {
    fn region(&self) -> &str {
        "global"
    }

    fn position(&self) -> Position {
        Position::Leader
    }

    fn find_leader(&self) -> BoxFuture<'_, Result<Option<String>, ApiError>> {
        Box::pin(async { Ok(None) })
    }

    fn contact(&self) -> Contact {
        Contact { known_leader: *self.knows_leader.lock(), last_contact_ms: 0 }
    }

    fn prepare_read(&self, consistency: Consistency) -> BoxFuture<'_, Result<(), ApiError>> {
        let may_read = consistency == Consistency::Stale || *self.knows_leader.lock();
        Box::pin(async move { may_read.then_some(()).ok_or_else(ApiError::no_leader) })
    }

    fn forward(&self, _: Destination, _: Request) -> BoxFuture<'_, Result<Response, ApiError>> {
        Box::pin(async { Err(ApiError::no_region()) })
    }

    fn authenticate<'a>(&'a self, caller: &'a Caller) -> BoxFuture<'a, Result<Arc<dyn Permit>, ApiError>> {
        Box::pin(async { access::authenticate(self, caller) })
    }

    fn revoked<'a>(&'a self, caller: &'a Caller, permit: &'a dyn Permit) -> BoxFuture<'a, ()> {
        Box::pin(access::revoked(self, caller, permit))
    }
}

impl Cluster for Fake {
    fn now(&self) -> Timestamp {
        Timestamp(START + 1_000_000_000 * i64::try_from(self.state.borrow().index).unwrap())
    }

    fn acl(&self) -> &AclSettings {
        &self.acl
    }

    fn history(&self) -> Option<Arc<dyn history::Source>> {
        Some(Arc::<Vec<_>>::clone(&self.history.lock()))
    }

    fn count_examined(&self, records: u32) {
        *self.examined.lock() += u64::from(records);
    }

    fn volume_locks(&self) -> &http_api::csi::VolumeLocks {
        &self.volume_locks
    }

    fn job_index(&self) -> &http_api::routes::SharedJobIndex {
        &self.job_index
    }

    fn logins(&self) -> &login::Pending {
        &self.logins
    }

    /// An identity of this test: `workload.NAMESPACE.JOB`. It ends when that job is stopped.
    fn identify(&self, state: &State, token: &str) -> Option<Identity> {
        let (namespace, job) = token.strip_prefix("workload.")?.split_once('.')?;
        if state.job(&model::JobKey::new(namespace, job)).is_some_and(|job| job.stop) {
            return None;
        }
        let (group, task) = ("g".to_owned(), "t".to_owned());
        let workload = acl::Workload { namespace: namespace.to_owned(), job: job.to_owned(), group, task };
        Some(Identity { workload, ends: None })
    }

    fn random_id(&self) -> u128 {
        let mut ids = self.ids.lock();
        *ids += 1;
        model::EvalId::derive(&[*ids]).0
    }

    fn propose(
        &self,
        origin: Option<state::Origin>,
        command: Command,
    ) -> BoxFuture<'_, Result<Arc<Applied>, ApiError>> {
        Box::pin(async {
            Ok(self.apply_entry(&Entry { now: self.now(), command, origin: origin.map(Box::new) }))
        })
    }

    fn servers(&self) -> Vec<ServerInfo> {
        vec![ServerInfo {
            name: "golden-1".to_owned(),
            id: "2a3f0a1e-0000-4000-8000-000000000001".to_owned(),
            number: 1,
            address: "127.0.0.1:4647".to_owned(),
            http_address: "127.0.0.1:4646".to_owned(),
            leader: true,
            voter: true,
            alive: true,
        }]
    }

    fn members(&self) -> Arc<[Member]> {
        let profile = Profile {
            id: 1,
            version: 1,
            name: "golden-1".into(),
            region: "global".into(),
            datacenter: "dc1".into(),
            address: "127.0.0.1:4647".into(),
            build: "0.0.0".into(),
            expect: 1,
            left: false,
        };
        Arc::from([Member { profile, status: Status::Alive }])
    }

    fn regions(&self) -> Vec<String> {
        vec!["global".to_owned()]
    }

    fn agent(&self) -> AgentInfo {
        AgentInfo {
            name: "golden-1".to_owned(),
            datacenter: "dc1".to_owned(),
            config: json!({ "Region": "global" }).into(),
            stats: json!({ "nomad": { "server": "true" } }),
            version: "0.0.0",
        }
    }

    fn force_gc(&self) -> BoxFuture<'_, Result<(), ApiError>> {
        Box::pin(async { Ok(()) })
    }

    fn to_node(&self, _: NodeId, request: Request) -> BoxFuture<'_, Result<Response, ApiError>> {
        Box::pin(async move {
            let uri = request.uri().clone();
            self.node_calls.lock().push_str(&uri.to_string());
            let action = uri.path().strip_prefix("/v1/client/volume/");
            let action = action.ok_or_else(|| ApiError::not_found("No path to node"))?;

            let body = axum::body::to_bytes(request.into_body(), usize::MAX).await.unwrap();
            let body = std::str::from_utf8(&body).unwrap();
            self.node_calls.lock().push_str(body);
            // Other requests proceed while a node works.
            tokio::task::yield_now().await;
            Ok(Response::new(storage::answer(action, body).to_string().into()))
        })
    }

    fn local_client(&self) -> Option<Arc<dyn LocalClient>> {
        None
    }

    fn follow_events(&self, index: u64) -> (Events, Option<Missed>) {
        let (log, newest) = (Arc::clone(&self.log), self.state.subscribe());
        let (reader, missed) = log.lock().open(index);
        let events = futures::stream::unfold((log, newest), move |(log, mut newest)| async move {
            loop {
                newest.mark_unchanged();
                let next = log.lock().next(reader).transpose();
                if let Some(next) = next {
                    return Some((next, (log, newest)));
                }
                newest.changed().await.unwrap();
            }
        });
        (events.boxed(), missed)
    }
}

impl Secrets for Fake {
    fn seal_items<'a>(
        &'a self,
        key: &'a VariableKey,
        items: &'a GoMap,
    ) -> BoxFuture<'a, Result<Sealed, ApiError>> {
        Box::pin(async move {
            if self.snapshot().active_root_key().is_none() {
                self.rotate_root_key(Rotation::default()).await?;
            }
            let root = self.snapshot().active_root_key().unwrap().id;
            let plain = serde_json::to_vec(items).unwrap();
            Ok(self.keyring.seal(root, &key.to_string(), &plain).unwrap())
        })
    }

    fn unseal_items(&self, key: &VariableKey, sealed: &Sealed) -> Result<GoMap, ApiError> {
        let plain = self.keyring.unseal(&key.to_string(), sealed).unwrap();
        Ok(serde_json::from_slice(&plain).unwrap())
    }

    fn rotate_root_key(&self, how: Rotation) -> BoxFuture<'_, Result<(Arc<Applied>, RootKeyId), ApiError>> {
        let Rotation { publish_time, full } = how;
        let id = RootKeyId(self.random_id());
        let public = self.keyring.make(id).unwrap();
        let command = KeyringCommand::Add { id, public, publish_time, full };
        Box::pin(async move { Ok((self.apply(Command::Keyring(Box::new(command))), id)) })
    }

    fn introduce(&self, expected: Expected) -> BoxFuture<'_, Result<String, ApiError>> {
        Box::pin(async move {
            if self.snapshot().active_root_key().is_none() {
                self.rotate_root_key(Rotation::default()).await?;
            }
            let claims = control::introduction::claims(
                &IntroductionRules::default(),
                "global",
                &expected,
                self.now(),
                7,
            );
            let claims = claims.map_err(|error| ApiError::bad_request(error.to_string()))?;
            Ok(self.keyring.sign(self.snapshot().active_root_key().unwrap().id, &claims).unwrap())
        })
    }

    fn oidc_issuer(&self) -> Option<&str> {
        Some("https://nomad.invalid")
    }
}

impl Diagnostics for Fake {
    fn live_gauges(&self) -> BoxFuture<'_, Vec<Gauge>> {
        Box::pin(async { Vec::new() })
    }

    fn metrics(&self, _: Vec<Gauge>) -> Report {
        let registry = Registry::default();
        registry.count(Series::new("nomad.http.requests").with("method", "GET"), 1.0);
        let mut gauges = Gauges::with_labels(vec![("host", "vm".to_owned())]);
        gauges.add("nomad.client.allocated.cpu", 390.0);
        for job in self.snapshot().jobs() {
            let labels = [("job", job.id.as_str()), ("namespace", job.namespace.as_str())];
            gauges.add_of("nomad.nomad.job_summary.running", &labels, 1.0);
        }
        registry.report(gauges.into_vec())
    }

    fn serves_prometheus(&self) -> bool {
        true
    }

    fn debug_allowed(&self) -> bool {
        !self.acl.enabled
    }

    fn host(&self) -> HostFacts {
        HostFacts { os: "Linux".to_owned(), ..HostFacts::default() }
    }

    fn log_files(&self) -> BoxFuture<'_, std::io::Result<Option<String>>> {
        Box::pin(async { Ok(None) })
    }

    fn journal(
        &self,
        query: JournalQuery,
    ) -> BoxFuture<'_, std::io::Result<BoxStream<'static, std::io::Result<Bytes>>>> {
        let piece = Bytes::from(format!("{query:?}\n"));
        Box::pin(async { Ok(stream::iter([Ok(piece)]).boxed()) })
    }

    fn reload(&self) -> BoxFuture<'_, Result<(), ApiError>> {
        Box::pin(async { Ok(()) })
    }

    fn schedulers(&self) -> Option<Schedulers> {
        let kinds = JobKind::ALL.to_vec();
        Some(Schedulers { count: 2, most: 2, busy: 1, kinds, started: Timestamp(START) })
    }

    fn set_schedulers(&self, _: usize, _: Vec<JobKind>) {}

    fn to_server<'a>(&'a self, _: &'a str, _: Request) -> BoxFuture<'a, Result<Response, ApiError>> {
        Box::pin(async { Err(ApiError::internal("there is one server")) })
    }
}
