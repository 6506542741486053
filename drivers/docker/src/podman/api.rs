//! Podman's own API (libpod), for what its Docker-compatible API lacks.
//!
//! Limits: one connection per request, and responses of 4 MiB.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE;
use bollard::errors::Error;
use bollard::models::{ContainerState, SystemInfo};
use bollard::{ClientVersion, Docker};
use http_body_util::{BodyExt, Full, Limited};
use hyper::Request;
use hyper::body::Bytes;
use hyper::http::request::Builder;
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use text::percent_encode;
use tokio::net::UnixStream;

use super::oom;
use crate::daemon::Connection;
use crate::exit::nanoseconds;
use crate::pull::Pull;

const MAX_RESPONSE: usize = 4 << 20;
/// The version of Docker's API that Podman 4 and 5 implement.
const COMPATIBLE: ClientVersion = ClientVersion { major_version: 1, minor_version: 41 };
const KILLED: i64 = 137;

/// A Podman service.
#[derive(Clone, Debug, Default)]
pub(crate) struct Libpod {
    pub(super) socket: PathBuf,
    pub(super) timeout: Duration,
    pub(super) rootless: bool,
    pub(super) cgroup_v2: bool,
}

impl Libpod {
    /// Asks the service at `unix://PATH` about itself.
    pub(crate) async fn connect(endpoint: &str, timeout: Duration) -> Result<Connection, Error> {
        let mut libpod =
            Self { socket: endpoint.trim_start_matches("unix://").into(), timeout, ..Self::default() };
        let found = libpod.get("info").await?;
        libpod.rootless = found["host"]["security"]["rootless"] == true;
        libpod.cgroup_v2 = found["host"]["cgroupVersion"] == "v2";
        let info = SystemInfo {
            server_version: text(&found["version"]["Version"]),
            cgroup_driver: found["host"]["cgroupManager"].as_str().and_then(|name| name.parse().ok()),
            ..SystemInfo::default()
        };
        let api = Docker::connect_with_unix(endpoint, timeout.as_secs(), &COMPATIBLE)?;
        Ok(Connection { api, info: Arc::new(info), libpod: Some(libpod) })
    }

    /// Creates a container and returns its id.
    pub(crate) async fn create(&self, spec: &Value) -> Result<String, Error> {
        let body = self.send(request("POST", "containers/create"), spec.to_string(), self.timeout).await?;
        id(&serde_json::from_slice(&body)?)
    }

    /// Returns the state of a container in Docker's terms. Podman has more states, and says that a container which was
    /// asked to stop is no longer running.
    pub(crate) async fn state(&self, container: &str) -> Result<ContainerState, Error> {
        let found = self.get(&format!("containers/{container}/json")).await?;
        let (id, state) = (id(&found)?, &found["State"]);
        let exit_code = state["ExitCode"].as_i64();
        let mut oom_killed = state["OOMKilled"] == true;
        if !oom_killed && exit_code == Some(KILLED) {
            oom_killed = tokio::task::spawn_blocking(move || oom::is_logged(&id)).await.unwrap_or(false);
        }
        let running = matches!(state["Status"].as_str(), Some("running" | "paused" | "stopping"));
        // After a power loss the exit code is 0, which must not count as a success.
        let vanished = !running && state["FinishedAt"].as_str().and_then(nanoseconds).is_none();
        Ok(ContainerState {
            running: Some(running),
            error: vanished.then(|| "its container stopped without an exit code".to_owned()),
            oom_killed: Some(oom_killed),
            exit_code,
            started_at: text(&state["StartedAt"]),
            finished_at: text(&state["FinishedAt"]),
            ..ContainerState::default()
        })
    }

    /// Kills and removes a container. Podman can only do so together with those that joined its namespaces.
    pub(crate) async fn remove(&self, container: &str) -> Result<(), Error> {
        let path = format!("containers/{container}?force=true&timeout=0&depend=true&v=true&volumes=true");
        self.send(request("DELETE", &path), String::new(), self.timeout).await.map(drop)
    }

    /// Returns the id of a local image.
    pub(super) async fn image_id(&self, name: &str) -> Result<String, Error> {
        id(&self.get(&format!("images/{}/json", percent_encode(name))).await?)
    }

    /// Pulls an image. Short names are resolved as the host's `registries.conf` says.
    pub(crate) async fn pull(&self, pull: &Pull) -> Result<(), Error> {
        let mut path = format!("images/pull?quiet=true&reference={}", percent_encode(&pull.image));
        path.extend(pull.parameters.iter().map(|(key, value)| format!("&{key}={}", percent_encode(value))));
        let mut request = request("POST", &path);
        if let Some(login) = &pull.credentials {
            let login = json!({
                "username": login.username, "password": login.password, "identitytoken": login.identitytoken,
            });
            request = request.header("X-Registry-Auth", URL_SAFE.encode(login.to_string()));
        }
        let body = self.send(request, String::new(), pull.timeout).await?;
        for report in serde_json::Deserializer::from_slice(&body).into_iter::<Value>() {
            if let Some(error) = text(&report?["error"]) {
                return Err(Error::DockerStreamError { error });
            }
        }
        Ok(())
    }

    async fn get(&self, path: &str) -> Result<Value, Error> {
        Ok(serde_json::from_slice(&self.send(request("GET", path), String::new(), self.timeout).await?)?)
    }

    async fn send(&self, request: Builder, body: String, timeout: Duration) -> Result<Bytes, Error> {
        let exchange = async {
            let stream = TokioIo::new(UnixStream::connect(&self.socket).await?);
            let (mut sender, connection) = hyper::client::conn::http1::handshake(stream).await?;
            // The connection ends when this drops the sender.
            let response = async move {
                let (head, body) =
                    sender.send_request(request.body(Full::<Bytes>::from(body))?).await?.into_parts();
                let body = Limited::new(body, MAX_RESPONSE).collect().await.map_err(io::Error::other)?;
                Ok::<_, Error>((head.status, body.to_bytes()))
            };
            tokio::join!(response, connection).0
        };
        let (status, body) =
            tokio::time::timeout(timeout, exchange).await.map_err(|_| Error::RequestTimeoutError)??;
        if status.is_success() {
            return Ok(body);
        }
        let message = serde_json::from_slice::<Value>(&body).ok().and_then(|error| text(&error["message"]));
        let message = message.unwrap_or_else(|| status.to_string());
        Err(Error::DockerResponseServerError { status_code: status.as_u16(), message })
    }
}

fn request(method: &str, path: &str) -> Builder {
    let request = Request::builder().method(method).uri(format!("/v4.0.0/libpod/{path}"));
    request.header("host", "podman").header("content-type", "application/json")
}

fn text(value: &Value) -> Option<String> {
    value.as_str().filter(|text| !text.is_empty()).map(str::to_owned)
}

fn id(response: &Value) -> Result<String, Error> {
    Ok(text(&response["Id"]).ok_or_else(|| io::Error::other("Podman's response has no id"))?)
}
