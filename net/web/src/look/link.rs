//! Links between pages, by the paths that Nomad's interface has.

use maud::{Markup, html};
use model::{Alloc, JobKey, NodeId};
pub(crate) use text::percent_encode as encode;

/// The path of a job's page.
pub(crate) fn job_path(key: &JobKey) -> String {
    format!("/ui/jobs/{}", job_name(key))
}

/// A job as addresses name it: `id@namespace`.
pub(crate) fn job_name(key: &JobKey) -> String {
    format!("{}@{}", encode(&key.id), encode(&key.namespace))
}

/// Splits `name@namespace`.
pub(crate) fn split_namespace(text: &str) -> (&str, &str) {
    text.rsplit_once('@').unwrap_or((text, "default"))
}

/// An endpoint of a job in the API.
pub(crate) fn job_api(key: &JobKey, endpoint: &str) -> String {
    format!("/v1/job/{}{endpoint}?namespace={}", encode(&key.id), encode(&key.namespace))
}

/// The path of a task's page.
pub(crate) fn task_path(alloc: &Alloc, task: &str) -> String {
    format!("/ui/allocations/{}/{}", alloc.id, encode(task))
}

/// Encodes a path and keeps its slashes.
pub(crate) fn encode_path(path: &str) -> String {
    encode(path).replace("%2F", "/")
}

/// A link to an address that others wrote, if it is safe to follow.
pub(crate) fn external_link(url: &str, label: &str) -> Option<Markup> {
    let label = if label.is_empty() { url } else { label };
    is_web(url)
        .then(|| html! { a rel="noopener noreferrer" target="_blank" href=(url.trim()) { (label) " ↗" } })
}

/// A link to a job.
pub(crate) fn job_link(key: &JobKey, name: &str) -> Markup {
    html! { a href=(job_path(key)) { (name) } }
}

/// A link to an allocation by its short id.
pub(crate) fn alloc_link(alloc: &Alloc) -> Markup {
    html! { a .id href=(format!("/ui/allocations/{}", alloc.id)) title=(alloc.id) { (alloc.id.short()) } }
}

/// A link to a node by its name; the name alone for those who may not see nodes.
pub(crate) fn node_link(id: NodeId, name: &str, may_see: bool) -> Markup {
    let name = if name.is_empty() { id.short() } else { name.to_owned() };
    html! {
        @if may_see { a href=(format!("/ui/clients/{id}")) { (name) } } @else { (name) }
    }
}

/// Tells whether an address that others wrote may be followed: it leads to a page or a mailbox.
fn is_web(url: &str) -> bool {
    let url = url.trim().to_ascii_lowercase();
    ["https://", "http://", "mailto:"].iter().any(|scheme| url.starts_with(scheme))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pages_and_mailboxes_are_linked() {
        assert!(["https://a.example", " HTTP://a", "mailto:a@b"].into_iter().all(is_web));
        assert!(!["javascript:alert(1)", "data:text/html,x", "//a", ""].into_iter().any(is_web));
    }

    #[test]
    fn ids_with_slashes_are_one_part_of_the_path() {
        assert_eq!(job_path(&JobKey::new("default", "a/b c")), "/ui/jobs/a%2Fb%20c@default");
    }
}
