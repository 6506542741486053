//! A Debian package (deb(5)): an `ar` archive of three members.

use anyhow::Result;

use super::archive::tar_gz;
use super::files::Packed;
use super::{needs, nomad, scripts};

/// Debian's word for an architecture.
pub(super) fn arch(arch: &str) -> &str {
    match arch {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}

/// Builds the package of the program.
pub(super) fn package(files: &[Packed], version: &str, machine: &str, time: u64) -> Result<Vec<u8>> {
    let program = files.iter().find(|file| file.path == "usr/bin/nomadctl");
    let needs = program.map(|program| needs::packages(&program.bytes)).transpose()?.unwrap_or_default();
    let depends = if needs.is_empty() { String::new() } else { format!("Depends: {}\n", needs.join(", ")) };
    let control = format!(
        "Package: nomadctl\nArchitecture: {}\n{}{depends}Recommends: nftables\n\
         Description: workload orchestrator\n One program that is command line, development cluster, server and client, and speaks\n \
         the job language and the HTTP API of HashiCorp Nomad.\n",
        arch(machine),
        common(files, version),
    );
    let script = |path: &str, text: &str| Packed { mode: 0o755, ..member(path, text) };
    let control = [
        member("conffiles", "/etc/nomadctl.d/nomadctl.hcl\n"),
        member("control", &control),
        script("postinst", scripts::INSTALLED),
        script("postrm", scripts::REMOVED),
        script("prerm", scripts::REMOVING),
    ];
    archive(&control, files, time)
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
    use super::*;

    #[test]
    fn the_same_files_make_the_same_package() {
        let files = || vec![Packed { path: "usr/bin/x".to_owned(), mode: 0o755, bytes: vec![7; 3] }];
        let made = package(&files(), "0.1.0-dev", "x86_64", 1_000).unwrap();
        assert_eq!(made, package(&files(), "0.1.0-dev", "x86_64", 1_000).unwrap());
        assert!(made.starts_with(b"!<arch>\ndebian-binary   1000 "));
    }

    #[test]
    fn the_package_recommends_what_bridge_networks_need() {
        // The signature, two headers and the format's version come before the control archive.
        let control = &package(&[], "1", "x86_64", 0).unwrap()[8 + 2 * 60 + 4..];
        let text = std::io::read_to_string(flate2::read::GzDecoder::new(control)).unwrap();
        assert!(text.contains("\nRecommends: nftables\n"), "{text}");
    }
}
