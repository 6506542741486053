//! Records about the host: the node's address, and when allocations arrived by its clocks.

use std::net::IpAddr;

use model::{AllocId, Now};

use super::write::{StateDb, encode};

impl StateDb {
    pub(crate) fn put_address(&self, address: IpAddr) {
        self.put("address".to_owned(), encode(&address.to_string()));
    }

    pub(crate) fn address(&self) -> Option<IpAddr> {
        self.get::<String>("address")?.parse().ok()
    }

    pub(crate) fn put_arrival(&self, alloc: AllocId, at: Now) {
        self.put(format!("arrival/{alloc}"), encode(&at));
    }

    pub(crate) fn arrival(&self, alloc: AllocId) -> Option<Now> {
        self.get(&format!("arrival/{alloc}"))
    }
}
