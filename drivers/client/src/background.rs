//! Background work that ends with its owner.

use tokio::task::JoinHandle;

/// A tokio task that is aborted when this is dropped.
#[derive(Debug)]
pub(crate) struct Background(pub(crate) JoinHandle<()>);

impl Drop for Background {
    fn drop(&mut self) {
        self.0.abort();
    }
}
