//! Tokens of an issuer that runs in the test, on loopback.
#![expect(clippy::unwrap_used, reason = "a failed unwrap is a failed test")]

use std::io::{Read, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use jsonwebtoken::jwk::{Jwk, JwkSet};
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode};
use login::{Callback, Pending, claims_of, verify_jwt};
use model::AuthMethodConfig;
use parking_lot::Mutex;
use primitives::{Nanos, Secret, Timestamp};
use serde_json::{Value, json};

/// Now, in seconds since the epoch.
const NOW: i64 = 1_800_000_000;

fn at(seconds: i64) -> Timestamp {
    Timestamp(seconds * 1_000_000_000)
}

/// An issuer with one key.
struct Issuer {
    url: String,
    key: EncodingKey,
    public: String,
    /// The form that the token endpoint got last, and the claims that it answers with.
    exchange: Arc<Mutex<(String, Value)>>,
    /// The place where it expects the secret, and the methods that it advertises.
    secret: Arc<Mutex<(Secrets, Value)>>,
    down: Arc<AtomicBool>,
}

/// The place where an issuer expects a client's secret.
#[derive(Clone, Copy, PartialEq)]
enum Secrets {
    Header,
    Form,
}

impl Issuer {
    fn start() -> Issuer {
        let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let key = EncodingKey::from_ec_pem(pair.serialize_pem().as_bytes()).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let exchange = Arc::new(Mutex::new((String::new(), Value::Null)));
        let keys = JwkSet { keys: vec![Jwk::from_encoding_key(&key, Algorithm::ES256).unwrap()] };
        let secret = Arc::new(Mutex::new((Secrets::Form, Value::Null)));
        let down = Arc::new(AtomicBool::new(false));
        let served = (url.clone(), key.clone(), Arc::clone(&exchange));
        let (wanted, is_down) = (Arc::clone(&secret), Arc::clone(&down));
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let mut stream = stream.unwrap();
                let (head, form) = read(&mut stream);
                if is_down.load(Ordering::Relaxed) {
                    continue;
                }
                let (url, key, exchange) = &served;
                let body = match head.split(' ').nth(1).unwrap() {
                    "/.well-known/openid-configuration" => json!({
                        "issuer": url, "jwks_uri": format!("{url}/keys"), "token_endpoint": format!("{url}/token"),
                        "authorization_endpoint": format!("{url}/auth"), "userinfo_endpoint": format!("{url}/me"),
                        "token_endpoint_auth_methods_supported": wanted.lock().1,
                    }),
                    "/keys" => serde_json::to_value(&keys).unwrap(),
                    // `no%20mad:p%40ss`, both parts encoded.
                    "/token"
                        if !match wanted.lock().0 {
                            Secrets::Header => head.contains("Basic bm8lMjBtYWQ6cCU0MHNz"),
                            Secrets::Form => form.contains("client_secret=p%40ss"),
                        } =>
                    {
                        stream
                            .write_all(b"HTTP/1.1 401 No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
                            .unwrap();
                        continue;
                    }
                    "/token" => {
                        let mut exchange = exchange.lock();
                        exchange.0 = form;
                        json!({ "id_token": sign(key, &exchange.1), "access_token": "a" })
                    }
                    "/me" => json!({ "sub": "me", "team": "core" }),
                    other => panic!("{other}"),
                };
                let body = body.to_string();
                let answer = format!(
                    "HTTP/1.1 200 OK\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}",
                    body.len()
                );
                stream.write_all(answer.as_bytes()).unwrap();
            }
        });
        Issuer { url, key, public: pair.public_key_pem(), exchange, secret, down }
    }

    fn config(&self) -> AuthMethodConfig {
        AuthMethodConfig {
            bound_audiences: vec!["nomad".to_owned()],
            claims: [("team".to_owned(), "team".to_owned())].into(),
            list_claims: [("groups".to_owned(), "groups".to_owned())].into(),
            ..AuthMethodConfig::default()
        }
    }
}

fn read(stream: &mut std::net::TcpStream) -> (String, String) {
    let mut text = Vec::new();
    let mut buffer = [0; 4096];
    loop {
        let count = stream.read(&mut buffer).unwrap();
        text.extend_from_slice(&buffer[..count]);
        let seen = String::from_utf8_lossy(&text).into_owned();
        let Some((head, body)) = seen.split_once("\r\n\r\n") else { continue };
        let length = head.to_ascii_lowercase();
        let length = length.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        if body.len() >= length.unwrap_or(0) {
            return (head.to_owned(), body.to_owned());
        }
    }
}

fn sign(key: &EncodingKey, claims: &Value) -> String {
    encode(&Header::new(Algorithm::ES256), claims, key).unwrap()
}

fn claims() -> Value {
    json!({ "iss": "ci", "aud": "nomad", "sub": "me", "exp": NOW + 600, "iat": NOW, "team": "core", "groups": ["a", "b"] })
}

