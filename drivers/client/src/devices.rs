//! Devices that tasks get for themselves: GPUs, and whatever device plugins offer.
//!
//! The node announces what is there; the scheduler gives instances to tasks by their ids; here those become variables
//! and device files. One that disappears stays announced as unhealthy, since a task may still hold it.

use std::collections::BTreeMap;
use std::sync::Arc;

use driver::{Device, FsIsolation, StartError, TaskConfig};
use fingerprint::Sources;
use fingerprint::gpu::{Gpu, GpuSettings, GpuUsage, Gpus, Vendor, groups};
use model::{Assigned, AssignedDevice, Name, Node, NodeDevice};
use parking_lot::Mutex;
use plugin::{DeviceStats, Plugins};

use crate::DeviceSettings;
use crate::drivers::Drivers;

/// A device that a task was given and cannot use.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum DeviceError {
    /// It does not work, or is not there any more.
    #[error("device {0} is unhealthy or not on this node any more")]
    Gone(Name),
    /// A part of a GPU, to which no file leads.
    #[error("device {0} is a part of a GPU, which only containers can use: take the driver docker")]
    NoFiles(Name),
}

/// The devices of this node.
#[derive(Debug)]
pub(crate) struct Devices {
    gpus: Arc<Gpus>,
    known: Mutex<Vec<Gpu>>,
    /// The node has what it announces, and none of it has files.
    simulated: bool,
    withheld: bool,
}

impl Devices {
    /// Looks for nothing yet.
    pub(crate) fn new(settings: &DeviceSettings, simulated: bool) -> Self {
        let off = || GpuSettings { enabled: false, ..GpuSettings::default() };
        let [nvidia, amd] = if simulated || settings.withheld {
            [off(), off()]
        } else {
            [settings.nvidia.clone(), settings.amd.clone()]
        };
        Self {
            gpus: Arc::new(Gpus::new(nvidia, amd, Sources::default())),
            known: Mutex::default(),
            simulated,
            withheld: settings.withheld,
        }
    }

    /// Keeps what was found. Returns what the node is to announce, if it announces something else.
    pub(crate) fn learn(
        &self,
        found: Vec<Gpu>,
        plugins: Option<&Plugins>,
        node: &Node,
    ) -> Option<Vec<NodeDevice>> {
        let mut known = self.known.lock();
        *known = merged(std::mem::take(&mut *known), found);
        let mut devices = groups(&known);
        let key = |group: &NodeDevice| [&group.vendor, &group.device_type, &group.name].map(Name::clone);
        for group in plugins.filter(|_| !self.withheld).map(Plugins::devices).unwrap_or_default() {
            // A group that is announced twice would be given away twice.
            if !devices.iter().any(|other| key(other) == key(&group)) {
                devices.push(group);
            }
        }
        Some(devices).filter(|devices| *devices != node.resources.devices)
    }

    /// Looks at what is there. Takes milliseconds, and some seconds where a driver sleeps.
    pub(crate) async fn find(&self) -> Option<Vec<Gpu>> {
        let gpus = Arc::clone(&self.gpus);
        tokio::task::spawn_blocking(move || gpus.find()).await.ok()
    }

    /// Describes the devices of a node that is being set up.
    pub(crate) async fn describe(&self, plugins: Option<&Plugins>, node: &mut Node) {
        let found = self.find().await.unwrap_or_default();
        if let Some(devices) = self.learn(found, plugins, node) {
            node.resources.devices = devices;
        }
    }

