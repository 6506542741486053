//! Requests to issuers.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use connector::{ConnectError, Connector, Endpoint, Tls, Trust};
use http_body_util::{BodyExt, Collected, Full, Limited};
use hyper::body::Bytes;
use hyper::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HOST, LOCATION, USER_AGENT};
use hyper::{Request, StatusCode};
use serde_json::Value;
use text::{percent_decode, with_causes};
use url::{Position, Url, form_urlencoded};

use crate::LoginError;

/// Longest answer of an issuer, in bytes.
pub const MAX_ANSWER: usize = 1 << 20;
/// Characters that are quoted of each text in a refusal.
const MAX_REASON: usize = 300;
const MAX_REDIRECTS: usize = 3;
/// The timeout of a request, including its redirects.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A request to an issuer.
pub(crate) enum Ask {
    /// A document, with a token if it is about somebody.
    Get { bearer: Option<String> },
    /// An answer to a form, with user and password if they go into a header.
    Post { form: Vec<(String, String)>, basic: Option<String> },
}

#[derive(Debug, thiserror::Error)]
enum FetchError {
    #[error("not a valid http:// or https:// URL")]
    InvalidUrl,
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("timeout: no answer within {TIMEOUT:?}")]
    Timeout,
    #[error("more than {MAX_REDIRECTS} redirects")]
    TooManyRedirects,
    #[error(transparent)]
    Status(Refusal),
    #[error("cannot read the answer")]
    Body(#[source] Box<dyn std::error::Error + Send + Sync>),
    #[error("the answer is not valid JSON")]
    Json(#[from] serde_json::Error),
}

/// An answer with an error status.
#[derive(Debug, thiserror::Error)]
#[error("answered with {status}{reason}")]
pub(crate) struct Refusal {
    pub(crate) status: StatusCode,
    /// The issuer's error code and description, each after a colon; empty if it gave none.
    reason: String,
}

impl Refusal {
    fn new(status: StatusCode, body: &[u8]) -> Self {
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        let mut reason = String::new();
        for text in ["error", "error_description"].into_iter().filter_map(|name| body[name].as_str()) {
            reason.push_str(": ");
            reason.extend(text.replace(char::is_control, " ").chars().take(MAX_REASON));
        }
        Self { status, reason }
    }
}

impl FetchError {
    fn at(&self, url: &str) -> LoginError {
        LoginError::Issuer { url: url.to_owned(), problem: with_causes(self) }
    }
}

/// Asks an issuer for JSON. `authorities` are certificates in PEM; those of the host are used when there are none.
pub(crate) async fn json(url: &str, authorities: &[String], ask: Ask) -> Result<Value, LoginError> {
    json_or_status(url, authorities, ask).await?.map_err(|refusal| FetchError::Status(refusal).at(url))
}

/// Asks an issuer for JSON, and returns the status when it refuses.
pub(crate) async fn json_or_status(
    url: &str,
    authorities: &[String],
    ask: Ask,
) -> Result<Result<Value, Refusal>, LoginError> {
    let pem = authorities.join("\n");
    let tls = Tls { trust: if pem.is_empty() { Trust::System } else { Trust::Pem(pem) }, ..Tls::default() };

    match tokio::time::timeout(TIMEOUT, fetch(url, &tls, ask)).await.unwrap_or(Err(FetchError::Timeout)) {
        Ok(document) => Ok(Ok(document)),
        Err(FetchError::Status(refusal)) => Ok(Err(refusal)),
        Err(error) => Err(error.at(url)),
    }
}

async fn fetch(url: &str, tls: &Tls, mut ask: Ask) -> Result<Value, FetchError> {
    let mut url = Url::parse(url).map_err(|_| FetchError::InvalidUrl)?;
    for _ in 0..=MAX_REDIRECTS {
        let ("http" | "https", Some(host), Some(port)) =
            (url.scheme(), url.host_str(), url.port_or_known_default())
        else {
            return Err(FetchError::InvalidUrl);
        };
        let server = Endpoint::Tcp(format!("{host}:{port}"));
        let tls = (url.scheme() == "https").then_some(tls);
        let (response, _connection) = Connector::global().send(&server, tls, request(&url, ask)?).await?;

        let status = response.status();
        if status.is_success() {
            let body = Limited::new(response.into_body(), MAX_ANSWER).collect().await;
            return Ok(serde_json::from_slice(&body.map_err(FetchError::Body)?.to_bytes())?);
        }

        let location = response.headers().get(LOCATION).filter(|_| status.is_redirection());
        let target = location.and_then(|location| url.join(location.to_str().ok()?).ok());
        let Some(target) = target else {
            let body = Limited::new(response.into_body(), MAX_ANSWER).collect().await;
            let body = body.map(Collected::to_bytes).unwrap_or_default();
            return Err(FetchError::Status(Refusal::new(status, &body)));
        };
        url = target;
        // Tokens and secrets are meant for the first URL only.
        ask = Ask::Get { bearer: None };
    }
    Err(FetchError::TooManyRedirects)
}

fn request(url: &Url, ask: Ask) -> Result<Request<Full<Bytes>>, ConnectError> {
    let basic_auth = |credentials: &str| format!("Basic {}", STANDARD.encode(credentials));
    let path = &url[Position::BeforePath..Position::AfterQuery];
    let (mut request, authorization, body) = match ask {
        Ask::Get { bearer } => {
            (Request::get(path), bearer.map(|token| format!("Bearer {token}")), String::new())
        }
        Ask::Post { form, basic } => (
            Request::post(path).header(CONTENT_TYPE, "application/x-www-form-urlencoded"),
            basic.as_deref().map(basic_auth),
            form_urlencoded::Serializer::new(String::new()).extend_pairs(form).finish(),
        ),
    };

    let from_url = || {
        let credentials = format!("{}:{}", url.username(), url.password().unwrap_or_default());
        percent_decode(&credentials, false).as_deref().filter(|decoded| *decoded != ":").map(basic_auth)
    };
    if let Some(authorization) = authorization.or_else(from_url) {
        request = request.header(AUTHORIZATION, authorization);
    }

    let host = &url[Position::BeforeHost..Position::AfterPort];
    Ok(request.header(HOST, host).header(USER_AGENT, "nomadctl").header(ACCEPT, "*/*").body(body.into())?)
}

#[cfg(test)]
mod tests {
    use connector::fixture::{Certificates, Mock, Security, is_rerun, rerun, response};

    use super::*;

    async fn get(url: &str, authorities: &[String]) -> Result<Value, LoginError> {
        json(url, authorities, Ask::Get { bearer: Some("hunter2".to_owned()) }).await
    }

    #[tokio::test]
    async fn issuers_are_reached_with_the_proxy_and_cas_of_the_process() {
        if is_rerun() {
            return assert_eq!(get("https://remote.invalid/keys", &[]).await.unwrap(), 7);
        }
        let certificates = Certificates::generate();
        let issuer = Mock::server(Security::Tls(&certificates), |_| response(200, "7"));
        let proxy = Mock::proxy(Security::Plain, &issuer);

        let variables =
            [("HTTPS_PROXY", proxy.address.as_str()), ("SSL_CERT_FILE", &certificates.path("ca.pem"))];
        rerun("issuers_are_reached_with_the_proxy", &variables);
        assert_eq!(proxy.request_lines(), ["CONNECT remote.invalid:443"]);
        assert!(issuer.requests()[0].contains("host: remote.invalid\r\n"));
    }

    #[tokio::test]
    async fn redirects_are_limited_and_carry_no_token() {
        let certificates = Certificates::generate();
        let redirect = "HTTP/1.1 302 Found\r\nlocation: /next\r\n\r\n";
        let issuer = Mock::server(Security::Tls(&certificates), |_| redirect.to_owned());
        let ca = std::fs::read_to_string(certificates.path("ca.pem")).unwrap();

        let error = get(&format!("https://{}/me", issuer.address), &[ca]).await.unwrap_err();
        assert!(error.to_string().ends_with("more than 3 redirects"), "{error}");
        assert_eq!(issuer.request_lines(), ["GET /me", "GET /next", "GET /next", "GET /next"]);
        assert_eq!(issuer.requests().concat().matches("hunter2").count(), 1);
    }

    #[tokio::test]
    async fn a_refusal_quotes_the_reason() {
        let body = r#"{"error":"invalid_client","error_description":"expired"}"#;
        let issuer = Mock::server(Security::Plain, move |_| response(400, body));
        let error = get(&format!("http://{}", issuer.address), &[]).await.unwrap_err();
        assert!(error.to_string().ends_with("400 Bad Request: invalid_client: expired"), "{error}");
    }

    #[tokio::test]
    async fn an_oversized_answer_is_refused() {
        let issuer = Mock::server(Security::Plain, |_| response(200, &(" ".repeat(MAX_ANSWER) + "7")));
        let error = get(&format!("http://{}", issuer.address), &[]).await.unwrap_err();
        assert!(error.to_string().ends_with("length limit exceeded"), "{error}");
    }
}
