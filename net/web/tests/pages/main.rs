//! Pages as text: what a reader sees, line by line, without the markup.

mod job_index;
mod jobs;
mod lists;

use std::sync::Arc;

use expect_test::{Expect, expect};
use model::{ClientStatus, JobKey, Lack, NearMiss, Node, TaskEvent, TaskEventKind, Timestamp};
use state::{Builder, State};
use web::{Account, Page, Question, Reader, Right};

const NOW: Timestamp = Timestamp(1_700_000_000_000_000_000);

/// Shows a page to somebody who may do what `may` says.
fn read(may: &dyn Fn(Right<'_>) -> bool, page: impl FnOnce(&Reader<'_>) -> Page) -> Page {
    page(&Reader {
        server_conditions: &[],
        may,
        account: &Account::Anonymous,
        region: "global",
        regions: &["global".to_owned()],
        settings: &serde_json::Value::Null,
        namespace: "*",
        expression: None,
        jobs: None,
        history: None,
        now: NOW,
        words: |event| (String::new(), format!("{:?}", event.kind)),
    })
}

/// The text of the main part, a line for each block.
fn text(page: &Page) -> String {
    let main = &page.html[page.html.find("<main").expect("a page has its main part")..];
    let mut text = String::new();
    let mut rest = main;
    while let Some(start) = rest.find('<') {
        text += &rest[..start];
        let end = start + rest[start..].find('>').expect("a tag ends");
        let tag = rest[start + 1..end].trim_start_matches('/').split(' ').next().expect("a tag has a name");
        match tag {
            "td" | "th" | "option" | "a" | "span" | "button" => text.push(' '),
            "tr" | "p" | "h1" | "h2" | "h3" | "li" | "div" | "section" | "nav" | "form" | "dt" => {
                text.push('\n')
            }
            _ => {}
        }
        rest = &rest[end + 1..];
        if tag == "dialog" {
            rest = rest.split_once("</dialog>").expect("a dialog ends").1;
        }
    }
    let text = text.replace("&quot;", "\"").replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
    let lines = text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
    lines.filter(|line| !line.is_empty()).map(|line| line + "\n").collect()
}

fn ask(pairs: &[(&str, &str)]) -> Question {
    Question::new(pairs.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())).collect())
}

fn check(page: &Page, expected: Expect) {
    expected.assert_eq(&text(page));
}

fn node() -> Node {
    Node { status: model::NodeStatus::Ready, ..testkit::node(1) }
}

/// A job that runs, one whose task fails, and one that waits for room.
fn cluster() -> State {
    let [web, billing, render] = ["web", "billing", "render"]
        .map(|id| model::Job { status: "running".to_owned(), ..testkit::job(id) });
    let node = node();
    let runs = testkit::running(testkit::alloc(&Arc::new(web.clone()), 0, &node), NOW);
    let mut fails = testkit::finished(testkit::alloc(&Arc::new(billing.clone()), 0, &node), true, NOW);
    fails.client = ClientStatus::Failed;
    let names: Vec<model::Name> = fails.tasks.keys().cloned().collect();
    let tasks = Arc::make_mut(&mut fails.tasks);
    for name in names {
        let task = tasks.get_mut(&name).expect("it has the task");
        let kind =
            TaskEventKind::Terminated { exit_code: 1, signal: 0, oom_killed: false, message: "".into() };
        task.events = vec![TaskEvent { time: NOW, kind }];
    }
    let mut blocked = testkit::eval(1, &render);
    blocked.status = model::EvalStatus::Blocked;
    let mut metric = model::AllocMetric::default();
    let miss = NearMiss {
        detail: None,
        reason: "memory".into(),
        exhausted: true,
        nodes: 1,
        only: 1,
        node: node.id,
        node_name: "n1".into(),
        lack: Lack::Short { by: 96, asked: 4096, unit: "MiB".into() },
    };
    // More nodes lack the driver, but it would not make the job fit on any of them.
    let driver = NearMiss {
        reason: "missing drivers".into(),
        exhausted: false,
        nodes: 30,
        only: 0,
        lack: Lack::Without("exec".into()),
        ..miss.clone()
    };
    Arc::make_mut(&mut metric.pass).near_misses.extend([driver, miss]);
    blocked.failed.insert("g".into(), metric);
    Builder::new()
        .now(NOW)
        .index(9)
        .node(node)
        .job(web)
        .job(billing)
        .job(render)
        .eval(blocked)
        .alloc(runs)
        .alloc(fails)
        .build()
}

