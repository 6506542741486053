//! Filters and their regular expressions.

use serde_json::json;

use super::server::{CappedServer, FULL_BODY, nestings};

/// Nearly the longest filter, in bytes.
const FULL_FILTER: usize = 16_000;

pub(crate) fn expressions() {
    let server = CappedServer::start("budget-filters");
    server.assert_registers_job(1_000_000);
    let list = |filter: &str| server.reader.get(&format!("/v1/jobs?filter={}", text::percent_encode(filter)));
    let check = |filter: &str, limit: &str| list(filter).assert_refused(filter, &[limit]);

    for (parts, levels, bytes, limit) in [
        (["(", "ID == x", ")"], 65, FULL_FILTER, "more than 64 deep"),
        (["not ", "ID == x", ""], 65, FULL_FILTER, "more than 64 deep"),
        (["any Datacenters as d {", "ID == x", "}"], 65, FULL_FILTER, "more than 64 deep"),
        (["any Datacenters as d {", "ID == x", "}"], 17, 1_400, "2000000 evaluation steps"),
        (["all Datacenters as d {", "ID != x", "}"], 17, 1_400, "2000000 evaluation steps"),
        (["b in Meta.text or ", "ID == x", ""], 129, FULL_FILTER, "2000000 evaluation steps"),
        (["ID != x and ", "ID == x", ""], 1_366, 25_000, "longer than 16384 bytes"),
        ([r"ID matches `\w{15}` or ", "ID == x", ""], 30, FULL_FILTER, "more than 16777216 bytes"),
    ] {
        for filter in nestings(parts, levels, bytes) {
            check(&filter, limit);
        }
    }
    for (parts, levels, limit) in [
        (["(", "a", ")"], 101, "(100)"),
        ([r"\w{10}", "", ""], 10, "size limit of 1048576 bytes"),
        ([r"(?i)\p{Any}", "", ""], 65, "64 Unicode classes"),
        (["[ab]", "c", ""], 129, "2000000 evaluation steps"),
    ] {
        for pattern in nestings(parts, levels, FULL_FILTER) {
            check(&format!("Meta.text matches `{pattern}`"), limit);
        }
    }

    let method = json!({
        "Name": "m", "Type": "JWT", "TokenLocality": "local", "MaxTokenTTL": "1h",
        "Config": { "JWKSURL": format!("http://127.0.0.1:{}/.well-known/jwks.json", server.admin.port) },
    });
    server.admin.post("/v1/acl/auth-method", &method.to_string()).json();
    let rule = json!({ "AuthMethod": "m", "BindType": "management", "Selector": "(".repeat(FULL_BODY) });
    server
        .admin
        .post("/v1/acl/binding-rule", &rule.to_string())
        .assert_refused("selector", &["longer than 16384 bytes"]);
    assert_eq!(
        list(r"Meta.text matches `(?i)^A\w` and any Datacenters as d { d == b }").json()[0]["ID"],
        "web"
    );
}
