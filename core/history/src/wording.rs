//! The words of a record that depend on its reader, or on its repeats.

use std::fmt::Write as _;

use state::Author;

use crate::Record;

impl Record {
    /// Its whole sentence: the allocations, then what happened.
    #[must_use]
    pub fn text(&self) -> String {
        let mut text = match &self.allocs[..] {
            [] => String::new(),
            [alloc] => format!("allocation {} on {} ", alloc.id.short(), alloc.node_name),
            all if all.len() >= Self::MAX_ALLOCS && self.repeats > 0 => {
                format!("{} or more allocations ", all.len())
            }
            all => format!("{} allocations ", all.len()),
        };
        text.push_str(&self.message);

        if let Some(job) = &self.preempted_by {
            let _ = write!(text, " by job {:?}", job.id);
            if self.subject.namespace.as_ref() != Some(&job.namespace) {
                let _ = write!(text, " of namespace {:?}", job.namespace);
            }
        }
        text
    }

    /// Names who requested it; none for what the cluster did by itself.
    #[must_use]
    pub fn author_text(&self) -> Option<String> {
        Some(match self.author.as_ref()? {
            Author::Anonymous => "anonymous".to_owned(),
            Author::Token { accessor, name } if name.is_empty() => {
                format!("token {}", accessor.get(..8).unwrap_or(accessor))
            }
            Author::Token { name, .. } => name.to_string(),
            Author::Workload { job, .. } => format!("a task of job {job:?}"),
        })
    }
}
