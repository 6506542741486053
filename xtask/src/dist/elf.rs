//! Checks of the linked program: hardening, symbol names and the versions of glibc that it needs.
//!
//! Limits: 64-bit, little-endian programs.

use anyhow::{Context, Result, ensure};
use object::read::elf::{Dyn as _, ElfFile64, FileHeader as _, ProgramHeader as _};
use object::{LittleEndian, Object as _, elf};

use super::target::GLIBC;

type Elf<'a> = ElfFile64<'a, LittleEndian>;

/// Fails unless the program is fit to be released.
pub(super) fn check(program: &[u8]) -> Result<()> {
    let program = Elf::parse(program).context("not a valid ELF file")?;

    ensure!(program.elf_header().e_type(LittleEndian) == elf::ET_DYN, "not position-independent");
    ensure!(has_relro(&program) && binds_now(&program)?, "no full RELRO");
    ensure!(program.symbol_table().is_some(), "no symbol names for backtraces");

    for version in needed_versions(&program)? {
        ensure!(is_in_oldest_glibc(version), "needs {version}, which glibc {GLIBC} does not have");
    }
    Ok(())
}

/// Fails if the program needs a dynamic loader. Zig links static programs at a fixed address.
pub(super) fn check_static(program: &[u8]) -> Result<()> {
    let program = Elf::parse(program).context("not a valid ELF file")?;
    let mut segments = program.elf_program_headers().iter();
    ensure!(segments.all(|segment| segment.p_type(LittleEndian) != elf::PT_INTERP), "not statically linked");
    Ok(())
}

fn has_relro(program: &Elf<'_>) -> bool {
    program.elf_program_headers().iter().any(|segment| segment.p_type(LittleEndian) == elf::PT_GNU_RELRO)
}

fn binds_now(program: &Elf<'_>) -> Result<bool> {
    let dynamic = program.elf_section_table().dynamic(LittleEndian, program.data())?;
    let (entries, _) = dynamic.context("not dynamically linked")?;

    // Linkers write the flag or the older tag, and the loader honours both.
    Ok(entries.iter().any(|entry| match entry.d_tag(LittleEndian) {
        elf::DT_FLAGS => entry.d_val(LittleEndian) & elf::DF_BIND_NOW.0 != 0,
        tag => tag == elf::DT_BIND_NOW,
    }))
}

/// Returns the symbol versions that the program asks of its libraries, such as `GLIBC_2.17`.
fn needed_versions<'a>(program: &Elf<'a>) -> Result<Vec<&'a str>> {
    let sections = program.elf_section_table();
    let Some((libraries, strings)) = sections.gnu_verneed(LittleEndian, program.data())? else {
        return Ok(Vec::new());
    };
    let strings = sections.strings(LittleEndian, program.data(), strings)?;

    let mut names = Vec::new();
    for library in libraries {
        let (_, versions) = library?;
        for version in versions {
            names.push(str::from_utf8(version?.name(LittleEndian, strings)?)?);
        }
    }
    Ok(names)
}

fn is_in_oldest_glibc(symbol_version: &str) -> bool {
    let parse =
        |version: &str| version.split('.').map(|part| part.parse().ok()).collect::<Option<Vec<u32>>>();
    let version = symbol_version.strip_prefix("GLIBC_").and_then(parse);
    version.is_some() && version <= parse(GLIBC)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::process::Command;

    use super::*;

    /// Links a hardened program that needs only an old function of glibc, with more flags, and checks it.
    fn problem_with(flags: &[&str]) -> Option<String> {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("main.c"), "void _exit(int); void _start(void) { _exit(0); }").unwrap();

        let mut cc = Command::new("cc");
        cc.args(["main.c", "-nostartfiles", "-fPIE", "-pie", "-Wl,-z,relro,-z,now"]).args(flags);
        assert!(cc.current_dir(&folder).status().unwrap().success());

        check(&fs::read(folder.path().join("a.out")).unwrap()).err().map(|error| error.to_string())
    }

    #[test]
    fn only_a_hardened_program_with_symbols_passes() {
        assert_eq!(problem_with(&[]), None);
        assert_eq!(problem_with(&["-no-pie"]).unwrap(), "not position-independent");
        assert_eq!(problem_with(&["-Wl,-z,lazy"]).unwrap(), "no full RELRO");
        assert_eq!(problem_with(&["-Wl,-z,norelro"]).unwrap(), "no full RELRO");
        assert_eq!(problem_with(&["-s"]).unwrap(), "no symbol names for backtraces");
    }

    #[test]
    fn a_program_that_needs_more_than_the_oldest_glibc_is_refused() {
        let problem = problem_with(&["-D_exit=_Unwind_Resume", "-lgcc_s"]);
        assert_eq!(problem.unwrap(), "needs GCC_3.0, which glibc 2.28 does not have");
    }

    #[test]
    fn versions_are_compared_as_numbers() {
        assert_eq!(["GLIBC_2.2.5", "GLIBC_2.9", "GLIBC_2.28"].map(is_in_oldest_glibc), [true; 3]);
        assert_eq!(["GLIBC_2.29", "GLIBC_2.100", "GLIBC_ABI_DT_RELR"].map(is_in_oldest_glibc), [false; 3]);
    }
}
