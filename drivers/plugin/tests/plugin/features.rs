//! Features of the protocol beyond the conformance suite.

use driver::conformance::{eventually, run_to_end};
use driver::{Device, Driver, ExecRequest, Mount, Propagation, TaskConfig, TaskNetwork};
use plugin::PluginConfig;
use primitives::{AssignedDevice, TypedValue};
use serde_json::{Value, json};

use crate::fixture::{Node, block};

const SHOW: &str = "echo \"$TASK\"";

/// Returns the task as the plugin decoded it.
async fn received(driver: &dyn Driver, task: TaskConfig) -> Value {
    serde_json::from_str(&run_to_end(driver, task).await).expect("JSON")
}

pub(crate) async fn newer_fields_and_calls_are_found_by_reflection(node: &Node) {
    let driver = node.driver_with(&["users"]).await;
    assert!(!driver.is_unconfined(), "a newer kind of isolation confines");
    let attributes = driver.fingerprint().await.attributes;
    assert_eq!([&attributes["driver.shell.cores"], &attributes["driver.shell.initialized"]], ["1", "true"]);
    driver.start(node.shell("exec sleep 600")).await.expect("start");
    let mut task = node.shell(SHOW);
    task.mounts.push(Mount {
        source: "/a".into(),
        target: "/b".to_owned(),
        read_only: true,
        propagation: Propagation::HostToTask,
        selinux_label: "z".to_owned(),
    });
    let task = received(&*driver, task).await;
    let mount = json!({
        "hostPath": "/a", "taskPath": "/b", "readonly": true, "propagation": "host-to-task", "selinuxLabel": "z",
    });
    assert_eq!(task["mounts"], json!([mount]));
    assert_eq!(
        task["resources"]["allocated"],
        json!({ "cpu": { "shares": "100" }, "memory": { "mb": "64" } })
    );
    assert_eq!(task["resources"]["linux"]["share"], 0.1);
    assert_eq!(task["user"], "nomad-80001");
    assert_eq!(received(&*driver, node.shell(SHOW)).await["user"], "nomad-80001", "free again");
}

pub(crate) async fn a_driver_can_create_the_network(node: &Node) {
    let driver = node.driver_with(&["networks"]).await;
    let mut task = node.shell(SHOW);
    let alloc = task.id.alloc.clone();
    let path = driver.make_network(&alloc, Some("box")).await.expect("network").expect("its own");
    let resolvers = node.dir.path().join("resolv.conf");
    std::fs::write(&resolvers, "nameserver 127.0.0.53\nsearch a b\n").expect("file");
    task.network = Some(TaskNetwork {
        namespace: Some(path.clone()),
        resolv_conf: Some(resolvers),
        ..TaskNetwork::default()
    });
    let task = received(&*driver, task).await;
    assert_eq!(task["network"], json!({ "mode": 1, "path": path, "labels": { "host": "box" } }));
    assert_eq!(task["dns"], json!({ "servers": ["127.0.0.53"], "searches": ["a", "b"] }));
    node.driver_with(&["networks"]).await.remove_network(&alloc).await.expect("removed");
    assert!(!path.exists());
}

pub(crate) async fn commands_run_without_streaming_and_cpu_rates_are_kept(node: &Node) {
    let driver = node.driver_with(&["no-streaming"]).await;
    let id = driver.start(node.shell("exec sleep 600")).await.expect("start").id;
    let before = eventually(async || driver.stats(&id).await.ok()).await;
    let command = ["sh", "-c", "echo checked; exit 2"].map(str::to_owned).into();
    let session = driver.exec(&id, ExecRequest { command, terminal: None }).await.expect("exec");
    assert_eq!(session.exit.await.expect("exit").exit_code, 2);
    assert_eq!(std::io::read_to_string(std::fs::File::from(session.output)).expect("output"), "checked\n");
    let after = driver.stats(&id).await.expect("statistics");
    assert_eq!(after.cpu.total_ns - before.cpu.total_ns, (after.at_ns - before.at_ns) / 4);
}

pub(crate) async fn devices_come_and_go_and_are_reserved(node: &Node) {
    let bus = node.dir.path().join("bus");
    std::fs::create_dir(&bus).expect("directory");
    let config = PluginConfig { args: vec!["device".to_owned()], ..block("dongles", json!({ "dir": bus })) };
    let plugins = node.restart(vec![config]).await;
    std::fs::write(bus.join("a"), "").expect("file");
    let group = eventually(async || plugins.devices().pop().filter(|group| group.instances.len() == 1)).await;
    assert_eq!(group.attributes["memory"], TypedValue::Int(2, "GiB".into()));
    let summary = &eventually(async || plugins.device_stats().pop()).await.stats["Summary"];
    assert_eq!((&summary["IntNumeratorVal"], &summary["IntDenominatorVal"]), (&json!(0), &Value::Null));

    let mut wanted = AssignedDevice {
        vendor: group.vendor,
        device_type: group.device_type,
        name: group.name,
        ids: vec!["a".into()],
        share: None,
    };
    let reserved = plugins.reserve(&wanted).await.expect("reserved");
    assert_eq!((&*reserved.env["DONGLES"], &reserved.mounts[0].source), ("a", &bus.join("a")));
    let file = Device {
        task_path: "/dev/dongle".to_owned(),
        permissions: "r".to_owned(),
        ..Device::at("/dev/zero")
    };
    assert_eq!(reserved.devices, [file]);
    wanted.ids = vec!["b".into()];
    assert!(
        plugins
            .reserve(&wanted)
            .await
            .is_err_and(|error| error.to_string().starts_with("cannot reserve b: "))
    );
    wanted.name = "gone".into();
    assert!(matches!(plugins.reserve(&wanted).await, Err(driver::StartError::Fatal(_))));

    // The plugin panics without its directory.
    let away = bus.with_extension("away");
    for (from, to, healthy) in [(&bus, &away, false), (&away, &bus, true)] {
        std::fs::rename(from, to).expect("rename");
        eventually(async || (plugins.devices().pop()?.instances[0].healthy == healthy).then_some(())).await;
    }
}
