//! The files that a resolver answers from, as they are at the moment of a query.

use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use dataplane::parse;
use files::Followed;
use parking_lot::Mutex;

use crate::directory::{SETTINGS_FILE, Settings, Zone, zone_file};
use crate::forward::Upstreams;
use crate::resolv_conf::ResolvConf;

const RESOLV_CONF: &str = "/etc/resolv.conf";

pub(crate) struct Sources {
    dir: PathBuf,
    first_settings: Arc<Settings>,
    settings: Mutex<Followed<Settings>>,
    zones: Mutex<HashMap<String, Followed<Zone>>>,
    host_resolvers: Mutex<Followed<ResolvConf>>,
}

impl Sources {
    pub(crate) fn open(dir: &Path) -> io::Result<Self> {
        let mut settings = Followed::new(dir.join(SETTINGS_FILE), parse);
        settings.refresh()?;
        Ok(Self {
            dir: dir.to_owned(),
            first_settings: settings.last().ok_or(io::ErrorKind::NotFound)?,
            settings: Mutex::new(settings),
            zones: Mutex::default(),
            host_resolvers: Mutex::new(Followed::new(RESOLV_CONF, |bytes| Ok(ResolvConf::parse(bytes)))),
        })
    }

    pub(crate) fn settings(&self) -> Arc<Settings> {
        self.settings.lock().current().unwrap_or_else(|| Arc::clone(&self.first_settings))
    }

    /// Whether the settings are gone, or name another address than the one that is listened on.
    pub(crate) fn are_withdrawn(&self) -> bool {
        let is_gone =
            self.settings.lock().refresh().is_err_and(|error| error.kind() == io::ErrorKind::NotFound);
        is_gone || self.settings().listen != self.first_settings.listen
    }

    /// Returns the zone of a namespace; `None` until the agent has learnt it.
    pub(crate) fn zone(&self, namespace: &str) -> Option<Arc<Zone>> {
        let mut zones = self.zones.lock();
        if !zones.contains_key(namespace) {
            let settings = self.settings();
            zones.retain(|known, _| settings.askers.values().any(|asking| asking == known));
            zones.insert(namespace.to_owned(), Followed::new(self.dir.join(zone_file(namespace)), parse));
        }
        zones.get_mut(namespace)?.current()
    }

    pub(crate) fn upstreams(&self) -> Upstreams {
        let (settings, host) = (self.settings(), self.host_resolvers.lock().current().unwrap_or_default());
        let mut servers = settings.forwarders.clone();
        if servers.is_empty() {
            servers = host.servers();
            servers.retain(|server| server.ip() != settings.listen.ip());
        }
        Upstreams { servers, timeout: host.timeout() }
    }
}
