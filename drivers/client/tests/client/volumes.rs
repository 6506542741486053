//! Volumes of the host in tasks: those of the configuration and those that are made while the client runs.

use std::sync::Arc;

use client::Client;
use model::{ClientStatus, DynamicVolume, HostVolume, Job, VolumeMount, VolumeRequest};

use crate::fixture::{Host, block_on, eventually, id, shell, text};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_dynamic_volume_is_offered_until_it_is_deleted", dynamic),
    ("a_volume_in_use_that_leaves_the_configuration_is_a_condition", removed),
];

pub(crate) const ISOLATED: &[(&str, fn())] =
    &[("tasks_mount_volumes_and_write_only_where_they_may", mounted)];

pub(crate) fn wanted(id: &str, name: &str) -> DynamicVolume {
    DynamicVolume {
        id: id.to_owned(),
        name: name.to_owned(),
        plugin_id: "mkdir".to_owned(),
        parameters: [("mode".to_owned(), "0777".to_owned())].into(),
        ..DynamicVolume::default()
    }
}

pub(crate) fn offered(client: &Client) -> Vec<String> {
    client.node().host_volumes.iter().map(|(name, volume)| format!("{name} {}", volume.id)).collect()
}

fn dynamic() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let plugin = client.node().attributes.get("plugins.host_volume.mkdir.version").cloned();
        assert_eq!(plugin.as_deref(), Some("0.0.1"));
        let made = client.create_volume(&wanted("v-1", "data")).await.expect("made");
        std::fs::write(format!("{}/kept", made.path), "").expect("file");
        assert_eq!(offered(&client), ["data v-1"]);
        let told = || host.servers.nodes().iter().any(|node| node.host_volumes.contains_key("data"));
        eventually(told, || "the servers were not told".to_owned()).await;
        let taken = client.create_volume(&wanted("v-2", "data")).await.expect_err("taken").to_string();
        assert_eq!(taken, "this node has another volume \"data\"");
        let there =
            DynamicVolume { host_path: made.path.clone(), plugin_id: String::new(), ..wanted("v-3", "too") };
        client.register_volume(&there).await.expect("registered");
        let nowhere = DynamicVolume { host_path: "/no/such".to_owned(), ..wanted("v-4", "no") };
        assert!(client.register_volume(&nowhere).await.is_err());
        client.shutdown(client::ShutdownMode::Detach { back_in: std::time::Duration::ZERO }).await;
        drop(client);

        let client = host.client().await;
        assert_eq!(offered(&client), ["data v-1", "too v-3"]);
        client.delete_volume(&there).await.expect("forgotten");
        assert!(std::path::Path::new(&made.path).join("kept").exists(), "it was there before");
        client.delete_volume(&wanted("v-1", "data")).await.expect("deleted");
        assert_eq!((offered(&client), std::path::Path::new(&made.path).exists()), (Vec::new(), false));
    });
}

/// A job that mounts `config` read-only and `data` to write.
fn job(driver: &str, script: &str) -> Job {
    let mut job = shell("batch", 0, script);
    let group = &mut job.task_groups[0];
    for (name, source) in [("config", "config"), ("data", "data")] {
        let ask = VolumeRequest {
            name: name.to_owned(),
            volume_type: "host".into(),
            source: source.to_owned(),
            ..VolumeRequest::default()
        };
        group.volumes.insert(name.to_owned(), ask);
        group.tasks[0].volume_mounts.push(VolumeMount {
            volume: name.to_owned(),
            destination: format!("/srv/{name}"),
            ..VolumeMount::default()
        });
    }
    group.tasks[0].driver = driver.to_owned();
    job
}

fn removed() {
    block_on(async {
        let host = Host::new();
        let mut config = host.config();
        let volume =
            HostVolume { path: host.dir.path().to_str().expect("a path").into(), ..HostVolume::default() };
        config.volumes.configured = ["config", "data"].map(|name| (name.to_owned(), volume.clone())).into();
        let client = host.client_with(config.clone()).await;
        let (mut job, alloc) = (job("raw_exec", "sleep 600"), id());
        job.task_groups[0].tasks[0].volume_mounts.clear();
        host.servers.assign(&Arc::new(job), &[alloc]);
        host.reach(alloc, ClientStatus::Running).await;
        client.shutdown(client::ShutdownMode::Detach { back_in: std::time::Duration::ZERO }).await;
        drop(client);

        config.volumes.configured.remove("data");
        let client = host.client_with(config).await;
        let listed = || format!("{:?}", client.conditions().list());
        eventually(|| listed().contains("host volume data is in use"), listed).await;
    });
}

fn mounted() {
    block_on(async {
        let host = Host::new();
        let mut config = host.config();
        let shared = host.dir.path().join("shared");
        std::fs::create_dir(&shared).expect("directory");
        std::fs::write(shared.join("hello"), "from the host\n").expect("file");
        let path = shared.to_string_lossy().as_ref().into();
        let volume = HostVolume { path, read_only: true, ..HostVolume::default() };
        config.volumes.configured.insert("config".to_owned(), volume);
        let client = host.client_with(config).await;
        let made = client.create_volume(&wanted("v-1", "data")).await.expect("made");
        let alloc = id();
        let script =
            "cat /srv/config/hello; touch /srv/config/x 2>&1 | grep -c Read-only; echo y >/srv/data/y";
        host.servers.assign(&Arc::new(job("exec", script)), &[alloc]);
        let events = host.reach(alloc, ClientStatus::Complete).await;
        assert_eq!(text(&client, alloc, "alloc/logs/web.stdout.0"), "from the host\n1\n", "{events}");
        assert_eq!(std::fs::read_to_string(format!("{}/y", made.path)).expect("file"), "y\n");

        let alloc = id();
        host.servers.assign(&Arc::new(job("raw_exec", "true")), &[alloc]);
        let events = host.reach(alloc, ClientStatus::Failed).await;
        assert!(events.contains("driver raw_exec cannot mount volumes"), "{events}");
    });
}