#[tokio::test]
async fn a_token_is_checked_by_any_source_of_keys() {
    let issuer = Issuer::start();
    let token = sign(&issuer.key, &claims());
    let sources = [
        AuthMethodConfig { public_keys: vec![issuer.public.clone()], ..issuer.config() },
        AuthMethodConfig { jwks_url: format!("{}/keys", issuer.url), ..issuer.config() },
        AuthMethodConfig { discovery_url: issuer.url.clone(), ..issuer.config() },
    ];
    for config in sources {
        verify_jwt(&config, at(NOW), &format!("{token}\n")).await.unwrap();
        let found = claims_of(&config, &verify_jwt(&config, at(NOW), &token).await.unwrap()).unwrap();
        assert_eq!(found.to_json(), json!({ "value": { "team": "core" }, "list": { "groups": ["a", "b"] } }));
    }
}

#[tokio::test]
async fn an_issuer_that_is_down_keeps_nobody_out_for_a_day() {
    let issuer = Issuer::start();
    let token = sign(&issuer.key, &json!({ "aud": "nomad", "sub": "me", "exp": NOW + 999_999 }));
    let config = AuthMethodConfig { discovery_url: issuer.url.clone(), ..issuer.config() };
    verify_jwt(&config, at(NOW), &token).await.unwrap();
    issuer.down.store(true, Ordering::Relaxed);
    verify_jwt(&config, at(NOW + 3_600), &token).await.unwrap();
    let late = verify_jwt(&config, at(NOW + 100_000), &token).await.unwrap_err();
    assert!(late.to_string().starts_with(&issuer.url), "{late}");
}

#[tokio::test]
async fn tokens_of_others_for_others_and_of_other_times_are_refused() {
    let (issuer, stranger) = (Issuer::start(), Issuer::start());
    let config = AuthMethodConfig {
        public_keys: vec![issuer.public.clone()],
        bound_issuer: vec!["ci".to_owned()],
        ..issuer.config()
    };
    let with = |name: &str, value: Value| {
        let mut claims = claims();
        claims[name] = value;
        sign(&issuer.key, &claims)
    };
    let cases = [
        (sign(&stranger.key, &claims()), "no known key"),
        (with("aud", json!("other")), "(aud)"),
        (with("iss", json!("other")), "(iss)"),
        (with("exp", json!(NOW - 3_600)), "(exp)"),
        (with("exp", json!((NOW - 3_600).to_string())), "token is expired"),
        (with("exp", json!("yesterday")), "not a number"),
        (with("nbf", json!(NOW + 3_600)), "(nbf)"),
        (with("iat", json!(NOW + 3_600)), "(iat)"),
        ("a.b.c".to_owned(), "illegal base64 data at input byte 0"),
    ];
    for (token, problem) in cases {
        let error = verify_jwt(&config, at(NOW), &token).await.unwrap_err().to_string();
        assert!(error.contains(problem), "{error} instead of {problem}");
    }
}

#[tokio::test]
async fn a_login_through_a_browser_is_finished_once_by_whoever_began_it() {
    let issuer = Issuer::start();
    let config = AuthMethodConfig {
        discovery_url: issuer.url.clone(),
        client_id: "no mad".to_owned(),
        client_secret: Secret::new("p@ss".to_owned()),
        enable_pkce: true,
        redirect_uris: vec!["http://127.0.0.1:4649/oidc/callback".to_owned()],
        ..issuer.config()
    };
    let pending = Pending::default();
    let mut callback = Callback {
        method: "sso".to_owned(),
        nonce: "n1".to_owned(),
        redirect_uri: config.redirect_uris[0].clone(),
        ..Callback::default()
    };
    let random = || ["s1".to_owned(), "random".to_owned()];
    let url = pending.begin(at(NOW), &config, &callback, random()).await.unwrap();
    assert!(
        url.starts_with(&format!(
            "{}/auth?client_id=no%20mad&nonce=n1&redirect_uri=http%3A%2F%2F",
            issuer.url
        ))
    );
    assert!(url.contains("&state=s1&code_challenge="), "{url}");

    let mut told = claims();
    told["nonce"] = "n1".into();
    told["iss"] = json!(issuer.url);
    told["azp"] = json!(config.client_id);
    told.as_object_mut().unwrap().remove("team");
    issuer.exchange.lock().1 = told;
    (callback.state, callback.code) = ("s1".to_owned(), "c1".to_owned());
    let found = pending.finish(at(NOW + 5), &config, &callback).await.unwrap();
    assert_eq!((&found["sub"], &found["team"]), (&json!("me"), &json!("core")));
    let form = issuer.exchange.lock().0.clone();
    assert!(form.contains("code=c1") && form.contains("code_verifier="), "{form}");

    for (wanted, said) in [
        (Secrets::Header, json!(null)),
        (Secrets::Header, json!(["client_secret_post", "client_secret_basic"])),
        (Secrets::Form, json!(["client_secret_post"])),
        // What it says of itself need not hold for this client.
        (Secrets::Header, json!(["client_secret_post"])),
    ] {
        *issuer.secret.lock() = (wanted, said);
        pending.begin(at(NOW), &config, &callback, random()).await.unwrap();
        assert_eq!(pending.finish(at(NOW + 5), &config, &callback).await.unwrap()["sub"], "me");
    }

    let again = pending.finish(at(NOW + 6), &config, &callback).await.unwrap_err();
    assert!(again.to_string().contains("no login was begun"), "{again}");
    pending.begin(at(NOW), &config, &callback, random()).await.unwrap();
    let stolen = Callback { nonce: "n2".to_owned(), ..callback.clone() };
    assert!(pending.finish(at(NOW + 5), &config, &stolen).await.is_err());
    let elsewhere = Callback { redirect_uri: "http://evil.example/".to_owned(), ..callback };
    assert!(pending.begin(at(NOW), &config, &elsewhere, random()).await.is_err());
}

