//! The messages of the plugin protocol, with the fields that are used.
//!
//! A message whose only field has the number 1 is written as that field's type, which is how prost encodes plain values.

pub(crate) mod base;
pub(crate) mod device;
pub(crate) mod driver;
pub(crate) mod hclspec;
pub(crate) mod reflection;
pub(crate) mod task;
