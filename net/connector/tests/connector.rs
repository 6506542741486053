//! Requests to mock servers, directly and through mock proxies.
#![expect(clippy::unwrap_used, reason = "a failed unwrap is a failed test")]

use connector::fixture::Security::{MutualTls, Plain};
use connector::fixture::{Certificates, Mock, Security, response};
use connector::{CaLocations, Connector, Endpoint, Tls, Trust};
use http_body_util::{BodyExt, Empty};
use hyper::Request;
use hyper::body::Bytes;

const REMOTE: &str = "remote.invalid:4646";
/// The header for `user:p@ss`.
const CREDENTIALS: &str = "proxy-authorization: Basic dXNlcjpwQHNz";

fn hello(security: Security<'_>) -> Mock {
    Mock::server(security, |_| response(200, "hello"))
}

fn connector(variables: &[(&str, &str)]) -> Connector {
    Connector::from_variables(|wanted| {
        variables.iter().find(|(name, _)| *name == wanted).map(|(_, value)| (*value).to_owned())
    })
}

/// Returns the body of the response, or the error.
async fn get(variables: &[(&str, &str)], address: &str, tls: Option<&Tls>) -> String {
    let request = Request::get("/a?b").header("host", address).body(Empty::<Bytes>::new()).unwrap();
    match connector(variables).send(&Endpoint::Tcp(address.to_owned()), tls, request).await {
        Ok((response, _connection)) => {
            String::from_utf8_lossy(&response.collect().await.unwrap().to_bytes()).into_owned()
        }
        Err(error) => text::with_causes(&error),
    }
}

#[tokio::test]
async fn plain_requests_reach_the_proxy_with_an_absolute_url() {
    let proxy = hello(Plain);
    let url = format!("http://user:p%40ss@{}", proxy.address);

    assert_eq!(get(&[("HTTP_PROXY", ""), ("http_proxy", &url)], REMOTE, None).await, "hello");
    assert_eq!(proxy.request_lines(), ["GET http://remote.invalid:4646/a?b"]);
    assert!(proxy.requests()[0].contains(CREDENTIALS));
}

#[tokio::test]
async fn tls_is_tunnelled_and_only_the_proxy_sees_its_credentials() {
    let certificates = Certificates::generate();
    for (scheme, security) in [("http", Plain), ("https", Security::Tls(&certificates))] {
        let server = hello(Security::Tls(&certificates));
        let proxy = Mock::proxy(security, &server);
        let url = format!("{scheme}://user:p%40ss@{}", proxy.address);
        let variables = [("HTTPS_PROXY", url.as_str()), ("SSL_CERT_FILE", &certificates.path("ca.pem"))];

        assert_eq!(get(&variables, REMOTE, Some(&Tls::default())).await, "hello");
        assert_eq!(proxy.request_lines(), ["CONNECT remote.invalid:4646"]);
        assert!(proxy.requests()[0].contains(CREDENTIALS));
        assert_eq!(server.requests(), ["GET /a?b HTTP/1.1\r\nhost: remote.invalid:4646\r\n\r\n"]);
    }
}

#[tokio::test]
async fn errors_name_the_proxy_but_not_its_password() {
    let proxy = Mock::server(Plain, |_| response(407, ""));
    let url = format!("http://user:hunter2@{}", proxy.address);
    for tls in [None, Some(&Tls::default())] {
        assert_eq!(
            get(&[("HTTP_PROXY", &url), ("HTTPS_PROXY", &url)], REMOTE, tls).await,
            format!("the proxy {} responded with 407 Proxy Authentication Required", proxy.address)
        );
    }
    assert!(!format!("{:?}", connector(&[("HTTP_PROXY", &url)])).contains("hunter2"));

    let broken = Mock::server(Plain, |_| String::new());
    let error = get(&[("HTTPS_PROXY", &broken.address)], REMOTE, Some(&Tls::default())).await;
    assert!(error.starts_with(&format!("cannot connect through the proxy {}: ", broken.address)), "{error}");
}

#[tokio::test]
async fn a_server_is_verified_with_the_given_cas_or_else_those_of_the_system() {
    let (certificates, other) = (Certificates::generate(), Certificates::generate());
    let server = hello(Security::Tls(&certificates));
    let ca = certificates.path("ca.pem");
    let dirs = format!("{}:{}", other.dir().display(), certificates.dir().display());

    for (variable, trust, expected) in [
        (None, Trust::System, "invalid peer certificate"),
        (Some(("SSL_CERT_FILE", ca.as_str())), Trust::System, "hello"),
        (Some(("SSL_CERT_DIR", &dirs)), Trust::System, "hello"),
        (Some(("SSL_CERT_FILE", &ca)), Trust::Path(other.dir().into()), "invalid peer certificate"),
        (None, Trust::Path(ca.clone().into()), "hello"),
        (None, Trust::Path(certificates.dir().into()), "hello"),
        (None, Trust::Pem(std::fs::read_to_string(&ca).unwrap()), "hello"),
        (None, Trust::Unverified, "hello"),
        (None, Trust::Path(other.path("absent").into()), "cannot read CA certificate"),
        (None, Trust::Path(other.path("key.pem").into()), "key.pem does not contain a valid CA certificate"),
    ] {
        let tls = Tls { trust, ..Tls::default() };
        let outcome = get(variable.as_slice(), &server.address, Some(&tls)).await;
        assert!(outcome.contains(expected), "{variable:?}, {tls:?}: {outcome}");
    }
}

#[test]
fn the_bundle_and_the_directories_add_up() {
    let (first, second) = (Certificates::generate(), Certificates::generate());
    let locations = CaLocations { file: Some(first.path("ca.pem").into()), dirs: vec![second.dir().into()] };
    assert_eq!(locations.load().len(), 2);
}

#[tokio::test]
async fn mutual_tls_needs_the_client_certificate_and_the_right_name() {
    let certificates = Certificates::generate();
    let server = hello(MutualTls(&certificates));
    let mut tls = Tls { trust: Trust::Path(certificates.dir().into()), ..Tls::default() };
    assert_ne!(get(&[], &server.address, Some(&tls)).await, "hello");

    tls.identity = Some(certificates.identity());
    assert_eq!(get(&[], &server.address, Some(&tls)).await, "hello");

    tls.server_name = Some("other.invalid".to_owned());
    let error = get(&[], &server.address, Some(&tls)).await;
    assert!(error.contains("not valid for name"), "{error}");
}
