//! Host volumes whose storage goes missing, or that the servers have forgotten.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;

use client::{Client, VolumeError};
use model::{AllocId, ClientStatus, DynamicVolume, HostVolume, VolumeRequest};
use sandbox::secrets;

use crate::fixture::{Host, block_on, eventually, id, shell, text};
use crate::volumes::{offered, wanted};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_task_waits_until_the_plugin_has_restored_its_volume", restored),
    ("a_missing_directory_is_awaited_and_not_replaced_by_an_empty_one", missing),
    ("a_copy_of_a_dev_client_uses_its_own_volumes", copied),
    ("a_volume_is_updated_and_deleted_in_its_old_directory", updated),
    ("a_task_may_create_the_path_of_a_configured_volume", configured),
    ("a_task_that_waits_for_a_volume_can_be_stopped", stopped),
    ("a_volume_is_adopted_only_with_its_namespace_plugin_and_path", adopted),
    ("no_task_starts_on_a_volume_that_is_being_deleted", deleting),
    ("the_volume_of_a_task_that_is_still_starting_is_not_deleted", starting),
    ("a_hanging_create_holds_up_only_its_own_name", hanging),
    ("an_unusable_path_from_a_plugin_is_refused", unusable),
    ("a_plugin_whose_fingerprint_hangs_joins_later", late),
    ("a_cni_plugin_whose_version_probe_fails_joins_later", late_cni),
];

pub(crate) const AS_ROOT: &[(&str, fn())] = &[("a_bare_mount_point_is_not_taken_for_its_volume", unmounted)];

/// Fills its volume with the request's parameters, unless the file `broken` lies beside it.
const PLUGIN: &str = r#"
[ $1 = fingerprint ] && exec echo '{"version": "1.0.0"}'
[ -e $DHV_PLUGIN_DIR/broken ] && { echo no disk at $DHV_CREATED_PATH >&2; exit 1; }
mkdir -p $DHV_VOLUMES_DIR/disk
printf %s $DHV_PARAMETERS >$DHV_VOLUMES_DIR/disk/table
echo "{\"path\": \"$DHV_VOLUMES_DIR/disk\"}"
"#;

/// Installs [`PLUGIN`] with a line of its own at the top, and returns a request for it.
pub(crate) fn install(host: &Host, first: &str) -> DynamicVolume {
    let plugins = host.config().volumes.plugin_dir;
    fs::create_dir_all(&plugins).expect("directory");
    fs::write(plugins.join("disk"), format!("#!/bin/sh\n{first}\n{PLUGIN}")).expect("plugin");
    fs::set_permissions(plugins.join("disk"), fs::Permissions::from_mode(0o755)).expect("mode");
    DynamicVolume { plugin_id: "disk".to_owned(), ..wanted("v-1", "data") }
}

/// Installs a plugin that hangs in one operation until [`release`].
fn install_hanging(host: &Host, operation: &str) -> DynamicVolume {
    install(host, &format!("while [ $1 = {operation} -a -e $0 -a ! -e $0.go ]; do sleep 0.1; done"))
}

fn release(host: &Host) {
    fs::write(host.config().volumes.plugin_dir.join("disk.go"), "").expect("file");
}

/// Assigns a task whose group asks for the volume `data`.
pub(crate) fn assign(host: &Host, script: &str) -> AllocId {
    let (mut job, alloc) = (shell("batch", 0, script), id());
    let ask =
        VolumeRequest { volume_type: "host".into(), source: "data".to_owned(), ..VolumeRequest::default() };
    job.task_groups[0].volumes.insert("data".to_owned(), ask);
    host.servers.assign(&Arc::new(job), &[alloc]);
    alloc
}

/// Assigns a task that prints the file `table` of the volume `data`, and sees that it is held up for `reason`.
async fn waiting_reader(host: &Host, path: &str, reason: &str) -> AllocId {
    let alloc = assign(host, &format!("cat {path}/table"));
    host.reach(alloc, ClientStatus::Pending).await;
    eventually(|| host.events(alloc).contains(reason), || host.events(alloc)).await;
    assert!(!host.events(alloc).contains("Started"));
    alloc
}

/// Sees that the volume is withdrawn until `repair` has run, and returns what the task then reads.
async fn read_after(host: &Host, client: &Client, alloc: AllocId, repair: impl FnOnce()) -> String {
    eventually(|| offered(client).is_empty(), || "the volume is offered".to_owned()).await;
    repair();
    host.reach(alloc, ClientStatus::Complete).await;
    assert_eq!(offered(client), ["data v-1"]);
    text(client, alloc, "alloc/logs/web.stdout.0")
}

