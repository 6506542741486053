//! Volumes and their plugins, as Nomad's commands print them.

use expect_test::{Expect, expect};
use serde_json::json;

use crate::agent::Agent;
use crate::recorded::{check, check_with_file};
use crate::run;

#[test]
fn volumes_are_listed_and_one_that_is_not_there_is_an_error() {
    let listed = json!([{
        "ID": "9f7977d8-c9ac-d656-4292-288f289ee280", "Name": "dyn-vol", "Namespace": "default", "PluginID": "mkdir",
        "NodeID": "0d9bcedd-bc55-14ec-80b0-9877f7368a28", "NodePool": "default", "State": "ready",
    }]);
    check("volume-status-host", &[("GET /v1/volumes", 200, &listed.to_string())]);
    check("volume-status-missing", &[("GET /v1/volumes", 200, "[]")]);
    check("volume-status-csi", &[("GET /v1/volumes", 200, "[]")]);
    check("volume-claim-list", &[("GET /v1/volumes/claims", 200, "[]")]);
}

#[test]
fn a_volume_is_made_and_deleted() {
    let id = "333dc0f2-6a0f-e033-d1a3-ac9aa3d47fc5";
    let made = json!({ "Volume": { "ID": id, "Name": "cli-vol", "State": "pending" } });
    let ready = json!({ "ID": id, "Name": "cli-vol", "State": "ready" });
    let path = format!("/v1/volume/host/{id}");
    let answers = [
        ("PUT /v1/volume/host/create", 200, &*made.to_string()),
        (&*format!("GET {path}"), 200, &*ready.to_string()),
    ];
    let text = "name = \"cli-vol\"\ntype = \"host\"\nplugin_id = \"mkdir\"\n";
    check_with_file("volume-create", "vol2.hcl", text, &answers);
    check("volume-delete", &[(&*format!("DELETE {path}"), 200, "{}")]);
}

#[test]
fn a_new_volume_is_watched_in_the_namespace_of_its_file() {
    let volume = |state| json!({ "ID": "333dc0f2", "Name": "data", "Namespace": "shop", "State": state });
    let agent = Agent::start(&[
        ("PUT /v1/volume/host/create", 200, &json!({ "Volume": volume("pending") }).to_string()),
        ("GET /v1/volume/host/333dc0f2", 200, &volume("ready").to_string()),
    ]);
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("data.hcl");
    let text = "name = \"data\"\nnamespace = \"shop\"\ntype = \"host\"\nplugin_id = \"mkdir\"\n";
    std::fs::write(&file, text).unwrap();

    let ran = run(&["volume", "create", "-address", &agent.address, file.to_str().unwrap()]);
    let asked = agent.asked();
    assert_eq!(ran.code, 0, "{}", ran.err);
    assert!(asked.iter().any(|line| line.starts_with("GET") && line.contains("namespace=shop")), "{asked:?}");
}

#[test]
fn deleting_a_claimed_volume_names_the_job() {
    let id = "333dc0f2-6a0f-e033-d1a3-ac9aa3d47fc5";
    let claims = json!([
        { "JobID": "db", "TaskGroupName": "main", "VolumeID": id },
        { "JobID": "cache", "TaskGroupName": "main", "VolumeID": "another" },
    ]);
    let agent = Agent::start(&[
        ("GET /v1/volumes/claims", 200, &claims.to_string()),
        (&format!("DELETE /v1/volume/host/{id}"), 200, "{}"),
    ]);
    let ran = run(&["volume", "delete", "-address", &agent.address, "-type", "host", id]);
    let warning = r#"Group "main" of job "db" keeps its data on this volume, and will start without it."#;
    assert_eq!((ran.code, ran.err.trim()), (0, warning));
}

