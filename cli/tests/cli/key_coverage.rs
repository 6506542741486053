//! Key coverage: every key of the job language and of the main drivers has a scenario or test that observes its effect.
//!
//! `testdata/compare/README.md` describes the claims. Limits: scenarios may assemble their jobs in the shell, so a claimed key
//! and its blocks are looked for in the text, without regard to nesting.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use driver::config::{Field, Kind};
use model::BlockSchema;

const DRIVERS: [&str; 3] = ["docker", "exec", "raw_exec"];

/// Blocks that count as one key: the mesh refuses the first three as a whole, and `mounts` is another spelling of `mount`.
const OPAQUE_BLOCKS: [&str; 4] = ["proxy.transparent_proxy", "gateway.mesh", "tls.sds", "docker.mounts"];

/// A statement that some keys are covered.
struct Claim {
    file: PathBuf,
    keys: Vec<String>,
    evidence: Evidence,
}

enum Evidence {
    /// The sections of a scenario.
    Scenario(String),
    Test {
        file: PathBuf,
        name: String,
    },
    Unobservable,
}

#[test]
fn every_key_is_covered_and_every_covered_key_exists() {
    let mut known = BTreeSet::new();
    add_job_keys("job", BlockSchema::job(), &mut known);
    for name in DRIVERS {
        let row = client::DRIVERS.iter().find(|row| row.keys.driver == name).unwrap();
        add_driver_keys(name, row.keys.task, &mut known);
    }

    let covered: BTreeSet<_> = claims().into_iter().flat_map(|claim| claim.keys).collect();
    let uncovered: Vec<_> = known.difference(&covered).collect();
    let stale: Vec<_> = covered.difference(&known).collect();
    assert!(known == covered, "see testdata/compare/README.md\nuncovered: {uncovered:?}\nstale: {stale:?}");
}

#[test]
fn scenarios_set_their_keys_and_named_tests_exist() {
    let mut problems = Vec::new();
    for claim in claims() {
        let place = claim.file.display();
        match &claim.evidence {
            Evidence::Scenario(text) => {
                let unset = claim.keys.iter().filter(|key| !sets_key(text, key));
                problems.extend(unset.map(|key| format!("{place}: {key} is not set")));
            }
            Evidence::Test { file, name } => {
                let source = fs::read_to_string(root().join(file)).unwrap_or_default();
                if !source.contains(&format!("fn {name}(")) {
                    problems.push(format!("{place}: {} has no test {name}", file.display()));
                }
            }
            Evidence::Unobservable => {}
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn mentioning_a_key_does_not_set_it() {
    assert!(sets_key("restart { delay = 1 }", "restart.delay"));
    assert!(sets_key("task \"t\" {\n env {\n", "task.env"));
    assert!(sets_key(r"printf 'restart {\ndelay = 1'", "restart.delay"));
    assert!(!sets_key("restart { max_delay = 1 }", "restart.delay"));
    assert!(!sets_key("reschedule { delay = 1 }", "restart.delay"));
    assert!(!sets_key("restart {}\n# delay = 1\nobserve delay true", "restart.delay"));
}

/// Adds the keys of a block and of those within it.
fn add_job_keys(name: &str, block: BlockSchema, keys: &mut BTreeSet<String>) {
    for (key, field) in block.keys() {
        let path = format!("{name}.{}", key.name);
        if let Some(inner) = BlockSchema::of(field)
            && !OPAQUE_BLOCKS.contains(&path.as_str())
        {
            add_job_keys(key.name, inner, keys);
        } else {
            keys.insert(path);
        }
    }
}

fn add_driver_keys(prefix: &str, fields: &[Field], keys: &mut BTreeSet<String>) {
    for field in fields {
        let key = format!("{prefix}.{}", field.name);
        if let Kind::Block(inner) | Kind::Blocks(inner) = field.kind
            && !OPAQUE_BLOCKS.contains(&key.as_str())
        {
            add_driver_keys(&key, inner, keys);
        } else {
            keys.insert(key);
        }
    }
}

fn sets_key(text: &str, key: &str) -> bool {
    let (blocks, name) = key.rsplit_once('.').unwrap();
    blocks.split('.').all(|block| text_after_word(text, block).next().is_some())
        && text_after_word(text, name).any(|rest| rest.trim_start().starts_with(['=', '{']))
}

/// Returns the rest of the line after each occurrence of a whole word outside of comment lines.
fn text_after_word<'a>(text: &'a str, word: &'a str) -> impl Iterator<Item = &'a str> {
    let is_word_char = |c: char| c.is_alphanumeric() || c == '_';
    text.lines()
        .filter(|line| !line.trim_start().starts_with('#'))
        .flat_map(|line| line.split(r"\n"))
        .flat_map(move |line| {
            line.match_indices(word).map(move |(at, _)| (&line[..at], &line[at + word.len()..]))
        })
        .filter(move |(before, after)| !before.ends_with(is_word_char) && !after.starts_with(is_word_char))
        .map(|(_, after)| after)
}

fn claims() -> Vec<Claim> {
    let entries = |dir: &Path| dir.read_dir().unwrap().map(|entry| entry.unwrap().path());
    let has_extension = |path: &Path, wanted: &str| path.extension().is_some_and(|found| found == wanted);

    let mut claims = Vec::new();
    for path in entries(&root().join("testdata/compare")) {
        if path.is_dir() {
            claims.extend(entries(&path).filter(|file| has_extension(file, "txt")).map(scenario_claim));
        } else if has_extension(&path, "keys") {
            let text = fs::read_to_string(&path).unwrap();
            let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
            claims.extend(lines.map(|line| listed_claim(&path, line)));
        }
    }
    claims
}

fn scenario_claim(file: PathBuf) -> Claim {
    let text = fs::read_to_string(&file).unwrap();
    let (header, sections) = text.split_once("\n-- ").unwrap_or_default();

    let keys = header.lines().filter_map(|line| line.strip_prefix("keys: ")).flat_map(str::split_whitespace);
    Claim { file, keys: keys.map(str::to_owned).collect(), evidence: Evidence::Scenario(sections.to_owned()) }
}

fn listed_claim(file: &Path, line: &str) -> Claim {
    let (keys, evidence) = line.split_once(": ").unwrap_or_default();
    let evidence = match Vec::from_iter(evidence.split_whitespace())[..] {
        ["test", file, name] => Evidence::Test { file: file.into(), name: name.to_owned() },
        ["unobservable", "because", _, ..] => Evidence::Unobservable,
        _ => panic!("{}: {line:?} names neither a test nor a reason", file.display()),
    };
    Claim { file: file.to_owned(), keys: keys.split_whitespace().map(str::to_owned).collect(), evidence }
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}
