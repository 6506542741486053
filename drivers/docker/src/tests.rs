//! Tests of the blocks and of what the daemon is asked for; the rest runs real containers in `tests/docker`.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use driver::{
    ConfigMap, LogConfig, Mount, Propagation, Resources, StartError, TaskConfig, TaskDirs, TaskId,
    TaskNetwork, TaskPort,
};
use serde_json::{Value, json};

use crate::DockerSettings;
use crate::api::Api;
use crate::config::Config;
use crate::container::{Parts, body, name, own_slice};
use crate::daemon::{Connection, Info};

pub(crate) fn block(value: Value) -> ConfigMap {
    match value {
        Value::Object(map) => map,
        other => panic!("{other} is no block"),
    }
}

pub(crate) fn task(dir: &Path, config: Value) -> TaskConfig {
    let at = |name: &str| dir.join(name);
    let port = |label: &str, value, to| TaskPort {
        label: label.to_owned(),
        host_ip: "10.0.0.1".to_owned(),
        value,
        to,
    };
    TaskConfig {
        id: TaskId { alloc: "a1".to_owned(), task: "web".to_owned() },
        config: block(config),
        env: BTreeMap::from([("A".to_owned(), "b c".to_owned())]),
        user: None,
        resources: Resources { cpu_mhz: 500, core_mhz: 2_000, memory_mb: 256, ..Resources::default() },
        dirs: TaskDirs {
            alloc: dir.to_path_buf(),
            shared: at("alloc"),
            task: at("web"),
            local: at("web/local"),
            secrets: at("web/secrets"),
        },
        logs: LogConfig { disabled: false, dir: at("alloc/logs"), max_files: 10, max_file_size_mb: 10 },
        kill_signal: None,
        kill_timeout: std::time::Duration::from_secs(5),
        ports: vec![port("http", 25_000, 80), port("admin", 25_001, 0)],
        labels: BTreeMap::from([
            ("job_name".to_owned(), "j".to_owned()),
            ("node_id".to_owned(), "n".to_owned()),
        ]),
        may_pull: true,
        cgroup_parent: Some("nomad.slice".to_owned()),
        mounts: vec![Mount {
            source: "/srv/data".into(),
            target: "/data".to_owned(),
            read_only: true,
            propagation: Propagation::HostToTask,
            selinux_label: "z".to_owned(),
        }],
        devices: vec![driver::Device::at("/dev/nvidia0")],
        network: None,
    }
}

/// Returns what the daemon would be asked for, or why not.
fn made(settings: Value, config: Value) -> Result<Value, String> {
    made_in(None, settings, config)
}

/// As [`made`], in the network of an allocation.
fn made_in(network: Option<TaskNetwork>, settings: Value, config: Value) -> Result<Value, String> {
    made_after(|task| task.network = network, settings, config)
}

/// As [`made`], after a change to the task.
fn made_after(change: impl FnOnce(&mut TaskConfig), settings: Value, config: Value) -> Result<Value, String> {
    let dir = tempfile::tempdir().expect("directory");
    std::fs::create_dir_all(dir.path().join("web/local")).expect("directory");
    std::os::unix::fs::symlink("/etc", dir.path().join("web/local/link")).expect("link");
    let settings = DockerSettings::decode(&block(settings)).map_err(|errors| errors.to_string())?;
    let mut task = task(dir.path(), config);
    change(&mut task);
    let config = Config::decode(&task.config).map_err(|errors| errors.to_string())?;
    let info = Info { runtimes: vec!["runc".to_owned()], ..Info::default() };
    let connection = Connection { api: Api::default(), info: Arc::new(info), libpod: None };
    let parts = Parts {
        settings: &settings,
        config: &config,
        task: &task,
        connection: &connection,
        image: "sha256:1",
        agent: "/state",
    };
    match body(&parts) {
        Ok(body) => {
            let text =
                serde_json::to_string(&body).expect("JSON").replace(&dir.path().display().to_string(), "DIR");
            Ok(serde_json::from_str(&text).expect("JSON"))
        }
        Err(StartError::Fatal(text)) => Err(text),
        Err(other) => panic!("{other:?}"),
    }
}

