//! Release packages: a tarball and two Debian packages, the same bytes for the same commit.
//!
//! The tarball and the package of the program hold it with a systemd unit, an example configuration, man pages and completions
//! for three shells. The last two are made from the program's own help, so that they never say something else. The second
//! package has nothing but the command name `nomad`, see [`nomad`].

mod archive;
mod complete;
mod debian;
mod files;
mod help;
mod man;
mod needs;
mod nomad;
mod scripts;

use std::path::Path;

use anyhow::{Context, Result};

use crate::run::{release, root};

/// Builds the program and packs it below `dist` in the target directory, unless it is too large.
pub(crate) fn dist() -> Result<()> {
    let binary = release()?;
    let folder = binary.ancestors().nth(2).context("the program is in no target directory")?.join("dist");
    std::fs::create_dir_all(&folder)?;
    for (name, bytes) in packages(&binary, commit_time()?)? {
        let path = folder.join(name);
        std::fs::write(&path, &bytes)?;
        println!("{} ({} kB)", path.display(), bytes.len() / 1_000);
    }
    Ok(())
}

/// The tarball and the Debian packages of a program, with their names.
fn packages(binary: &Path, time: u64) -> Result<[(String, Vec<u8>); 3]> {
    let version = version(binary)?;
    let pages = help::pages(binary)?;
    let files = files::all(binary, &pages)?;
    let arch = std::env::consts::ARCH;
    let inside = format!("nomadctl-{version}/");
    Ok([
        (format!("nomadctl-{version}-linux-{arch}.tar.gz"), archive::tar_gz(&files, &inside, time)?),
        (
            format!("nomadctl_{version}_{}.deb", debian::arch(arch)),
            debian::package(&files, &version, arch, time)?,
        ),
        (
            format!("{}_{version}_all.deb", nomad::PACKAGE),
            debian::nomad_package(&nomad::files(&pages), &version, &nomad::version(binary)?, time)?,
        ),
    ])
}

/// The version that the program says, such as `0.1.0-dev`.
fn version(binary: &Path) -> Result<String> {
    let text = help::run(binary, &["version"])?;
    let word = text.split_whitespace().last().context("the program says no version")?;
    Ok(word.trim_start_matches('v').to_owned())
}

/// Seconds since the epoch that every file gets: `SOURCE_DATE_EPOCH`, or the time of the last commit.
fn commit_time() -> Result<u64> {
    if let Some(time) = std::env::var_os("SOURCE_DATE_EPOCH") {
        return time.to_string_lossy().parse().context("SOURCE_DATE_EPOCH is no number");
    }
    let mut git = std::process::Command::new("git");
    let output = git.args(["log", "-1", "--format=%ct"]).current_dir(root()).output()?;
    String::from_utf8_lossy(&output.stdout).trim().parse().context("the time of the last commit is not known")
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    /// A program that has one command.
    const PROGRAM: &str = r#"#!/bin/sh
case "$*" in
version) echo "nomadctl v1.2.3" ;;
"version -nomad") echo "Nomad v2.0.5" ;;
-help) printf 'Usage: nomadctl <command>\n\nOther commands:\n    fmt    Lay files out\n' ;;
"fmt -help") printf "Usage: nomadctl fmt [options]\n\n  Lay files out\n\nFmt Options:\n  -check\n    Don't write\n" ;;
*) exit 1 ;;
esac
"#;

    /// Contents of a file in a tarball.
    fn read(tarball: &[u8], path: &str) -> Option<String> {
        let mut tar = tar::Archive::new(flate2::read::GzDecoder::new(tarball));
        let mut found = tar.entries().unwrap().map(|entry| entry.unwrap());
        let mut entry = found.find(|entry| entry.path().unwrap() == Path::new(path))?;
        let mut text = String::new();
        std::io::Read::read_to_string(&mut entry, &mut text).unwrap();
        Some(text)
    }

    #[test]
    fn the_unit_takes_exit_code_1_for_a_stop_and_still_restarts_an_agent_that_failed() {
        let unit = include_str!("../../dist/nomadctl.service");
        for setting in ["SuccessExitStatus=1", "RestartForceExitStatus=1", "Restart=on-failure"] {
            assert!(unit.lines().any(|line| line == setting), "{setting}");
        }
    }

    #[test]
    fn packages_hold_the_program_and_what_its_help_says() {
        let folder = std::env::temp_dir().join(format!("nomadctl-dist-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let binary = folder.join("nomadctl");
        std::fs::write(&binary, PROGRAM).unwrap();
        std::fs::set_permissions(&binary, std::fs::Permissions::from_mode(0o755)).unwrap();
        let [tarball, package, nomad] = packages(&binary, 1_000).unwrap();
        let again = [tarball.clone(), package.clone(), nomad.clone()];
        assert_eq!(packages(&binary, 1_000).unwrap(), again, "the same bytes");
        std::fs::remove_dir_all(&folder).unwrap();

        let arch = std::env::consts::ARCH;
        assert_eq!(tarball.0, format!("nomadctl-1.2.3-linux-{arch}.tar.gz"));
        assert!(package.0.starts_with("nomadctl_1.2.3_") && package.1.len() > tarball.1.len() / 2);
        let file = |path: &str| read(&tarball.1, &format!("nomadctl-1.2.3/{path}")).unwrap();
        assert_eq!(file("usr/bin/nomadctl"), PROGRAM);
        assert!(file("etc/nomadctl.d/nomadctl.hcl").contains("\nbind_addr = \"127.0.0.1\"\n"));
        assert!(
            file("usr/lib/systemd/system/nomadctl.service").contains("\nExecStart=/usr/bin/nomadctl agent ")
        );
        assert!(file("usr/share/man/man1/nomadctl-fmt.1").contains("\nnomadctl\\-fmt \\- Lay files out\n"));
        let bash = file("usr/share/bash-completion/completions/nomadctl");
        assert!(
            bash.contains("\"\") words=\"fmt\" ;;") && bash.contains("\"fmt\") words=\"-check\" ;;"),
            "{bash}"
        );
        assert!(
            file("usr/share/fish/vendor_completions.d/nomadctl.fish").contains(" -a fmt -d 'Lay files out'")
        );
    }
}
