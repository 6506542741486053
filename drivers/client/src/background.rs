//! Background tasks that end with their owner.

use tokio::task::JoinHandle;

/// A tokio task that is aborted when this is dropped.
#[derive(Debug)]
pub(crate) struct Background(pub(crate) JoinHandle<()>);

impl Background {
    pub(crate) fn spawn(work: impl Future<Output = ()> + Send + 'static) -> Self {
        Self(tokio::spawn(work))
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        self.0.abort();
    }
}