#[test]
fn a_plain_task_is_confined_and_limited() {
    let made = made(json!({}), json!({ "image": "redis:7", "command": "redis", "args": ["--port", 80] }));
    let made = made.expect("a container");
    let host = &made["HostConfig"];
    assert_eq!(made["Cmd"], json!(["redis", "--port", "80"]));
    assert_eq!(made["Env"], json!(["A=b c"]));
    let labels = json!({ "com.hashicorp.nomad.alloc_id": "a1", "nomadctl.agent": "/state", "nomadctl.task": "a1/web" });
    assert_eq!(made["Labels"], labels);
    assert_eq!(
        host["Binds"],
        json!([
            "DIR/alloc:/alloc",
            "DIR/web/local:/local",
            "DIR/web/secrets:/secrets",
            "/srv/data:/data:ro,rslave,z"
        ])
    );
    assert_eq!((&host["Memory"], &host["MemorySwap"]), (&json!(256 << 20), &json!(256 << 20)));
    assert_eq!((&host["CpuShares"], host.get("CpuQuota")), (&json!(500), None));
    assert_eq!((&host["CapDrop"], &host["Privileged"]), (&json!(["ALL"]), &json!(false)));
    assert_eq!(host["CapAdd"].as_array().map(Vec::len), Some(13));
    assert!(!host["CapAdd"].to_string().contains("NET_RAW"));
    assert_eq!((&host["NetworkMode"], &host["CgroupParent"]), (&json!("bridge"), &json!("/nomad.slice")));
    assert_eq!(
        host["LogConfig"],
        json!({ "Type": "json-file", "Config": { "max-file": "2", "max-size": "20m" } })
    );
}

#[test]
fn what_a_job_asks_for_is_handed_on() {
    let settings = json!({ "volumes": { "enabled": true }, "extra_labels": ["job_*"], "allow_caps": ["net_raw", "chown"] });
    let config = json!({
        "image": "redis:7", "ports": ["http"], "port_map": { "admin": 9000 }, "cpu_hard_limit": true,
        "memory_hard_limit": 512, "cap_add": ["net_raw"], "ulimit": { "nofile": "10:20", "nproc": "5" },
        "devices": [{ "host_path": "/dev/null" }], "healthchecks": [{ "disable": true }],
        "logging": [{ "type": "syslog", "config": [{ "tag": "x" }] }],
        "volumes": ["/srv:/srv:ro", "data/../local/data:/data"],
        "mount": [
            { "type": "bind", "target": "/l", "source": "local", "bind_options": [{ "propagation": "rshared" }] },
            { "type": "tmpfs", "target": "/t", "tmpfs_options": [{ "size": 9 }] },
            { "type": "volume", "target": "/v", "source": "vol", "readonly": true },
        ],
        "sysctl": { "net.core.somaxconn": 16 }, "network_mode": "own", "ipv4_address": "10.9.0.4",
        "labels": [{ "a": "b" }],
    });
    let made = made(settings, config).expect("a container");
    let host = &made["HostConfig"];
    let port = |port: &str| [json!({ "HostIp": "10.0.0.1", "HostPort": port })];
    assert_eq!(host["PortBindings"]["80/tcp"], json!(port("25000")));
    assert_eq!(host["PortBindings"]["9000/udp"], json!(port("25001")));
    assert_eq!((&host["CpuQuota"], &host["CpuPeriod"]), (&json!(25_000), &json!(100_000)));
    assert_eq!((&host["Memory"], &host["MemoryReservation"]), (&json!(512 << 20), &json!(256 << 20)));
    assert_eq!(host["CapAdd"], json!(["CHOWN", "NET_RAW"]));
    let limit = |name: &str, soft: i64, hard: i64| json!({ "Name": name, "Soft": soft, "Hard": hard });
    assert_eq!(host["Ulimits"], json!([limit("nofile", 10, 20), limit("nproc", 5, 5)]));
    assert_eq!(host["Devices"][0]["PathInContainer"], "/dev/null");
    assert_eq!(made["Healthcheck"]["Test"], json!(["NONE"]));
    assert_eq!(host["LogConfig"], json!({ "Type": "syslog", "Config": { "tag": "x" } }));
    assert_eq!(
        (&host["Binds"][4], &host["Binds"][5]),
        (&json!("/srv:/srv:ro"), &json!("DIR/web/local/data:/data"))
    );
    assert_eq!(host["Mounts"][0]["Source"], "DIR/web/local");
    assert_eq!(host["Mounts"][0]["BindOptions"]["Propagation"], "rshared");
    assert_eq!((&host["Mounts"][1]["Type"], &host["Mounts"][2]["ReadOnly"]), (&json!("tmpfs"), &json!(true)));
    assert_eq!(host["Sysctls"], json!({ "net.core.somaxconn": "16" }));
    let endpoint = &made["NetworkingConfig"]["EndpointsConfig"]["own"];
    assert_eq!(endpoint["IPAMConfig"]["IPv4Address"], "10.9.0.4");
    assert_eq!(
        (&made["Labels"]["com.hashicorp.nomad.job_name"], &made["Labels"]["a"]),
        (&json!("j"), &json!("b"))
    );
    assert!(made["Labels"].get("com.hashicorp.nomad.node_id").is_none());
}

