//! Telling a service manager how the agent is (sd_notify(3)).

use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

/// The interval between progress notices to a service manager, and the extra time that each notice requests.
const AGAIN: Duration = Duration::from_secs(10);
const PATIENCE: Duration = Duration::from_secs(30);

/// Has the service manager wait for as long as `work` takes, such as a drain; an agent that hangs is still killed in time.
pub(crate) async fn patiently<T>(work: impl Future<Output = T>) -> T {
    extend_timeout(work, AGAIN, tell).await
}

async fn extend_timeout<T>(work: impl Future<Output = T>, again: Duration, tell: impl Fn(&str)) -> T {
    let mut work = std::pin::pin!(work);
    loop {
        tell(&format!("EXTEND_TIMEOUT_USEC={}", PATIENCE.as_micros()));
        if let Ok(done) = tokio::time::timeout(again, &mut work).await {
            return done;
        }
    }
}

/// Sends a state such as `READY=1`; nothing happens without a service manager that wants to know.
pub(crate) fn tell(state: &str) {
    if let Some(path) = std::env::var_os("NOTIFY_SOCKET") {
        send(&path.to_string_lossy(), state);
    }
}

fn send(path: &str, state: &str) {
    let address = match path.strip_prefix('@') {
        Some(name) => os::net::abstract_address(name),
        None => SocketAddr::from_pathname(path),
    };
    let sent = address.and_then(|address| UnixDatagram::unbound()?.send_to_addr(state.as_bytes(), &address));
    if let Err(error) = sent {
        tracing::debug!(%error, state, "the service manager was not told");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_service_manager_is_asked_for_more_time_until_the_work_is_done() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("notify").display().to_string();
        let manager = tokio::net::UnixDatagram::bind(&path).unwrap();
        let work = async {
            let (mut heard, mut buffer) = (Vec::new(), [0; 64]);
            while heard.len() < 3 {
                let length = manager.recv(&mut buffer).await.unwrap();
                heard.push(String::from_utf8_lossy(&buffer[..length]).into_owned());
            }
            heard
        };
        let heard = extend_timeout(work, Duration::from_millis(5), |state| send(&path, state)).await;
        assert_eq!(heard, ["EXTEND_TIMEOUT_USEC=30000000"; 3]);
    }
}
