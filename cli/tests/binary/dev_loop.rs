//! `dev` as the daily loop: edits, the background, and work that goes on after a stop.

use std::fs;
use std::net::TcpListener;
use std::process::Command;

use serde_json::Value;

use crate::cluster::{DevCluster, SETTLE, free_port};
use crate::process::{Finished, Running, binary, eventually, run};
use crate::work_dir::WorkDir;

/// A job of one shell script with a sticky disk and a service.
fn job(name: &str, settings: &str, script: &str) -> String {
    format!(
        r#"job "{name}" {{
  {settings}
  group "g" {{
    ephemeral_disk {{ sticky = true }}
    restart {{ delay = "10m" }}
    service {{
      name     = "{name}"
      provider = "nomad"
    }}
    task "t" {{
      driver = "raw_exec"
      config {{
        command = "/bin/sh"
        args    = ["-c", "{script}"]
      }}
    }}
  }}
}}
"#
    )
}

/// Adds a task to a [`job`].
fn with_task(job: &str, name: &str, settings: &str, script: &str) -> String {
    let config = format!("config {{\ncommand = \"/bin/sh\"\nargs = [\"-c\", \"{script}\"]\n}}");
    let task = format!("task \"{name}\" {{\ndriver = \"raw_exec\"\n{settings}\n{config}\n}}");
    job.replace("task \"t\"", &format!("{task}\ntask \"t\""))
}

