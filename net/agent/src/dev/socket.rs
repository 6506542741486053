//! The socket by which another terminal reaches a dev cluster.
//!
//! Purpose: one order a connection, one line of JSON each way.
//! Limits: only the user who started the cluster can open it; a line has [`MAX_LINE`] bytes and takes [`LIMIT`] at most to
//! arrive; orders are carried out one after another.

use std::io;
use std::path::Path;
use std::time::Duration;

use http_server::listen::bind_unix;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, oneshot};

use super::Order;
use super::owner::{self, Record};

/// Longest order or answer in bytes.
const MAX_LINE: u64 = 4_096;
/// The time limit for an order to arrive.
const LIMIT: Duration = Duration::from_secs(5);
/// The time limit for carrying it out: restarting agents takes a while.
const PATIENCE: Duration = Duration::from_secs(60);

/// An order and where its answer goes.
pub type PendingOrder = (Order, oneshot::Sender<Result<String, String>>);

/// An error that kept an order from being carried out.
#[derive(Debug, thiserror::Error)]
pub enum ControlError {
    /// No dev cluster runs.
    #[error("no dev cluster of yours runs on this machine")]
    NoCluster,
    /// Several run, and which one is meant is not clear.
    #[error("several dev clusters run: choose one with -http-port; the ports are {0}")]
    Several(String),
    /// It does not answer.
    #[error("the dev cluster does not answer")]
    Socket(#[from] io::Error),
    /// It refused.
    #[error("{0}")]
    Refused(String),
}

/// Opens the socket of this process.
pub fn open(path: &Path) -> io::Result<UnixListener> {
    bind_unix(path).map_err(io::Error::other)
}

/// Hands orders over until the cluster ends.
pub async fn listen(listener: UnixListener, orders: mpsc::Sender<PendingOrder>) {
    while let Ok((stream, _)) = listener.accept().await {
        let served = tokio::time::timeout(LIMIT + PATIENCE, serve(stream, &orders)).await;
        if let Ok(Err(error)) = served {
            tracing::debug!(%error, "an order was not understood");
        }
    }
}

async fn serve(mut stream: UnixStream, orders: &mpsc::Sender<PendingOrder>) -> io::Result<()> {
    let order = tokio::time::timeout(LIMIT, read_line(&mut stream)).await??;
    let answer = match serde_json::from_str::<Order>(&order) {
        Err(error) => Err(format!("no order: {error}")),
        Ok(order) => {
            let (answer, answered) = oneshot::channel();
            let gone = || Err("the cluster ends".to_owned());
            match orders.send((order, answer)).await {
                Ok(()) => answered.await.unwrap_or_else(|_| gone()),
                Err(_) => gone(),
            }
        }
    };
    let mut line = serde_json::to_string(&answer)?;
    line.push('\n');
    stream.write_all(line.as_bytes()).await
}

async fn read_line(stream: &mut UnixStream) -> io::Result<String> {
    let mut line = String::new();
    BufReader::new(stream.take(MAX_LINE)).read_line(&mut line).await?;
    Ok(line)
}

/// Finds this user's running cluster with that port and data directory; with neither, the only one.
///
/// # Errors
/// There is none, or several are possible.
pub fn find_cluster(http_port: Option<u16>, dir: Option<&Path>) -> Result<Record, ControlError> {
    let mut running = owner::running();
    if let Some(dir) = dir {
        running.retain(|record| record.is_in(dir));
    }
    find(&running, http_port, Record::shares_network).cloned()
}

/// Has a dev cluster carry an order out and returns what it says.
///
/// # Errors
/// It does not answer, or refuses.
pub async fn send_order(cluster: &Record, order: &Order) -> Result<String, ControlError> {
    let talk = async {
        let mut stream = os::net::connect_local(&cluster.socket()).await?;
        let mut line = serde_json::to_string(order)?;
        line.push('\n');
        stream.write_all(line.as_bytes()).await?;
        read_line(&mut stream).await
    };
    let late = |_| io::Error::new(io::ErrorKind::TimedOut, "it timed out");
    let answer = tokio::time::timeout(PATIENCE, talk).await.map_err(late)??;
    let answer: Result<String, String> = serde_json::from_str(&answer).map_err(io::Error::from)?;
    answer.map_err(ControlError::Refused)
}

fn find(
    running: &[Record],
    http_port: Option<u16>,
    shares_network: fn(&Record) -> bool,
) -> Result<&Record, ControlError> {
    let mut meant: Vec<_> =
        running.iter().filter(|one| http_port.is_none_or(|port| one.http_port == port)).collect();
    // Clusters in other network namespaces may have the same port.
    if meant.iter().any(|one| shares_network(one)) {
        meant.retain(|one| shares_network(one));
    }
    match meant.as_slice() {
        [] => Err(ControlError::NoCluster),
        [record] => Ok(record),
        several => {
            let ports: Vec<String> = several.iter().map(|one| one.http_port.to_string()).collect();
            Err(ControlError::Several(ports.join(" or ")))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    #[test]
    fn of_two_clusters_on_one_port_the_one_in_this_network_namespace_is_meant() {
        let running = [(1, 4646), (2, 4646), (3, 5656)].map(|(pid, http_port)| Record {
            pid,
            start_time: 0,
            dir: PathBuf::new(),
            persist: false,
            http_port,
            cgroups: Vec::new(),
            clients: Vec::new(),
            folder: PathBuf::new(),
        });
        let meant = |port| find(&running, port, |record| record.pid == 2).unwrap().socket();
        assert_eq!(meant(Some(4646)), running[1].socket());
        assert_eq!(meant(None), running[1].socket());
        assert_eq!(meant(Some(5656)), running[2].socket());
        let unclear = find(&running, None, |one| one.pid > 1).unwrap_err().to_string();
        assert!(unclear.ends_with("the ports are 4646 or 5656"), "{unclear}");
    }
}
