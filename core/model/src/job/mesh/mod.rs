//! `connect` blocks: a proxy task for each, and a review of the keys that the mesh lacks.

mod consul_needs;
mod inject;
mod names;
mod paths;
mod proxy;
mod review;

pub use paths::{GatewayFile, path_in_alloc_dir};
pub use proxy::{MESH_DRIVER, MeshProxy, ProxyRole};
pub use review::MeshReview;
