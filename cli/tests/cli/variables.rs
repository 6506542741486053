//! Variables and root keys on the command line, as recorded.

use serde_json::{Value, json};

use crate::agent::Agent;
use crate::recorded::{Recorded, check};
use crate::{golden, recorded_stdout, run};

/// Returns a variable's recorded output, which equals the agent's response in a different order.
fn printed(name: &str) -> String {
    recorded_stdout(&golden(&format!("texts/{name}.txt")))
}

#[test]
fn variables_are_shown_as_recorded() {
    let two = printed("var-get");
    check("var-get", &[("GET /v1/var/cli/two", 200, &two)]);
    check("var-get-json", &[("GET /v1/var/app/db", 200, &printed("var-get-json"))]);
    check("var-get-missing", &[("GET /v1/var/cli/zip", 404, "variable not found")]);
    check("var-get-item", &[("GET /v1/var/app/db", 200, r#"{"Items":{"user":"admin"}}"#)]);
    let asked = check("var-list-prefix", &[("GET /v1/vars", 200, &printed("var-list-prefix"))]);
    assert!(asked[0].contains("prefix=app"), "{asked:?}");
    check("var-list", &[("GET /v1/vars", 200, &printed("var-list"))]);
    check("var-list-allns", &[("GET /v1/vars", 200, &printed("var-list-allns"))]);
}

#[test]
fn a_terse_list_of_all_namespaces_names_them() {
    let listed =
        json!([{ "Namespace": "default", "Path": "a" }, { "Namespace": "dev", "Path": "a" }]).to_string();
    let agent = Agent::start(&[("GET /v1/vars", 200, &listed)]);
    let ran = run(&["var", "list", "-address", &agent.address, "-namespace", "*", "-out", "terse"]);
    assert_eq!(ran.out, "default  a\ndev      a\n");
}

#[test]
fn variables_are_written_as_recorded() {
    let asked = check("var-put", &[("PUT /v1/var/cli/one", 200, &printed("var-put"))]);
    assert!(asked[0].contains("cas=0"), "a new variable never replaces one: {asked:?}");
    assert!(asked[0].contains(r#""b":"two words""#), "{asked:?}");
    let two = json!({
        "Namespace": "default", "Path": "cli/two", "CreateIndex": 839, "ModifyIndex": 839,
        "CreateTime": 1_795_363_700_682_586_966_i64, "ModifyTime": 1_795_363_700_682_586_966_i64,
        "Items": { "z": "26" },
    });
    check("var-put-out-table", &[("PUT /v1/var/cli/two", 200, &two.to_string())]);
    let there = json!({ "ModifyIndex": 833, "ModifyTime": 1_795_363_700_501_655_364_i64 });
    check("var-put-exists", &[("PUT /v1/var/cli/one", 409, &there.to_string())]);
    let reserved = Recorded::load("var-put-reserved");
    let (_, refusal) = golden("texts/var-put-reserved.txt").split_once("400 (").map(own).unwrap();
    let refusal = refusal.split_once(")\n").unwrap().0.to_owned();
    let agent = Agent::start(&[("PUT /v1/var/nomad/zip", 400, &refusal)]);
    reserved.compare(&reserved.run(&agent, None));
    check("var-purge", &[("DELETE /v1/var/cli/two", 204, "")]);
    check("var-purge-missing", &[("DELETE /v1/var/cli/zip", 204, "")]);
}

fn own((before, after): (&str, &str)) -> (String, String) {
    (before.to_owned(), after.to_owned())
}

#[test]
fn a_specification_and_items_of_the_command_line_make_one_variable() {
    let hcl = "path = \"spec/one\"\nitems {\n  alpha = \"1\"\n  beta  = \"two\"\n}\n";
    let answer = printed("var-put-spec");
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("var.hcl");
    std::fs::write(&path, hcl).unwrap();
    let agent = Agent::start(&[("PUT /v1/var/spec/one", 200, &answer), ("PUT /v1/var/other", 200, &answer)]);
    let spec = format!("@{}", path.display());
    let ran = run(&["var", "put", "-address", &agent.address, &spec]);
    assert_eq!((ran.code, ran.out.trim()), (0, answer.trim()), "{}", ran.err);
    let file = format!("gamma=@{}", path.display());
    let ran = run(&[
        "var",
        "put",
        "-force",
        "-out=none",
        "-address",
        &agent.address,
        "other",
        &spec,
        "beta=3",
        &file,
    ]);
    assert_eq!((ran.code, ran.out.as_str()), (0, "Created variable \"spec/one\" with modify index 836\n"));
    let asked = agent.asked();
    let body: Value = serde_json::from_str(&asked[1][asked[1].find('{').unwrap()..]).unwrap();
    assert_eq!(body["Items"], json!({ "alpha": "1", "beta": "3", "gamma": hcl }));
    assert!(!asked[1].contains("cas="), "{asked:?}");
    for (words, problem) in [
        (vec!["x"], "the variable has no items"),
        (vec!["x", "a"], "\"a\" is not a valid item"),
        (vec!["-"], "-in must say"),
    ] {
        let ran = run(&[&["var", "put"], words.as_slice()].concat());
        assert!(ran.code == 1 && ran.err.contains(problem), "{words:?}: {}", ran.err);
    }
}

/// Runs a command in a process of its own, which can start the binary again as a supervisor.
fn run_binary(words: &[&str]) -> crate::Ran {
    let output =
        std::process::Command::new(env!("CARGO_BIN_EXE_nomadctl")).args(words).env_clear().output().unwrap();
    let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    crate::Ran { code: output.status.code().unwrap(), out, err }
}

#[test]
fn a_program_runs_while_its_lock_is_held() {
    let held =
        json!({ "Path": "cli/lock", "Lock": { "ID": "l1", "TTL": "10s", "LockDelay": "15s" } }).to_string();
    let lock = "PUT /v1/var/cli/lock";
    let agent = Agent::start(&[(lock, 200, &held), (lock, 200, "{}")]);
    let ran = run_binary(&[
        "var",
        "lock",
        "-ttl",
        "10s",
        "-address",
        &agent.address,
        "cli/lock",
        "/bin/true",
        "holding",
    ]);
    assert_eq!((ran.code, ran.out.as_str(), ran.err.as_str()), (0, "", ""));
    let asked = agent.asked();
    assert!(asked[0].contains("lock-acquire"), "{asked:?}");
    assert!(asked[1].contains("lock-release") && asked[1].contains(r#""ID":"l1""#), "{asked:?}");
    let agent = Agent::start(&[(lock, 200, &held), (lock, 200, "{}"), (lock, 409, "{}")]);
    let words = ["var", "lock", "-address", &agent.address, "cli/lock", "exit", "3"];
    assert_eq!(run_binary(&words).code, 1, "the program failed");
    let ran = run_binary(&["var", "lock", "-early-return", "-address", &agent.address, "cli/lock", "echo"]);
    assert_eq!(ran.err, "Somebody else holds the lock of variable \"cli/lock\"\n");
}

#[test]
fn a_path_may_begin_with_a_slash() {
    let agent = Agent::start(&[("DELETE /v1/var/app/db", 200, "{}")]);
    let ran = run(&["var", "purge", "-address", &agent.address, "/app/db"]);
    assert_eq!(ran.code, 0, "{}", ran.err);
}

#[test]
fn root_keys_are_listed_and_rotated_as_recorded() {
    let key = |id: &str, state: &str, time: i64| json!({ "KeyID": id, "State": state, "CreateTime": time });
    let keys = json!([
        key("0bd1a45c-3c44-8249-bcfa-7dcb1e3fae66", "inactive", 1_795_362_903_443_854_992),
        key("275ea4b6-01bd-ba32-bab8-b9f46d1f33b5", "active", 1_795_362_903_525_297_608),
        key("50db1e0c-1f53-e633-62d6-f6b8b37ad49e", "inactive", 1_795_361_748_088_796_047),
        key("ebe31693-0b7b-d919-99ae-da3fd1809c11", "inactive", 1_795_362_903_430_023_087),
    ]);
    check("keyring-list", &[("GET /v1/operator/keyring/keys", 200, &keys.to_string())]);
    let new =
        json!({ "Key": key("b6ac790a-1f53-e633-62d6-f6b8b37ad49e", "active", 1_795_363_760_000_000_000) });
    check("keyring-rotate", &[("PUT /v1/operator/keyring/rotate", 200, &new.to_string())]);
    let ran = run(&["operator", "gossip", "keyring", "generate"]);
    assert_eq!((ran.code, ran.out.trim().len()), (0, printed("gossip-generate").len()));
}

#[test]
fn stray_slashes_in_a_path_are_pointed_out() {
    let agent = Agent::start(&[("PUT /v1/var/a/b/", 200, &printed("var-put"))]);
    let put = |path| run(&["var", "put", "-address", &agent.address, path, "x=1"]);

    let ran = put("a/b/");
    assert!(ran.code == 0 && ran.err.contains("final slash"), "{}", ran.err);
    assert!(put("a//b").err.contains("two slashes"));
}
