//! The real binary, driven as a person would: agents as processes, curl, kill -9, and a client that nobody here
//! wrote.
//!
//! `NOMADCTL_BINARY` names another binary than the one that cargo built with the tests. Tests run one
//! after another: they start clusters and watch for what is left behind. `drills::` and `--skip drills::` divide them
//! between two processes. Drills draw their timings and orders from a seed, see [`chance`].

#![expect(
    clippy::unwrap_used,
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "without a harness clippy does not know that these are tests, and their report is printed"
)]

mod absence;
mod admission;
mod adoption;
mod bad_input;
mod batch;
mod bridges;
mod budgets;
mod chance;
mod churn;
mod clones;
mod cluster;
mod compatibility;
mod crash;
mod crowds;
mod csi;
mod dev;
mod dev_loop;
mod disks;
mod drains;
mod drills;
mod elections;
mod error_kinds;
mod examples;
mod followed_logs;
mod formats;
mod full_disk;
mod http;
mod identities;
mod interventions;
mod introductions;
mod json_walk;
mod large_jobs;
mod large_plans;
mod launches;
mod locks;
mod lost_output;
mod main_job;
mod moving;
mod network_paths;
mod networking;
mod night;
mod open;
mod peers;
mod pipelines;
mod plugins;
mod process;
mod python_nomad;
mod queue;
mod rebalancing;
mod recorded;
#[path = "../cli/agent.rs"]
mod recorded_agent;
mod recovery;
mod regions;
mod reload;
mod restored_ca;
mod restores;
mod returns;
mod revocations;
mod rollout;
mod separate;
mod servers;
mod sessions;
mod shell_job;
mod states;
mod statsd;
mod sticky;
mod strict_setup;
mod trust;
mod upgrade;
mod usage;
mod web;
mod wires;
mod without_udp;
mod work_dir;

use std::process::ExitCode;
use std::time::Instant;

use harness::Need::{self, All, Isolation, Nightly, Program, Root};
use harness::{DOCKER, Group, IPV6, PODMAN, POSTGRES, Suite, Test};

/// The prefix of every drill's name.
const DRILL_PREFIX: &str = "drills::";

const CURL: Need = Program("curl");
const PYTHON: Need = Program("/usr/bin/python3");
const BROWSER: Need = All(&[Program("chromium"), Program("chromedriver")]);
const CSI: Need = All(&[Isolation, Program("go")]);
const NETWORKS: Need = All(&[Root, Program("ip"), Program("nft"), CURL]);
const RELEASE: Need = Nightly("released", || process::released_binary().is_some());
/// For inputs of many megabytes, with which an unoptimised program takes minutes.
const OPTIMISED: Need = Nightly("release-build", || std::env::var_os("NOMADCTL_BINARY").is_some());
const CHURN: Need = Nightly("churn", || std::env::var_os("NOMADCTL_CHURN_SECONDS").is_some());

