//! Reservations and statistics of devices such as GPUs, as text.

use api::view::{AssignedDeviceView, DeviceGroupView, DeviceStat, DeviceStats};
use api::words::STRANDED_NOTE;
use frontend::format::{KeyValue, Table};

/// Returns a section with the used, free and stranded devices of each model.
pub(super) fn allocated(groups: &[DeviceGroupView]) -> Option<String> {
    let mut table = Table::new(&["Device", "Used", "Free", "Stranded", "Unhealthy"]);
    for DeviceGroupView { vendor, device_type, name, usage, instances } in groups {
        table.row([
            format!("{vendor}/{device_type}/{name}"),
            format!("{}/{}", usage.used, usage.total),
            usage.free.to_string(),
            usage.stranded.to_string(),
            instances.iter().filter(|instance| !instance.healthy).count().to_string(),
        ]);
    }

    let has_stranded = groups.iter().any(|group| group.usage.stranded > 0.0);
    let note = if has_stranded { format!("\n{STRANDED_NOTE}") } else { String::new() };
    (!table.is_empty()).then(|| format!("Allocated Devices\n{}{note}", table.render()))
}

/// Returns a section with the allocated part of each device.
pub(super) fn instances(groups: &[DeviceGroupView]) -> Option<String> {
    let mut table = Table::new(&["Device", "Used", "Healthy"]);
    for DeviceGroupView { vendor, device_type, name, instances, .. } in groups {
        for instance in instances {
            let device = format!("{vendor}/{device_type}/{name}[{}]", instance.id);
            table.row([device, instance.used.to_string(), instance.healthy.to_string()]);
        }
    }
    (!table.is_empty()).then(|| format!("Device Instances\n{}", table.render()))
}

/// Returns a section with the devices of a task.
pub(super) fn assigned(devices: &[AssignedDeviceView]) -> Option<String> {
    let mut table = Table::new(&["Device", "Share"]);
    for AssignedDeviceView { vendor, device_type, name, ids, share } in devices {
        for id in ids {
            table.row([format!("{vendor}/{device_type}/{name}[{id}]"), share.unwrap_or(1.0).to_string()]);
        }
    }
    (!table.is_empty()).then(|| format!("Task Devices:\n{}", table.render()))
}

/// Returns a section with a line for each device.
pub(super) fn overview(groups: &[DeviceStats]) -> Option<String> {
    let mut table = Table::new(&["Device", "In Use"]);
    for group in groups {
        for (id, device) in &group.instance_stats {
            table.row([name(group, id), figure(&device.summary)]);
        }
    }
    (!table.is_empty()).then(|| format!("Device Resource Utilization\n{}", table.render()))
}

/// Returns a section with all figures of each device.
pub(super) fn details(groups: &[DeviceStats]) -> Option<String> {
    let mut blocks = Vec::new();
    for group in groups {
        for (id, device) in &group.instance_stats {
            let block = KeyValue::new().add("Device", name(group, id));
            let figures = device.stats.attributes.iter();
            blocks.push(figures.fold(block, |block, (about, stat)| block.add(about, figure(stat))).render());
        }
    }
    (!blocks.is_empty()).then(|| format!("Device Stats\n{}", blocks.join("\n\n")))
}

fn name(group: &DeviceStats, id: &str) -> String {
    format!("{}/{}/{}[{id}]", group.vendor, group.device_type, group.name)
}

fn figure(stat: &DeviceStat) -> String {
    let of = |value: String, most: Option<String>| match most {
        Some(most) => format!("{value} / {most} {}", stat.unit),
        None => format!("{value} {}", stat.unit),
    };
    let text = match stat {
        DeviceStat { int_numerator_val: Some(value), int_denominator_val: most, .. } => {
            of(value.to_string(), most.map(|most| most.to_string()))
        }
        DeviceStat { float_numerator_val: Some(value), float_denominator_val: most, .. } => {
            of(format!("{value:.2}"), most.map(|most| format!("{most:.2}")))
        }
        DeviceStat { string_val: Some(text), .. } => of(text.clone(), None),
        DeviceStat { bool_val: Some(flag), .. } => of(flag.to_string(), None),
        _ => "<none>".to_owned(),
    };
    text.trim_end().to_owned()
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn devices_are_shown_with_what_they_say() {
        let stats: Vec<DeviceStats> = serde_json::from_value(serde_json::json!([{
            "Vendor": "nvidia", "Type": "gpu", "Name": "NVIDIA H200",
            "InstanceStats": {
                "GPU-1": {
                    "Summary": { "IntNumeratorVal": 512, "IntDenominatorVal": 143_771, "Unit": "MiB" },
                    "Stats": { "Attributes": {
                        "Memory state": { "IntNumeratorVal": 512, "IntDenominatorVal": 143_771, "Unit": "MiB" },
                        "Load": { "FloatNumeratorVal": 0.5, "Unit": "" },
                        "Mode": { "StringVal": "idle" },
                        "Odd": {},
                    }},
                },
            },
        }]))
        .expect("stats");
        let shown = [overview(&stats), details(&stats)].map(Option::unwrap_or_default).join("\n\n");
        expect![[r#"
            Device Resource Utilization
            Device                         In Use
            nvidia/gpu/NVIDIA H200[GPU-1]  512 / 143771 MiB

            Device Stats
            Device       = nvidia/gpu/NVIDIA H200[GPU-1]
            Load         = 0.50
            Memory state = 512 / 143771 MiB
            Mode         = idle
            Odd          = <none>"#]]
        .assert_eq(&shown);
        assert_eq!((overview(&[]), details(&[])), (None, None));
    }
}
