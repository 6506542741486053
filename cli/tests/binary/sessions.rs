//! Commands in tasks: the recorded frames of web sockets, and the command line.

use std::fs::File;
use std::io::ErrorKind;
use std::net::TcpStream;
use std::process::Command;

use base64::Engine as _;
use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::client::client;
use tokio_tungstenite::tungstenite::{Error, Message, WebSocket};

use crate::cluster::SETTLE;
use crate::process::{binary, eventually};
use crate::recorded::{Recording, SILENCE, World};

const RECORDED: [&str; 10] = [
    "718-ws-exec-echo",
    "719-ws-exec-stdin",
    "720-ws-exec-exit3",
    "723-ws-exec-badcmd",
    "725-ws-exec-handshake",
    "727-ws-action",
    "729-ws-action-missing",
    "741-ws-exec-echo-closed",
    "743-ws-action-closed",
    "745-ws-exec-tty-input",
];

/// Opens a web socket.
fn open(world: &World, path: &str) -> WebSocket<TcpStream> {
    let host = world.cluster.address.strip_prefix("http://").unwrap();
    let stream = TcpStream::connect(host).unwrap();
    stream.set_read_timeout(Some(SILENCE)).unwrap();
    client(format!("ws://{host}{path}"), stream).unwrap().0
}

/// Sends the recorded frames and returns what comes back, in the form of the recordings.
fn converse(world: &World, recording: &Recording) -> Vec<Value> {
    let mut socket = open(world, &world.path(recording));
    for frame in recording.request()["frames"].as_array().unwrap() {
        socket.send(Message::text(frame.to_string())).unwrap();
    }
    let mut seen = Vec::new();
    loop {
        match socket.read() {
            Ok(Message::Text(text)) => {
                seen.push(json!({ "text": serde_json::from_str::<Value>(text.as_str()).unwrap() }));
            }
            Ok(Message::Close(Some(frame))) => {
                seen.push(json!({ "close": u16::from(frame.code), "reason": frame.reason.as_str() }));
                return seen;
            }
            Ok(_) => {}
            Err(Error::Io(error)) if error.kind() == ErrorKind::WouldBlock => {
                seen.push(json!({ "end": "TimeoutError" }));
                return seen;
            }
            Err(_) => {
                seen.push(json!({ "end": "EOFError" }));
                return seen;
            }
        }
    }
}

/// Joins what a command wrote to one stream in several frames: where it is cut is chance.
fn joined(frames: &[Value]) -> Vec<Value> {
    let mut joined: Vec<Value> = Vec::new();
    for frame in frames {
        let stream = ["stdout", "stderr"].into_iter().find(|name| frame["text"][name]["data"].is_string());
        let Some(stream) = stream else {
            joined.push(frame.clone());
            continue;
        };
        let bytes = base64::engine::general_purpose::STANDARD
            .decode(frame["text"][stream]["data"].as_str().unwrap())
            .unwrap();
        let text = String::from_utf8(bytes).unwrap();
        match joined.last_mut().filter(|last| last[stream].is_string()) {
            Some(last) => last[stream] = format!("{}{text}", last[stream].as_str().unwrap()).into(),
            None => joined.push(json!({ stream: text })),
        }
    }
    joined
}

pub(crate) fn recorded_frames() {
    let mut world = World::start("sessions");
    for name in RECORDED {
        let recording = Recording::load(name);
        let seen = converse(&world, &recording);
        let want = recording.response()["body"].as_array().unwrap();
        assert_eq!(joined(&seen), joined(want), "{}", recording.name);
    }
    commands(&world);
    unread_input(&world);
    hanging_up(&world);
    world.cluster.interrupt();
}

/// The same by the command line.
fn commands(world: &World) {
    let alloc = world.running();
    let nomadctl = |args: &[&str]| world.cluster.nomadctl(args);
    let done = nomadctl(&[
        "alloc",
        "exec",
        "-task",
        "main",
        alloc,
        "/bin/sh",
        "-c",
        "echo out; echo err >&2; exit 7",
    ]);
    assert_eq!((done.code, done.stdout.as_str(), done.stderr.as_str()), (7, "out\n", "err\n"));
    let done = nomadctl(&["alloc", "exec", &alloc[..8], "/bin/true"]);
    assert!(done.code == 1 && done.stderr.contains("Please specify the task."), "{done:?}");
    let done = nomadctl(&["alloc", "exec", "-task", "main", alloc, "/no/such"]);
    assert!(done.code == 1 && done.stderr.starts_with("failed to exec into task: "), "{done:?}");
    let done = nomadctl(&["job", "action", "-job", "web", "hello"]);
    assert_eq!((done.code, done.stdout.as_str()), (0, "hello action\n"), "{done:?}");
    let done = nomadctl(&["job", "action", "-job", "web", "-group", "front", "-task", "server", "zip"]);
    let want = "failed to exec into task: action zip not found in task server\n";
    assert_eq!((done.code, done.stderr.as_str()), (1, want));
}

/// Output and exit code arrive although the command ends while input is on its way.
fn unread_input(world: &World) {
    for _ in 0..40 {
        let mut command = Command::new(binary());
        command.args(["alloc", "exec", "-address", &world.cluster.address, "-task", "main", world.running()]);
        command.args(["/bin/sh", "-c", "echo out; exit 7"]).stdin(File::open("/dev/zero").unwrap());
        let done = crate::process::without_user_contexts(&mut command).output().unwrap();
        assert_eq!((done.status.code(), &done.stdout[..]), (Some(7), &b"out\n"[..]), "{done:?}");
    }
}

/// A client that goes away takes its command along.
fn hanging_up(world: &World) {
    let sleeping = || {
        let processes = std::fs::read_dir("/proc").unwrap().flatten();
        let commands = processes.filter_map(|entry| std::fs::read(entry.path().join("cmdline")).ok());
        commands.filter(|command| command == b"/bin/sleep\x003987\x00").count()
    };
    let command = "%5B%22/bin/sleep%22%2C%223987%22%5D";
    let path = format!("/v1/client/allocation/{}/exec?task=main&command={command}", world.running());
    let socket = open(world, &path);
    eventually(SETTLE, || (sleeping() == 1).then_some(()));
    drop(socket);
    eventually(SETTLE, || (sleeping() == 0).then_some(()));
}