pub(crate) fn follows_edits() {
    let (dir, port) = (WorkDir::new("dev-watch"), free_port().to_string());
    let save = |name: &str, text: &str| fs::rename(dir.write("new", text), dir.path().join(name)).unwrap();
    let script = r#"echo ${var.word} in ${meta.rack}; . ${abspath("code.sh")}; exec sleep 900"#;
    let app = job("app", "", script) + "variable \"word\" {}\n";
    let app = with_task(&app, "last", "lifecycle { hook = \"poststop\" }", r#"touch ${abspath("ended")}"#);
    let app = with_task(&app, "sibling", "", "echo sibling of ${var.word}; exec sleep 900");
    save("app.hcl", &app);
    save("values.hcl", "word = \"first\"");
    save("agent.hcl", "client { meta { rack = \"r1\" } }");
    save("code.sh", "");

    let args = format!(
        "dev -servers 1 -clients 1 -http-port {port} -config agent.hcl -var-file values.hcl -logs -watch-path t=code.sh app.hcl"
    );
    let mut process = Running::start(dir.path(), &args.split(' ').collect::<Vec<_>>());
    process.await_line("| first in r1", SETTLE);

    for (file, text, expected) in [
        ("app.hcl", "job \"app\" {\n  type = ]\n}", "app.hcl:2"),
        ("code.sh", "echo still running", "| still running"),
        ("app.hcl", &app.replace(" in ", " at "), "| first at r1"),
        ("values.hcl", "word = \"second\"", "| second at r1"),
        ("code.sh", "exit 3", "Exit Code: 3"),
        ("code.sh", "echo repaired", "| repaired"),
    ] {
        save(file, text);
        process.await_line(expected, SETTLE);
    }
    let ended = dir.path().join("ended");
    eventually(SETTLE, || fs::remove_file(&ended).ok());
    process.signal("INT");
    assert_eq!(process.wait(SETTLE), 0);
    assert!(ended.exists(), "poststop tasks run");
    assert_eq!(process.output().matches("| sibling of second").count(), 1);
}

pub(crate) fn prints_addresses() {
    let (dir, port) = (WorkDir::new("dev-address"), free_port());
    let checked_service = format!(
        r#"network {{
      port "p" {{ static = {port} }}
    }}
    service {{
      port = "p"
      check {{
        type     = "tcp"
        interval = "1h"
        timeout  = "10s"
      }}"#
    );
    let file = dir.write("app.hcl", &job("app", "", "exec sleep 900").replace("service {", &checked_service));
    let mut cluster =
        DevCluster::start("address", &["-servers", "1", "-clients", "1", file.to_str().unwrap()]);

    let alloc = cluster.await_running("app", 1).remove(0);
    let checks = format!("/v1/client/allocation/{}/checks", alloc["ID"].as_str().unwrap());
    eventually(SETTLE, || cluster.get(&checks).to_string().contains("failure").then_some(()));
    assert!(!cluster.process.output().contains("is healthy"));

    let _listener = TcpListener::bind(("127.0.0.1", port)).unwrap();
    cluster.process.await_line(&format!("is healthy at 127.0.0.1:{port}"), SETTLE);
    cluster.interrupt();
}

pub(crate) fn detaches_and_resumes() {
    let (dir, port) = (WorkDir::new("dev-detach"), free_port().to_string());
    let dev = |args: &str| -> Finished {
        let mut command = Command::new(binary());
        command.args(["dev", "-http-port", &port, "-persist"]).arg(dir.path().join("state"));
        run(command.args(args.split(' ')).current_dir(dir.path()))
    };

    // Each task counts its starts on its disk, and reports the count in a file.
    let write_job = |name: &str, settings: &str, rest: &str| {
        let seen = dir.path().join("seen");
        let script = format!("echo >> local/n; echo {name}$(wc -l < local/n) >> {}; {rest}", seen.display());
        dir.write(name, &job(name, settings, &script));
    };
    let (service, batch) = ("update { min_healthy_time = \"100ms\" }", "type = \"batch\"");
    let after = |settings: &str, job: &str| format!("{settings}\ndepends_on {{ job = \"{job}\" }}");
    write_job("api", &after(service, "db"), "exec sleep 900");
    write_job("db", service, "exec sleep 900");
    let seeds = dir.write("seeds", "");
    let seed = job("seed", batch, &format!("echo >> {}", seeds.display()));
    dir.write("seed", &seed.replace("sticky = true", "sticky = false"));
    write_job("prepare", batch, "true");
    write_job("train", &after(batch, "prepare"), "[ $(wc -l < local/n) = 2 ] || exec sleep 900");
    write_job("evaluate", &after(batch, "train"), "true");

    for expected in [["api1", "db1", "prepare1", "train1"], ["api2", "db2", "evaluate1", "train2"]] {
        let seen = dir.write("seen", "");
        let started = dev("-servers 1 -clients 1 -detach -json api db prepare train evaluate seed").expect(0);
        let started: Value = serde_json::from_str(&started).unwrap();
        assert_eq!(started["Jobs"][0]["Services"][0]["Healthy"], true, "{started}");
        assert!(dev("status").expect(0).contains("healthy"));

        eventually(SETTLE, || {
            (fs::read_to_string(&seen).ok()?.lines().count() >= expected.len()).then_some(())
        });
        // `-detach` does not wait for batch work, and only finished work stays finished.
        eventually(SETTLE, || {
            let status: Value = serde_json::from_str(&dev("-json status").expect(0)).unwrap();
            let seed = status["Jobs"].as_array()?.iter().find(|job| job["ID"] == "seed")?;
            (seed["State"] == "complete").then_some(())
        });
        run(Command::new(binary()).args(["system", "gc", &format!("-address=http://127.0.0.1:{port}")]))
            .expect(0);
        dev("stop").expect(0);
        dev("status").expect(1);

        let seen = fs::read_to_string(&seen).unwrap();
        let mut starts: Vec<&str> = seen.lines().collect();
        starts.sort_unstable();
        assert_eq!(starts, expected);
        assert_eq!(fs::read_to_string(&seeds).unwrap(), "\n");
    }
}

pub(crate) fn builds_before_it_starts() {
    let (dir, port) = (WorkDir::new("dev-build"), free_port().to_string());
    dir.write("app.hcl", &job("app", "", r#"cat ${abspath("built")}; exec sleep 900"#));
    dir.write("code.sh", "exit 1");

    let args = format!(
        "dev -servers 1 -clients 1 -http-port {port} -persist state -logs -watch-path app=code.sh -build"
    );
    let args: Vec<&str> = args.split(' ').chain(["app=sh code.sh > built", "app.hcl"]).collect();
    let mut process = Running::start(dir.path(), &args);
    process.await_line("Watching for changes", SETTLE);
    assert!(!process.output().contains("Running app.hcl"));

    for (code, expected) in
        [("echo first", "| first"), ("exit 7", "exit status: 7"), ("echo second", "| second")]
    {
        dir.write("code.sh", code);
        process.await_line(expected, SETTLE);
    }
    assert_eq!(process.output().matches("restarting").count(), 1);

    process.signal("KILL");
    process.wait(SETTLE);
    dir.write("code.sh", "echo third");
    let mut process = Running::start(dir.path(), &args);
    process.await_line("| third", SETTLE);

    dir.write("app.hcl", &job("renamed", "", "exec sleep 900"));
    process.await_line("no job, group or task is called", SETTLE);
    process.signal("INT");
    assert_eq!(process.wait(SETTLE), 0);
}

pub(crate) fn second_interrupt_kills() {
    let (dir, port) = (WorkDir::new("dev-stubborn"), free_port().to_string());
    let stubborn = job("app", "", "trap '' INT TERM; echo deaf; exec sleep 900");
    dir.write("app.hcl", &stubborn.replace("driver =", "kill_timeout = \"9m\"\ndriver ="));
    dir.write("agent.hcl", "client { max_kill_timeout = \"9m\" }");

    let args = format!("dev -servers 1 -clients 1 -http-port {port} -config agent.hcl -logs app.hcl");
    let mut process = Running::start(dir.path(), &args.split(' ').collect::<Vec<_>>());
    process.await_line("| deaf", SETTLE);
    process.signal("INT");
    process.await_line("Waiting for app.g.t", SETTLE);
    process.signal("INT");
    assert_eq!(process.wait(SETTLE), 0);
}

pub(crate) fn stops_in_reverse_and_after_a_kill() {
    let (dir, port) = (WorkDir::new("dev-stop"), free_port().to_string());
    let dev = |args: &str| -> Finished {
        let mut command = Command::new(binary());
        command.args(["dev", "-http-port", &port, "-persist", "state"]).args(args.split(' '));
        run(command
            .envs([("NOMAD_NAMESPACE", "elsewhere"), ("NOMAD_REGION", "elsewhere")])
            .current_dir(dir.path()))
    };
    let (starts, stops) = (dir.write("starts", ""), dir.write("stops", ""));
    for (name, delay) in [("db", 0), ("api", 1)] {
        let on_stop = format!("sleep {delay}; echo {name} >> {}; kill $!; exit", stops.display());
        let script = format!("trap '{on_stop}' INT TERM; sleep 900 & wait");
        let service = job(name, "update { min_healthy_time = \"100ms\" }", &script);
        let prepare = format!("sleep {}; echo {name} >> {}", 1 - delay, starts.display());
        dir.write(name, &with_task(&service, "first", "lifecycle { hook = \"prestart\" }", &prepare));
    }

    let api = fs::read_to_string(dir.path().join("api")).unwrap();
    dir.write("api", &api.replacen('{', "{\nmeta { tag = file(\"tag\") }", 1));
    dev("-servers 1 -clients 1 -detach -build api=echo>tag db api").expect(0);
    assert_eq!(fs::read_to_string(dir.path().join("state/.gitignore")).unwrap(), "*\n");
    dev("stop").expect(0);
    assert_eq!(fs::read_to_string(&stops).unwrap(), "api\ndb\n");

    dev("-detach db api").expect(0);
    assert_eq!(fs::read_to_string(&starts).unwrap(), "db\napi\ndb\napi\n");
    let kill = || {
        let status: Value = serde_json::from_str(&dev("-json status").expect(0)).unwrap();
        run(Command::new("kill").args(["-KILL", &status["PID"].to_string()])).expect(0);
        eventually(SETTLE, || dev("status").stderr.contains("'dev stop -persist state'").then_some(()));
    };
    kill();
    dev("stop").expect(0);
    assert_eq!(fs::read_to_string(&stops).unwrap().lines().count(), 4);
    dev("stop").expect(1);

    if os::IS_LINUX {
        dev("-detach db api").expect(0);
        kill();
        fs::remove_dir_all(dir.path().join("state/client-0/client/executors")).unwrap();
        fs::remove_file(dir.path().join("state/shape.json")).unwrap();
        // The cluster of another test may sweep it first.
        drop(dev("stop"));
        eventually(SETTLE, || (fs::read_to_string(&stops).ok()?.lines().count() == 6).then_some(()));
    }
}

pub(crate) fn repeats_failed_and_finished_work() {
    let (dir, port) = (WorkDir::new("dev-repeat"), free_port().to_string());
    let update =
        "update {\nmin_healthy_time = \"1s\"\nhealthy_deadline = \"10s\"\nprogress_deadline = \"11s\"\n}";
    let db = job("db", update, r#". ${abspath("db.sh")}"#);
    let batch = "type = \"batch\"\ndepends_on { job = \"db\" }";
    dir.write("db.hcl", &db);
    let seed = job("seed", batch, r#". ${abspath("seed.sh")}"#);
    dir.write("seed.hcl", &seed);
    dir.write("db.sh", "exit 1");
    dir.write("seed.sh", "");

    let args = format!(
        "dev -servers 1 -clients 1 -http-port {port} -logs -watch-path db=db.sh -watch-path seed=seed.sh db.hcl seed.hcl"
    );
    let mut process = Running::start(dir.path(), &args.split(' ').collect::<Vec<_>>());
    process.await_line("Job \"seed\" has failed", SETTLE);
    for (file, text, expected) in [
        ("db.sh", "exec sleep 900", "Job \"db\" is healthy"),
        ("seed.hcl", &seed, "Job \"seed\" is complete"),
        ("seed.sh", "echo once more", "| once more"),
        ("seed.hcl", &db, "another file also declares"),
        ("seed.hcl", &db.replace("\"db\"", "\"copy\""), "Service \"copy\" is healthy"),
    ] {
        dir.write(file, text);
        process.await_line(expected, SETTLE);
    }
    assert!(!process.output().contains("Job \"db\" is stopped"));
    process.signal("INT");
    assert_eq!(process.wait(SETTLE), 0);
}
