//! `setup` against a Consul and a Vault of tables.

use connector::fixture::{Certificates, Mock, Security};
use frontend::Environment;

use crate::agent::Agent;
use crate::{Ran, run_with};

fn setup(words: &[&str], program: &Agent) -> Ran {
    let address = program.address.as_str();
    let env = [
        ("CONSUL_HTTP_ADDR", address.trim_start_matches("http://")),
        ("VAULT_ADDR", address),
        ("NOMAD_TOKEN", "of-the-cluster"),
    ];
    run_with(&[&["setup"], words].concat(), Environment::of(env), "")
}

/// Returns the write requests, without bodies.
fn written(program: &Agent) -> Vec<String> {
    let asked = program.asked().into_iter().filter(|asked| !asked.starts_with("GET "));
    asked.map(|asked| asked.split(' ').take(2).collect::<Vec<_>>().join(" ")).collect()
}

#[test]
fn consul_is_told_what_it_does_not_know_yet() {
    let rules = r#"[{"ID":"r1","BindType":"service","BindName":"${value.nomad_service}"}]"#;
    let consul = Agent::start(&[
        ("GET /v1/acl/policy/name/nomad-tasks", 200, r#"{"ID":"p1"}"#),
        ("GET /v1/acl/binding-rules", 200, rules),
        ("PUT /v1/acl/auth-method", 200, "{}"),
        ("PUT /v1/acl/role", 200, "{}"),
        ("PUT /v1/acl/binding-rule", 200, "{}"),
    ]);
    let declined = setup(&["consul"], &consul);
    assert_eq!((declined.code, consul.asked().len()), (0, 0), "{}", declined.err);
    let ran = setup(&["consul", "-y", "-jwks-url", "https://n:4646/keys"], &consul);
    assert_eq!(ran.code, 0, "{}", ran.err);
    assert_eq!(written(&consul), ["PUT /v1/acl/auth-method", "PUT /v1/acl/role", "PUT /v1/acl/binding-rule"]);
    let bodies = consul.asked().concat();
    assert!(bodies.contains(r#""JWKSURL":"https://n:4646/keys""#), "{bodies}");
    assert!(bodies.contains(r#""BindName":"nomad-tasks-${value.nomad_namespace}""#), "{bodies}");
    assert_eq!(consul.tokens(), Vec::<String>::new(), "the cluster's token is none of Consul's business");
}

#[test]
fn consul_forgets_what_the_command_made() {
    let consul = Agent::start(&[
        ("GET /v1/acl/binding-rules", 200, r#"[{"ID":"r1"},{"ID":"r2"}]"#),
        ("GET /v1/acl/auth-method/nomad-workloads", 200, r#"{"Name":"nomad-workloads"}"#),
        ("DELETE /v1/acl/binding-rule/r1", 200, "true"),
        ("DELETE /v1/acl/binding-rule/r2", 200, "true"),
        ("DELETE /v1/acl/auth-method/nomad-workloads", 200, "true"),
    ]);
    let ran = setup(&["consul", "-destroy", "-y"], &consul);
    assert_eq!((ran.code, written(&consul).len()), (0, 3), "{}{}", ran.out, ran.err);
}

#[test]
fn vault_gets_a_method_a_role_and_a_policy_that_names_the_method() {
    let mounted = r#"{"data":{"jwt-nomad/":{"accessor":"auth_jwt_7"}}}"#;
    let vault = Agent::start(&[
        ("GET /v1/sys/auth", 200, r#"{"data":{"token/":{"accessor":"a"}}}"#),
        ("GET /v1/sys/auth", 200, mounted),
        ("POST /v1/sys/auth/jwt-nomad", 204, ""),
        ("POST /v1/auth/jwt-nomad/config", 204, ""),
        ("PUT /v1/sys/policies/acl/nomad-workloads", 204, ""),
        ("POST /v1/auth/jwt-nomad/role/nomad-workloads", 204, ""),
    ]);
    let ran = setup(&["vault", "-y", "-kv-path", "kv"], &vault);
    assert_eq!((ran.code, written(&vault).len()), (0, 4), "{}{}", ran.out, ran.err);
    let policy = "kv/data/{{identity.entity.aliases.auth_jwt_7.metadata.nomad_namespace}}";
    assert!(vault.asked().concat().contains(policy), "{:?}", vault.asked());
    assert!(vault.asked().concat().contains(r#""user_claim":"/sub""#), "namespaces must not share a user");
}

#[test]
fn a_method_that_trusts_another_cluster_is_pointed_out() {
    let vault = Agent::start(&[
        ("GET /v1/sys/auth", 200, r#"{"data":{"jwt-nomad/":{"accessor":"auth_jwt_7"}}}"#),
        (
            "GET /v1/auth/jwt-nomad/config",
            200,
            r#"{"data":{"jwks_url":"https://old/keys","jwks_ca_pem":""}}"#,
        ),
        ("GET /v1/sys/policies/acl/nomad-workloads", 200, "{}"),
        ("GET /v1/auth/jwt-nomad/role/nomad-workloads", 200, "{}"),
    ]);
    let ran = setup(&["vault", "-y", "-jwks-url", "https://new/keys"], &vault);
    assert_eq!((ran.code, written(&vault).len()), (0, 0), "{}{}", ran.out, ran.err);
    assert!(ran.out.contains("is left as it is, although it differs in jwks_url\n"), "{}", ran.out);
}

#[test]
fn the_check_points_out_a_role_that_mixes_namespaces() {
    for (claim, mark) in [("/nomad_job_id", "[!]"), ("/extra_claims/job", "[✔]")] {
        let role = format!(r#"{{"data":{{"user_claim":"{claim}"}}}}"#);
        let both = Agent::start(&[
            ("GET /v1/operator/upgrade-check/vault-workload-identity", 200, "{}"),
            ("GET /v1/auth/jwt-nomad/role/nomad-workloads", 200, &role),
        ]);
        let ran = setup(&["vault", "-check", "-address", &both.address], &both);
        assert!(ran.out.contains(&format!("{mark} role ")), "{}{}", ran.out, ran.err);
    }
}

#[test]
fn the_redirect_of_a_standby_is_followed_unless_it_drops_tls() {
    let certificates = Certificates::generate();
    for (scheme, security, expected) in
        [("http", Security::Plain, (0, 1)), ("https", Security::Tls(&certificates), (1, 0))]
    {
        let active = Agent::start(&[
            ("GET /v1/sys/auth", 200, r#"{"data":{"jwt-nomad/":{"accessor":"auth_jwt_7"}}}"#),
            ("DELETE /v1/sys/auth/jwt-nomad", 204, ""),
        ]);
        let origin = active.address.clone();
        let standby = Mock::server(security, move |request| {
            let path = request.split(' ').nth(1).unwrap();
            format!(
                "HTTP/1.1 307 Standby\r\nlocation: {origin}{path}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n"
            )
        });

        let (address, ca) = (format!("{scheme}://{}", standby.address), certificates.path("ca.pem"));
        let env = Environment::of([("VAULT_ADDR", address.as_str()), ("VAULT_CACERT", ca.as_str())]);
        let ran = run_with(&["setup", "vault", "-destroy", "-y"], env, "");
        assert_eq!((ran.code, written(&active).len()), expected, "{}", ran.err);
        assert_eq!(ran.err.contains("307"), scheme == "https", "{}", ran.err);
    }
}
