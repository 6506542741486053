//! The web interface in Chromium, against the real binary.
//!
//! Every test ends with the same check: no console error, no policy violation, no request to another origin.
//! Times are printed; with `NOMADCTL_WEB_FULL` they must meet their goals, at the largest sizes, and every
//! combination is tried where the quick mode takes turns.
//! `NOMADCTL_SCREENSHOTS` names a directory for pictures of every page.

mod access;
mod browser;
mod changes;
mod chromium;
mod concurrent;
mod crowd;
mod editor;
mod keyboard;
mod layout;
mod live;
mod load;
mod morning;
mod provider;
mod proxy;
mod site;
mod tasks;

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant};

pub(crate) use chromium::close as close_browser;

pub(crate) const TESTS: &[crate::Test] = &[
    ("web_pages_open_are_accessible_and_fit_every_screen", layout::every_page),
    ("web_times_are_local_and_by_the_servers_clock", layout::times_are_local),
    ("web_rows_appear_without_disturbing_the_reader", live::rows_appear),
    ("web_tabs_do_not_use_up_connections", live::many_tabs),
    ("web_pages_outlive_the_leader", live::leader_is_killed),
    ("web_first_page_is_small", load::first_page),
    ("web_list_of_many_jobs_is_bounded", load::many_jobs),
    ("web_map_of_many_nodes_is_bounded", load::many_nodes),
    ("web_followers_cost_little", load::followers),
    ("web_suggestion_leads_to_a_plan_that_fits", changes::suggestion),
    ("web_drain_does_what_its_dialog_said", changes::drain),
    ("web_release_is_taken_back_promoted_and_failed", changes::release),
    ("web_jobs_are_run_scaled_stopped_and_dispatched", changes::jobs),
    ("web_variables_are_edited_without_lost_updates", changes::variables),
    ("web_large_log_is_read_searched_and_saved", tasks::large_log),
    ("web_shows_what_only_clients_know", tasks::client_data),
    ("web_foreign_text_stays_text", tasks::foreign_text),
    ("web_tokens_decide_what_is_shown", access::rights),
    ("web_token_stays_with_its_origin", access::token_is_private),
    ("web_sign_in_by_oidc_jwt_and_one_time_token", access::other_sign_ins),
    ("web_keyboard_is_enough", keyboard::is_enough),
    ("web_palette_changes_nothing_unasked", keyboard::palette_changes_nothing_unasked),
    ("web_editor_keeps_the_values_of_variables", editor::variables_survive),
    ("web_editor_warns_of_a_newer_version", editor::warns_of_a_newer_version),
    ("web_editor_keeps_unsaved_work", editor::keeps_unsaved_work),
    ("web_editor_keeps_source_and_count_after_scaling", editor::survives_scaling_and_overrides),
    ("web_editor_colours_indents_and_opens_files", editor::helps_with_the_text),
    ("web_purge_spares_a_job_that_runs_again", concurrent::purge_spares_a_job_that_runs_again),
    ("web_scale_and_revert_spare_a_newer_version", concurrent::scale_and_revert_spare_a_newer_version),
    (
        "web_policy_editor_asks_before_undoing_a_change",
        concurrent::policy_editor_asks_before_undoing_a_change,
    ),
    ("web_history_answers_after_garbage_collection", morning::history_answers),
    ("web_restart_goes_on_without_the_page", morning::restart_goes_on_without_the_page),
    ("web_access_is_administered", access::administration),
    ("web_settings_of_the_agent_take_effect", proxy::settings),
];

pub(crate) const WITH_BUSYBOX: &[crate::Test] =
    &[("web_terminal_and_actions_work_in_another_region", tasks::terminal)];

pub(crate) const WITH_NGINX: &[crate::Test] =
    &[("web_works_behind_nginx_below_a_prefix", proxy::below_a_prefix)];

fn is_full() -> bool {
    std::env::var_os("NOMADCTL_WEB_FULL").is_some()
}

/// Returns the timeout for a cluster to start or to place its jobs.
fn patience() -> Duration {
    if is_full() { Duration::from_secs(300) } else { crate::cluster::SETTLE }
}

static MISSED_GOAL: AtomicBool = AtomicBool::new(false);

/// Prints a figure that depends on the machine. In the full mode, one that misses its goal fails the test at its end.
fn figure(what: &str, value: f64, goal: f64) {
    record(&format!("{what}: {value:.1} (goal {goal})"), value <= goal);
}

/// Like [`figure`], for one that must not be below its goal.
fn figure_at_least(what: &str, value: f64, goal: f64) {
    record(&format!("{what}: {value:.1} (goal at least {goal})"), value >= goal);
}

fn record(line: &str, is_met: bool) {
    let is_missed = is_full() && !is_met;
    println!("    {line}{}", if is_missed { " MISSED" } else { "" });
    MISSED_GOAL.fetch_or(is_missed, Relaxed);
}

fn assert_goals() {
    assert!(!MISSED_GOAL.swap(false, Relaxed) || std::thread::panicking(), "a figure has missed its goal");
}

fn timed(what: &str, goal_ms: f64, work: impl FnOnce()) {
    let start = Instant::now();
    work();
    figure(&format!("{what}, ms"), start.elapsed().as_secs_f64() * 1e3, goal_ms);
}
