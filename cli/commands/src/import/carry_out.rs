//! Doing what was planned, one thing after the other.
//!
//! Limits: one failure does not keep the rest from being done; a cluster that does not answer any more does.

use api::{ApiError, Client, Reply};
use frontend::{CommandError, Ui};
use serde_json::Value;

use super::item::{Item, Step};
use super::reader::in_namespace;

/// Requests in a row that may have no answer.
const MAX_SILENCE: u32 = 3;

/// Carries out everything that is to do. Failures are told at once and remembered.
pub(super) async fn carry_out(ui: &Ui, here: &Client, items: &mut [Item]) -> Result<(), CommandError> {
    let mut silence = 0;
    let live = ui.live();
    for item in items.iter_mut().filter(|item| item.is_to_do()) {
        let name = item.full_name();
        live.set(&format!("{}: {name}", item.kind.title()));
        let client = in_namespace(here, &item.namespace);
        for request in std::mem::take(&mut item.requests) {
            let answer = client.json::<Value>(request).await;
            silence = match &answer {
                Ok(_) | Err(ApiError::Status { .. }) => 0,
                Err(_) => silence + 1,
            };
            let Some(failure) = failure(answer) else { continue };
            let verb = if item.step == Step::Create { "creating" } else { "changing" };
            ui.error(&CommandError::failed(format!("Error {verb} {} {name}: {failure}", item.kind.one())));
            item.failure = Some(failure);
            break;
        }
        if silence >= MAX_SILENCE {
            live.clear();
            return Err(CommandError::failed("This cluster does not answer any more")
                .hint("What was taken over so far stays. The same command goes on with the rest."));
        }
    }
    live.clear();
    Ok(())
}

/// Returns the reason why a request did not have its intended effect, if any.
fn failure(answer: Result<Reply<Value>, ApiError>) -> Option<String> {
    const CHANGED: &str = "somebody changed it here meanwhile: import again to see what differs";
    match answer {
        Ok(reply) if reply.value.get("Updated") == Some(&Value::Bool(false)) => Some(CHANGED.to_owned()),
        Ok(_) => None,
        // The answer shows what is there, which may be a secret.
        Err(ApiError::Status { status: 409, .. }) => Some(CHANGED.to_owned()),
        Err(error) => Some(error.to_string()),
    }
}
