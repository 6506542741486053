//! Templates: what a task finds when it starts, and what happens to it when that changes.

use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::time::Duration;

use client::{Config, ShutdownMode};
use model::{
    ChangeScript, ClientStatus, DesiredStatus, DispatchPayload, Identity, Job, Nanos, Template, TemplateWait,
};

use crate::fixture::{Host, alive, block_on, eventually, id, set_config, shell, text};
use crate::outage::{crash, run};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("templates_are_rendered_before_the_start", rendered),
    ("templates_that_cannot_be_rendered_fail_the_task_with_the_reason", broken),
    ("a_change_is_followed_by_what_the_template_asks_for", changed),
    ("an_agent_that_comes_back_follows_templates_without_restarting_tasks", taken_over),
    ("what_a_changed_template_owes_is_kept_for_the_next_agent", owed),
    ("restarts_of_task_and_agent_keep_rendered_files_unless_the_policy_says_otherwise", kept),
    ("a_restart_renders_what_has_changed_or_is_gone", refreshed),
    ("events_show_no_rendered_variable_and_no_identity", redacted),
];

pub(crate) fn template(data: &str, destination: &str, mode: &str) -> Template {
    let none = Some(Nanos::ZERO);
    Template {
        data: data.to_owned(),
        destination: destination.to_owned(),
        change_mode: mode.into(),
        perms: "640".to_owned(),
        wait: Some(TemplateWait { min: none, max: none }),
        ..Template::default()
    }
}

fn with(mut job: Job, templates: Vec<Template>) -> Arc<Job> {
    job.task_groups[0].tasks[0].templates = templates;
    Arc::new(job)
}

pub(crate) const PORTS: &str = "{{ range nomadService \"db\" }}{{ .Port }};{{ end }}";

