//! The counters of the processes that carry tasks' traffic.

use std::sync::Arc;

use dataplane::Counts;
use model::{AllocId, Name};

use crate::proxies;
use crate::shared::Shared;

/// What the DNS server and the proxies have counted since their start. Those of releases before 0.4 count nothing.
#[derive(Debug, Default)]
pub struct Traffic {
    /// Those of the DNS server, if it runs.
    pub dns: Option<Counts>,
    /// Those of each running proxy, with its allocation and task.
    pub proxies: Vec<(AllocId, Name, Counts)>,
}

pub(crate) async fn read(shared: &Arc<Shared>) -> Traffic {
    let owned = Arc::clone(shared);
    let read = move || {
        let proxies = owned.allocs.running().into_iter().filter_map(|(context, task)| {
            context.task(&task).filter(|spec| spec.is_mesh_proxy())?;
            let counts = proxies::directory(&owned, &context, &task).counts()?;
            Some((context.id, task, counts))
        });
        Traffic { proxies: proxies.collect(), dns: owned.dns.directory.counts() }
    };
    shared.block(read).await.unwrap_or_default()
}
