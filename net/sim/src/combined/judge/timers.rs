//! "Wrong clocks" in `help hosts`: no slot is launched twice, a jump deletes nothing, and minutes after the correction launches,
//! locks and garbage collection work again.
//!
//! They run on servers of their own with the world's clock, where no operator or restore excuses anything.

use std::collections::BTreeSet;

use model::{LockId, Nanos, RootKeyId, Sealed, Timestamp, VariableKey, VariableLock};
use state::Command;
use state::apply::{JobRegistration, RegisteredBy, VariableCommand};

use super::Verdict;
use crate::Random;
use crate::combined::clock::Clock;
use crate::combined::job_file;
use crate::combined::servers::{Commit, Servers};

/// The time after the correction from which everything has to work.
pub(in crate::combined) const RECOVERY: Nanos = Nanos::from_mins(4);
const MINUTE: Nanos = Nanos::from_mins(1);
const LOCK_TIME: Nanos = Nanos::from_secs(10);
/// A periodic job whose children have nothing to do.
const EVERY_MINUTE: &str = r#"job "cron" {
  type = "batch"
  periodic { crons = ["* * * * *"] }
  group "g" {
    count = 0
    task "t" { driver = "mock_driver" }
  }
}"#;

pub(in crate::combined) struct Timers {
    servers: Servers,
    launched: BTreeSet<Timestamp>,
    /// The true date at which the lock was last taken. Nobody ever releases it.
    locked_at: Timestamp,
}

impl Timers {
    pub(in crate::combined) fn new() -> Self {
        let mut servers = Servers::new();
        let job = job_file::parse(EVERY_MINUTE);
        let registration = JobRegistration {
            job,
            submission: None,
            enforce_index: None,
            eval: None,
            by: RegisteredBy::Caller,
        };
        servers.propose(Command::RegisterJob(Box::new(registration)));
        Self { servers, launched: BTreeSet::new(), locked_at: Timestamp::NEVER }
    }

    pub(in crate::combined) fn each_second(
        &mut self,
        now: Timestamp,
        clock: Clock,
        random: &mut Random,
    ) -> Verdict {
        if random.chance(1, 300) {
            self.servers.elect();
        }
        self.servers.clock = clock;
        self.servers.propose(acquire(LockId(random.number().into())));
        self.servers.run(now, random)?;
        self.servers.decisions.clear();
        std::mem::take(&mut self.servers.commits).iter().try_for_each(|commit| self.follow(commit))
    }

    fn follow(&mut self, commit: &Commit) -> Verdict {
        if commit.applied.reply.is_err() {
            return Ok(());
        }
        if let Command::RegisterJob(registration) = &commit.command
            && let RegisteredBy::Launch { slot } = registration.by
            && !self.launched.insert(slot)
        {
            return Err(format!("timers: the slot of {slot} was launched twice"));
        }
        if matches!(commit.command, Command::Gc(_)) {
            return Err("timers: records of less than an hour were collected".to_owned());
        }

        let is_locked = |state: &state::State| state.variables().any(|variable| variable.lock.is_some());
        if is_locked(&commit.after) && !is_locked(&commit.before) {
            self.locked_at = commit.at;
        }
        Ok(())
    }

    /// Checks what has to hold from [`RECOVERY`] on.
    pub(in crate::combined) fn check_recovered(&self, now: Timestamp) -> Verdict {
        let state = &self.servers.state;
        if self.launched.range(now - MINUTE - LOCK_TIME..=now).next().is_none() {
            return Err("timers: the last slot was not launched".to_owned());
        }
        if now.since(self.locked_at) > MINUTE {
            return Err("timers: an abandoned lock cannot be taken".to_owned());
        }

        let mut collected = state::State::clone(state);
        for command in control::gc::collect(state, now, &model::GcOptions::force()) {
            collected.apply(collected.index + 1, &state::Entry::new(now, command));
        }
        let left = collected.jobs().find(|job| job.status == "dead");
        left.map_or(Ok(()), |job| Err(format!("timers: {} cannot be collected", job.id)))
    }
}

fn acquire(id: LockId) -> Command {
    Command::Variables(Box::new(VariableCommand::Acquire {
        key: VariableKey { namespace: "default".into(), path: "leader".into() },
        items: Sealed { key: RootKeyId(1), data: Vec::new().into() },
        keep_items: false,
        lock: VariableLock { id, ttl: LOCK_TIME, delay: LOCK_TIME, renewed: 0 },
    }))
}
