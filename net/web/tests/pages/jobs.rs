//! Pages about jobs: their condition and their changes.

use std::sync::Arc;

use model::{
    Check, Deployment, DeploymentHealth, DeploymentStatus, Job, Name, Service, TaskEvent, TaskEventKind,
};
use serde_json::json;
use state::Builder;
use web::Right;

use super::{NOW, ask, node, read, summary, text};

#[test]
fn a_batch_job_that_is_over_has_failed_only_if_its_last_version_did() {
    let version = |version| Arc::new(Job { version, status: "dead".to_owned(), ..testkit::batch_job("web") });
    let failed = testkit::finished(testkit::alloc(&version(0), 0, &node()), true, NOW);
    let builder =
        |current| Builder::new().now(NOW).index(9).node(node()).job(version(current)).alloc(failed.clone());
    let page = summary(&builder(0).build());
    assert!(page.contains("\nweb\n✕failed\n"), "{page}");
    let succeeded = testkit::finished(testkit::alloc(&version(1), 1, &node()), false, NOW);
    let page = summary(&builder(1).alloc(succeeded).build());
    assert!(page.contains("\nweb\n○ended\n"), "{page}");
}

#[test]
fn the_list_tells_of_health_checks_that_fail() {
    let mut group = testkit::group("web", 1);
    let checks = vec![Check::default()];
    group.services = vec![Service { provider: "nomad".into(), checks, ..Service::default() }];
    let job = Arc::new(Job {
        task_groups: vec![group].into(),
        status: "running".to_owned(),
        ..testkit::job("web")
    });
    let mut alloc = testkit::running(testkit::alloc(&job, 0, &node()), NOW);
    alloc.health = Some(DeploymentHealth { healthy: Some(false), time: NOW, canary: false, modify_index: 9 });
    let asked = format!("data-allocs=\"{}\"", alloc.id);
    let state = Builder::new().now(NOW).index(9).node(node()).job(job).alloc(alloc).build();
    let page = read(&|_| true, |reader| web::jobs(&state, reader, &ask(&[])));
    let row = "✕unhealthy web the health checks of web.web[0] did not pass in time";
    assert!(text(&page).contains(row) && page.html.contains(&asked), "{}", page.html);
    let may_list = |right: web::Right<'_>| matches!(right, web::Right::ListJobs(_));
    assert!(!read(&may_list, |reader| web::jobs(&state, reader, &ask(&[]))).html.contains(&asked));
}

#[test]
fn differences_show_durations_with_their_units_and_counts_without() {
    let field =
        |name: &str| json!([{ "Type": "Edited", "Name": name, "Old": "5000000000", "New": "90000000000" }]);
    let object = |name: &str, inner: &str| json!({ "Type": "Edited", "Name": name, "Fields": field(inner) });
    let objects = [object("Update", "MinHealthyTime"), object("Scaling", "Max")];
    let group = json!({ "Type": "Edited", "Name": "web", "Objects": objects });
    let plan = json!({ "Diff": { "Type": "Edited", "ID": "web", "TaskGroups": [group] } });
    let html = web::plan(&serde_json::from_value(plan).unwrap(), None, false)
        .replace("&quot;", "")
        .replace("&gt;", ">");
    assert!(html.contains("MinHealthyTime: 5s => 1m30s"), "{html}");
    assert!(html.contains("Max: 5000000000 => 90000000000"), "{html}");
}

#[test]
fn many_nodes_are_drawn_below_the_reason_that_stopped_them() {
    let one = |at: usize| {
        let (verdict, reason) = if at < 59 { ("exhausted", "memory") } else { ("filtered", "rack = r1") };
        json!({ "NodeID": at.to_string(), "NodeName": format!("n{at}"), "Verdict": verdict, "Reason": reason })
    };
    let group = json!({ "Group": "web", "Nodes": (0..60).map(one).collect::<Vec<_>>(), "NodesTotal": 60 });
    let explained: web::ExplainView = serde_json::from_value(json!({ "Groups": [group] })).unwrap();
    let (job, question) = (testkit::job("web"), ask(&[("view", "placement")]));
    let (key, state) = (job.key(), Builder::new().now(NOW).index(9).job(job).build());
    assert_eq!(web::explained_nodes(&state, &question, &key), 1_000);
    let page = read(&|_| true, |reader| web::job(&state, reader, &question, &key, Some(&explained)).unwrap());
    assert_eq!(page.html.matches("class=\"cell l0\"").count(), 60);
    for line in ["memory: 59 clients", "rack = r1: 1 client", "The 50 closest of 60 clients"] {
        assert!(text(&page).contains(line), "{}", text(&page));
    }
}