#[tokio::test]
async fn es512_is_verified_like_the_other_algorithms() {
    use aws_lc_rs::signature::{ECDSA_P521_SHA512_FIXED_SIGNING, EcdsaKeyPair};
    use base64::Engine as _;

    let encode = |bytes: &[u8]| base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(bytes);
    let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P521_SHA512).unwrap();
    let signer = EcdsaKeyPair::from_pkcs8(&ECDSA_P521_SHA512_FIXED_SIGNING, &pair.serialize_der()).unwrap();
    let text = |header: &str, subject: &str| {
        let claims = json!({ "sub": subject, "iat": NOW }).to_string();
        format!("{}.{}", encode(header.as_bytes()), encode(claims.as_bytes()))
    };
    // The signature is always that of Ann's claims.
    let token_with = |header, subject| {
        let random = aws_lc_rs::rand::SystemRandom::new();
        let signature = signer.sign(&random, text(header, "ann").as_bytes()).unwrap();
        format!("{}.{}", text(header, subject), encode(signature.as_ref()))
    };
    let token = |subject| token_with(r#"{"alg":"ES512"}"#, subject);

    let mut config =
        AuthMethodConfig { public_keys: vec![pair.public_key_pem()], ..AuthMethodConfig::default() };
    assert_eq!(verify_jwt(&config, at(NOW), &token("ann")).await.unwrap()["sub"], "ann");
    assert!(verify_jwt(&config, at(NOW), &token("eve")).await.is_err());
    let critical = token_with(r#"{"alg":"ES512","crit":["x"],"x":1}"#, "ann");
    assert!(verify_jwt(&config, at(NOW), &critical).await.is_err());
    config.signing_algorithms = vec!["RS256".to_owned()];
    assert!(verify_jwt(&config, at(NOW), &token("ann")).await.is_err());
}

#[tokio::test]
async fn an_id_token_must_expire_and_come_from_the_issuer_for_this_client() {
    let issuer = Issuer::start();
    let config = AuthMethodConfig {
        discovery_url: issuer.url.clone(),
        client_id: "nomad".to_owned(),
        client_secret: Secret::new("p@ss".to_owned()),
        bound_audiences: vec!["nomad".to_owned(), "other".to_owned()],
        redirect_uris: vec![String::new()],
        ..issuer.config()
    };
    let (pending, callback) = (Pending::default(), Callback::default());
    for (name, value, problem) in [
        ("iss", json!("other"), "(iss)"),
        ("azp", json!("other"), "another client"),
        ("aud", json!("other"), "another client"),
        ("exp", Value::Null, "(exp)"),
    ] {
        let mut told = claims();
        told["iss"] = json!(issuer.url);
        told["nonce"] = json!(callback.nonce);
        told[name] = value;
        issuer.exchange.lock().1 = told;
        pending.begin(at(NOW), &config, &callback, [String::new(), String::new()]).await.unwrap();
        let error = pending.finish(at(NOW), &config, &callback).await.unwrap_err();
        assert!(error.to_string().contains(problem), "{name}: {error}");
    }
}

#[tokio::test]
async fn the_leeway_counts_once_for_a_token_without_an_expiry() {
    let issuer = Issuer::start();
    let config = AuthMethodConfig {
        public_keys: vec![issuer.public.clone()],
        expiration_leeway: Nanos::from_mins(10),
        ..issuer.config()
    };
    let token = sign(&issuer.key, &json!({ "aud": "nomad", "iat": NOW }));
    verify_jwt(&config, at(NOW + 660), &token).await.unwrap();
    verify_jwt(&config, at(NOW + 661), &token).await.unwrap_err();
}
