//! Every kind of error that an agent sends, through the leader, a follower and a client agent.

use serde_json::Value;
use wire::http::ErrorKind;

use crate::cluster::{SETTLE, running};
use crate::http::Request;
use crate::process::{eventually, nomadctl};
use crate::separate::Hosts;
use crate::shell_job::{Lines, shell_job};

/// Keeps a deployment and a rolling restart going for the whole test.
const SLOW_UPDATE: &str = "update {\n min_healthy_time = \"4m\"\n}";
const NO_PAYLOAD: &str = "type = \"batch\"\nparameterized {\n payload = \"forbidden\"\n}";

/// Commands, each with the kind of its failure.
const COMMANDS: &[(&str, &str)] = &[
    ("job dispatch -detach -meta a=1 report", "invalid"),
    ("job dispatch -detach -meta nonexistent=1 report", "invalid"),
    ("job dispatch -detach report DIR/web.hcl", "invalid"),
    ("job scale -detach web 2", "conflict"),
    ("job restart -rolling -detach web", "conflict"),
    ("job revert -detach web 7", "not_found"),
    ("job status -region nowhere", "unavailable"),
    ("acl policy list", "unsupported"),
];

pub(crate) fn reach_the_command_line() {
    let mut hosts = Hosts::new("error-kinds", 3, 1);
    let leader = hosts.await_leader();
    let agents = [hosts.http(leader), hosts.http((leader + 1) % 3), hosts.client_http(0)];
    for (id, job) in [("web", SLOW_UPDATE), ("report", NO_PAYLOAD)] {
        let file = hosts.dir().join(format!("{id}.hcl"));
        std::fs::write(&file, shell_job(id, "sleep 900", Lines { job, ..Lines::default() })).unwrap();
        nomadctl(&agents[0], &["job", "run", "-detach", file.to_str().unwrap()]).expect(0);
    }
    eventually(SETTLE, || running(&agents[0], "web").pop());
    nomadctl(&agents[0], &["job", "restart", "-rolling", "-detach", "web"]).expect(0);

    for agent in &agents {
        for (command, kind) in COMMANDS {
            let error = error_of(agent, &command.replace("DIR", hosts.dir().to_str().unwrap()));
            assert_eq!(error["kind"], *kind, "{command} at {agent}: {error}");
        }
    }

    // An agent reads this file again for `tls/authority`, and the caller is not to blame that it is gone.
    std::fs::remove_file(hosts.dir().join("nomad-agent-ca.pem")).unwrap();
    for agent in &agents {
        for kind in ErrorKind::ALL {
            let response = provoking(agent, kind).send().unwrap();
            let text = String::from_utf8_lossy(&response.body);
            assert_eq!(ErrorKind::from_headers(&response.headers), Some(kind), "at {agent}: {text}");
        }
    }
    hosts.stop();
}

/// Runs a command that must fail, and returns its error.
fn error_of(agent: &str, command: &str) -> Value {
    let mut args: Vec<&str> = command.split(' ').collect();
    let flags = args.iter().position(|word| word.starts_with('-')).unwrap_or(args.len());
    args.insert(flags, "-json-output");
    let stderr = nomadctl(agent, &args).stderr;
    let last = stderr.lines().last().unwrap_or_default();
    serde_json::from_str(last).unwrap_or_else(|_| panic!("{command} printed no error: {stderr}"))
}

/// Returns a request that fails with this kind.
fn provoking(agent: &str, kind: ErrorKind) -> Request {
    let request = |method: &str, path: &str| Request::new(method, &format!("{agent}/v1/{path}"));
    match kind {
        ErrorKind::Invalid => request("PUT", "job/web/periodic/force"),
        ErrorKind::NotFound => request("GET", "job/missing"),
        ErrorKind::Conflict => request("PUT", "jobs/restart?job=web").body("{}"),
        ErrorKind::PermissionDenied => request("GET", "jobs").header("Sec-Fetch-Site", "cross-site"),
        ErrorKind::Unavailable => request("GET", "jobs?region=nowhere"),
        ErrorKind::Unsupported => request("GET", "sentinel/policies"),
        ErrorKind::Failed => request("GET", "tls/authority"),
    }
}
