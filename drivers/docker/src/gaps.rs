//! Mailbox for gaps in a container's output, from its copier to the client. It holds one.

use std::sync::Arc;

use driver::OutputGap;
use parking_lot::Mutex;
use tokio::sync::Notify;

#[derive(Default)]
pub(crate) struct Gaps {
    untold: Mutex<Option<OutputGap>>,
    added: Notify,
}

impl Gaps {
    pub(crate) fn add(&self, gap: OutputGap) {
        *self.untold.lock() = Some(gap);
        self.added.notify_waiters();
    }

    /// Waits for a gap. One that is there is returned at the first poll.
    pub(crate) async fn take(self: Arc<Self>) -> OutputGap {
        loop {
            let added = self.added.notified();
            let untold = self.untold.lock().take();
            if let Some(gap) = untold {
                return gap;
            }
            added.await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::task::{Context, Poll, Waker};

    use super::*;

    #[test]
    fn gaps_are_kept_until_taken_and_told_once() {
        let gaps = Arc::new(Gaps::default());
        let poll =
            || Box::pin(Arc::clone(&gaps).take()).as_mut().poll(&mut Context::from_waker(Waker::noop()));
        assert_eq!(poll(), Poll::Pending);
        gaps.add(OutputGap::Overrun);
        gaps.add(OutputGap::Overrun);
        assert_eq!([poll(), poll()], [Poll::Ready(OutputGap::Overrun), Poll::Pending]);
    }
}
