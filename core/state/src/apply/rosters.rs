//! Recording where the members of a gang run, once for each plan that places some.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, GangGroups, JobKey, Name, Peer, PeerPort, Plan, Roster};

use crate::State;
use crate::txn::Txn;

impl Txn<'_> {
    /// Stores the roster of every gang that a committed plan added to.
    pub(super) fn record_rosters(&mut self, plan: &Plan) {
        let mut rosters = BTreeMap::new();
        for run in &plan.placements {
            let job = self.state.job_version(&plan.job, run.job_version);
            if let Some(gang) = job.and_then(|job| job.gang_of(&run.group)) {
                rosters
                    .entry(Name::from(gang.name()))
                    .or_insert_with(|| Arc::new(self.state.survey_gang(&plan.job, &gang)));
            }
        }
        if rosters.is_empty() {
            return;
        }

        let current = self.state.job(&plan.job).cloned();
        self.state.change_record(&plan.job, |record| {
            record.rosters.retain(|name, _| current.as_ref().is_some_and(|job| job.group(name).is_some()));
            record.rosters.extend(rosters);
        });
    }
}

impl State {
    /// Returns the roster of an allocation's gang.
    #[must_use]
    pub fn roster_of(&self, alloc: &Alloc) -> Option<&Arc<Roster>> {
        let gang = alloc.gang()?;
        self.job_record(&alloc.job_key())?.rosters.get(gang.name())
    }

    fn survey_gang(&self, key: &JobKey, gang: &GangGroups<'_>) -> Roster {
        let members =
            self.allocs_of_job(key).filter(|alloc| !alloc.is_terminal() && gang.contains(&alloc.group));
        let mut members: Vec<_> = members.collect();
        members.sort_by_cached_key(|alloc| gang.rank(&alloc.group, alloc.index));
        if gang.size() > Roster::MAX_PEERS {
            members.truncate(1);
        }
        Roster { peers: members.into_iter().map(|alloc| self.peer(alloc)).collect() }
    }

    fn peer(&self, alloc: &Alloc) -> Peer {
        let ports = alloc.assigned.ports.iter().map(|port| PeerPort {
            label: Name::clone(&port.label),
            ip: Name::clone(&port.host_ip),
            port: port.value,
        });
        let ports: Vec<PeerPort> = ports.collect();

        let networks = self.node(alloc.node).into_iter().flat_map(|node| &node.resources.networks);
        let of_node = networks
            .filter(|network| !network.ip.is_empty())
            .min_by_key(|network| &*network.alias != "default");
        let ip = ports.first().map(|port| &port.ip).or(of_node.map(|network| &network.ip));
        Peer { ip: ip.cloned().unwrap_or_default(), ports }
    }
}
