//! Credentials for a registry: those of the task, else of the daemon's usual configuration file, else of a helper
//! program.
//!
//! Bounds: files and answers of 1 MiB, ten seconds for a helper.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use serde::Deserialize;
use serde_json::json;
use tokio::io::AsyncWriteExt;

use crate::config::Config;
use crate::settings::DockerSettings;

const MAX_BYTES: u64 = 1 << 20;
const ANSWER: Duration = Duration::from_secs(10);
/// The name of the default registry in configuration files.
const HUB: &str = "https://index.docker.io/v1/";
/// Its aliases in image names and in files.
const HUB_NAMES: [&str; 3] = ["index.docker.io", "docker.io", "registry-1.docker.io"];
/// Name by which a helper says that its secret is a token.
const TOKEN: &str = "<token>";

/// What a registry is told.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Credentials {
    pub(crate) username: Option<String>,
    pub(crate) password: Option<String>,
    pub(crate) identitytoken: Option<String>,
    email: Option<String>,
    serveraddress: Option<String>,
}

impl Credentials {
    /// Returns the value of `X-Registry-Auth`. It is written as in addresses; a daemon takes one that it cannot read for none.
    pub(crate) fn header(&self) -> String {
        let login = json!({
            "username": self.username, "password": self.password, "identitytoken": self.identitytoken,
            "email": self.email, "serveraddress": self.serveraddress,
        });
        URL_SAFE.encode(login.to_string())
    }
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct ConfigFile {
    auths: BTreeMap<String, Entry>,
    creds_store: String,
    cred_helpers: BTreeMap<String, String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Entry {
    auth: String,
    username: String,
    password: String,
    identitytoken: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct HelperCredentials {
    username: String,
    secret: String,
}

/// Returns the credentials for an image; `None` to pull it as nobody.
///
/// # Errors
/// Text that says which file or helper failed.
pub(crate) async fn credentials(
    settings: &DockerSettings,
    config: &Config,
) -> Result<Option<Credentials>, String> {
    if let Some(auth) = config.block("auth")
        // Podman's block may only say whether to verify TLS.
        && (auth.bool("tls_verify").is_none() || auth.text("username").is_some())
    {
        let own = |key: &str| auth.text(key).filter(|text| !text.is_empty());
        return Ok(Some(Credentials {
            username: own("username"),
            password: own("password"),
            email: own("email"),
            serveraddress: own("server_address"),
            ..Credentials::default()
        }));
    }
    let server = server_of(&config.image);
    if let Some(path) = &settings.auth_config
        && let Some(found) = from_file(path, server).await?
    {
        return Ok(Some(found));
    }
    match &settings.auth_helper {
        Some(helper) => from_helper(helper, server).await,
        None => Ok(None),
    }
}

/// Returns the registry of an image: the first part of its name, if that can be a host.
pub(crate) fn server_of(image: &str) -> &str {
    match image.split_once('/') {
        Some((first, _)) if HUB_NAMES.contains(&first) => HUB,
        Some((first, _)) if first.contains(['.', ':']) || first == "localhost" => first,
        _ => HUB,
    }
}

async fn from_file(path: &Path, server: &str) -> Result<Option<Credentials>, String> {
    let failed = |error: &dyn std::fmt::Display| format!("cannot read {}: {error}", path.display());
    let size = tokio::fs::metadata(path).await.map_err(|error| failed(&error))?.len();
    if size > MAX_BYTES {
        return Err(failed(&"it is longer than 1 MiB"));
    }
    let bytes = tokio::fs::read(path).await.map_err(|error| failed(&error))?;
    let file: ConfigFile = serde_json::from_slice(&bytes).map_err(|error| failed(&error))?;
    let same = |name: &&String| plain(name) == plain(server);
    if let Some((_, helper)) = file.cred_helpers.iter().find(|(name, _)| same(name)) {
        return from_helper(helper, server).await;
    }
    if let Some((_, entry)) = file.auths.iter().find(|(name, _)| same(name))
        && let Some(found) = of_entry(entry, server)
    {
        return Ok(Some(found));
    }
    if file.creds_store.is_empty() { Ok(None) } else { from_helper(&file.creds_store, server).await }
}

/// Returns a registry's name without scheme and path; that of Docker Hub in all its names is the same.
fn plain(server: &str) -> &str {
    let rest = server.split_once("://").map_or(server, |(_, rest)| rest);
    let name = rest.split('/').next().unwrap_or(rest);
    if HUB_NAMES.contains(&name) { HUB_NAMES[0] } else { name }
}

fn of_entry(entry: &Entry, server: &str) -> Option<Credentials> {
    let decoded = STANDARD.decode(&entry.auth).ok().and_then(|bytes| String::from_utf8(bytes).ok());
    let pair = decoded.as_deref().and_then(|pair| pair.split_once(':'));
    let (username, password) = pair.unwrap_or((&entry.username, &entry.password));
    let some = |text: &str| Some(text.trim_end_matches('\0').to_owned()).filter(|text| !text.is_empty());
    let token = some(&entry.identitytoken);
    (token.is_some() || !username.is_empty()).then(|| Credentials {
        username: some(username),
        password: some(password),
        identitytoken: token,
        serveraddress: Some(server.to_owned()),
        ..Credentials::default()
    })
}

/// Asks `docker-credential-<helper>`; a registry that it does not know is none of its business.
async fn from_helper(helper: &str, server: &str) -> Result<Option<Credentials>, String> {
    let program = format!("docker-credential-{helper}");
    let failed = |error: &dyn std::fmt::Display| format!("{program}: {error}");
    let mut command = tokio::process::Command::new(&program);
    command.arg("get").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);
    let mut child = command.spawn().map_err(|error| failed(&error))?;
    if let Some(mut input) = child.stdin.take() {
        input.write_all(server.as_bytes()).await.map_err(|error| failed(&error))?;
    }
    let output = tokio::time::timeout(ANSWER, child.wait_with_output()).await;
    let output = output.map_err(|_| failed(&"no answer within 10s"))?.map_err(|error| failed(&error))?;
    let text = String::from_utf8_lossy(&output.stdout);
    if !output.status.success() {
        let unknown = text.contains("credentials not found");
        return if unknown { Ok(None) } else { Err(failed(&text.trim())) };
    }
    let answer: HelperCredentials = serde_json::from_str(&text).map_err(|error| failed(&error))?;
    let is_token = answer.username == TOKEN;
    let (token, password) = if is_token { (Some(answer.secret), None) } else { (None, Some(answer.secret)) };
    Ok(Some(Credentials {
        username: (!is_token).then_some(answer.username),
        password,
        identitytoken: token,
        serveraddress: Some(server.to_owned()),
        ..Credentials::default()
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_have_no_character_that_addresses_lack() {
        let header = Credentials { password: Some("~~~???".to_owned()), ..Credentials::default() }.header();
        assert!(header.contains(['-', '_']) && !header.contains(['+', '/']), "{header}");
    }

    #[tokio::test]
    async fn docker_hub_has_several_names() {
        let dir = tempfile::tempdir().expect("directory");
        let path = dir.path().join("config.json");
        for known in ["https://index.docker.io/v1/", "docker.io", "registry-1.docker.io"] {
            let auth = serde_json::json!({ "auths": { known: { "auth": STANDARD.encode("web:secret") } } });
            std::fs::write(&path, auth.to_string()).expect("file");
            for image in
                ["redis:7", "docker.io/web/app", "index.docker.io/web/app", "registry-1.docker.io/a/b"]
            {
                let found = from_file(&path, server_of(image)).await.expect("file");
                let password = found.and_then(|found| found.password);
                assert_eq!(password.as_deref(), Some("secret"), "{image} with {known}");
            }
            assert_eq!(from_file(&path, server_of("ghcr.io/web/app")).await.expect("file"), None);
        }
    }
}
