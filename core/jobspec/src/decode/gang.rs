//! `gang`.

use model::GangDraft;

use super::reader::Reader;

pub(super) fn gang(reader: &mut Reader<'_>) -> GangDraft {
    GangDraft { min: reader.number("min"), same: reader.text("same") }
}
