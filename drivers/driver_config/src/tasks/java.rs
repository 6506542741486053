//! The keys of a task of `java`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::optional("class", Kind::Text),
    Field::optional("class_path", Kind::Text),
    Field::optional("jar_path", Kind::Text),
    Field::optional("jvm_options", Kind::TextList),
    Field::optional("args", Kind::TextList),
    Field::optional("work_dir", Kind::Text),
    Field::optional("pid_mode", Kind::Text),
    Field::optional("ipc_mode", Kind::Text),
    Field::optional("cap_add", Kind::TextList),
    Field::optional("cap_drop", Kind::TextList),
];
