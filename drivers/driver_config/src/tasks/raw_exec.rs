//! The keys of a task of `raw_exec`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::required("command", Kind::Text).doc("Program to run: a path, or a name in the `PATH`."),
    Field::optional("args", Kind::TextList).doc("Arguments of the program."),
    Field::optional("work_dir", Kind::Text)
        .doc("Working directory, as an absolute path; the task's directory by default."),
    Field::optional("oom_score_adj", Kind::Int { min: 0, max: 1000 })
        .doc("Higher values make the kernel kill the task sooner when memory runs out."),
    Field::optional("cgroup_v2_override", Kind::Text)
        .doc("Cgroup that the task joins instead of getting its own."),
    Field::optional("cgroup_v1_override", Kind::TextMap)
        .doc("Cgroups that the task joins, by controller, on hosts with cgroups v1."),
    Field::optional("denied_envvars", Kind::TextList)
        .doc("Environment variables to withhold from the task, such as `AWS_*`."),
];
