//! Choice of a proxy by `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`, and tunnels through it.
//!
//! Limits: HTTP and HTTPS proxies with basic authentication; no SOCKS.

use std::fmt;

use http_body_util::Empty;
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper::header::{HOST, HeaderValue, PROXY_AUTHORIZATION};
use hyper::{Request, StatusCode, Uri};
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use hyper_util::rt::TokioIo;
use tokio::task::JoinSet;

use crate::endpoint::split_port;
use crate::{ConnectError, Endpoint, ProxyError, Stream};

/// The values of the proxy variables.
#[derive(Clone, Default)]
pub(crate) struct Proxies {
    http: Option<String>,
    https: Option<String>,
    no_proxy: String,
}

impl Proxies {
    pub(crate) fn from_variables(variable: impl Fn(&str) -> Option<String>) -> Self {
        let either_case = |name: &str| variable(name).or_else(|| variable(&name.to_ascii_lowercase()));
        Self {
            http: either_case("HTTP_PROXY"),
            https: either_case("HTTPS_PROXY"),
            no_proxy: either_case("NO_PROXY").unwrap_or_default(),
        }
    }

    /// Returns the proxy for a server, or `None` to connect directly.
    pub(crate) fn select(&self, server: &Endpoint, uses_tls: bool) -> Result<Option<Proxy>, ConnectError> {
        let (variable, url) =
            if uses_tls { ("HTTPS_PROXY", &self.https) } else { ("HTTP_PROXY", &self.http) };
        let Some(url) = url.as_deref().filter(|_| !server.is_local()) else { return Ok(None) };

        // The matcher does not tell an exempt server from a malformed URL, and a typo must not bypass the proxy.
        if is_exempt(&self.no_proxy, server.authority()) {
            return Ok(None);
        }
        let intercept =
            Matcher::builder().all(url.trim()).build_lossy().intercept(&target(server.authority())?);
        let proxy = intercept.as_ref().and_then(Proxy::new);
        Ok(Some(proxy.ok_or(ProxyError::InvalidUrl { variable })?))
    }
}

/// Whether a value of `NO_PROXY` lists the server at `host:port`.
#[must_use]
pub fn is_exempt(no_proxy: &str, server: &str) -> bool {
    // The matcher lacks some entries that Go programs accept: ports, `*.domain`, and `*` for IP addresses.
    let (server_host, server_port) = split_port(server);
    let hosts = no_proxy.split(',').filter_map(|entry| match split_port(entry.trim()) {
        (_, port @ Some(_)) if port != server_port => None,
        ("*", _) => Some(server_host),
        (host, _) => Some(host.trim_start_matches('*')),
    });
    let matcher =
        Matcher::builder().all("http://placeholder").no(hosts.collect::<Vec<_>>().join(",")).build_lossy();
    target(server).is_ok_and(|target| matcher.intercept(&target).is_none())
}

fn target(server: &str) -> Result<Uri, hyper::http::Error> {
    Uri::builder().scheme("http").authority(server).path_and_query("/").build()
}

/// The URLs are left out, since they may contain passwords.
impl fmt::Debug for Proxies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Proxies").field("no_proxy", &self.no_proxy).finish_non_exhaustive()
    }
}

#[derive(Clone)]
pub(crate) struct Proxy {
    pub(crate) endpoint: Endpoint,
    pub(crate) uses_tls: bool,
    authorization: Option<HeaderValue>,
}

impl Proxy {
    fn new(intercept: &Intercept) -> Option<Self> {
        let uri = intercept.uri();
        let (uses_tls, default_port) = match uri.scheme_str()? {
            "http" => (false, 80),
            "https" => (true, 443),
            _ => return None,
        };
        let (_, port) = split_port(uri.authority()?.as_str());
        let port: u16 = port.map_or(Ok(default_port), str::parse).ok()?;

        let endpoint = Endpoint::Tcp(format!("{}:{port}", uri.host()?));
        Some(Self { endpoint, uses_tls, authorization: intercept.basic_auth().cloned() })
    }

    /// Turns a connection to this proxy into one to `server`, with a `CONNECT` request.
    pub(crate) async fn tunnel(
        &self,
        stream: Box<dyn Stream>,
        server: &Endpoint,
    ) -> Result<Box<dyn Stream>, ConnectError> {
        let authority = server.authority();
        let mut request = Request::connect(authority).header(HOST, authority).body(Empty::<Bytes>::new())?;
        self.authorize(&mut request);

        let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
        let mut driver = JoinSet::new();
        driver.spawn(connection.with_upgrades());

        let response = sender.send_request(request).await?;
        if !response.status().is_success() {
            return Err(self.refusal(response.status()));
        }
        Ok(Box::new(TokioIo::new(hyper::upgrade::on(response).await?)))
    }

