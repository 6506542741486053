//! Work on the threads that may block.
//!
//! Purpose: tokio's task code is compiled once for each type of work; here all work has the same type.
//! Limits: those of [`spawn_blocking`]: the work begins at once, and goes on when its result is no longer awaited.

use std::any::Any;

use tokio::task::{JoinError, JoinHandle, spawn_blocking};

type Outcome = Box<dyn Any + Send>;

/// Runs `work` where it holds up no other request; fails if it panics.
pub fn aside<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> + Send {
    let work: Box<dyn FnOnce() -> Outcome + Send> = Box::new(move || -> Outcome { Box::new(work()) });
    outcome::<T>(spawn_blocking(work))
}

async fn outcome<T: 'static>(task: JoinHandle<Outcome>) -> Result<T, JoinError> {
    let outcome = task.await?;
    Ok(*outcome.downcast::<T>().expect("the work returns this type"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broken() -> u8 {
        panic!("on purpose")
    }

    #[tokio::test]
    async fn work_gives_its_result_or_its_panic() {
        assert_eq!(aside(|| "done").await.unwrap(), "done");
        assert!(aside(broken).await.unwrap_err().is_panic());
    }
}
