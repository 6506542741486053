//! Requests to the Consul agent: over TCP or a unix socket, with TLS, certificates and passwords as its operator wants
//! them.
//!
//! Limits: one agent.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use connector::{Tls, Trust};
use hyper::{Request, StatusCode};
use primitives::{Name, Secret};
use serde_json::{Value, json};

use super::exchange::{Peer, RemoteError, Response, decode, foreign_response};
use crate::{Budget, Document, KeptConnection};

const NAME: &str = "Consul";
const TIMEOUT: Duration = Duration::from_secs(5);
const AUTH_METHOD: &str = "nomad-workloads";
const LIMIT_HINT: &str = " (this host may have reached Consul's limits.http_max_conns_per_client)";

/// The settings for connecting to the Consul agent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConsulSettings {
    /// `host:port`, or the path of a unix socket.
    pub address: String,
    /// Token for it; may be empty.
    pub token: Secret,
    /// `user:password` for a proxy before it; may be empty.
    pub auth: Secret,
    /// Whether it speaks TLS.
    pub tls: bool,
    /// Whether its certificate is checked.
    pub verify: bool,
    /// Authorities that sign it, instead of those that the host trusts.
    pub ca_file: Option<PathBuf>,
    /// Certificate that is shown to it, and the key of that.
    pub identity: Option<(PathBuf, PathBuf)>,
    /// The timeout of a request; 5 s by default.
    pub timeout: Option<Duration>,
    /// The auth method that services log in with; `nomad-workloads` when empty.
    pub service_auth_method: String,
    /// The same for tasks.
    pub task_auth_method: String,
    /// The connection for all requests; without one, each opens its own.
    pub connection: Option<KeptConnection>,
}

impl ConsulSettings {
    /// The same agent, asked with another token.
    pub fn with_token(&self, token: Secret) -> Self {
        Self { token, ..self.clone() }
    }

    /// The same agent, asked over a connection that stays open.
    pub fn with_connection(&self, connection: KeptConnection) -> Self {
        Self { connection: Some(connection), ..self.clone() }
    }

    /// Reads a path.
    ///
    /// # Errors
    /// The agent is unreachable, or refuses.
    pub async fn get(&self, path: &str) -> Result<Value, RemoteError> {
        Ok(decode(NAME, &self.send("GET", path, &Value::Null).await?, &Value::Null)?.json)
    }

    /// Writes to a path.
    ///
    /// # Errors
    /// The agent is unreachable, or refuses.
    pub async fn put(&self, path: &str, body: &Value) -> Result<(), RemoteError> {
        let answer = self.send("PUT", path, body).await?;
        if answer.status.is_success() { Ok(()) } else { decode(NAME, &answer, &Value::Null).map(drop) }
    }

    /// Makes a query that may block for `wait`.
    pub async fn query(&self, path: &str, wait: Duration, budget: &Budget) -> Result<Indexed, RemoteError> {
        // Consul adds up to a sixteenth.
        let answer = self.send_with("GET", path, &Value::Null, wait + wait / 16, budget).await?;
        let number = |header: &str| answer.headers.get(header)?.to_str().ok()?.parse::<u64>().ok();
        let index = number("x-consul-index");
        // A 404 without an index is a proxy's, and says nothing about the key.
        let is_absent = answer.status == StatusCode::NOT_FOUND;
        if is_absent && index.is_none() {
            return Err(foreign_response(NAME, &answer, &Value::Null));
        }
        Ok(Indexed {
            body: if is_absent { Document::default() } else { decode(NAME, &answer, &Value::Null)? },
            index,
            staleness: Duration::from_millis(number("x-consul-lastcontact").unwrap_or(0)),
        })
    }

    /// Exchanges an identity for a token, which is empty if Consul has no ACLs.
    pub async fn login(&self, method: &str, identity: &Secret, holder: &str) -> Result<Secret, RemoteError> {
        let method = if method.is_empty() { AUTH_METHOD } else { method };
        let body = json!({ "AuthMethod": method, "BearerToken": identity.reveal(), "Meta": { "requested_by": holder } });
        let answer = self.with_token(Secret::default()).send("POST", "/v1/acl/login", &body).await?;
        if answer.status == StatusCode::UNAUTHORIZED && answer.body.starts_with(b"ACL support disabled") {
            return Ok(Secret::default());
        }
        if answer.status == StatusCode::NOT_FOUND {
            return Err(foreign_response(NAME, &answer, &body["BearerToken"]));
        }
        let response = decode(NAME, &answer, &body["BearerToken"])?.json;
        let token =
            response["SecretID"].as_str().ok_or_else(|| RemoteError::not_found("Consul issued no token"))?;
        Ok(Secret::new(token.to_owned()))
    }

