//! Signing in and out, rights, and the privacy of the token.

use serde_json::{Value, json};

use super::browser::{Browser, ENTER, TAB};
use super::provider::Provider;
use super::site::{Site, TICKING, http, text};
use super::timed;

pub(super) fn rights() {
    let site = Site::with_acls();
    let alloc = site.deploy("web", TICKING, "", "");
    let node = text(&site.get("/v1/nodes")[0]["ID"]);
    let reader =
        site.post("/v1/acl/token", json!({ "Name": "reader", "Type": "client", "Policies": ["readers"] }));
    let browser = Browser::start(site.address());
    assert_eq!(browser.open("jobs"), "Sign in");
    browser.screenshots("sign-in");
    browser.sign_in(&text(&reader["SecretID"]));
    browser.until("$('#holder').textContent === 'reader'");
    // Readers with the same rights share one rendering.
    let twin =
        site.post("/v1/acl/token", json!({ "Name": "twin", "Type": "client", "Policies": ["readers"] }));
    let url = format!("{}/v1/ui/variables", site.address());
    let page = |secret: &str| http("GET", &url, secret, &Value::Null).unwrap();
    assert_eq!(page(&text(&reader["SecretID"])), page(&text(&twin["SecretID"])));
    assert_ne!(page(&text(&twin["SecretID"])), page(&site.token));
    for path in [
        "jobs",
        "jobs/web",
        "jobs/web/versions",
        "clients",
        &format!("clients/{node}"),
        &format!("allocations/{alloc}"),
    ] {
        assert_ne!(browser.open(path), "Sign in");
        assert_eq!(browser.eval("$$('main :is(button:not(.copy), .primary, .pick)').length"), 0, "{path}");
    }
    let by_hand = format!(
        "fetch('/v1/job/web', {{ method: 'DELETE', headers: {{ 'X-Nomad-Token': {} }} }})",
        reader["SecretID"]
    );
    assert_eq!(browser.eval(&format!("{by_hand}.then((response) => response.status)")), 403);
    let exec =
        format!("{}/v1/client/allocation/{alloc}/exec?task=server&command=%5B%22true%22%5D", site.address());
    // With a body left unread, the agent would close the connection that the next request reuses.
    let refused = http("POST", &exec, &text(&reader["SecretID"]), &Value::Null).unwrap_err();
    assert!(refused.contains("Permission denied"), "{refused}");
    let printed = http("POST", &exec, &site.token, &json!({ "stdin": { "close": true } }));
    assert!(printed.is_ok(), "{printed:?}");
    browser.open("administration");
    browser.see("does not allow this");
    browser.open(&format!("allocations/{alloc}/server/logs"));
    browser.see("tick 1");
    site.cli(&format!("acl token delete {}", text(&reader["AccessorID"])));
    timed("deleted token noticed", 2_000.0, || browser.see("no longer valid"));
    // A request is listed once it has ended.
    browser.until(
        "performance.getEntries().some((one) => /fs.logs.*follow=true/.test(one.name)) && !sessionStorage.length",
    );
    deleted_token_leaves_the_anonymous_view(&site, &browser);
    // The agent breaks off the logs of a deleted token, so that they do not look complete.
    browser.assert_clean(&["403 (Forbidden)", "ERR_INCOMPLETE_CHUNKED_ENCODING"]);
}

fn deleted_token_leaves_the_anonymous_view(site: &Site, browser: &Browser) {
    let rules = r#"namespace "default" { policy = "read" }"#;
    site.post("/v1/acl/policy/anonymous", json!({ "Name": "anonymous", "Rules": rules }));
    let manager = site.post("/v1/acl/token", json!({ "Name": "manager", "Type": "management" }));
    browser.sign_in(&text(&manager["SecretID"]));
    browser.open("jobs");
    browser.until("$('.pick')");
    site.cli(&format!("acl token delete {}", text(&manager["AccessorID"])));
    timed("anonymous view after a deleted token", 2_000.0, || {
        browser.until("$('#rows td a').textContent === 'web' && !$('.pick') && !sessionStorage.length");
    });
    browser.until("$('#live').textContent === 'live' && !document.body.innerText.includes('Sign out')");
}

