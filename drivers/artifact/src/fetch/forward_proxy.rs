//! Plain HTTP through a proxy, as requests with a whole URL. `ureq` would ask for a tunnel, which most proxies grant to port 443 only.

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, DefaultConnector, NextTimeout, TcpConnector, Transport,
};
use ureq::{Error, Proxy, ProxyProtocol};

/// Connects like [`DefaultConnector`], except for plain HTTP through a plain proxy.
#[derive(Debug, Default)]
pub(super) struct ForwardingConnector(DefaultConnector);

impl Connector for ForwardingConnector {
    type Out = Box<dyn Transport>;

    fn connect(
        &self,
        details: &ConnectionDetails<'_>,
        chained: Option<()>,
    ) -> Result<Option<Self::Out>, Error> {
        let forwards = |proxy: &&Proxy| {
            proxy.protocol() == ProxyProtocol::Http && !details.needs_tls() && !proxy.is_no_proxy(details.uri)
        };
        let Some(proxy) = details.config.proxy().filter(forwards) else {
            return self.0.connect(details, chained);
        };

        let to_proxy = ConnectionDetails {
            uri: proxy.uri(),
            addrs: details.resolver.resolve(proxy.uri(), details.config, details.timeout)?,
            current_time: Arc::clone(&details.current_time),
            run_connector: Arc::clone(&details.run_connector),
            register_shutdown: Arc::clone(&details.register_shutdown),
            ..*details
        };
        let port = details.uri.port().map(|port| format!(":{port}")).unwrap_or_default();
        let origin = format!("http://{}{port}", details.uri.host().unwrap_or_default());
        let stream = TcpConnector::default().connect(&to_proxy, chained)?;
        Ok(stream.map(|stream| Box::new(Forwarded { stream, origin, credentials: credentials(proxy) }) as _))
    }
}

/// Returns the header that the proxy's user needs, with its line break; empty without a user.
fn credentials(proxy: &Proxy) -> String {
    let Some(user) = proxy.username() else { return String::new() };
    let secret = STANDARD.encode(format!("{user}:{}", proxy.password().unwrap_or_default()));
    format!("Proxy-Authorization: Basic {secret}\r\n")
}

/// A connection to a proxy that is used for one server.
struct Forwarded<T> {
    stream: T,
    origin: String,
    credentials: String,
}

impl<T> std::fmt::Debug for Forwarded<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Forwarded").field("origin", &self.origin).finish_non_exhaustive()
    }
}

impl<T: Transport> Transport for Forwarded<T> {
    fn buffers(&mut self) -> &mut dyn Buffers {
        self.stream.buffers()
    }

    /// Downloads send nothing but the heads of `GET` requests.
    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        let output = self.stream.buffers().output();
        let (capacity, request) = (output.len(), &output[..amount]);
        let line_end =
            request.iter().position(|byte| *byte == b'\n').filter(|_| request.starts_with(b"GET /"));
        let Some(line_end) = line_end else { return self.stream.transmit_output(amount, timeout) };

        let (target, headers) = request["GET ".len()..].split_at(line_end + 1 - "GET ".len());
        let rewritten =
            [b"GET ", self.origin.as_bytes(), target, self.credentials.as_bytes(), headers].concat();
        rewritten.chunks(capacity).try_for_each(|chunk| {
            self.stream.buffers().output()[..chunk.len()].copy_from_slice(chunk);
            self.stream.transmit_output(chunk.len(), timeout)
        })
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        self.stream.await_input(timeout)
    }

    fn is_open(&mut self) -> bool {
        self.stream.is_open()
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;

    use ureq::Agent;
    use ureq::unversioned::resolver::DefaultResolver;

    use super::*;

    #[test]
    fn a_proxy_gets_the_whole_url_and_its_credentials() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let proxy = Proxy::new(&format!("http://ann:secret@{}", listener.local_addr().unwrap())).unwrap();
        let server = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let lines = BufReader::new(&stream).lines().map(Result::unwrap);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi").unwrap();
            head
        });

        let config = Agent::config_builder().proxy(Some(proxy)).build();
        let agent = Agent::with_parts(config, ForwardingConnector::default(), DefaultResolver::default());
        let body = agent.get("http://files.test:81/a?b").call().unwrap().body_mut().read_to_string().unwrap();

        assert_eq!(body, "hi");
        let head = server.join().unwrap();
        assert_eq!(
            head[..2],
            ["GET http://files.test:81/a?b HTTP/1.1", "Proxy-Authorization: Basic YW5uOnNlY3JldA=="]
        );
    }
}
