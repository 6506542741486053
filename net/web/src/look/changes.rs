//! Changes of a job: the tree that `job plan` prints, with durations as a job file writes them, and the lines of its file.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::sync::LazyLock;
use std::time::Duration;

use api::view::{DiffField, DiffKind, DiffObject, JobDiff};
use api::words::{Detail, job_diff};
use maud::{Markup, html};
use model::document::{Document, FieldDef, Kind, Leaf};
use model::{Job, Nanos};
use similar::{ChangeTag, TextDiff};

use super::layout::diff;

/// Blocks whose fields only share their names with durations: free-form ones, and the limits of a count.
const NO_DURATIONS: [&str; 3] = ["Config", "Header", "Scaling"];

/// The names of all fields of a job that are durations.
static DURATIONS: LazyLock<BTreeSet<&'static str>> = LazyLock::new(|| durations(Job::fields()));

fn durations(fields: &[FieldDef]) -> BTreeSet<&'static str> {
    let mut names = BTreeSet::new();
    for field in fields {
        match field.kind {
            Kind::Document(inner) | Kind::Documents(inner) | Kind::NamedDocuments(inner) => {
                names.extend(durations(inner()));
            }
            Kind::Scalar if field.leaf == Leaf::Duration => names.extend([field.go]),
            Kind::Scalar | Kind::List | Kind::Map => {}
        }
    }
    names
}

/// Shows what differs between two versions of a job.
pub(crate) fn changes(mut job: JobDiff) -> Markup {
    job.task_groups.iter_mut().for_each(|group| group.tasks.retain(|task| task.kind != DiffKind::None));
    for_reading(&mut job.fields, &mut job.objects);
    for group in &mut job.task_groups {
        for_reading(&mut group.fields, &mut group.objects);
        for task in &mut group.tasks {
            for_reading(&mut task.fields, &mut task.objects);
        }
    }
    diff(&job_diff(&job, Detail::Folded))
}

/// Shows the lines that differ between two job files, with two lines around them.
pub(crate) fn source_changes(old: &str, new: &str) -> Markup {
    /// After this time the differences are still right, but may not be the fewest.
    const TIMEOUT: Duration = Duration::from_millis(100);
    let [old, new] = [old, new].map(|text| text.lines().collect::<Vec<_>>());
    let differences = TextDiff::configure().timeout(TIMEOUT).diff_slices(&old, &new);

    let mut text = String::new();
    for hunk in differences.grouped_ops(2) {
        let _ = writeln!(text, "@ line {}", hunk.first().map_or(0, |first| first.new_range().start) + 1);
        for change in hunk.iter().flat_map(|operation| differences.iter_changes(operation)) {
            let sign = match change.tag() {
                ChangeTag::Insert => '+',
                ChangeTag::Delete => '-',
                ChangeTag::Equal => '│',
            };
            let _ = writeln!(text, "{sign} {}", change.value());
        }
    }
    html! { @if !text.is_empty() { h3 { "Changes of the file" } (diff(&text)) } }
}

fn for_reading(fields: &mut Vec<DiffField>, objects: &mut Vec<DiffObject>) {
    drop_unchanged(fields, objects);
    spell_durations(fields, objects);
}

/// Leaves the changes, and the names that tell a block from its siblings.
fn drop_unchanged(fields: &mut Vec<DiffField>, objects: &mut Vec<DiffObject>) {
    fields.retain(|field| {
        field.kind != DiffKind::None || matches!(field.name.as_str(), "Name" | "Label" | "DestPath")
    });
    objects.retain(|object| object.kind != DiffKind::None);
    for object in objects {
        drop_unchanged(&mut object.fields, &mut object.objects);
    }
}

fn spell_durations(fields: &mut [DiffField], objects: &mut [DiffObject]) {
    for field in fields.iter_mut().filter(|field| DURATIONS.contains(field.name.as_str())) {
        for value in [&mut field.old, &mut field.new] {
            if let Ok(nanos) = value.parse::<i64>() {
                *value = Nanos(nanos).to_string();
            }
        }
    }
    for object in objects.iter_mut().filter(|object| !NO_DURATIONS.contains(&object.name.as_str())) {
        spell_durations(&mut object.fields, &mut object.objects);
    }
}
