//! The real binary with real servers: OpenBao, PostgreSQL, Consul, and consul-template as the reference for templates.
//!
//! `NOMADCTL_SECRET_SERVERS` names the folder with their programs. `cargo xtask test` provides OpenBao, and
//! `cargo xtask nightly secrets` all of them; a test whose programs are missing is reported as ignored.
//! `NOMADCTL_FULL_SIZE` has outages last a minute, changes an hour, and 500 tasks start together.

#![expect(
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "without a harness clippy does not know that these are tests, and their report is printed"
)]

mod agent;
mod changes;
mod consul;
mod equal_bytes;
mod http;
mod manual;
mod outages;
#[path = "../binary/process.rs"]
#[expect(dead_code, reason = "shared with the other tests of the binary")]
mod process;
mod reading;
mod servers;
mod template_limits;
mod tokens;
#[path = "../binary/work_dir.rs"]
mod work_dir;

use std::time::{Duration, Instant};

use libtest_mimic::{Arguments, Trial};

/// The timeout for any step, on a busy machine.
const PATIENCE: Duration = Duration::from_mins(2);

macro_rules! trials {
    ($programs:expr; $($module:ident::$test:ident),* $(,)?) => {
        vec![$(trial(concat!(stringify!($module), "::", stringify!($test)), &$programs, $module::$test)),*]
    };
}

fn main() -> std::process::ExitCode {
    let mut all = trials![["bao"];
        tokens::each_change_mode_follows_a_new_login,
        tokens::a_token_lives_as_long_as_its_task,
        tokens::mistakes_are_named,
        outages::tasks_outlive_a_stopped_sealed_and_emptied_server,
        outages::a_backlog_logs_in_at_a_steady_pace,
        reading::credentials_are_shared_and_survive_restarts,
        reading::secret_blocks_read_each_provider,
        reading::a_lease_is_renewed_while_its_template_is_held_up,
        reading::failures_show_no_secret,
        manual::the_ten_commands_work_as_written,
    ];
    all.extend(trials![[];
        template_limits::each_limit_fails_only_its_task,
        template_limits::syntax_as_large_as_a_job_fails_only_its_task,
        template_limits::many_large_results_do_not_add_up,
        template_limits::a_command_names_the_limit,
        template_limits::artifacts_are_fetched_under_the_agents_limit,
    ]);
    all.extend(trials![["consul"];
        consul::templates_follow_keys_health_snapshots_and_acls,
        consul::workloads_have_tokens_of_their_own,
        consul::a_task_that_lists_its_own_service_restarts_with_it,
        consul::agents_find_each_other,
    ]);
    all.extend(trials![["bao", "consul", "consul-template"];
        equal_bytes::templates_render_as_in_consul_template,
        changes::files_stay_right_and_no_lease_is_lost_or_leaked,
    ]);
    let mut arguments = Arguments::from_args();
    // They mostly wait.
    arguments.test_threads.get_or_insert(3);
    libtest_mimic::run(&arguments, all).exit_code()
}

fn trial(name: &str, programs: &[&str], test: fn()) -> Trial {
    let run = move || {
        test();
        Ok(())
    };
    Trial::test(name, run).with_ignored_flag(!programs.iter().all(|name| servers::program(name).exists()))
}

/// The size of something in an ordinary run, or in a night.
fn sized<T>(ordinary: T, full: T) -> T {
    if std::env::var_os("NOMADCTL_FULL_SIZE").is_some() { full } else { ordinary }
}

/// Polls until what is seen passes the check, and returns it.
#[track_caller]
fn until<T: std::fmt::Debug>(mut look: impl FnMut() -> T, check: impl Fn(&T) -> bool) -> T {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let seen = look();
        if check(&seen) {
            return seen;
        }
        assert!(Instant::now() < deadline, "still {seen:?}");
        std::thread::sleep(Duration::from_millis(250));
    }
}
