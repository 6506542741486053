//! Tests of settings and specs, without a service.

use std::mem::discriminant;
use std::sync::Arc;

use driver::config::Field;
use serde_json::{Value, json};

use super::{Libpod, PodmanSettings, config, spec};
use crate::container::Parts;
use crate::daemon::Connection;
use crate::tests::{block, task};

fn settings(config: Value) -> Result<PodmanSettings, String> {
    PodmanSettings::decode(&block(config)).map_err(|errors| errors.to_string())
}

fn spec_of(podman: &PodmanSettings, libpod: &Libpod, mut config: Value) -> Result<Value, String> {
    let dir = tempfile::tempdir().expect("directory");
    config["image"] = "app".into();
    let task = &task(dir.path(), config);
    let config = &config::decode(&task.config).map_err(|errors| errors.to_string())?;
    let connection =
        &Connection { api: libpod.api.clone(), info: Arc::default(), libpod: Some(libpod.clone()) };
    let parts = Parts { settings: &podman.containers, config, task, connection, image: "id", agent: "a" };
    spec::spec(&parts, podman, libpod).map_err(|error| error.to_string())
}

#[test]
fn sockets_are_normalized_and_the_default_comes_first() {
    let (app, default) =
        (json!({ "name": "app", "socket_path": "unix://run/a" }), json!({ "socket_path": "/run/b" }));
    let sockets = settings(json!({ "socket": [app, default] })).expect("settings").sockets;
    assert_eq!(json!(sockets), json!([["default", "unix:///run/b"], ["app", "unix:///run/a"]]));
    for (config, message) in [
        (json!({ "socket": [app, app] }), "config.socket[1]: another socket is named \"app\""),
        (
            json!({ "socket": app, "socket_path": "/a" }),
            "config.socket_path: cannot be combined with socket blocks",
        ),
        (json!({ "socket_path": "ssh://a" }), "config.socket_path: expected unix:///PATH, found \"ssh://a\""),
    ] {
        assert_eq!(settings(config), Err(message.to_owned()));
    }
}

#[test]
fn access_to_the_host_needs_a_plugin_block() {
    let configured = settings(json!({})).expect("settings");
    for config in [
        json!({ "privileged": true }),
        json!({ "cap_add": ["SYS_ADMIN"] }),
        json!({ "cap_add": ["ALL"] }),
        json!({ "devices": ["/dev/fuse"] }),
        json!({ "ipc_mode": "host" }),
        json!({ "volumes": ["/srv:/srv"] }),
        json!({ "init_path": "/srv/init" }),
    ] {
        assert!(spec_of(&PodmanSettings::default(), &Libpod::default(), config.clone()).is_err(), "{config}");
        spec_of(&configured, &Libpod::default(), config).expect("allowed");
    }
}

#[test]
fn mistakes_name_their_key() {
    for (config, start) in [
        (json!({ "memory_swap": "1x" }), "config.memory_swap: expected a size"),
        (json!({ "shm_size": "99999999999g" }), "config.shm_size: expected a size"),
        (json!({ "static_ips": ["db"] }), "config.static_ips: expected an IP address"),
        (json!({ "logging": { "driver": "gelf" } }), "config.logging.driver: expected one of"),
        (json!({ "security_opt": ["safe"] }), "config.security_opt: unknown option"),
        (json!({ "userns": "auto:size=big" }), "config.userns: invalid option"),
        (json!({ "network_mode": "host", "ipv4_address": "10.0.0.1" }), "static addresses need network_mode"),
    ] {
        let error = spec_of(&PodmanSettings::default(), &Libpod::default(), config).expect_err(start);
        assert!(error.starts_with(start), "{error}");
    }
}

#[test]
fn the_parent_is_no_slice_without_systemd() {
    let spec = spec_of(&PodmanSettings::default(), &Libpod::default(), json!({})).expect("spec");
    assert_eq!(spec["cgroup_parent"], "/nomad_containers");
}

#[test]
fn rootless_containers_have_limits_only_with_cgroups_v2() {
    for (cgroup_v2, limit) in [(true, json!(256 << 20)), (false, Value::Null)] {
        let libpod = Libpod { rootless: true, cgroup_v2, ..Libpod::default() };
        let spec = spec_of(&PodmanSettings::default(), &libpod, json!({})).expect("spec");
        assert_eq!(spec["resource_limits"]["memory"]["limit"], limit);
        assert!(spec["cgroup_parent"].is_null() && spec["netns"].is_null());
    }
}

/// Code shared with Docker would panic on a key that has another kind here.
#[test]
fn only_keys_that_are_read_separately_differ_from_dockers() {
    let differs = |ours: &&Field| {
        let mut same_name = crate::KEYS.task.iter().filter(|theirs| theirs.name == ours.name);
        same_name.any(|theirs| discriminant(&theirs.kind) != discriminant(&ours.kind))
    };
    let names: Vec<&str> = config::FIELDS.iter().filter(differs).map(|field| field.name).collect();
    assert_eq!(names, ["devices", "shm_size"]);
    let config = json!({ "devices": ["/dev/fuse"], "shm_size": "1k" });
    let spec = spec_of(&settings(json!({})).expect("settings"), &Libpod::default(), config).expect("spec");
    assert_eq!((&spec["devices"][0]["path"], &spec["shm_size"]), (&json!("/dev/fuse"), &json!(1024)));
}

