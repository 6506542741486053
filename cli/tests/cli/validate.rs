//! `job validate` and `config validate` on files with mistakes.

use std::time::SystemTime;

use expect_test::expect;
use frontend::Environment;
use wire::ca::{CaRequest, ClusterCa, LeafRequest};
use wire::{Region, Role};

use crate::agent::Agent;
use crate::{golden, run_with};

#[test]
fn five_mistakes_are_five_located_messages() {
    let ran =
        run_with(&["job", "validate", "-"], Environment::default(), &golden("files/five-mistakes.nomad.hcl"));
    assert_eq!((ran.code, ran.out.as_str()), (1, ""));
    expect![[r#"
        Error getting job struct: Error parsing job file from -:
        -:2,3-6: Unsupported argument; An argument named "typ" is not expected here. Did you mean "type"?
        -:5,14-18: Unsuitable value type; Unsuitable value: a number is required
        -:8,21-24: Unsupported argument; An argument named "too" is not expected here. Did you mean "to"?
        -:20,21-26: Unsupported attribute; This object does not have an attribute named "cpus".
        -:23,23-32: Unsuitable value type; Unsuitable duration value: time: unknown unit " seconds" in duration "5 seconds"

        error: Unsupported argument
         --> -:2:3
          |
        2 |   typ = "service"
          |   ^^^ not expected here
          |
          = help: did you mean "type"?

        error: Unsuitable value type
         --> -:5:14
          |
        5 |     count = "many"
          |              ^^^^ expected a number
          |
          = note: Unsuitable value: a number is required

        error: Unsupported argument
         --> -:8:21
          |
        8 |       port "http" { too = 8080 }
          |                     ^^^ not expected here
          |
          = help: did you mean "to"?

        error: Unsupported attribute
          --> -:20:21
           |
        20 |         cpu    = var.cpus
           |                     ^^^^^ This object does not have an attribute named "cpus".

        error: Unsuitable value type
          --> -:23:23
           |
        23 |       kill_timeout = "5 seconds"
           |                       ^^^^^^^^^ Unsuitable duration value: time: unknown unit " seconds" in duration "5 seconds"
           |
           = help: a duration is a number and a unit, such as "30s", "5m" or "1h30m"
    "#]].assert_eq(&ran.err);
    assert_eq!(ran.err.matches("\nerror: ").count(), 5);
}

#[test]
fn without_an_agent_the_whole_job_is_checked_here() {
    let checked = |text: &str| {
        // Port 1 of the loopback address: nobody listens there.
        run_with(&["job", "validate", "-address=http://127.0.0.1:1", "-"], Environment::default(), text)
    };
    let ran = checked("job \"j\" {\n  priority = 40000\n  group \"g\" {\n    count = -1\n  }\n}\n");
    assert_eq!((ran.code, ran.out.as_str()), (1, ""));
    assert!(ran.err.contains("The drivers' configuration was not validated"), "{}", ran.err);
    let verdict = ran.err.split_once("Job validation errors:\n").unwrap().1;
    for problem in ["Task group count can't be negative", "job priority must be between [1, 32766]"] {
        assert!(verdict.contains(problem), "{verdict}");
    }
    let warned = "job \"j\" {\n  group \"g\" {\n    service {\n      port = \"1\"\n    }\n    task \"t\" {\n      \
                  driver = \"raw_exec\"\n      config {\n        command = \"true\"\n      }\n    }\n  }\n}\n";
    let ran = checked(warned);
    assert_eq!(ran.code, 0, "{}", ran.err);
    assert!(ran.out.starts_with("Job Warnings:\n"), "{}", ran.out);
    assert!(ran.out.ends_with("Job validation successful\n"), "{}", ran.out);
}

#[test]
fn what_only_an_agent_can_judge_is_accepted_without_one() {
    let vault = r#"task "t" {
      driver = "raw_exec"
      config { command = "true" }
      vault {}
    }"#;
    let gateway = r#"network { mode = "bridge" }
    service {
      name = "edge"
      port = "8080"
      connect {
        gateway {
          ingress {
            listener {
              port     = 8080
              protocol = "tcp"
              service { name = "web" }
            }
          }
        }
      }
    }"#;
    for part in [vault, gateway] {
        let file = format!("job \"j\" {{\n  group \"g\" {{\n    {part}\n  }}\n}}\n");
        let ran =
            run_with(&["job", "validate", "-address=http://127.0.0.1:1", "-"], Environment::default(), &file);
        assert_eq!(ran.code, 0, "{part}: {}", ran.err);
    }
}

#[test]
fn a_configuration_that_would_not_start_here_gets_warnings() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("agent.hcl");
    let text = r#"
        data_dir = "/var/lib/nomadctl"
        client { enabled = true, servers = ["127.0.0.1"], cgroup_parent = "mine" }
        tls { region "west" { ca_file = "/no/such.pem" } }
    "#;
    std::fs::write(&file, text).unwrap();
    let ran = crate::run(&["config", "validate", file.to_str().unwrap()]);
    assert_eq!((ran.code, ran.out.trim()), (0, "Configuration is valid!"), "{}", ran.err);
    let obstacles: Vec<_> = ran.err.lines().filter(|line| line.ends_with("would not start here")).collect();
    expect![[r#"
        WARNING: tls.region "west": there is no file /no/such.pem, so the agent would not start here
        WARNING: client.cgroup_parent: cgroup name "mine" is refused: the first component must start with "nomad", so the agent would not start here"#]].assert_eq(&obstacles.join("\n"));
}

#[test]
fn settings_that_cannot_do_what_they_are_meant_for_get_warnings() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("agent.hcl");
    let text = r#"
        data_dir = "/var/lib/nomadctl"
        bind_addr = "127.0.0.1"
        server { enabled = true, bootstrap_expect = 3, job_max_priority = 10, oidc_issuer = "example.org" }
        client {
          enabled = true
          drain_on_shutdown { deadline = "1m" }
          host_volume "data" { path = "/no/such" }
        }
        consul { ca_file = "/no/such.pem", cert_file = "/no/cert.pem", key_file = "/no/key.pem" }
        vault { enabled = true, ca_file = "/no/such.pem" }
        telemetry { prefix_filter = ["-nomad.raft", "nomad.client"] }
    "#;
    std::fs::write(&file, text).unwrap();
    let ran = crate::run(&["config", "validate", file.to_str().unwrap()]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    let warnings: Vec<_> = ran.err.lines().filter(|line| !line.contains("no tls block")).collect();
    expect![[r#"
        WARNING: server.job_default_priority is 50, and priorities are 1 to 10: jobs that have none of their own are refused
        WARNING: server.oidc_issuer is not an http:// or https:// address: others cannot find the signing keys by it
        WARNING: client.drain_on_shutdown has no effect without leave_on_terminate or leave_on_interrupt
        WARNING: client.host_volume "data": /no/such does not exist
        WARNING: consul.ca_file: /no/such.pem does not exist
        WARNING: consul.cert_file: /no/cert.pem does not exist
        WARNING: consul.key_file: /no/key.pem does not exist
        WARNING: vault.ca_file: /no/such.pem does not exist
        WARNING: telemetry.prefix_filter: "nomad.client" has no effect, since it begins with neither + nor -"#]].assert_eq(&warnings.join("\n"));
}

#[test]
fn a_certificate_that_cannot_be_used_gets_a_warning() {
    let dir = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| {
        let path = dir.path().join(name);
        std::fs::write(&path, text).unwrap();
        path.display().to_string()
    };
    let [own, other] = [(); 2].map(|()| ClusterCa::create(&CaRequest::default(), SystemTime::now()).unwrap());
    let request = LeafRequest::new(Role::Client, Region::new("global").unwrap());
    let pair = own.issue(&request, SystemTime::now()).unwrap();
    let (cert, key) = (write("cert.pem", &pair.cert_pem), write("key.pem", &pair.key_pem));
    let warnings = |trusted: &ClusterCa| {
        let ca = write("ca.pem", trusted.cert_pem());
        let text = format!(
            r#"data_dir = "/var/lib/nomadctl"
            client {{ enabled = true, servers = ["127.0.0.1"] }}
            tls {{ ca_file = "{ca}", cert_file = "{cert}", key_file = "{key}" }}"#
        );
        let ran = crate::run(&["config", "validate", &write("agent.hcl", &text)]);
        assert_eq!(ran.code, 0, "{}", ran.err);
        ran.err
    };
    assert!(!warnings(&own).contains("tls.cert_file"), "{}", warnings(&own));
    assert!(warnings(&other).contains("cert.pem is not signed by a CA of"), "{}", warnings(&other));

    let warns_of = |text: &str| {
        let warnings = warnings(&own);
        assert!(warnings.contains(text) && warnings.contains("would not start here"), "{warnings}");
    };
    let request = LeafRequest::new(Role::Server, Region::new("global").unwrap());
    let of_server = own.issue(&request, SystemTime::now()).unwrap();
    write("key.pem", &of_server.key_pem);
    warns_of("key.pem is not the key of");
    write("cert.pem", &of_server.cert_pem);
    warns_of("cert.pem belongs to server.global.nomad");
    write("cert.pem", "junk");
    warns_of("the certificate");
}

const JOB_WITH_GAPS: &str = r#"job "j" {
  spread { attribute = "${attr.platform.aws.placement.availability-zone}" }
  constraint {
    attribute = "${attr.kernel.name}"
    value     = "windows"
  }
  group "g" {
    task "t" {
      driver = "docker"
      config {
        imgae      = "redis"
        privileged = "${meta.privileged}"
        mount { tagret = "/data" }
      }
      artifact { source = "gcs::https://example.test/a?token=hunter2" }
      template {
        destination = "local/a"
        data        = "{{ if eq 1 1.5 }}{{ env `a` | toUper | sprig_trim | b64enc }}{{ else }}{{ plugin nil }}{{ end }}"
      }
    }
  }
}"#;

#[test]
fn gaps_and_misspellings_are_warned_of_with_and_without_an_agent() {
    let answer = r#"{"DriverConfigValidated":true,"Warnings":"1 warning:\n\n* from the agent"}"#;
    let (working, broken) = (Agent::start(&[("PUT /v1/validate/job", 200, answer)]), Agent::start(&[]));

    for (agent, heading) in [(working, "9 warnings:\n\n* from the agent\n"), (broken, "\n8 warnings:")] {
        let ran = run_with(
            &["job", "validate", "-address", &agent.address, "-"],
            Environment::default(),
            JOB_WITH_GAPS,
        );
        assert_eq!(ran.code, 0, "{}", ran.err);
        assert!(!ran.out.contains("hunter2"));
        for expected in [
            heading,
            "attr.platform.aws.placement.availability-zone: cloud attributes",
            "windows: macOS and Windows are not supported yet",
            r#"group "g" task "t": gcs:: artifacts are not supported yet"#,
            r#"docker config: unknown key "imgae", did you mean "image"?"#,
            r#"docker config.mount: unknown key "tagret", did you mean "target"?"#,
            r#"calls "toUper": unknown function, did you mean "toUpper"?"#,
            r#"calls "b64enc": unknown function, did you mean "sprig_b64enc"?"#,
            r#"calls "plugin": template functions with side effects"#,
        ] {
            assert!(ran.out.contains(expected), "{expected}: {}", ran.out);
        }
    }
}
