//! GPU totals, as every view of nodes and clusters shows them.

use std::iter::Sum;
use std::ops::AddAssign;

use model::Node;

use crate::{DeviceSurvey, DeviceUse};

impl DeviceSurvey<'_> {
    /// Returns the use of a node's devices of type `gpu`, whatever their vendor and model.
    #[must_use]
    pub fn gpus(&self, node: &Node) -> DeviceUse {
        let groups = node.resources.devices.iter().zip(self.node(node));
        groups.filter(|(device, _)| &*device.device_type == "gpu").map(|(_, usage)| usage).sum()
    }
}

impl AddAssign for DeviceUse {
    fn add_assign(&mut self, other: Self) {
        self.total += other.total;
        self.used += other.used;
        self.free += other.free;
        self.stranded += other.stranded;
    }
}

impl Sum for DeviceUse {
    fn sum<I: Iterator<Item = Self>>(uses: I) -> Self {
        let mut sum = Self::default();
        uses.for_each(|usage| sum += usage);
        sum
    }
}
