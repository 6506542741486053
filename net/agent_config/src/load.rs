//! Reading files and folders of configuration, in order, and checking the result.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use super::section::{KeyList, Section};
use super::{AgentConfig, ConfigError, MAX_FILE, decode};
use crate::client_options;

/// Applies files to `config`, in order; of a folder its `*.hcl` and `*.json` files, by name.
///
/// # Errors
/// The first thing that is wrong, with its place.
pub fn load(paths: &[PathBuf], config: &mut AgentConfig) -> Result<(), ConfigError> {
    for path in paths {
        for file in files(path)? {
            let before = secrets(config);
            apply(&file, &read(&file)?, config)?;
            if let Some(note) = shown_secrets(&file, &before, &secrets(config)) {
                config.notes.push(note);
                config.open_files.push(file.clone());
            }
            config.files.push(file);
        }
    }
    config.notes.extend(client_options::ignored_option_notes(&config.client.options));
    Ok(())
}

/// Settings that nobody else may know, with their keys.
fn secrets(config: &AgentConfig) -> Vec<(&'static str, String)> {
    let consul = config.consul.clone().unwrap_or_default();
    let all = [
        ("server.encrypt", config.server.encrypt.as_str()),
        ("acl.replication_token", config.acl.replication_token.reveal()),
        ("client.introduction", config.client.introduction.reveal()),
        ("consul.token", consul.token.reveal()),
        ("consul.auth", consul.auth.reveal()),
    ];
    all.into_iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(key, value)| (key, value.to_owned()))
        .collect()
}