    /// Returns the files that lead a task to its devices. Tasks that see all of the host need none.
    pub(crate) fn files(
        &self,
        assigned: &Assigned,
        task: &str,
        isolation: FsIsolation,
    ) -> Result<Vec<String>, DeviceError> {
        if self.simulated {
            return Ok(Vec::new());
        }
        let known = self.known.lock();
        let mut files = Vec::new();
        for id in
            of_task(assigned, task).filter(|device| is_gpu(&known, device)).flat_map(|device| &device.ids)
        {
            let gpu = known.iter().find(|gpu| gpu.id == **id);
            let gpu =
                gpu.filter(|gpu| gpu.trouble.is_empty()).ok_or_else(|| DeviceError::Gone(Name::clone(id)))?;
            match isolation {
                FsIsolation::None => {}
                FsIsolation::Chroot if gpu.files.is_empty() => {
                    return Err(DeviceError::NoFiles(Name::clone(id)));
                }
                FsIsolation::Chroot | FsIsolation::Image => files.extend(gpu.files.iter().cloned()),
            }
        }
        files.sort();
        files.dedup();
        Ok(files)
    }

    /// Returns how busy all devices are. Blocks shortly.
    pub(crate) fn usage(&self) -> Vec<GpuUsage> {
        let known = self.known.lock().clone();
        self.gpus.usage(&known)
    }

    /// Returns how busy the devices of a task are.
    pub(crate) async fn usage_of(&self, assigned: &Assigned, task: &str) -> Vec<GpuUsage> {
        let ids: Vec<&Name> = of_task(assigned, task).flat_map(|device| &device.ids).collect();
        let own = |gpu: &&Gpu| ids.iter().any(|id| ***id == *gpu.id);
        let own: Vec<Gpu> = self.known.lock().iter().filter(own).cloned().collect();
        if own.is_empty() {
            return Vec::new();
        }
        let gpus = Arc::clone(&self.gpus);
        tokio::task::spawn_blocking(move || gpus.usage(&own)).await.unwrap_or_default()
    }
}

/// Adds to a task what it needs to use its devices. Those of plugins are reserved first.
pub(crate) async fn attach(
    devices: &Devices,
    drivers: &Drivers,
    assigned: &Assigned,
    mut task: TaskConfig,
    isolation: FsIsolation,
) -> Result<TaskConfig, StartError> {
    let files = devices.files(assigned, &task.id.task, isolation);
    let files = files.map_err(|error| StartError::Fatal(error.to_string()))?;
    task.devices.extend(files.iter().map(|file| Device::at(file)));
    let Some(plugins) = drivers.plugins() else { return Ok(task) };
    let wanted: Vec<_> =
        of_task(assigned, &task.id.task).filter(|device| !is_gpu(&devices.known.lock(), device)).collect();
    for device in wanted {
        let reserved = plugins.reserve(device).await?;
        task.env.extend(reserved.env);
        if isolation != FsIsolation::None {
            task.mounts.extend(reserved.mounts);
            task.devices.extend(reserved.devices);
        }
    }
    Ok(task)
}

/// Returns the statistics of a task's devices that come from plugins.
pub(crate) fn plugin_stats(drivers: &Drivers, assigned: &Assigned, task: &str) -> Vec<DeviceStats> {
    let mut all = drivers.plugins().map(Plugins::device_stats).unwrap_or_default();
    all.retain(|stats| {
        let mut own = of_task(assigned, task)
            .filter(|own| stats.group == [&*own.vendor, &*own.device_type, &*own.name]);
        own.any(|own| own.ids.iter().any(|id| **id == stats.id))
    });
    all
}

/// Whether devices belong to a group of GPUs that the client found by itself.
fn is_gpu(known: &[Gpu], device: &AssignedDevice) -> bool {
    // A new driver may give the same card another model name.
    let is_same = |gpu: &Gpu| gpu.model == *device.name || device.ids.iter().any(|id| gpu.id == **id);
    &*device.device_type == "gpu"
        && known.iter().any(|gpu| gpu.vendor.name() == &*device.vendor && is_same(gpu))
}

/// The variable by which CUDA selects cards.
const CUDA_DEVICES: &str = "CUDA_VISIBLE_DEVICES";

