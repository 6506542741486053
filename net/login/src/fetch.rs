//! Requests to issuers. They block, and run where that holds up nobody.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use ureq::Agent;
use ureq::http::StatusCode;
use ureq::tls::{Certificate, PemItem, RootCerts, TlsConfig, parse_pem};

use crate::LoginError;

/// Longest answer of an issuer, in bytes.
pub const MAX_ANSWER: u64 = 1 << 20;
/// Longest time that an issuer may take.
const PATIENCE: Duration = Duration::from_secs(10);

/// A request to an issuer.
pub(crate) enum Ask {
    /// A document, with a token if it is about somebody.
    Get { bearer: Option<String> },
    /// An answer to a form, with user and password if they go into a header.
    Post { form: Vec<(String, String)>, basic: Option<String> },
}

/// A failed request to an issuer.
#[derive(Debug)]
struct Failed {
    /// The status that the issuer answered with; none if it did not answer.
    status: Option<StatusCode>,
    problem: String,
}

impl From<String> for Failed {
    fn from(problem: String) -> Self {
        Self { status: None, problem }
    }
}

/// Asks an issuer for JSON, and returns the status when it refuses.
pub(crate) async fn json_or_status(
    url: &str,
    authorities: &[String],
    ask: Ask,
) -> Result<Result<Value, StatusCode>, LoginError> {
    match asked(url, authorities, ask).await {
        Ok(answer) => Ok(Ok(answer)),
        Err(Failed { status: Some(status), .. }) => Ok(Err(status)),
        Err(Failed { problem, .. }) => Err(LoginError::Issuer { url: url.to_owned(), problem }),
    }
}

/// Asks an issuer for JSON. `authorities` are certificates in PEM; those of the host are used when there are none.
pub(crate) async fn json(url: &str, authorities: &[String], ask: Ask) -> Result<Value, LoginError> {
    let answer = asked(url, authorities, ask).await;
    answer.map_err(|Failed { problem, .. }| LoginError::Issuer { url: url.to_owned(), problem })
}

async fn asked(url: &str, authorities: &[String], ask: Ask) -> Result<Value, Failed> {
    let (url, authorities) = (url.to_owned(), authorities.to_vec());
    let answer = tokio::task::spawn_blocking(move || answer_of(&url, &authorities, ask)).await;
    answer.map_err(|_| "the request was given up".to_owned())?
}

fn answer_of(url: &str, authorities: &[String], ask: Ask) -> Result<Value, Failed> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let tls = TlsConfig::builder()
        .root_certs(RootCerts::new_with_certs(&roots(url, authorities)?))
        .unversioned_rustls_crypto_provider(provider)
        .build();
    let config = Agent::config_builder()
        .timeout_global(Some(PATIENCE))
        .http_status_as_error(false)
        .max_redirects(3)
        .tls_config(tls)
        .build();
    let agent: Agent = config.into();
    let answer = match ask {
        Ask::Get { bearer: None } => agent.get(url).call(),
        Ask::Get { bearer: Some(token) } => {
            agent.get(url).header("Authorization", format!("Bearer {token}")).call()
        }
        Ask::Post { form, basic: None } => agent.post(url).send_form(form),
        Ask::Post { form, basic: Some(user) } => agent
            .post(url)
            .header("Authorization", format!("Basic {}", STANDARD.encode(user)))
            .send_form(form),
    };
    let mut answer = answer.map_err(|error| error.to_string())?;
    let status = answer.status();
    let text = answer.body_mut().with_config().limit(MAX_ANSWER).read_to_string();
    let text = text.map_err(|error| error.to_string())?;
    if !status.is_success() {
        return Err(Failed { status: Some(status), problem: format!("answered with {status}") });
    }
    serde_json::from_str(&text).map_err(|error| format!("the answer is not valid JSON: {error}").into())
}

fn roots(url: &str, authorities: &[String]) -> Result<Vec<Certificate<'static>>, String> {
    if !url.starts_with("https://") {
        return Ok(Vec::new());
    }
    let given: Vec<u8> = authorities.join("\n").into_bytes();
    let pem = if given.is_empty() {
        let found = text::CA_BUNDLE_PATHS.iter().find_map(|path| std::fs::read(path).ok());
        found.ok_or("this host has no CA certificates; give them in the configuration")?
    } else {
        given
    };
    let certificate = |item| match item {
        Ok(PemItem::Certificate(certificate)) => Some(certificate),
        Ok(_) | Err(_) => None,
    };
    Ok(parse_pem(&pem).filter_map(certificate).collect())
}
