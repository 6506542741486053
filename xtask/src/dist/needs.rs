//! Libraries of the system that a program needs, by the versions of their symbols that it is linked to.
//!
//! Read from the program (`.gnu.version_r` of ELF), since they follow from the host that linked it. Limits: 64 bits, little
//! endian, as everything that is built here.

use anyhow::{Context, Result, ensure};

/// Type of the section that lists needed versions.
const VERSIONS: u32 = 0x6fff_fffe;
/// Marks a version that the program can do without.
const WEAK: usize = 2;

/// Returns the dependencies of a Debian package with this program; none for a script or a program linked to no library.
pub(super) fn packages(program: &[u8]) -> Result<Vec<String>> {
    let names = versions(program)?;
    let glibc = names.iter().filter_map(|name| glibc(name)).max();
    let glibc = glibc.map(|(major, minor)| format!("libc6 (>= {major}.{minor})"));
    let unwinds = names.iter().any(|name| name.starts_with("GCC_"));
    Ok(glibc.into_iter().chain(unwinds.then(|| "libgcc-s1".to_owned())).collect())
}

/// Names of the versions that a program needs, such as `GLIBC_2.36`.
fn versions(program: &[u8]) -> Result<Vec<&str>> {
    if !program.starts_with(b"\x7fELF") {
        return Ok(Vec::new());
    }
    ensure!(program.get(4..6) == Some(&[2, 1]), "it is not a program for 64 bits, little endian");
    let sections = sections(program)?;
    let Some(needed) = sections.iter().find(|section| section.kind == VERSIONS) else {
        return Ok(Vec::new());
    };
    let texts = sections.get(needed.link as usize).context("the names of versions are missing")?;
    let mut names = Vec::new();
    let mut library = needed.offset;
    for _ in 0..needed.info {
        let mut version = library + number::<4>(program, library + 8)?;
        for _ in 0..number::<2>(program, library + 2)? {
            if number::<2>(program, version + 4)? & WEAK == 0 {
                names.push(text(program, texts.offset + number::<4>(program, version + 8)?)?);
            }
            version += number::<4>(program, version + 12)?;
        }
        library += number::<4>(program, library + 12)?;
    }
    Ok(names)
}

/// Reads `GLIBC_2.36` or `GLIBC_2.2.5`; other names are not about versions of glibc.
fn glibc(name: &str) -> Option<(u32, u32)> {
    if name == "GLIBC_ABI_DT_RELR" {
        return Some((2, 36));
    }
    let (major, rest) = name.strip_prefix("GLIBC_")?.split_once('.')?;
    let minor = rest.split('.').next()?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}

struct Section {
    kind: u32,
    offset: usize,
    link: u32,
    info: u32,
}

fn sections(program: &[u8]) -> Result<Vec<Section>> {
    let (table, size, count) =
        (number::<8>(program, 40)?, number::<2>(program, 58)?, number::<2>(program, 60)?);
    let section = |at: usize| {
        let short = |at| Ok::<_, anyhow::Error>(u32::try_from(number::<4>(program, at)?)?);
        let offset = number::<8>(program, at + 24)?;
        Ok(Section { kind: short(at + 4)?, offset, link: short(at + 40)?, info: short(at + 44)? })
    };
    (0..count).map(|index| section(table + index * size)).collect()
}

/// Reads a number of so many bytes.
fn number<const BYTES: usize>(program: &[u8], at: usize) -> Result<usize> {
    let bytes = program.get(at..at + BYTES).context("the program ends too early")?;
    Ok(bytes.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte)))
}

/// Reads a text up to its zero byte.
fn text(program: &[u8], at: usize) -> Result<&str> {
    let rest = program.get(at..).context("a name lies behind the end")?;
    let end = rest.iter().position(|byte| *byte == 0).context("a name has no end")?;
    Ok(std::str::from_utf8(&rest[..end])?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_program_is_linked_to_is_found() {
        let own = std::fs::read(std::env::current_exe().unwrap()).unwrap();
        let newest = versions(&own).unwrap().into_iter().filter_map(glibc).max();
        // Rust asks for 2.17 at least.
        let (major, minor) = newest.expect("tests are linked to glibc");
        assert!(major == 2 && (17..100).contains(&minor), "{major}.{minor}");
        assert!(packages(&own).unwrap().contains(&format!("libc6 (>= {major}.{minor})")));
        assert_eq!(packages(b"#!/bin/sh\n").unwrap(), Vec::<String>::new());
        assert!(packages(&own[..200]).is_err());
    }

    #[test]
    fn versions_are_compared_as_numbers() {
        let read = ["GLIBC_2.2.5", "GLIBC_2.34", "GLIBC_PRIVATE", "GCC_3.0"].map(glibc);
        assert_eq!(read, [Some((2, 2)), Some((2, 34)), None, None]);
        assert!(glibc("GLIBC_2.9") < glibc("GLIBC_2.10"));
    }
}