/// Returns the variables that tell a task, its GPU libraries and its container runtime which devices it holds.
///
/// Cards are named by UUID. Their indexes would be wrong in a container or chroot, where the visible cards count from 0.
pub(crate) fn variables(assigned: &Assigned, task: &str) -> BTreeMap<String, String> {
    let mut lists: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for device in of_task(assigned, task) {
        let ids = || device.ids.iter().map(ToString::to_string);
        for &name in visibility_variables(device) {
            lists.entry(name).or_default().extend(ids());
        }

        if let Some(share) = device.share {
            lists.entry("NOMAD_DEVICE_ID").or_default().extend(ids());
            lists.entry("NOMAD_DEVICE_SHARE").or_default().push(share.to_string());
        }
    }
    lists.into_iter().map(|(name, values)| (name.to_owned(), values.join(","))).collect()
}

/// Returns those [`variables`] that a job may not change. An isolated task sees only its own cards, and may choose among them.
pub(crate) fn fixed_variables(
    assigned: &Assigned,
    task: &str,
    isolation: FsIsolation,
) -> BTreeMap<String, String> {
    let mut fixed = variables(assigned, task);
    fixed.retain(|name, _| name != CUDA_DEVICES || isolation == FsIsolation::None);
    fixed
}

/// Returns the names of the variables by which the software of a device's vendor selects cards.
fn visibility_variables(device: &AssignedDevice) -> &'static [&'static str] {
    match (&*device.vendor, &*device.device_type) {
        ("nvidia", "gpu") => &["NVIDIA_VISIBLE_DEVICES", CUDA_DEVICES],
        // Its library knows GPUs by such ids only; without one, the device files alone have to do.
        ("amd", "gpu") if device.ids.iter().all(|id| id.starts_with("GPU-")) => &["ROCR_VISIBLE_DEVICES"],
        _ => &[],
    }
}

fn of_task<'a>(assigned: &'a Assigned, task: &str) -> impl Iterator<Item = &'a AssignedDevice> {
    let tasks = assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks);
    tasks.filter(move |own| *own.task == *task).flat_map(|own| &own.devices)
}

/// Returns what was found, and what was known before and is gone.
fn merged(known: Vec<Gpu>, mut found: Vec<Gpu>) -> Vec<Gpu> {
    // An AMD card goes by its address while its id cannot be read. Under a second name it would be given away twice.
    let lacks_id = |gpu: &Gpu| gpu.vendor == Vendor::Amd && gpu.id == gpu.pci_bus;
    for gpu in &mut found {
        let same = known.iter().find(|old| old.pci_bus == gpu.pci_bus && (lacks_id(old) || lacks_id(gpu)));
        if let Some(same) = same {
            gpu.id.clone_from(&same.id);
        }
    }

    let gone = known.into_iter().filter(|gpu| !found.iter().any(|one| one.id == gpu.id));
    let gone: Vec<Gpu> =
        gone.map(|gpu| Gpu { trouble: "its driver does not show it any more".to_owned(), ..gpu }).collect();
    found.extend(gone);
    found
}

#[cfg(test)]
mod tests {
    use model::{AssignedTask, Exclusive};

    use super::*;

    fn gpu(id: &str, files: &[&str]) -> Gpu {
        Gpu {
            vendor: Vendor::Nvidia,
            model: "H200".to_owned(),
            id: id.to_owned(),
            pci_bus: String::new(),
            attributes: BTreeMap::new(),
            files: files.iter().map(|file| (*file).to_owned()).collect(),
            trouble: String::new(),
        }
    }

    fn assigned(task: &str, vendor: &str, ids: &[&str]) -> Assigned {
        let device = AssignedDevice {
            vendor: Name::from(vendor),
            device_type: Name::from("gpu"),
            name: Name::from("H200"),
            ids: ids.iter().map(|id| Name::from(*id)).collect(),
            share: None,
        };
        let own =
            AssignedTask { task: Name::from(task), cores: Vec::new(), cpu_shares: 0, devices: vec![device] };
        Assigned { exclusive: Some(Box::new(Exclusive { tasks: vec![own] })), ..Assigned::default() }
    }

