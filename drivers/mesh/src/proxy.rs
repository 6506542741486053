//! The state that all connections of a proxy share.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use dataplane::{Work, log, parse};
use files::Followed;
use model::ServiceKey;
use parking_lot::Mutex;
use sandbox::beneath::Root;
use tokio::sync::watch;

use crate::balance::Balancer;
use crate::config::Routes;
use crate::directory::{CREDENTIALS_FILE, ROUTES_FILE};
use crate::egress::Egress;
use crate::memory::Memory;
use crate::tls::MeshTls;

/// The longest time for which an open connection outlasts an intention that forbids it.
const REFRESH_EVERY: Duration = Duration::from_millis(500);

pub(crate) struct Proxy {
    pub(crate) service: ServiceKey,
    pub(crate) alloc_dir: Root,
    pub(crate) balancer: Balancer,
    pub(crate) egress: Egress,
    pub(crate) memory: Arc<Memory>,
    pub(crate) work: Work,
    /// Changes only with the intentions, so that endpoints can come and go without waking every connection.
    pub(crate) intentions: watch::Sender<Arc<Routes>>,
    routes: Mutex<Followed<Routes>>,
    tls: Mutex<Followed<MeshTls>>,
}

impl Proxy {
    /// Reads the files in the working directory.
    pub(crate) fn open(service: ServiceKey, alloc_dir: Root, work: Work) -> io::Result<Self> {
        let mut routes = Followed::new(ROUTES_FILE, parse);
        let mut tls = Followed::new(CREDENTIALS_FILE, |bytes| MeshTls::new(&parse(bytes)?));
        routes.refresh()?;
        tls.refresh()?;

        Ok(Self {
            service,
            alloc_dir,
            balancer: Balancer::default(),
            egress: Egress::default(),
            memory: Arc::new(Memory::new(work.clone())),
            work,
            intentions: watch::Sender::new(last(&routes)),
            routes: Mutex::new(routes),
            tls: Mutex::new(tls),
        })
    }

    /// Returns the newest routes.
    pub(crate) fn routes(&self) -> Arc<Routes> {
        let routes = current(&self.routes, ROUTES_FILE);
        self.intentions.send_if_modified(|known| {
            let has_changed = !Arc::ptr_eq(known, &routes) && known.intentions != routes.intentions;
            *known = Arc::clone(&routes);
            has_changed
        });
        routes
    }

    /// Returns the newest credentials.
    pub(crate) fn tls(&self) -> Arc<MeshTls> {
        current(&self.tls, CREDENTIALS_FILE)
    }

    /// Notices new routes also while no connection is made. Never returns.
    pub(crate) async fn follow_files(&self) {
        loop {
            tokio::time::sleep(REFRESH_EVERY).await;
            self.routes();
            self.balancer.forget_idle();
        }
    }
}

fn current<T>(file: &Mutex<Followed<T>>, name: &str) -> Arc<T> {
    let mut file = file.lock();
    if let Err(error) = file.refresh() {
        log(format_args!("cannot read {name}, going on with the last one: {error}"));
    }
    last(&file)
}

fn last<T>(file: &Followed<T>) -> Arc<T> {
    file.last().expect("the file was read when the proxy was opened")
}