/// Says so when a file that brought secrets can be read by everybody on this host.
fn shown_secrets(
    file: &Path,
    before: &[(&'static str, String)],
    now: &[(&'static str, String)],
) -> Option<String> {
    const READ_BY_OTHERS: u32 = 0o004;
    let brought: Vec<&str> =
        now.iter().filter(|secret| !before.contains(secret)).map(|(key, _)| *key).collect();
    let mode = fs::metadata(file).map_or(0, |found| found.permissions().mode());
    let shows = !brought.is_empty() && mode & READ_BY_OTHERS != 0;
    shows.then(|| {
        let (file, keys) = (file.display(), brought.join(" and "));
        format!("{file}: every user of this host can read {keys}: chmod o= {file}")
    })
}

fn read_error(path: &Path) -> impl FnOnce(std::io::Error) -> ConfigError {
    let path = path.to_owned();
    |source| ConfigError::Read { path, source }
}

fn files(path: &Path) -> Result<Vec<PathBuf>, ConfigError> {
    if !fs::metadata(path).map_err(read_error(path))?.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let mut files = Vec::new();
    for entry in fs::read_dir(path).map_err(read_error(path))? {
        let file = entry.map_err(read_error(path))?.path();
        let name = file.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        let is_backup = name.ends_with('~') || name.starts_with(".#") || name.starts_with('#');
        if !is_backup && (name.ends_with(".hcl") || name.ends_with(".json")) {
            files.push(file);
        }
    }
    files.sort();
    Ok(files)
}

fn read(path: &Path) -> Result<String, ConfigError> {
    if fs::metadata(path).map_err(read_error(path))?.len() > MAX_FILE {
        return Err(ConfigError::TooLong { path: path.to_owned() });
    }
    let text = hcl1::decode(fs::read(path).map_err(read_error(path))?);
    text.map_err(|error| read_error(path)(std::io::Error::new(std::io::ErrorKind::InvalidData, error)))
}

/// Applies the text of one file to `config`.
///
/// # Errors
/// The first thing that is wrong, with its place.
pub fn apply(path: &Path, text: &str, config: &mut AgentConfig) -> Result<(), ConfigError> {
    let file = path.display().to_string();
    let syntax = |error: hcl1::SyntaxError| {
        let hcl1::SyntaxError { line, problem } = error;
        ConfigError::Syntax { file: file.clone(), line, problem }
    };
    let items = hcl1::parse(text).map_err(syntax)?;
    config.written.record("", &items);
    decode::apply(Section::new(&file, "", items), config)
}

/// Lists every key that has an effect, with the blocks around it: `client.reserved.cpu`.
///
/// # Errors
/// An empty configuration is refused.
pub fn known_keys() -> Result<Vec<String>, ConfigError> {
    let keys = KeyList::default();
    decode::apply(Section::listing(String::new(), &keys), &mut AgentConfig::default())?;
    let keys = keys.take();
    let is_block = |key: &String| keys.iter().any(|other| other.starts_with(&format!("{key}.")));
    let mut leaves: Vec<String> = keys.iter().filter(|key| !is_block(key)).cloned().collect();
    leaves.sort();
    leaves.dedup();
    Ok(leaves)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str) -> Result<AgentConfig, String> {
        let mut config = AgentConfig::default();
        apply(Path::new("agent.hcl"), text, &mut config).map(|()| config).map_err(|error| error.to_string())
    }

    #[test]
    fn a_file_that_shows_a_secret_to_everybody_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, mode: u32, text: &str| {
            let path = folder.path().join(name);
            fs::write(&path, text).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
        };
        write("a.hcl", 0o640, "server { encrypt = \"c2VjcmV0\" }");
        write("b.hcl", 0o644, "region = \"eu\"");
        write("c.hcl", 0o644, "acl { replication_token = \"t\" }");
        let mut config = AgentConfig::default();
        load(&[folder.path().to_owned()], &mut config).unwrap();
        let file = folder.path().join("c.hcl").display().to_string();
        let expected =
            format!("{file}: every user of this host can read acl.replication_token: chmod o= {file}");
        assert_eq!(config.notes, [expected]);
        assert_eq!(config.to_json(false)["FilesWithOpenSecrets"], serde_json::json!([file]));
    }

    #[test]
    fn the_forms_of_hcl1_are_read() {
        let config = check(
            r#"
            region = "eu" datacenter = "dc2"
            "data_dir" = "/var/lib/nomad" # where it lives
            ports { http = 14646, rpc = 14647 }
            server { enabled = true bootstrap_expect = 3 server_join { retry_join = ["10.0.0.1", "10.0.0.2:4647"] } }
            client {
              enabled = true
              meta { rack = "r1" tier = 3 }
              host_volume "data" { path = "/srv" read_only = true }
            }
            plugin "raw_exec" { config { enabled = true } }
            "#,
        )
        .unwrap();
        assert_eq!((config.region.as_str(), config.ports.http), ("eu", 14646));
        assert_eq!(config.server.join.retry_join, ["10.0.0.1", "10.0.0.2:4647"]);
        assert_eq!(config.client.meta["tier"], "3");
        assert!(config.client.host_volumes["data"].read_only);
        assert_eq!(config.plugins["raw_exec"], serde_json::json!({"enabled": true}));
    }

    #[test]
    fn files_of_tasks_have_their_budgets_and_rules() {
        let client = check(
            r#"client {
              artifact { http_max_size = "1GB" git_timeout = "5m" filesystem_isolation_extra_paths = ["f:r:/srv/a"] }
              template { wait { min = "1s" } function_denylist = [] disable_file_sandbox = true }
            }"#,
        );
        let client = client.expect("configuration").client;
        assert_eq!(
            (client.artifact.limits.download_bytes, client.artifact.limits.git_timeout.as_secs()),
            (1_000_000_000, 300)
        );
        assert_eq!(client.artifact.extra_paths, [Path::new("/srv/a")]);
        assert_eq!((client.template.wait.0.as_secs(), client.template.open_files), (1, true));
        for (text, message) in [
            ("artifact { http_max_size = \"big\" }", "not a size"),
            ("template { wait { min = \"9m\" } }", "min above its max"),
        ] {
            let error = check(&format!("client {{ {text} }}")).expect_err(text);
            assert!(error.contains(message), "{text}: {error}");
        }
    }

    #[test]
    fn a_file_adds_to_what_a_flag_or_another_file_switched_on() {
        let mut config = AgentConfig::dev(Path::new("/tmp/dev"));
        let text = r#"{"name": "n", "server": {"enabled": true, "bootstrap_expect": 0}, "client": {"enabled": false,
            "options": {"a": "b"}}, "plugin": {"raw_exec": {"config": {"denied_host_uids": "0"}}}}"#;
        apply(Path::new("agent.json"), text, &mut config).unwrap();
        assert!(config.server.enabled && config.client.enabled);
        assert_eq!(config.server.bootstrap_expect, 1);
        assert_eq!(config.plugins["raw_exec"], serde_json::json!({"enabled": true, "denied_host_uids": "0"}));
    }

    #[test]
    fn plugins_keep_their_arguments_and_repeated_blocks() {
        let text = r#"plugin "nomad-driver-podman" { config { socket { name = "a" } socket { name = "b" } } }
            plugin "usb" { args = ["-v"] config { rule { id = 1 } rule { id = 2 } rule { id = 3 } } }"#;
        let config = check(text).unwrap();
        assert_eq!(
            config.plugins["nomad-driver-podman"]["socket"],
            serde_json::json!([{"name": "a"}, {"name": "b"}])
        );
        assert_eq!(config.plugins["usb"]["rule"], serde_json::json!([{"id": 1}, {"id": 2}, {"id": 3}]));
        assert_eq!(config.plugin_args["usb"], ["-v"]);
    }

    #[test]
    fn json_is_read_too() {
        let config = check(r#"{"server": {"enabled": true}, "client": [{"enabled": true}]}"#).unwrap();
        assert!(config.server.enabled);
        assert!(config.client.enabled);
    }

    #[test]
    fn mistakes_are_named_with_their_place() {
        let cases = [
            ("regoin = \"eu\"", "agent.hcl:1: unknown key \"regoin\": did you mean \"region\"?"),
            (
                "\nserver {\n  enabeld = true\n}",
                "agent.hcl:3: unknown key \"server.enabeld\": did you mean \"enabled\"?",
            ),
            ("ports { http = 70000 }", "agent.hcl:1: \"ports.http\" must be a port from 0 to 65535"),
            ("server { enabled = 3 }", "agent.hcl:1: \"server.enabled\" must be true or false"),
            ("region = ", "agent.hcl:1: expected a value"),
            ("server {", "agent.hcl:1: expected \"}\""),
        ];
        for (text, message) in cases {
            assert_eq!(check(text).unwrap_err(), message, "{text}");
        }
    }

    #[test]
    fn the_corpus_of_the_fuzz_target_is_read_or_refused_with_its_place() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/config");
        let mut replayed = 0;
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let text = String::from_utf8_lossy(&fs::read(&path).unwrap()).into_owned();
            match check(&text) {
                Ok(config) => _ = (config.check(), config.to_json(false)),
                Err(error) => assert!(error.starts_with("agent.hcl:"), "{}: {error}", path.display()),
            }
            replayed += 1;
        }
        assert!(replayed >= 10, "{replayed}");
    }

    #[test]
    fn hostile_nesting_is_refused() {
        let text = "a { ".repeat(1_000);
        assert!(check(&text).unwrap_err().contains("levels deep"));
    }
}
