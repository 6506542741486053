//! `-autocomplete-install` and `-autocomplete-uninstall`.
//!
//! The script goes into a file of its own. fish finds it there; bash and zsh get one marked line in their startup file.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use frontend::{CommandError, CommandResult, Exit, Ui};

use super::shell::Shell;
use crate::Invocation;

/// Installs completion for the login shell and for every other one that the user has configured.
pub(super) fn install(invocation: &Invocation, ui: &Ui) -> CommandResult {
    let mut setups = Setup::all(invocation)?;
    setups.retain(|setup| setup.is_shell_used);
    if setups.is_empty() {
        return Err(CommandError::not_found("Error: found no configuration of bash, zsh or fish").hint(
            format!(
                "Set SHELL, or load the output of '{} completion' yourself, as PowerShell needs.",
                invocation.program
            ),
        ));
    }

    for setup in &setups {
        setup.write_script().map_err(|error| write_error(&setup.script, &error))?;
        if let Some(startup) = &setup.startup {
            setup.add_line(startup).map_err(|error| write_error(startup, &error))?;
        }
        ui.print(&format!(
            "Installed completion for {} in {}",
            setup.shell.name(),
            setup.entry_point().display()
        ));
    }
    ui.print("It takes effect in new shells.");
    Ok(Exit::OK)
}

/// Removes what [`install`] has added.
pub(super) fn uninstall(invocation: &Invocation, ui: &Ui) -> CommandResult {
    let mut was_installed = false;

    for setup in Setup::all(invocation)? {
        let mut has_changed = setup.has_own_script();
        if has_changed {
            files::remove(&setup.script).map_err(|error| write_error(&setup.script, &error))?;
        }
        if let Some(startup) = &setup.startup {
            has_changed |= setup.remove_line(startup).map_err(|error| write_error(startup, &error))?;
        }
        if has_changed {
            ui.print(&format!(
                "Removed completion for {} from {}",
                setup.shell.name(),
                setup.entry_point().display()
            ));
            was_installed = true;
        }
    }

    if !was_installed {
        ui.print("Completion is not installed");
    }
    Ok(Exit::OK)
}

/// The files of one shell.
struct Setup {
    shell: Shell,
    program: &'static str,
    script: PathBuf,
    /// The file that has to source the script.
    startup: Option<PathBuf>,
    is_shell_used: bool,
}

impl Setup {
    fn all(invocation: &Invocation) -> Result<Vec<Setup>, CommandError> {
        let setups: Option<Vec<_>> = [Shell::Bash, Shell::Zsh, Shell::Fish]
            .iter()
            .map(|&shell| Setup::new(shell, invocation))
            .collect();
        setups.ok_or_else(|| CommandError::because("HOME is not set"))
    }

    fn new(shell: Shell, invocation: &Invocation) -> Option<Setup> {
        let (env, program) = (&invocation.env, invocation.program);
        let home = env.home()?;
        let fish_dir = env.config_home()?.join("fish");

        let (dir, startup) = match shell {
            Shell::Bash => (env.config_dir()?, Some(Path::new(home).join(".bashrc"))),
            Shell::Zsh => {
                (env.config_dir()?, Some(Path::new(env.get("ZDOTDIR").unwrap_or(home)).join(".zshrc")))
            }
            Shell::Fish => (fish_dir.clone(), None),
            // Only it knows where its profile is.
            Shell::Powershell => return None,
        };
        let script = dir.join(format!("completions/{program}.{}", shell.name()));

        let is_login_shell = env.get("SHELL").is_some_and(|path| Path::new(path).ends_with(shell.name()));
        let is_shell_used = is_login_shell || startup.as_ref().unwrap_or(&fish_dir).exists();
        Some(Setup { shell, program, script, startup, is_shell_used })
    }

    fn entry_point(&self) -> &Path {
        self.startup.as_ref().unwrap_or(&self.script)
    }

    fn has_own_script(&self) -> bool {
        fs::read_to_string(&self.script)
            .is_ok_and(|text| text.contains(&format!("__complete {}", self.shell.name())))
    }

    fn write_script(&self) -> io::Result<()> {
        if self.script.exists() && !self.has_own_script() {
            return Err(io::Error::new(
                ErrorKind::AlreadyExists,
                "it holds another completion; remove that first",
            ));
        }
        fs::create_dir_all(self.script.with_file_name(""))?;
        files::write_atomic(&self.script, self.shell.script(self.program), 0o644)
    }

    fn marker(&self) -> String {
        format!("# added by {} -autocomplete-install", self.program)
    }

    fn add_line(&self, startup: &Path) -> io::Result<()> {
        let script = self.script.to_string_lossy();
        let script = shlex::try_quote(&script).map_err(io::Error::other)?;
        let line = format!("[ ! -f {script} ] || . {script} {}", self.marker());

        let content = read_or_empty(startup)?;
        if String::from_utf8_lossy(&content).lines().any(|present| present.trim() == line) {
            return Ok(());
        }
        let separator = if content.is_empty() || content.ends_with(b"\n") { "" } else { "\n" };
        File::options()
            .append(true)
            .create(true)
            .open(startup)?
            .write_all(format!("{separator}{line}\n").as_bytes())
    }

    /// Removes the marked line, and tells whether there was one. The file keeps its owner, its mode and symbolic links to it.
    fn remove_line(&self, startup: &Path) -> io::Result<bool> {
        let (content, marker) = (read_or_empty(startup)?, self.marker());
        let lines = content.split_inclusive(|&byte| byte == b'\n');
        let kept: Vec<u8> = lines
            .filter(|line| !line.trim_ascii_end().ends_with(marker.as_bytes()))
            .flatten()
            .copied()
            .collect();
        if kept == content {
            return Ok(false);
        }

        let metadata = startup.metadata()?;
        let replacement = files::AtomicFile::create(&startup.canonicalize()?, 0o600)?;
        replacement.as_file().write_all(&kept)?;
        replacement.as_file().set_permissions(metadata.permissions())?;
        os::fs::copy_owner_to_open(&metadata, replacement.as_file())?;
        replacement.commit()?;
        Ok(true)
    }
}

fn read_or_empty(path: &Path) -> io::Result<Vec<u8>> {
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        result => result,
    }
}

fn write_error(path: &Path, error: &io::Error) -> CommandError {
    CommandError::io(format!("Error changing {}: {error}", path.display()))
}
