//! Running the two pools of a server.
//!
//! Purpose: one task owns both machines and the connections; everything else reaches it through a bounded queue.
//! Limits: [`QUEUE`] messages wait, later datagrams are lost; [`MAX_LINES`] connections of others at a time; a view that
//! is swapped has [`MAX_VIEW`] bytes at most.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::{Mutex, mpsc, oneshot, watch};
use tokio::task::JoinSet;
use wire::frame::Refusal;
use wire::{Endpoint, Region, with_causes};

use crate::keyring::KeyOrder;
use crate::links::{self, Line};
use crate::running::{Input, Pool, Running};
use crate::shared_keys::SharedKeys;
use crate::swap::{GossipResponse, Question, Swap};
use crate::{Identity, IdentityError, MAX_DATAGRAM, Member, Profile, Status, Timing};

/// Messages that wait for the loop.
const QUEUE: usize = 1_024;
/// Connections that others hold open.
const MAX_LINES: usize = 1_024;
/// Longest message on a stream, in bytes.
pub(crate) const MAX_VIEW: usize = 4 << 20;
/// The timeout for another server's answer.
pub(crate) const ANSWER: Duration = Duration::from_secs(5);
/// Time for the last words of a server that leaves.
const GOODBYE: Duration = Duration::from_millis(200);
/// The time a join waits for the other server to be listed.
const LISTED: Duration = Duration::from_secs(1);

/// The gossip configuration of a server.
#[derive(Clone, Debug)]
pub struct GossipConfig {
    /// The profile that it advertises; the version is its start time in ms.
    pub profile: Profile,
    /// Keys beside the certificates; none by default.
    pub keys: SharedKeys,
}

/// An error from joining a server.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub struct JoinError(String);

/// The result of a key operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyReport {
    /// The number of servers on which each key is installed.
    pub keys: BTreeMap<String, usize>,
    /// The errors that servers reported, by server name.
    pub complaints: BTreeMap<String, String>,
    /// Names of the failed servers, which were not asked.
    pub skipped: Vec<String>,
    /// Servers that were asked.
    pub servers: usize,
}

/// The gossip of a server. Clones share it; it ends with [`Gossip::stop`].
#[derive(Clone)]
pub struct Gossip {
    endpoint: Endpoint,
    own: u64,
    inputs: mpsc::Sender<Input>,
    members: watch::Receiver<Arc<[Member]>>,
    keyring: SharedKeys,
    tasks: Arc<Mutex<JoinSet<()>>>,
}

impl Gossip {
    /// Starts with a pool of one; [`Gossip::join`] finds the others.
    ///
    /// # Errors
    /// Region and address are too long for a datagram.
    pub fn start(config: GossipConfig, endpoint: Endpoint) -> Result<Self, IdentityError> {
        let profile = config.profile;
        let this = Identity::new(profile.id, profile.version, &profile.region, &profile.address)?;
        let keyring = config.keys;
        let (inputs, queue) = mpsc::channel(QUEUE);
        let first = Member { profile: profile.clone(), status: Status::Alive };
        let (publish, members) = watch::channel(Arc::from([first]));
        let own = this.id;
        let running = Running::new(
            this,
            &profile,
            (Timing::LAN, Timing::WAN),
            endpoint.clone(),
            keyring.clone(),
            inputs.clone(),
            publish,
        );
        let mut tasks = JoinSet::new();
        tasks.spawn(running.run(queue));
        Ok(Self { endpoint, own, inputs, members, keyring, tasks: Arc::new(Mutex::new(tasks)) })
    }

    /// The servers that are known: those of this region as its own pool sees them, all others as the wide pool does.
    #[must_use]
    pub fn members(&self) -> Arc<[Member]> {
        self.members.borrow().clone()
    }

