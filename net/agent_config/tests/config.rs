//! Configuration files as operators have them, and what an agent makes of them.
#![expect(clippy::unwrap_used, reason = "a failed unwrap is a failed test")]

#[path = "config/entry.rs"]
mod entry;

use std::path::{Path, PathBuf};

use agent_config::{AgentConfig, load};
use expect_test::expect_file;
use serde_json::Value;

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/configs")
}

/// Describes the settings that a file changes, by Nomad's names, and the notes for its author.
fn describe(path: &Path) -> String {
    let mut config = AgentConfig::default();
    if let Err(error) = load(&[path.to_owned()], &mut config).and_then(|()| config.check()) {
        return format!("refused: {error}\n");
    }
    // Who may read a file is up to the copy of this project.
    let lasting = config.notes.iter().filter(|note| !note.contains("every user of this host"));
    let notes = lasting.map(|note| format!("note: {note}\n"));
    let notes: String = notes.collect::<String>().replace(&format!("{}/", folder().display()), "");
    config.files.clear();
    config.open_files.clear();
    let mut changed = String::new();
    differences("", &AgentConfig::default().to_json(false), &config.to_json(false), &mut changed);
    changed + &notes
}

/// Writes every value that differs, by its path.
fn differences(path: &str, before: &Value, after: &Value, text: &mut String) {
    match (before, after) {
        (Value::Object(old), Value::Object(new)) => {
            for (key, value) in new {
                let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                differences(&path, old.get(key).unwrap_or(&Value::Null), value, text);
            }
        }
        _ if before == after => {}
        _ => *text += &format!("{path} = {after}\n"),
    }
}

#[test]
fn files_of_operators_mean_what_they_say() {
    let mut paths: Vec<PathBuf> =
        std::fs::read_dir(folder()).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.retain(|path| path.extension().is_none_or(|ending| ending != "txt"));
    paths.sort();
    assert!(paths.len() >= 20, "{} files", paths.len());
    let name = |path: &Path| path.file_name().unwrap().to_string_lossy().into_owned();
    let text: String = paths.iter().map(|path| format!("## {}\n{}\n", name(path), describe(path))).collect();
    expect_file![folder().join("effective.txt")].assert_eq(&text);
}

/// Says what is wrong with a text.
fn mistake(text: &str) -> String {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("agent.hcl");
    std::fs::write(&file, text).expect("a file");
    let mut config = AgentConfig::default();
    let checked = load(std::slice::from_ref(&file), &mut config).and_then(|()| config.check());
    let error = checked.err().unwrap_or_else(|| panic!("{text} is accepted"));
    error.to_string().replace(&format!("{}/", dir.path().display()), "")
}

#[test]
fn an_agent_without_auto_join_hears_which_key_names_the_servers() {
    let warned = |text: &str| {
        let all = accepted(text).warnings();
        all.into_iter().find(|warning| warning.contains("in Consul")).unwrap_or_default()
    };
    for (text, key) in [
        ("client { enabled = true }\nconsul { client_auto_join = false }", "client.servers"),
        ("client { enabled = true }\nconsul {}", ""),
        (
            "server { enabled = true\n bootstrap_expect = 3 }\nconsul { server_auto_join = false }",
            "server.server_join.retry_join",
        ),
        ("server { enabled = true\n bootstrap_expect = 1 }\nconsul {}", ""),
        ("client { enabled = true\n servers = [\"10.0.0.1\"] }\nconsul {}", ""),
        ("client { enabled = true }", ""),
    ] {
        assert!(warned(text).ends_with(key) && warned(text).is_empty() == key.is_empty(), "{}", warned(text));
    }
}

#[test]
fn the_first_algorithm_of_a_cluster_is_binpack_with_a_score() {
    let dir = tempfile::tempdir().expect("a folder");
    let stored = |texts: &[&str]| {
        let files: Vec<PathBuf> = (0..texts.len()).map(|at| dir.path().join(format!("{at}.hcl"))).collect();
        for (file, text) in files.iter().zip(texts) {
            let text = format!("server {{ default_scheduler_config {{ {text} }} }}");
            std::fs::write(file, text).expect("a file");
        }
        let mut config = AgentConfig::default();
        load(&files, &mut config).expect("a configuration");
        config.server.limits.scheduler.algorithm
    };
    for (texts, algorithm) in [
        (&["scheduler_algorithm = \"binpack\""][..], "pack"),
        (&["scheduler_algorithm = \"pack\""], "pack"),
        (&["scheduler_algorithm = \"spread\""], "spread"),
        (&["binpack_score = \"nomad\""], "binpack"),
        (&["binpack_score = \"nomad\"", "scheduler_algorithm = \"binpack\""], "binpack"),
        (&["binpack_score = \"nomad\"", "scheduler_algorithm = \"pack\""], "pack"),
    ] {
        assert_eq!(stored(texts), algorithm, "{texts:?}");
    }
}

