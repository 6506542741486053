//! The keys of a task of `mock_driver`.

use crate::{Field, Kind};

const COMMAND: [Field; 10] = [
    Field::optional("run_for", Kind::Duration),
    Field::optional("exit_code", Kind::Int { min: i32::MIN as i64, max: i32::MAX as i64 }),
    Field::optional("exit_signal", Kind::Int { min: 0, max: 31 }),
    Field::optional("exit_err_msg", Kind::Text),
    Field::optional("stdout_string", Kind::Text),
    Field::optional("stdout_repeat", Kind::Int { min: 0, max: 1_000_000 }),
    Field::optional("stdout_repeat_duration", Kind::Duration),
    Field::optional("stderr_string", Kind::Text),
    Field::optional("stderr_repeat", Kind::Int { min: 0, max: 1_000_000 }),
    Field::optional("stderr_repeat_duration", Kind::Duration),
];

const TASK: [Field; 10] = [
    Field::optional("start_error", Kind::Text),
    Field::optional("start_error_recoverable", Kind::Bool),
    Field::optional("start_block_for", Kind::Duration),
    Field::optional("kill_after", Kind::Duration),
    Field::optional("plugin_exit_after", Kind::Duration),
    Field::optional("signal_error", Kind::Text),
    Field::optional("driver_ip", Kind::Text),
    Field::optional("driver_advertise", Kind::Bool),
    Field::optional("driver_port_map", Kind::Text),
    Field::optional("exec_command", Kind::Block(&COMMAND)),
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