/// Runs a command of container storage; `asked` are the requests that it makes, `shown` what it prints.
fn check_csi(words: &[&str], answers: &[(&str, u16, &str)], asked: &[&str], shown: Expect) {
    let agent = Agent::start(answers);
    let flags = words.iter().position(|word| word.starts_with('-')).unwrap_or(words.len());
    let leaf = if matches!(words[..2], ["volume", "snapshot"]) { 3 } else { 2 };
    let (command, rest) = words.split_at(leaf.min(flags));
    let ran = run(&[command, &["-address", &agent.address], rest].concat());
    let printed = format!("exit {}\n{}{}", ran.code, ran.out, ran.err);
    shown.assert_eq(&printed.replace(&agent.address, "ADDRESS"));
    let lines = agent.asked();
    for request in asked {
        assert!(lines.iter().any(|line| line.starts_with(request)), "{request} is not among {lines:?}");
    }
}

const LISTED: &str = r#"[{"ID":"db","Name":"db","Namespace":"default","PluginID":"ebs","Schedulable":true,"AccessMode":"single-node-writer"}]"#;

#[test]
fn volumes_of_plugins_are_listed_shown_and_forgotten() {
    let list = ("GET /v1/volumes", 200, LISTED);
    check_csi(
        &["volume", "status", "-type", "csi"],
        &[list],
        &[],
        expect![[r#"
        exit 0
        Container Storage Interface
        ID  Name  Namespace  Plugin ID  Schedulable  Access Mode
        db  db    default    ebs        true         single-node-writer
    "#]],
    );
    let one = r#"{"ID":"db","Name":"db","Namespace":"default","ExternalID":"vol-1","PluginID":"ebs","Provider":"aws",
        "ProviderVersion":"1.2","Capacity":1073741824,"Schedulable":true,"NodesHealthy":2,"NodesExpected":2}"#;
    let answers = [list, ("GET /v1/volume/csi/db", 200, one)];
    check_csi(
        &["volume", "status", "-type", "csi", "db"],
        &answers,
        &[],
        expect![[r#"
        exit 0
        ID                   = db
        Name                 = db
        Namespace            = default
        External ID          = vol-1
        Plugin ID            = ebs
        Provider             = aws
        Version              = 1.2
        Capacity             = 1.0 GiB
        Schedulable          = true
        Controllers Healthy  = 0
        Controllers Expected = 0
        Nodes Healthy        = 2
        Nodes Expected       = 2
        Access Mode          = <none>
        Attachment Mode      = <none>

        Allocations
        No allocations placed
    "#]],
    );
    let answers = [list, ("DELETE /v1/volume/csi/db", 200, "")];
    let asked = ["DELETE /v1/volume/csi/db?force=true"];
    check_csi(
        &["volume", "deregister", "-force", "db"],
        &answers,
        &asked,
        expect![[r#"
        exit 0
        Successfully deregistered volume "db"!
    "#]],
    );
    let in_use = [list, ("DELETE /v1/volume/csi/db", 500, "volume in use: db")];
    check_csi(
        &["volume", "deregister", "db"],
        &in_use,
        &[],
        expect![[r#"
        exit 1
        Error deregistering volume: Unexpected response code: 500 (volume in use: db)
    "#]],
    );
    let node = r#"[{"ID":"0d9bcedd-bc55-14ec-80b0-9877f7368a28"}]"#;
    let answers = [list, ("GET /v1/nodes", 200, node), ("DELETE /v1/volume/csi/db/detach", 200, "")];
    let asked = ["DELETE /v1/volume/csi/db/detach?node=0d9bcedd-bc55-14ec-80b0-9877f7368a28"];
    check_csi(
        &["volume", "detach", "db", "0d9bcedd"],
        &answers,
        &asked,
        expect![[r#"
        exit 0
    "#]],
    );
}

#[test]
fn the_id_of_a_csi_volume_never_deletes_a_host_volume_that_begins_like_it() {
    let host = r#"[{"ID":"db7977d8-c9ac-d656-4292-288f289ee280","Name":"photos"}]"#;
    let deleted = |id: &str, of_plugins: &str| {
        let agent = Agent::start(&[
            ("GET /v1/volumes", 200, host),
            ("GET /v1/volumes", 200, of_plugins),
            ("GET /v1/volumes", 200, host),
        ]);
        run(&["volume", "delete", "-address", &agent.address, id]);
        agent.asked().into_iter().find(|line| line.starts_with("DELETE")).unwrap_or_default()
    };
    assert!(deleted("db", LISTED).starts_with("DELETE /v1/volume/csi/db/delete"));
    // Nor when the command is repeated, or its variable is empty.
    assert_eq!([deleted("db", "[]"), deleted("", LISTED)], ["", ""]);
    assert!(deleted("db7977d8", "[]").starts_with("DELETE /v1/volume/host/db7977d8-"));
}

#[test]
fn snapshots_of_volumes_are_made_listed_and_deleted() {
    let snapshots = r#"{"Snapshots":[{"ID":"snap-1","ExternalSourceVolumeID":"vol-1","SizeBytes":1048576,
        "CreateTime":1795363800,"IsReady":true}],"NextToken":"n"}"#;
    let answers = [("GET /v1/volumes", 200, LISTED), ("PUT /v1/volumes/snapshot", 200, snapshots)];
    let words = ["volume", "snapshot", "create", "-secret", "key=s3cret", "db", "nightly"];
    check_csi(
        &words,
        &answers,
        &["PUT /v1/volumes/snapshot"],
        expect![[r#"
        exit 0
        Snapshot ID  Volume ID  Size     Create Time           Ready?
        snap-1       vol-1      1.0 MiB  2026-11-22T16:10:00Z  true
    "#]],
    );
    let answers = [("GET /v1/volumes/snapshot", 200, snapshots)];
    let asked = ["GET /v1/volumes/snapshot?per_page=30&plugin_id=ebs"];
    check_csi(
        &["volume", "snapshot", "list", "-plugin", "ebs"],
        &answers,
        &asked,
        expect![[r#"
        exit 0
        Snapshot ID  Volume ID  Size     Create Time           Ready?
        snap-1       vol-1      1.0 MiB  2026-11-22T16:10:00Z  true

        Results have been paginated. To get the next page run:

        nomadctl volume snapshot list -address=ADDRESS -plugin=ebs -page-token n
    "#]],
    );
    check_csi(
        &["volume", "snapshot", "list"],
        &[],
        &[],
        expect![[r#"
        exit 1
        -plugin is needed
    "#]],
    );
    let answers = [("DELETE /v1/volumes/snapshot", 500, "no such plugin")];
    check_csi(
        &["volume", "snapshot", "delete", "ebs", "snap-1"],
        &answers,
        &[],
        expect![[r#"
        exit 1
        Error deleting snapshot: Unexpected response code: 500 (no such plugin)
    "#]],
    );
}

#[test]
fn plugins_are_listed_and_shown() {
    check("plugin-status", &[("GET /v1/plugins", 200, "[]")]);
    let none = Agent::start(&[("GET /v1/plugins", 200, "[]")]);
    let ran = run(&["plugin", "status", "-address", &none.address, "-json"]);
    assert_eq!((ran.code, ran.out.as_str(), ran.err.as_str()), (0, "[]\n", "No CSI plugins\n"));
    let listed = r#"[{"ID":"ebs","Provider":"aws","ControllersHealthy":1,"ControllersExpected":1,"NodesHealthy":2,"NodesExpected":3}]"#;
    let answers =
        [("GET /v1/plugins", 200, listed), ("GET /v1/plugin/csi/ebs", 200, &listed[1..listed.len() - 1])];
    check_csi(
        &["plugin", "status"],
        &answers,
        &[],
        expect![[r#"
        exit 0
        Container Storage Interface
        ID   Provider  Controllers Healthy/Expected  Nodes Healthy/Expected
        ebs  aws       1/1                           2/3
    "#]],
    );
    check_csi(
        &["plugin", "status", "-short", "eb"],
        &answers,
        &[],
        expect![[r#"
        exit 0
        ID                   = ebs
        Provider             = aws
        Version              = <none>
        Controllers Healthy  = 1
        Controllers Expected = 1
        Nodes Healthy        = 2
        Nodes Expected       = 3
    "#]],
    );
    check_csi(
        &["plugin", "status", "nfs"],
        &[("GET /v1/plugins", 200, "[]")],
        &[],
        expect![[r#"
        exit 1
        Error querying plugin: no plugins with prefix or ID "nfs" found
    "#]],
    );
}