    pub(crate) fn authorize<B>(&self, request: &mut Request<B>) {
        if let Some(authorization) = &self.authorization {
            request.headers_mut().insert(PROXY_AUTHORIZATION, authorization.clone());
        }
    }

    pub(crate) fn refusal(&self, status: StatusCode) -> ConnectError {
        ProxyError::Refused { proxy: self.endpoint.authority().to_owned(), status }.into()
    }

    /// Names this proxy in an error, which would otherwise look like one of the server.
    pub(crate) fn blame(&self, error: ConnectError) -> ConnectError {
        if matches!(error, ConnectError::Proxy(_)) {
            return error;
        }
        ProxyError::Unreachable { proxy: self.endpoint.authority().to_owned(), source: Box::new(error) }
            .into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the proxy for a URL, `direct`, or the error.
    fn route(variables: &[(&str, &str)], url: &str) -> String {
        let proxies = Proxies::from_variables(|wanted| {
            variables.iter().find(|(name, _)| *name == wanted).map(|(_, value)| (*value).to_owned())
        });
        let (scheme, address) = url.split_once("://").unwrap();
        let server =
            if scheme == "unix" { Endpoint::Unix(address.into()) } else { Endpoint::Tcp(address.into()) };

        match proxies.select(&server, scheme == "https") {
            Ok(Some(proxy)) => proxy.endpoint.authority().to_owned(),
            Ok(None) => "direct".to_owned(),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn each_scheme_has_its_variable_and_upper_case_wins() {
        let variables =
            [("HTTP_PROXY", "upper:3128"), ("http_proxy", "lower"), ("https_proxy", "https://tls/")];
        assert_eq!(route(&variables, "http://a.test:80"), "upper:3128");
        assert_eq!(route(&variables, "https://a.test:443"), "tls:443");
        assert_eq!(route(&variables[1..], "http://a.test:80"), "lower:80");
        assert_eq!(route(&variables[..2], "https://a.test:443"), "direct");
    }

    #[test]
    fn this_host_is_never_reached_through_a_proxy() {
        let variables = [("HTTP_PROXY", "proxy:1")];
        for host in ["LocalHost.", "a.localhost", "127.8.0.1", "[::1]", "[::ffff:127.0.0.1]", "0.0.0.0"] {
            assert_eq!(route(&variables, &format!("http://{host}:80")), "direct", "{host}");
        }
        assert_eq!(route(&variables, "unix:///run/a.sock"), "direct");
    }

    #[test]
    fn no_proxy_takes_domains_networks_and_ports() {
        for (no_proxy, server, expected) in [
            ("b.test, a.test", "www.a.test:80", "direct"),
            ("a.test", "beta.test:80", "proxy:1"),
            ("*.a.test", "www.a.test:80", "direct"),
            ("a.test:80", "a.test:80", "direct"),
            ("a.test:81", "a.test:80", "proxy:1"),
            ("192.0.2.0/25", "192.0.2.7:80", "direct"),
            ("192.0.2.0/25", "192.0.2.200:80", "proxy:1"),
            ("2001:db8::/32", "[2001:db8::1]:80", "direct"),
            ("[2001:db8::1]:80", "[2001:db8::1]:80", "direct"),
            ("*", "192.0.2.7:80", "direct"),
        ] {
            let variables = [("HTTP_PROXY", "proxy:1"), ("no_proxy", no_proxy)];
            assert_eq!(route(&variables, &format!("http://{server}")), expected, "{no_proxy}");
        }
    }

    #[test]
    fn an_unusable_url_is_an_error_unless_the_server_is_exempt() {
        for url in ["socks5://proxy:1080", "http://user:hunter2@pro xy", "http://proxy:99999"] {
            let variables = [("HTTP_PROXY", url), ("NO_PROXY", "b.test")];
            assert_eq!(
                route(&variables, "http://a.test:80"),
                "HTTP_PROXY is not a valid http:// or https:// URL"
            );
            assert_eq!(route(&variables, "http://b.test:80"), "direct");
        }
    }
}
