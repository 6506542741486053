//! Connections of a terminating gateway to services outside the mesh.

use std::collections::HashMap;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use model::Name;
use parking_lot::Mutex;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{PrivateKeyDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use sandbox::beneath::{Links, Root};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use crate::balance::Lease;
use crate::config::{LinkedService, LinkedTls};
use crate::outbound::{DialError, HANDSHAKE_TIMEOUT, search};
use crate::proxy::Proxy;
use crate::socket::{self, ReadAhead, Socket};
use crate::tls;

/// The time after which the files are read again, since a template may renew them.
const RELOAD_AFTER: Duration = Duration::from_secs(30);
const MAX_FILE_BYTES: u64 = 4 << 20;

/// The TLS settings of linked services, each with the time of reading.
#[derive(Default)]
pub(crate) struct Egress(Mutex<HashMap<Name, (Instant, Arc<ClientConfig>)>>);

impl Egress {
    fn config(
        &self,
        alloc_dir: &Root,
        service: &Name,
        settings: &LinkedTls,
    ) -> io::Result<Arc<ClientConfig>> {
        let mut configs = self.0.lock();
        if let Some((_, config)) =
            configs.get(service).filter(|(read_at, _)| read_at.elapsed() < RELOAD_AFTER)
        {
            return Ok(Arc::clone(config));
        }

        let config = Arc::new(load(alloc_dir, settings)?);
        configs.insert(Name::clone(service), (Instant::now(), Arc::clone(&config)));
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
    let stream = socket::connect(&address, linked.destination.connect_timeout).await?;
    let Some(settings) = &linked.tls else { return Ok(Box::new(stream)) };

    let config = proxy.egress.config(&proxy.alloc_dir, &linked.destination.service.name, settings)?;
    let host = address.rsplit_once(':').map_or(&*address, |(host, _)| host).trim_matches(['[', ']']);
    let name = ServerName::try_from(settings.server_name.as_deref().unwrap_or(host).to_owned());
    let handshake =
        TlsConnector::from(config).connect(name.map_err(io::Error::other)?, ReadAhead::new(stream));
    Ok(Box::new(timeout(HANDSHAKE_TIMEOUT, handshake).await.map_err(io::Error::from)??))
}

fn load(alloc_dir: &Root, settings: &LinkedTls) -> io::Result<ClientConfig> {
    let roots = if let Some(path) = &settings.ca_file {
        tls::roots(&read(alloc_dir, path)?)?
    } else {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        roots
    };

    let builder = ClientConfig::builder_with_provider(tls::provider()).with_safe_default_protocol_versions();
    let builder = builder.map_err(io::Error::other)?.with_root_certificates(roots);
    let Some((certificate, key)) = &settings.identity else { return Ok(builder.with_no_client_auth()) };
    let key = PrivateKeyDer::from_pem_slice(&read(alloc_dir, key)?).map_err(io::Error::other)?;
    builder
        .with_client_auth_cert(tls::certificates(&read(alloc_dir, certificate)?)?, key)
        .map_err(io::Error::other)
}

fn read(alloc_dir: &Root, path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = alloc_dir
        .open_file(path, Links::Inside)
        .and_then(|file| file.take(MAX_FILE_BYTES).read_to_end(&mut bytes));
    read.map_err(|error| io::Error::other(format!("/alloc/{}: {error}", path.display())))?;
    Ok(bytes)
}
