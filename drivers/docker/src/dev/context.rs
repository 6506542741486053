//! The current context of the `docker` command.

use std::fs;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde::de::DeserializeOwned;

/// The reason why a context is not followed.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ContextError {
    /// There is no context of this name.
    #[error("the Docker context {0:?} does not exist")]
    NotFound(String),
    /// Its daemon may be a production host, and could not mount the directories of tasks.
    #[error("the Docker context {0:?} is not a socket on this machine")]
    Remote(String),
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct CliConfig {
    current_context: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Context {
    name: String,
    endpoints: Endpoints,
}

#[derive(Deserialize)]
struct Endpoints {
    docker: Endpoint,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Endpoint {
    host: String,
}

/// Returns the endpoint of the current context; none for the default context, or if `DOCKER_HOST` overrides it.
///
/// # Errors
/// The context does not exist, or is another host's.
pub fn context_endpoint(lookup: impl Fn(&str) -> Option<String>) -> Result<Option<String>, ContextError> {
    let variable = |name: &str| lookup(name).filter(|value| !value.is_empty());
    let in_home = || Some(Path::new(&variable("HOME")?).join(".docker"));
    let dir = variable("DOCKER_CONFIG").map(PathBuf::from).or_else(in_home);
    let (None, Some(dir)) = (variable("DOCKER_HOST"), dir) else { return Ok(None) };

    let configured = || Some(read::<CliConfig>(&dir.join("config.json"))?.current_context);
    let name = variable("DOCKER_CONTEXT").or_else(configured).unwrap_or_default();
    if matches!(name.as_str(), "" | "default") {
        return Ok(None);
    }

    let entries = fs::read_dir(dir.join("contexts/meta")).into_iter().flatten().flatten();
    let mut contexts = entries.filter_map(|entry| read::<Context>(&entry.path().join("meta.json")));
    match contexts.find(|context| context.name == name).map(|context| context.endpoints.docker.host) {
        Some(endpoint) if endpoint.starts_with("unix://") => Ok(Some(endpoint)),
        Some(_) => Err(ContextError::Remote(name)),
        None => Err(ContextError::NotFound(name)),
    }
}

fn read<T: DeserializeOwned>(path: &Path) -> Option<T> {
    serde_json::from_str(fs::read_to_string(path).ok()?.trim_start_matches('\u{feff}')).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn variables_override_the_current_context_and_only_local_ones_count() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("config.json"), r#"{"currentContext": "desktop"}"#).unwrap();
        for (name, host) in [("desktop", "unix:///desktop.sock"), ("prod", "ssh://prod")] {
            let folder = dir.path().join("contexts/meta").join(name);
            let context = json!({ "Name": name, "Endpoints": { "docker": { "Host": host } } });
            fs::create_dir_all(&folder).unwrap();
            fs::write(folder.join("meta.json"), context.to_string()).unwrap();
        }
        let with = |name: &str, value: &str| {
            context_endpoint(|wanted| match wanted {
                "DOCKER_CONFIG" => Some(dir.path().display().to_string()),
                _ => (wanted == name).then(|| value.to_owned()),
            })
        };

        assert_eq!(with("DOCKER_HOST", ""), Ok(Some("unix:///desktop.sock".to_owned())));
        assert_eq!(with("DOCKER_HOST", "unix:///other.sock"), Ok(None));
        assert_eq!(with("DOCKER_CONTEXT", "default"), Ok(None));
        assert_eq!(with("DOCKER_CONTEXT", "prod"), Err(ContextError::Remote("prod".to_owned())));
        assert_eq!(with("DOCKER_CONTEXT", "gone"), Err(ContextError::NotFound("gone".to_owned())));
    }
}
