//! Drivers: every task's driver must be there and work.

use std::collections::BTreeSet;

use model::{Node, TaskGroup};

/// The drivers that a group needs.
#[derive(Debug, Clone)]
pub(crate) struct DriverCheck(BTreeSet<String>);

impl DriverCheck {
    pub(crate) fn of(group: &TaskGroup) -> Self {
        Self(group.tasks.iter().map(|task| task.driver.clone()).collect())
    }

    /// The first driver that the node does not have, or that does not work.
    pub(crate) fn missing(&self, node: &Node) -> Option<&str> {
        self.0.iter().find(|driver| !has_driver(node, driver)).map(String::as_str)
    }

    /// Whether the node has details of every driver, and all work. That holds for all nodes with its offer.
    pub(crate) fn are_offered(&self, node: &Node) -> bool {
        let works = |driver: &str| node.drivers.get(driver).is_some_and(|info| info.detected && info.healthy);
        self.0.iter().all(|driver| works(driver))
    }

    /// Whether all nodes of its class lack one of them: that a driver is there is an attribute, that it works is none.
    pub(crate) fn class_lacks(&self, node: &Node) -> bool {
        self.0.iter().any(|driver| !has_driver(node, driver) && !says_driver(node, driver))
    }
}

/// A node without details of a driver may still say `driver.<name> = 1`.
fn has_driver(node: &Node, driver: &str) -> bool {
    if let Some(info) = node.drivers.get(driver) {
        return info.detected && info.healthy;
    }
    says_driver(node, driver)
}

/// Whether the attributes of a node say that it has a driver.
fn says_driver(node: &Node, driver: &str) -> bool {
    let attribute = node.attributes.get(format!("driver.{driver}").as_str());
    attribute.is_some_and(|value| text::parse_bool(value) == Some(true))
}
