//! The client's side of the conversation: register, say that we are alive, take what is assigned, report.
//!
//! ```text
//!  registering ──────▶ serving: pings, pushes, reports, changes of the node
//!     ▲   │ refused        │ a call failed or the watch ended
//!     │   ▼                ▼
//!     └── waiting (50 ms to 5 s, 1 to 16 s when they are busy, 30 s when refused) ◀┘
//! ```

use std::sync::Arc;
use std::time::Duration;

use model::link::CALL_LIMIT;
use model::{CLOCK_SKEW, ConditionKind, JumpDetector, NodeId, TaskGroup};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use crate::message::Message;
use crate::outage::Outage;
use crate::shared::Shared;
use crate::{LinkError, Registered, Registration, ServerLink, Watched, catalog, clock, epoch, host};

const FIRST_WAIT: Duration = Duration::from_millis(50);
const LONGEST_WAIT: Duration = Duration::from_secs(5);
/// The same when the servers are busy. Twenty thousand clients that all come back within seconds keep a server from its work.
const FIRST_BUSY_WAIT: Duration = Duration::from_secs(1);
const LONGEST_BUSY_WAIT: Duration = Duration::from_secs(16);
const REFUSED_WAIT: Duration = Duration::from_secs(30);
/// The shortest time between two pings, whatever a server asks for.
const QUICKEST_PING: Duration = Duration::from_millis(10);
/// The time between two comparisons of clocks that agree.
const COMPARE_EVERY: Duration = Duration::from_mins(1);

/// Talks to the servers for ever.
pub(crate) async fn run(shared: Arc<Shared>, engine: mpsc::Sender<Message>) {
    let mut outage = Outage::default();
    let node = || shared.node.current().id;
    let mut owes_epoch = epoch::is_unanswered(&shared);
    epoch::begin(&shared).await;
    loop {
        let began = Instant::now();
        let outcome = connect_and_register(&shared, &engine, &mut owes_epoch).await;
        let is_refused = matches!(outcome, Err(LinkError::Refused(_) | LinkError::Outdated(_)));
        show_condition(&shared, outcome.as_ref().err(), is_refused);
        let wait = match outcome {
            Ok(registered) => {
                shared.contact.was_heard(registered);
                shared.contact.registration.send_replace(Registration::Registered(registered));
                if engine.send(Message::Connected(true)).await.is_err() {
                    return;
                }

                // A leader that has lost its quorum takes a known node back, but then refuses to say what it should run.
                let mut is_served = false;
                let on_push = || {
                    is_served = true;
                    if outage.end() {
                        tracing::info!("this client is registered with a server again");
                    }
                };
                let error = serve(&shared, &engine, registered, on_push).await;
                if !is_served {
                    tell(&mut outage, began, &error.to_string());
                }

                tracing::debug!(%error, "the connection to the servers ended");
                shared.contact.registration.send_replace(Registration::Pending);
                backoff(node(), 0, Duration::ZERO)
            }
            Err(LinkError::Refused(reason)) => refused(&shared, reason),
            Err(error @ LinkError::Outdated(missed)) => {
                epoch::note_refusal(&shared, missed);
                refused(&shared, error.to_string())
            }
            Err(LinkError::Unavailable(reason)) => {
                tell(&mut outage, began, &reason);
                backoff(node(), outage.failures(), began.elapsed())
            }
            Err(LinkError::Busy(reason)) => {
                tell(&mut outage, began, &reason);
                busy_backoff(node(), outage.failures())
            }
        };
        if engine.send(Message::Connected(false)).await.is_err() {
            return;
        }
        tokio::select! {
            () = tokio::time::sleep(wait) => {}
            // Another node may be welcome.
            () = shared.node.changed.notified() => {}
            () = watch_while_refused(&*shared.link, &engine), if is_refused => {}
        }
        // An older server passes a refusal on without its kind.
        if (is_refused && !shared.is_simulated()) || epoch::is_outdated(&shared) {
            epoch::look_for_consent(&shared).await;
        }
    }
}

fn show_condition(shared: &Shared, failure: Option<&LinkError>, is_lasting: bool) {
    match failure {
        _ if shared.is_simulated() => {}
        Some(error) if is_lasting => shared.conditions.report_lasting(ConditionKind::Servers, "", error),
        failure => shared.conditions.report(ConditionKind::Servers, "", failure),
    }
}

