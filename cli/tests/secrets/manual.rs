//! The manual's way from an empty OpenBao to a task that reads its password.

use std::os::unix::fs::symlink;
use std::process::Command;

use crate::process::{binary, run};
use crate::servers::program;
use crate::work_dir::WorkDir;

/// They use default ports, and so get a network of their own.
pub(crate) fn the_ten_commands_work_as_written() {
    let page = include_str!("../../docs/secrets.md");
    let commands = page.split_once("```sh\n").unwrap().1.split_once("```").unwrap().0;
    let dir = WorkDir::new("manual");
    symlink(binary(), dir.path().join("nomadctl")).unwrap();
    symlink(program("bao"), dir.path().join("bao")).unwrap();
    let script = format!("PATH=$PWD/:$PATH\nip link set lo up\n{commands}\nwait");
    let mut shell = Command::new("timeout");
    shell.args(["180", "unshare", "--net", "bash", "-ec", &script]).current_dir(dir.path());
    let printed = run(shell.env("HOME", dir.path()).env_remove("NOMAD_ADDR")).expect(0);
    assert!(printed.ends_with("The password is correct-horse\n"), "{printed}");
}
