//! `depends_on`.

use model::DependencyDraft;

use super::reader::Reader;

pub(super) fn dependency(reader: &mut Reader<'_>) -> DependencyDraft {
    DependencyDraft {
        job: reader.text("job"),
        group: reader.text("group"),
        condition: reader.text("condition"),
    }
}