const ENV: &str = "FROM={{ file \"local/a\" | toJSON }}
AND={{ env \"node.datacenter\" }}{{ range nomadService \"db?ns=prod\" }}{{ .Port }}{{ end }}";

const VARIABLE: &str =
    "<< range nomadVarList \"nomad/jobs\" >><< with nomadVar .Path >><< .user >><< end >><< end >>";

fn rendered() {
    block_on(async {
        let host = Host::new();
        host.servers.serve(&[5, 6]);
        let client = host.client().await;
        let alloc = id();
        let env = Template { env: true, ..template(ENV, "${NOMAD_SECRETS_DIR}/env", "noop") };
        let source = Template { source: "local/t".to_owned(), ..template("", "../alloc/data/b", "noop") };
        let delimited = Template {
            left_delimiter: "<<".into(),
            right_delimiter: ">>".into(),
            ..template(VARIABLE, "local/c", "noop")
        };
        let mut job = shell("batch", 0, "cat local/a $NOMAD_ALLOC_DIR/data/b local/c; echo $FROM $AND");
        // The text of a template may come with the dispatch.
        job.payload = Some("e3sgZW52ICJOT01BRF9UQVNLX05BTUUiIH19Ow==".to_owned());
        job.task_groups[0].tasks[0].dispatch_payload = Some(DispatchPayload { file: "t".to_owned() });
        let job = with(job, vec![template(PORTS, "local/a", "noop"), env, source, delimited]);
        host.servers.assign(&job, &[alloc]);
        host.reach(alloc, ClientStatus::Complete).await;
        assert_eq!(text(&client, alloc, "alloc/logs/web.stdout.0"), "5;6;web;u5;6; dc156\n");
        let mode = std::fs::metadata(host.path(alloc, "web/local/a")).expect("file").mode() & 0o7777;
        assert_eq!(mode, 0o640);
    });
}

fn broken() {
    block_on(async {
        let host = Host::new();
        let _client = host.client().await;
        for (message, template) in [
            (
                "local/a, line 2: function \\\"bogus\\\" is not defined",
                template("x\n{{ bogus }}", "local/a", "noop"),
            ),
            (
                "there is no file \\\"/etc/passwd\\\" in the task's directory",
                template("{{ file \"/etc/passwd\" }}", "local/a", "noop"),
            ),
            ("unclosed action", template("{{ .a", "local/a", "noop")),
            ("leads out of the allocation's directory", template("x", "../../../a", "noop")),
            (
                "leads out of the allocation's directory",
                Template { source: "../../../etc/passwd".into(), ..template("", "local/a", "noop") },
            ),
            ("is not NAME=value", Template { env: true, ..template("nonsense", "local/a", "noop") }),
            ("permission denied", template("{{ nomadVar \"other\" }}", "local/a", "noop")),
            ("this client has no Consul", template("{{ key \"a\" }}", "local/a", "noop")),
        ] {
            let alloc = id();
            host.servers.assign(&with(shell("batch", 3, "true"), vec![template]), &[alloc]);
            let events = host.reach(alloc, ClientStatus::Failed).await;
            assert!(events.contains("Template failed") && events.contains(message), "{message}: {events}");
            assert!(!events.contains("Started"), "{events}");
        }
        // A source that is not there is looked for again.
        let alloc = id();
        let absent = Template { source: "/etc/passwd".into(), ..template("", "local/a", "noop") };
        host.servers.assign(&with(shell("batch", 1, "true"), vec![absent]), &[alloc]);
        let events = host.reach(alloc, ClientStatus::Failed).await;
        assert_eq!(events.matches("Task hook failed").count(), 2, "{events}");
        assert!(events.contains("No such file") && !events.contains("Started"), "{events}");
        // Another task may still write this one.
        let alloc = id();
        let outside = template("{{ file \"/local/other\" }}", "local/a", "noop");
        host.servers.assign(&with(shell("batch", 3, "true"), vec![outside]), &[alloc]);
        let events = || host.servers.update_of(alloc).map(|_| host.events(alloc)).unwrap_or_default();
        eventually(|| events().contains("Missing: file(/local/other)"), events).await;
        host.servers.change(alloc, |assignment, _| assignment.desired = DesiredStatus::Stop);
        host.reach(alloc, ClientStatus::Complete).await;
    });
}

fn changed() {
    block_on(async {
        let host = Host::new();
        host.servers.serve(&[1]);
        let client = host.client().await;
        let script = ChangeScript {
            command: "/bin/sh".to_owned(),
            args: vec!["-c".to_owned(), format!("echo script >> {}", host.dir.path().join("said").display())],
            timeout: Nanos::from_secs(10),
            run_on_first_render: true,
            ..ChangeScript::default()
        };
        let signal = Template { change_signal: "SIGHUP".to_owned(), ..template(PORTS, "local/a", "signal") };
        let by_script = Template { change_script: Some(script), ..template(PORTS, "local/b", "script") };
        let job = "trap 'cat local/a' HUP; echo ready; while :; do sleep 0.05; done";
        let (quiet, restarted) = (id(), id());
        host.servers.assign(&with(shell("service", 0, job), vec![signal, by_script]), &[quiet]);
        host.servers.assign(
            &with(
                shell("service", 0, "cat local/a; echo; sleep 60"),
                vec![template(PORTS, "local/a", "restart")],
            ),
            &[restarted],
        );
        let said = |alloc| text(&client, alloc, "alloc/logs/web.stdout.0");
        for alloc in [quiet, restarted] {
            host.reach(alloc, ClientStatus::Running).await;
            eventually(|| said(alloc).ends_with('\n'), || "nothing said".to_owned()).await;
        }
        let script = || std::fs::read_to_string(host.dir.path().join("said")).unwrap_or_default();
        eventually(|| script() == "script\n", script).await;
        host.servers.serve(&[1, 2]);
        eventually(|| said(quiet).contains("1;2;"), || said(quiet)).await;
        eventually(|| said(restarted) == "1;\n1;2;\n", || said(restarted)).await;
        eventually(|| script() == "script\nscript\n", script).await;
        let update = host.servers.update_of(quiet).expect("update");
        assert!(update.tasks.values().all(|state| state.restarts == 0), "{}", host.events(quiet));
    });
}

fn taken_over() {
    block_on(async {
        let host = Host::new();
        host.servers.serve(&[1]);
        let config: Config = host.config();
        let alloc = id();
        let first = host.client_with(config.clone()).await;
        let signal = Template { change_signal: "SIGHUP".to_owned(), ..template(PORTS, "local/a", "signal") };
        let job = "trap 'cat local/a >> local/said' HUP; echo $$; while :; do sleep 0.05; done";
        host.servers.assign(&with(shell("service", 0, job), vec![signal]), &[alloc]);
        let pid = host.pid(alloc).await;
        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);
        let second = host.client_with(config).await;
        eventually(|| second.allocations().iter().any(|one| one.running), || host.events(alloc)).await;
        host.servers.serve(&[1, 2]);
        let said = || std::fs::read_to_string(host.path(alloc, "web/local/said")).unwrap_or_default();
        eventually(|| said() == "1;2;", said).await;
        assert!(alive(pid), "the task was restarted");
    });
}

fn owed() {
    block_on(async {
        let host = Host::new();
        host.servers.serve(&[1]);
        let config: Config = host.config();
        let (signalled, restarted) = (id(), id());
        let first = host.client_with(config.clone()).await;
        let splay = Nanos::from_mins(24 * 60);
        let signal =
            Template { change_signal: "SIGHUP".to_owned(), splay, ..template(PORTS, "local/a", "signal") };
        let restart = Template { splay, ..template(PORTS, "local/a", "restart") };
        let job =
            "trap 'echo hup >> local/said' HUP; cat local/a >> local/said; while :; do sleep 0.05; done";
        host.servers.assign(&with(shell("service", 0, job), vec![signal]), &[signalled]);
        host.servers.assign(&with(shell("service", 0, job), vec![restart]), &[restarted]);
        let read = |alloc, file| std::fs::read_to_string(host.path(alloc, file)).unwrap_or_default();
        for alloc in [signalled, restarted] {
            eventually(|| read(alloc, "web/local/said") == "1;", || host.events(alloc)).await;
        }
        host.servers.serve(&[1, 2]);
        for alloc in [signalled, restarted] {
            eventually(|| read(alloc, "web/local/a") == "1;2;", || host.events(alloc)).await;
        }
        first.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
        drop(first);
        let _second = host.client_with(config).await;
        for (alloc, said) in [(signalled, "1;hup\n"), (restarted, "1;1;2;")] {
            eventually(|| read(alloc, "web/local/said") == said, || host.events(alloc)).await;
        }
    });
}

const UNTIL_CRASH: &str = "until rm local/crash; do sleep 0.05; done; exit 1";

fn kept() {
    for render_templates in [false, true] {
        block_on(async {
            let (host, alloc) = (Host::new(), id());
            host.servers.serve(&[1]);
            let script = "printf + | tee -a local/a local/b >/dev/null; echo $(cat local/a local/b)";
            let mut job = shell("service", 3, &format!("{script}; {UNTIL_CRASH}"));
            job.task_groups[0].restart.as_mut().expect("a policy").render_templates = render_templates;
            let stamped = format!("{PORTS}{{{{ timestamp `15:04:05.000000` }}}}");
            let once = Template { once: true, ..template(&stamped, "local/b", "restart") };
            let first_agent = host.client().await;
            host.servers.assign(&with(job, vec![template(&stamped, "local/a", "restart"), once]), &[alloc]);
            let first = run(&host, alloc, 1).await;

            crash(&host, alloc);
            run(&host, alloc, 2).await;
            first_agent.shutdown(ShutdownMode::Detach { back_in: Duration::from_secs(9) }).await;
            drop(first_agent);
            let _second_agent = host.client().await;
            crash(&host, alloc);
            let third = run(&host, alloc, 3).await;

            if render_templates {
                assert_ne!(third, first);
                assert_eq!(third.matches('+').count(), 2, "{third}");
            } else {
                assert_eq!(third, first.replace('+', "+++"));
            }
        });
    }
}

fn refreshed() {
    block_on(async {
        let (host, alloc) = (Host::new(), id());
        host.servers.serve(&[1]);
        let _client = host.client().await;
        let hour = Some(Nanos::from_mins(60));
        let templates = vec![
            Template {
                wait: Some(TemplateWait { min: hour, max: hour }),
                ..template(PORTS, "local/a", "noop")
            },
            Template { once: true, ..template(PORTS, "local/b", "noop") },
            template("fixed", "local/c", "noop"),
        ];
        let script = format!("echo $(cat local/a local/b local/c); rm local/c; {UNTIL_CRASH}");
        host.servers.assign(&with(shell("service", 1, &script), templates), &[alloc]);
        assert_eq!(run(&host, alloc, 1).await, "1;1;fixed");

        host.servers.serve(&[2]);
        crash(&host, alloc);
        assert_eq!(run(&host, alloc, 2).await, "2;1;fixed");
    });
}

fn redacted() {
    block_on(async {
        let (host, alloc) = (Host::new(), id());
        let _client = host.client().await;
        let command = "/x/${WORD}/${NOMAD_TOKEN}";
        let mut job = shell("batch", 0, "");
        set_config(&mut job, serde_json::json!({ "command": command }));
        job.task_groups[0].tasks[0].identity =
            Some(Identity { name: "default".to_owned(), env: true, ..Identity::default() });
        let env = Template { env: true, ..template("WORD=hunter2", "secrets/env", "noop") };
        host.servers.assign(&with(job, vec![env]), &[alloc]);

        let events = host.reach(alloc, ClientStatus::Failed).await;
        assert!(events.contains(command), "{events}");
        assert!(!events.contains("hunter2"), "{events}");
    });
}