fn restored() {
    block_on(async {
        let host = Host::new();
        let plugins = host.config().volumes.plugin_dir;
        let volume = install(&host, "");
        let path = host.client().await.create_volume(&volume).await.expect("made").path;

        fs::remove_file(format!("{path}/table")).expect("table");
        fs::write(plugins.join("broken"), "").expect("file");
        let client = host.client().await;
        let alloc = waiting_reader(&host, &path, &format!("no disk at {path}")).await;
        let repair = || fs::remove_file(plugins.join("broken")).expect("file");
        assert_eq!(read_after(&host, &client, alloc, repair).await, r#"{"mode":"0777"}"#);
    });
}

fn copied() {
    block_on(async {
        let host = Host::new();
        host.client().await.create_volume(&wanted("v-1", "data")).await.expect("made");
        let mut config = host.config();
        config.volumes.dir = host.dir.path().join("copy");
        config.volumes.follows_dir = true;
        fs::create_dir_all(config.volumes.dir.join("v-1")).expect("directory");

        let client = host.client_with(config).await;
        let uses_copy =
            || client.node().host_volumes.values().any(|volume| volume.path.ends_with("copy/v-1"));
        eventually(uses_copy, || "it offers the original".to_owned()).await;
    });
}

fn updated() {
    block_on(async {
        let (host, volume) = (Host::new(), wanted("v-1", "data"));
        let path = host.client().await.create_volume(&volume).await.expect("made").path;
        let mut config = host.config();
        config.volumes.dir = host.dir.path().join("new");

        let client = host.client_with(config).await;
        assert_eq!(client.create_volume(&volume).await.expect("updated").path, path);
        client.delete_volume(&volume).await.expect("deleted");
        assert!(!Path::new(&path).exists());
    });
}

fn missing() {
    block_on(async {
        let host = Host::new();
        let path = host.client().await.create_volume(&wanted("v-1", "data")).await.expect("made").path;
        let away = host.dir.path().join("away");
        fs::write(format!("{path}/table"), "rows").expect("table");
        fs::rename(&path, &away).expect("moved");

        let client = host.client().await;
        let alloc = waiting_reader(&host, &path, "No such file").await;
        let taken = client.create_volume(&wanted("v-2", "data")).await;
        assert!(matches!(taken, Err(VolumeError::NameTakenByUnavailable { .. })), "{taken:?}");
        assert_eq!(
            read_after(&host, &client, alloc, || fs::rename(&away, &path).expect("back")).await,
            "rows"
        );
    });
}

fn unmounted() {
    block_on(async {
        let host = Host::new();
        let path = host.dir.path().join("disk").display().to_string();
        secrets::create(Path::new(&path), 1).expect("mounted");
        let client = host.client().await;
        let volume = DynamicVolume { host_path: path.clone(), ..wanted("v-1", "data") };
        client.register_volume(&volume).await.expect("registered");
        secrets::remove(Path::new(&path)).expect("unmounted");
        fs::create_dir_all(&path).expect("mount point");

        waiting_reader(&host, &path, "nothing is mounted").await;
        assert!(offered(&client).is_empty());
        secrets::create(Path::new(&path), 1).expect("mounted");
        eventually(|| offered(&client) == ["data v-1"], || "the volume is withdrawn".to_owned()).await;
        secrets::remove(Path::new(&path)).expect("unmounted");
    });
}

fn configured() {
    block_on(async {
        let host = Host::new();
        let (mut config, path) = (host.config(), host.dir.path().join("disk").display().to_string());
        let volume = HostVolume { path: path.as_str().into(), ..HostVolume::default() };
        config.volumes.configured.insert("data".to_owned(), volume);
        let _client = host.client_with(config).await;
        host.reach(assign(&host, &format!("mkdir {path}")), ClientStatus::Complete).await;
        assert!(Path::new(&path).is_dir());
    });
}

fn stopped() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let path = client.create_volume(&wanted("v-1", "data")).await.expect("made").path;
        fs::remove_dir(&path).expect("removed");
        let alloc = waiting_reader(&host, &path, "No such file").await;
        host.servers.stop(alloc);
        assert!(!host.reach(alloc, ClientStatus::Complete).await.contains("Started"));
    });
}

