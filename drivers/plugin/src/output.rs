//! Forwarding a plugin's output to the agent's log.

use serde_json::{Map, Value};
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt};

/// Longer lines are split.
const MAX_LINE: u64 = 64 << 10;
/// Characters of a plugin's text that are passed on to the servers.
const MAX_SHOWN: usize = 1024;

/// Reads one line; `None` at the end.
pub(crate) async fn read_line(from: &mut (impl AsyncBufRead + Unpin)) -> Option<String> {
    let mut line = Vec::new();
    let read = from.take(MAX_LINE).read_until(b'\n', &mut line).await.ok()?;
    (read > 0).then(|| String::from_utf8_lossy(&line).trim_end().to_owned())
}

pub(crate) fn shorten(text: &str) -> String {
    text.chars().take(MAX_SHOWN).collect()
}

/// Logs every line. Returns the one that best explains an exit: a panic, or else the last one above debug level.
pub(crate) async fn forward(plugin: String, mut from: impl AsyncBufRead + Unpin) -> String {
    let (mut explanation, mut panicked) = (String::new(), false);
    while let Some(line) = read_line(&mut from).await {
        let (level, message) = parse(&line);
        if !panicked && !matches!(level.as_str(), "trace" | "debug") {
            explanation = shorten(&message);
        }
        panicked |= line.starts_with("panic: ") || line.starts_with("fatal error: ");
        match if panicked { "error" } else { &level } {
            "error" => tracing::error!(plugin, "{message}"),
            "warn" => tracing::warn!(plugin, "{message}"),
            "info" => tracing::info!(plugin, "{message}"),
            "trace" => tracing::trace!(plugin, "{message}"),
            _ => tracing::debug!(plugin, "{message}"),
        }
    }
    explanation
}

/// Returns the level and message of a line in hclog's JSON, or of text that may start with `[LEVEL]`.
fn parse(line: &str) -> (String, String) {
    if let Ok(entry) = serde_json::from_str::<Map<String, Value>>(line) {
        let text = |key| entry.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
        let mut message = text("@message");
        message.extend(
            entry
                .iter()
                .filter(|(key, _)| !key.starts_with('@'))
                .map(|(key, value)| format!(" {key}={value}")),
        );
        return (text("@level"), message);
    }
    let (level, message) =
        line.strip_prefix('[').and_then(|rest| rest.split_once("] ")).unwrap_or(("", line));
    (level.to_ascii_lowercase(), message.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_panic_or_the_last_message_explains_an_exit() {
        let explain = |log: &'static str| forward("p".to_owned(), log.as_bytes());
        assert_eq!(explain("[INFO] up\npanic: oops\n\ngoroutine 1\n").await, "panic: oops");
        let log = "{\"@level\":\"error\",\"@message\":\"no bus\",\"id\":3}\n[DEBUG] bye\n";
        assert_eq!(explain(log).await, "no bus id=3");
    }
}
