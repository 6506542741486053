//! The keys of a task of `exec`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::required("command", Kind::Text),
    Field::optional("args", Kind::TextList),
    Field::optional("work_dir", Kind::Text),
    Field::optional("pid_mode", Kind::Text),
    Field::optional("ipc_mode", Kind::Text),
    Field::optional("cap_add", Kind::TextList),
    Field::optional("cap_drop", Kind::TextList),
    Field::optional("oom_score_adj", Kind::Int { min: 0, max: 1000 }),
    Field::optional("cpu_hard_limit", Kind::Bool),
];
