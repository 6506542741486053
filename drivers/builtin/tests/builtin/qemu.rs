//! The suite for `qemu`, with machines that consist of one boot sector.

use std::sync::Arc;

use builtin::{Qemu, QemuOptions, QemuSettings};
use driver::conformance::{self, Fixture, Script};
use driver::{Driver, StartError, TaskConfig, TaskPort};
use serde_json::{Value, json};

use crate::fixture::Host;
use crate::raw_exec::on_runtime;

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("qemu_passes_the_suite", passes_the_suite),
    ("images_and_options_that_are_not_allowed_are_refused", refused),
];

struct QemuHost(Host);

impl QemuHost {
    fn new() -> Self {
        Self(Host::new(true))
    }

    fn driver_with(&self, settings: QemuSettings) -> Qemu {
        let raw = self.0.options();
        Qemu::new(QemuOptions { settings, executor: raw.executor, state_root: raw.state_root })
    }

    /// A machine that runs `code` after having written `text` to its serial port.
    fn machine(&self, text: &str, code: &[u8]) -> TaskConfig {
        let task = self.config(json!({
            "image_path": "local/disk.img", "graceful_shutdown": true,
            // How a machine can end with a code of its own.
            "args": ["-device", "isa-debug-exit,iobase=0xf4,iosize=0x04"],
        }));
        std::fs::write(task.dirs.local.join("disk.img"), disk(text, code)).expect("image");
        task
    }

    fn config(&self, config: Value) -> TaskConfig {
        let mut task = self.0.config(config);
        task.resources.memory_mb = 128;
        task
    }
}

/// Stops for good: `hlt`, again and again.
const HALT: [u8; 3] = [0xf4, 0xeb, 0xfd];

/// Returns a disk whose boot sector writes a text to the first serial port, then runs `code`.
fn disk(text: &str, code: &[u8]) -> Vec<u8> {
    let start = [
        0xfa, // cli
        0xba, 0x02, 0x06, 0xb8, 0x00, 0x01, 0xef, // the power button may say something
        0x31, 0xc0, 0x8e, 0xd8, // ds = 0
        0xbe, 0x00, 0x7d, // si = the text, in the middle of the sector
        0xba, 0xf8, 0x03, // dx = the port
        0xac, 0x84, 0xc0, // al = the next byte, 0 at the end
        0x74, 0x03, 0xee, 0xeb, 0xf8, // out, again
    ];
    let mut disk = vec![0; 1 << 20];
    disk[..start.len()].copy_from_slice(&start);
    disk[start.len()..start.len() + code.len()].copy_from_slice(code);
    disk[0x100..0x100 + text.len()].copy_from_slice(text.as_bytes());
    disk[510..512].copy_from_slice(&[0x55, 0xaa]);
    disk
}

/// Waits for the power button, then switches the machine off.
const UNTIL_ASKED: [u8; 18] = [
    0xba, 0x00, 0x06, 0xed, 0xf6, 0xc4, 0x01, 0x74, 0xfa, // until the button says something
    0xba, 0x04, 0x06, 0xb8, 0x00, 0x20, 0xef, // sleep as deep as can be
    0xeb, 0xfe,
];

impl Fixture for QemuHost {
    fn driver(&self) -> Arc<dyn Driver> {
        Arc::new(self.driver_with(QemuSettings::default()))
    }

    fn task(&self, script: &Script) -> Option<TaskConfig> {
        Some(match script {
            Script::Exit(code) => {
                // The device ends QEMU with twice the byte and one.
                let byte = u8::try_from(*code / 2).expect("a small odd code");
                self.machine("", &[&[0xba, 0xf4, 0x00, 0xb0, byte, 0xee][..], &HALT].concat())
            }
            Script::Run => self.machine("", &HALT),
            Script::Graceful => self.machine("ready", &UNTIL_ASKED),
            Script::Stubborn => self.machine("ready", &HALT),
            // A machine is one process, its firmware has the first word, it has one stream, and no more memory than it
            // was given.
            Script::Family | Script::Print(..) | Script::Hog => return None,
            Script::Missing => self.config(json!({ "image_path": "local/none.img" })),
            Script::BadConfig => self.config(json!({ "image_path": "x", "no_such_key": 1 })),
        })
    }

    fn survives(&self) -> bool {
        true
    }

    fn leftovers(&self, task: &TaskConfig) -> Vec<String> {
        Fixture::leftovers(&self.0, task)
    }
}

fn passes_the_suite() {
    let host = QemuHost::new();
    let report = on_runtime(conformance::run(&host));
    let not_applicable = [
        "output is in the log files when wait returns",
        "a stop kills every descendant",
        "a command runs in the task, and ends with it",
        "a command in the task can have a terminal",
        "a task that takes too much memory is killed, and it is said why",
    ];
    assert_eq!(report.not_applicable, not_applicable);
    assert_eq!(report.passed.len(), 11);
}

fn refused() {
    let host = QemuHost::new();
    let elsewhere = tempfile::tempdir().expect("directory");
    let image = elsewhere.path().join("disk.img");
    std::fs::write(&image, disk("", &HALT)).expect("image");
    let error =
        |settings: QemuSettings, task: TaskConfig| match on_runtime(host.driver_with(settings).start(task)) {
            Err(StartError::Fatal(text)) => text,
            other => panic!("{other:?}"),
        };
    let outside = || host.config(json!({ "image_path": image }));
    let text = error(QemuSettings::default(), outside());
    assert!(text.ends_with("neither in the allocation nor in the image_paths of this node"), "{text}");
    let link = host.config(json!({ "image_path": "local/link.img" }));
    std::os::unix::fs::symlink(&image, link.dirs.local.join("link.img")).expect("link");
    let text = error(QemuSettings::default(), link);
    assert!(text.starts_with("image \"local/link.img\" cannot be used"), "{text}");

    let list = |items: &[&str]| items.iter().map(|item| (*item).to_owned()).collect::<Vec<_>>();
    let strict = QemuSettings {
        image_paths: vec![elsewhere.path().display().to_string()],
        args_allowlist: list(&["-snapshot"]),
        emulators_allowlist: list(&["x86_64"]),
    };
    let config = |more: Value| {
        let mut task = outside();
        let Value::Object(more) = more else { panic!("a block") };
        task.config.extend(more);
        task
    };
    let text =
        error(strict.clone(), config(json!({ "args": ["--snapshot", "--drive", "file=/etc/shadow"] })));
    assert_eq!(text, "option \"--drive\" of args is not allowed on this node");
    let text = error(strict.clone(), config(json!({ "emulator": "aarch64" })));
    assert_eq!(text, "emulator \"aarch64\" is not allowed on this node");

    let mut allowed = config(json!({ "args": ["-snapshot"], "port_map": { "web": 80 } }));
    let socket = std::net::TcpListener::bind("127.0.0.1:0").expect("port");
    let value = socket.local_addr().expect("address").port();
    drop(socket);
    allowed.ports.push(TaskPort { label: "web".to_owned(), host_ip: "127.0.0.1".to_owned(), value, to: 0 });
    let driver = host.driver_with(strict);
    on_runtime(async {
        let handle = driver.start(allowed).await.expect("start");
        let start = std::time::Instant::now();
        while std::net::TcpStream::connect(("127.0.0.1", value)).is_err() {
            assert!(start.elapsed().as_secs() < 20, "the port is not forwarded");
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
        driver.destroy(&handle.id).await.expect("destroy");
    });
}
