//! Release packages: a tarball and two Debian packages, the same bytes for the same commit and Rust toolchain.
//!
//! The tarball and the package of the program hold it with a systemd unit, an example configuration, licence notices, man pages
//! and completions for three shells. The last two come from the program itself, so that they never say something else.
//! The second package has nothing but the command name `nomad`, see [`nomad`].
//! Programs for other systems get a plain archive, and the static one also an [`image`].

mod archive;
mod debian;
mod elf;
mod files;
mod help;
mod image;
mod licences;
mod man;
mod nomad;
mod notes;
mod output;
mod scripts;
mod target;
mod toolchain;

use std::fs;
use std::path::{Path, PathBuf, absolute};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};

use self::files::Packed;
use self::target::Target;
use self::toolchain::Toolchain;
use crate::run::root;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Runs `dist` or one of its subcommands.
pub(crate) fn dist(args: &[&str]) -> Result<()> {
    match *args {
        ["archive", triple, binary] => {
            let notices = files::notices(licences::notices(triple)?, &[toolchain::rust_licence()?])?;
            write_archive(triple, Path::new(binary), &notices, VERSION)
        }
        ["notes", tag] => {
            println!("{}", notes::notes(&fs::read_to_string(root().join("CHANGELOG.md"))?, VERSION, tag)?);
            Ok(())
        }
        ["test"] => output::test(),
        _ => pack_for_linux(&Options::parse(args)?),
    }
}

/// Builds the program unless it is given, checks it and packs it.
fn pack_for_linux(&Options { target, profile, binary }: &Options) -> Result<()> {
    // Whatever may be missing is looked for before the long build.
    let time = commit_time()?;
    target.ensure_runnable()?;
    let toolchain = Toolchain::prepare(target)?;
    let notices = files::notices(licences::notices(&target.triple())?, &toolchain.licence_files()?)?;

    let path = binary.map_or_else(|| toolchain.build(profile), |path| Ok(absolute(path)?))?;
    let program = Program { path, target };
    let unfit = || format!("cannot ship {}", program.path.display());
    let bytes = fs::read(&program.path).with_context(unfit)?;

    if target.is_static {
        elf::check_static(&bytes).with_context(unfit)?;
        let (version, arch) = (version(&program)?, target.debian_arch);
        write_archive(&target.triple(), &program.path, &notices, &version)?;
        let image =
            image::image(files::essential(&program.path, "nomadctl", &notices)?, &version, arch, time)?;
        return output::write(&format!("nomadctl-{version}-image-{arch}.tar.gz"), &image);
    }

    match elf::check(&bytes) {
        Err(error) if binary.is_some() => eprintln!("warning: the program is not fit for a release: {error}"),
        checked => checked.with_context(unfit)?,
    }
    packages(&program, &notices, time)?.iter().try_for_each(|(name, bytes)| output::write(name, bytes))
}

/// Packs a program with nothing but its README and licences.
fn write_archive(triple: &str, binary: &Path, notices: &[Packed], version: &str) -> Result<()> {
    let name = if triple.contains("windows") { "nomadctl.exe" } else { "nomadctl" };
    let files = files::flattened(files::essential(binary, name, notices)?);
    let archive = archive::tar_gz(&files, &format!("nomadctl-{version}/"), commit_time()?)?;
    output::write(&format!("nomadctl-{version}-{triple}.tar.gz"), &archive)
}

/// Returns the Debian package for this host without its licence notices, around `binary` or else the program as it ships.
pub(crate) fn debian_package(binary: Option<PathBuf>) -> Result<Vec<u8>> {
    let target = Target::host()?;
    let path = binary.map_or_else(|| Toolchain::prepare(target)?.build("release"), Ok)?;
    let program = Program { path, target };
    let files = files::all(&program.path, &help::pages(&program)?, &[])?;
    debian::package(&files, &version(&program)?, target.debian_arch, commit_time()?)
}

#[derive(Debug)]
struct Options<'a> {
    target: Target,
    profile: &'a str,
    binary: Option<&'a str>,
}

