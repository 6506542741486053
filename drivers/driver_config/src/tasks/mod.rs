//! The keys of the built-in drivers' tasks. They are apart from the drivers, so that the command line checks jobs on any system.

pub mod docker;
pub mod exec;
pub mod java;
pub mod mock;
pub mod podman;
pub mod qemu;
pub mod raw_exec;

use crate::Field;

/// Returns the keys of a built-in driver.
#[must_use]
pub fn fields_of(driver: &str) -> Option<&'static [Field]> {
    Some(match driver {
        "docker" => docker::FIELDS,
        "exec" => exec::FIELDS,
        "java" => java::FIELDS,
        "mock_driver" => &mock::FIELDS,
        "podman" => podman::FIELDS,
        "qemu" => qemu::FIELDS,
        "raw_exec" => raw_exec::FIELDS,
        _ => return None,
    })
}
