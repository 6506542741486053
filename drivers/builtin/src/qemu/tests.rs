//! Tests of the block and of the command line; the rest runs real machines in `tests/builtin`.

use std::path::Path;

use driver::{ConfigMap, Resources, TaskNetwork, TaskPort};
use serde_json::{Value, json};

use super::QemuSettings;
use super::config::Config;
use super::fingerprint::version;
use super::spec;

fn block(value: Value) -> ConfigMap {
    match value {
        Value::Object(map) => map,
        other => panic!("{other} is no block"),
    }
}

/// The command line of a block, for a task with one port.
fn args(value: Value) -> String {
    let config = Config::decode(&block(value)).expect("block");
    let mut task = crate::raw_exec::tests::task(Path::new("/a"));
    task.resources = Resources { memory_mb: 256, cores: Some("1,3".to_owned()), ..Resources::default() };
    let port =
        |label: &str, value| TaskPort { label: label.to_owned(), host_ip: String::new(), value, to: 0 };
    task.ports = vec![port("ssh", 2222)];
    spec::args(&config, &task, Path::new("/a/disk,1.img"))
        .map_or_else(|error| error.to_string(), |args| args.join(" "))
}

#[test]
fn a_block_becomes_a_command_line() {
    assert_eq!(
        args(json!({ "image_path": "disk,1.img" })),
        "-machine type=pc,accel=tcg -name disk,,1.img -m 256M -drive file=/a/disk,,1.img,if=ide,id=image0 -nographic"
    );
    let all = args(json!({
        "image_path": "x", "accelerator": "kvm", "graceful_shutdown": true, "guest_agent": true,
        "args": ["-snapshot"], "port_map": { "ssh": 22 }, "drive_interface": "virtio",
    }));
    let expected = "-monitor unix:qm.sock,server=on,wait=off \
         -chardev socket,path=qa.sock,server=on,wait=off,id=qga0 -device virtio-serial \
         -device virtserialport,chardev=qga0,name=org.qemu.guest_agent.0 -snapshot \
         -netdev user,id=user.0,hostfwd=tcp::2222-:22,hostfwd=udp::2222-:22 -device virtio-net,netdev=user.0 \
         -enable-kvm -cpu host -smp 2";
    assert!(all.ends_with(expected), "{all}");
    let unknown = args(json!({ "image_path": "x", "port_map": { "web": 80 } }));
    assert_eq!(unknown, "port_map: the group's network has no port \"web\"");
}

#[test]
fn mistakes_are_named_with_their_place() {
    let error = |value| Config::decode(&block(value)).expect_err("a mistake").to_string();
    assert_eq!(error(json!({})), "config: missing required key \"image_path\"");
    assert_eq!(
        error(json!({ "image_path": "x", "drive_interface": "usb", "emulator": "../sh" })),
        "config.drive_interface: expected one of ide, scsi, sd, mtd, floppy, pflash, virtio, none, found \"usb\"; \
         config.emulator: \"../sh\" is not a valid name"
    );
    let error = QemuSettings::decode(&block(json!({ "image_path": [] }))).expect_err("a mistake").to_string();
    assert_eq!(error, "config.image_path: unknown key \"image_path\", did you mean \"image_paths\"?");
}

#[test]
fn the_version_is_read_from_what_qemu_prints() {
    let text = "QEMU emulator version 7.2.22 (Debian 1:7.2+dfsg-7+deb12u18)\nCopyright";
    assert_eq!(version(text).as_deref(), Some("7.2.22"));
    assert_eq!(version("qemu: not found"), None);
}

#[test]
fn a_port_is_forwarded_from_where_its_traffic_arrives() {
    let config =
        Config::decode(&block(json!({ "image_path": "x", "port_map": { "ssh": 22 } }))).expect("block");
    let mut task = crate::raw_exec::tests::task(Path::new("/a"));
    task.resources.memory_mb = 256;
    for (namespace, to, expected) in [(Some("/ns"), 80, 80), (Some("/ns"), 0, 2222), (None, 80, 2222)] {
        task.network = Some(TaskNetwork { namespace: namespace.map(Into::into), ..TaskNetwork::default() });
        task.ports = vec![TaskPort { label: "ssh".to_owned(), host_ip: String::new(), value: 2222, to }];
        let line = spec::args(&config, &task, Path::new("x")).expect("arguments").join(" ");
        assert!(line.contains(&format!("hostfwd=tcp::{expected}-:22")), "{line}");
    }
}

#[test]
fn properties_of_the_machine_count_as_an_option() {
    let line = args(json!({ "image_path": "x", "machine_type": "q35,smm=off", "accelerator": "kvm:tcg" }));
    assert!(line.starts_with("-machine type=q35,smm=off,accel=kvm:tcg "), "{line}");

    for key in ["machine_type", "accelerator"] {
        let config = Config::decode(&block(json!({ "image_path": "x", key: "a,kernel=/b" }))).expect("block");
        let is_allowed = |option: Option<&str>| {
            let args_allowlist = option.into_iter().map(str::to_owned).collect();
            spec::allow(&QemuSettings { args_allowlist, ..QemuSettings::default() }, &config).is_ok()
        };
        assert_eq!([None, Some("-machine"), Some("-snapshot")].map(is_allowed), [true, true, false]);
    }
}

#[test]
fn an_absolute_link_is_followed_within_image_paths() {
    let dir = tempfile::tempdir().expect("directory");
    let images = dir.path().join("images");
    std::fs::create_dir(&images).expect("directory");
    let settings =
        QemuSettings { image_paths: vec![images.display().to_string()], ..QemuSettings::default() };
    let task = crate::raw_exec::tests::task(Path::new("/a"));

    for (link, target, is_found) in [("inside", "images/disk", true), ("outside", "disk", false)] {
        let (link, target) = (images.join(link), dir.path().join(target));
        std::fs::write(&target, "").expect("file");
        std::os::unix::fs::symlink(&target, &link).expect("link");
        let config = Config { image_path: link.display().to_string(), ..Config::default() };
        assert_eq!(spec::image(&settings, &config, &task).is_ok(), is_found);
    }
}
