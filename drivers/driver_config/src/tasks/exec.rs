//! The keys of a task of `exec`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::required("command", Kind::Text)
        .doc("Program to run: a path within the task's root, or a name in its `PATH`."),
    Field::optional("args", Kind::TextList).doc("Arguments of the program."),
    Field::optional("work_dir", Kind::Text)
        .doc("Working directory, as an absolute path within the task's root."),
    Field::optional("pid_mode", Kind::Text)
        .doc("Process namespace, `private` or `host`; the agent's `default_pid_mode` by default."),
    Field::optional("ipc_mode", Kind::Text)
        .doc("IPC namespace, `private` or `host`; the agent's `default_ipc_mode` by default."),
    Field::optional("cap_add", Kind::TextList)
        .doc("Linux capabilities to add, as far as the agent allows them; wins over `cap_drop`."),
    Field::optional("cap_drop", Kind::TextList).doc("Linux capabilities to remove, or `all`."),
    Field::optional("oom_score_adj", Kind::Int { min: 0, max: 1000 })
        .doc("Higher values make the kernel kill the task sooner when memory runs out."),
    Field::optional("cpu_hard_limit", Kind::Bool)
        .doc("Limits the task to its `cpu` even while the node has more to spare."),
];
