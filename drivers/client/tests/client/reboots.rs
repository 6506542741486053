//! Allocations that the servers have replaced during a reboot.

use std::sync::Arc;
use std::time::Duration;

use client::ShutdownMode;
use model::ClientStatus;

use crate::fixture::{Host, block_on, id, shell};
use crate::stale_copies::{reboot, shut_down};

pub(crate) const TESTS: &[(&str, fn())] =
    &[("two_stopped_allocations_of_one_instance_do_not_wait_for_each_other", canary)];

/// A canary has the number of the allocation that it is to replace.
fn canary() {
    block_on(async {
        let (host, job) = (Host::new(), Arc::new(shell("service", 0, "echo $$; exec sleep 900")));
        let (client, old, heir) = (host.client().await, [id(), id()], id());
        let mut pids = Vec::new();
        for alloc in old {
            host.servers.assign(&job, &[alloc]);
            host.reach(alloc, ClientStatus::Running).await;
            pids.push(host.pid(alloc).await);
        }
        client.shutdown(ShutdownMode::Detach { back_in: Duration::ZERO }).await;
        drop(client);
        for pid in pids {
            shut_down(pid).await;
        }
        reboot(&host.config().state_dir).await;

        old.into_iter().for_each(|alloc| host.servers.stop(alloc));
        host.servers.assign_after(&job, heir, old[0]);
        let _client = host.client().await;
        host.reach(heir, ClientStatus::Running).await;
        host.servers.stop(heir);
        host.reach(heir, ClientStatus::Complete).await;
    });
}