    /// Follows the servers that are known.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<Arc<[Member]>> {
        self.members.clone()
    }

    /// Serves a connection that another server opened.
    pub async fn accept(&self, line: Line) {
        let mut tasks = self.tasks.lock().await;
        while tasks.try_join_next().is_some() {}
        if tasks.len() >= MAX_LINES {
            tracing::warn!(from = %line.remote_address(), "too many connections for gossip: this one is closed");
            return;
        }
        tasks.spawn(listen(line.clone(), self.inputs.clone(), self.keyring.clone()));
        let (inputs, keys, region) =
            (self.inputs.clone(), self.keyring.clone(), line.peer().region.as_str().to_owned());
        tasks.spawn(wire::frame::serve_bytes(line, MAX_VIEW, move |sealed| {
            let (inputs, keys, region) = (inputs.clone(), keys.clone(), region.clone());
            async move { answer(&inputs, &keys, &region, &sealed).await }
        }));
    }

    /// Joins the pools of the server at an address, whatever its region, and returns who it is.
    ///
    /// # Errors
    /// Nobody answers there, or it is no server of ours.
    pub async fn join(&self, address: &str) -> Result<Identity, JoinError> {
        let line = self.dial(address).await?;
        let region = line.peer().region.clone();
        let (mine, ours) = oneshot::channel();
        self.tell(Input::Look { region: region.as_str().to_owned(), answer: mine }).await;
        let ours = ours.await.map_err(|_| JoinError("this server stops".to_owned()))?;
        let asked = ask(&line, &self.keyring, &Question::Swap(Box::new(ours))).await.map_err(JoinError)?;
        let GossipResponse::Swap(theirs) = asked else {
            return Err(JoinError("it gave an unexpected answer".to_owned()));
        };
        let this = theirs.wan.this.clone();
        self.tell(Input::Told { region: region.as_str().to_owned(), swap: *theirs, answer: None }).await;
        // Whoever asks for the members next finds it among them; one whose view is refused never gets there.
        let is_listed = |members: &Arc<[Member]>| members.iter().any(|one| one.profile.id == this.id);
        let _ = tokio::time::timeout(LISTED, self.watch().wait_for(is_listed)).await;
        Ok(this)
    }

    /// Finds out the region of the server at an address.
    ///
    /// # Errors
    /// Nobody answers there, or it is no server of ours.
    pub async fn region_of(&self, address: &str) -> Result<Region, JoinError> {
        Ok(self.dial(address).await?.peer().region.clone())
    }

    async fn dial(&self, address: &str) -> Result<Line, JoinError> {
        let address = wire::resolve(address).await.map_err(|error| JoinError(with_causes(&error)))?;
        self.endpoint.dial_server(address).await.map_err(|error| JoinError(with_causes(&error)))
    }

    /// Says that a server will not come back. False when nobody knows it.
    pub async fn force_leave(&self, id: u64) -> bool {
        let known = self.members().iter().any(|member| member.profile.id == id);
        if known {
            self.tell(Input::ForceLeave(id)).await;
        }
        known
    }

    /// Has everybody forget a server that is gone. False when nobody knows it.
    pub async fn forget(&self, id: u64) -> bool {
        let known = self.members().iter().any(|member| member.profile.id == id);
        if known {
            self.tell(Input::Forget(id)).await;
        }
        known
    }

    /// Has every server that answers carry out an order about its keys.
    pub async fn keys(&self, order: KeyOrder) -> KeyReport {
        let mut asking = JoinSet::new();
        let mut report = KeyReport::default();
        for member in self.members().iter().filter(|member| member.status != Status::Left) {
            let name = format!("{}.{}", member.profile.name, member.profile.region);
            if member.status == Status::Failed {
                report.skipped.push(name);
                continue;
            }
            let (profile, order) = (member.profile.clone(), order.clone());
            let (endpoint, keys, own) = (self.endpoint.clone(), self.keyring.clone(), self.own);
            asking.spawn(async move {
                if profile.id == own {
                    return (name, keys.obey(&order));
                }
                let done = async {
                    let to = Identity::new(profile.id, 0, &profile.region, &profile.address);
                    let line = links::dial(&endpoint, &to.map_err(|error| error.to_string())?).await?;
                    match ask(&line, &keys, &Question::Keys(order)).await? {
                        GossipResponse::Keys(answer) => answer,
                        GossipResponse::Swap(_) => Err("it gave an unexpected answer".to_owned()),
                    }
                };
                (name, done.await)
            });
        }
        while let Some(Ok((name, answer))) = asking.join_next().await {
            report.servers += 1;
            match answer {
                Ok(keys) => keys.into_iter().for_each(|key| *report.keys.entry(key).or_default() += 1),
                Err(complaint) => drop(report.complaints.insert(name, complaint)),
            }
        }
        report
    }

    /// Tells the others that this server leaves for good.
    pub async fn leave(&self) {
        self.tell(Input::Leave).await;
        tokio::time::sleep(GOODBYE).await;
    }

    /// Stops without a word.
    pub async fn stop(&self) {
        self.tasks.lock().await.shutdown().await;
    }

    async fn tell(&self, input: Input) {
        // The loop ends with the server; nobody listens then.
        let _ = self.inputs.send(input).await;
    }
}

