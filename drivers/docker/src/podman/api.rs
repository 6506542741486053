//! Podman's own API (libpod), for what its Docker-compatible API lacks.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE;
use serde_json::{Value, json};
use text::percent_encode;

use super::oom;
use crate::address::Address;
use crate::answer::{id, text};
use crate::api::{Api, Call, Error};
use crate::container::ALLOC_LABEL;
use crate::daemon::{Connection, Info};
use crate::exit::{ContainerState, KILLED, nanoseconds};
use crate::pull::Pull;

/// The version of Docker's API that Podman 4 and 5 implement.
const COMPATIBLE: (u32, u32) = (1, 41);

/// A Podman service.
#[derive(Clone, Debug, Default)]
pub(crate) struct Libpod {
    pub(super) socket: PathBuf,
    pub(super) api: Api,
    pub(crate) rootless: bool,
    pub(super) cgroup_v2: bool,
}

impl Libpod {
    /// Asks the service at `unix://PATH` about itself.
    pub(crate) async fn connect(endpoint: &str, timeout: Duration) -> Result<Connection, Error> {
        let api = Api::new(Address::without_tls(endpoint), timeout);
        let socket = endpoint.trim_start_matches("unix://").into();
        let mut libpod = Self { socket, api: api.clone(), ..Self::default() };
        let found = libpod.get("info").await?;
        libpod.rootless = found["host"]["security"]["rootless"] == true;
        libpod.cgroup_v2 = found["host"]["cgroupVersion"] == "v2";
        let info = Info {
            api_version: COMPATIBLE,
            server_version: text(&found["version"]["Version"]),
            uses_systemd: found["host"]["cgroupManager"] == "systemd",
            ..Info::default()
        };
        Ok(Connection { api, info: Arc::new(info), libpod: Some(libpod) })
    }

    /// Creates a container and returns its id.
    pub(crate) async fn create(&self, spec: &Value) -> Result<String, Error> {
        id(&self.api.json(request("POST", "containers/create").json(spec)).await?)
    }

    /// Returns the state of a container in Docker's terms. Podman has more states, and says that a container which was
    /// asked to stop is no longer running.
    pub(crate) async fn state(&self, container: &str) -> Result<ContainerState, Error> {
        let found = self.get(&format!("containers/{container}/json")).await?;
        let (id, state) = (id(&found)?, &found["State"]);
        let mut known = ContainerState::of(state);
        if !known.oom_killed && known.exit_code == KILLED {
            known.oom_killed =
                tokio::task::spawn_blocking(move || oom::is_logged(&id)).await.unwrap_or(false);
        }
        known.running = matches!(state["Status"].as_str(), Some("running" | "paused" | "stopping"));
        // After a power loss the exit code is 0, which must not count as a success.
        let vanished = !known.running && known.finished_at.as_deref().and_then(nanoseconds).is_none();
        known.error = vanished.then(|| "its container stopped without an exit code".to_owned());
        Ok(known)
    }

    /// The call that is answered when a container has ended. For the Docker-compatible one, Podman 4.3 polls without a pause.
    pub(crate) fn wait_call(container: &str) -> Call {
        request("POST", &format!("containers/{container}/wait"))
    }

    /// The call that changes a running container's limits.
    pub(crate) fn update_call(container: &str) -> Call {
        request("POST", &format!("containers/{container}/update"))
    }

    /// Kills and removes a container. Podman can only do so together with those that joined its namespaces.
    pub(crate) async fn remove(&self, container: &str) -> Result<(), Error> {
        // A container that is too damaged to be inspected must still be removed.
        ignore_refusal(self.finish_stops(container).await)?;
        let path = format!("containers/{container}?force=true&timeout=0&depend=true&v=true&volumes=true");
        self.api.bytes(request("DELETE", &path)).await.map(drop)
    }

    /// Ends a container that is stopping, and those that joined it and are stopping too. Podman 4.3 would remove them
    /// without a kill, and leave that to a timer which dies with its service.
    async fn finish_stops(&self, container: &str) -> Result<(), Error> {
        let found = self.get(&format!("containers/{container}/json")).await?;
        if found["State"]["Status"] == "stopping" {
            self.kill(container).await?;
        }

        let Some(alloc) = found["Config"]["Labels"][ALLOC_LABEL].as_str() else { return Ok(()) };
        let filters = percent_encode(&json!({ "label": [format!("{ALLOC_LABEL}={alloc}")] }).to_string());
        let siblings = self.get(&format!("containers/json?all=true&filters={filters}")).await?;
        for sibling in siblings.as_array().map_or(&[][..], Vec::as_slice) {
            if sibling["State"] == "stopping" {
                let sibling = id(sibling)?;
                ignore_refusal(self.finish_stop_if_joined(&sibling, &found["Id"]).await)?;
            }
        }
        Ok(())
    }

    /// Gives a container that has joined `owner` its timeout to end, and then kills it.
    async fn finish_stop_if_joined(&self, container: &str, owner: &Value) -> Result<(), Error> {
        let found = self.get(&format!("containers/{container}/json")).await?;
        if !found["Dependencies"].as_array().is_some_and(|joined| joined.contains(owner)) {
            return Ok(());
        }
        let timeout = Duration::from_secs(found["Config"]["StopTimeout"].as_u64().unwrap_or(0));
        // Whatever the answer, the kill settles it.
        let _ = self.api.with_timeout(timeout).bytes(Self::wait_call(container)).await;
        self.kill(container).await
    }

    /// Kills a container; one that has ended is fine.
    async fn kill(&self, container: &str) -> Result<(), Error> {
        let call = request("POST", &format!("containers/{container}/kill?signal=SIGKILL"));
        ignore_refusal(self.api.bytes(call).await.map(drop))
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
            request = request.header("X-Registry-Auth", &URL_SAFE.encode(login.to_string()));
        }
        let body = self.api.with_timeout(pull.timeout).bytes(request).await?;
        for report in serde_json::Deserializer::from_slice(&body).into_iter::<Value>() {
            if let Some(error) = text(&report?["error"]) {
                return Err(Error::Reported(error));
            }
        }
        Ok(())
    }

    async fn get(&self, path: &str) -> Result<Value, Error> {
        self.api.json(request("GET", path)).await
    }
}

fn request(method: &str, path: &str) -> Call {
    Call::new(method, &format!("/v4.0.0/libpod/{path}"))
}

fn ignore_refusal(result: Result<(), Error>) -> Result<(), Error> {
    if matches!(result, Err(Error::Refused { .. })) { Ok(()) } else { result }
}
