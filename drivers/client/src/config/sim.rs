//! Settings of a simulated node.

/// A simulated node. Everything about it follows from its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SimNode {
    /// Its number, from 0.
    pub index: u32,
}

impl SimNode {
    /// Returns its name: `sim-<index>`.
    #[must_use]
    pub fn name(self) -> String {
        format!("sim-{}", self.index)
    }

    /// Returns how many cores it has.
    #[must_use]
    pub fn cores(self) -> u16 {
        4 << (self.index % 4)
    }

    /// Returns its memory in MB.
    #[must_use]
    pub fn memory_mb(self) -> u64 {
        (16 * 1_024) << (self.index % 4)
    }

    /// Returns its datacenter.
    #[must_use]
    pub fn datacenter(self) -> &'static str {
        if self.index.is_multiple_of(2) { "dc1" } else { "dc2" }
    }
}
