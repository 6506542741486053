//! Look-ups of variables and services for a task, at the servers.

use std::time::Duration;

use model::lookup::LookUp;

use crate::shared::Shared;

/// Time between two calls when no server answers.
const RETRY: Duration = Duration::from_secs(1);

/// Asks until a server answers: without its data a task cannot start, and a running one keeps what it has.
pub(crate) async fn ask(shared: &Shared, look_up: LookUp) -> model::lookup::Findings {
    loop {
        match shared.link.look_up(look_up.clone()).await {
            Ok(found) => return found,
            Err(error) => {
                tracing::debug!(alloc = %look_up.alloc, %error, "cannot look up what templates read");
            }
        }
        tokio::time::sleep(RETRY).await;
    }
}