pub(super) fn token_is_private() {
    let (site, other) = (Site::with_acls(), Provider::start());
    let alloc = site.deploy("web", TICKING, "", "");
    let browser = Browser::start(site.address());
    browser.sign_in(&site.token);
    let first = browser.another("tab");
    let accessor = text(&site.get("/v1/acl/token/self")["AccessorID"]);
    for path in [
        "settings/tokens",
        &format!("administration/tokens/{accessor}"),
        &format!("allocations/{alloc}/server/exec"),
    ] {
        browser.open(path);
        browser.see("Sign out");
        assert!(
            !text(&browser.eval("document.documentElement.outerHTML + JSON.stringify(localStorage)"))
                .contains(&site.token)
        );
    }
    super::tasks::connect(&browser);
    assert_eq!(browser.command("cookie", Value::Null), json!([]));
    // A new tab may ask once before another has given it the token.
    let urls = browser.assert_clean(&["403 (Forbidden)"]);
    assert!(urls.iter().any(|url| url.starts_with("ws:")), "{urls:#?}");
    assert!(urls.iter().all(|url| !url.contains(&site.token)));
    browser.click("Sign out");
    browser.command("window", first);
    browser.until("$('#token') && !sessionStorage.length && !localStorage.length");
    browser.click("Stay signed in on this computer");
    browser.fill("#token", &site.token);
    browser.keys(ENTER);
    browser.until(&format!("Object.values(localStorage).includes('{}')", site.token));
    browser.assert_clean(&["403 (Forbidden)"]);

    // Without ACLs, only the origin stands between another page and the cluster.
    let open = Site::small();
    browser.visit(&other.url);
    assert_eq!(browser.eval("localStorage.length + sessionStorage.length"), 0);
    for target in [&site, &open] {
        let address = target.address();
        assert_eq!(
            browser.eval(&format!("fetch('{address}/v1/ui/jobs').then(() => 'read', () => 'refused')")),
            "refused"
        );
        browser.eval(&format!("fetch('{address}/v1/namespace', {{ method: 'POST', mode: 'no-cors', body: '{{\"Name\":\"x\"}}' }}).catch(String)"));
        assert_eq!(target.get("/v1/namespaces").as_array().unwrap().len(), 1);
    }
    assert!(!can_frame(&browser, &open));
    browser.assert_clean(&[&other.url, open.address(), "/v1/ui/jobs", "/v1/namespace"]);

    // The token was kept all the while, until the reader signs out.
    assert_eq!(browser.open("jobs"), "Jobs");
    browser.click("Sign out");
    browser.until("$('#token') && !sessionStorage.length && !localStorage.length");
    for name in ["nomadctl", "default", "other"] {
        let create = format!("trustedTypes.createPolicy('{name}', {{ createHTML: String }})");
        let outcome = browser.eval(&format!(
            "Promise.resolve().then(() => {create}).then(() => 'created', (error) => error.name)"
        ));
        assert_eq!(outcome, "TypeError", "{name}");
    }
    browser.assert_clean(&["403 (Forbidden)", "TrustedTypePolicy"]);
}

/// Tells whether the current page can show the interface in a frame.
pub(super) fn can_frame(browser: &Browser, site: &Site) -> bool {
    let frame = format!(
        "Object.assign(document.createElement('iframe'), {{ src: '{}/ui/', onload: () => done() }})",
        site.address()
    );
    browser.eval(&format!("new Promise((done) => document.body.append({frame}))"));
    browser.command("frame", json!({ "id": 0 }));
    browser.eval("$('#page') !== null") == true
}

pub(super) fn other_sign_ins() {
    let (site, provider) = (Site::with_acls(), Provider::start());
    for kind in ["OIDC", "JWT"] {
        let config = json!({
            "OIDCDiscoveryURL": provider.url, "OIDCClientID": "nomad", "OIDCClientSecret": "secret", "BoundAudiences": ["nomad"],
            "OIDCDisableUserInfo": true, "SigningAlgs": ["ES256"], "AllowedRedirectURIs": [format!("{}/ui/settings/tokens", site.address())],
        });
        let method = json!({ "Name": kind, "Type": kind, "TokenLocality": "local", "MaxTokenTTL": "1h", "Config": config });
        site.post("/v1/acl/auth-method", method);
        site.post(
            "/v1/acl/binding-rule",
            json!({ "AuthMethod": kind, "BindType": "policy", "BindName": "readers" }),
        );
    }
    let browser = Browser::start(site.address());
    browser.open("clients");
    browser.click("Sign in with OIDC");
    browser.see("OIDC-OIDC");
    assert_eq!(browser.eval("location.pathname + location.search"), "/ui/clients");
    browser.click("Sign out");
    browser.fill("#token", &provider.jwt(""));
    browser.keys(format!("{TAB}J"));
    browser.click("Sign in");
    browser.see("JWT-JWT");

    let printed = site.cli("ui -authenticate -show-url");
    let once = printed.rsplit_once("/ui/").unwrap().1.trim();
    browser.open(once);
    browser.see("Bootstrap Token");
    assert_eq!(browser.eval("location.search"), "");
    browser.click("Sign out");
    browser.until("$('#token')");
    assert_eq!(browser.open(once), "Sign in");
    browser.see("The sign-in failed");
    a_tab_that_was_away_is_signed_out(&site, &browser, &provider.url);
    a_draft_outlasts_a_token_only_for_its_author(&site, &browser);
    browser.assert_clean(&["403 (Forbidden)", "/onetime/exchange", &provider.url]);
}

