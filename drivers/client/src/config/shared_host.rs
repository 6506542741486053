//! Ports of the clients that run in one process.
//!
//! Each region's scheduler keeps the ports of its own clients apart. This table catches collisions between regions.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{AllocId, AssignedPort};
use parking_lot::Mutex;

/// A host with several clients. Clones share one table.
#[derive(Clone, Debug, Default)]
pub struct SharedHost(Arc<Mutex<BTreeMap<AllocId, Holder>>>);

#[derive(Debug)]
struct Holder {
    region: String,
    ports: Vec<AssignedPort>,
}

/// A port that an allocation of another region uses.
#[derive(Debug, thiserror::Error)]
#[error("port {port} of this machine is used by allocation {alloc} in region {region}")]
pub(crate) struct PortTakenError {
    port: u16,
    alloc: AllocId,
    region: String,
}

impl SharedHost {
    /// Reserves the ports of an allocation until [`SharedHost::release`].
    pub(crate) fn claim(
        &self,
        alloc: AllocId,
        region: &str,
        ports: Vec<AssignedPort>,
    ) -> Result<(), PortTakenError> {
        let is_wanted = |held: &&AssignedPort| {
            ports.iter().any(|port| port.value == held.value && port.host_ip == held.host_ip)
        };

        let mut holders = self.0.lock();
        for (other, holder) in holders.iter().filter(|(_, holder)| holder.region != region) {
            if let Some(port) = holder.ports.iter().find(is_wanted) {
                return Err(PortTakenError {
                    port: port.value,
                    alloc: *other,
                    region: holder.region.clone(),
                });
            }
        }

        holders.insert(alloc, Holder { region: region.to_owned(), ports });
        Ok(())
    }

    pub(crate) fn release(&self, alloc: AllocId) {
        self.0.lock().remove(&alloc);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_belongs_to_one_region_until_it_is_released() {
        let port = AssignedPort {
            label: "http".into(),
            value: 8080,
            to: 0,
            host_ip: "127.0.0.1".into(),
            host_network: "default".into(),
            reserved: true,
        };
        let host = SharedHost::default();
        let claim = |alloc, region| host.claim(AllocId(alloc), region, vec![port.clone()]).is_ok();

        assert!(claim(1, "east"));
        assert!(!claim(2, "west"));
        host.release(AllocId(1));
        assert!(claim(3, "west"));
    }
}