const GROUPS: &[Group] = &[
    (&[], TESTS),
    (&[PYTHON, CURL], WITH_WEB_SERVERS),
    (&[CSI], WITH_CSI),
    (&[NETWORKS], WITH_NETWORKS),
    (&[NETWORKS, PYTHON, examples::NEEDS], &[("examples_run_as_written", examples::run_as_written)]),
    (
        &[CURL],
        &[
            ("metrics_are_pushed_to_statsd_and_datadog", statsd::metrics_reach_both_collectors),
            ("details_that_others_rely_on_are_as_in_nomad", compatibility::details_are_as_in_nomad),
            ("a_task_proves_who_it_is_and_no_secret_gets_out", identities::a_task_says_who_it_is),
        ],
    ),
    (&[PYTHON], &[("usage_includes_shared_memory", usage::includes_shared_memory)]),
    (&[Root, Program("setpriv")], &[("kept_disks_move_without_root", disks::persist::data_of_another_user)]),
    (
        &[RELEASE],
        &[("disks_kept_by_a_released_dev_cluster_are_found", disks::persist::directory_of_the_last_release)],
    ),
    (&[Root], &[("a_full_disk_passes", full_disk::a_node_goes_on_once_there_is_room)]),
    (
        &[NETWORKS, PYTHON, Program("iptables"), Program("iptables-legacy")],
        &[
            ("a_bridge_beside_dockerd_reaches_others_and_sees_them", bridges::others_are_reached_and_seen),
            ("dev_bridges_reach_each_other_and_nobody_else_does", bridges::dev_bridges_are_private),
        ],
    ),
    (
        &[CSI, DOCKER, POSTGRES, Program("mkfs.ext4")],
        &[("csi_postgresql_keeps_its_data_through_drains", csi::postgres::drains)],
    ),
    (
        &[DOCKER, PODMAN, CURL, Program("go")],
        &[("the_manuals_podman_and_plugin_jobs_outlive_their_agent", plugins::examples_outlive_the_agent)],
    ),
    (&[python_nomad::INSTALLED], &[("python_nomad_runs_a_job", python_nomad::runs_a_job)]),
    (&[RELEASE], &[("a_released_cluster_is_imported", moving::a_released_cluster_is_taken_over)]),
    (
        &[OPTIMISED],
        &[
            ("budgets_bound_recursion_in_the_largest_job_files", budgets::hcl::recursion_at_full_size),
            ("budgets_bound_repetition_in_the_largest_job_files", budgets::hcl::repetition_at_full_size),
            ("budgets_bound_json_also_of_many_requests_at_once", budgets::bodies::json),
            ("four_jobs_of_nine_megabytes_run_on_one_node", large_jobs::run_on_one_node),
        ],
    ),
    (&[CHURN], &[("clients_vanish_and_come_back_at_random", churn::clients_vanish_and_come_back)]),
    (&[BROWSER], web::TESTS),
    (&[BROWSER, Program("busybox")], web::WITH_BUSYBOX),
    (&[BROWSER, Program("nginx")], web::WITH_NGINX),
];

const DRILL_GROUPS: &[Group] = &[
    (&[], DRILLS),
    (&[CSI, POSTGRES], drills::postgres::TESTS),
    (&[NETWORKS, PYTHON, Isolation, networking::PROGRAMS], networking::TESTS),
    (
        &[Program("busybox")],
        &[(
            "a_rebalance_loses_no_request_when_the_leader_dies",
            rebalancing::loses_no_request_when_the_leader_dies,
        )],
    ),
    (&[Isolation], &[("a_night_is_told_after_gc_and_a_change_of_leader", night::is_told_in_the_morning)]),
    (
        &[PYTHON],
        &[("a_rolling_restart_waits_for_checks_and_outlives_agents", night::rolling_restart_outlives_agents)],
    ),
    (&[NETWORKS, PYTHON, DOCKER, PODMAN], networking::WITH_CONTAINERS),
    (&[Root], &[("a_server_with_a_full_disk_goes_on_once_there_is_room", drills::full_disk_of_a_server)]),
    (
        &[NETWORKS],
        &[
            ("network_outages_restart_no_task", drills::network_outages),
            ("two_regions_on_ten_hosts_help_each_other_and_live_alone", regions::two_regions),
            ("obstacles_in_the_network_are_named", network_paths::obstacles_are_named),
        ],
    ),
    (&[NETWORKS, Program("haproxy")], &[("a_cluster_goes_on_without_udp", without_udp::cluster_goes_on)]),
    (&[NETWORKS, IPV6], &[("ipv6_only_hosts_form_a_cluster", network_paths::ipv6_only_hosts_form_a_cluster)]),
    (
        &[NETWORKS],
        &[
            (
                "a_late_address_is_in_the_first_registration",
                network_paths::a_late_address_is_in_the_first_registration,
            ),
            (
                "a_late_lease_keeps_the_node_on_its_interface",
                network_paths::a_late_lease_keeps_the_node_on_its_interface,
            ),
        ],
    ),
    (
        &[crowds::ENOUGH_FILES],
        &[("ten_thousand_idle_clients_hold_up_nobody", crowds::idle_clients_hold_up_nobody)],
    ),
    (
        &[Program("strace")],
        &[("no_acknowledged_write_is_lost_at_a_killed_system_call", crash::killed_at_system_calls)],
    ),
    (
        &[RELEASE],
        &[
            ("a_released_cluster_is_upgraded_and_taken_back", upgrade::released_cluster_and_back),
            (
                "work_that_a_released_client_signals_as_it_dies_runs_again",
                upgrade::released_client_dies_at_its_signal,
            ),
        ],
    ),
];

