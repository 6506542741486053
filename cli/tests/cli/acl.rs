//! `acl …` and `login` print what was recorded.

use crate::agent::Agent;
use crate::recorded::{check, check_with_file};
use crate::run;

const TOKEN: &str = r#"{"AccessorID":"da58bab8-2b7e-24fa-0ba5-dd70b4e2db31","SecretID":"daf8ffaf-327d-2fac-45ec-ed6755c11b1b",
    "Name":"cli","Type":"client","Policies":["cli-ro"],"Roles":null,"Global":false,"ExpirationTTL":"","ExpirationTime":null,
    "CreateTime":"2026-11-22T16:04:55.613379652Z","CreateIndex":83,"ModifyIndex":83}"#;
const OWN: &str = r#"{"AccessorID":"b7f9082d-42a0-78c0-097e-8b593406d678","SecretID":"5a271281-63e7-85c2-c60f-5d54c0d77300",
    "Name":"Bootstrap Token","Type":"management","Policies":null,"Roles":null,"Global":true,"ExpirationTime":null,
    "CreateTime":"2026-11-22T16:00:32.968143534Z","CreateIndex":37,"ModifyIndex":37}"#;
const ROLE: &str = r#"{"ID":"ad74b138-ae74-1218-d95f-fdda55411d0f","Name":"cli-role","Description":"r",
    "Policies":[{"Name":"cli-ro"}],"CreateIndex":87,"ModifyIndex":87}"#;
const DENIED: &str = "Permission denied";

