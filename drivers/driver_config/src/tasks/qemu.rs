//! The keys of a task of `qemu`.

use crate::{Field, Kind};

/// All of them.
pub const FIELDS: &[Field] = &[
    Field::required("image_path", Kind::Text)
        .doc("Disk image, in the task's directory or below one of the agent's `image_paths`."),
    Field::optional("emulator", Kind::Text)
        .doc("Architecture, as in `qemu-system-NAME`; `x86_64` by default."),
    Field::optional("machine_type", Kind::Text).doc("QEMU's machine type; `pc` by default."),
    Field::optional("accelerator", Kind::Text)
        .doc("QEMU's accelerator, such as `kvm` or `kvm:tcg`; the default, `tcg`, emulates the CPU."),
    Field::optional("drive_interface", Kind::Text).doc(
        "Interface of the disk: `ide`, the default, `scsi`, `sd`, `mtd`, `floppy`, `pflash`, `virtio` or \
         `none`.",
    ),
    Field::optional("graceful_shutdown", Kind::Bool)
        .doc("Presses the machine's power button before it is killed."),
    Field::optional("guest_agent", Kind::Bool).doc("Creates the socket `qa.sock` for QEMU's guest agent."),
    Field::optional("args", Kind::TextList)
        .doc("Further arguments of QEMU, as far as the agent's `args_allowlist` permits."),
    Field::optional("port_map", Kind::TextMap)
        .doc("Ports of the machine by the label of the group's port, as in `ssh = 22`."),
];
