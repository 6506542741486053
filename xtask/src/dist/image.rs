//! A container image of the static program, in the format that `docker load` and `podman load` read.
//!
//! Limits: one layer, with no shell and no CA certificates.

use std::io::Write as _;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result};
use serde_json::json;

use super::archive::{tar, tar_gz};
use super::files::{Packed, file};

const PASSWD: &str = "root:x:0:0::/root:\nnobody:x:65534:65534::/tmp:\n";
const GROUP: &str = "root:x:0:\nnogroup:x:65534:\n";

/// Builds the image `nomadctl:VERSION` around the program's files.
pub(super) fn image(mut files: Vec<Packed>, version: &str, arch: &str, time: u64) -> Result<Vec<u8>> {
    files.extend([
        file("etc/group", GROUP.into()),
        file("etc/passwd", PASSWD.into()),
        file("tmp/", Vec::new()),
    ]);
    let layer = tar(&files, "", time)?;

    let config = json!({
        "architecture": arch,
        "os": "linux",
        "config": {
            "Entrypoint": ["/usr/bin/nomadctl"],
            "Env": ["PATH=/usr/bin"],
            "User": "65534:65534",
            "WorkingDir": "/tmp",
        },
        "rootfs": { "type": "layers", "diff_ids": [digest(&layer)?] },
    });
    let manifest = json!([{ "Config": "config.json", "RepoTags": [format!("nomadctl:{version}")], "Layers": ["layer.tar"] }]);

    let members = [
        file("manifest.json", serde_json::to_vec(&manifest)?),
        file("config.json", serde_json::to_vec(&config)?),
        file("layer.tar", layer),
    ];
    tar_gz(&members, "", time)
}

fn digest(bytes: &[u8]) -> Result<String> {
    let mut sum = Command::new("sha256sum").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
    sum.stdin.take().context("sha256sum has no input")?.write_all(bytes)?;
    let line = String::from_utf8(sum.wait_with_output()?.stdout)?;
    Ok(format!("sha256:{}", line.get(..64).context("sha256sum printed no checksum")?))
}
