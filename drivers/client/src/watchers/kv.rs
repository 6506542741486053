//! Paths of Vault's versioned key-value engine, which templates may write without `data/` or `metadata/`.

use integrations::{RemoteError, Vault};
use serde_json::Value;

/// Returns the API path if `path` is in a versioned engine; `section` is inserted unless it names one.
pub(super) async fn versioned_path(
    vault: &Vault<'_>,
    path: &str,
    section: &str,
) -> Result<Option<String>, RemoteError> {
    let bare = path.split('?').next().unwrap_or(path);
    let mount = match vault.request("GET", &format!("sys/internal/ui/mounts/{bare}"), &Value::Null).await {
        Ok(mount) => mount,
        // Without the right to ask, the path is taken as it is.
        Err(RemoteError::Refused { .. }) => return Ok(None),
        Err(error @ (RemoteError::Unavailable(_) | RemoteError::TooLarge(_))) => return Err(error),
    };
    let mount = &mount["data"];
    let is_versioned = mount["type"] == "kv" && mount["options"]["version"] == "2";
    Ok(is_versioned.then(|| with_section(path, mount["path"].as_str().unwrap_or_default(), section)))
}

fn with_section(path: &str, mount: &str, section: &str) -> String {
    let mut parts: Vec<&str> = path.split('/').collect();
    let mount: Vec<&str> = mount.trim_matches('/').split('/').collect();
    // A namespace may come before the mount.
    let Some(start) = parts.windows(mount.len()).position(|window| window == mount) else {
        return path.to_owned();
    };
    let end = start + mount.len();
    let has_section = match parts[end..] {
        ["metadata", ..] if section == "metadata" => true,
        ["data" | "metadata" | "subkeys", _, ..] => section == "data",
        _ => false,
    };
    if !has_section {
        parts.insert(end, section);
    }
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::with_section;

    #[test]
    fn the_section_follows_the_mount_once() {
        for (path, mount, section, expected) in [
            ("kv/a?version=2", "kv/", "data", "kv/data/a?version=2"),
            ("kv/data/a", "kv/", "data", "kv/data/a"),
            ("kv/database/a", "kv/", "data", "kv/data/database/a"),
            ("kv/data", "kv/", "data", "kv/data/data"),
            ("kv/metadata/a", "kv/", "data", "kv/metadata/a"),
            ("team/apps/kv/a", "apps/kv/", "data", "team/apps/kv/data/a"),
            ("kv", "kv/", "metadata", "kv/metadata"),
            ("kv/metadata", "kv/", "metadata", "kv/metadata"),
        ] {
            assert_eq!(with_section(path, mount, section), expected);
        }
    }
}
