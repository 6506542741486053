//! Following the servers' registry, for the namespaces that somebody has subscribed to.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::Name;
use model::catalog::Catalog;
use tokio::sync::watch;

use crate::shared::Shared;

const RETRY: Duration = Duration::from_millis(500);

type Wanted = watch::Receiver<BTreeMap<Name, usize>>;

/// Keeps the catalog up to date; to be dropped when the client is not registered.
pub(crate) async fn follow(shared: &Shared) -> ! {
    let mut wanted = shared.catalog.wanted.subscribe();
    loop {
        let namespaces: Vec<Name> = wanted.borrow_and_update().keys().cloned().collect();
        if namespaces.is_empty() {
            changed(&mut wanted).await;
        } else {
            // Boxed, since most simulated nodes never get here.
            Box::pin(read_stream(shared, namespaces, &mut wanted)).await;
        }
    }
}

/// Reads one stream, until it ends or lacks a namespace that is newly wanted. The old catalog stays until it is complete.
async fn read_stream(shared: &Shared, namespaces: Vec<Name>, wanted: &mut Wanted) {
    let mut pushes = shared.link.watch_catalog(namespaces);
    let (mut catalog, mut is_complete) = (Catalog::default(), false);
    loop {
        tokio::select! {
            push = pushes.recv() => {
                let Some(push) = push else { return tokio::time::sleep(RETRY).await };
                push.changes.into_iter().for_each(|change| catalog.apply(change));
                is_complete = !push.more;
                if is_complete {
                    shared.catalog.current.send_replace(Arc::new(catalog.clone()));
                }
            }
            () = changed(wanted), if is_complete => {
                if wanted.borrow().keys().any(|name| !catalog.namespaces.contains_key(name)) {
                    return;
                }
            }
        }
    }
}

async fn changed(wanted: &mut Wanted) {
    wanted.changed().await.expect("the cache owns the sender");
}