#[test]
fn an_old_daemon_finds_the_hardware_address_at_the_top() {
    let address = "02:00:00:00:00:07";
    let made = made(json!({}), json!({ "image": "x", "mac_address": address })).expect("a container");
    assert_eq!(made["MacAddress"], address);
    assert_eq!(made["NetworkingConfig"]["EndpointsConfig"]["bridge"], json!({ "MacAddress": address }));
}

#[test]
fn a_shared_network_gets_its_names_by_files() {
    let dir = tempfile::tempdir().expect("directory");
    let hosts = dir.path().join("hosts");
    std::fs::write(&hosts, "127.0.0.1 localhost\n").expect("file");
    let network = TaskNetwork {
        namespace: Some("/proc/self/ns/net".into()),
        hosts: Some(hosts),
        ..TaskNetwork::default()
    };
    let asked = json!({ "image": "redis:7", "extra_hosts": ["db:10.0.0.7"], "dns_servers": ["10.0.0.1"] });
    let shared = made_in(Some(network), json!({}), asked.clone()).expect("a container");
    let host = &shared["HostConfig"];
    assert_eq!(host["NetworkMode"], "container:nomad_init_a1");
    assert_eq!((host.get("ExtraHosts"), host.get("Dns")), (None, None), "the daemon refuses them");
    let binds = host["Binds"].to_string();
    for bind in ["DIR/web/etc-hosts:/etc/hosts", "DIR/web/etc-resolv.conf:/etc/resolv.conf"] {
        assert!(binds.contains(bind), "{binds}");
    }
    let own = made(json!({}), asked).expect("a container");
    assert_eq!(own["HostConfig"]["ExtraHosts"], json!(["db:10.0.0.7"]));
}

#[test]
fn the_files_of_a_shared_network_get_the_selinux_label() {
    let network =
        TaskNetwork { hosts: Some("/h".into()), resolv_conf: Some("/r".into()), ..TaskNetwork::default() };
    let settings = json!({ "volumes": { "selinuxlabel": "z" } });
    let body = made_in(Some(network), settings, json!({ "image": "x" })).unwrap();

    let binds = body["HostConfig"]["Binds"].as_array().unwrap();
    for bind in ["/h:/etc/hosts:z", "/r:/etc/resolv.conf:z"] {
        assert!(binds.contains(&json!(bind)), "{binds:?}");
    }
}

