//! Requests through an HTTP proxy. Some proxies allow nothing but `CONNECT`, and most allow that only to port 443, so a request
//! asks for a tunnel first, and then sends an `http://` URL to the proxy itself.

use ureq::http::{Response, StatusCode};
use ureq::typestate::WithoutBody;
use ureq::{Body, Error, Proxy, ProxyProtocol, RequestBuilder};

/// The answers of a proxy that allows nothing but tunnels.
const REFUSALS: [StatusCode; 3] =
    [StatusCode::FORBIDDEN, StatusCode::METHOD_NOT_ALLOWED, StatusCode::NOT_IMPLEMENTED];

/// A proxy that is asked for a tunnel whatever the URL's scheme.
pub(super) struct Tunnel(Proxy);

impl Tunnel {
    /// Takes the proxy that the environment names; `None` if it is no HTTP proxy.
    pub(super) fn from_environment(proxy: &Proxy) -> Option<Self> {
        // A `Proxy` does not show its exemptions.
        let no_proxy = std::env::var("NO_PROXY").or_else(|_| std::env::var("no_proxy"));
        Self::new(proxy, &no_proxy.unwrap_or_default())
    }

    fn new(proxy: &Proxy, no_proxy: &str) -> Option<Self> {
        if !matches!(proxy.protocol(), ProxyProtocol::Http | ProxyProtocol::Https) {
            return None;
        }
        let mut builder =
            Proxy::builder(proxy.protocol()).host(proxy.host()).port(proxy.port()).force_tunnel(true);
        if let Some(username) = proxy.username() {
            builder = builder.username(username);
        }
        if let Some(password) = proxy.password() {
            builder = builder.password(password);
        }
        for exempt in no_proxy.split(',').map(str::trim).filter(|exempt| !exempt.is_empty()) {
            builder = builder.no_proxy(exempt);
        }
        builder.build().ok().map(Self)
    }

    /// Sends a request through the tunnel. If that is refused or broken off, it is sent once more as its agent would send it.
    pub(super) fn call(
        &self,
        request: impl Fn() -> RequestBuilder<WithoutBody>,
    ) -> Result<Response<Body>, Error> {
        match request().config().proxy(Some(self.0.clone())).build().call() {
            Err(Error::ConnectProxyFailed(reason)) => match request().call()? {
                // Either answer may be the one that tells the cause.
                refusal if REFUSALS.contains(&refusal.status()) => Err(Error::ConnectProxyFailed(format!(
                    "{reason}; without a tunnel, bad response code: {}",
                    refusal.status().as_u16()
                ))),
                response => Ok(response),
            },
            Err(Error::Io(_) | Error::Protocol(_)) => request().call(),
            outcome => outcome,
        }
    }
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

    fn call(url: &str, proxy: SocketAddr, no_proxy: &str) -> Result<Response<Body>, Error> {
        let proxy = Proxy::new(&format!("http://ann:s%40cret@{proxy}")).unwrap();
        let tunnel = Tunnel::new(&proxy, no_proxy).unwrap();
        let agent =
            Agent::config_builder().http_status_as_error(false).proxy(Some(proxy)).build().new_agent();
        tunnel.call(|| agent.get(url))
    }

    fn fetch(url: &str, proxy: SocketAddr, no_proxy: &str) -> String {
        call(url, proxy, no_proxy).unwrap().body_mut().read_to_string().unwrap()
    }

    fn has_credentials(head: &[String]) -> bool {
        head.iter().any(|line| line.eq_ignore_ascii_case(CREDENTIALS))
    }

    #[test]
    fn a_proxy_that_grants_a_tunnel_is_asked_for_nothing_else() {
        let (proxy, heads) = serve(&[&[GRANTED, FILE]]);
        assert_eq!(fetch("http://files.test:81/a?b", proxy, ""), "hi");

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
            assert_eq!(fetch("http://files.test:81/a?b", proxy, ""), "hi");

            let last = heads.join().unwrap().pop().unwrap();
            assert_eq!(last[0], "GET http://files.test:81/a?b HTTP/1.1");
            assert!(has_credentials(&last), "{last:?}");
        }
    }

    #[test]
    fn a_refusal_does_not_hide_why_the_tunnel_failed() {
        let (proxy, _) = serve(&[&["HTTP/1.1 503 Service Unavailable\r\n\r\n"], &[REFUSED]]);
        let error = call("http://files.test/a", proxy, "").unwrap_err().to_string();
        assert!(error.contains("503") && error.ends_with("bad response code: 403"), "{error}");
    }

    #[test]
    fn an_exempt_host_gets_no_tunnel() {
        let (server, heads) = serve(&[&[FILE]]);
        assert_eq!(fetch(&format!("http://{server}/a"), server, "other.test, 127.0.0.1"), "hi");
        assert_eq!(heads.join().unwrap()[0][0], "GET /a HTTP/1.1");
    }
}
