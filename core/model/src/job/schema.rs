//! The job language as a tree of blocks: the keys of the documents, and the shorthands that have no field.

use crate::document::expansion::define;
use crate::document::{Document, Field, FieldDef, FieldType, Form, Key, key};
use crate::{Job, SecretBlock, Task, Vault};

/// A kind of block in a job file.
#[derive(Debug, Clone, Copy)]
pub struct BlockSchema {
    /// Name of the document that it is decoded to.
    pub document: &'static str,
    fields: &'static [FieldDef],
}

impl BlockSchema {
    /// Returns the `job` block.
    #[must_use]
    pub fn job() -> Self {
        Self { document: "Job", fields: Job::fields() }
    }

    /// Returns the block of a field that holds documents.
    #[must_use]
    pub fn of(field: &FieldDef) -> Option<Self> {
        let (FieldType::Document(document, fields)
        | FieldType::List(&FieldType::Document(document, fields))
        | FieldType::Map(&FieldType::Document(document, fields))) = field.field_type
        else {
            return None;
        };
        Some(Self { document, fields: fields() })
    }

    /// Returns the field that holds its label.
    #[must_use]
    pub fn label(self) -> Option<&'static FieldDef> {
        self.fields.iter().find(|field| field.is_label())
    }

    /// Returns its keys. A key that fills two fields, such as `port`, comes with the last of them.
    #[must_use]
    pub fn keys(self) -> Vec<(Key, &'static FieldDef)> {
        let mut keys: Vec<(Key, &FieldDef)> = Vec::new();
        for field in self.fields.iter().chain(self.shorthands()).filter(|field| !field.is_label()) {
            let Some(key) = field.key else { continue };
            keys.retain(|(earlier, _)| earlier.name != key.name);
            keys.push((key, field));
        }
        keys
    }

    /// Returns the keys that the decoder rewrites into others.
    #[must_use]
    pub fn shorthands(self) -> &'static [FieldDef] {
        match self.document {
            "Job" => &[LONE_TASK, VAULT, JOB_SECRET],
            "TaskGroup" => &[VAULT, GROUP_SECRET],
            "Constraint" => CONSTRAINT,
            "Affinity" => AFFINITY,
            _ => &[],
        }
    }
}

const fn shorthand<T: Field>(name: &'static str, doc: &'static str) -> FieldDef {
    define::<T>(name, doc, "", Form::Absent, Form::Absent).with_key(key(name).by_hand())
}

const LONE_TASK: FieldDef =
    shorthand::<Vec<Task>>("task", "Short for a group of the same name with only this task.");
const VAULT: FieldDef =
    shorthand::<Vault>("vault", "The `vault` block of every task that has no closer one.");
const JOB_SECRET: FieldDef = shorthand::<Vec<SecretBlock>>(
    "secret",
    "A secret for every task of the job that has no closer one of that name.",
);
const GROUP_SECRET: FieldDef = shorthand::<Vec<SecretBlock>>(
    "secret",
    "A secret for every task of the group that has none of that name.",
);

const VERSION: FieldDef = shorthand::<String>(
    "version",
    "Matches if the attribute is a version in this range, such as `>= 1.2, < 2`.",
);
const SEMVER: FieldDef =
    shorthand::<String>("semver", "Like `version`, but orders pre-releases by Semantic Versioning.");
const REGEXP: FieldDef =
    shorthand::<String>("regexp", "Matches the attribute against this regular expression.");
const SET_CONTAINS: FieldDef =
    shorthand::<String>("set_contains", "Matches if the attribute lists all of these comma-separated items.");
const ONLY_AN_OPERATOR: &str = "Ignored as a key; write it as the `operator`.";

const CONSTRAINT: &[FieldDef] = &[
    VERSION,
    SEMVER,
    REGEXP,
    SET_CONTAINS,
    shorthand::<bool>("distinct_hosts", "Puts each allocation of the job or group on a different node."),
    shorthand::<String>(
        "distinct_property",
        "An attribute, each value of which gets at most `value` allocations (1 by default).",
    ),
    shorthand::<String>("set_contains_all", ONLY_AN_OPERATOR),
    shorthand::<String>("set_contains_any", ONLY_AN_OPERATOR),
    shorthand::<bool>("is_set", ONLY_AN_OPERATOR),
    shorthand::<bool>("is_not_set", ONLY_AN_OPERATOR),
];

const AFFINITY: &[FieldDef] = &[
    VERSION,
    SEMVER,
    REGEXP,
    SET_CONTAINS,
    shorthand::<String>("set_contains_all", "The same as `set_contains`."),
    shorthand::<String>(
        "set_contains_any",
        "Matches if the attribute lists any of these comma-separated items.",
    ),
];
