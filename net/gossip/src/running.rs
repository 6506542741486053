//! The loop behind a server's gossip: inputs in, the machines decide, datagrams and swaps out.
//!
//! Limits: nothing here waits for a network; dials and swaps are tasks that report back, [`TASKS`] at a time.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::SystemTime;

use bytes::Bytes;
use primitives::{Nanos, Timestamp};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;
use wire::Endpoint;

use crate::links::{self, Line, Links, SendOutcome};
use crate::service;
use crate::shared_keys::SharedKeys;
use crate::swap::Swap;
use crate::{Action, Event, Identity, Machine, Member, Profile, Status, Timing};

/// Dials and swaps at a time; a further one is left to the next round.
const TASKS: usize = 64;

/// The pool that a datagram belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pool {
    Lan,
    Wan,
}

impl Pool {
    const fn tag(self) -> u8 {
        match self {
            Self::Lan => 1,
            Self::Wan => 2,
        }
    }

    pub(crate) const fn from_tag(tag: u8) -> Option<Self> {
        match tag {
            1 => Some(Self::Lan),
            2 => Some(Self::Wan),
            _ => None,
        }
    }
}

/// An input to the loop.
pub(crate) enum Input {
    /// A datagram of a server whose certificate names this region.
    Datagram {
        pool: Pool,
        region: Arc<str>,
        message: Bytes,
    },
    /// Somebody wants to swap views with a server of this region.
    Look {
        region: String,
        answer: oneshot::Sender<Swap>,
    },
    /// The views of a server whose certificate names this region; it may want ours.
    Told {
        region: String,
        swap: Swap,
        answer: Option<oneshot::Sender<Swap>>,
    },
    /// The outcome of a dial.
    Dialled {
        to: Identity,
        line: Option<Line>,
    },
    ForceLeave(u64),
    Forget(u64),
    Leave,
}

/// The loop, before it runs.
pub(crate) struct Running {
    region: Arc<str>,
    lan: Machine,
    wan: Machine,
    /// The next wake-up time of each machine.
    wake: [Timestamp; 2],
    links: Links,
    endpoint: Endpoint,
    keys: SharedKeys,
    inputs: mpsc::Sender<Input>,
    publish: watch::Sender<Arc<[Member]>>,
    tasks: JoinSet<()>,
    clock: Clock,
}

/// The system's time at the start and a clock that never jumps since.
struct Clock {
    start: Timestamp,
    since: Instant,
}

impl Clock {
    fn new() -> Self {
        Self { start: SystemTime::now().into(), since: Instant::now() }
    }

    fn now(&self) -> Timestamp {
        self.start + Nanos::from(self.since.elapsed())
    }

    fn instant(&self, at: Timestamp) -> Instant {
        self.since + at.since(self.start).to_duration()
    }
}

impl Running {
    pub(crate) fn new(
        this: Identity,
        profile: &Profile,
        (lan, wan): (Timing, Timing),
        endpoint: Endpoint,
        keys: SharedKeys,
        inputs: mpsc::Sender<Input>,
        publish: watch::Sender<Arc<[Member]>>,
    ) -> Self {
        let clock = Clock::new();
        let now = clock.now();
        let seed = this.id ^ this.generation;
        Self {
            region: this.region.clone(),
            lan: Machine::new(this.clone(), profile, lan, seed, now),
            wan: Machine::new(this, profile, wan, seed.rotate_left(32), now),
            wake: [now; 2],
            links: Links::default(),
            endpoint,
            keys,
            inputs,
            publish,
            tasks: JoinSet::new(),
            clock,
        }
    }

    /// Runs until nobody can reach it any more, or its task is ended.
    pub(crate) async fn run(mut self, mut queue: mpsc::Receiver<Input>) {
        loop {
            let wake = self.clock.instant(self.wake[0].min(self.wake[1]));
            tokio::select! {
                input = queue.recv() => match input {
                    Some(input) => self.take(input),
                    None => return,
                },
                () = tokio::time::sleep_until(wake) => {
                    let now = self.clock.now();
                    for (at, pool) in [Pool::Lan, Pool::Wan].into_iter().enumerate() {
                        if self.wake[at] <= now {
                            self.handle(pool, Event::Tick);
                        }
                    }
                    self.meet_neighbours();
                }
            }
            while self.tasks.try_join_next().is_some() {}
            self.tell_members();
        }
    }

    fn take(&mut self, input: Input) {
        match input {
            Input::Datagram { pool: Pool::Lan, region, .. } if region != self.region => {
                tracing::debug!(%region, "a server of another region spoke in this region's pool");
            }
            Input::Datagram { pool, message, .. } => self.handle(pool, Event::Datagram(message)),
            Input::Look { region, answer } => drop(answer.send(self.views(&region))),
            Input::Told { region, swap, answer } => {
                let claims = [Some(&swap.wan), swap.lan.as_ref()];
                if claims.into_iter().flatten().any(|view| *view.this.region != *region || !view.fits()) {
                    tracing::warn!(region, "a view that is not its sender's was refused");
                    return;
                }
                self.handle(Pool::Wan, Event::Told(Box::new(swap.wan)));
                if let Some(lan) = swap.lan.filter(|_| *region == *self.region) {
                    self.handle(Pool::Lan, Event::Told(Box::new(lan)));
                }
                if let Some(answer) = answer {
                    // Whoever asked may have gone.
                    let _ = answer.send(self.views(&region));
                }
            }
            Input::Dialled { to, line } => self.links.dialled(&to, line),
            Input::ForceLeave(id) => {
                self.handle(Pool::Lan, Event::ForceLeave(id));
                self.handle(Pool::Wan, Event::ForceLeave(id));
            }
            Input::Forget(id) => {
                self.handle(Pool::Lan, Event::Forget(id));
                self.handle(Pool::Wan, Event::Forget(id));
            }
            Input::Leave => {
                self.handle(Pool::Lan, Event::Leave);
                self.handle(Pool::Wan, Event::Leave);
            }
        }
    }

