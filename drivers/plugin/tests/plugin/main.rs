//! Drivers and devices of a Go plugin on the real go-plugin library.

mod failures;
mod features;
mod fixture;

use driver::conformance;
use harness::Need::{Cgroups, Program};
use harness::{Suite, Test};

use crate::fixture::Node;

macro_rules! tests {
    ($($test:path),* $(,)?) => {
        &[$((stringify!($test), || {
            tokio::runtime::Runtime::new().expect("runtime").block_on($test(&Node::new()));
        })),*]
    };
}

fn main() {
    if executor::is_executor(std::env::args_os()) {
        std::process::exit(executor::main(std::env::args_os()));
    }

    let tests: &[Test] = tests![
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
    Suite::new(&[(&[Cgroups, Program("go")], tests)]).run().exit();
}

async fn a_plugin_passes_the_conformance_suite(node: &Node) {
    let report = conformance::run(node).await;
    assert_eq!((report.passed.len(), report.not_applicable), (16, Vec::new()));
}
