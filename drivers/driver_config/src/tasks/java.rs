//! The keys of a task of `java`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::optional("class", Kind::Text).doc("Main class to run; this or `jar_path` is required."),
    Field::optional("class_path", Kind::Text).doc("Class path of the virtual machine."),
    Field::optional("jar_path", Kind::Text).doc("Jar to run, such as `local/app.jar`."),
    Field::optional("jvm_options", Kind::TextList).doc("Options of the virtual machine, such as `-Xmx512m`."),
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
];
