//! The keys of the built-in drivers' tasks. They are apart from the drivers, so that the command line checks jobs on any system.

pub mod docker;
pub mod exec;
pub mod java;
pub mod mock;
pub mod podman;
pub mod qemu;
pub mod raw_exec;

use crate::Field;

/// The built-in drivers with their keys.
pub static DRIVERS: [(&str, &[Field]); 7] = [
    ("docker", docker::FIELDS),
    ("podman", podman::FIELDS),
    ("exec", exec::FIELDS),
    ("java", java::FIELDS),
    ("raw_exec", raw_exec::FIELDS),
    ("qemu", qemu::FIELDS),
    ("mock_driver", &mock::FIELDS),
];

/// Returns the keys of a built-in driver.
#[must_use]
pub fn fields_of(driver: &str) -> Option<&'static [Field]> {
    DRIVERS.iter().find(|(name, _)| *name == driver).map(|(_, fields)| *fields)
}