#[test]
fn what_the_agent_does_not_allow_is_refused_by_name() {
    let error = |config: Value| {
        let mut config = config;
        config["image"] = json!("redis:7");
        made(json!({}), config).expect_err("refused")
    };
    for (config, expected) in [
        (
            json!({ "privileged": true }),
            "privileged containers are not allowed on this node (allow_privileged)",
        ),
        (json!({ "cap_add": ["sys_admin"] }), "driver does not allow the following capabilities: sys_admin"),
        (
            json!({ "pid_mode": "host" }),
            "pid_mode \"host\" is not allowed on this node (allowed_modes, allow_privileged)",
        ),
        (json!({ "runtime": "kata" }), "runtime \"kata\" is not allowed on this node (allow_runtimes)"),
        (json!({ "runtime": "nvidia" }), "the Docker daemon has no runtime \"nvidia\", only runc"),
        (
            json!({ "volumes": ["/etc:/x"] }),
            "volumes are not enabled on this node: cannot mount host path \"/etc\"",
        ),
        (
            json!({ "volumes": ["../../x:/x"] }),
            "volumes are not enabled on this node: cannot mount host path \"../../x\"",
        ),
        (
            json!({ "volume_driver": "local" }),
            "volumes are not enabled on this node: volume_driver cannot be used",
        ),
        (
            json!({ "mount": { "target": "/x", "volume_options": { "driver_config": { "name": "local" } } } }),
            "volumes are not enabled on this node: driver_config cannot be used",
        ),
        (json!({ "ports": ["htp"] }), "port \"htp\" not found; the group's network has http, admin"),
        (
            json!({ "ipv4_address": "10.0.0.9" }),
            "ipv4_address needs a network that was made for containers; network_mode is \"bridge\"",
        ),
    ] {
        assert_eq!(error(config), expected);
    }
    // A link that a task made could lead the daemon anywhere.
    let text = error(json!({ "volumes": ["local/link/shadow:/x"] }));
    assert!(text.starts_with("cannot mount \"local/link/shadow\""), "{text}");
}

#[test]
fn mistakes_are_named_with_their_place() {
    let error = |config: Value| made(json!({}), config).expect_err("a mistake");
    assert_eq!(error(json!({})), "config: missing required key \"image\"");
    assert_eq!(
        error(json!({ "image": "x", "port": ["a"] })),
        "config.port: unknown key \"port\", did you mean \"ports\"?"
    );
    assert_eq!(
        error(json!({ "image": "x", "isolation": "hyperv", "ulimit": { "nofile": "many" } })),
        "config.isolation: is for Windows hosts; config.ulimit.nofile: expected soft:hard, found \"many\""
    );
    let error = |settings: Value| made(settings, json!({ "image": "x" })).expect_err("a mistake");
    assert_eq!(
        error(json!({ "tls": { "cert": "/cert.pem" }, "gc": { "dangling_containers": { "period": "5s" } } })),
        "config.tls: cert and key must be set together; \
         config.gc.dangling_containers.period: must be at least 60s"
    );
}

#[test]
fn the_setting_for_windows_administrators_has_no_effect() {
    let config = block(json!({ "windows_allow_insecure_container_admin": true }));
    assert_eq!(DockerSettings::decode(&config).expect("settings"), DockerSettings::default());
}

