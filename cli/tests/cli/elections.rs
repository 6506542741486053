//! Commands while the servers have no leader, or change theirs.

use frontend::Environment;

use crate::agent::Agent;
use crate::waiting::FILE;
use crate::{run, run_with};

const NO_LEADER: &str = "rpc error: No cluster leader: an election is under way";

fn assert_no_stale_reads(agent: &Agent, prefix: &str) {
    let requests = agent.asked();
    assert!(!requests.iter().any(|line| line.starts_with(prefix) && line.contains("stale")), "{requests:?}");
}

#[test]
fn only_a_leader_can_say_that_a_drain_is_over() {
    let id = "0d9bcedd-bc55-14ec-80b0-9877f7368a28";
    let (node, get) = (format!(r#"{{"ID":"{id}"}}"#), format!("GET /v1/node/{id}"));
    let agent = Agent::start(&[
        ("GET /v1/nodes", 500, NO_LEADER),
        ("GET /v1/nodes", 200, &format!("[{node}]")),
        (&get, 500, NO_LEADER),
        (&get, 200, &node),
        (&format!("{get}/allocations"), 200, "[]"),
    ]);
    let ran = run(&["node", "drain", "-monitor", "-address", &agent.address, "0d9bcedd"]);
    let expected = "Waiting for the servers to elect a leader\nNo drain strategy set\n";
    assert_eq!((ran.code, ran.err.as_str()), (0, expected));
    assert_no_stale_reads(&agent, "GET /v1/node");
}

#[test]
fn only_a_leader_can_say_that_a_job_is_over() {
    let agent = Agent::start(&[
        ("PUT /v1/jobs", 200, "{}"),
        ("GET /v1/job/once", 500, NO_LEADER),
        ("GET /v1/job/once", 200, r#"{"ID":"once","Type":"batch","Status":"dead"}"#),
        ("GET /v1/job/once/allocations", 200, "[]"),
        ("GET /v1/job/once/summary", 200, "{}"),
    ]);
    let ran =
        run_with(&["job", "run", "-wait", "-address", &agent.address, "-"], Environment::default(), FILE);
    assert_eq!(ran.code, 0, "{}", ran.err);
    assert_no_stale_reads(&agent, "GET /v1/job/");
}

#[test]
fn a_plan_is_asked_for_again_if_its_leader_has_died() {
    let lost = "rpc error: another server leads: whether the write was carried out is not known";
    let agent = Agent::start(&[("PUT /v1/job/once/plan", 500, lost), ("PUT /v1/job/once/plan", 200, "{}")]);
    let ran = run_with(&["job", "plan", "-address", &agent.address, "-"], Environment::default(), FILE);
    assert_eq!(ran.code, 0, "{}", ran.err);
}

#[test]
fn the_list_of_servers_fails_without_a_leader() {
    let members = r#"{"Members":[{"Name":"a.global","Status":"alive","Tags":{"region":"global"}}]}"#;
    let agent =
        Agent::start(&[("GET /v1/agent/members", 200, members), ("GET /v1/status/leader", 200, r#""""#)]);
    let ran = run(&["server", "members", "-address", &agent.address]);
    assert!(ran.out.contains("a.global"), "{}", ran.out);
    assert!(ran.code == 1 && ran.err.contains("No cluster leader"), "{}", ran.err);
}
