//! The job files that `job init` writes.
//!
//! Limits: texts only; the command decides where they go.

/// The examples.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExampleKind {
    /// Every block with a comment on what it does.
    Explained,
    /// The same job without comments.
    Short,
    /// Redis, an API and nginx, which start in that order.
    Stack,
    /// Two services that talk through the mesh.
    Connect,
}

/// Returns an example job file.
#[must_use]
pub fn example(kind: ExampleKind) -> &'static str {
    match kind {
        ExampleKind::Explained => include_str!("example/explained.nomad.hcl"),
        ExampleKind::Short => include_str!("example/short.nomad.hcl"),
        ExampleKind::Stack => include_str!("example/stack.nomad.hcl"),
        ExampleKind::Connect => include_str!("example/connect.nomad.hcl"),
    }
}
