//! A Debian package (deb(5)): an `ar` archive of three members.

use anyhow::Result;

use super::archive::tar_gz;
use super::files::{Packed, SETTINGS};
use super::target::GLIBC;
use super::{nomad, scripts};

/// Builds the package of the program.
pub(super) fn package(files: &[Packed], version: &str, arch: &str, time: u64) -> Result<Vec<u8>> {
    let control = format!(
        "Package: nomadctl\nArchitecture: {arch}\n{}Depends: libc6 (>= {GLIBC})\nRecommends: nftables\n\
         Description: workload orchestrator\n One program that is command line, development cluster, server and client, and speaks\n \
         the job language and the HTTP API of HashiCorp Nomad.\n",
        common(files, version),
    );
    let script = |path: &str, text: &str| Packed { mode: 0o755, ..member(path, text) };
    let control = [
        member("control", &control),
        script("postinst", scripts::INSTALLED),
        script("postrm", scripts::REMOVED),
        script("prerm", scripts::REMOVING),
    ];

    // The configuration is written by `postinst`, once. As a conffile, dpkg would replace it at an upgrade, or ask about it.
    let mut contents = vec![member(SETTINGS, "")];
    contents.extend(files.iter().filter(|file| !file.path.starts_with(SETTINGS)).cloned());
    archive(&control, &contents, time)
}

/// Builds the package of the command name `nomad`. Who asks for a version of Nomad is told `speaks`.
pub(super) fn nomad_package(files: &[Packed], version: &str, speaks: &str, time: u64) -> Result<Vec<u8>> {
    let control = format!(
        "Package: {name}\nArchitecture: all\n{common}Depends: nomadctl\nProvides: nomad (= {speaks})\nConflicts: nomad\n\
         Replaces: nomad\nDescription: command name nomad for nomadctl\n Links, so that scripts and habits that say nomad \
         reach nomadctl. HashiCorp's package nomad\n is removed by it: install it on hosts whose agent has moved.\n",
        name = nomad::PACKAGE,
        common = common(files, version),
    );
    archive(&[member("control", &control)], files, time)
}

/// Builds the control fields that both packages share.
fn common(files: &[Packed], version: &str) -> String {
    let kilobytes = files.iter().map(|file| file.bytes.len().div_ceil(1_024)).sum::<usize>();
    format!(
        "Version: {}\nMaintainer: the nomadctl authors\nInstalled-Size: {kilobytes}\nSection: admin\nPriority: optional\n",
        // A tilde sorts before the release that it leads to.
        version.replace('-', "~"),
    )
}

fn member(path: &str, text: &str) -> Packed {
    Packed { path: path.to_owned(), mode: 0o644, bytes: text.into() }
}

/// Packs what describes a package, and what it holds.
fn archive(control: &[Packed], files: &[Packed], time: u64) -> Result<Vec<u8>> {
    let mut package = b"!<arch>\n".to_vec();
    for (name, bytes) in [
        ("debian-binary", b"2.0\n".to_vec()),
        ("control.tar.gz", tar_gz(control, "./", time)?),
        ("data.tar.gz", tar_gz(files, "./", time)?),
    ] {
        let header = format!("{name:<16}{time:<12}{:<6}{:<6}{:<8}{:<10}`\n", 0, 0, "100644", bytes.len());
        package.extend_from_slice(header.as_bytes());
        package.extend_from_slice(&bytes);
        if bytes.len() % 2 == 1 {
            package.push(b'\n');
        }
    }
    Ok(package)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::{Path, PathBuf};
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn the_same_files_make_the_same_package() {
        let files = || vec![Packed { path: "usr/bin/x".to_owned(), mode: 0o755, bytes: vec![7; 3] }];
        let made = package(&files(), "0.1.0-dev", "amd64", 1_000).unwrap();
        assert_eq!(made, package(&files(), "0.1.0-dev", "amd64", 1_000).unwrap());
        assert!(made.starts_with(b"!<arch>\ndebian-binary   1000 "));
    }

    #[test]
    fn the_package_needs_only_glibc_and_recommends_what_bridge_networks_need() {
        // The signature, two headers and the format's version come before the control archive.
        let control = &package(&[], "1", "amd64", 0).unwrap()[8 + 2 * 60 + 4..];
        let text = std::io::read_to_string(flate2::read::GzDecoder::new(control)).unwrap();
        assert!(text.contains("\nDepends: libc6 (>= 2.28)\nRecommends: nftables\n"), "{text}");
    }

    const CONFIG: &str = "etc/nomadctl.d/nomadctl.hcl";

    /// A scratch directory that dpkg installs into.
    struct Root(PathBuf);

    impl Root {
        fn new(name: &str) -> Self {
            let path = std::env::temp_dir().join(format!("nomadctl-dpkg-{name}-{}", std::process::id()));
            fs::create_dir_all(path.join("var/lib/dpkg")).unwrap();
            Self(path)
        }

        fn dpkg(&self, args: &[&str]) {
            let mut dpkg = Command::new("dpkg");
            dpkg.arg("--root")
                .arg(&self.0)
                .args(["--log=/dev/null", "--force-script-chrootless,not-root,bad-path,depends"]);
            let output = dpkg.args(args).current_dir(&self.0).stdin(Stdio::null()).output().unwrap();
            assert!(output.status.success(), "{output:?}");
        }

        fn install(&self, package: &[u8]) {
            fs::write(self.0.join("package.deb"), package).unwrap();
            self.dpkg(&["--install", "package.deb"]);
        }

        fn config(&self) -> Option<String> {
            fs::read_to_string(self.0.join(CONFIG)).ok()
        }
    }

    impl Drop for Root {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    fn current_package() -> Vec<u8> {
        let files = crate::dist::files::all(Path::new("/bin/true"), &[], &[]).unwrap();
        package(&files, "2", "all", 0).unwrap()
    }

    /// Builds a package as releases up to 0.2.0 did.
    fn package_with_conffile(config: &str) -> Vec<u8> {
        let control = format!("Package: nomadctl\nArchitecture: all\n{}Description: old\n", common(&[], "1"));
        let control = [member("conffiles", &format!("/{CONFIG}\n")), member("control", &control)];
        archive(&control, &[member(CONFIG, config)], 0).unwrap()
    }

    #[test]
    #[ignore = "needs dpkg"]
    fn a_new_installation_listens_on_loopback_and_keeps_its_configuration_until_purged() {
        let root = Root::new("new");
        root.install(&current_package());
        root.dpkg(&["--remove", "nomadctl"]);
        assert!(root.config().unwrap().contains("\nbind_addr = \"127.0.0.1\"\n"));

        root.dpkg(&["--purge", "nomadctl"]);
        assert_eq!(root.config(), None);
    }

    #[test]
    #[ignore = "needs dpkg"]
    fn an_upgrade_leaves_the_configuration_alone_and_asks_nothing() {
        for config in [Some("as shipped"), Some("edited"), None] {
            let root = Root::new("upgrade");
            root.install(&package_with_conffile("as shipped"));
            match config {
                Some(text) => fs::write(root.0.join(CONFIG), text).unwrap(),
                None => fs::remove_file(root.0.join(CONFIG)).unwrap(),
            }

            for _ in 0..2 {
                root.install(&current_package());
                assert_eq!(root.config().as_deref(), config);
            }
        }
    }
}
