//! Two teams on one cluster, `alpha` and `bravo`: neither sees or changes what the other has.

pub(super) mod cluster;
mod name_reuse;
mod storage;
mod visibility;
mod walk;
