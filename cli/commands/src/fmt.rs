//! `fmt`.
//!
//! Limits: files of at most 1 MiB, 10,000 of them, 32 levels of directories. Names that start with a dot are left
//! alone in directories.

use std::path::{Path, PathBuf};

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use hcl2::diagnostic::RenderStyle;
use hcl2::format::format_text;
use hcl2::limits::Limits;
use hcl2::source::{Format, Source};
use serde_json::{Value, json};

/// Largest file that is laid out, in bytes.
const MAX_FILE: u64 = 1 << 20;
/// Most files in one run.
const MAX_FILES: usize = 10_000;
/// Deepest directory.
const MAX_DEPTH: usize = 32;

/// Rewrite HCL files in the canonical layout
///
/// Formats job files and configuration files: indentation, spacing, and the alignment of equals signs and comments. In
/// a directory, the files ending in .nomad and .hcl are formatted; the default is the current directory. The names of
/// changed files are printed. A single dash reads stdin and prints the result.
#[derive(clap::Args, Debug)]
pub(super) struct FmtArgs {
    /// Exit with 1 if a file is not formatted; write nothing
    #[arg(long)]
    check: bool,

    /// Print the names of files that are not formatted
    #[arg(long, default_value = "true", value_name = "bool", action = clap::ArgAction::Set)]
    list: bool,

    /// Overwrite the files with the formatted text
    #[arg(long, default_value = "true", value_name = "bool", action = clap::ArgAction::Set)]
    write: bool,

    /// Also format the files in subdirectories
    #[arg(long)]
    recursive: bool,

    /// Files and directories; - reads stdin
    #[arg(value_name = "path")]
    paths: Vec<String>,
}

impl FmtArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let colour = context.colour(&GlobalArgs::default());
        let style = if colour { RenderStyle::Coloured } else { RenderStyle::Plain };
        let mut run = Run { args: self, context, style, changed: false, failed: false, results: Vec::new() };
        if self.paths == ["-"] {
            run.stdin();
        } else {
            let here = [".".to_owned()];
            let paths = if self.paths.is_empty() { &here[..] } else { &self.paths };
            for path in self.files(paths, &mut run) {
                run.file(&path);
            }
        }

        context.ui.document(&run.results.into());
        let has_failed = run.failed || (self.check && run.changed);
        Ok(if has_failed { Exit::FAILED } else { Exit::OK })
    }

    /// Returns the files to lay out, those of directories by name.
    fn files(&self, paths: &[String], run: &mut Run<'_>) -> Vec<PathBuf> {
        let mut found = Vec::new();
        for path in paths {
            let path = Path::new(path);
            let listed = match std::fs::metadata(path) {
                Ok(what) if what.is_dir() => self.list_below(path, 0, &mut found),
                Ok(_) if is_hcl(path) => add(path.to_owned(), &mut found),
                Ok(_) => {
                    Err(format!("{}: only files ending in .nomad and .hcl are laid out", path.display()))
                }
                Err(error) => Err(format!("{}: {error}", path.display())),
            };
            if let Err(text) = listed {
                run.fail(&CommandError::io(text));
            }
        }
        found
    }

    fn list_below(&self, directory: &Path, depth: usize, found: &mut Vec<PathBuf>) -> Result<(), String> {
        let failed = |error: std::io::Error| format!("{}: {error}", directory.display());
        if depth > MAX_DEPTH {
            return Err(format!("{} lies more than {MAX_DEPTH} levels deep", directory.display()));
        }
        let mut names = Vec::new();
        for entry in std::fs::read_dir(directory).map_err(failed)? {
            names.push(entry.map_err(failed)?.file_name());
        }
        names.sort_by(Ord::cmp);
        for name in names.iter().filter(|name| !name.to_string_lossy().starts_with('.')) {
            let path = if directory == Path::new(".") { PathBuf::from(name) } else { directory.join(name) };
            if path.is_dir() {
                if self.recursive && !path.is_symlink() {
                    self.list_below(&path, depth + 1, found)?;
                }
            } else if is_hcl(&path) {
                add(path, found)?;
            }
        }
        Ok(())
    }
}

fn add(path: PathBuf, found: &mut Vec<PathBuf>) -> Result<(), String> {
    if found.len() == MAX_FILES {
        return Err(format!("more than {MAX_FILES} files: name fewer directories"));
    }
    found.push(path);
    Ok(())
}

fn is_hcl(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending == "nomad" || ending == "hcl")
}

/// The state and findings of one run.
struct Run<'a> {
    args: &'a FmtArgs,
    context: &'a Context<'a>,
    style: RenderStyle,
    changed: bool,
    failed: bool,
    /// An object for each file that could be parsed.
    results: Vec<Value>,
}

impl Run<'_> {
    fn fail(&mut self, error: &CommandError) {
        self.failed = true;
        self.context.ui.error(error);
    }

    /// Prints the formatted text of the latest file, or adds it to that file's object.
    fn print_text(&mut self, text: String) {
        match self.results.last_mut() {
            Some(result) if self.context.ui.is_json() => result["Text"] = text.into(),
            _ => self.context.ui.raw_out(text.as_bytes()),
        }
    }

    fn stdin(&mut self) {
        let read = self.context.ui.read_input(MAX_FILE).map_err(|error| error.to_string());
        match read.and_then(decoded) {
            Ok(text) => {
                if let Some(laid_out) = self.laid_out("<stdin>", &text) {
                    self.print_text(laid_out);
                }
            }
            Err(reason) => self.fail(&CommandError::io(format!("Error reading stdin: {reason}"))),
        }
    }

    fn file(&mut self, path: &Path) {
        let name = path.display().to_string();
        let text = match read_file(path) {
            Ok(text) => text,
            Err(reason) => return self.fail(&CommandError::io(format!("Error reading {name}: {reason}"))),
        };
        let Some(laid_out) = self.laid_out(&name, &text) else { return };
        let writes = self.args.write && !self.args.check;
        if laid_out != text {
            if self.args.list {
                self.context.ui.print(&name);
            }
            if writes && let Err(error) = std::fs::write(path, &laid_out) {
                self.fail(&CommandError::io(format!("Error writing {name}: {error}")));
            }
        }
        if !self.args.list && !writes {
            self.print_text(laid_out);
        }
    }

    /// Returns the text laid out, and remembers whether it was so already.
    fn laid_out(&mut self, name: &str, text: &str) -> Option<String> {
        let source = Source { file_name: name.to_owned(), text: text.to_owned(), format: Format::Hcl };
        match format_text(source, Limits::default()) {
            Ok(laid_out) => {
                self.changed |= laid_out != text;
                self.results.push(json!({ "File": name, "Changed": laid_out != text }));
                Some(laid_out)
            }
            Err(found) => {
                self.fail(&CommandError::invalid(format!("{}\n", found.to_rich_text(self.style))));
                None
            }
        }
    }
}

fn read_file(path: &Path) -> Result<String, String> {
    let size = std::fs::metadata(path).map_err(|error| error.to_string())?.len();
    if size > MAX_FILE {
        return Err(format!("it has {size} bytes; at most {MAX_FILE} are laid out"));
    }
    std::fs::read(path).map_err(|error| error.to_string()).and_then(decoded)
}

fn decoded(bytes: Vec<u8>) -> Result<String, String> {
    hcl1::decode(bytes).map_err(|error| error.to_string())
}