#[test]
fn images_and_containers_have_the_names_that_people_know() {
    let image = |name: &str| Config::decode(&block(json!({ "image": name }))).expect("block").image;
    for (given, expected) in [
        ("redis", "redis:latest"),
        ("docker://redis:7", "redis:7"),
        ("localhost:5000/a/b", "localhost:5000/a/b:latest"),
        ("a/b@sha256:00", "a/b@sha256:00"),
    ] {
        assert_eq!(image(given), expected);
    }
    let name = |task: &str| name(&TaskId { alloc: "a1".to_owned(), task: task.to_owned() });
    assert_eq!(["web", "my_task", "a b/ü", "_x"].map(name), ["web-a1", "my_task-a1", "a_b__-a1", "t_x-a1"]);
    assert_eq!(
        ["redis:7", "ghcr.io/x/y:1", "localhost/x"].map(crate::auth::server_of)[1..],
        ["ghcr.io", "localhost"]
    );
}

#[test]
fn a_code_above_128_is_a_signal() {
    let ends = [0, 1, 128, 130, 137, 159, 160, 255].map(crate::exit::code_and_signal);
    assert_eq!(ends, [(0, 0), (1, 0), (128, 0), (130, 2), (137, 9), (159, 31), (160, 0), (255, 0)]);
    // Of a container it is one only where there was one.
    let state = crate::exit::ContainerState { exit_code: 137, ..Default::default() };
    let of = |signalled| crate::exit::exit_result(&state, signalled, 0);
    assert_eq!([of(true), of(false)].map(|exit| (exit.exit_code, exit.signal)), [(137, 9), (137, 0)]);
}

#[test]
fn an_exit_keeps_its_age_if_the_daemons_clock_is_behind() {
    const SECOND: u64 = 1_000_000_000;
    let date = |info| crate::exit::by_own_clock(8 * SECOND, &info, 100 * SECOND) / SECOND;
    assert_eq!(date(serde_json::json!({"SystemTime": "1970-01-01T00:00:10Z"})), 98);
    assert_eq!(date(serde_json::Value::Null), 100);
}

#[test]
fn systemd_makes_containers_beside_the_other_tasks() {
    assert_eq!(own_slice("nomad.slice").as_deref(), Some("nomad_containers.slice"));
    assert_eq!(own_slice("nomad"), None);
    assert_eq!(own_slice("nomad.slice/nomad-tasks.service").as_deref(), Some("nomad.slice"));
    assert_eq!(own_slice("dev/nomad.slice"), None);
}

#[test]
fn capabilities_are_dropped_from_dockers_default_and_then_added() {
    let granted = |add: &[&str], drop: &[&str]| {
        let settings = json!({ "allow_caps": ["chown", "net_raw", "sys_nice"] });
        made(settings, json!({ "image": "x", "cap_add": add, "cap_drop": drop })).unwrap()["HostConfig"]["CapAdd"].take()
    };
    assert_eq!(granted(&[], &[]), json!(["CHOWN", "NET_RAW"]));
    assert_eq!(granted(&["chown"], &["all"]), json!(["CHOWN"]));
    assert_eq!(granted(&["all"], &["chown"]), json!(["NET_RAW", "SYS_NICE"]));
}

#[test]
fn a_container_is_created_from_the_name_of_its_image() {
    for image in ["redis", "redis:7", "redis:latest"] {
        assert_eq!(made(json!({}), json!({ "image": image })).unwrap()["Image"], image);
    }
}

/// Returns the runtime and the environment of a container whose job asks for all cards. The daemon has only `runc`.
fn asking_for_all_cards(has_nvidia_gpus: bool, settings: Value) -> Result<Value, String> {
    let change = |task: &mut TaskConfig| {
        task.env = [("NVIDIA_VISIBLE_DEVICES".to_owned(), "all".to_owned())].into();
        task.resources.has_nvidia_gpus = has_nvidia_gpus;
    };
    let body = made_after(change, settings, json!({ "image": "x" }))?;
    Ok(json!([body["HostConfig"]["Runtime"], body["Env"][0]]))
}

#[test]
fn only_a_task_with_devices_fails_without_the_nvidia_runtime() {
    assert_eq!(asking_for_all_cards(false, json!({})), Ok(json!([null, "NVIDIA_VISIBLE_DEVICES=all"])));
    assert!(asking_for_all_cards(true, json!({})).is_err());
}

