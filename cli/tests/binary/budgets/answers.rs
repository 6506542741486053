//! Diffs that are far larger than their requests.

use serde_json::json;

use super::server::CappedServer;

/// A job of 400 kB at most, whose diff has a line for each argument.
fn job_with_args(args: &[u8]) -> String {
    let task = json!({ "Name": "t", "Driver": "exec", "Config": { "command": "true", "args": args } });
    let job = json!({ "ID": "wide", "TaskGroups": [{ "Name": "g", "Tasks": [task] }] });
    json!({ "Job": job, "Diff": true }).to_string()
}

pub(crate) fn diffs() {
    let server = CappedServer::start("budget-diffs");
    for version in 0..4 {
        server.admin.post("/v1/jobs", &job_with_args(&vec![version; 200_000])).json();
    }

    std::thread::scope(|scope| {
        let history = scope.spawn(|| server.reader.get("/v1/job/wide/versions?diffs=true"));
        let plan = server.admin.post("/v1/job/wide/plan", &job_with_args(&[]));

        assert_eq!(plan.text.matches("args[199999]").count(), 1);
        assert_eq!(history.join().unwrap().text.matches("args[199999]").count(), 3);
    });
}