/// Shows why the servers refuse the node, and returns the time until the next try.
fn refused(shared: &Shared, reason: String) -> Duration {
    tracing::error!(reason, "the servers refuse this node");
    shared.contact.registration.send_replace(Registration::Refused(reason));
    REFUSED_WAIT
}

/// Keeps a host that has lost its node ID to another host or a newer state from running stopped jobs for ever. Never returns; after any other refusal
/// the servers send nothing.
async fn watch_while_refused(link: &dyn ServerLink, engine: &mpsc::Sender<Message>) {
    let mut pushes = link.watch();
    while let Some(watched) = pushes.recv().await {
        if let Watched::Push(push) = watched
            && push.complete
            && engine.send(Message::PushWhileRefused(push)).await.is_err()
        {
            break;
        }
    }
    std::future::pending().await
}

/// Connects, and registers the node with the address that it has by then. It does so once more if this agent has inherited its epoch, which a copy from before its start may have too.
async fn connect_and_register(
    shared: &Shared,
    engine: &mpsc::Sender<Message>,
    owes_epoch: &mut bool,
) -> Result<Registered, LinkError> {
    if !shared.is_simulated() {
        // The connection may be the first use of an address that has come late.
        shared.link.connect().await?;
        host::leave_loopback(shared, engine).await;
    }

    let registered = register(shared).await?;
    if std::mem::take(owes_epoch) {
        epoch::begin(shared).await;
    }
    if epoch::is_unanswered(shared) { register(shared).await } else { Ok(registered) }
}

/// Registers the node, and asks again for the drain that this has ended.
async fn register(shared: &Shared) -> Result<Registered, LinkError> {
    let mut node = shared.node.announced();
    if let Some(claim) = shared.db.epoch().filter(|_| !shared.is_simulated()) {
        node.claim_epoch(claim);
    }
    let registered = shared.link.register(node).await?;
    epoch::note_acceptance(shared);

    let drain = *shared.contact.drain.lock();
    if let Some(drain) = drain {
        shared.link.drain(drain.remaining(), drain.ignore_system_jobs).await?;
    }
    Ok(registered)
}

/// Notes that the registration which `began` then has failed.
fn tell(outage: &mut Outage, began: Instant, reason: &str) {
    if outage.fail(began, Instant::now()) {
        tracing::warn!(
            reason,
            "this client cannot register with any server and goes on trying; see 'nomadctl server members' on a server"
        );
    } else {
        tracing::debug!(reason, "no server takes the registration");
    }
}

/// Serves one registration until something of it fails.
async fn serve(
    shared: &Shared,
    engine: &mpsc::Sender<Message>,
    registered: Registered,
    on_push: impl FnMut(),
) -> LinkError {
    let link = &*shared.link;
    let has_leader = watch::Sender::new(false);
    tokio::select! {
        error = ping(shared, registered) => error,
        error = receive(link, engine, &has_leader, on_push) => error,
        error = renew(shared) => error,
        never = follow_date(shared), if !shared.is_simulated() => never,
        never = record_contact(shared, has_leader.subscribe()), if !shared.is_simulated() => never,
        never = catalog::follow(shared) => never,
        () = shared.reports.send(link) => LinkError::Unavailable("reports are not sent any more".to_owned()),
    }
}

async fn ping(shared: &Shared, mut registered: Registered) -> LinkError {
    let mut thawed: Option<Instant> = None;
    loop {
        tokio::time::sleep(registered.ping_every.max(QUICKEST_PING)).await;
        match shared.link.ping().await {
            Ok(every) if every == registered.ping_every => {}
            Ok(every) => {
                registered.ping_every = every;
                shared.contact.registration.send_replace(Registration::Registered(registered));
            }
            Err(error) => return error,
        }

        // A ping is not answered, so after a freeze only a connection that lasts shows that a server is still there.
        if shared.contact.overdue().is_zero()
            || thawed.get_or_insert_with(Instant::now).elapsed() > CALL_LIMIT.to_duration()
        {
            thawed = None;
            shared.contact.was_heard(registered);
        }
    }
}

