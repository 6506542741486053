//! Handovers between separate agents, and the announcement of empty starts.

use super::{counting_job, next_counts, on_client};
use crate::cluster::{SETTLE, get};
use crate::process::{Finished, binary, eventually, nomadctl};
use crate::separate::Hosts;
use crate::work_dir::WorkDir;

fn run(hosts: &Hosts, flags: &[&str], job: &str) -> Finished {
    let file = hosts.dir().join("app.hcl");
    std::fs::write(&file, job).unwrap();
    nomadctl(&hosts.http(0), &[&["job", "run"], flags, &[file.to_str().unwrap()]].concat())
}

fn migrating(hosts: &Hosts, client: usize) -> String {
    counting_job(hosts.dir(), &on_client(client)).replace("sticky =", "migrate =")
}

fn await_event(hosts: &Hosts, text: &str) {
    eventually(SETTLE, || {
        get(&hosts.http(0), "/v1/job/app/allocations").to_string().contains(text).then_some(())
    });
}

pub(crate) fn empty_starts_are_announced() {
    let mut hosts = Hosts::new("empty-starts", 1, 2);
    let address = hosts.http(0);
    let assert_announced = |hosts: &Hosts, job: &str, reason: &str| {
        let warnings = run(hosts, &[], job).stderr;
        assert_eq!(next_counts(hosts.dir()), [1, 1], "{reason}");
        assert!(warnings.contains(reason), "{reason}: {warnings}");
        for command in [&["job", "status", "app"][..], &["history", "-problems"]] {
            eventually(SETTLE, || nomadctl(&address, command).expect(0).contains(reason).then_some(()));
        }
    };
    for (client, starts) in [(1, 1), (0, 2)] {
        let warnings = run(&hosts, &[], &migrating(&hosts, client)).stderr;
        assert!(!warnings.contains("Starting with"), "{warnings}");
        assert_eq!(next_counts(hosts.dir()), [starts; 2]);
    }

    assert_announced(&hosts, &counting_job(hosts.dir(), &on_client(1)), "does not set migrate");

    let canary = "update {\n canary = 1\n auto_promote = true\n}\n meta { v = 2 }";
    assert_announced(&hosts, &counting_job(hosts.dir(), canary), "a canary does not take over");

    nomadctl(&address, &["job", "stop", "app"]).expect(0);
    let without_deployment = migrating(&hosts, 1).replace("min_healthy_time = \"100ms\"", "max_parallel = 0");
    assert_announced(&hosts, &without_deployment, "replaces no other");

    hosts.kill_client("client-1");
    assert_announced(&hosts, &migrating(&hosts, 0), "its node is down");
}

pub(crate) fn a_failed_migration_is_retried() {
    let patient = |part: String| part.replace("heartbeat_grace = \"2s\"", "heartbeat_grace = \"2m\"");
    let mut hosts = Hosts::configured(binary(), WorkDir::new("failed-migration"), (1, 2), patient);
    run(&hosts, &[], &migrating(&hosts, 0)).expect(0);
    assert_eq!(next_counts(hosts.dir()), [1, 1]);

    let holder = get(&hosts.http(0), "/v1/job/app/allocations")[0]["ID"].as_str().unwrap().to_owned();
    let kept = hosts.dir().join("client-0/alloc").join(holder);
    let too_deep = kept.join("alloc/data/d");
    std::fs::create_dir_all(too_deep.join("d/".repeat(70))).unwrap();
    run(&hosts, &["-detach"], &migrating(&hosts, 1)).expect(0);
    await_event(&hosts, &format!("kept in {} on client-0", kept.display()));
    assert!(!hosts.dir().join("seen").exists(), "no task has started");

    hosts.kill_client("client-0");
    std::fs::remove_dir_all(too_deep).unwrap();
    nomadctl(&hosts.http(0), &["job", "eval", "-force-reschedule", "-detach", "app"]).expect(0);
    await_event(&hosts, "Waiting for the data");
    hosts.start_client("client-0");
    assert_eq!(next_counts(hosts.dir()), [2, 2]);
}