const TESTS: &[Test] = &[
    ("examples_all_have_commands_and_checks", examples::none_is_left_out),
    ("usage_is_not_inherited_with_a_namespace", usage::is_not_inherited_with_a_namespace),
    ("usage_tells_busy_gpus_from_idle_ones", usage::tells_busy_gpus_from_idle_ones),
    ("followed_logs_resume_without_gap_or_repeat", followed_logs::resume_without_gap_or_repeat),
    ("a_killed_dev_cluster_is_swept_by_the_next_start", dev::killed_cluster_is_swept),
    ("tasks_keep_the_transparent_huge_pages_of_their_host", dev::tasks_keep_huge_pages),
    ("a_dev_cluster_ends_with_its_terminal_unless_under_nohup", dev::ends_with_its_terminal),
    ("a_dev_cluster_follows_edits_of_jobs_and_code", dev_loop::follows_edits),
    ("dev_builds_before_it_starts_and_keeps_the_old_version", dev_loop::builds_before_it_starts),
    ("dev_names_a_slow_task_and_a_second_interrupt_kills_it", dev_loop::second_interrupt_kills),
    ("dev_stops_files_in_reverse_and_also_after_a_kill", dev_loop::stops_in_reverse_and_after_a_kill),
    ("an_edit_repeats_failed_and_finished_work_in_dev", dev_loop::repeats_failed_and_finished_work),
    ("dev_prints_an_address_as_soon_as_its_port_opens", dev_loop::prints_addresses),
    ("a_detached_dev_cluster_resumes_interrupted_work_with_its_data", dev_loop::detaches_and_resumes),
    ("a_kept_dev_cluster_starts_again_at_other_ports", dev::persisted_cluster_starts_again),
    ("a_sticky_disk_survives_a_restart_of_a_kept_dev_cluster", sticky::survives_a_restart_of_a_kept_cluster),
    ("kept_disks_survive_restarts_of_a_crowded_cluster", disks::persist::crowded_restarts),
    ("kept_disks_survive_changes_of_their_job", disks::persist::changes_of_the_job),
    ("kept_disks_survive_changes_of_the_cluster", disks::persist::changes_of_the_cluster),
    ("a_sticky_disk_survives_updates_in_quick_succession", sticky::survives_quick_updates),
    ("a_task_that_lists_its_own_service_restarts_once", peers::restarts_once_and_sees_itself),
    ("a_drain_moves_two_allocations_at_a_time", drains::two_leave_at_a_time),
    ("a_drain_moves_everything_at_its_deadline", drains::all_leave_at_the_deadline),
    ("every_command_gives_json_and_notices_lost_output", json_walk::every_command_gives_json),
    ("errors_have_their_kind_through_every_agent", error_kinds::reach_the_command_line),
    ("lost_output_is_an_error", lost_output::is_an_error_unless_the_reader_left),
    ("budgets_bound_recursion_in_job_files", budgets::hcl::recursion),
    ("budgets_bound_repetition_in_job_files", budgets::hcl::repetition),
    ("budgets_bound_policies", budgets::hcl::policies),
    ("budgets_bound_filters", budgets::filters::expressions),
    ("budgets_bound_diffs", budgets::answers::diffs),
    ("budgets_leave_little_to_callers_without_rights", budgets::bodies::without_rights),
    ("a_periodic_job_is_launched_at_every_tick", launches::a_cron_of_seconds),
    ("a_parameterized_job_runs_once_for_each_dispatch", launches::a_dispatch),
    ("who_waits_for_a_job_learns_how_it_ended", batch::ends_are_told),
    ("scripts_get_the_results_of_batch_jobs", batch::scripts_get_results),
    ("a_queue_of_dispatched_jobs_is_shown_and_stopped", batch::queue_is_shown_and_stopped),
    ("queue_gangs_never_deadlock", queue::trainings_never_deadlock),
    ("queue_holds_gpus_for_a_large_job", queue::large_jobs_do_not_starve),
    ("queue_holds_a_node_for_a_high_priority", queue::high_priority_does_not_starve),
    ("queue_lets_one_job_pass_another_teams_flood", queue::one_team_cannot_flood_another),
    ("queue_preempts_only_what_helps", queue::preemption_evicts_only_what_helps),
    ("a_pipeline_runs_in_order_on_one_gpu_and_ends_at_a_failure", pipelines::steps_share_one_gpu),
    ("large_plans_survive_their_leader", large_plans::survive_their_leader),
    ("a_simulated_node_is_lost_on_demand", dev::simulated_node_is_lost),
    ("clients_leave_a_leader_that_is_cut_off", dev::clients_leave_a_cut_off_leader),
    ("people_restart_replace_and_clean_up", interventions::people_step_in),
    ("a_silent_client_is_missed_and_taken_back", absence::silent_client_is_missed),
    ("a_stopped_client_agent_is_expected_back", absence::stopped_client_is_expected_back),
    ("acls_are_those_of_the_region_that_decides", identities::acls_are_those_of_one_region),
    ("copies_outlast_a_rebuilt_authoritative_region", identities::copies_outlast_a_rebuilt_authority),
    ("a_region_keeps_a_service_with_a_count_of_zero", identities::idle_service),
    ("only_clients_that_are_expected_are_let_in", introductions::only_expected_clients_are_let_in),
    ("a_nomad_of_two_hundred_jobs_is_taken_over", moving::a_nomad_is_taken_over),
    ("later_changes_are_taken_over_and_own_ones_kept", moving::later_changes_are_taken_and_own_ones_kept),
    ("an_import_that_broke_off_is_repeated", moving::a_broken_import_is_repeated),
    ("tls_acls_and_https_are_set_up_in_any_order", strict_setup::every_order_works),
    ("certificates_of_tls_init_renew_themselves", strict_setup::old_certificates_renew_themselves),
    ("a_retry_of_a_failed_version_fails", rollout::retry_of_a_failed_version_fails),
    ("var_lock_is_released_after_the_last_process", locks::released_after_the_last_process),
    ("var_lock_ends_all_work_with_the_lock", locks::work_ends_with_the_lock),
    ("var_lock_shares_the_terminal", locks::shares_the_terminal),
    ("bad_input_is_refused_and_changes_nothing", bad_input::refused),
    ("what_released_versions_stored_opens", formats::released_data_open),
];