    #[test]
    fn a_task_learns_of_its_own_gpus_only() {
        let shown = |assigned: &Assigned, task: &str| {
            variables(assigned, task)
                .into_iter()
                .map(|(key, value)| format!("{key}={value}"))
                .collect::<Vec<_>>()
        };
        let nvidia = assigned("train", "nvidia", &["GPU-1", "GPU-2"]);
        assert_eq!(
            shown(&nvidia, "train"),
            ["CUDA_VISIBLE_DEVICES=GPU-1,GPU-2", "NVIDIA_VISIBLE_DEVICES=GPU-1,GPU-2"]
        );
        assert!(shown(&nvidia, "log").is_empty());
        assert_eq!(shown(&assigned("a", "amd", &["GPU-8cf4"]), "a"), ["ROCR_VISIBLE_DEVICES=GPU-8cf4"]);
        assert!(shown(&assigned("a", "amd", &["0000:0c:00.0"]), "a").is_empty());
    }

    #[test]
    fn a_task_learns_its_share_and_the_card_that_it_is_on() {
        let mut assigned = assigned("serve", "nvidia", &["GPU-2"]);
        assigned.exclusive.as_mut().unwrap().tasks[0].devices[0].share =
            Some(model::Share::from_fraction(0.25));

        let env = variables(&assigned, "serve");
        let values = [CUDA_DEVICES, "NOMAD_DEVICE_ID", "NOMAD_DEVICE_SHARE"].map(|name| env[name].as_str());
        assert_eq!(values, ["GPU-2", "GPU-2", "0.25"]);
    }

    #[test]
    fn files_lead_to_gpus_that_work() {
        let devices = Devices::new(&DeviceSettings::default(), false);
        let node = Node::new(model::NodeId(1), model::SecretId(1), "n");
        let both = vec![gpu("GPU-1", &["/dev/nvidiactl", "/dev/nvidia0"]), gpu("MIG-2", &[])];
        assert_eq!(devices.learn(both, None, &node).expect("changed")[0].instances.len(), 2);
        let files = |id: &str, isolation| {
            let found = devices.files(&assigned("t", "nvidia", &[id]), "t", isolation);
            found.map(|files| files.join(" ")).unwrap_or_else(|error| error.to_string())
        };
        assert_eq!(files("GPU-1", FsIsolation::Chroot), "/dev/nvidia0 /dev/nvidiactl");
        assert_eq!(files("GPU-1", FsIsolation::None), "");
        assert_eq!(files("MIG-2", FsIsolation::Image), "");
        assert!(files("MIG-2", FsIsolation::Chroot).contains("only containers can use"));

        let left = devices.learn(vec![gpu("MIG-2", &[])], None, &node).expect("changed");
        let health: Vec<bool> = left[0].instances.iter().map(|instance| instance.healthy).collect();
        assert_eq!(health, [true, false]);
        assert_eq!(
            files("GPU-1", FsIsolation::Chroot),
            "device GPU-1 is unhealthy or not on this node any more"
        );
    }

    #[test]
    fn a_renamed_card_is_known_by_its_id() {
        let known = [Gpu { model: "H200 NVL".to_owned(), ..gpu("GPU-1", &[]) }];
        for (id, expected) in [("GPU-1", true), ("GPU-2", false)] {
            let held = assigned("t", "nvidia", &[id]);
            assert_eq!(of_task(&held, "t").any(|device| is_gpu(&known, device)), expected);
        }
    }

    #[test]
    fn a_card_keeps_its_name_whether_or_not_its_id_can_be_read() {
        let bus = "0000:0c:00.0";
        let card = |id: &str| vec![Gpu { vendor: Vendor::Amd, pci_bus: bus.to_owned(), ..gpu(id, &[]) }];
        assert_eq!(merged(card("GPU-1"), card(bus)), card("GPU-1"));
        assert_eq!(merged(card(bus), card("GPU-1")), card(bus));
        assert_eq!(merged(card("GPU-1"), card("GPU-2")).len(), 2);
    }
}