    /// Returns the views that a server of `region` may see.
    fn views(&self, region: &str) -> Swap {
        let is_neighbour = *region == *self.region;
        Swap { lan: is_neighbour.then(|| self.lan.view()), wan: self.wan.view() }
    }

    fn handle(&mut self, pool: Pool, event: Event) {
        let machine = match pool {
            Pool::Lan => &mut self.lan,
            Pool::Wan => &mut self.wan,
        };
        for action in machine.handle(self.clock.now(), event) {
            match action {
                Action::Send { to, datagram } => {
                    let tagged = [&[pool.tag()], &*datagram].concat();
                    if self.links.send(&to, self.keys.seal(&tagged).into()) == SendOutcome::Dial {
                        self.dial(to);
                    }
                }
                Action::Swap(with) => self.swap(with),
                Action::WakeAt(at) => self.wake[pool as usize] = at,
                Action::Ignored(reason) => tracing::debug!(?pool, reason, "gossip was ignored"),
            }
        }
    }

    fn dial(&mut self, to: Identity) {
        let (endpoint, inputs) = (self.endpoint.clone(), self.inputs.clone());
        self.tasks.spawn(async move {
            let line = links::dial(&endpoint, &to).await;
            if let Err(problem) = &line {
                tracing::debug!(address = %to.address, problem, "gossip cannot reach a server");
            }
            let _ = inputs.send(Input::Dialled { to, line: line.ok() }).await;
        });
    }

    /// Swaps views with a server, also with one that is thought dead: that is how a partition ends.
    fn swap(&mut self, with: Identity) {
        if self.tasks.len() >= TASKS {
            return;
        }
        let (endpoint, inputs, keys) = (self.endpoint.clone(), self.inputs.clone(), self.keys.clone());
        let (line, ours) = (self.links.line(&with), self.views(&with.region));
        self.tasks.spawn(async move {
            let swapped = async {
                let line = match line {
                    Some(line) => line,
                    None => links::dial(&endpoint, &with).await?,
                };
                let region = line.peer().region.as_str().to_owned();
                let swap = service::swap(&line, &keys, ours).await?;
                Ok::<_, String>(Input::Told { region, swap, answer: None })
            };
            match swapped.await {
                Ok(told) => drop(inputs.send(told).await),
                Err(problem) => tracing::debug!(address = %with.address, problem, "no views were swapped"),
            }
        });
    }

    /// Gets to know servers of this region that only the wide pool has met.
    fn meet_neighbours(&mut self) {
        let known: BTreeSet<u64> = self.lan.members().iter().map(|member| member.profile.id).collect();
        let is_new = |member: &&Member| {
            member.status == Status::Alive
                && *member.profile.region == *self.region
                && !known.contains(&member.profile.id)
        };
        let Some(new) = self.wan.members().iter().find(is_new).map(|member| member.profile.clone()) else {
            return;
        };
        if let Ok(with) = Identity::new(new.id, 0, &new.region, &new.address) {
            self.swap(with);
        }
    }

    fn tell_members(&mut self) {
        let elsewhere = self.wan.members().into_iter().filter(|one| *one.profile.region != *self.region);
        let mut members: Vec<Member> = self.lan.members();
        members.extend(elsewhere);
        let members = without_replaced(members);
        if **self.publish.borrow() == *members {
            return;
        }
        self.links.keep(|id| members.iter().any(|member| member.profile.id == id));
        self.publish.send_replace(members.into());
    }
}

/// Leaves out servers that are gone and whose name another one has taken since: a new data directory makes a server of
/// another id.
fn without_replaced(members: Vec<Member>) -> Vec<Member> {
    let alive: Vec<Profile> =
        members.iter().filter(|one| one.status == Status::Alive).map(|one| one.profile.clone()).collect();
    let is_replaced = |gone: &Profile| {
        let is_successor =
            |one: &Profile| one.version > gone.version && one.name == gone.name && one.region == gone.region;
        alive.iter().any(is_successor)
    };
    members.into_iter().filter(|one| one.status == Status::Alive || !is_replaced(&one.profile)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_is_gone_is_listed_until_another_one_has_its_name() {
        let member = |id: u64, version: u64, name: &str, status| Member {
            profile: Profile {
                id,
                version,
                name: name.into(),
                region: "global".into(),
                datacenter: "dc1".into(),
                address: "10.0.0.1:4647".into(),
                build: "1".into(),
                expect: 3,
                left: false,
            },
            status,
        };
        let listed = |members: &[Member]| -> Vec<u64> {
            without_replaced(members.to_vec()).iter().map(|one| one.profile.id).collect()
        };
        let gone = member(1, 100, "s1", Status::Failed);
        assert_eq!(listed(&[gone.clone(), member(2, 90, "s2", Status::Alive)]), [1, 2]);
        assert_eq!(listed(&[gone.clone(), member(3, 200, "s1", Status::Failed)]), [1, 3]);
        assert_eq!(listed(&[gone.clone(), member(3, 200, "s1", Status::Alive)]), [3]);
        assert_eq!(listed(&[gone, member(3, 50, "s1", Status::Alive)]), [1, 3], "it was there before");
    }
}
