//! Templates that nest, repeat or grow without end, on an agent that is capped at 1 GB.

use serde_json::{Value, json};

use crate::agent::{Agent, Task};
use crate::until;

const MEMORY: &str = "memory limit of 256 MiB";
const STACK: &str = "stack limit of 16 MiB";
const TIME: &str = "CPU time limit of 5 seconds";
const LOOPS: &str = "limit of 1000000 iterations";
const RECURSION: &str = "recursion limit of 200 levels";
const NESTING: &str = "nesting depth exceeded 100";

const DEEP_LIST: &str =
    "{{$a := 1}}{{range 200000}}{{$a = sprig_list (sprig_list (sprig_list (sprig_list $a)))}}{{end}}{{$a}}";
const DOUBLED_TEXT: &str = "{{$a := `xx`}}{{range 40}}{{$a = print $a $a}}{{end}}";
const ENDLESS_CALLS: &str = "{{define `a`}}{{template `a`}}{{end}}{{template `a`}}";

/// Without `CAP_SYS_RESOURCE` not even root can raise the cap.
///
/// The stack limit is the renderer's own, so an overflow lands where Rust's runtime expects one and would abort.
fn capped_agent() -> Agent {
    const WRAPPER: &[&str] =
        &["setpriv", "--bounding-set=-sys_resource", "prlimit", "--data=1000000000", "--core=0"];
    // Other users do not have the capability, and may not call `setpriv` to drop it.
    Agent::under(if rustix::process::geteuid().is_root() { WRAPPER } else { &WRAPPER[2..] }, "")
}

/// Runs a job whose tasks render the texts to `local/0`, `local/1` and so on.
fn run(agent: &Agent, id: &str, count: usize, texts: &[String]) -> Task {
    let template = |(number, text)| json!({ "DestPath": format!("local/{number}"), "EmbeddedTmpl": text });
    let task = json!({
        "Name": "t", "Driver": "raw_exec", "Config": { "command": "/bin/true" },
        "Templates": texts.iter().enumerate().map(template).collect::<Vec<_>>(),
    });
    let group = json!({
        "Name": "g", "Count": count, "Tasks": [task],
        "RestartPolicy": { "Attempts": 0 }, "ReschedulePolicy": { "Attempts": 0 },
    });
    agent.api.put("jobs", json!({ "Job": { "ID": id, "Type": "batch", "TaskGroups": [group] } }));
    agent.task_of(id)
}

#[track_caller]
fn assert_renders(agent: &Agent, id: &str) {
    run(agent, id, 1, &["{{env `NOMAD_JOB_ID`}}".to_owned()]).await_file("local/0", id);
}

fn nested(open: &str, close: &str, depth: usize) -> String {
    format!("{}1{}", open.repeat(depth), close.repeat(depth))
}

fn action(text: &str) -> String {
    ["{{", text, "}}"].concat()
}

/// A template whose result has so many mebibytes.
fn output(mebibytes: usize) -> String {
    format!("{{{{range {mebibytes}}}}}{{{{sprig_repeat 1048576 `x`}}}}{{{{end}}}}")
}

pub(crate) fn each_limit_fails_only_its_task() {
    let single = |text: &str| vec![text.to_owned()];
    let cases = [
        (single(DEEP_LIST), STACK),
        (single(DOUBLED_TEXT), MEMORY),
        (single(ENDLESS_CALLS), RECURSION),
        (single("{{range 1000001}}{{end}}"), LOOPS),
        (single("{{$a := sprig_repeat 70000 `x`}}{{replaceAll `x` $a $a}}"), MEMORY),
        (single("{{range 257}}{{scratch.Set (print .) (sprig_repeat 1048576 `x`)}}{{end}}"), MEMORY),
        (
            single(
                "{{$a := sprig_repeat 9999 `x`}}{{range 40}}{{$a = sprig_list $a $a}}{{end}}{{toJSON $a}}",
            ),
            MEMORY,
        ),
        (single("{{range 10001}}{{file (print .)}}{{end}}"), "limit of 10000 dependencies"),
        (single("{{range 1025}}{{nomadVarExists (print .)}}{{end}}"), "limit of 1024 variables"),
        (single("{{nomadVar (sprig_repeat 4097 `x`)}}"), "limit of 4096 bytes"),
        (single("{{sockaddr (sprig_repeat 2049 `x`)}}"), "limit of 2048 bytes"),
        (vec![nested("{{if 1}}", "{{end}}", 101)], NESTING),
        (vec![nested("{{with 1}}", "{{end}}", 101)], NESTING),
        (vec![nested("{{range 1}}", "{{end}}", 101)], NESTING),
        (vec![nested("{{block `a` 1}}", "{{end}}", 101)], NESTING),
        (vec![action(&nested("(", ")", 101))], NESTING),
        (vec![["{{if 0}}", &"{{else if 0}}".repeat(201), "{{end}}"].concat()], RECURSION),
        (vec![["{{with 0}}", &"{{else with 0}}".repeat(201), "{{end}}"].concat()], RECURSION),
        (vec![output(32) + "x"], "more than 33554432 bytes"),
        (vec![output(1); 65], "local/64, the results of the task's templates exceed the limit of 64 MiB"),
        (
            vec![
                output(1),
                "{{range 65}}{{len (file (print `local/` (sprig_repeat . `./`) `0`))}}{{end}}".to_owned(),
            ],
            "read exceed the limit of 64 MiB",
        ),
    ];
    let mut agent = capped_agent();
    for (number, (texts, limit)) in cases.iter().enumerate() {
        run(&agent, &format!("case-{number}"), 1, texts).await_failure(limit);
    }

    // Each call makes two more, without a loop, any output or much depth. The next agent finds it unfinished.
    let branching = "{{define `a`}}{{if lt . 60}}{{template `a` (add . 1)}}{{template `a` (add . 1)}}{{end}}{{end}}{{template `a` 0}}";
    let slow = run(&agent, "slow", 1, &single(branching));
    assert_renders(&agent, "beside");
    agent.kill_and_restart();
    slow.await_failure(TIME);
    assert_renders(&agent, "after");
}

