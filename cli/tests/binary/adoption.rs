//! All servers are lost and there is no snapshot: new ones adopt what the clients still run.

use std::collections::BTreeSet;

use crate::cluster::{SETTLE, get, running, sleep_job, task_pids};
use crate::process::{eventually, nomadctl};
use crate::separate::Hosts;

/// A service goes on under the new servers and obeys them; batch work is left to finish, and a missing namespace is named.
pub(crate) fn jobs_go_on_without_a_restart() {
    let mut hosts = Hosts::new("adoption", 1, 2);
    let address = hosts.http(0);
    let cli = |args: &[&str]| nomadctl(&address, args);
    cli(&["namespace", "apply", "team"]).expect(0);
    let service = "    count = 3\n    network {\n      port \"p\" {}\n    }\n    service {\n      name = \"sleeper\"\n      \
                   port = \"p\"\n      provider = \"nomad\"\n    }\n";
    let jobs = [
        sleep_job(3).replace("    count = 3\n", service),
        sleep_job(1).replace("job \"sleep\" {", "job \"work\" {\n  type = \"batch\""),
        sleep_job(1).replace("job \"sleep\" {", "job \"theirs\" {\n  namespace = \"team\""),
    ];
    for job in jobs {
        let file = hosts.dir().join("job.nomad.hcl");
        std::fs::write(&file, job).unwrap();
        cli(&["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    }
    let ids = |job: &str| -> BTreeSet<String> {
        running(&address, job).iter().map(|one| one["ID"].as_str().unwrap().to_owned()).collect()
    };
    let allocs = eventually(SETTLE, || Some(ids("sleep")).filter(|ids| ids.len() == 3));
    let all_run = |count: usize| {
        let all = get(&address, "/v1/allocations?namespace=*");
        (all.as_array()?.iter().filter(|one| one["ClientStatus"] == "running").count() == count).then_some(())
    };
    eventually(SETTLE, || all_run(5));
    let pids = || -> BTreeSet<u32> { allocs.iter().flat_map(|alloc| task_pids(alloc)).collect() };
    let before = pids();

    hosts.kill_server(0);
    std::fs::remove_dir_all(hosts.dir().join("server-0")).unwrap();
    hosts.start_server(0);
    let shown = eventually(SETTLE, || {
        let shown = cli(&["job", "adopt", "-all", "-dry-run"]).stdout;
        let counts = shown.lines().filter_map(|line| line.split_whitespace().nth(2)?.parse::<u32>().ok());
        (counts.sum::<u32>() == 5).then_some(shown)
    });
    for said in ["would be adopted", "batch work is left to finish", "nonexistent namespace \"team\""] {
        assert!(shown.contains(said), "{shown}");
    }
    assert_eq!(get(&address, "/v1/jobs"), serde_json::json!([]), "a dry run changes nothing");

    cli(&["job", "adopt", "sleep"]).expect(0);
    cli(&["namespace", "apply", "team"]).expect(0);
    cli(&["job", "adopt", "-all"]).expect(2);
    eventually(SETTLE, || all_run(4));
    eventually(SETTLE, || (get(&address, "/v1/service/sleeper").as_array()?.len() == 3).then_some(()));
    eventually(SETTLE, || (cli(&["job", "adopt", "sleep"]).code == 1).then_some(()));
    for client in ["client-0", "client-1"] {
        hosts.kill_client(client);
        hosts.start_client(client);
    }
    assert_eq!((ids("sleep"), pids()), (allocs.clone(), before), "every task goes on, and none is added");
    cli(&["job", "stop", "-purge", "-detach", "sleep"]).expect(0);
    eventually(SETTLE, || pids().is_empty().then_some(()));
    hosts.stop();
}
