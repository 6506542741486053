//! The keys of a task of `mock_driver`.

use crate::{Field, Kind};

const COMMAND: [Field; 10] = [
    Field::optional("run_for", Kind::Duration).doc("Time until it exits."),
    Field::optional("exit_code", Kind::Int { min: i32::MIN as i64, max: i32::MAX as i64 })
        .doc("Exit code to report."),
    Field::optional("exit_signal", Kind::Int { min: 0, max: 31 })
        .doc("Signal to report as the cause of the exit."),
    Field::optional("exit_err_msg", Kind::Text).doc("Error to report with the exit."),
    Field::optional("stdout_string", Kind::Text).doc("Text to print to standard output at the start."),
    Field::optional("stdout_repeat", Kind::Int { min: 0, max: 1_000_000 })
        .doc("Number of further times that `stdout_string` is printed."),
    Field::optional("stdout_repeat_duration", Kind::Duration)
        .doc("Time between repetitions of `stdout_string`."),
    Field::optional("stderr_string", Kind::Text).doc("Text to print to standard error at the start."),
    Field::optional("stderr_repeat", Kind::Int { min: 0, max: 1_000_000 })
        .doc("Number of further times that `stderr_string` is printed."),
    Field::optional("stderr_repeat_duration", Kind::Duration)
        .doc("Time between repetitions of `stderr_string`."),
];

const TASK: [Field; 10] = [
    Field::optional("start_error", Kind::Text).doc("Error with which the start fails."),
    Field::optional("start_error_recoverable", Kind::Bool)
        .doc("Lets the `restart` block retry after `start_error`."),
    Field::optional("start_block_for", Kind::Duration).doc("Time that the start takes."),
    Field::optional("kill_after", Kind::Duration).doc("Time that the task takes to stop."),
    Field::optional("plugin_exit_after", Kind::Duration)
        .doc("Time after which the driver pretends to have crashed."),
    Field::optional("signal_error", Kind::Text).doc("Error with which sending a signal fails."),
    Field::optional("driver_ip", Kind::Text).doc("Address for services with the address mode `driver`."),
    Field::optional("driver_advertise", Kind::Bool).doc("Makes the address mode `auto` use `driver_ip` too."),
    Field::optional("driver_port_map", Kind::Text).doc("One port at `driver_ip`, as `label:port`."),
    Field::optional("exec_command", Kind::Block(&COMMAND))
        .doc("Behaviour of every command run in the task; without it, commands are refused."),
];

/// All of them.
pub static FIELDS: [Field; 20] = {
    let mut fields = [COMMAND[0]; 20];
    let mut index = 0;
    while index < 10 {
        fields[index] = COMMAND[index];
        fields[index + 10] = TASK[index];
        index += 1;
    }
    fields
};
