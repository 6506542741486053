//! One real server as a process of its own, with mutual TLS and its log on disk.
//!
//! Limits: it is killed when this is dropped, and its directory removed. It listens on loopback only.

use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use serde_json::Value;

use super::{http, process};

/// The timeout for a server to become leader.
const READY: Duration = Duration::from_secs(20);
/// Time between two looks.
const LOOK: Duration = Duration::from_millis(5);

/// A running server.
pub(crate) struct Server {
    binary: PathBuf,
    dir: PathBuf,
    /// The directory of the cluster's certificates.
    certificates: PathBuf,
    config: PathBuf,
    child: Child,
    /// Address of its HTTP API.
    pub(crate) http: SocketAddr,
    /// Address for clients.
    pub(crate) rpc: SocketAddr,
}

impl Server {
    /// Makes certificates, starts a server and waits until it leads.
    pub(crate) fn start(binary: &Path) -> Result<Self> {
        Self::start_with(binary, "")
    }

    /// As [`Server::start`], with further settings in its `server` block.
    pub(crate) fn start_with(binary: &Path, settings: &str) -> Result<Self> {
        Self::start_cluster(binary, 1, settings)?.pop().context("no server was started")
    }

    /// Starts the servers of one region and waits until each knows the leader.
    pub(crate) fn start_cluster(binary: &Path, count: usize, settings: &str) -> Result<Vec<Self>> {
        let mut servers: Vec<Self> = Vec::new();
        for number in 0..count {
            let dir = std::env::temp_dir().join(format!("nomadctl-bench-{}-{number}", std::process::id()));
            fs::create_dir_all(&dir)?;
            let mut settings = format!("bootstrap_expect = {count} {settings}");
            let certificates = if let Some(first) = servers.first() {
                let join = format!(r#"retry_join = ["{}"] retry_interval = "1s""#, first.rpc);
                settings = format!("{settings} server_join {{ {join} }}");
                first.dir.clone()
            } else {
                create_certificates(binary, &dir)?;
                dir.clone()
            };

            let http = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?;
            let rpc = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?;
            let config = dir.join("server.hcl");
            fs::write(&config, configuration(number, &dir, &certificates, http, rpc, &settings))?;
            let child = spawn(binary, &dir, &config)?;
            servers.push(Self { binary: binary.to_owned(), dir, certificates, config, child, http, rpc });
        }

        servers.iter_mut().try_for_each(Self::await_leader)?;
        Ok(servers)
    }

    /// Returns the JSON at a path of its API.
    pub(crate) fn get(&self, path: &str) -> Result<Value> {
        http::request(self.http, "GET", path, "")
    }

    /// Writes to a path of its API.
    pub(crate) fn put(&self, path: &str, body: &Value) -> Result<()> {
        http::request(self.http, "PUT", path, &body.to_string()).map(drop)
    }

    /// Returns one of its Raft statistics, such as `term`.
    pub(crate) fn raft_stat(&self, name: &str) -> Result<u64> {
        let agent = self.get("/v1/agent/self")?;
        let number = agent["stats"]["raft"][name].as_str().and_then(|text| text.parse::<u64>().ok());
        number.with_context(|| format!("the server reports no {name}"))
    }

    /// Returns its resident memory.
    pub(crate) fn megabytes(&self) -> Result<f64> {
        Ok(process::resident(self.pid())?.megabytes())
    }

    /// Its pid.
    pub(crate) fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Its directory.
    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    /// Paths of the authority's certificate, and of the clients' certificate and key.
    pub(crate) fn client_files(&self) -> [PathBuf; 3] {
        ["nomad-agent-ca.pem", "global-client-nomad.pem", "global-client-nomad-key.pem"]
            .map(|name| self.certificates.join(name))
    }

    /// Kills it as a power cut would, and starts it again at once.
    pub(crate) fn restart(&mut self) -> Result<()> {
        self.child.kill()?;
        self.child.wait()?;
        self.child = spawn(&self.binary, &self.dir, &self.config)?;
        Ok(())
    }

    /// Waits until it knows a leader.
    pub(crate) fn await_leader(&mut self) -> Result<()> {
        let deadline = Instant::now() + READY;
        loop {
            let leads = http::request(self.http, "GET", "/v1/status/leader", "")
                .is_ok_and(|leader| leader.as_str().is_some_and(|leader| !leader.is_empty()));
            if leads {
                return Ok(());
            }
            if let Some(status) = self.child.try_wait()? {
                bail!("the server ended with {status}; see {}", self.dir.join("server.log").display());
            }
            if Instant::now() > deadline {
                bail!("the server does not lead after {} s", READY.as_secs());
            }
            sleep(LOOK);
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        let _ = fs::remove_dir_all(&self.dir);
    }
}

fn create_certificates(binary: &Path, dir: &Path) -> Result<()> {
    for args in [&["ca", "create"][..], &["cert", "create", "-server"], &["cert", "create", "-client"]] {
        let output = Command::new(binary).arg("tls").args(args).current_dir(dir).output()?;
        if !output.status.success() {
            bail!("tls {args:?} failed: {}", String::from_utf8_lossy(&output.stderr));
        }
    }
    Ok(())
}

fn spawn(binary: &Path, dir: &Path, config: &Path) -> Result<Child> {
    let log = File::options().create(true).append(true).open(dir.join("server.log"))?;
    let mut command = Command::new(binary);
    command.arg("agent").arg("-config").arg(config);
    command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
    command.spawn().with_context(|| format!("cannot run {}", binary.display()))
}

fn configuration(
    number: usize,
    dir: &Path,
    certificates: &Path,
    http: SocketAddr,
    rpc: SocketAddr,
    settings: &str,
) -> String {
    let (dir, certificates) = (dir.display(), certificates.display());
    format!(
        r#"name = "bench-{number}"
data_dir = "{dir}/data"
bind_addr = "127.0.0.1"
ports {{ http = {} rpc = {} }}
server {{ enabled = true {settings} }}
telemetry {{ prometheus_metrics = true }}
limits {{
  http_max_conns_per_client = 0
  rpc_max_conns_per_client = 0
}}
tls {{
  rpc = true
  ca_file = "{certificates}/nomad-agent-ca.pem"
  cert_file = "{certificates}/global-server-nomad.pem"
  key_file = "{certificates}/global-server-nomad-key.pem"
}}
"#,
        http.port(),
        rpc.port()
    )
}