#[test]
fn memory_options_override_the_defaults() {
    let config = json!({ "memory_reservation": "32m", "memory_swap": "1G", "memory_swappiness": 10 });
    let spec = spec_of(&PodmanSettings::default(), &Libpod::default(), config).expect("spec");
    let expected = json!({ "limit": 256 << 20, "reservation": 32 << 20, "swap": 1 << 30, "swappiness": 10 });
    assert_eq!(spec["resource_limits"]["memory"], expected);
}

#[test]
fn a_container_in_the_network_of_its_group_finds_its_name_in_etc_hosts() {
    let dir = tempfile::tempdir().expect("directory");
    let hosts = dir.path().join("hosts");
    std::fs::create_dir(dir.path().join("web")).expect("directory");
    std::fs::write(&hosts, "10.0.0.7 a1\n").expect("file");

    for (hostname, expected) in [("", "a1"), ("own", "own")] {
        let mut task = task(dir.path(), json!({ "image": "app", "hostname": hostname }));
        let network = task.network.insert(driver::TaskNetwork::default());
        (network.hosts, network.address) = (Some(hosts.clone()), Some([10, 0, 0, 7].into()));
        let (config, mut spec) = (config::decode(&task.config).expect("config"), json!({}));

        let binds =
            super::network::set(&mut spec, &PodmanSettings::default(), &Libpod::default(), &config, &task)
                .expect("network");
        let text = std::fs::read_to_string(binds[0].trim_end_matches(":/etc/hosts")).expect("file");
        assert_eq!(spec["hostname"], expected);
        assert!(text.ends_with(&format!("10.0.0.7 {expected}\n")), "{text}");
    }
}

#[test]
fn an_added_capability_is_not_dropped() {
    let config = json!({ "cap_add": ["chown"], "cap_drop": ["CAP_CHOWN", "kill"] });
    let spec = spec_of(&PodmanSettings::default(), &Libpod::default(), config).expect("spec");
    assert_eq!((&spec["cap_add"], &spec["cap_drop"]), (&json!(["chown"]), &json!(["kill"])));
}

#[test]
fn a_relative_seccomp_profile_is_in_the_directory_of_the_task() {
    let sent = |profile: &str| {
        let config = json!({ "security_opt": [format!("seccomp={profile}")] });
        let spec = spec_of(&PodmanSettings::default(), &Libpod::default(), config).expect("spec");
        spec["seccomp_profile_path"].as_str().expect("path").to_owned()
    };
    assert!(sent("local/profile").ends_with("/web/local/profile"));
    assert_eq!(["/etc/profile", "unconfined"].map(sent), ["/etc/profile", "unconfined"]);
}

#[test]
fn the_size_of_a_log_has_a_field_of_its_own() {
    let id = driver::TaskId { alloc: "a1".to_owned(), task: "web".to_owned() };
    for (given, expected) in [("10k", json!(10_240)), ("1MB", json!(1 << 20)), ("much", Value::Null)] {
        let config = [("max-size".to_owned(), given.to_owned())].into();
        let logging = crate::settings::Logging { kind: "k8s-file".to_owned(), config };
        assert_eq!(super::start::log_configuration(&logging, &id)["size"], expected);
    }
}

#[test]
fn the_path_of_a_log_is_a_host_path() {
    use super::start::{LogPathError, log_path};

    let dir = tempfile::tempdir().expect("directory");
    for (file, volumes, expected) in [
        ("web.log", true, Ok(true)),
        ("web.log", false, Err(LogPathError::Forbidden)),
        ("missing/web.log", true, Err(LogPathError::Unusable)),
        ("allocs/a2/web.log", true, Err(LogPathError::Replaceable)),
    ] {
        let config = [("path".to_owned(), dir.path().join(file).display().to_string())].into();
        let logging = crate::settings::Logging { kind: "k8s-file".to_owned(), config };
        let node = crate::DockerSettings { volumes, ..crate::DockerSettings::default() };
        let found = log_path(&logging, &node, &dir.path().join("allocs/a1"));
        assert_eq!(found.map(|path| path.is_some()), expected, "{file}");
    }
}

#[test]
fn the_output_of_earlier_runs_is_not_copied_again() {
    let mut positions = crate::position::Positions::default();
    positions.skip_before(5);
    assert_eq!(positions.newest_ns(), 0);
    let mut reader = crate::position::Reader::new(positions.stdout);
    assert_eq!([4, 5, 6].map(|time_ns| reader.take(time_ns)), [false, true, true]);
}
