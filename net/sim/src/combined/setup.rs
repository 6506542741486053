//! The cluster that a seed begins with: nodes that differ only in their rack, their volumes, and the settings.

use std::collections::BTreeSet;

use model::{
    ControllerCapability, CsiInstance, CsiNodePlugin, DynamicVolume, GANGS_ATTRIBUTE, HostVolume, Namespace,
    Node, QueueConfig, Quota, QuotaLimit, QuotaResources, QuotaSpec, ROLLING_RESTART_ATTRIBUTE,
    SchedulerConfig, VolumeCapability,
};
use state::Command;
use state::apply::{CsiCommand, QuotaCommand, VolumeCommand};

use super::Feature;
use super::job_file::{JobFile, MAX_COUNT, SHARED_VOLUME};

/// The CPU that the quota allows, in MHz.
pub(super) const QUOTA_MHZ: i64 = 12_000;

pub(super) fn node(number: u64, files: &[JobFile]) -> Node {
    let controller_capabilities = [ControllerCapability::AttachDetach as i32].into();
    let instance = Some(CsiInstance { controller_capabilities, ..CsiInstance::default() });
    let plugins = [("ebs".into(), CsiNodePlugin { healthy: true, instance, ..CsiNodePlugin::default() })];
    let mut node = Node {
        class: "".into(),
        csi_plugins: plugins.clone().into(),
        csi_controllers: plugins.into(),
        ..testkit::node(number)
    };

    node.meta.insert("rack".into(), format!("rack{}", number / 4).into());
    for attribute in [GANGS_ATTRIBUTE, ROLLING_RESTART_ATTRIBUTE] {
        node.attributes.insert(attribute.into(), "true".into());
    }
    let sticky = files.iter().filter(|file| file.has(Feature::StickyVolume)).map(|file| file.id.as_str());
    for name in sticky.chain([SHARED_VOLUME]) {
        let volume = HostVolume { id: format!("{name}-{number}").into(), ..HostVolume::default() };
        node.host_volumes.insert(name.into(), volume);
    }
    node
}

/// Returns the commands that register a node and its volumes.
pub(super) fn register(node: &Node) -> impl Iterator<Item = Command> {
    let capability =
        |mode: &str| VolumeCapability { attachment_mode: "file-system".into(), access_mode: mode.into() };
    let volumes = node.host_volumes.iter().map(move |(name, volume)| {
        Command::Volume(VolumeCommand::Upsert(Box::new(DynamicVolume {
            id: volume.id.to_string(),
            name: name.to_string(),
            namespace: "default".to_owned(),
            node_id: node.id.to_string(),
            capabilities: ["single-node-writer", "single-node-single-writer"].map(capability).into(),
            ..DynamicVolume::default()
        })))
    });
    std::iter::once(Command::RegisterNode { node: Box::new(node.clone()), evals: Vec::new() }).chain(volumes)
}

/// Returns the commands for the scheduler's settings, the quota and the CSI volumes.
pub(super) fn configure(features: &BTreeSet<Feature>, files: &[JobFile]) -> Vec<Command> {
    let mut config = SchedulerConfig::initial();
    config.preemption.service = features.contains(&Feature::Preemption);
    config.preemption.batch = config.preemption.service;
    config.queue = Some(QueueConfig { holds: features.contains(&Feature::Holds), ..QueueConfig::initial() });
    let mut commands = vec![Command::SetSchedulerConfig { config: Box::new(config), cas: None }];

    if features.contains(&Feature::Quota) {
        let region_limit = QuotaResources { cpu: QUOTA_MHZ, ..QuotaResources::default() };
        let limits = vec![QuotaLimit { region: "global".to_owned(), region_limit, ..QuotaLimit::default() }];
        let spec = QuotaSpec { name: "all".to_owned(), limits, ..QuotaSpec::default() };
        let namespace =
            Namespace { name: "default".to_owned(), quota: spec.name.clone(), ..Namespace::default() };
        commands
            .push(Command::Quota(QuotaCommand::Upsert(Box::new(Quota { spec, region: "global".into() }))));
        commands.push(Command::UpsertNamespace(Box::new(namespace)));
    }
    for file in files.iter().filter(|file| file.has(Feature::CsiVolume)) {
        let volume = |index| testkit::csi_volume(&format!("{}[{index}]", file.id), &["single-node-writer"]);
        commands.push(Command::Csi(CsiCommand::Register((0..MAX_COUNT).map(volume).collect())));
    }
    commands
}
