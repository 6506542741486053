//! The keys of a task of `qemu`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::required("image_path", Kind::Text),
    Field::optional("emulator", Kind::Text),
    Field::optional("machine_type", Kind::Text),
    Field::optional("accelerator", Kind::Text),
    Field::optional("drive_interface", Kind::Text),
    Field::optional("graceful_shutdown", Kind::Bool),
    Field::optional("guest_agent", Kind::Bool),
    Field::optional("args", Kind::TextList),
    Field::optional("port_map", Kind::TextMap),
];
