//! Static ports on which something outside the cluster listens. It would answer the checks of a task that cannot start.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use api::{ApiError, Client, Query};
use serde_json::Value;
use tokio::net::TcpStream;

use super::job_status::is_live;

const CONNECT_TIMEOUT: Duration = Duration::from_millis(200);

/// Returns a warning for each such port of a job.
pub(super) async fn warnings(job: &Value, client: &Client) -> Result<Vec<String>, ApiError> {
    let mut taken = answering(job).await;
    if !taken.is_empty() {
        let everywhere = client.scoped(None, Some("*"));
        let allocs = everywhere.allocs().list(Query::default()).await?.value;
        for alloc in allocs.into_iter().filter(is_live) {
            let resources =
                client.allocs().info(&alloc.id).await?.value.allocated_resources.unwrap_or_default();
            taken.retain(|port| resources.shared.ports.iter().all(|own| own.value != i64::from(*port)));
        }
    }
    let warning = |port| format!("another program listens on port {port}, and may answer this job's checks");
    Ok(taken.into_iter().map(warning).collect())
}

async fn answering(job: &Value) -> BTreeSet<u16> {
    let networks = items(job, "TaskGroups").iter().flat_map(|group| items(group, "Networks"));
    let ports = networks.flat_map(|network| items(network, "ReservedPorts"));
    let mut answering = BTreeSet::new();
    for port in ports.filter_map(|port| u16::try_from(port["Value"].as_u64()?).ok()) {
        let connect = TcpStream::connect((Ipv4Addr::LOCALHOST, port));
        if matches!(tokio::time::timeout(CONNECT_TIMEOUT, connect).await, Ok(Ok(_))) {
            answering.insert(port);
        }
    }
    answering
}

fn items<'a>(block: &'a Value, key: &str) -> &'a [Value] {
    block[key].as_array().map(Vec::as_slice).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn a_static_port_with_a_listener_is_found() {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let job = json!({ "TaskGroups": [{ "Networks": [{ "ReservedPorts": [{ "Value": port }] }] }, {}] });
        assert_eq!(answering(&job).await, BTreeSet::from([port]));
    }
}