/// Hands datagrams over until the connection ends.
async fn listen(line: Line, inputs: mpsc::Sender<Input>, keys: SharedKeys) {
    let region: Arc<str> = line.peer().region.as_str().into();
    while let Ok(datagram) = line.read_datagram().await {
        let opened = keys.open(&datagram).filter(|_| datagram.len() <= MAX_DATAGRAM);
        let parts = opened.as_deref().and_then(|opened| opened.split_first());
        let Some((pool, message)) = parts.and_then(|(tag, rest)| Some((Pool::from_tag(*tag)?, rest))) else {
            tracing::debug!(peer = ?line, "a datagram that nobody here understands");
            continue;
        };
        let message = Bytes::copy_from_slice(message);
        // A full queue loses it, as a network would.
        let _ = inputs.try_send(Input::Datagram { pool, region: region.clone(), message });
    }
}

/// Answers what another server asks on a stream.
async fn answer(
    inputs: &mpsc::Sender<Input>,
    keys: &SharedKeys,
    region: &str,
    sealed: &[u8],
) -> Result<Vec<u8>, Refusal> {
    let refused = |text: &str| Refusal::new(400, text);
    let opened = keys.open(sealed).ok_or_else(|| refused("the gossip keys differ (server.encrypt)"))?;
    let question: Question = postcard::from_bytes(&opened).map_err(|_| refused("no question"))?;
    let answer = match question {
        Question::Keys(order) => GossipResponse::Keys(keys.obey(&order)),
        Question::Swap(swap) => {
            let (answer, ours) = oneshot::channel();
            let told = Input::Told { region: region.to_owned(), swap: *swap, answer: Some(answer) };
            inputs.send(told).await.map_err(|_| Refusal::new(503, "this server stops"))?;
            GossipResponse::Swap(Box::new(ours.await.map_err(|_| refused("the view is not its sender's"))?))
        }
    };
    let encoded = postcard::to_stdvec(&answer).map_err(|error| Refusal::new(500, error.to_string()))?;
    Ok(keys.seal(&encoded))
}

/// Asks another server something on a stream.
pub(crate) async fn ask(
    line: &Line,
    keys: &SharedKeys,
    question: &Question,
) -> Result<GossipResponse, String> {
    let encoded = postcard::to_stdvec(question).map_err(|error| error.to_string())?;
    let sealed = keys.seal(&encoded);
    let call = wire::frame::call_bytes(line, &sealed, MAX_VIEW);
    let answer = tokio::time::timeout(ANSWER, call).await;
    let answer = answer.map_err(|_| format!("no answer within {ANSWER:?}"))?;
    let answer = answer.map_err(|error| with_causes(&error))?;
    let opened = keys.open(&answer).ok_or("the gossip keys differ (server.encrypt)")?;
    postcard::from_bytes(&opened).map_err(|_| "it gave no answer".to_owned())
}

/// Swaps views with a server and returns its own.
pub(crate) async fn swap(line: &Line, keys: &SharedKeys, ours: Swap) -> Result<Swap, String> {
    match ask(line, keys, &Question::Swap(Box::new(ours))).await? {
        GossipResponse::Swap(theirs) => Ok(*theirs),
        GossipResponse::Keys(_) => Err("it gave an unexpected answer".to_owned()),
    }
}