#[test]
fn a_container_without_cards_sees_none_unless_the_node_allows_it() {
    let closed = asking_for_all_cards(false, json!({ "nvidia_runtime": "runc" }));
    assert_eq!(closed, Ok(json!([null, "NVIDIA_VISIBLE_DEVICES=void"])));
    for key in ["allow_unreserved_gpus", "allow_privileged"] {
        let open = asking_for_all_cards(false, json!({ "nvidia_runtime": "runc", key: true }));
        assert_eq!(open, Ok(json!(["runc", "NVIDIA_VISIBLE_DEVICES=all"])), "{key}");
    }
}

#[test]
fn a_seccomp_profile_is_read_from_its_file() {
    let sent = |option: &str, content: &str| {
        let write = |task: &mut TaskConfig| std::fs::write(task.dirs.local.join("p"), content).unwrap();
        let body = made_after(write, json!({}), json!({ "image": "x", "security_opt": [option] }));
        body.map(|mut body| body["HostConfig"]["SecurityOpt"][0].take())
    };
    let inline = r#"seccomp={"defaultAction":"SCMP_ACT_LOG"}"#;

    assert_eq!(sent("seccomp=local/p", r#"{ "defaultAction": "SCMP_ACT_LOG" }"#).unwrap(), inline);
    for option in [inline, "seccomp=unconfined", "no-new-privileges"] {
        assert_eq!(sent(option, "").unwrap(), option);
    }
    assert_eq!(
        sent("seccomp:local/p", r#"{"token":"secret"}"#).unwrap_err(),
        "security_opt: cannot read the seccomp profile \"local/p\": it has no defaultAction"
    );
}

#[test]
fn a_network_mode_keeps_only_the_dns_block_of_the_group() {
    for has_dns_block in [true, false] {
        let network = TaskNetwork {
            hosts: Some("/h".into()),
            resolv_conf: Some("/r".into()),
            has_dns_block,
            ..TaskNetwork::default()
        };
        let body =
            made_in(Some(network), json!({}), json!({ "image": "x", "network_mode": "host" })).unwrap();
        let binds = body["HostConfig"]["Binds"].to_string();
        assert_eq!(
            (binds.contains("/r:/etc/resolv.conf"), binds.contains("/etc/hosts")),
            (has_dns_block, false)
        );
    }
}

#[test]
fn only_an_address_in_a_user_defined_network_is_advertised() {
    for (mode, advertise) in [("own", true), ("bridge", false), ("default", false)] {
        let body = made(json!({}), json!({ "image": "x", "network_mode": mode })).unwrap();
        let networks = json!({ "Networks": { mode: { "IPAddress": "10.9.0.4" } } });
        let network = crate::network::of_container(&json!({ "Config": body, "NetworkSettings": networks }));
        assert_eq!(network.unwrap().advertise, advertise, "{mode}");
    }
}

#[test]
fn advertise_ipv6_address_selects_that_address_in_any_network() {
    let body = made(json!({}), json!({ "image": "x", "advertise_ipv6_address": true })).unwrap();
    let networks =
        json!({ "Networks": { "bridge": { "IPAddress": "10.9.0.4", "GlobalIPv6Address": "fd00::4" } } });
    let network =
        crate::network::of_container(&json!({ "Config": body, "NetworkSettings": networks })).unwrap();
    assert_eq!((network.address.to_string().as_str(), network.advertise), ("fd00::4", true));
}

#[test]
fn a_link_in_the_place_of_a_task_directory_is_not_mounted() {
    let link = |task: &mut TaskConfig| std::os::unix::fs::symlink("local", &task.dirs.secrets).unwrap();
    let error = made_after(link, json!({}), json!({ "image": "x" })).unwrap_err();
    assert_eq!(error, "cannot mount /secrets: its directory was replaced by a link");
}
