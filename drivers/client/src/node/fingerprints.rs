//! Removal of what switched-off fingerprints have found.
//!
//! Limits: CPU, memory, disk and addresses are measured in any case, since a node without them could run nothing; only
//! their attributes go.

use model::Node;

use crate::{FINGERPRINTS, NameFilter};

/// Removes the attributes and the network modes of the fingerprints that are switched off.
pub(crate) fn remove_denied(filter: &NameFilter, node: &mut Node) {
    node.attributes.retain(|key, _| fingerprint_of(key).is_none_or(|name| filter.allows(name)));
    node.resources.networks.retain(|network| match &*network.mode {
        "bridge" => filter.allows("bridge"),
        mode => !mode.starts_with("cni/") || filter.allows("cni"),
    });
}

/// Returns the fingerprint that an attribute belongs to: the one with the longest matching prefix.
fn fingerprint_of(attribute: &str) -> Option<&'static str> {
    let all = FINGERPRINTS
        .into_iter()
        .flat_map(|(name, prefixes)| prefixes.iter().map(move |prefix| (name, *prefix)));
    let matching = all.filter(|(_, prefix)| attribute.starts_with(*prefix));
    matching.max_by_key(|(_, prefix)| prefix.len()).map(|(name, _)| name)
}

#[cfg(test)]
mod tests {
    use model::{Name, NodeNetwork};

    use super::*;

    /// The attributes and the network modes that a filter leaves of a node.
    fn left(filter: &NameFilter) -> String {
        let mut node = testkit::node(1);
        let keys = ["cpu.arch", "cpu.numcores", "driver.exec", "os.name", "os.signals", "vault.enabled"];
        node.attributes = keys.into_iter().map(|key| (Name::from(key), Name::from("1"))).collect();
        let first = node.resources.networks[0].clone();
        let network = |mode: &str| NodeNetwork { mode: Name::from(mode), ..first.clone() };
        node.resources.networks = ["host", "bridge", "cni/lan"].map(network).to_vec();
        remove_denied(filter, &mut node);
        let modes = node.resources.networks.iter().map(|network| &network.mode);
        node.attributes.keys().chain(modes).map(ToString::to_string).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_fingerprint_that_is_off_takes_only_its_own_findings_along() {
        let names = |names: &str| names.split(' ').map(str::to_owned).collect::<Vec<_>>();
        let denied = NameFilter { allowed: None, denied: names("cpu host vault bridge") };
        assert_eq!(left(&denied), "cpu.arch driver.exec os.signals host cni/lan");
        let allowed = NameFilter { allowed: Some(names("cpu bridge vault")), denied: names("vault") };
        assert_eq!(left(&allowed), "cpu.numcores driver.exec host bridge");
    }
}