fn a_tab_that_was_away_is_signed_out(site: &Site, browser: &Browser, elsewhere: &str) {
    let next = site.post("/v1/acl/token", json!({ "Name": "next", "Type": "management" }));
    browser.sign_in(&site.token);
    browser.visit(elsewhere);
    let away = browser.another("tab");
    browser.sign_in(&site.token);
    browser.click("Sign out");
    browser.until("$('#token') && !$('#holder')");
    browser.sign_in(&text(&next["SecretID"]));
    browser.visit(elsewhere);
    browser.command("window", away);
    assert_eq!(browser.open("jobs"), "Sign in");
}

fn a_draft_outlasts_a_token_only_for_its_author(site: &Site, browser: &Browser) {
    for (name, has_draft) in [("ann", false), ("ann", true), ("bob", false)] {
        let token = site.post("/v1/acl/token", json!({ "Name": name, "Type": "management" }));
        browser.sign_in(&text(&token["SecretID"]));
        browser.open("jobs/run");
        assert_eq!(browser.eval("$('#source').value.includes('# mine')"), has_draft, "{name}");
        browser.fill("#source", "# mine");
        site.cli(&format!("acl token delete {}", text(&token["AccessorID"])));
        browser.see("no longer valid");
    }
}

/// Notes the markup of the page and the values of its fields after every change.
const NOTE_PAGES: &str = "(window.pages = [], new MutationObserver(() => \
    pages.push(document.documentElement.outerHTML + $$('input, textarea').map((field) => field.value))) \
    .observe(document, { childList: true, characterData: true, attributes: true, subtree: true }))";

pub(super) fn administration() {
    let site = Site::with_acls();
    let browser = Browser::start(site.address());
    browser.sign_in(&site.token);
    let kinds: [(&str, &[(&str, &str)]); 4] = [
        ("namespaces", &[]),
        ("policies", &[("Rules", "namespace \"team\" { policy = \"read\" }")]),
        ("roles", &[("Policies", "team, readers")]),
        ("tokens", &[("Roles", "team"), ("ExpirationTTL", "8h")]),
    ];
    for (kind, fields) in kinds {
        browser.open(&format!("administration/{kind}/new"));
        for (name, value) in fields.iter().chain(&[("Name", "team")]) {
            browser.fill(&format!("[name={name}]"), value);
        }
        browser.eval(NOTE_PAGES);
        browser.keys(ENTER);
        browser.click("team");
        browser.click("Save");
        // Until the list is back, "team" may be a link to the role or the policy.
        browser.until("$('h1').textContent === 'Administration'");
        browser.click("team");
    }
    browser.see("Namespace team");
    browser.screenshots("token");
    let secret = String::from_utf8(browser.downloaded("team.token")).unwrap();
    let was_shown = |text: &str| browser.eval(&format!("pages.some((page) => page.includes('{text}'))"));
    assert_eq!([was_shown("team"), was_shown(&secret)], [true, false]);
    let list = || http("GET", &format!("{}/v1/jobs?namespace=team", site.address()), &secret, &Value::Null);
    assert_eq!(list(), Ok(json!([])));
    browser.confirm("Delete");
    assert!(list().is_err());
    browser.open("administration/policies/new");
    browser.fill("[name=Name]", "readers");
    browser.click("Save");
    browser.see("already exists");
    assert!(browser.assert_clean(&[]).iter().all(|url| !url.contains(&secret)));
}
