//! Requests through the HTTP proxy that the environment names. Some proxies allow nothing but `CONNECT`, and most allow that only to
//! port 443, so a request asks for a tunnel first, and then sends an `http://` URL to the proxy itself.

use ureq::http::{Response, StatusCode, Uri};
use ureq::typestate::WithoutBody;
use ureq::{Body, Error, Proxy, ProxyProtocol, RequestBuilder};

use crate::error::FetchError;

/// The answers of a proxy that allows nothing but tunnels.
const REFUSALS: [StatusCode; 3] =
    [StatusCode::FORBIDDEN, StatusCode::METHOD_NOT_ALLOWED, StatusCode::NOT_IMPLEMENTED];

/// The two ways through a proxy.
pub(super) struct Route {
    tunnel: Proxy,
    forward: Proxy,
}

impl Route {
    /// Returns the route for a URL; `None` if it takes no proxy. The variable of another scheme serves if its own is not set.
    ///
    /// # Errors
    /// The variable names no HTTP proxy, and the server is not exempt.
    pub(super) fn choose(
        url: &Uri,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Option<Self>, FetchError> {
        let set = |name: &str| variable(name).filter(|value| !value.trim().is_empty());
        let either_case = |name: &str| set(name).or_else(|| set(&name.to_ascii_lowercase()));
        let (names, default_port) = if url.scheme_str() == Some("https") {
            (["HTTPS_PROXY", "ALL_PROXY", "HTTP_PROXY"], 443)
        } else {
            (["HTTP_PROXY", "ALL_PROXY", "HTTPS_PROXY"], 80)
        };
        let Some((name, value)) = names.into_iter().find_map(|name| Some((name, either_case(name)?))) else {
            return Ok(None);
        };

        let (no_proxy, host) = (either_case("NO_PROXY").unwrap_or_default(), url.host().unwrap_or_default());
        if no_proxy.split(',').any(|entry| matches_in_part(entry.trim(), host))
            || connector::is_exempt(&no_proxy, &format!("{host}:{}", url.port_u16().unwrap_or(default_port)))
        {
            return Ok(None);
        }

        let unusable = || FetchError::Unavailable(format!("{name} is not a valid http:// or https:// URL"));
        Self::new(value.trim()).map(Some).ok_or_else(unusable)
    }

    fn new(url: &str) -> Option<Self> {
        let is_http = |proxy: &Proxy| matches!(proxy.protocol(), ProxyProtocol::Http | ProxyProtocol::Https);
        let proxy = Proxy::new(url).ok().filter(is_http)?;
        let build = |tunnels| {
            let mut builder = Proxy::builder(proxy.protocol()).host(proxy.host()).port(proxy.port());
            if let Some(username) = proxy.username() {
                builder = builder.username(username);
            }
            if let Some(password) = proxy.password() {
                builder = builder.password(password);
            }
            builder.force_tunnel(tunnels).build().ok()
        };
        Some(Self { tunnel: build(true)?, forward: build(false)? })
    }

    /// Returns the proxy's address.
    pub(super) fn address(&self) -> String {
        format!("{}:{}", self.tunnel.host(), self.tunnel.port())
    }

    /// Sends a request through a tunnel. If that is refused or broken off, it is sent once more without one.
    pub(super) fn call(
        &self,
        request: impl Fn() -> RequestBuilder<WithoutBody>,
    ) -> Result<Response<Body>, Error> {
        let through = |proxy: &Proxy| request().config().proxy(Some(proxy.clone())).build().call();
        match through(&self.tunnel) {
            Err(Error::ConnectProxyFailed(reason)) => match through(&self.forward)? {
                // Either answer may be the one that tells the cause.
                refusal if REFUSALS.contains(&refusal.status()) => Err(Error::ConnectProxyFailed(format!(
                    "{reason}; without a tunnel, bad response code: {}",
                    refusal.status().as_u16()
                ))),
                response => Ok(response),
            },
            Err(Error::Io(_) | Error::Protocol(_)) => through(&self.forward),
            outcome => outcome,
        }
    }
}

/// Whether a host begins or ends as an entry of `NO_PROXY` such as `192.168.*`, `192.168.` or `*-internal.corp` says.
fn matches_in_part(entry: &str, host: &str) -> bool {
    let (entry, host) = (entry.to_ascii_lowercase(), host.to_ascii_lowercase());
    let prefix = entry.strip_suffix('*').or_else(|| entry.ends_with('.').then_some(&entry));
    prefix.is_some_and(|prefix| host.starts_with(prefix))
        || entry.strip_prefix('*').is_some_and(|suffix| host.ends_with(suffix))
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::{SocketAddr, TcpListener, TcpStream};
    use std::thread::JoinHandle;

    use ureq::Agent;

    use super::*;

    const FILE: &str = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi";
    const GRANTED: &str = "HTTP/1.1 200 Connection established\r\n\r\n";
    const REFUSED: &str = "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n";
    const CREDENTIALS: &str = "proxy-authorization: Basic YW5uOnNAY3JldA==";

    /// Gives each connection its answers in turn, and returns the heads of the requests.
    fn serve(connections: &'static [&'static [&'static str]]) -> (SocketAddr, JoinHandle<Vec<Vec<String>>>) {
        let answer = |mut stream: &TcpStream, text: &str| {
            let lines = BufReader::new(stream).lines().map(Result::unwrap);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            stream.write_all(text.as_bytes()).unwrap();
            head
        };
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let heads = std::thread::spawn(move || {
            let mut heads = Vec::new();
            for answers in connections {
                let (stream, _) = listener.accept().unwrap();
                heads.extend(answers.iter().map(|text| answer(&stream, text)));
            }
            heads
        });
        (address, heads)
    }

    fn choose(url: &str, variables: &[(&str, &str)]) -> Result<Option<Route>, FetchError> {
        let value = |wanted: &str| {
            variables.iter().find(|(name, _)| *name == wanted).map(|(_, value)| (*value).to_owned())
        };
        Route::choose(&url.parse().unwrap(), value)
    }

    /// Returns the proxy for a URL, `direct`, or the error.
    fn way(url: &str, variables: &[(&str, &str)]) -> String {
        match choose(url, variables) {
            Ok(route) => route.map_or_else(|| "direct".to_owned(), |route| route.address()),
            Err(error) => error.to_string(),
        }
    }

    fn call(url: &str, proxy: SocketAddr) -> Result<Response<Body>, Error> {
        let proxy = format!("http://ann:s%40cret@{proxy}");
        let route = choose(url, &[("HTTP_PROXY", &proxy)]).unwrap().unwrap();
        let agent = Agent::config_builder().http_status_as_error(false).proxy(None).build().new_agent();
        route.call(|| agent.get(url))
    }

    fn fetch(url: &str, proxy: SocketAddr) -> String {
        call(url, proxy).unwrap().body_mut().read_to_string().unwrap()
    }

    fn has_credentials(head: &[String]) -> bool {
        head.iter().any(|line| line.eq_ignore_ascii_case(CREDENTIALS))
    }

    #[test]
    fn a_proxy_that_grants_a_tunnel_is_asked_for_nothing_else() {
        let (proxy, heads) = serve(&[&[GRANTED, FILE]]);
        assert_eq!(fetch("http://files.test:81/a?b", proxy), "hi");

        let heads = heads.join().unwrap();
        assert_eq!([&heads[0][0], &heads[1][0]], ["CONNECT files.test:81 HTTP/1.1", "GET /a?b HTTP/1.1"]);
        assert!(has_credentials(&heads[0]) && !has_credentials(&heads[1]), "{heads:?}");
    }

    #[test]
    fn a_proxy_without_a_working_tunnel_gets_the_whole_url_and_its_credentials() {
        let behaviours: [&[&[&str]]; 3] =
            [&[&[REFUSED], &[FILE]], &[&[""], &[FILE]], &[&[GRANTED, ""], &[FILE]]];
        for connections in behaviours {
            let (proxy, heads) = serve(connections);
            assert_eq!(fetch("http://files.test:81/a?b", proxy), "hi");

            let last = heads.join().unwrap().pop().unwrap();
            assert_eq!(last[0], "GET http://files.test:81/a?b HTTP/1.1");
            assert!(has_credentials(&last), "{last:?}");
        }
    }

    #[test]
    fn a_refusal_does_not_hide_why_the_tunnel_failed() {
        let (proxy, _) = serve(&[&["HTTP/1.1 503 Service Unavailable\r\n\r\n"], &[REFUSED]]);
        let error = call("http://files.test/a", proxy).unwrap_err().to_string();
        assert!(error.contains("503") && error.ends_with("bad response code: 403"), "{error}");
    }

    #[test]
    fn the_scheme_chooses_between_two_proxies_and_one_serves_both() {
        let both = [("http_proxy", "http://plain:1"), ("HTTPS_PROXY", "http://tls:2 ")];
        assert_eq!([way("http://a/", &both), way("https://a/", &both)], ["plain:1", "tls:2"]);
        assert_eq!([way("https://a/", &both[..1]), way("http://a/", &both[1..])], ["plain:1", "tls:2"]);
        assert_eq!(way("http://a/", &[("HTTP_PROXY", "")]), "direct");
    }

    #[test]
    fn a_proxy_that_cannot_be_used_is_not_bypassed() {
        for url in ["socks5://proxy:1080", "http://ann:a b@proxy:3128"] {
            assert_eq!(
                way("https://a/", &[("HTTPS_PROXY", url)]),
                "HTTPS_PROXY is not a valid http:// or https:// URL"
            );
            for exempt in ["192.168.1.1", "192.168.*", "192.168.", "*"] {
                assert_eq!(
                    way("https://192.168.1.1/", &[("HTTPS_PROXY", url), ("NO_PROXY", exempt)]),
                    "direct"
                );
            }
        }
    }

    #[test]
    fn exemptions_have_the_forms_of_the_manual() {
        let variables = [
            ("HTTP_PROXY", "http://proxy:1"),
            ("NO_PROXY", "10.0.0.0/8, corp.test,one:81,192.168.*,fd00::/8,*-in.test"),
        ];
        for host in
            ["10.9.0.1", "corp.test", "files.corp.test", "one:81", "192.168.1.1", "[fd00::1]", "a-IN.test"]
        {
            assert_eq!(way(&format!("http://{host}/"), &variables), "direct", "{host}");
        }
        for host in ["11.0.0.1", "othercorp.test", "one", "127.0.0.1"] {
            assert_eq!(way(&format!("http://{host}/"), &variables), "proxy:1", "{host}");
        }
    }
}