#[test]
fn restarts_are_set_apart_from_the_exit_code() {
    let job = testkit::job("web");
    let mut alloc = testkit::finished(testkit::alloc(&Arc::new(job.clone()), 0, &node()), true, NOW);
    let kind = TaskEventKind::Terminated { exit_code: 2, signal: 0, oom_killed: false, message: "".into() };
    let task = Arc::make_mut(&mut alloc.tasks).get_mut(&Name::from("web")).expect("it has the task");
    task.events = vec![TaskEvent { time: NOW, kind }];
    task.restarts = 1;
    let id = alloc.id;
    let state = Builder::new().now(NOW).index(9).node(node()).job(job).alloc(alloc).build();
    let page = text(&read(&|_| true, |reader| web::allocation(&state, reader, &ask(&[]), id).unwrap()));
    assert!(page.contains("exited with code 2 (1 restart)"), "{page}");
}

#[test]
fn a_terminal_in_a_task_of_any_unconfined_driver_needs_the_right_to_the_host() {
    let is_offered = |unconfined: bool, on_host: bool| {
        let (job, mut node) = (Arc::new(testkit::job("web")), node());
        node.drivers.get_mut("mock_driver").expect("it has the driver").unconfined = unconfined;
        let alloc = testkit::running(testkit::alloc(&job, 0, &node), NOW);
        let (id, question) = (alloc.id, ask(&[("view", "web/exec")]));
        let state = Builder::new().now(NOW).index(9).node(node).job(job).alloc(alloc).build();
        let may = |right: Right<'_>| on_host || !matches!(right, Right::Capability("alloc-node-exec", _));
        let page = read(&may, |reader| web::allocation(&state, reader, &question, id).unwrap());
        page.html.contains("data-widget=\"terminal\"")
    };
    assert!(is_offered(false, false) && is_offered(true, true));
    assert!(!is_offered(true, false));
}

#[test]
fn the_overview_tells_a_failed_deployment_from_a_crash_and_leads_to_it() {
    let overview = |job_version: u64, may: &dyn Fn(Right<'_>) -> bool| {
        let running = testkit::deployment(1, &testkit::job("billing"));
        let failed = Deployment { status: DeploymentStatus::Failed, job_version, ..running };
        let state = Builder::from_state(super::cluster()).deployment(failed).build();
        read(may, |reader| web::overview(&state, reader))
    };
    let link = "href=\"/ui/jobs/billing@default/deployments\"";
    let page = overview(0, &|_| true);
    let row = "✕deployment failed billing task \"web\" exited with code 1 Deployment of version 0";
    assert!(text(&page).contains(row) && page.html.contains(link), "{}", page.html);
    assert!(!overview(0, &|right| matches!(right, Right::ListJobs(_))).html.contains(link));
    let of_another_version = overview(1, &|_| true);
    assert!(
        text(&of_another_version).contains("✕failing billing") && !of_another_version.html.contains(link)
    );
}

#[test]
fn only_healthy_canaries_await_promotion() {
    let page = |healthy: u32, unhealthy: u32| {
        let job = Job { status: "running".to_owned(), ..testkit::job("web") };
        let mut release = testkit::deployment(1, &job);
        for group in release.groups.values_mut() {
            (group.desired_canaries, group.healthy, group.unhealthy) = (1, healthy, unhealthy);
        }
        summary(&Builder::new().now(NOW).index(9).job(job).deployment(release).build())
    };
    assert!(page(0, 0).contains("healthy, canaries are starting"), "{}", page(0, 0));
    assert!(page(0, 2).contains("healthy, canaries are unhealthy"));
    assert!(page(1, 2).contains("healthy, canaries await promotion"));
}

#[test]
fn the_editor_starts_a_stopped_job_or_says_that_it_does_not() {
    let state = Builder::new().job(Job { stop: true, ..testkit::job("web") }).build();
    let page = read(&|_| true, |reader| web::run(&state, reader, &ask(&[("from", "web@default")])).unwrap());
    assert!(text(&page).contains("\"Stop\": false"), "{}", text(&page));

    let html = web::plan(&serde_json::from_value(json!({})).unwrap(), None, true);
    assert!(html.contains("Nothing would run") && !html.contains("would be placed"), "{html}");
}

#[test]
fn the_editor_outlasts_its_job_and_keeps_the_namespace() {
    let state = Builder::new().build();
    let page = read(&|_| true, |reader| web::run(&state, reader, &ask(&[("from", "web@team")])).unwrap());
    assert!(page.html.contains("data-widget=\"editor\" data-namespace=\"team\""), "{}", page.html);
    assert!(text(&page).contains("There is no such job") && !page.html.contains("nginx"));
}