fn adopted() {
    block_on(async {
        let host = Host::new();
        let client = host.client().await;
        let volume = DynamicVolume { namespace: "shop".to_owned(), ..wanted("v-1", "data") };
        let made = client.create_volume(&volume).await.expect("made");
        let same = DynamicVolume { host_path: made.path.clone(), ..volume.clone() };
        for (differing, other) in [
            ("namespace", DynamicVolume { namespace: "bank".to_owned(), ..same.clone() }),
            ("plugin", DynamicVolume { plugin_id: "disk".to_owned(), ..same.clone() }),
            ("path", DynamicVolume { host_path: host.dir.path().display().to_string(), ..same.clone() }),
        ] {
            let refused = client.register_volume(&other).await;
            assert!(
                matches!(refused, Err(VolumeError::Mismatch { field, .. }) if field == differing),
                "{refused:?}"
            );
        }
        assert_eq!(client.register_volume(&same).await.expect("adopted"), made);
        assert_eq!(client.create_volume(&volume).await.expect("adopted"), made);
    });
}

fn deleting() {
    block_on(async {
        let host = Host::new();
        let volume = install_hanging(&host, "delete");
        let client = host.client().await;
        let path = client.create_volume(&volume).await.expect("made").path;
        let meanwhile = async {
            eventually(|| offered(&client).is_empty(), || "the volume is offered".to_owned()).await;
            let alloc = waiting_reader(&host, &path, "being deleted").await;
            release(&host);
            alloc
        };
        let (deleted, alloc) = tokio::join!(client.delete_volume(&volume), meanwhile);
        deleted.expect("deleted");
        assert!(!host.reach(alloc, ClientStatus::Failed).await.contains("Started"));
    });
}

fn starting() {
    block_on(async {
        let (host, volume) = (Host::new(), wanted("v-1", "data"));
        let client = host.client().await;
        let path = client.create_volume(&volume).await.expect("made").path;
        fs::remove_dir(&path).expect("removed");
        waiting_reader(&host, &path, "No such file").await;
        let refused = client.delete_volume(&volume).await;
        assert!(matches!(refused, Err(VolumeError::InUse)), "{refused:?}");
    });
}

fn hanging() {
    block_on(async {
        let host = Host::new();
        let (volume, namesake) = (install_hanging(&host, "create"), wanted("v-2", "data"));
        let client = host.client().await;
        let other = async {
            client.create_volume(&wanted("v-3", "other")).await.expect("made");
            release(&host);
        };
        let (slow, taken, ()) =
            futures::future::join3(client.create_volume(&volume), client.create_volume(&namesake), other)
                .await;
        slow.expect("made");
        assert!(matches!(taken, Err(VolumeError::NameTaken(_))), "{taken:?}");
    });
}

fn unusable() {
    block_on(async {
        let host = Host::new();
        let volume = install(&host, "[ $1 = create ] && exec cat $0.answer");
        let client = host.client().await;
        for path in ["", "no/such", "/no/such"] {
            let answer = serde_json::json!({ "path": path }).to_string();
            fs::write(host.config().volumes.plugin_dir.join("disk.answer"), answer).expect("file");
            let error = client.create_volume(&volume).await.expect_err(path);
            let VolumeError::Unfinished { id, source } = error else { panic!("{error:?}") };
            assert!(id == "v-1" && matches!(*source, VolumeError::BadPath(_)), "{source:?}");
            assert!(offered(&client).is_empty());
        }

        fs::write(host.config().volumes.plugin_dir.join("disk.answer"), r#"{"path": "."}"#).expect("file");
        let path = client.create_volume(&volume).await.expect("a relative path").path;
        assert_eq!(Path::new(&path), std::env::current_dir().expect("directory"));
    });
}

fn late() {
    block_on(async {
        let host = Host::new();
        install_hanging(&host, "fingerprint");
        let client = host.client().await;
        let has_joined = || client.node().attributes.contains_key("plugins.host_volume.disk.version");
        assert!(!has_joined());
        release(&host);
        eventually(has_joined, || "the plugin is left out".to_owned()).await;
    });
}

fn late_cni() {
    block_on(async {
        let host = Host::new();
        install(&host, "[ $1 = --version ] && { [ -e $0.go ] || exec yes; exec echo v1.2.3; }");
        let mut config = host.config();
        config.network.cni_path = vec![config.volumes.plugin_dir.clone()];
        let client = host.client_with(config).await;
        let has_joined = || client.node().attributes.contains_key("plugins.cni.version.disk");
        assert!(!has_joined());
        release(&host);
        eventually(has_joined, || "the plugin is left out".to_owned()).await;
    });
}