#[test]
fn jobs_that_need_attention_come_first_with_the_reason() {
    let state = cluster();
    check(
        &read(&|_| true, |reader| web::jobs(&state, reader, &Question::default())),
        expect![[r#"
            Jobs
            Run a job
            All 3 ✕1 failing ◆1 waiting for capacity ●1 running
            Status: all failing (1) running (1) waiting for capacity (1)
            Status Job Type Pool Priority Running Submitted
            ✕failing billing task "web" exited with code 1 service default 50 0 of 1 –
            ◆waiting for capacity render Not enough memory on client n1; that client is 96 MiB short service default 50 0 of 1 –
            ●running web service default 50 1 of 1 –
            Restart Start Stop Scale
            Selected rows that left this page and are not included: Dismiss
        "#]],
    );
}

#[test]
fn whoever_may_not_see_a_namespace_sees_no_job_of_it() {
    let state = cluster();
    let page = read(&|_| false, |reader| web::jobs(&state, reader, &Question::default()));
    assert!(!page.html.contains("billing") && !page.html.contains("/ui/clients"), "{}", page.html);
    let found = Question::new(vec![("q".to_owned(), "b".to_owned())]);
    assert!(!read(&|_| false, |reader| web::search(&state, reader, &found)).html.contains("billing"));
}

#[test]
fn a_job_has_buttons_only_for_those_who_may_change_it() {
    let state = cluster();
    let key = JobKey::new("default", "web");
    let page = |may: &dyn Fn(Right<'_>) -> bool| {
        read(may, |reader| web::job(&state, reader, &Question::default(), &key, None).unwrap())
    };
    assert!(page(&|_| true).html.contains("data-method=\"DELETE\""));
    assert!(
        !page(&|right| matches!(right, Right::ReadJob(_) | Right::ListJobs(_))).html.contains("data-method")
    );
    check(
        &page(&|_| true),
        expect![[r#"
            Jobs /
            web
            ●running
            Edit Restart Stop
            service priority 50 namespace default node pool default datacenters * version 0, – Show on the map
            Summary Logs Placement Deployments Versions Activity More
            Allocations Definition Evaluations Services Variables Terminal
            1 of 1 running
            ●
            ●1 running
            Groups
            Group Count Running Waiting Failed Lost Runs Each reserves
            web 1 Scale 1 of 1 0 0 0 500 MHz, 256 MiB memory, 300 MiB disk
            Allocations
            Status Allocation Group Client CPU, memory Version Modified
            ●running 2428586e Logs web[0] node-1 0 –
            Restart Reschedule
            Selected rows that left this page and are not included: Dismiss
        "#]],
    );
}

#[test]
fn an_allocation_says_how_it_ended() {
    let state = cluster();
    let id = state.allocs_of_job(&JobKey::new("default", "billing")).next().unwrap().id;
    let page = read(&|_| true, |reader| web::allocation(&state, reader, &Question::default(), id).unwrap());
    check(
        &page,
        expect![[r#"
            Jobs / billing /
            billing.web[0]
            ✕failed
            task "web" exited with code 1
            Summary Logs Files Activity
            ID
            a5b4b456-739e-41be-b99a-93e6d4c1a3cb Copy
            Client
            node-1
            Namespace
            default
            Job version
            0
            Created
            – by evaluation 00000000
            Reserves
            500 MHz, 256 MiB memory, 300 MiB disk
            Task web
            ✕failed
            Logs
            mock_driver main task started 2023-11-14 22:13:20 UTC ended 2023-11-14 22:13:20 UTC 0 restarts
            Time Event Description
            2023-11-14 22:13:20 UTC Terminated { exit_code: 1, signal: 0, oom_killed: false, message: "" }
        "#]],
    );
}

/// The text of the summary of the job `web`.
fn summary(state: &State) -> String {
    let key = JobKey::new("default", "web");
    text(&read(&|_| true, |reader| web::job(state, reader, &ask(&[]), &key, None).expect("the job exists")))
}

#[test]
fn a_job_that_cannot_start_says_what_it_waits_for() {
    let job = testkit::job("web");
    let mut alloc = testkit::alloc(&Arc::new(job.clone()), 0, &node());
    let mut task = model::TaskState::pending();
    let kind = TaskEventKind::Hook {
        kind: "Template".into(),
        message: "Missing: db".into(),
        details: Default::default(),
    };
    let late = TaskEventKind::AllocUnhealthy { message: "too late".into() };
    task.events = vec![TaskEvent { time: NOW, kind }, TaskEvent { time: NOW, kind: late }];
    alloc.tasks = Arc::new([(model::Name::from("web"), task)].into_iter().collect());
    let mut release = testkit::deployment(1, &job);
    release.status = model::DeploymentStatus::Failed;
    let builder = || Builder::new().now(NOW).index(9).node(node()).job(job.clone()).alloc(alloc.clone());
    let state = builder().build();
    let reason = "task \"web\" has not started: Missing: db";
    let list = text(&read(&|_| true, |reader| web::jobs(&state, reader, &ask(&[]))));
    assert!(list.contains(reason), "{list}");
    // Below the heading, and in the row of the allocation.
    assert_eq!(summary(&state).matches(reason).count(), 2);
    assert_eq!(summary(&builder().deployment(release).build()).matches(reason).count(), 2);
}

#[test]
fn a_job_that_was_reverted_leads_to_the_deployment_that_failed() {
    let version = |version| model::Job { version, ..testkit::job("web") };
    let mut release = testkit::deployment(1, &version(1));
    release.status = model::DeploymentStatus::Failed;
    let at = |current| {
        summary(&Builder::new().now(NOW).index(9).job(version(current)).deployment(release.clone()).build())
    };
    assert!(at(2).contains("The deployment of version 1 failed"), "{}", at(2));
    assert!(!at(3).contains("The deployment of version 1 failed"));
}

#[test]
fn a_periodic_job_needs_attention_while_its_last_launch_has_failed() {
    let listed = |failed: u32| {
        let parent = model::Job { periodic: Some(Default::default()), ..testkit::batch_job("nightly") };
        let mut builder = Builder::new().now(NOW).index(9).node(node()).job(parent);
        for time in [1, 2] {
            let id = format!("nightly/periodic-{time}");
            let launch = Arc::new(model::Job { parent_id: "nightly".to_owned(), ..testkit::batch_job(&id) });
            let alloc = testkit::finished(testkit::alloc(&launch, 0, &node()), time == failed, NOW);
            builder = builder.job(launch).alloc(alloc);
        }
        let state = builder.build();
        text(&read(&|_| true, |reader| web::overview(&state, reader)))
    };
    assert!(listed(2).contains("last launch failed nightly"), "{}", listed(2));
    assert!(!listed(1).contains("last launch failed"));
}

#[test]
fn a_system_job_that_no_client_takes_has_not_ended() {
    let job = model::Job { status: "dead".to_owned(), ..testkit::system_job("web") };
    let page = summary(&Builder::new().now(NOW).index(9).job(job).build());
    assert!(page.contains("◆waiting for a client"), "{page}");
}

#[test]
fn a_job_that_lost_an_allocation_shows_the_gap_and_the_next_attempt() {
    let job =
        Arc::new(model::Job { task_groups: vec![testkit::group("web", 2)].into(), ..testkit::job("web") });
    let mut retry = testkit::eval(1, &job);
    (retry.status, retry.wait_until) = (model::EvalStatus::Pending, NOW);
    let mut failed = testkit::finished(testkit::alloc(&job, 0, &node()), true, NOW);
    failed.followup_eval = retry.id;
    let (runs, key) = (testkit::running(testkit::alloc(&job, 1, &node()), NOW), job.key());
    let state =
        Builder::new().now(NOW).index(9).node(node()).job(job).eval(retry).allocs([failed, runs]).build();
    let page = read(&|_| true, |reader| web::job(&state, reader, &ask(&[]), &key, None).unwrap());
    assert!(text(&page).contains("Next attempt 2023-11-14 22:13:20 UTC."), "{}", text(&page));
    assert!(page.html.contains(r#"class="ok" x="0" width="50""#), "{}", page.html);
}

#[test]
fn foreign_text_never_becomes_markup() {
    const EVIL: &str = "<img src=x onerror=alert(1)>\"'";
    let mut job = testkit::job("web");
    job.name = EVIL.to_owned();
    job.ui = Some(model::JobUi {
        description: EVIL.to_owned(),
        links: vec![model::JobLink { label: EVIL.to_owned(), url: "javascript:alert(1)".to_owned() }],
    });
    let mut node = node();
    node.name = EVIL.into();
    node.meta.insert(EVIL.into(), EVIL.into());
    let alloc = testkit::running(testkit::alloc(&Arc::new(job.clone()), 0, &node), NOW);
    let (id, node_id, key) = (alloc.id, node.id, job.key());
    let state = Builder::new().now(NOW).index(9).node(node).job(job).alloc(alloc).build();
    let question =
        Question::new(vec![("q".to_owned(), EVIL.to_owned()), ("job".to_owned(), EVIL.to_owned())]);
    let all = |reader: &Reader<'_>| {
        let job = |view| web::job(&state, reader, &ask(&[("view", view)]), &key, None).unwrap();
        [
            web::jobs(&state, reader, &Question::default()),
            web::jobs(&state, reader, &question),
            job(""),
            job("versions"),
            job("exec"),
            web::overview(&state, reader),
            web::activity(&state, reader, &ask(&[])),
            web::client(&state, reader, &ask(&[("view", "details")]), node_id).unwrap(),
            job("definition"),
            web::allocation(&state, reader, &question, id).unwrap(),
            web::clients(&state, reader, &question),
            web::client(&state, reader, &question, node_id).unwrap(),
            web::topology(&state, reader, &question, None),
            web::search(&state, reader, &question),
        ]
        .map(|page| page.html)
        .concat()
    };
    let mut html = String::new();
    read(&|_| true, |reader| {
        html = all(reader);
        web::sign_in(&state, reader, "")
    });
    assert!(
        html.contains("&lt;img") && !html.contains("<img") && !html.contains("href=\"javascript:"),
        "{html}"
    );
    assert!(!html.contains("onerror=alert(1)>"), "{html}");
}

#[test]
fn lists_are_cut_into_pages() {
    let jobs = (0..120).map(|number| testkit::job(&format!("job-{number:03}")));
    let state = jobs.fold(Builder::new().now(NOW).index(9), Builder::job).build();
    let page = |number: &str| {
        let question = Question::new(vec![("page".to_owned(), number.to_owned())]);
        text(&read(&|_| true, |reader| web::jobs(&state, reader, &question)))
    };
    assert!(page("1").contains("job-049") && !page("1").contains("job-050"));
    assert!(page("3").contains("101–120 of 120"), "{}", page("3"));
}

#[test]
fn lists_are_filtered_and_sorted_by_the_address() {
    let state = cluster();
    let listed = |pairs: &[(&str, &str)]| {
        let html = read(&|_| true, |reader| web::jobs(&state, reader, &ask(pairs))).html;
        html.split("id=\"row-").skip(1).filter_map(|row| row.split('@').next()).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(listed(&[("sort", "-job")]), "web render billing");
    assert_eq!(listed(&[("status", "failing")]), "billing");
    assert_eq!(listed(&[("q", "type=service job=E"), ("sort", "nonsense"), ("rows", "0")]), "render web");
}

#[test]
fn an_id_in_the_address_shows_nothing_of_a_hidden_namespace() {
    let state = cluster();
    let eval = state.evals().next().unwrap().id.to_string();
    for allowed in [true, false] {
        let page = read(&|_| allowed, |reader| {
            assert_eq!(web::evaluations(&state, reader, &ask(&[("currentEval", &eval)])).is_ok(), allowed);
            assert_eq!(web::run(&state, reader, &ask(&[("from", "web@default")])).is_ok(), allowed);
            web::jobs(&state, reader, &ask(&[]))
        });
        assert_eq!(page.html.contains("billing"), allowed);
    }
}

#[test]
fn a_what_if_address_becomes_a_question_once_it_is_complete() {
    let body = |pairs: &[(&str, &str)]| web::hypothesis(&ask(pairs)).map(|(body, _)| body);
    assert_eq!(body(&[("ask", "add"), ("count", "many"), ("like", "n1")]), None);
    let selector = serde_json::json!({ "Drain": { "Nodes": ["n1", "n2"], "NodePool": "gpu", "Meta": { "rack": "r2" } } });
    assert_eq!(
        body(&[("drain", "n1, n2 pool=gpu meta.rack=r2")]),
        Some(serde_json::from_value(selector).unwrap())
    );
}

#[test]
fn a_simulated_drain_can_be_carried_out_by_those_who_may_drain() {
    let (state, nodes) = (cluster(), [node().id]);
    let page = |may: &dyn Fn(Right<'_>) -> bool, nodes: &[model::NodeId]| {
        let answer = Some(Ok(web::WhatIfView::default()));
        read(may, |reader| web::what_if(&state, reader, &ask(&[("drain", "node-1")]), answer, nodes)).html
    };
    let html = page(&|_| true, &nodes);
    assert!(html.contains(">Drain 1 client<") && html.contains(&nodes[0].to_string()), "{html}");
    assert!(!page(&|right| right != Right::WriteNodes, &nodes).contains("drainAll"));
    assert!(!page(&|_| true, &[]).contains("drainAll"));
}

/// A colour's share of light, as contrast is counted.
fn light(colour: &str) -> f64 {
    let part = |at: usize| f64::from(u8::from_str_radix(&colour[at..at + 2], 16).expect("a colour")) / 255.0;
    let linear = |part: f64| if part <= 0.04045 { part / 12.92 } else { ((part + 0.055) / 1.055).powf(2.4) };
    0.2126 * linear(part(1)) + 0.7152 * linear(part(3)) + 0.0722 * linear(part(5))
}

#[test]
fn text_and_marks_stand_out_in_light_and_dark() {
    let style = include_str!("../../files/styles/theme.css");
    let colours = |name: &str| {
        let rest = style.split_once(&format!("--{name}: light-dark(")).unwrap().1;
        let (light, dark) = rest.split_once(')').unwrap().0.split_once(", ").unwrap();
        [light, dark]
    };
    for (name, least) in [
        ("text", 5.5),
        ("muted", 5.5),
        ("link", 5.5),
        ("edge", 3.2),
        ("ok", 3.2),
        ("busy", 3.2),
        ("wait", 3.2),
        ("bad", 3.2),
        ("lost", 3.2),
        ("done", 3.2),
    ] {
        for ground in ["ground", "raised", "canvas"] {
            for (colour, ground) in colours(name).into_iter().zip(colours(ground)) {
                let (a, b) = (light(colour), light(ground));
                let contrast = (a.max(b) + 0.05) / (a.min(b) + 0.05);
                assert!(contrast >= least, "{name} {colour} on {ground}: {contrast:.2}");
            }
        }
    }
}
