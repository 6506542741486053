//! The network of an allocation, for containers: they can only join that of another container.
//!
//! So there is one that does nothing. Its image is one program of a few instructions that is made here: nothing is pulled.

use std::path::PathBuf;

use driver::{StartError, TaskId};
use serde_json::{Value, json};

use crate::api::{Call, Error};
use crate::container::{AGENT_LABEL, ALLOC_LABEL};
use crate::daemon::{Connection, is_missing, reason};
use crate::exec::own_process;
use crate::record::{Record, Records};
use crate::tasks::remove_container;

const IMAGE: &str = "nomadctl/pause";
const TAG: &str = "1";
const PROGRAM: &str = "pause";
const FOREIGN_PIDS: &str = "the Docker daemon runs in a virtual machine or another PID namespace, as with Docker Desktop, so its \
    containers cannot join a group's network: remove the network's `mode`, and publish the task's `ports` instead, \
    or run `nomadctl dev` without root";
/// The load address of the program.
const BASE: u64 = 0x40_0000;
/// Bytes of the headers before the instructions.
const HEADERS: u16 = 0x78;

/// `pause()` for ever.
#[cfg(target_arch = "x86_64")]
const CODE: (u16, &[u8]) = (0x3e, &[0xb8, 34, 0, 0, 0, 0x0f, 0x05, 0xeb, 0xf7]);
/// `ppoll(NULL, 0, NULL, NULL, 0)` for ever.
#[cfg(target_arch = "aarch64")]
const CODE: (u16, &[u8]) = (
    0xb7,
    &[
        0x00, 0x00, 0x80, 0xd2, 0x01, 0x00, 0x80, 0xd2, 0x02, 0x00, 0x80, 0xd2, 0x03, 0x00, 0x80, 0xd2, 0x04,
        0x00, 0x80, 0xd2, 0x28, 0x09, 0x80, 0xd2, 0x01, 0x00, 0x00, 0xd4, 0xf9, 0xff, 0xff, 0x17,
    ],
);

/// Returns the name of the container that holds the network of an allocation, as Nomad has it.
pub(crate) fn name(alloc: &str) -> String {
    format!("nomad_init_{alloc}")
}

/// Makes the container and returns its network namespace; one that is there already is replaced.
pub(crate) async fn make(
    connection: &Connection,
    records: &Records,
    endpoint: &str,
    alloc: &str,
    hostname: Option<&str>,
) -> Result<PathBuf, StartError> {
    let settings =
        json!({ "Hostname": hostname.unwrap_or_default(), "HostConfig": { "NetworkMode": "none" } });
    let id = create(connection, records, endpoint, alloc, settings).await?;
    connection.start(&id).await.map_err(|error| not_made(&reason(&error)))?;

    let found = connection.inspect(&id).await.map_err(|error| not_made(&reason(&error)))?;
    let pid = found["State"]["Pid"].as_i64().and_then(|pid| i32::try_from(pid).ok()).filter(|pid| *pid > 0);
    let pid = pid.ok_or_else(|| not_made("it does not run"))?;
    // Another process of that number would get the group's link and default route, most likely in the host's own namespace.
    if own_process(pid, &id).is_none() {
        return Err(StartError::Fatal(FOREIGN_PIDS.to_owned()));
    }
    Ok(PathBuf::from(format!("/proc/{pid}/ns/net")))
}

/// Creates the container with these settings, in place of an earlier one, and returns its id.
pub(crate) async fn create(
    connection: &Connection,
    records: &Records,
    endpoint: &str,
    alloc: &str,
    mut settings: Value,
) -> Result<String, StartError> {
    let record = record(endpoint, alloc);
    records.put(&record).map_err(|error| not_made(&error.to_string()))?;
    remove_container(connection, &record.container).await.map_err(|error| not_made(&error.to_string()))?;
    load(connection).await.map_err(|error| not_made(&reason(&error)))?;

    settings["Image"] = record.image.into();
    settings["Entrypoint"] = json!([format!("/{PROGRAM}")]);
    settings["Labels"] = json!({ ALLOC_LABEL: alloc, AGENT_LABEL: records.dir().to_string_lossy() });
    connection.create(&record.container, &settings).await.map_err(|error| not_made(&reason(&error)))
}

