//! Metadata that no program can be started with: Linux bounds what an environment holds.
//!
//! It is left out of the environment of the task's program only: templates and references in the job have all of it.

use std::collections::BTreeMap;

use model::Name;

use super::{AllocContext, Scene};
use crate::shared::Shared;

const PREFIX: &str = "NOMAD_META_";
/// The maximum size of one variable including its name, in bytes: `MAX_ARG_STRLEN`.
const MOST_OF_ONE: usize = 128 << 10;
/// The maximum size of all of them, in bytes: half of the default limit for arguments and environment.
const MOST_OF_ALL: usize = 1 << 20;
/// Variables that are named to people.
const NAMED: usize = 5;

/// Takes the longest metadata out of an environment that no program could be started with, and returns its variables.
pub(super) fn take_long(env: &mut BTreeMap<String, String>) -> Vec<String> {
    let metadata = env.iter().filter(|(name, _)| name.starts_with(PREFIX));
    let mut sizes: Vec<(usize, String)> =
        metadata.map(|(name, value)| (name.len() + value.len() + 2, name.clone())).collect();
    sizes.sort();
    let mut all = 0;
    let is_long = |(size, _): &(usize, String)| {
        all += size;
        *size > MOST_OF_ONE || all > MOST_OF_ALL
    };
    let long: Vec<String> = sizes.into_iter().filter(is_long).map(|(_, name)| name).collect();
    for name in &long {
        env.remove(name);
    }
    long
}

/// Says which metadata the environment of a task will lack, if any.
pub(crate) fn note_of_long_metadata(shared: &Shared, alloc: &AllocContext, task: &str) -> Option<Name> {
    let group = alloc.task_group()?;
    let metadata = [&alloc.job.meta, &group.meta, &group.task(task)?.meta];
    let bytes: usize = metadata.into_iter().flatten().map(|(key, value)| key.len() + value.len()).sum();
    // Mostly it is short, and there is nothing to work out.
    if bytes * 3 < MOST_OF_ONE {
        return None;
    }
    let long = take_long(&mut Scene::of(shared, alloc, task).ok()?.env);
    if long.is_empty() {
        return None;
    }
    let more = if long.len() > NAMED { " and others" } else { "" };
    let named = long.iter().take(NAMED).map(String::as_str).collect::<Vec<_>>().join(", ");
    Some(Name::from(format!(
        "too long for the environment of a program, and only there for templates: {named}{more}"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_longest_metadata_is_taken_out() {
        let variable = |name: &str, length: usize| (name.to_owned(), "x".repeat(length));
        let mut env = BTreeMap::from([
            variable("PATH", 200_000),
            variable("NOMAD_META_short", 10),
            variable("NOMAD_META_long", 131_072),
        ]);
        for number in 0..20 {
            env.extend([variable(&format!("NOMAD_META_{number:02}"), 100_000)]);
        }
        let long = take_long(&mut env);
        assert_eq!((long.len(), long.last().map(String::as_str)), (11, Some("NOMAD_META_long")));
        assert!(env.contains_key("PATH") && env.contains_key("NOMAD_META_short"));
        assert_eq!(take_long(&mut env), Vec::<String>::new());
    }
}
