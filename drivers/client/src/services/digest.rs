//! Digests that tell whether the definition of a service or a check has changed.

use std::fmt::Debug;

use model::Name;
use sha2::{Digest as _, Sha256};

/// Hashes every field of a value. The result may differ between builds, so it is never stored or sent.
pub(super) fn digest(value: &dyn Debug) -> Name {
    hex::encode(Sha256::digest(format!("{value:?}"))).into()
}
