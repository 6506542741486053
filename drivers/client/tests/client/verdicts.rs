//! The verdict on an allocation's health across a restart of its agent.

use std::sync::Arc;
use std::time::Duration;

use client::ShutdownMode;
use model::{ClientStatus, Migrate, Nanos};

use crate::fixture::{Host, block_on, eventually, id, shell};

pub(crate) const TESTS: &[(&str, fn())] = &[("the_next_agent_keeps_a_healthy_verdict", kept)];

fn kept() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let (mut job, alloc) = (shell("service", 0, "exec sleep 900"), id());
        job.task_groups[0].migrate = Some(Migrate {
            min_healthy_time: Nanos::ZERO,
            healthy_deadline: Nanos::from_mins(5),
            ..Migrate::default()
        });
        host.servers.assign(&Arc::new(job), &[alloc]);
        let verdict = || host.servers.update_of(alloc)?.healthy;
        eventually(|| verdict().is_some(), || "no verdict".to_owned()).await;
        let first = verdict();
        client.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(60) }).await;
        drop(client);

        let _client = host.client().await;
        host.servers.stop(alloc);
        host.reach(alloc, ClientStatus::Complete).await;
        assert_eq!(verdict(), first);
    });
}
