//! No notifications of changes on the host: their readers go by their timers.

use std::path::Path;

/// A source that stays silent.
#[derive(Debug)]
pub struct HostEvents(());

impl HostEvents {
    /// That of links and addresses.
    #[must_use]
    pub const fn of_interfaces() -> Self {
        Self(())
    }

    /// That of the firewall.
    #[must_use]
    pub const fn of_firewall() -> Self {
        Self(())
    }

    /// That of directories.
    #[must_use]
    pub const fn of_files() -> Self {
        Self(())
    }

    /// Does nothing.
    pub const fn watch(&self, _dir: &Path) {}

    /// Waits for ever.
    pub async fn changed(&self) {
        std::future::pending().await
    }

    /// Returns false.
    pub const fn drain(&self) -> bool {
        false
    }
}
