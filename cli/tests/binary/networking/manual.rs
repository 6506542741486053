//! The commands of the manual's page on networking, on a dev cluster.

use std::os::unix::fs::symlink;
use std::process::Command;

use crate::process::{binary, run};
use crate::work_dir::WorkDir;

/// They use default ports, and so get a network of their own.
pub(crate) fn runs_as_written() {
    let page = include_str!("../../../docs/networking.md");
    let scenario = include_str!("../../../../testdata/compare/mesh/traefik.txt");
    assert!(
        page.contains(scenario.split_once("-- traefik.hcl --\n").unwrap().1),
        "the scenario runs the page's recipe"
    );

    let blocks = page.split("```sh\n").skip(1);
    let commands: String = blocks.map(|block| block.split_once("```").unwrap().0).collect();
    let dir = WorkDir::new("networking-manual");
    symlink(binary(), dir.path().join("nomadctl")).unwrap();

    let script =
        format!("PATH=$PWD/:$PATH\nip link set lo up\ntrap 'nomadctl dev stop || true' EXIT\n{commands}");
    let mut shell = Command::new("timeout");
    shell.args(["180", "unshare", "--net", "bash", "-ec", &script]).current_dir(dir.path());
    let printed = run(shell.env("HOME", dir.path()).env_remove("NOMAD_ADDR")).expect(0);
    for line in ["hello from the api", "api.service.nomad", "denied default/web calling default/api"] {
        assert!(printed.contains(line), "{line} is missing in {printed}");
    }
}
