//! Background work: tasks that end with their owner, and work that blocks.
//!
//! Work is boxed before it is spawned, since each spawned type has its own copy of tokio's task code.

use std::any::Any;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll};

use driver::BoxFuture;
use tokio::task::{JoinError, JoinHandle};

/// A tokio task that is aborted when this is dropped.
#[derive(Debug)]
pub(crate) struct Background(pub(crate) JoinHandle<()>);

impl Background {
    pub(crate) fn spawn(work: BoxFuture<'static, ()>) -> Self {
        Self(tokio::spawn(work))
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// A result of any type.
pub(crate) type Erased = Box<dyn Any + Send>;
/// Work of any type.
pub(crate) type Work = Box<dyn FnOnce() -> Erased + Send>;

/// Hides the types of work and its result.
pub(crate) fn erase<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Work {
    Box::new(move || -> Erased { Box::new(work()) })
}

/// Returns the result of work that was given to [`erase`] with the same `T`.
pub(crate) fn restore<T: 'static>(result: Erased) -> T {
    *result.downcast::<T>().expect("the work returned a `T`")
}

/// The result of [`spawn_blocking`]. The work goes on when this is dropped.
pub(crate) struct Blocking<T>(JoinHandle<Erased>, PhantomData<fn() -> T>);

/// Starts work on a thread that may block.
pub(crate) fn spawn_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Blocking<T> {
    Blocking(tokio::task::spawn_blocking(erase(work)), PhantomData)
}

impl<T: 'static> Future for Blocking<T> {
    type Output = Result<T, JoinError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let output = std::task::ready!(Pin::new(&mut self.0).poll(context))?;
        Poll::Ready(Ok(restore(output)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn blocking_work_returns_its_value_or_its_panic() {
        assert_eq!(spawn_blocking(|| vec![7]).await.ok(), Some(vec![7]));
        let failed = spawn_blocking::<u8>(|| panic!("on purpose")).await;
        assert!(failed.is_err_and(|error| error.is_panic()));
    }
}