/// Lets the next agent go on counting `stop_on_client_after`. The disk is left alone while no allocation has that.
async fn record_contact(shared: &Shared, mut has_leader: watch::Receiver<bool>) -> ! {
    loop {
        // The sender outlives this future.
        let _ = has_leader.wait_for(|has_leader| *has_leader).await;
        let is_needed = shared
            .allocs
            .live()
            .iter()
            .any(|context| context.task_group().and_then(TaskGroup::stop_on_client_after).is_some());
        // An agent that was frozen has yet to learn that its connection is gone.
        if shared.contact.overdue().is_zero() {
            shared.db.put_contact(is_needed.then(clock::both));
        }
        tokio::time::sleep(clock::LOOK_EVERY).await;
    }
}

/// Asks for the servers' date now and then; more often after a jump of this host's, and while the two differ.
async fn follow_date(shared: &Shared) -> ! {
    let (mut jumps, mut due) = (JumpDetector::default(), Instant::now());
    let mut differed = false;
    loop {
        let differs = shared.server_date.now().distance(clock::now()) > CLOCK_SKEW;
        if jumps.observe(clock::both()) || differs || differed || due <= Instant::now() {
            let date = shared.link.date().await;
            shared.server_date.learn(date);
            differed = shared.conditions.compare_clocks("its server", date.unwrap_or_default());
            due = Instant::now() + COMPARE_EVERY;
        }
        tokio::time::sleep(clock::LOOK_EVERY).await;
    }
}

/// Passes the pushes on, and keeps `has_leader` current. The first push shows that there is one.
async fn receive(
    link: &dyn ServerLink,
    engine: &mpsc::Sender<Message>,
    has_leader: &watch::Sender<bool>,
    mut on_push: impl FnMut(),
) -> LinkError {
    let mut pushes = link.watch();
    while let Some(watched) = pushes.recv().await {
        has_leader.send_replace(!matches!(watched, Watched::NoLeader));
        let message = match watched {
            Watched::Push(push) => {
                on_push();
                Message::Push(push)
            }
            Watched::NoLeader => Message::Connected(false),
            Watched::LeaderAgain => Message::LeaderAgain,
        };
        if engine.send(message).await.is_err() {
            break;
        }
    }
    LinkError::Unavailable("the watch of allocations ended".to_owned())
}

/// Registers the node again whenever it changes, unless it is being emptied: it would take new work for a moment.
async fn renew(shared: &Shared) -> LinkError {
    loop {
        shared.node.changed.notified().await;
        if shared.contact.drain.lock().is_some() {
            continue;
        }
        if let Err(error) = register(shared).await {
            return error;
        }
    }
}

/// Returns how long to wait after so many failures, the last of which `took` so long. That time counts as waiting: a pause on top of
/// a slow try could outlast the 10 s that a new leader waits for this client.
fn backoff(node: NodeId, failures: u32, took: Duration) -> Duration {
    let longest = FIRST_WAIT.saturating_mul(1 << failures.min(10)).min(LONGEST_WAIT);
    spread(node, failures, longest).saturating_sub(took)
}

/// Returns how long to wait after so many failures, when the servers were busy at the last.
fn busy_backoff(node: NodeId, failures: u32) -> Duration {
    let doublings = failures.saturating_sub(1).min(10);
    spread(node, failures, FIRST_BUSY_WAIT.saturating_mul(1 << doublings).min(LONGEST_BUSY_WAIT))
}

/// Returns half of a time or more: different for every node, so that they do not come all at once.
fn spread(node: NodeId, failures: u32, longest: Duration) -> Duration {
    #[expect(clippy::cast_possible_truncation, reason = "half of the id is as random as all of it")]
    let random = model::splitmix(node.0 as u64 ^ u64::from(failures));
    let half = longest / 2;
    let span = u64::try_from(half.as_millis()).unwrap_or(u64::MAX).max(1);
    half + Duration::from_millis(random % span)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_try_is_followed_by_the_next_at_once_and_a_quick_one_by_a_pause() {
        for node in (0..100).map(NodeId) {
            assert_eq!(backoff(node, 20, LONGEST_WAIT), Duration::ZERO);
            assert!((LONGEST_WAIT / 2..LONGEST_WAIT).contains(&backoff(node, 20, Duration::ZERO)));
        }
    }
}
