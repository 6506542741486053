//! Intentions, by destination and source.

use std::sync::Arc;

use model::{Intention, ServiceKey};

use crate::{State, Table};

impl State {
    /// Returns all intentions.
    pub fn intentions(&self) -> impl Iterator<Item = &Intention> {
        self.intentions.values().map(|intention| &**intention)
    }

    /// Returns the intention with exactly this source and destination.
    #[must_use]
    pub fn intention(&self, source: &ServiceKey, destination: &ServiceKey) -> Option<&Intention> {
        self.intentions.get(&(destination.clone(), source.clone())).map(|intention| &**intention)
    }

    /// Returns the intentions that cover services of a namespace: its own, and those for all namespaces.
    pub fn intentions_covering<'a>(&'a self, namespace: &'a str) -> impl Iterator<Item = &'a Intention> {
        self.intentions_in(namespace).chain(self.intentions_in(ServiceKey::ANY))
    }

    pub(crate) fn intentions_in<'a>(&'a self, namespace: &'a str) -> impl Iterator<Item = &'a Intention> {
        let first = (ServiceKey::new(namespace, ""), ServiceKey::new("", ""));
        let from_first = self.intentions.range(first..).map(|(_, intention)| &**intention);
        from_first.take_while(move |intention| *intention.destination.namespace == *namespace)
    }

    pub(crate) fn put_intention(&mut self, intention: Intention) {
        let key = (intention.destination.clone(), intention.source.clone());
        self.intentions.insert(key, Arc::new(intention));
        self.indexes.set(Table::Intentions, self.index);
    }

    /// Returns whether there was one.
    pub(crate) fn remove_intention(&mut self, source: &ServiceKey, destination: &ServiceKey) -> bool {
        let is_removed = self.intentions.remove(&(destination.clone(), source.clone())).is_some();
        if is_removed {
            self.indexes.set(Table::Intentions, self.index);
        }
        is_removed
    }
}
