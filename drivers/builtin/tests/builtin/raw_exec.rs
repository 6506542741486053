//! The suite that every driver passes, and what is particular to `raw_exec`.

use std::sync::Arc;
use std::time::{Duration, Instant};

use builtin::RawExec;
use driver::conformance::{self, Fixture};
use driver::{Driver, Health, RecoverError};
use sandbox::cgroup::Hierarchies;
use sandbox::pidfd::PidFd;
use serde_json::json;

use crate::fixture::{Host, output_of};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("raw_exec_passes_the_suite_without_a_cgroup", || passes_the_suite(false)),
    ("a_disabled_driver_starts_nothing", a_disabled_driver_starts_nothing),
    ("denied_users_and_variables_are_denied", denied_users_and_variables_are_denied),
    (
        "a_task_whose_executor_was_killed_is_lost_but_not_left",
        a_task_whose_executor_was_killed_is_lost_but_not_left,
    ),
    (
        "a_task_without_any_helper_is_not_forgotten_while_it_runs",
        a_task_without_any_helper_is_not_forgotten_while_it_runs,
    ),
    ("a_start_sweeps_what_an_earlier_agent_forgot", a_start_sweeps_what_an_earlier_agent_forgot),
    ("the_working_directory_is_the_tasks_or_the_one_asked_for", working_directory),
    ("a_hundred_tasks_start_at_once", a_hundred_tasks_start_at_once),
];

pub(crate) const WITH_CGROUPS: &[(&str, fn())] = &[
    ("raw_exec_passes_the_suite_with_a_cgroup", || passes_the_suite(true)),
    ("a_task_joins_the_cgroup_that_its_job_names", cgroup_override),
    ("too_much_memory_is_reported_as_such", too_much_memory_is_reported_as_such),
];

pub(crate) fn on_runtime<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    runtime.expect("runtime").block_on(future)
}

fn passes_the_suite(by_cgroup: bool) {
    let report = on_runtime(conformance::run(&Host::new(by_cgroup)));
    // Without a group nothing limits a task.
    assert_eq!(report.not_applicable.len(), usize::from(!by_cgroup));
    assert_eq!(report.passed.len() + report.not_applicable.len(), 16);
}

fn a_disabled_driver_starts_nothing() {
    let host = Host::new(false);
    let mut options = host.options();
    options.enabled = false;
    let driver = RawExec::new(options);
    on_runtime(async {
        assert_eq!(driver.fingerprint().await.health, Health::Undetected);
        let error = driver.start(host.shell("true")).await.expect_err("error");
        assert_eq!(error.to_string(), "driver raw_exec is disabled on this node");
    });
}

fn denied_users_and_variables_are_denied() {
    let host = Host::new(false);
    let mut options = host.options();
    options.denied_host_uids = "65534,70000-80000".to_owned();
    options.denied_host_gids = "65533".to_owned();
    options.denied_envvars = vec!["SECRET_*".to_owned()];
    let driver = RawExec::new(options);
    on_runtime(async {
        for (user, message) in [
            ("65534", "running as user id 65534 is denied on this node"),
            ("1:65533", "running with group id 65533 is denied on this node"),
            ("no-such-user", "user \"no-such-user\" not found"),
        ] {
            let mut task = host.shell("true");
            task.user = Some(user.to_owned());
            let error = driver.start(task).await.expect_err("error");
            assert_eq!(error.to_string(), message);
            assert_eq!(error.is_recoverable(), message.ends_with("not found"), "{error}");
        }
        let mut task = host.config(json!({
            "command": "env", "denied_envvars": ["*_KEY"],
        }));
        for name in ["SECRET_A", "MY_KEY", "KEPT"] {
            task.env.insert(name.to_owned(), "1".to_owned());
        }
        assert_eq!(output_of(&driver, task).await, "KEPT=1\nPATH=/usr/bin:/bin\n");
    });
}

fn a_task_whose_executor_was_killed_is_lost_but_not_left() {
    let host = Host::new(true);
    let driver = RawExec::new(host.options());
    on_runtime(async {
        let task = host.shell("echo $PPID; exec sleep 60");
        let handle = driver.start(task.clone()).await.expect("start");
        let log = task.logs.dir.join("web 1.stdout.0");
        let start = Instant::now();
        let executor: i32 = loop {
            if let Some(pid) = std::fs::read_to_string(&log).ok().and_then(|text| text.trim().parse().ok()) {
                break pid;
            }
            assert!(start.elapsed() < Duration::from_secs(10));
            tokio::time::sleep(Duration::from_millis(2)).await;
        };
        PidFd::open(executor).expect("pidfd").signal(9).expect("kill");
        let exit = driver.wait(&handle.id).await.expect("exit");
        assert!(exit.err.as_ref().is_some_and(|error| error.contains("executor was killed")), "{exit:?}");
        assert_eq!(exit.exit_code, -1, "a script must not take it for a success");
        let later = RawExec::new(host.options());
        let recovered = later.recover(&handle).await;
        assert!(matches!(recovered, Err(RecoverError::Lost { .. })), "{recovered:?}");
        driver.destroy(&handle.id).await.expect("destroy");
        assert_eq!(host.leftovers(&task), Vec::<String>::new());
    });
}