fn not_made(reason: &str) -> StartError {
    StartError::Recoverable(format!("no container for the network: {reason}"))
}

/// Removes the container; an allocation without one is fine.
pub(crate) async fn remove(
    connection: &Connection,
    records: &Records,
    alloc: &str,
) -> Result<(), StartError> {
    let failed =
        |reason: String| StartError::Recoverable(format!("the container of a network is left: {reason}"));
    remove_container(connection, &name(alloc)).await.map_err(|error| failed(error.to_string()))?;
    records.remove(&task(alloc)).map_err(|error| failed(error.to_string()))
}

/// Whether an allocation has such a container.
pub(crate) fn is_known(records: &Records, alloc: &str) -> bool {
    !matches!(records.get(&task(alloc)), Ok(None))
}

/// A name that no task can have.
fn task(alloc: &str) -> TaskId {
    TaskId { alloc: alloc.to_owned(), task: "/network".to_owned() }
}

pub(crate) fn record(endpoint: &str, alloc: &str) -> Record {
    Record {
        task: task(alloc),
        endpoint: endpoint.to_owned(),
        tls: None,
        container: name(alloc),
        image: format!("{IMAGE}:{TAG}"),
        stop_signal: None,
        logs: None,
        collector: None,
        mounted_files: Vec::new(),
        boot: None,
        live_restore: None,
        shares_cores: false,
        positions: crate::position::Positions::default(),
    }
}

async fn load(connection: &Connection) -> Result<(), Error> {
    match connection.image_id(&format!("{IMAGE}:{TAG}")).await {
        Err(error) if is_missing(&error) => {}
        other => return other.map(drop),
    }
    let path = format!("/images/create?fromSrc=-&repo={IMAGE}&tag={TAG}");
    let call = Call::new("POST", &path).bytes(files()?);
    connection.api.open(call).await?.last_words().await.map(drop)
}

/// The files of the image, as an archive.
fn files() -> std::io::Result<Vec<u8>> {
    let program = program();
    let mut header = tar::Header::new_gnu();
    header.set_size(program.len() as u64);
    header.set_mode(0o755);
    let mut archive = tar::Builder::new(Vec::new());
    archive.append_data(&mut header, PROGRAM, program.as_slice())?;
    archive.into_inner()
}

/// A program for Linux: the header of ELF, that of its one segment, and its instructions.
fn program() -> Vec<u8> {
    let (machine, code) = CODE;
    let size = u64::from(HEADERS) + code.len() as u64;
    let mut program = vec![0x7f, b'E', b'L', b'F', 2, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0];
    // An executable of version 1.
    for value in [2, machine, 1, 0] {
        program.extend(value.to_le_bytes());
    }
    for value in [BASE + u64::from(HEADERS), 64, 0] {
        program.extend(value.to_le_bytes());
    }
    // No flags; sizes and numbers of headers.
    for value in [0_u16, 0, 64, 56, 1, 0, 0, 0] {
        program.extend(value.to_le_bytes());
    }
    // To be loaded, to be read and executed.
    for value in [1_u32, 5] {
        program.extend(value.to_le_bytes());
    }
    for value in [0, BASE, BASE, size, size, 0x1000] {
        program.extend(value.to_le_bytes());
    }
    program.extend(code);
    program
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;
    use std::time::Duration;

    #[test]
    fn the_program_runs_until_it_is_killed() {
        let dir = tempfile::tempdir().expect("directory");
        let path = dir.path().join("pause");
        std::fs::write(&path, super::program()).expect("file");
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).expect("mode");
        let mut process = std::process::Command::new(path).spawn().expect("process");
        std::thread::sleep(Duration::from_millis(50));
        assert_eq!(process.try_wait().expect("status"), None);
        process.kill().expect("kill");
        process.wait().expect("end");
    }
}
