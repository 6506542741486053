//! Used, free and stranded GPUs, for the pages about clients.

use api::view::DeviceUseView;
use api::words;
use maud::{Markup, html};
use model::{Node, Share};
use scheduler::{DeviceSurvey, DeviceUse};

use crate::look::{self, Mark, bar, figure, shape, table, with_clients};

/// Returns how much is in use, in hundredths.
pub(super) fn percent(gpus: DeviceUse) -> u64 {
    look::percent(gpus.used.millionths(), gpus.total.millionths())
}

/// Returns the use in the words of the command line; none without GPUs.
pub(super) fn in_words(gpus: DeviceUse) -> Option<String> {
    let [total, used, free, stranded] = [gpus.total, gpus.used, gpus.free, gpus.stranded].map(Share::as_f64);
    words::device_use(&DeviceUseView { total, used, free, stranded })
}

/// A card like those for CPU and memory; nothing without GPUs.
pub(super) fn card(gpus: DeviceUse) -> Markup {
    let Some(text) = in_words(gpus) else { return html! {} };
    let usable = gpus.free.saturating_sub(gpus.stranded);
    let parts = [(Mark::Busy, gpus.used), (Mark::Wait, gpus.stranded), (Mark::Done, usable)];
    let parts = parts.map(|(mark, share)| (mark, share.millionths()));

    figure("GPUs reserved", &format!("{} %", percent(gpus)), html! { (bar(&parts)) (text) })
}

/// The sentence that explains "stranded".
pub(super) fn stranded_note() -> Markup {
    html! { (with_clients(words::STRANDED_NOTE)) "." }
}

/// A client's devices of every type, by model.
pub(super) fn device_table(survey: &DeviceSurvey<'_>, node: &Node) -> Markup {
    let uses = survey.node(node);
    html! {
        @if !uses.is_empty() {
            h2 { "Devices" }
            (table(&["Device", "#Used", "#Free", "#Stranded"], html! {
                @for (device, usage) in node.resources.devices.iter().zip(&uses) { tr {
                    @let unhealthy = device.instances.iter().filter(|instance| !instance.healthy).count();
                    td .main {
                        (device.vendor) "/" (device.device_type) "/" (device.name)
                        @if unhealthy > 0 { div { (shape(Mark::Bad)) (unhealthy) " unhealthy" } }
                    }
                    @for amount in [usage.used, usage.free, usage.stranded] { td .number { (amount.to_string()) } }
                } }
            }))
            @if uses.iter().any(|usage| usage.stranded > Share::ZERO) { p .muted { (stranded_note()) } }
        }
    }
}
