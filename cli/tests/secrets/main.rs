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
mod artifacts;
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

use harness::Need::{self, Installed, Nightly, Program, Root};
use harness::{Group, POSTGRES, Suite, tests};

/// The timeout for any step, on a busy machine.
const PATIENCE: Duration = Duration::from_mins(2);

const BAO: Need = Installed("OpenBao", || servers::program("bao").exists());
const CONSUL: Need = Nightly("secrets", || servers::program("consul").exists());
const CONSUL_TEMPLATE: Need = Nightly("secrets", || servers::program("consul-template").exists());

const GROUPS: &[Group] = &[
    (
        &[BAO],
        tests![
            tokens::each_change_mode_follows_a_new_login,
            tokens::a_token_lives_as_long_as_its_task,
            tokens::mistakes_are_named,
            outages::tasks_outlive_a_stopped_sealed_and_emptied_server,
            outages::a_backlog_logs_in_at_a_steady_pace,
            reading::secret_blocks_read_each_provider,
            reading::a_vanished_key_leaves_templates_alone_after_a_restart_of_the_agent,
            reading::failures_show_no_secret,
        ],
    ),
    (
        &[BAO, POSTGRES, Program("openssl")],
        tests![
            reading::credentials_are_shared_and_survive_restarts,
            reading::a_lease_is_renewed_while_its_template_is_held_up,
        ],
    ),
    (&[BAO, Root, Program("ip"), Program("bash")], tests![manual::the_ten_commands_work_as_written]),
    (
        &[],
        tests![
            template_limits::each_limit_fails_only_its_task,
            template_limits::syntax_as_large_as_a_job_fails_only_its_task,
            template_limits::many_large_results_do_not_add_up,
            template_limits::files_that_tasks_write_do_not_add_up,
            template_limits::a_command_names_the_limit,
            template_limits::artifacts_are_fetched_under_the_agents_limit,
        ],
    ),
    (&[Root, Program("git")], tests![artifacts::git_works_without_mounts_and_the_allocation_stays_closed]),
    (
        &[CONSUL],
        tests![
            consul::templates_follow_keys_health_snapshots_and_acls,
            consul::workloads_have_tokens_of_their_own,
            consul::a_task_that_lists_its_own_service_restarts_with_it,
            consul::agents_find_each_other,
        ],
    ),
    (&[CONSUL, CONSUL_TEMPLATE, BAO], tests![equal_bytes::templates_render_as_in_consul_template]),
    (
        &[CONSUL, CONSUL_TEMPLATE, BAO, POSTGRES],
        tests![changes::files_stay_right_and_no_lease_is_lost_or_leaked],
    ),
];

fn main() -> std::process::ExitCode {
    let mut suite = Suite::new(GROUPS);
    // They mostly wait.
    suite.arguments.test_threads.get_or_insert(3);
    suite.run().exit_code()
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
