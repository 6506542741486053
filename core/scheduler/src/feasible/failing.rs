//! Every filter that keeps a group off one node, with what the node lacks: for explanations, not for placing.

use model::{Lack, Name, Node};

use super::class_cache::GroupFilter;
use super::constraint::Check;
use crate::reason::Reason;

impl GroupFilter {
    /// All reasons in the order in which filters are asked; none when the node may be used.
    pub(crate) fn all_reasons(&self, node: &Node, index: u32) -> Vec<(Reason, Lack)> {
        let mut reasons: Vec<(Reason, Lack)> = failing(&self.job_checks, node).collect();
        let without = |thing: &str| Lack::Without(Name::from(thing));
        if let Some(driver) = self.drivers.missing(node) {
            let broken =
                node.drivers.get(driver).filter(|info| info.detected && !info.description.is_empty());
            reasons.push(match broken {
                // It is there: what keeps it from working is to be mended, not the driver to be provided.
                Some(info) => {
                    let (driver, description) = (driver.into(), info.description.clone());
                    (Reason::DriverUnhealthy { driver, description }, Lack::Plain)
                }
                None => (Reason::DriverMissing, without(driver)),
            });
        }
        reasons.extend(failing(&self.checks, node));
        if let Some(device) = self.devices.missing(node) {
            reasons.push((Reason::DeviceMissing, without(device)));
        }
        let network = self.network.reason(node).or_else(|| self.lost_address(node, index));
        reasons.extend(network.map(|reason| (Reason::Network(reason), Lack::Plain)));
        if let Some(attribute) = self.secrets.missing(node) {
            reasons.push((Reason::SecretsProviderMissing, without(attribute)));
        }
        if let Some(text) = self.volumes.claim_in_the_way(node, index) {
            reasons.push((Reason::StickyVolume(text), Lack::Plain));
        } else if let Some(volume) = self.volumes.missing(node, index) {
            reasons.push((Reason::HostVolumeMissing, without(&volume)));
        }
        reasons
    }
}

fn failing<'a>(checks: &'a [Check], node: &'a Node) -> impl Iterator<Item = (Reason, Lack)> + 'a {
    checks.iter().filter(|check| !check.matches(node)).map(|check| {
        let lack = check.says(node).map_or(Lack::Unset, |value| Lack::Has(value.as_ref().into()));
        (Reason::Constraint(check.text.as_str().into()), lack)
    })
}
