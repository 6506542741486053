//! Connections of a terminating gateway to services outside the mesh.

use std::collections::HashMap;
use std::io::{self, Read as _};
use std::path::Path;
use std::time::{Duration, Instant};

use connector::{Connector, Endpoint, Tls, TlsClient, Trust};
use model::Name;
use parking_lot::Mutex;
use sandbox::beneath::{Links, Root};
use text::with_causes;
use tokio::time::timeout;

use crate::balance::Lease;
use crate::config::{LinkedService, LinkedTls};
use crate::link::{Link, Peer};
use crate::outbound::{DialError, search, tls_timeout};
use crate::proxy::Proxy;
use crate::socket::{ReadAhead, Socket};

/// The time after which the files are read again, since a template may renew them.
const RELOAD_AFTER: Duration = Duration::from_secs(30);
const MAX_FILE_BYTES: u64 = 4 << 20;

/// The TLS settings of linked services, each with the time of reading.
#[derive(Default)]
pub(crate) struct Egress(Mutex<HashMap<Name, (Instant, TlsClient)>>);

impl Egress {
    fn config(&self, alloc_dir: &Root, service: &Name, settings: &LinkedTls) -> io::Result<TlsClient> {
        let mut configs = self.0.lock();
        if let Some((_, config)) =
            configs.get(service).filter(|(read_at, _)| read_at.elapsed() < RELOAD_AFTER)
        {
            return Ok(config.clone());
        }

        let config = load(alloc_dir, settings)?;
        configs.insert(Name::clone(service), (Instant::now(), config.clone()));
        Ok(config)
    }
}

/// Connects to an instance. It does not wait for one, since the caller's proxy does.
pub(crate) async fn connect(
    proxy: &Proxy,
    linked: &LinkedService,
) -> Result<(Box<dyn Socket>, Lease), DialError> {
    search(proxy, &linked.destination, Duration::ZERO, |address| connect_to(proxy, linked, address)).await
}

async fn connect_to(
    proxy: &Proxy,
    linked: &LinkedService,
    address: Name,
) -> Result<Box<dyn Socket>, DialError> {
    let stream =
        Link::connect(&address, linked.destination.connect_timeout, Peer::Instance, &proxy.memory).await?;
    let Some(settings) = &linked.tls else { return Ok(Box::new(stream)) };

    let config = proxy.egress.config(&proxy.alloc_dir, &linked.destination.service.name, settings)?;
    let endpoint = Endpoint::Tcp(address.to_string());
    let handshake = config.secure(&endpoint, ReadAhead::new(stream));
    let limit = tls_timeout(proxy, &linked.destination, &address);
    Ok(Box::new(timeout(limit, handshake).await.map_err(io::Error::from)??))
}

fn load(alloc_dir: &Root, settings: &LinkedTls) -> io::Result<TlsClient> {
    // Not by its path, which could name a directory of the host.
    let cas = settings.ca_file.as_ref().map(|path| read(alloc_dir, path)).transpose()?;
    let tls = Tls {
        trust: cas.map_or(Trust::System, |pem| Trust::Pem(String::from_utf8_lossy(&pem).into_owned())),
        server_name: settings.server_name.clone(),
        identity: settings.identity.clone(),
    };
    let client = Connector::global().load_tls_with(&tls, |path| read(alloc_dir, path));
    Ok(client.map_err(|error| io::Error::other(with_causes(&error)))?.for_any_protocol())
}

fn read(alloc_dir: &Root, path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = alloc_dir
        .open_file(path, Links::Inside)
        .and_then(|file| file.take(MAX_FILE_BYTES).read_to_end(&mut bytes));
    read.map_err(|error| io::Error::other(format!("/alloc/{}: {error}", path.display())))?;
    Ok(bytes)
}
