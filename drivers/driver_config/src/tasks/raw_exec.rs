//! The keys of a task of `raw_exec`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::required("command", Kind::Text),
    Field::optional("args", Kind::TextList),
    Field::optional("work_dir", Kind::Text),
    Field::optional("oom_score_adj", Kind::Int { min: 0, max: 1000 }),
    Field::optional("cgroup_v2_override", Kind::Text),
    Field::optional("cgroup_v1_override", Kind::TextMap),
    Field::optional("denied_envvars", Kind::TextList),
];
