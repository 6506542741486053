//! Datacenters: a job's list, in which `*` stands for any text.

use model::{Job, Node};

/// Whether a node belongs to the pool and datacenters of a job, ready or not.
pub(crate) fn in_scope(job: &Job, node: &Node) -> bool {
    let pool = job.node_pool.as_str();
    (pool.is_empty() || pool == "all" || *node.pool == *pool)
        && in_datacenters(&job.datacenters, &node.datacenter)
}

/// Whether a datacenter is on the list.
pub(crate) fn in_datacenters(list: &[String], datacenter: &str) -> bool {
    list.iter().any(|pattern| text::matches_wildcard(pattern, datacenter))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_matches_any_text_and_nothing_else_is_special() {
        for (pattern, text, expected) in [
            ("dc1", "dc1", true),
            ("*", "", true),
            ("dc*", "dc1", true),
            ("*east*", "us-east-1", true),
            ("us-*-1?", "us-east-1a", false),
            ("a*a", "a", false),
            ("a*b*c", "axxbyyc", true),
            ("a*b*c", "axxc", false),
        ] {
            assert_eq!(in_datacenters(&[pattern.to_owned()], text), expected, "{pattern} {text}");
        }
    }
}
