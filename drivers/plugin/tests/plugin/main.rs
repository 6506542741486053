//! Drivers and devices of a Go plugin on the real go-plugin library. Needs root, for cgroups.

mod failures;
mod features;
mod fixture;

use driver::conformance;
use libtest_mimic::{Arguments, Trial};

use crate::fixture::Node;

macro_rules! trials {
    ($($test:path),* $(,)?) => {
        vec![$(Trial::test(stringify!($test), || {
            tokio::runtime::Runtime::new()?.block_on($test(&Node::new()));
            Ok(())
        })),*]
    };
}

fn main() {
    if executor::is_executor(std::env::args_os()) {
        std::process::exit(executor::main(std::env::args_os()));
    }
    let trials = trials![
        a_plugin_passes_the_conformance_suite,
        features::newer_fields_and_calls_are_found_by_reflection,
        features::a_driver_can_create_the_network,
        features::commands_run_without_streaming_and_cpu_rates_are_kept,
        features::devices_come_and_go_and_are_reserved,
        failures::a_task_and_its_output_outlive_plugin_and_agent,
        failures::the_exit_of_a_task_that_ended_without_an_agent_is_known_on_recovery,
        failures::a_stop_is_repeated_to_the_next_process,
        failures::tasks_are_kept_while_their_plugin_is_broken,
        failures::a_task_that_cannot_be_recovered_is_killed,
        failures::an_interrupted_start_leaves_nothing,
        failures::a_plugin_can_ask_for_another_try,
        failures::broken_plugins_say_why_and_harm_no_other,
    ];
    let unprivileged = sandbox::user::current().uid != 0;
    let trials = trials.into_iter().map(|trial| trial.with_ignored_flag(unprivileged)).collect();
    libtest_mimic::run(&Arguments::from_args(), trials).exit();
}

async fn a_plugin_passes_the_conformance_suite(node: &Node) {
    let report = conformance::run(node).await;
    assert_eq!((report.passed.len(), report.not_applicable), (16, Vec::new()));
}