#[test]
fn tokens_are_shown_as_recorded() {
    let asked = check("acl-token-create", &[("PUT /v1/acl/token", 200, TOKEN)]);
    assert!(asked[0].contains(r#""Policies":["cli-ro"]"#), "{asked:?}");
    check("acl-token-self", &[("GET /v1/acl/token/self", 200, OWN)]);
    let path = "/v1/acl/token/da58bab8-2b7e-24fa-0ba5-dd70b4e2db31";
    let renamed =
        TOKEN.replace(r#""cli","#, r#""cli-renamed","#).replace(r#""ModifyIndex":83"#, r#""ModifyIndex":86"#);
    let (get, put) = (format!("GET {path}"), format!("PUT {path}"));
    let asked = check("acl-token-update", &[(&get, 200, TOKEN), (&put, 200, &renamed)]);
    assert!(asked[1].contains("cli-renamed") && asked[1].contains("cli-ro"), "{asked:?}");
    check("acl-token-delete", &[(&format!("DELETE {path}"), 200, "")]);
    let bad = "token 0 invalid: 1 error occurred:\n\t* client token missing policies or roles\n\n";
    check("acl-token-create-bad", &[("PUT /v1/acl/token", 400, bad)]);
    check("acl-disabled", &[("GET /v1/acl/tokens", 400, "ACL support disabled")]);
    let done = "ACL bootstrap already done (reset index: 37)";
    check("acl-bootstrap-again", &[("PUT /v1/acl/bootstrap", 400, done)]);
}

#[test]
fn a_token_that_becomes_a_management_token_drops_its_policies_and_roles() {
    let id = "da58bab8-2b7e-24fa-0ba5-dd70b4e2db31";
    let (get, put) = (format!("GET /v1/acl/token/{id}"), format!("PUT /v1/acl/token/{id}"));
    let agent = Agent::start(&[(&get, 200, TOKEN), (&put, 200, TOKEN)]);
    let ran = run(&["acl", "token", "update", "-type=management", "-address", &agent.address, id]);
    assert_eq!(ran.code, 0, "{}", ran.err);
    let requests = agent.asked();
    assert!(
        requests[1].contains(r#""Policies":[]"#) && requests[1].contains(r#""Roles":[]"#),
        "{requests:?}"
    );
}

#[test]
fn policies_and_roles_are_shown_as_recorded() {
    let rules = "namespace \"default\" {\n  policy = \"read\"\n}\nnode {\n  policy = \"read\"\n}\n";
    let policy = serde_json::json!({
        "Name": "cli-ro", "Description": "cli policy", "Rules": rules, "CreateIndex": 82, "ModifyIndex": 82,
    });
    let asked =
        check_with_file("acl-policy-apply", "policy.hcl", rules, &[("PUT /v1/acl/policy/cli-ro", 200, "")]);
    assert!(asked[0].contains("cli policy"), "{asked:?}");
    check("acl-policy-info", &[("GET /v1/acl/policy/cli-ro", 200, &policy.to_string())]);
    let list = r#"[{"Name":"bad","Description":""},{"Name":"cli-ro","Description":"cli policy"},
        {"Name":"dev","Description":"developers"},{"Name":"readonly","Description":"read only"}]"#;
    check("acl-policy-list", &[("GET /v1/acl/policies", 200, list)]);
    check("acl-policy-delete", &[("DELETE /v1/acl/policy/cli-ro", 200, "")]);
    check("acl-role-create", &[("PUT /v1/acl/role", 200, ROLE)]);
    check("acl-role-info-name", &[("GET /v1/acl/role/name/cli-role", 200, ROLE)]);
    check("acl-role-list", &[("GET /v1/acl/roles", 200, &format!("[{ROLE}]"))]);
    check("acl-role-delete", &[("DELETE /v1/acl/role/ad74b138-ae74-1218-d95f-fdda55411d0f", 200, "")]);
}

#[test]
fn ways_to_log_in_are_shown_as_recorded() {
    let method = r#"{"Name":"cli-jwt","Type":"JWT","TokenLocality":"local","MaxTokenTTL":"1h0m0s","Default":false,
        "TokenNameFormat":"${auth_method_type}-${auth_method_name}","CreateIndex":93,"ModifyIndex":93,"Config":{
        "JWKSURL":"http://127.0.0.1:9/jwks","BoundAudiences":["x"],"OIDCEnablePKCE":false,"OIDCDisableUserInfo":false,
        "ExpirationLeeway":"","NotBeforeLeeway":"","ClockSkewLeeway":"","JWTValidationPubKeys":null,"OIDCClientID":""}}"#;
    check("acl-auth-method-create", &[("PUT /v1/acl/auth-method", 200, method)]);
    let list = r#"[{"Name":"ci-jwt","Type":"JWT","Default":false}]"#;
    check("acl-auth-method-list", &[("GET /v1/acl/auth-methods", 200, list)]);
    let rule = r#"{"ID":"b2feb4be-845f-69bc-70c4-a8411dc40937","AuthMethod":"ci-jwt","BindType":"policy",
        "BindName":"readonly","Selector":"","Description":"","CreateTime":"2026-11-22T16:04:56.370666506Z",
        "ModifyTime":"2026-11-22T16:04:56.370666506Z","CreateIndex":92,"ModifyIndex":92}"#;
    check("acl-binding-rule-create", &[("PUT /v1/acl/binding-rule", 200, rule)]);
    check("login-nomethod", &[("GET /v1/acl/auth-methods", 200, list)]);
}

#[test]
fn refusals_are_shown_as_recorded() {
    check("acl-anon-status", &[("GET /v1/jobs", 403, DENIED)]);
}

#[test]
fn signing_in_to_the_web_interface_without_a_token_says_what_is_missing() {
    let agent = Agent::start(&[("PUT /v1/acl/token/onetime", 403, "Permission denied")]);
    let ran = run(&["ui", "-authenticate", "-show-url", "-address", &agent.address]);
    assert_eq!(ran.code, 1);
    assert!(ran.err.contains("-token or NOMAD_TOKEN"), "{}", ran.err);
}

#[test]
fn a_login_tries_both_names_of_the_callback() {
    let agent = Agent::start(&[
        ("GET /v1/acl/auth-methods", 200, r#"[{"Name":"sso","Type":"OIDC","Default":true}]"#),
        ("PUT /v1/acl/oidc/auth-url", 400, "unauthorized redirect_uri"),
    ]);
    assert_eq!(run(&["login", "-address", &agent.address]).code, 1);

    let requests = agent.asked().concat();
    assert!(requests.contains("http://127.0.0.1:4649/oidc/callback"), "{requests}");
    assert!(requests.contains("http://localhost:4649/oidc/callback"), "{requests}");
}
