//! A daemon whose pids mean nothing on this host, as with Docker Desktop.

use docker::{Docker, DockerSettings};
use driver::{Driver, StartError};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixListener;

use crate::suite::on_runtime;

pub(crate) const TESTS: &[(&str, fn())] = &[("a_pid_of_another_namespace_gets_no_network", foreign_pid)];

/// Gives every request the same answer, in which each finds its fields.
async fn serve(listener: UnixListener, pid: u32) {
    let body =
        json!({ "ApiVersion": "1.44", "Id": "c0ffee".repeat(10), "State": { "Pid": pid } }).to_string();
    let answer =
        format!("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    while let Ok((mut stream, _)) = listener.accept().await {
        stream.read_u8().await.expect("request");
        stream.write_all(answer.as_bytes()).await.expect("answer");
        let _ = stream.read_to_end(&mut Vec::new()).await;
    }
}

fn foreign_pid() {
    // One that a process of the host has, and one above the kernel's limit.
    for pid in [std::process::id(), 1 << 23] {
        on_runtime(async {
            let dir = tempfile::tempdir().expect("directory");
            let socket = dir.path().join("docker.sock");
            let listener = UnixListener::bind(&socket).expect("socket");
            let block = json!({ "endpoint": format!("unix://{}", socket.display()) });
            let settings = DockerSettings::decode(block.as_object().expect("block")).expect("settings");
            let driver = Docker::new(settings, dir.path().join("state"));
            let made = tokio::select! {
                made = driver.make_network("a1", None) => made,
                () = serve(listener, pid) => panic!("the daemon has ended"),
            };
            assert!(
                matches!(&made, Err(StartError::Fatal(why)) if why.contains("Docker Desktop")),
                "{made:?}"
            );
        });
    }
}