/// Tests whose tasks are Python's web server.
const WITH_WEB_SERVERS: &[Test] = &[
    ("queue_runs_the_manuals_gang_again_after_a_kill", queue::the_manuals_gang_runs_again_after_a_kill),
    ("a_service_lives_through_its_whole_life_in_a_dev_cluster", main_job::whole_life),
    ("a_canary_runs_beside_the_old_version_until_it_is_promoted", rollout::canary_is_promoted),
    ("a_version_whose_check_fails_is_taken_back", rollout::failing_check_is_taken_back),
    ("a_version_without_progress_fails_at_its_deadline", rollout::progress_deadline_is_kept),
    ("a_nodes_client_answers_as_recorded", recorded::client_requests),
    ("commands_in_tasks_speak_the_recorded_frames", sessions::recorded_frames),
];

const WITH_CSI: &[Test] = &[
    ("csi_a_plugin_is_healthy_again_after_it_was_killed", csi::plugins::killed),
    ("csi_a_node_plugin_alone_serves_registered_volumes", csi::plugins::without_controller),
    ("csi_a_volume_is_unmounted_without_its_plugin", csi::plugins::stopped_too_early),
    ("csi_the_mock_driver_gets_the_calls_that_it_expects", csi::plugins::mock_driver),
    ("csi_the_example_of_the_manual_runs", csi::volumes::manual),
    ("csi_data_outlives_its_job_and_secrets_stay_secret", csi::volumes::whole_cycle),
    ("csi_writers_share_a_volume_as_its_mode_allows", csi::volumes::sharing),
    ("csi_devices_options_expansion_clones_and_snapshots", csi::volumes::features),
    ("csi_a_mount_keeps_the_directory_of_an_allocation", csi::volumes::mount_guard),
    ("csi_an_agent_is_killed_between_any_two_steps", csi::failures::killed_agent),
    ("csi_the_leader_dies_while_the_controller_works", csi::failures::killed_leader),
    ("csi_a_volume_leaves_a_dead_node", csi::failures::dead_node),
    ("csi_errors_of_a_plugin_are_retried_or_reported", csi::failures::plugin_errors),
];

