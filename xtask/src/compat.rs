//! Says of every endpoint, command, flag and setting of Nomad whether it is here, or why not.
//!
//! The names stand in `testdata/compat`, one a line; what is refused stands in `refused.txt` there with its reason. A name
//! that is neither is an error: nothing may be missing by accident.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};

use crate::run::root;

/// Snapshot of the route table, which a test of `http_api` keeps true.
const ROUTES: &str = "net/http_api/tests/http_api/routes/routes.txt";

/// The level of support for one of Nomad's names.
enum SupportStatus {
    Here,
    /// It is accepted and changes nothing, and the program says why.
    NoEffect,
    Refused,
    Missing,
}

/// Prints a line for each kind of names, and those that are missing.
pub(crate) fn compat(binary: Option<&str>) -> Result<()> {
    let binary = binary.map_or_else(|| root().join("target/release/nomadctl"), PathBuf::from);
    let refused = refused()?;
    let mut missing = Vec::new();
    for (kind, look) in [
        ("routes", &routes()? as &dyn Fn(&str) -> Result<SupportStatus>),
        ("commands", &|name| command(&binary, name)),
        ("flags", &flags(&binary)?),
        ("config", &|line| setting(&binary, line)),
    ] {
        let mut counts = [0; 4];
        for name in names(&format!("{kind}.txt"))? {
            let found = match refused.get(&format!("{kind} {name}")) {
                Some(_) => SupportStatus::Refused,
                None => look(&name)?,
            };
            if matches!(found, SupportStatus::Missing) {
                missing.push(format!("{kind} {name}"));
            }
            counts[found as usize] += 1;
        }
        let [here, no_effect, refused, lacking] = counts;
        println!(
            "{kind:<9} {here:>4} here {no_effect:>4} without effect {refused:>4} refused {lacking:>4} missing"
        );
    }
    for (name, reason) in &refused {
        println!("refused: {name}: {reason}");
    }
    if !missing.is_empty() {
        bail!("neither here nor refused with a reason:\n  {}", missing.join("\n  "));
    }
    Ok(())
}

fn read(name: &str) -> Result<String> {
    let path = root().join("testdata/compat").join(name);
    std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))
}

fn names(file: &str) -> Result<Vec<String>> {
    Ok(read(file)?.lines().filter(|line| !line.is_empty()).map(str::to_owned).collect())
}

/// Reads the refused items with their reasons, from lines such as `commands setup consul: …`.
fn refused() -> Result<BTreeMap<String, String>> {
    let line = |line: &str| {
        let (name, reason) = line.split_once(": ").with_context(|| format!("no reason: {line}"))?;
        Ok((name.to_owned(), reason.to_owned()))
    };
    read("refused.txt")?.lines().filter(|line| !line.is_empty()).map(line).collect()
}

/// Finds a route by its method and the shape of its path.
fn routes() -> Result<impl Fn(&str) -> Result<SupportStatus>> {
    let table = std::fs::read_to_string(root().join(ROUTES)).context("cannot read the route table")?;
    let row = |line: &str| {
        let mut words = line.split_whitespace();
        Some((words.next()?.to_owned(), shape(words.next()?)))
    };
    let mut rows: Vec<(String, String)> = table.lines().filter_map(row).collect();
    // Answered before the table is looked at.
    rows.push(("Get".to_owned(), shape("/")));
    Ok(move |name: &str| {
        let (method, path) = name.split_once(' ').with_context(|| format!("no method: {name}"))?;
        let path = shape(path);
        let takes = |known: &str| match known {
            "Any" => true,
            "GetOrWrite" => ["GET", "PUT", "POST", "ANY"].contains(&method),
            "Write" => ["PUT", "POST", "ANY"].contains(&method),
            one => one.eq_ignore_ascii_case(method) || method == "ANY",
        };
        let here = rows.iter().any(|(known, shape)| covers(shape, &path) && takes(known));
        Ok(if here { SupportStatus::Here } else { SupportStatus::Missing })
    })
}

/// Whether a route takes a path: a parameter of the route takes any segment.
fn covers(route: &str, path: &str) -> bool {
    let (mut route, mut path) = (route.split('/'), path.split('/'));
    loop {
        match (route.next(), path.next()) {
            (None, None) => return true,
            (Some(known), Some(segment)) if known == "*" || known == segment => {}
            _ => return false,
        }
    }
}

/// A path whose parameters have no names.
fn shape(path: &str) -> String {
    let segment =
        |segment: &str| if segment.starts_with([':', '*']) { "*".to_owned() } else { segment.to_owned() };
    path.split('/').map(segment).collect::<Vec<_>>().join("/")
}

fn command(binary: &Path, name: &str) -> Result<SupportStatus> {
    let mut help = Command::new(binary);
    help.args(name.split(' ')).arg("-help");
    let output = help.output().with_context(|| format!("cannot run {}", binary.display()))?;
    Ok(if output.status.success() { SupportStatus::Here } else { SupportStatus::Missing })
}

/// Finds a flag in the help of `agent`.
fn flags(binary: &Path) -> Result<impl Fn(&str) -> Result<SupportStatus>> {
    let output = Command::new(binary).args(["agent", "-help"]).output();
    let output = output.with_context(|| format!("cannot run {}", binary.display()))?;
    let help = String::from_utf8_lossy(&output.stdout).into_owned();
    Ok(move |flag: &str| {
        let mut words = help.split(|c: char| c.is_whitespace() || c == '=' || c == ',');
        Ok(if words.any(|word| word == flag) { SupportStatus::Here } else { SupportStatus::Missing })
    })
}

/// An agent that starts, so that all that is said of a setting is about itself.
const BASE: &str = r#"
data_dir = "/var/lib/nomadctl"
server {
  enabled          = true
  bootstrap_expect = 1
}
client { enabled = true }
"#;

/// Has the program check a file with one setting.
fn setting(binary: &Path, line: &str) -> Result<SupportStatus> {
    let (key, value) = line.split_once(" = ").with_context(|| format!("no value: {line}"))?;
    let parts: Vec<&str> = key.split('.').collect();
    let (last, blocks) = parts.split_last().context("an empty key")?;
    let mut text = String::new();
    for block in blocks {
        write!(text, "{block} {{ ")?;
    }
    write!(text, "{last} = {value}{}", " }".repeat(blocks.len()))?;
    let folder = std::env::temp_dir().join(format!("nomadctl-compat-{}", std::process::id()));
    std::fs::create_dir_all(&folder)?;
    let (base, file) = (folder.join("base.hcl"), folder.join("setting.hcl"));
    std::fs::write(&base, BASE)?;
    std::fs::write(&file, text)?;
    let output = Command::new(binary).args(["config", "validate"]).args([&base, &file]).output();
    std::fs::remove_dir_all(&folder)?;
    let said = String::from_utf8_lossy(&output.context("cannot check a setting")?.stderr).into_owned();
    Ok(match said {
        said if said.contains("unknown key") => SupportStatus::Missing,
        said if said.contains("is not supported") => SupportStatus::Refused,
        said if said.contains("has no effect") => SupportStatus::NoEffect,
        _ => SupportStatus::Here,
    })
}
