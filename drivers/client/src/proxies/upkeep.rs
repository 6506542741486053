//! Writing a proxy's files before its start, and keeping them up to date while it runs.
//!
//! The files of an earlier agent stay until there is something newer, so a proxy also restarts without servers.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use builtin::proxy_directory;
use conditions::{ConditionKind, Reporter};
use mesh::Directory;
use mesh::config::{Credentials, ProxyConfig, Routes};
use model::catalog::Catalog;
use model::{AllocId, MeshRoot, Name};

use super::credentials::{self, ROOT_SPREAD_TIME, is_due, is_outdated, roots_pem};
use super::listeners::proxy_config;
use super::routes::Interests;
use crate::LinkError;
use crate::config::driver_table::proxies_dir;
use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::shared::catalog::Subscription;
use crate::task::AllocContext;

/// The type of a proxy's task events.
const EVENT: &str = "Mesh";
const LOOK_EVERY: Duration = Duration::from_secs(2);
const WRONG_CLOCK_RETRY: Duration = Duration::from_secs(30);
/// The time after which a start that waits says so.
const SLOW_START: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
enum UpkeepError {
    #[error("cannot get the proxy's certificate: {0}")]
    Certificate(#[from] LinkError),
    #[error("cannot write the proxy's files: {0}")]
    Write(#[from] io::Error),
}

/// Writes the files of a proxy that is about to start. Waits for a server if there are none yet.
pub(crate) async fn prepare(
    shared: &Shared,
    context: &AllocContext,
    notes: &Notes,
) -> Result<(), SetupError> {
    let config =
        proxy_config(shared, context, notes.task()).map_err(|error| SetupError::new(&error, false))?;
    let mut upkeep = Upkeep::open(shared, context, notes, &config).await;
    upkeep
        .write(move |directory| directory.prepare(&config))
        .await
        .map_err(|error| SetupError::new(&error, true))?;

    let mut slow_at = Some(Instant::now() + SLOW_START);
    loop {
        upkeep.refresh().await;
        if upkeep.routes.is_some() && upkeep.credentials.is_some() {
            return Ok(());
        }
        if slow_at.take_if(|time| Instant::now() >= *time).is_some() {
            notes.hook(EVENT, "Waiting for a server to send routes and a certificate".to_owned()).await;
        }
        upkeep.rest().await;
    }
}

/// Keeps the files of a running proxy up to date, until it is dropped.
pub(crate) async fn follow(shared: Arc<Shared>, context: Arc<AllocContext>, notes: Notes) {
    // It was valid when the proxy started, and changes only with a new allocation.
    let Ok(config) = proxy_config(&shared, &context, notes.task()) else { return };
    let mut upkeep = Upkeep::open(&shared, &context, &notes, &config).await;
    loop {
        upkeep.refresh().await;
        upkeep.rest().await;
        upkeep.repair_credentials().await;
    }
}

/// Removes the files of an allocation's proxies, with their keys.
pub(crate) async fn remove(shared: &Shared, context: &AllocContext) {
    let tasks = context.task_group().into_iter().flat_map(|group| &group.tasks);
    for task in tasks.filter(|task| task.is_mesh_proxy()) {
        let directory = directory(shared, context, &task.name);
        if let Some(Err(error)) = shared.block(move || directory.remove()).await {
            tracing::warn!(alloc = %context.id, task = task.name, %error, "cannot remove the files of a proxy");
        }
    }
}

pub(crate) fn directory(shared: &Shared, context: &AllocContext, task: &str) -> Directory {
    proxy_directory(&proxies_dir(&shared.config.state_dir), &context.task_id(task))
}

struct Upkeep<'a> {
    shared: &'a Shared,
    notes: &'a Notes,
    alloc: AllocId,
    service: Name,
    directory: Directory,
    interests: Interests,
    subscription: Subscription<'a>,
    /// The catalog that the routes were made from.
    catalog: Arc<Catalog>,
    /// The contents of the files.
    routes: Option<Routes>,
    credentials: Option<Credentials>,
    outdated_since: Option<Instant>,
    next_request: Instant,
    is_failing: bool,
    reporter: Reporter,
}

impl<'a> Upkeep<'a> {
    async fn open(
        shared: &'a Shared,
        context: &AllocContext,
        notes: &'a Notes,
        config: &ProxyConfig,
    ) -> Self {
        let (directory, interests) =
            (directory(shared, context, notes.task()), Interests::of(config, context));
        let reader = directory.clone();
        let (routes, credentials) =
            shared.block(move || (reader.routes(), reader.credentials())).await.unwrap_or_default();
        Self {
            shared,
            notes,
            alloc: context.id,
            service: Name::clone(&config.service.name),
            directory,
            subscription: shared.catalog.subscribe(interests.namespaces()),
            interests,
            catalog: Arc::default(),
            routes,
            credentials,
            outdated_since: None,
            next_request: Instant::now(),
            is_failing: false,
            reporter: shared.conditions.reporter(ConditionKind::Credentials, format!("{}/mesh", context.id)),
        }
    }