/// Tests whose hosts are network namespaces.
const WITH_NETWORKS: &[Test] = &[
    ("one_process_is_left_when_clients_come_back", returns::one_process_is_left),
    ("hosts_without_a_tls_block_form_a_cluster", open::five_hosts_form_a_cluster),
    ("a_client_without_servers_joins_the_one_that_it_is_told_of", open::a_client_is_told_of_its_server),
    ("agents_find_servers_through_a_command", open::a_command_names_the_servers),
    ("servers_without_a_tls_block_are_joined_by_hand", open::servers_join_by_hand),
    ("servers_without_a_tls_block_found_a_cluster_through_one_of_them", open::one_seed_is_enough),
    ("servers_without_a_tls_block_are_not_called_away", open::nobody_is_called_away),
    ("regions_without_a_tls_block_are_told_of_each_other", open::regions_are_told_of_each_other),
    ("a_region_without_a_tls_block_gets_a_new_authority", open::a_region_gets_a_new_authority),
    (
        "clients_without_a_tls_block_know_a_restored_cluster",
        restored_ca::clients_know_a_restored_cluster::<false>,
    ),
    ("tasks_outlive_the_restore_of_a_retired_ca", restored_ca::clients_know_a_restored_cluster::<true>),
    ("usual_configurations_form_clusters", open::usual_configurations_form_clusters),
    ("strangers_hear_what_lets_them_in", open::strangers_hear_what_helps),
    ("the_manual_says_who_gets_in", admission::the_table_of_the_manual_holds),
];

