//! An OIDC provider on loopback that signs everybody in. Its other paths are an empty page of another origin.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine as _};
use serde_json::json;

pub(super) struct Provider {
    pub(super) url: String,
    key: EcdsaKeyPair,
}

impl Provider {
    pub(super) fn start() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
        let provider = Arc::new(Self { url: format!("http://{}", listener.local_addr().unwrap()), key });
        let served = Arc::clone(&provider);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let served = Arc::clone(&served);
                std::thread::spawn(move || served.answer(&stream));
            }
        });
        provider
    }

    pub(super) fn jwt(&self, nonce: &str) -> String {
        let now = jiff::Timestamp::now().as_second();
        let claims = json!({ "iss": self.url, "aud": "nomad", "sub": "ada", "iat": now, "exp": now + 600, "nonce": nonce });
        let signed =
            [json!({ "alg": "ES256" }), claims].map(|part| BASE64.encode(part.to_string())).join(".");
        format!("{signed}.{}", BASE64.encode(self.key.sign(&SystemRandom::new(), signed.as_bytes()).unwrap()))
    }

    fn answer(&self, mut stream: &TcpStream) -> Option<()> {
        let mut reader = BufReader::new(stream);
        let head: Vec<String> =
            (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
        let target = head.first()?.split(' ').nth(1)?;
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let length =
            head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
        let mut form = query.to_owned();
        reader.take(length.unwrap_or(0)).read_to_string(&mut form).ok()?;
        let value = |name: &str| {
            form.split('&').find_map(|pair| text::percent_decode(pair.strip_prefix(name)?, true))
        };
        let (url, (x, y)) = (&self.url, self.key.public_key().as_ref()[1..].split_at(32));
        let mut status = "200 OK\r\nContent-Type: text/html".to_owned();
        let body = match path {
            "/.well-known/openid-configuration" => json!({
                "issuer": url, "jwks_uri": format!("{url}/keys"),
                "authorization_endpoint": format!("{url}/authorize"), "token_endpoint": format!("{url}/token"),
            }),
            "/keys" => {
                json!({ "keys": [{ "kty": "EC", "crv": "P-256", "alg": "ES256", "x": BASE64.encode(x), "y": BASE64.encode(y) }] })
            }
            "/token" => json!({ "id_token": self.jwt(&value("code=")?), "access_token": "unused" }),
            "/authorize" => {
                // The nonce serves as the code, so that nothing has to be remembered.
                status = format!(
                    "302 Found\r\nLocation: {}?code={}&state={}",
                    value("redirect_uri=")?,
                    value("nonce=")?,
                    value("state=")?
                );
                json!({})
            }
            _ => json!({}),
        };
        write!(stream, "HTTP/1.1 {status}\r\nConnection: close\r\n\r\n{body}").ok()
    }
}
