//! Errors for a variable that somebody else changed or locked.

use api::ApiError;
use api::view::VariableView;
use frontend::CommandError;
use frontend::format::Clock;

/// Width of a line of the explanation.
const WIDTH: usize = 80;

/// Words a failed write; `doing` is said of other failures, such as `creating variable`.
pub(super) fn failure(error: &ApiError, doing: &str, index: u64, clock: &Clock) -> CommandError {
    let there = error.body().filter(|_| error.status() == Some(409));
    let Some(there) = there.and_then(|body| serde_json::from_str::<VariableView>(body).ok()) else {
        return CommandError::request(doing, error);
    };
    if there.modify_index == 0 {
        return CommandError::conflict(format!(
            "Somebody else holds the lock of variable {:?}, or it is not there any more",
            there.path
        ));
    }
    let text = format!(
        "Your provided check-index ({index}) does not match the server-side index ({there}). The server-side item was \
         last updated on {time}. If you are sure you want to perform this operation, add the -force or \
         -check-index={there} flag before the positional arguments.",
        there = there.modify_index,
        time = clock.absolute(there.modify_time),
    );
    let lines: Vec<String> =
        text::wrap(&text, WIDTH, str::len).iter().map(|line| format!("    {line}")).collect();
    CommandError::conflict(format!("\nCheck-and-Set conflict\n\n{}\n", lines.join("\n")))
}