impl<'a> Options<'a> {
    fn parse(args: &[&'a str]) -> Result<Self> {
        let (mut triple, mut binary) = (None, None);
        let mut profile = "release";

        for option in args.chunks(2) {
            match *option {
                ["--target", value] => triple = Some(value),
                ["--profile", value] => profile = value,
                ["--binary", value] => binary = Some(value),
                _ => bail!("usage: cargo xtask dist [--target TRIPLE] [--profile NAME] [--binary PATH]"),
            }
        }
        Ok(Self { target: triple.map_or_else(Target::host, Target::parse)?, profile, binary })
    }
}

/// The built program.
struct Program {
    path: PathBuf,
    target: Target,
}

impl Program {
    /// Runs it and returns what it prints.
    fn run(&self, args: &[&str]) -> Result<String> {
        stdout(self.target.command(&self.path).args(args))
    }
}

/// Returns the output of a command that must succeed.
fn stdout(command: &mut Command) -> Result<String> {
    let output = command.output().with_context(|| format!("cannot run {:?}", command.get_program()))?;
    ensure!(output.status.success(), "{command:?} failed: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}

/// The tarball and the Debian packages of a program, with their names.
fn packages(program: &Program, notices: &[Packed], time: u64) -> Result<[(String, Vec<u8>); 3]> {
    let version = version(program)?;
    let pages = help::pages(program)?;
    let generated = [notices.to_vec(), files::completions(program, "nomadctl")?].concat();
    let files = files::all(&program.path, &pages, &generated)?;
    let nomad_files = nomad::files(&pages, files::completions(program, "nomad")?);

    let Target { arch, debian_arch, .. } = program.target;
    let inside = format!("nomadctl-{version}/");
    Ok([
        (format!("nomadctl-{version}-linux-{arch}.tar.gz"), archive::tar_gz(&files, &inside, time)?),
        (
            format!("nomadctl_{version}_{debian_arch}.deb"),
            debian::package(&files, &version, debian_arch, time)?,
        ),
        (
            format!("{}_{version}_all.deb", nomad::PACKAGE),
            debian::nomad_package(&nomad_files, &version, &nomad::version(program)?, time)?,
        ),
    ])
}

/// The version that the program says, such as `0.1.0-dev`.
fn version(program: &Program) -> Result<String> {
    let text = program.run(&["version"])?;
    let word = text.split_whitespace().last().context("the program says no version")?;
    Ok(word.trim_start_matches('v').to_owned())
}

/// Seconds since the epoch that every file gets: `SOURCE_DATE_EPOCH`, or the time of the last commit.
fn commit_time() -> Result<u64> {
    if let Some(time) = std::env::var_os("SOURCE_DATE_EPOCH") {
        return time.to_string_lossy().parse().context("SOURCE_DATE_EPOCH is not a valid number");
    }

    let time = stdout(Command::new("git").args(["log", "-1", "--format=%ct"]).current_dir(root()));
    Ok(time.context("the time of the last commit is not known: set SOURCE_DATE_EPOCH")?.trim().parse()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A program that has one command.
    const PROGRAM: &str = r#"#!/bin/sh
case "$*" in
version) echo "nomadctl v1.2.3" ;;
"version -nomad") echo "Nomad v2.0.5" ;;
-help) printf 'Usage: nomadctl <command>\n\nOther commands:\n    fmt    Lay files out\n' ;;
"fmt -help") printf "Usage: nomadctl fmt [options]\n\n  Lay files out\n\nFmt Options:\n  -check\n    Don't write\n" ;;
completion*) echo "nomadctl in $2" ;;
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
    fn options_choose_a_supported_target_and_a_profile() {
        let parse = |args| Options::parse(args).map(|options| (options.target.arch, options.profile));

        assert_eq!(parse(&[]).unwrap(), (std::env::consts::ARCH, "release"));
        assert_eq!(
            parse(&["--profile", "dev", "--target", "aarch64-unknown-linux-gnu"]).unwrap(),
            ("aarch64", "dev")
        );
        assert!(parse(&["--target", "aarch64-unknown-linux-musl"]).is_err());
        assert!(parse(&["--profile"]).is_err());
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
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("script"), PROGRAM).unwrap();
        // A file written by this process is "busy" while another test's child holds the descriptor.
        stdout(Command::new("install").args(["script", "nomadctl"]).current_dir(&folder)).unwrap();
        let program = Program { path: folder.path().join("nomadctl"), target: Target::host().unwrap() };
        let notices = files::notices("notices".to_owned(), &[]).unwrap();

        let [tarball, package, nomad] = packages(&program, &notices, 1_000).unwrap();
        let again = [tarball.clone(), package.clone(), nomad.clone()];
        assert_eq!(packages(&program, &notices, 1_000).unwrap(), again, "the same bytes");

        let arch = std::env::consts::ARCH;
        assert_eq!(tarball.0, format!("nomadctl-1.2.3-linux-{arch}.tar.gz"));
        assert!(package.0.starts_with("nomadctl_1.2.3_") && package.1.len() > tarball.1.len() / 2);
        let file = |path: &str| read(&tarball.1, &format!("nomadctl-1.2.3/{path}")).unwrap();
        assert_eq!(file("usr/bin/nomadctl"), PROGRAM);
        assert_eq!(file("usr/share/doc/nomadctl/third-party/crates.txt"), "notices");
        assert!(file("etc/nomadctl.d/nomadctl.hcl").contains("\nbind_addr = \"127.0.0.1\"\n"));
        assert!(
            file("usr/lib/systemd/system/nomadctl.service").contains("\nExecStart=/usr/bin/nomadctl agent ")
        );
        assert!(file("usr/share/man/man1/nomadctl-fmt.1").contains("\nnomadctl\\-fmt \\- Lay files out\n"));
        assert_eq!(file("usr/share/bash-completion/completions/nomadctl"), "nomadctl in bash\n");
        assert_eq!(file("usr/share/fish/vendor_completions.d/nomadctl.fish"), "nomadctl in fish\n");
        assert_eq!(files::completions(&program, "nomad").unwrap()[1].bytes, b"nomad in zsh\n");
    }
}