/// Linux finds and kills it. The POSIX back end cannot without its watchdog, and starts no second one.
fn a_task_without_any_helper_is_not_forgotten_while_it_runs() {
    let host = Host::new(false);
    let driver = RawExec::new(host.options());
    on_runtime(async {
        let task = host.shell("exec sleep 60");
        let id = driver.start(task.clone()).await.expect("start").id;
        let process = PidFd::open(driver.pid(&id).await.expect("pid")).expect("process");
        let executor = os::proc_stat::read(process.pid()).expect("stat").parent;
        let helpers = os::process::descendants(executor).into_iter().filter(|pid| *pid != process.pid());
        for helper in helpers.chain([executor]) {
            PidFd::open(helper).expect("helper").signal(9).expect("kill");
        }

        assert_eq!(driver.destroy(&id).await.is_ok(), os::IS_LINUX);
        if !os::IS_LINUX {
            assert!(driver.start(task).await.is_err());
            process.signal(9).expect("kill");
            driver.destroy(&id).await.expect("destroy");
        }
        assert!(process.wait_ended(Duration::from_secs(10)).expect("end"));
    });
}

fn a_start_sweeps_what_an_earlier_agent_forgot() {
    let host = Host::new(true);
    let earlier = RawExec::new(host.options());
    on_runtime(async {
        let kept = earlier.start(host.shell("exec sleep 60")).await.expect("start");
        let stale = earlier.start(host.shell("exec sleep 60")).await.expect("start");
        let driver = RawExec::new(host.options());
        let kept_alloc = kept.id.alloc.clone();
        let swept = driver.remove_leftovers(Arc::new(move |alloc: &str| alloc == kept_alloc)).await;
        let report = swept.expect("sweep");
        assert_eq!((report.removed.len(), report.failed.len()), (1, 0));
        assert!(matches!(driver.recover(&stale).await, Err(RecoverError::Lost { .. })));
        driver.recover(&kept).await.expect("recover");
        driver.destroy(&kept.id).await.expect("destroy");
        earlier.destroy(&stale.id).await.expect("destroy");
        assert!(host.leftovers(&host.shell("true")).is_empty());
    });
}

fn working_directory() {
    let host = Host::new(false);
    let driver = RawExec::new(host.options());
    on_runtime(async {
        let task = host.shell("pwd");
        let expected = format!("{}\n", task.dirs.task.display());
        assert_eq!(output_of(&driver, task).await, expected);
        let task = host.config(json!({ "command": "pwd", "work_dir": "/usr" }));
        assert_eq!(output_of(&driver, task).await, "/usr\n");
        let task = host.config(json!({ "command": "pwd", "work_dir": "/no/such/dir" }));
        let error = driver.start(task).await.expect_err("error");
        assert_eq!(error.to_string(), "working directory /no/such/dir not found");
    });
}

fn too_much_memory_is_reported_as_such() {
    let host = Host::new(true);
    let driver = RawExec::new(host.options());
    on_runtime(async {
        let mut task = host.shell("head -c 200000000 /dev/zero | tail");
        task.resources.memory_mb = 32;
        let handle = driver.start(task.clone()).await.expect("start");
        let exit = driver.wait(&handle.id).await.expect("exit");
        assert!(exit.oom_killed, "{exit:?}");
        driver.destroy(&handle.id).await.expect("destroy");
    });
}

fn a_hundred_tasks_start_at_once() {
    let host = Host::new(true);
    let driver = RawExec::new(host.options());
    on_runtime(async {
        let starts = (0..100).map(|_| driver.start(host.shell("exec sleep 60")));
        let mut handles = Vec::new();
        let mut pending: Vec<_> = starts.collect();
        std::future::poll_fn(|context| {
            pending.retain_mut(|start| match start.as_mut().poll(context) {
                std::task::Poll::Ready(handle) => {
                    handles.push(handle.expect("start"));
                    false
                }
                std::task::Poll::Pending => true,
            });
            if pending.is_empty() { std::task::Poll::Ready(()) } else { std::task::Poll::Pending }
        })
        .await;
        for handle in &handles {
            driver.destroy(&handle.id).await.expect("destroy");
        }
        assert!(host.leftovers(&host.shell("true")).is_empty());
    });
}

fn cgroup_override() {
    let host = Host::new(false);
    let driver = RawExec::new(host.options());
    let (hierarchies, parent) = (Hierarchies::detect().expect("hierarchies"), host.cgroup_parent());
    let name = parent.as_str();

    on_runtime(async {
        for controller in [Some("pids"), None] {
            let Some(dir) = hierarchies.directory(controller, name) else { continue };
            std::fs::create_dir(&dir).expect("cgroup");

            for path in [json!(name), json!(dir)] {
                let mut task = host.shell("cat /proc/self/cgroup");
                match controller {
                    Some(controller) => {
                        task.config.insert("cgroup_v1_override".to_owned(), json!({ controller: path }))
                    }
                    None => task.config.insert("cgroup_v2_override".to_owned(), path),
                };
                let groups = output_of(&driver, task).await;
                assert!(
                    groups.contains(&format!(":{}:/{name}\n", controller.unwrap_or_default())),
                    "{groups}"
                );
            }
            std::fs::remove_dir(dir).expect("an empty cgroup");
        }
    });
}
