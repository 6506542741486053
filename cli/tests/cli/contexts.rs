//! Saved contexts: their commands, their file, and their place among flags and variables.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

use expect_test::expect;
use frontend::{Environment, GlobalArgs};

use crate::agent::Agent;
use crate::{Ran, run_with};

struct Home(tempfile::TempDir);

impl Home {
    /// A home whose current context is `prod`.
    fn with_prod(address: &str) -> Home {
        let home = Home(tempfile::tempdir().unwrap());
        home.ok(&format!("context add prod -address {address} -region eu -namespace shop -token -"));
        home.ok("context use prod");
        home
    }

    fn env(&self, variables: &[(&str, &str)]) -> Environment {
        Environment::of(variables.iter().copied().chain([("HOME", self.0.path().to_str().unwrap())]))
    }

    fn run(&self, line: &str, variables: &[(&str, &str)]) -> Ran {
        run_with(&line.split(' ').collect::<Vec<_>>(), self.env(variables), "s3cret\r\n")
    }

    fn ok(&self, line: &str) -> String {
        let ran = self.run(line, &[]);
        assert_eq!(ran.code, 0, "{line}: {}", ran.err);
        ran.out
    }

    fn file(&self) -> PathBuf {
        self.0.path().join(".config/nomadctl/contexts.json")
    }
}

fn cluster() -> Agent {
    Agent::start(&[("GET /v1/jobs", 200, "[]")])
}

#[test]
fn contexts_are_private_and_listed_without_their_tokens() {
    let home = Home::with_prod("quic://127.0.0.1");
    home.ok("context add -address http://127.0.0.1:1 lab");

    expect![[r#"
        Current  Name  Address                Region  Namespace  Token
                 lab   http://127.0.0.1:1                        no
        *        prod  quic://127.0.0.1:4647  eu      shop       yes
    "#]]
    .assert_eq(&home.ok("context list"));
    assert!(!home.ok("context list -json").contains("s3cret"));
    assert_eq!(home.file().metadata().unwrap().mode() & 0o777, 0o600);

    assert_eq!(home.ok("context remove prod"), "Removed context \"prod\"; no context is current now\n");
    assert_eq!(GlobalArgs::default().client_config(&home.env(&[])).unwrap().token, None);
}

#[test]
fn flags_win_over_variables_and_those_over_the_context() {
    let prod = cluster();
    let home = Home::with_prod(&prod.address);

    home.ok("job status");
    home.run("job status", &[("NOMAD_NAMESPACE", "a"), ("NOMAD_ADDR", &prod.address)]);
    home.run(
        "job status -context prod -namespace b -token own",
        &[("NOMAD_NAMESPACE", "a"), ("NOMAD_CONTEXT", "none")],
    );

    assert_eq!(
        prod.asked(),
        ["shop", "a", "b"].map(|name| format!("GET /v1/jobs?region=eu&namespace={name}"))
    );
    assert_eq!(prod.tokens(), ["own", "s3cret"]);
}

#[test]
fn a_token_never_goes_to_another_address() {
    let (prod, other) = (cluster(), cluster());
    let home = Home::with_prod(&prod.address);

    home.ok(&format!("job status -address {}", other.address));
    let named = home.run("job status -context prod", &[("NOMAD_ADDR", &other.address)]);
    assert!(named.err.contains("overrides context \"prod\""), "{}", named.err);
    assert_eq!(other.asked(), ["GET /v1/jobs", "GET /v1/jobs?region=eu&namespace=shop"]);

    home.run(&format!("import -from {}", other.address), &[]);
    assert!(other.tokens().is_empty());
}

#[test]
fn certificates_are_found_from_any_directory_and_overridden_in_pairs() {
    let home = Home::with_prod("quic://127.0.0.1");
    home.ok("context add prod -force -address quic://127.0.0.1 -ca-cert Cargo.toml");
    let tls = |env| GlobalArgs::default().client_config(&env).unwrap().tls;

    assert_eq!(tls(home.env(&[])).ca_cert, std::path::absolute("Cargo.toml").ok());
    assert_eq!(tls(home.env(&[("NOMAD_CAPATH", "/cas")])).ca_cert, None);
}

#[test]
fn mistakes_change_nothing() {
    let home = Home::with_prod("http://127.0.0.1:1");
    let before = fs::read(home.file()).unwrap();

    for (line, reason) in [
        ("context add prod -address http://a", "already exists"),
        ("context add none -address http://a", "reserved"),
        ("context add ../a -address http://a", "not a valid name"),
        ("context add a -address a:4646", "must start with"),
        ("context add a -address https://a -ca-cert missing.pem", "missing.pem"),
        ("context add a -address https://a -client-cert Cargo.toml", "needs its key"),
        ("context use porod", "no context \"porod\""),
        ("context remove porod", "no context \"porod\""),
        ("job status -context porod", "no context \"porod\""),
        ("job status -context=", "no context \"\""),
    ] {
        let ran = home.run(line, &[]);
        assert_eq!((ran.code, ran.err.contains(reason)), (1, true), "{line}: {}", ran.err);
    }
    assert_eq!(fs::read(home.file()).unwrap(), before);
}

#[test]
fn a_damaged_file_is_located_and_kept() {
    let prod = cluster();
    let home = Home::with_prod(&prod.address);
    let damaged = "\u{feff}{\r\n\"Current\": prod }";
    fs::write(home.file(), damaged).unwrap();

    for line in ["job status", "context add a -address http://a"] {
        let error = home.run(line, &[]).err;
        assert!(error.contains("contexts.json: expected value at line 2"), "{error}");
    }
    assert_eq!(fs::read_to_string(home.file()).unwrap(), damaged);
    home.ok(&format!("job status -address {}", prod.address));
}

#[test]
fn contexts_that_are_added_at_once_are_all_kept() {
    let home = &Home::with_prod("http://127.0.0.1:1");
    std::thread::scope(|scope| {
        for number in 0..8 {
            scope.spawn(move || home.ok(&format!("context add lab{number} -address http://a")));
        }
    });
    assert_eq!(home.ok("context list").matches("lab").count(), 8);
}
