//! The Debian package on a virtual server with systemd, Docker and firewalls, through reboots, reloads and an upgrade.
//!
//! The scripts are in `xtask/host`. Limits: x86-64 only, and one host, which is server and client.

use std::collections::BTreeSet;
use std::path::absolute;
use std::process::Command;

use anyhow::{Result, bail};

use crate::run::{root, stage, target_dir};
use crate::{dist, install, released};

const USAGE: &str = "usage: nightly host [--binary PATH] [--released PATH]";

/// Programs with their packages.
const TOOLS: [(&str, &str); 3] =
    [("mmdebstrap", "mmdebstrap"), ("qemu-system-x86_64", "qemu-system-x86"), ("ssh", "openssh-client")];

/// Builds whichever of this version and the last release is not given.
pub(crate) fn host(args: &[&str]) -> Result<()> {
    let (mut binary, mut released) = (None, None);
    for option in args.chunks(2) {
        match *option {
            ["--binary", path] => binary = Some(absolute(path)?),
            ["--released", path] => released = Some(absolute(path)?),
            _ => bail!(USAGE),
        }
    }

    let missing = TOOLS.iter().filter(|(program, _)| install::find_program(program).is_none());
    let missing: BTreeSet<_> = missing.map(|(_, package)| *package).collect();
    if !missing.is_empty() {
        install::packages(&missing)?;
    }

    let dir = target_dir().join("host");
    std::fs::create_dir_all(&dir)?;
    std::fs::write(dir.join("new.deb"), dist::debian_package(binary)?)?;
    let (version, commit) = released::RELEASES[0];
    let released = released.map_or_else(|| released::build(version, commit), Ok)?;

    let mut script = Command::new("bash");
    script.arg(root().join("xtask/host/main.sh")).arg(released).args([version, commit]).current_dir(dir);
    stage("a Debian server", &mut script)
}