    /// Destroys a token that came from a login. One that Consul does not know is gone already.
    pub async fn logout(&self, token: &Secret) -> Result<(), RemoteError> {
        if token.reveal().is_empty() {
            return Ok(());
        }
        let answer = self.with_token(token.clone()).send("POST", "/v1/acl/logout", &Value::Null).await?;
        match decode(NAME, &answer, &Value::Null) {
            Ok(_) | Err(RemoteError::Refused { .. } | RemoteError::TooLarge(_)) => Ok(()),
            Err(outage @ RemoteError::Unavailable(_)) => Err(outage),
        }
    }

    /// Returns why Consul cannot take logins now.
    pub async fn outage(&self) -> Option<String> {
        match self.get("/v1/status/leader").await {
            Ok(leader) => (leader == "").then(|| "Consul has no leader".to_owned()),
            Err(RemoteError::Unavailable(reason)) => Some(reason),
            Err(RemoteError::Refused { .. } | RemoteError::TooLarge(_)) => None,
        }
    }

    async fn send(&self, method: &str, path: &str, body: &Value) -> Result<Response, RemoteError> {
        self.send_with(method, path, body, Duration::ZERO, &Budget::default()).await
    }

    async fn send_with(
        &self,
        method: &str,
        path: &str,
        body: &Value,
        wait: Duration,
        budget: &Budget,
    ) -> Result<Response, RemoteError> {
        let tls = self.tls.then(|| Tls {
            server_name: None,
            trust: Trust::new(self.verify, self.ca_file.clone()),
            identity: self.identity.clone(),
        });
        let auth = match self.auth.reveal() {
            "" => String::new(),
            auth => format!("Basic {}", STANDARD.encode(auth)),
        };
        let timeout = self.timeout.unwrap_or(TIMEOUT) + wait;
        let peer = Peer {
            name: NAME,
            address: &self.address,
            tls,
            timeout,
            budget,
            connection: self.connection.as_ref(),
            hangup_hint: LIMIT_HINT,
        };
        let headers = [("x-consul-token", self.token.reveal()), ("authorization", &auth)];
        let response = peer.send(Request::builder().method(method).uri(path), &headers, body).await?;

        // Newer versions say so before they hang up.
        if response.status == StatusCode::TOO_MANY_REQUESTS {
            return Err(RemoteError::Unavailable(format!("{NAME} responded with 429{LIMIT_HINT}")));
        }
        Ok(response)
    }
}

/// The node attributes that follow from the response of `/v1/agent/self`. `private_ip` finds the host's address.
pub fn attributes(own: &Value, private_ip: impl FnOnce() -> Option<String>) -> Vec<(Name, Name)> {
    let config = &own["Config"];
    let version = config["Version"].as_str();
    let is_enterprise = version.map(|version| version.contains("+ent"));
    let word = |yes: bool| if yes { "true" } else { "false" };
    let debug = &own["DebugConfig"];
    // A port that is switched off is -1.
    let ports = ["GRPCPort", "GRPCTLSPort"].map(|name| debug[name].as_i64());
    let grpc = ports.into_iter().flatten().find(|port| *port > 0).or(ports[0]).map(|port| port.to_string());
    let dns_port = debug["DNSPort"].as_i64().map(|port| port.to_string());
    let dns_address = dns_address(&debug["DNSAddrs"], private_ip);
    let all = [
        ("consul.version", version),
        ("consul.sku", is_enterprise.map(|yes| if yes { "ent" } else { "oss" })),
        ("consul.revision", config["Revision"].as_str()),
        ("consul.server", config["Server"].as_bool().map(word)),
        ("consul.ft.namespaces", is_enterprise.map(word)),
        ("consul.connect", debug["ConnectEnabled"].as_bool().map(word)),
        ("consul.grpc", grpc.as_deref()),
        ("consul.dns.port", dns_port.as_deref()),
        ("unique.consul.dns.addr", dns_address.as_deref()),
        ("consul.datacenter", config["Datacenter"].as_str()),
        ("unique.consul.name", config["NodeName"].as_str()),
    ];
    all.into_iter().filter_map(|(key, value)| Some((Name::from(key), Name::from(value?)))).collect()
}

/// Picks, from listeners such as `udp://0.0.0.0:8600`, an address that tasks with a network of their own can reach.
fn dns_address(listeners: &Value, private_ip: impl FnOnce() -> Option<String>) -> Option<String> {
    let ip_of =
        |listener: &Value| Some(listener.as_str()?.split_once("://")?.1.parse::<SocketAddr>().ok()?.ip());
    let ip = listeners.as_array()?.iter().filter_map(ip_of).find(|ip| !ip.is_loopback())?;
    if ip.is_unspecified() { private_ip().filter(|ip| !ip.is_empty()) } else { Some(ip.to_string()) }
}

/// The response to a blocking query.
pub struct Indexed {
    /// Null for keys that do not exist.
    pub body: Document,
    /// None if the endpoint cannot block.
    pub index: Option<u64>,
    /// The time since the answering server last heard from its leader.
    pub staleness: Duration,
}
