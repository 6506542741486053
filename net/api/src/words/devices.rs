//! Devices in words: their use, the reasons that concern them, and their term of the score.

use crate::view::{DeviceUseView, NodeExplainedView};

/// The meaning of "stranded", for wherever some devices are.
pub const STRANDED_NOTE: &str =
    "Stranded: free, but too little is left of the node or the device for this cluster's tasks";

/// The meaning of [`device_loss`].
pub const DEVICE_LOSS_NOTE: &str = "\
    The score prefers the node where it wastes the fewest devices: free ones that an average task of this\n\
    cluster could no longer use. Work without devices goes to nodes with usable free ones last";

/// The unit in which the API counts shares where it needs integers.
pub(super) const SHARE_UNIT: &str = "millionths of a device";

/// Converts an amount in [`SHARE_UNIT`] to the fraction that a job file would have.
pub(super) fn share(millionths: u64) -> f64 {
    millionths as f64 / 1e6
}

/// Returns plain words for a reason about devices. Metrics keep Nomad's, which call busy devices a mismatch.
#[must_use]
pub fn device_reason(reason: &str) -> Option<&'static str> {
    match reason {
        "devices: no devices match request" => Some("not enough free devices"),
        "missing devices" => Some("no suitable devices"),
        _ => None,
    }
}

/// Returns a phrase such as `1.25 used, 0.75 free (0.5 stranded)`; none without devices.
#[must_use]
pub fn device_use(usage: &DeviceUseView) -> Option<String> {
    let DeviceUseView { total, used, free, stranded } = *usage;
    (total > 0.0).then(|| format!("{used} used, {free} free ({stranded} stranded)"))
}

/// Says what a placement would do to the devices that stay free; none where that is not scored.
#[must_use]
pub fn device_loss(node: &NodeExplainedView) -> Option<String> {
    let noun = if node.gpus.total > 0.0 { "GPU" } else { "device" };
    let loss = format!("{:.2}", node.device_loss?.abs());

    Some(match loss.trim_end_matches('0').trim_end_matches('.') {
        "0" => format!("wastes no {noun}"),
        "1" => format!("wastes 1 {noun}"),
        loss => format!("wastes {loss} {noun}s"),
    })
}
