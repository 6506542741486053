//! Commands of operators on the servers' own group and on saved states.

use std::os::unix::fs::MetadataExt as _;

use expect_test::expect;

use crate::agent::Agent;
use crate::recorded::check;
use crate::run;

const CONFIG: &str = r#"{"LastContactThreshold":"200ms","ServerStabilizationTime":"10s","CleanupDeadServers":true,
    "MaxTrailingLogs":250,"MinQuorum":0,"ModifyIndex":4}"#;
const AUTOPILOT: &str = "/v1/operator/autopilot/configuration";

#[test]
fn the_autopilot_is_shown_and_changed_as_recorded() {
    let get = format!("GET {AUTOPILOT}");
    check("autopilot-get", &[(&get, 200, CONFIG)]);
    let put = format!("PUT {AUTOPILOT}");
    let asked = check("autopilot-set", &[(&get, 200, CONFIG), (&put, 200, "true")]);
    assert!(asked[1].contains("cas=4"), "{asked:?}");
    assert!(asked[1].contains(r#""MaxTrailingLogs":300"#), "{asked:?}");
    check("raft-remove-noarg", &[]);
    check("server-force-leave", &[("PUT /v1/agent/force-leave", 200, "")]);
}

#[test]
fn unhealthy_servers_are_shown_and_are_no_failure() {
    let health = r#"{"FailureTolerance":0,"Healthy":false,"Leader":"a1","Voters":["a1","b2"],"Servers":[
        {"ID":"a1","Name":"s0.global","Address":"127.0.0.1:1","SerfStatus":"alive","Version":"0.1.0","Leader":true,
         "LastContact":"0s","LastTerm":2,"LastIndex":9,"Healthy":true,"Voter":true,"StableSince":"2026-11-22T15:35:48Z"},
        {"ID":"b2","Name":"s1.global","Address":"127.0.0.1:2","SerfStatus":"failed","Version":"0.1.0","Leader":false,
         "LastContact":"7.5s","LastTerm":2,"LastIndex":5,"Healthy":false,"Voter":true,"StableSince":"2026-11-22T15:35:48Z"}]}"#;
    let agent = Agent::start(&[("GET /v1/operator/autopilot/health", 429, health)]);
    let ran = run(&["operator", "autopilot", "health", "-address", &agent.address]);
    assert_eq!((ran.code, ran.err.as_str()), (0, ""));
    expect![[r#"
        Healthy: false
        FailureTolerance: 0
        Leader: a1
        Voters: 
        	a1
        	b2
        Servers: 
        ID  Name       Address      SerfStatus  Version  Leader  Voter  Healthy  LastContact  LastTerm  LastIndex  StableSince
        a1  s0.global  127.0.0.1:1  alive       0.1.0    true    true   true     0s           2         9          2026-11-22T15:35:48Z
        b2  s1.global  127.0.0.1:2  failed      0.1.0    false   true   false    7.5s         2         5          2026-11-22T15:35:48Z
    "#]].assert_eq(&ran.out);
}

#[test]
fn a_file_that_is_no_saved_state_is_named_and_never_sent() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("bad.snap");
    std::fs::write(&file, "garbage").unwrap();
    let agent = Agent::start(&[]);
    let path = file.to_str().unwrap();
    let ran = run(&["operator", "snapshot", "restore", "-address", &agent.address, path]);
    let shown = ran.err.replace(path, "bad.snap");
    let expected = "Error restoring bad.snap: failed to decompress snapshot: unexpected EOF\n";
    assert_eq!((ran.code, shown.as_str()), (1, expected));
    assert_eq!(agent.asked(), Vec::<String>::new());
    let ran = run(&["operator", "snapshot", "inspect", path]);
    assert_eq!(ran.code, 1);
    let ran = run(&["operator", "snapshot", "save", "-address", &agent.address, path]);
    assert_eq!(ran.code, 1);
    assert_eq!(std::fs::read(&file).unwrap(), b"garbage", "a failed save leaves what was there");
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
}

#[test]
fn reads_are_answered_while_nobody_leads_and_say_so() {
    let agent = Agent::start(&[("GET /v1/nodes", 500, "No cluster leader"), ("GET /v1/nodes", 200, "[]")]);
    let ran = run(&["node", "status", "-address", &agent.address]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    assert!(ran.err.contains("Warning: the server that answered had no leader"), "{}", ran.err);
    assert!(!ran.err.contains("0s ago"), "the answer did not say when: {}", ran.err);
    assert!(agent.asked()[1].contains("stale"), "{:?}", agent.asked());
}

#[test]
fn the_log_of_an_agent_is_followed_with_or_without_flags() {
    for words in [
        &["monitor"][..],
        &["monitor", "-log-level=debug"],
        &["monitor", "export", "-on-disk"],
        &["monitor", "export", "-service-name=nomadctl", "-logs-since=1h", "-follow"],
    ] {
        let frame = r#"{"Data":"YSBsaW5lCg=="}"#;
        let agent = Agent::start(&[
            ("GET /v1/agent/monitor/export", 200, frame),
            ("GET /v1/agent/monitor", 200, frame),
        ]);
        let ran = run(&[words, &["-address", &agent.address]].concat());
        assert_eq!((ran.code, ran.out.as_str(), ran.err.as_str()), (0, "a line\n", ""), "{words:?}");
    }
    let help = run(&["monitor", "-help"]);
    assert!(help.code == 0 && help.out.contains("-log-level"), "{}", help.out);
}

#[test]
fn a_debug_archive_has_the_chosen_agents_and_topics() {
    let folder = tempfile::tempdir().unwrap();
    let members = r#"{"ServerRegion":"Global","Members":[
        {"Name":"a.global","Status":"alive","Tags":{"region":"global"}},
        {"Name":"b.global","Status":"failed","Tags":{"region":"global"}},
        {"Name":"c.west","Status":"alive","Tags":{"region":"west"}}]}"#;
    let nodes =
        r#"[{"ID":"n1","Status":"ready","NodeClass":"big"},{"ID":"n2","Status":"ready","NodeClass":""}]"#;
    let agent = Agent::start(&[
        ("GET /v1/agent/members", 200, members),
        ("GET /v1/nodes", 200, nodes),
        ("GET /v1/agent/monitor", 200, r#"{"Data":"YSBsaW5lCg=="}"#),
        ("GET /v1/event/stream", 200, r#"{"Index":7}"#),
    ]);
    let output = folder.path().join("debug.tar.gz");
    let words = ["operator", "debug", "-duration=10ms", "-node-class=big", "-event-topic=Job:web,Node"];
    let more = ["-output", output.to_str().unwrap(), "-address", &agent.address];
    let ran = run(&[&words[..], &more].concat());
    assert_eq!(ran.code, 2, "what this agent has no answer to is named: {}", ran.err);
    let asked = agent.asked();
    let of = |name: &str| asked.iter().filter(|asked| asked.contains(name)).count();
    assert!(of("monitor?server_id=a.global") == 1 && of("monitor?node_id=n1") == 1, "{asked:?}");
    assert_eq!(of("c.west"), 0, "a server of another region is not known to this one: {asked:?}");
    assert_eq!((of("b.global"), of("node_id=n2"), of("topic=Job%3Aweb&topic=Node")), (0, 0, 1), "{asked:?}");
    assert!(
        !ran.err.contains("pprof") && !ran.err.contains("profile"),
        "nobody has to have profiles: {}",
        ran.err
    );
    let archive = std::fs::File::open(&output).unwrap();
    assert_eq!(archive.metadata().unwrap().mode() & 0o777, 0o600, "it holds the agent's environment");
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(archive));
    let paths = archive.entries().unwrap().map(|entry| entry.unwrap().path().unwrap().display().to_string());
    let names: Vec<String> = paths.map(|path| path.split_once('/').unwrap().1.to_owned()).collect();
    for wanted in
        ["server/a.global/monitor.log", "client/n1/monitor.log", "cluster/eventstream.json", "index.json"]
    {
        assert!(names.iter().any(|name| name == wanted), "{wanted}: {names:?}");
    }
}

#[test]
fn joining_says_how_many_or_why_none() {
    let agent = Agent::start(&[("PUT /v1/agent/join", 200, r#"{"num_joined":2,"error":""}"#)]);
    let ran = run(&["server", "join", "-address", &agent.address, "10.0.0.1:4647", "10.0.0.2:4647"]);
    assert_eq!((ran.code, ran.out.as_str()), (0, "Joined 2 servers successfully\n"));
    assert!(agent.asked()[0].contains("address=10.0.0.1"), "{:?}", agent.asked());
    let agent =
        Agent::start(&[("PUT /v1/agent/join", 200, r#"{"num_joined":0,"error":"10.0.0.1:1: refused"}"#)]);
    let ran = run(&["server", "join", "-address", &agent.address, "10.0.0.1:1"]);
    assert_eq!((ran.code, ran.err.as_str()), (1, "Error joining: 10.0.0.1:1: refused\n"));
}

#[test]
fn the_keys_of_gossip_are_listed_as_recorded_and_changed_in_the_same_words() {
    let key = "MTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTI=";
    let listed = format!(r#"{{"Keys":{{"{key}":1}},"Messages":{{}},"NumNodes":1}}"#);
    check("gossip-list", &[("PUT /v1/agent/keyring/list", 200, &listed)]);
    for (order, words) in [
        ("install", "Installing new gossip encryption key...\n"),
        ("use", "Changing primary gossip encryption key...\n"),
        ("remove", "Removing gossip encryption key...\n"),
    ] {
        let path = format!("PUT /v1/agent/keyring/{order}");
        let agent = Agent::start(&[(&path, 200, r#"{"Keys":{},"Messages":{},"NumNodes":1}"#)]);
        let ran = run(&["operator", "gossip", "keyring", order, "-address", &agent.address, key]);
        assert_eq!((ran.code, ran.out.as_str()), (0, words));
        assert!(agent.asked()[0].contains(key));
    }
    let made = run(&["operator", "gossip", "keyring", "generate"]);
    assert_eq!((made.code, made.out.len()), (0, 45));
    assert_ne!(made.out, run(&["operator", "gossip", "keyring", "generate"]).out);
}

#[test]
fn orders_to_a_dev_cluster_say_what_they_need() {
    for (words, usage) in [
        (&["dev", "partition", "east"][..], "dev partition <region or agent> <region or agent>"),
        (&["dev", "kill"], "dev kill <agent>"),
        (&["dev", "slow", "client-1", "soon"], "dev slow <agent> <delay, such as 200ms>"),
        (&["dev", "heal", "everything"], "dev heal"),
        (&["dev", "stop", "web"], "dev stop"),
        (&["dev", "status", "-watch"], "are for starting a cluster"),
    ] {
        let ran = run(words);
        assert_eq!(ran.code, 1, "{words:?}");
        assert!(ran.err.contains(usage), "{}", ran.err);
    }
}

#[test]
fn a_dev_cluster_does_not_start_for_a_missing_job_file() {
    // The wrong level ends the command before it starts a cluster, should the file be overlooked.
    let ran = run(&["dev", "-log-level", "loud", "-", "missing.nomad.hcl"]);
    assert_eq!((ran.code, ran.out.as_str()), (1, ""));
    assert!(ran.err.contains("open missing.nomad.hcl: no such file or directory"), "{}", ran.err);
}