pub(crate) fn syntax_as_large_as_a_job_fails_only_its_task() {
    const BYTES: usize = model::MAX_JOB_BYTES - 10_000;
    let repeated =
        |start: &str, part: &str, end: &str| [start, &part.repeat(BYTES / part.len()), end].concat();
    let deepest = |open: &str, close: &str| nested(open, close, BYTES / (open.len() + close.len()));
    let cases = [
        deepest("{{if 1}}", "{{end}}"),
        deepest("{{with 1}}", "{{end}}"),
        deepest("{{range 1}}", "{{end}}"),
        deepest("{{block `a` 1}}", "{{end}}"),
        action(&deepest("(", ")")),
        repeated("{{if 0}}", "{{else if 0}}", "{{end}}"),
        repeated("{{with 0}}", "{{else with 0}}", "{{end}}"),
        repeated("{{1", "|not", "}}"),
        repeated("{{print", " 1", "}}"),
        repeated("{{", ".a", "}}"),
        repeated("", "{{$a := 1}}", ""),
    ];
    // Stored jobs of this size would fill the server's share of the gigabyte by themselves.
    for cases in cases.chunks(4) {
        let mut agent = capped_agent();
        for (number, text) in cases.iter().enumerate() {
            let task = run(&agent, &format!("case-{number}"), 1, std::slice::from_ref(text));
            // The whole allocation would bring its job along.
            let stub = || task_stub(&agent, &task).to_string();
            let failed = until(stub, |stub| stub.contains(r#""ClientStatus":"failed""#));
            assert!([MEMORY, STACK, TIME, NESTING].iter().any(|limit| failed.contains(limit)), "{failed}");
        }

        agent.kill_and_restart();
        assert_renders(&agent, "after");
    }
}

fn task_stub(agent: &Agent, task: &Task) -> Value {
    agent.api.get(&format!("allocations?prefix={}", task.alloc))
}

pub(crate) fn many_large_results_do_not_add_up() {
    let agent = capped_agent();
    // Each task holds its result while it waits for the variable. Four fit.
    run(&agent, "large", 20, &[output(30) + "{{nomadVar `nomad/jobs/large`}}"]);

    let is_refused = |alloc: &&Value| alloc.to_string().contains("memory limit of 128 MiB");
    until(|| agent.api.list("job/large/allocations").iter().filter(is_refused).count(), |count| *count >= 16);
    assert_renders(&agent, "small");
}

pub(crate) fn a_command_names_the_limit() {
    let agent = capped_agent();
    let format = |template: &str| agent.cli(&["node", "status", "-t", template]);
    assert_eq!(format("{{range .}}{{.Status | sprig_upper}}{{end}}").expect(0).trim(), "READY");

    for (template, message) in [
        (DEEP_LIST, STACK),
        (DOUBLED_TEXT, MEMORY),
        (ENDLESS_CALLS, RECURSION),
        ("{{range 1000001}}{{end}}", LOOPS),
        ("{{nope}}", "nope"),
    ] {
        let finished = format(template);
        assert!(finished.stderr.contains(message), "{finished:?}");
        finished.expect(1);
    }
}

pub(crate) fn artifacts_are_fetched_under_the_agents_limit() {
    let agent = capped_agent();
    let task = agent.run("fetch", &[&format!("artifact {{ source = \"{}/v1/regions\" }}", agent.api.url())]);
    task.await_start(1);
    assert!(task.read("local/regions").contains("global"));
}

pub(crate) fn files_that_tasks_write_do_not_add_up() {
    let agent = capped_agent();
    let run = |id: &str, tasks: Value| {
        let group = json!({
            "Name": "g", "Tasks": tasks, "ReschedulePolicy": { "Attempts": 0 },
            "RestartPolicy": { "Attempts": 1, "Delay": 0, "Mode": "fail" },
        });
        agent.api.put("jobs", json!({ "Job": { "ID": id, "Type": "batch", "TaskGroups": [group] } }));
        agent.task_of(id)
    };
    let task = |name: &str, script: &str| json!({ "Name": name, "Driver": "raw_exec", "Config": { "command": "/bin/sh", "args": ["-c", script] } });
    let templates = |text: &str, is_env: bool| -> Value {
        let template = |number| json!({ "DestPath": format!("../alloc/{number}"), "EmbeddedTmpl": text, "Envvars": is_env });
        (1..=5).map(template).collect()
    };

    let (mut writer, mut reader) =
        (task("writer", "cd ../alloc; truncate -s 15M 1 2 3 4 5"), task("t", "true"));
    writer["Lifecycle"] = json!({ "Hook": "prestart" });
    reader["Templates"] = templates("{{pkiCert `pki/issue/web`}}", false);
    let certificates = run("certificates", json!([writer, reader]));

    let mut restarting =
        task("t", "cd ../alloc; for n in 1 2 3 4 5; do seq -f A$n%g=1 30000 >$n; done; exit 1");
    restarting["Templates"] = templates("A=1", true);
    run("environment", json!([restarting])).await_failure("100000 lines");
    certificates.await_failure("read exceed the limit of 64 MiB");
}