#[test]
fn the_first_settings_of_the_queue_are_read_and_checked() {
    let file = tempfile::Builder::new().suffix(".hcl").tempfile().expect("a file");
    let read = |keys: &str| {
        let text = format!("server {{\ndefault_scheduler_config {{\nqueue_config {{\n{keys}\n}}\n}}\n}}");
        std::fs::write(&file, text).expect("a file");
        let mut config = AgentConfig::default();
        load(&[file.path().to_owned()], &mut config).map(|()| config.server.limits.scheduler.queue().clone())
    };

    let queue =
        read("fair_share_enabled = true\nhold_limit = \"6h\"\nfair_share_weights { ci = 0.5 }").unwrap();
    assert!(queue.holds && queue.fair_share);
    assert_eq!(
        (queue.hold_limit.to_string(), queue.weight("ci").to_string()),
        ("6h0m0s".to_owned(), "0.5".to_owned())
    );

    let error = read("fair_share_weights { ci = 0 }").unwrap_err().to_string();
    assert!(error.contains(r#"the weight of namespace "ci" must be between"#), "{error}");
}

/// The file has each mistake with what is said of it.
#[test]
fn every_kind_of_mistake_has_its_message() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/mistakes.txt");
    let mut told = String::new();
    for line in std::fs::read_to_string(&file).unwrap().lines() {
        if line.starts_with("  => ") {
            let text = told.lines().last().unwrap_or_default().to_owned();
            told += &format!("  => {}", mistake(&text));
        } else {
            told += line;
        }
        told.push('\n');
    }
    expect_file![file].assert_eq(&told);
}

#[test]
fn files_that_cannot_be_read_are_named() {
    let dir = tempfile::tempdir().unwrap();
    let said = |name: &str| {
        let loaded = load(&[dir.path().join(name)], &mut AgentConfig::default());
        loaded.unwrap_err().to_string().replace(&format!("{}/", dir.path().display()), "")
    };
    assert_eq!(said("none.hcl"), "cannot read configuration none.hcl");
    std::fs::write(dir.path().join("long.hcl"), " ".repeat((1 << 20) + 1)).unwrap();
    assert_eq!(said("long.hcl"), "configuration long.hcl is longer than 1048576 bytes");
    std::fs::write(dir.path().join("bytes.hcl"), [0xff]).unwrap();
    assert_eq!(said("bytes.hcl"), "cannot read configuration bytes.hcl");
}

/// Reads a text that is accepted.
fn accepted(text: &str) -> AgentConfig {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("agent.hcl");
    std::fs::write(&file, text).expect("a file");
    let mut config = AgentConfig::default();
    load(&[file], &mut config).expect("a configuration");
    config
}

#[test]
fn settings_that_do_not_do_what_they_seem_to_are_warned_of() {
    for (text, words) in [
        (r#"tls { tls_min_version = "tls10" }"#, "nothing older than tls12"),
        (
            r#"acl { token_min_expiration_ttl = "2h" token_max_expiration_ttl = "1h" }"#,
            "tokens that expire are refused",
        ),
        (r#"audit { filter "f" { endpoints = ["*"] operations = ["*"] } }"#, "without stages"),
        (r#"audit { filter "f" { endpoints = ["*"] stages = ["*"] operations = ["get"] } }"#, "in capitals"),
        (
            "server { enabled = true } autopilot { enable_redundancy_zones = true }",
            "every healthy server votes",
        ),
    ] {
        let warnings = accepted(text).warnings();
        assert_eq!(
            warnings.iter().filter(|warning| warning.contains(words)).count(),
            1,
            "{text}: {warnings:?}"
        );
    }
}

#[test]
fn only_enable_event_broker_switches_the_event_stream_off() {
    let is_on = |text: &str| accepted(text).server.limits.event_buffer > 0;
    assert!(is_on("server { event_buffer_size = 0 }"));
    assert!(!is_on("server { event_buffer_size = 5 enable_event_broker = false }"));
}

#[test]
fn the_api_is_open_without_loopback_tokens_or_certificates() {
    let is_open = |text| accepted(&format!("server {{ enabled = true }}\n{text}")).has_open_api();
    assert!(is_open("") && is_open("tls { http = true }"));
    assert!(!is_open("acl { enabled = true }"));
    assert!(!is_open(r#"addresses { http = "127.0.0.1" }"#));
    assert!(!is_open("tls { http = true verify_https_client = true }"));
}

#[test]
fn cloud_auto_join_is_skipped_with_a_warning_and_its_secrets_are_never_shown() {
    let list = r#"["region=eu provider=aws secret_access_key=hunter2", "10.0.0.1"]"#;
    let config = accepted(&format!(
        "server {{ retry_join = {list} }} client {{ servers = {list} server_join {{ retry_join = {list} }} }}"
    ));
    assert_eq!(config.to_join(), ["10.0.0.1"]);
    assert_eq!(config.client.all_servers(), ["10.0.0.1", "10.0.0.1"]);

    let shown = format!("{:?} {}", config.warnings(), config.to_json(false));
    assert_eq!(shown.matches("cloud auto-join").count(), 3, "{shown}");
    assert!(!shown.contains("hunter2"), "{shown}");
}

#[test]
fn a_command_counts_as_a_way_to_find_servers() {
    let config = accepted(r#"client { enabled = true retry_join = ["exec=find provider=x"] } consul {}"#);
    assert_eq!(config.client.join.commands().collect::<Vec<_>>(), ["find provider=x"]);
    assert!(config.client.all_servers().is_empty());
    assert!(config.gap_warnings().is_empty());
    assert!(!config.joins_by_consul());
}

#[test]
fn a_consul_that_is_used_but_not_configured_is_warned_of() {
    for client in ["client { enabled = true }", r#"client { servers = ["nomad.service.consul"] }"#] {
        assert!(accepted(client).gap_warnings()[0].contains("Add `consul {}`"), "{client}");
        assert!(accepted(&format!("{client} consul {{}}")).gap_warnings().is_empty(), "{client}");
    }
}

#[test]
fn a_key_beside_the_config_of_a_plugin_is_ignored_with_a_warning() {
    let config = accepted(r#"plugin "docker" { volumes { enabled = true } }"#);
    let expected =
        r#":1: plugin "docker".volumes has no effect: a plugin's settings belong in its config block"#;
    assert!(config.notes[0].ends_with(expected), "{:?}", config.notes);
    assert_eq!(config.plugins["docker"], serde_json::json!({}));
}
