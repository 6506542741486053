//! Changes of a job: the tree that `job plan` prints, with durations as a job file writes them.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use api::view::{DiffField, DiffObject, JobDiff};
use api::words::{Detail, job_diff};
use maud::Markup;
use model::document::{Document, FieldDef, Kind, Leaf};
use model::{Job, Nanos};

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
    spell_durations(&mut job.fields, &mut job.objects);
    for group in &mut job.task_groups {
        spell_durations(&mut group.fields, &mut group.objects);
        for task in &mut group.tasks {
            spell_durations(&mut task.fields, &mut task.objects);
        }
    }
    diff(&job_diff(&job, Detail::Folded))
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
