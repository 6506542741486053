//! Shell completion: candidates, their quoting, and installation.

use std::fs;
use std::process::Command;

use frontend::Environment;
use serde_json::json;

use crate::agent::Agent;
use crate::run_with;

/// Returns the reply to bash for a line, joined by spaces.
fn complete(address: &str, line: &str) -> String {
    let piece = line.rsplit([' ', '=', ':', '"']).next().unwrap();
    let env = Environment::of([("NOMAD_ADDR", address)]);

    let ran = run_with(&["__complete", "bash", &format!("nomadctl {line}"), piece], env, "");
    assert_eq!((ran.code, ran.err.as_str()), (0, ""), "{line}");
    ran.out.trim_end().replace('\n', " ")
}

#[test]
fn each_place_on_a_line_gets_its_kind_of_candidates() {
    let agent = Agent::start(&[
        ("GET /v1/jobs", 200, r#"[{"ID": "web"}, {"ID": "db:main"}]"#),
        ("GET /v1/job/web", 200, r#"{"TaskGroups": [{"Name": "front", "Tasks": [{"Name": "nginx"}]}]}"#),
        ("GET /v1/allocations", 200, r#"[{"ID": "abc1"}, {"ID": "abd2"}]"#),
        ("GET /v1/namespaces", 200, r#"[{"Name": "shop"}]"#),
    ]);

    for (line, reply) in [
        ("jo", "words job"),
        ("job sto", "words stop"),
        ("help getting", "words getting-started"),
        ("completion ", "words bash fish powershell zsh"),
        ("-autocomplete-i", "words -autocomplete-install"),
        ("job run -var a=1 -deta", "words -detach"),
        ("job run -var a=1 ", "files"),
        ("job run -var-file=", "files"),
        ("dev st", "files status stop"),
        ("job run -var ", "words"),
        ("job stop -purge web ", "words db:main web"),
        ("job status db:", "words main"),
        ("job status web ", "words"),
        ("job status -namespace=s", "words shop"),
        ("job scale web ", "words front"),
        ("alloc logs -job w", "words web"),
        ("logs -job web ", "words nginx"),
        ("alloc status abc", "words abc1"),
        ("alloc exec abc1 ls -", "words"),
        ("alloc fs abc1 ", "words"),
        ("node status ", "words"),
        ("nonsense ", "words"),
    ] {
        assert_eq!(complete(&agent.address, line), reply, "{line}");
    }
}

#[test]
fn flags_on_the_line_choose_the_cluster_and_a_silent_one_offers_nothing() {
    let agent = Agent::start(&[("GET /v1/jobs", 200, r#"[{"ID": "web"}]"#)]);
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let silent = format!("http://{}", listener.local_addr().unwrap());

    assert_eq!(complete(&silent, &format!("stop -address={} -namespace shop ", agent.address)), "words web");
    assert!(agent.asked()[0].contains("namespace=shop"));
    assert_eq!(complete(&silent, "stop "), "words");
}

#[test]
fn names_from_a_cluster_stay_text_in_bash() {
    let names = ["$(echo a)", "*", "`echo b`", "c;echo 'd'"];
    let jobs: Vec<_> = names.iter().chain(&["-purge", "two\nlines"]).map(|id| json!({ "ID": id })).collect();
    let agent = Agent::start(&[("GET /v1/jobs", 200, &json!(jobs).to_string())]);

    let script = r#"source <("$0" completion bash)
        COMP_WORDS=("$0" stop "") COMP_CWORD=2 COMP_LINE="nomadctl stop " COMP_POINT=14
        _nomadctl "$0" ""
        eval "printf '%s\n' ${COMPREPLY[*]}""#;
    let mut bash = Command::new("bash");
    bash.args(["-c", script, env!("CARGO_BIN_EXE_nomadctl")]).env_clear().env("NOMAD_ADDR", &agent.address);

    let printed = String::from_utf8(bash.output().unwrap().stdout).unwrap();
    assert_eq!(printed.lines().collect::<Vec<_>>(), names);
    assert_eq!(complete(&agent.address, "stop \""), "words *");
}

#[test]
fn installing_twice_adds_one_line_and_uninstalling_restores_the_files() {
    let home = tempfile::tempdir().unwrap();
    let path = |name: &str| home.path().join(name);
    let env = Environment::of([("HOME", home.path().to_str().unwrap()), ("SHELL", "/usr/bin/fish")]);
    let run = |flag: &str| run_with(&[flag], env.clone(), "").code;
    let (original, fish) = (b"# caf\xe9\r\n", path(".config/fish/completions/nomadctl.fish"));
    fs::write(path("dotfile"), original).unwrap();
    std::os::unix::fs::symlink("dotfile", path(".bashrc")).unwrap();

    assert_eq!([run("-autocomplete-install"), run("-autocomplete-install")], [0, 0]);
    assert_eq!(String::from_utf8_lossy(&fs::read(path("dotfile")).unwrap()).lines().count(), 2);
    assert_eq!((fish.exists(), path(".zshrc").exists()), (true, false));

    assert_eq!(run("-autocomplete-uninstall"), 0);
    assert_eq!(fs::read(path("dotfile")).unwrap(), original);
    assert_eq!((fish.exists(), path(".bashrc").is_symlink()), (false, true));

    fs::write(&fish, "my own").unwrap();
    assert_eq!([run("-autocomplete-install"), run("-autocomplete-uninstall")], [1, 0]);
    assert_eq!(fs::read_to_string(&fish).unwrap(), "my own");
}
