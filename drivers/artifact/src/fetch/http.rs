//! Downloads by HTTP and HTTPS. Redirects stay within HTTP, ten at most.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use percent_encoding::{CONTROLS, percent_encode};
use rustls::pki_types::CertificateDer;
use ureq::config::ConfigBuilder;
use ureq::http::header::LOCATION;
use ureq::http::{Response, StatusCode};
use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::typestate::{AgentScope, WithoutBody};
use ureq::{Agent, Body, RequestBuilder};

use super::content_encoding::Decoding;
use super::proxy::Route;
use super::redirect::Hop;
use crate::error::FetchError;
use crate::progress::Meter;
use crate::request::Request;
use crate::source::Address;
use crate::unpack::Counted;

/// The end of the error message for a missing file.
pub(super) const NOT_FOUND: &str = "bad response code: 404";
/// Longest text that is read into memory, such as a list of checksums.
const MAX_TEXT: u64 = 4 << 20;
const MAX_REDIRECTS: usize = 10;

/// Makes requests.
pub(super) struct Http {
    agent: Agent,
    /// For a request with all its redirects.
    timeout: Duration,
    meter: Meter,
}

impl Http {
    pub(super) fn new(request: &Request, timeout: Duration, cas: &[CertificateDer<'_>]) -> Self {
        let agent = settings(request.insecure, cas).build().new_agent();
        Self { agent, timeout, meter: Meter::default() }
    }

    /// Downloads to a file of at most `limit` bytes.
    pub(super) fn download(
        &self,
        address: &Address,
        headers: &BTreeMap<String, String>,
        decoding: Decoding,
        to: &Path,
        limit: u64,
    ) -> Result<(), FetchError> {
        let body = self.open(address, headers, decoding)?;
        let mut file = File::create_new(to).map_err(FetchError::io("cannot write the download"))?;
        let mut left = limit;
        let mut counted = Counted::new(body, &mut left, limit, "bytes to download");
        match io::copy(&mut counted, &mut file) {
            Ok(_) => Ok(()),
            Err(error) => match FetchError::io("the download broke off")(error) {
                FetchError::Io { source, .. } => {
                    Err(FetchError::Unavailable(format!("the download broke off: {source}")))
                }
                other => Err(other),
            },
        }
    }

    /// Reads a short text.
    pub(super) fn text(
        &self,
        address: &Address,
        headers: &BTreeMap<String, String>,
    ) -> Result<String, FetchError> {
        let mut text = String::new();
        let body = self.open(address, headers, Decoding::Always)?;
        let read = body.take(MAX_TEXT).read_to_string(&mut text);
        read.map_err(|error| FetchError::Unavailable(format!("the answer broke off: {error}")))?;
        Ok(text)
    }

    /// Asks for something that the caller reads, and counts.
    pub(super) fn open(
        &self,
        address: &Address,
        headers: &BTreeMap<String, String>,
        decoding: Decoding,
    ) -> Result<Box<dyn Read>, FetchError> {
        let response = self.follow(Hop::first(address, headers))?;
        let status = response.status();
        if !delivers_content(status) {
            return Err(FetchError::Unavailable(format!("bad response code: {}", status.as_u16())));
        }

        // A job that asks for an encoding wants those bytes.
        let wants_encoded = headers.keys().any(|name| name.eq_ignore_ascii_case("accept-encoding"));
        let decoding = if wants_encoded { Decoding::Never } else { decoding };
        let length = response.body().content_length();
        decoding
            .content(response)
            .map(|body| self.meter.measure(body, length))
            .map_err(|error| FetchError::Unavailable(format!("the download broke off: {error}")))
    }

    /// Follows redirects here and not in the library, so that each has its own proxy and credentials.
    fn follow(&self, mut hop: Hop) -> Result<Response<Body>, FetchError> {
        let start = Instant::now();
        for _ in 0..=MAX_REDIRECTS {
            let response = call(|| self.request(&hop, self.timeout.saturating_sub(start.elapsed())))?;
            let Some(location) = redirect_location(&response) else { return Ok(response) };
            hop = hop.follow(&location)?;
        }
        Err(FetchError::Unavailable("too many redirects".to_owned()))
    }

    fn request(&self, hop: &Hop, timeout: Duration) -> RequestBuilder<WithoutBody> {
        let request = self.agent.get(&hop.url).config().timeout_global(Some(timeout)).build();
        hop.headers().fold(request, |request, (name, value)| request.header(name, value.as_bytes()))
    }
}

fn redirect_location(response: &Response<Body>) -> Option<String> {
    let is_redirect = response.status().is_redirection() && response.status() != StatusCode::NOT_MODIFIED;
    let location = response.headers().get_all(LOCATION).iter().next_back()?;
    (is_redirect && !location.is_empty()).then(|| percent_encode(location.as_bytes(), CONTROLS).to_string())
}

/// Sends a request, through a proxy if the environment says so.
fn call(request: impl Fn() -> RequestBuilder<WithoutBody>) -> Result<Response<Body>, FetchError> {
    let url = request().uri_ref().cloned().unwrap_or_default();
    let route = Route::choose(&url, |name| std::env::var(name).ok())?;
    let outcome = match &route {
        Some(route) => route.call(request),
        None => request().call(),
    };
    outcome.map_err(|error| match (error, route.map(|route| route.address())) {
        (error @ (ureq::Error::Http(_) | ureq::Error::BadUri(_)), _) => {
            FetchError::Unusable(error.to_string())
        }
        (error, Some(proxy)) => FetchError::Unavailable(format!("through the proxy {proxy}: {error}")),
        (error, None) => FetchError::Unavailable(error.to_string()),
    })
}

fn settings(insecure: bool, cas: &[CertificateDer<'_>]) -> ConfigBuilder<AgentScope> {
    let cas: Vec<_> = cas.iter().map(|der| Certificate::from_der(der).to_owned()).collect();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let tls = TlsConfig::builder()
        .disable_verification(insecure)
        .root_certs(RootCerts::new_with_certs(&cas))
        .unversioned_rustls_crypto_provider(provider)
        .build();
    Agent::config_builder()
        .http_status_as_error(false)
        .proxy(None)
        .max_redirects(0)
        .user_agent("nomadctl")
        .tls_config(tls)
}

/// Whether the body is what was asked for. Some successes only say that it is not ready, or that there is none.
fn delivers_content(status: StatusCode) -> bool {
    status.is_success()
        && ![StatusCode::ACCEPTED, StatusCode::NO_CONTENT, StatusCode::RESET_CONTENT].contains(&status)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_success_without_the_file_is_not_a_download() {
        for (code, expected) in
            [(200, true), (202, false), (204, false), (205, false), (206, true), (404, false)]
        {
            assert_eq!(delivers_content(StatusCode::from_u16(code).expect("status")), expected, "{code}");
        }
    }
}