    /// Writes the credentials again if their file has changed. If that fails, new ones are requested, which reports the failure.
    async fn repair_credentials(&mut self) {
        let directory = self.directory.clone();
        let stored = self.shared.block(move || directory.credentials()).await.flatten();
        if let Some(known) = self.credentials.take_if(|known| stored.as_ref() != Some(known)) {
            self.store(known).await.ok();
        }
    }

    async fn rest(&mut self) {
        tokio::time::timeout(LOOK_EVERY, self.subscription.changed()).await.ok();
    }

    /// Brings the files up to date. The first failure in a row becomes an event of the task.
    async fn refresh(&mut self) {
        let catalog = self.subscription.latest();
        let routes = self.refresh_routes(&catalog).await.map_err(UpkeepError::from);
        let outcome = routes.and(self.refresh_credentials(&catalog.roots).await);

        if let Some(error) = outcome.as_ref().err().filter(|_| !self.is_failing) {
            self.notes.hook(EVENT, error.to_string()).await;
        }
        self.is_failing = outcome.is_err() || (self.is_failing && Instant::now() < self.next_request);
        match outcome {
            Err(error) => self.reporter.failed(format!("allocation {}: {error}", self.alloc.short())),
            Ok(()) if !self.is_failing => self.reporter.succeeded(),
            Ok(()) => {}
        }
    }

    /// Whether these roots may be another cluster's, as those of new servers are until the restore. The proxy then keeps its roots
    /// and routes until those servers give it a certificate.
    fn is_foreign(&self, roots: &[MeshRoot]) -> bool {
        self.credentials
            .as_ref()
            .is_some_and(|known| roots.iter().all(|root| root.key.to_string() != known.issuer))
    }

    async fn refresh_routes(&mut self, catalog: &Arc<Catalog>) -> io::Result<()> {
        if Arc::ptr_eq(&self.catalog, catalog) || self.is_foreign(&catalog.roots) {
            return Ok(());
        }
        if let Some(routes) = self.interests.routes(catalog).filter(|new| self.routes.as_ref() != Some(new)) {
            let written = routes.clone();
            self.write(move |directory| directory.write_routes(&written)).await?;
            self.routes = Some(routes);
        }
        self.catalog = Arc::clone(catalog);
        Ok(())
    }

    async fn refresh_credentials(&mut self, roots: &[MeshRoot]) -> Result<(), UpkeepError> {
        if roots.is_empty() {
            return Ok(());
        }
        let pem = roots_pem(roots);
        if let Some(known) =
            self.credentials.clone().filter(|known| known.roots != pem && !self.is_foreign(roots))
        {
            self.store(Credentials { roots: pem, ..known }).await?;
        }
        if !self.needs_certificate(roots) || Instant::now() < self.next_request {
            return Ok(());
        }

        let issued = credentials::request(&*self.shared.link, self.alloc, &self.service, roots).await;
        self.next_request = Instant::now() + LOOK_EVERY;
        let issued = issued?;
        if issued.is_clock_wrong {
            // The wrong clock may be that of this one server.
            if !self.is_foreign(roots) && self.credentials.as_ref().is_some_and(credentials::is_still_good) {
                self.next_request = Instant::now() + WRONG_CLOCK_RETRY;
                return Ok(());
            }
            let message = "The clocks of this node and its server differ by more than 5 minutes, so calls through the mesh may fail";
            self.notes.hook(EVENT, message.to_owned()).await;
        }
        self.outdated_since = None;
        Ok(self.store(issued.credentials).await?)
    }

    fn needs_certificate(&mut self, roots: &[MeshRoot]) -> bool {
        let Some(known) = &self.credentials else { return true };
        self.outdated_since =
            is_outdated(known, roots).then(|| self.outdated_since.unwrap_or_else(Instant::now));
        let has_spread = self.outdated_since.is_some_and(|since| since.elapsed() >= ROOT_SPREAD_TIME);
        is_due(known, self.shared.server_date.now()) || self.is_foreign(roots) || has_spread
    }

    async fn store(&mut self, credentials: Credentials) -> io::Result<()> {
        let written = credentials.clone();
        self.write(move |directory| directory.write_credentials(&written)).await?;
        self.credentials = Some(credentials);
        Ok(())
    }

    async fn write(
        &self,
        write: impl FnOnce(&Directory) -> io::Result<()> + Send + 'static,
    ) -> io::Result<()> {
        let directory = self.directory.clone();
        let outcome = self.shared.block(move || write(&directory)).await;
        outcome.unwrap_or_else(|| Err(io::Error::other("the client is shutting down")))
    }
}
