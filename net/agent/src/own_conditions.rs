//! The conditions of an agent as a whole.

use conditions::{AgentCondition, ConditionKind, Conditions};

use crate::backend::AgentBackend;

impl AgentBackend {
    fn registries(&self) -> impl Iterator<Item = &Conditions> {
        self.server
            .iter()
            .map(server::Server::conditions)
            .chain(self.local.get().map(|client| client.conditions()))
    }

    /// Reports an outcome of the agent's own work to its server's registry, or else to its client's.
    pub(crate) fn report(&self, kind: ConditionKind, subject: &str, failure: Option<String>) {
        if let Some(registry) = self.registries().next() {
            registry.report(kind, subject, failure);
        }
    }

    pub(crate) fn own_conditions(&self) -> Vec<AgentCondition> {
        self.registries().flat_map(Conditions::list).collect()
    }

    /// Returns those of its server and of the servers that it hears, each with the server's name.
    pub(crate) fn conditions_of_servers(&self) -> Vec<(String, AgentCondition)> {
        let Some(server) = &self.server else { return Vec::new() };
        let own =
            server.conditions().list().into_iter().map(|condition| (self.config.name.clone(), condition));
        own.chain(server.peer_conditions()).collect()
    }
}

/// Follows the advertised address. Its loss is a condition only for a server, since nobody dials a client.
pub(crate) fn watch_address(
    address: String,
    server: Option<&server::Server>,
) -> impl Future<Output = ()> + use<> {
    let conditions = server.map(|server| server.conditions().clone());
    agent_config::addresses::watch(address, move |failure| {
        if let Some(conditions) = &conditions {
            conditions.report(ConditionKind::Address, "advertised", failure);
        }
    })
}