/// Agents that are killed, damaged or replaced. They mostly wait, and can run beside the other tests.
const DRILLS: &[Test] = &[
    ("tasks_outlive_a_killed_client_agent", separate::client_agent_restarts),
    ("an_agent_is_killed_in_every_state_of_an_allocation", states::killed_in_every_state),
    ("every_empty_sticky_disk_is_announced", disks::handover::empty_starts_are_announced),
    ("a_sticky_disk_outlasts_a_failed_migration", disks::handover::a_failed_migration_is_retried),
    ("no_acknowledged_write_is_lost_when_servers_are_killed", separate::servers_are_killed),
    ("servers_lose_power_and_no_task_notices", drills::lost_power),
    ("a_service_manager_is_told_and_upgrades_its_agent", drills::service_manager),
    ("a_saved_state_comes_up_on_a_fresh_cluster", servers::snapshot_moves_to_a_fresh_cluster),
    ("new_servers_find_everything_that_runs", restores::new_servers_find_everything),
    ("a_system_job_that_was_stopped_after_the_backup_comes_back", restores::a_stopped_system_job_comes_back),
    ("new_servers_adopt_what_runs", adoption::jobs_go_on_without_a_restart),
    ("servers_come_and_go", servers::servers_come_and_go),
    ("a_running_server_that_is_told_to_leave_is_leaving", servers::running_server_is_leaving),
    ("servers_find_each_other_at_other_addresses", servers::servers_move),
    ("a_server_with_another_gossip_key_gets_no_vote", servers::other_gossip_key_is_refused),
    ("a_leader_without_a_quorum_names_no_leader", recovery::a_leader_without_a_quorum_names_no_leader),
    ("a_last_server_goes_on_and_the_lost_ones_stay_away", recovery::two_of_three_are_lost),
    ("no_read_is_refused_while_leadership_moves", elections::no_read_is_refused),
    ("a_paused_server_waits_for_its_leader_before_it_refuses", elections::paused_server_answers),
    ("a_token_deleted_just_before_a_crash_stays_deleted", revocations::deletion_outlasts_a_crash),
    ("reads_are_answered_without_a_quorum", servers::reads_without_a_quorum),
    ("a_damaged_log_vote_or_snapshot_is_named", servers::damage_is_named),
    ("a_dev_cluster_of_two_regions_suffers_on_demand", dev::regions_suffer_on_demand),
    ("certificates_are_renewed_while_everything_runs", trust::certificates_are_renewed),
    ("every_reload_is_logged", reload::every_reload_is_logged),
    ("a_reload_names_changed_keys_and_broken_files", reload::changed_keys_and_broken_files_are_named),
    ("copies_of_a_client_are_named_and_refused", clones::copies_are_refused),
    ("a_host_that_lost_its_node_id_stops_its_tasks", clones::a_refused_host_stops_its_tasks),
    ("an_older_copy_of_a_clients_data_dir_needs_consent", clones::an_older_copy_needs_consent),
    ("a_signal_during_a_reload_is_not_lost", reload::a_signal_during_a_reload_is_not_lost),
    ("a_first_cluster_gets_acls_and_new_keys", drills::first_cluster_and_its_keys),
    ("an_expired_certificate_is_told_and_healed", drills::expired_certificate),
    ("every_agent_is_replaced_without_a_lost_write_or_a_new_task", upgrade::every_agent_is_replaced),
];

fn main() -> ExitCode {
    let mut suite = Suite::new(&[]);
    for seed in chance::seeds() {
        add_groups(&mut suite, "", GROUPS, seed);
        add_groups(&mut suite, DRILL_PREFIX, DRILL_GROUPS, seed);
    }

    // Tests share the browser and the seed, and look for leftover processes.
    suite.arguments.test_threads = Some(1);
    if suite.arguments.filter.as_deref() == Some(DRILL_PREFIX) {
        process::use_second_port_range();
    }
    let must_run_some = chance::is_asked() && !suite.arguments.list;

    let conclusion = suite.run();
    web::close_browser();

    if must_run_some && conclusion.num_passed + conclusion.num_failed == 0 {
        eprintln!("error: seeds were given, but no test ran");
        return ExitCode::FAILURE;
    }
    conclusion.exit_code()
}

fn add_groups(suite: &mut Suite, prefix: &str, groups: &[Group], seed: u64) {
    let suffix = if chance::is_asked() { format!("::seed_{seed}") } else { String::new() };
    for &(needs, tests) in groups {
        for &(name, test) in tests {
            suite.add(&format!("{prefix}{name}{suffix}"), needs, move || {
                let started = Instant::now();
                chance::begin(seed);
                test();
                eprint!("({:.1} s) ", started.elapsed().as_secs_f64());
            });
        }
    }
}
