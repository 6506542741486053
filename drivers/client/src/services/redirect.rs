//! One request on the way to the answer of an HTTP check, and the next one when it is sent elsewhere.

use connector::{ConnectError, Tls};
use http_body_util::Full;
use hyper::body::Bytes;
use hyper::{Request, StatusCode};
use url::Url;

use super::http::HttpAnswer;

/// One request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Step {
    /// `host:port`.
    pub(super) address: String,
    /// The TLS settings; none without TLS.
    pub(super) tls: Option<Tls>,
    pub(super) method: String,
    /// Path with query.
    pub(super) path: String,
    pub(super) headers: Vec<(String, String)>,
    pub(super) body: String,
}

impl Step {
    /// The request as it is sent.
    pub(super) fn request(&self) -> Result<Request<Full<Bytes>>, ConnectError> {
        let mut request = Request::builder().method(self.method.as_str()).uri(escaped(&self.path));
        if !self.headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("host")) {
            request = request.header("host", &self.address);
        }
        for (name, value) in &self.headers {
            request = request.header(name, value.as_bytes());
        }
        Ok(request.body(Full::new(Bytes::from(self.body.clone())))?)
    }

    /// The request that an answer asks for; none when the answer is the last.
    pub(super) fn after(&self, answer: &HttpAnswer) -> Option<Self> {
        let again = match answer.status {
            StatusCode::MOVED_PERMANENTLY | StatusCode::FOUND | StatusCode::SEE_OTHER => false,
            StatusCode::TEMPORARY_REDIRECT | StatusCode::PERMANENT_REDIRECT => true,
            _ => return None,
        };
        let scheme = if self.tls.is_some() { "https" } else { "http" };
        let here = Url::parse(&format!("{scheme}://{}{}", self.address, self.path)).ok()?;
        let there = here.join(answer.location.as_deref()?).ok()?;
        let is_secure = match there.scheme() {
            "http" => false,
            "https" => true,
            _ => return None,
        };
        let (host, port) = (there.host_str()?.to_owned(), there.port_or_known_default()?);
        let mut next = self.clone();
        if there.origin() != here.origin() {
            next.address = format!("{host}:{port}");
            // What is meant for one host is no other's business.
            let secret = ["authorization", "cookie", "host"];
            next.headers.retain(|(name, _)| !secret.iter().any(|secret| name.eq_ignore_ascii_case(secret)));
            let known = self.tls.clone().unwrap_or_default();
            next.tls = is_secure.then_some(Tls { server_name: Some(host), ..known });
        }
        if !again && self.method != "HEAD" {
            "GET".clone_into(&mut next.method);
            next.body.clear();
        }
        next.path = there.path().to_owned();
        if let Some(query) = there.query() {
            next.path.push('?');
            next.path.push_str(query);
        }
        Some(next)
    }
}

/// Percent-encodes what a request line cannot hold, and leaves existing escapes alone.
fn escaped(path: &str) -> String {
    let escape = |character: char| {
        let plain = character.to_string();
        if character.is_ascii_graphic() { plain } else { text::percent_encode(&plain) }
    };
    path.chars().map(escape).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_and_a_header_may_be_any_text() {
        let step = Step {
            address: "10.0.0.1:8080".to_owned(),
            tls: None,
            method: "GET".to_owned(),
            path: "/santé%2F?a=b c".to_owned(),
            headers: vec![("X-User".to_owned(), "José".to_owned())],
            body: String::new(),
        };
        let request = step.request().expect("a request");
        assert_eq!(request.uri(), "/sant%C3%A9%2F?a=b%20c");
        assert_eq!(request.headers()["x-user"].as_bytes(), "José".as_bytes());
    }

    #[test]
    fn an_answer_may_send_elsewhere() {
        let step = Step {
            address: "10.0.0.1:8080".to_owned(),
            tls: None,
            method: "POST".to_owned(),
            path: "/a/b?x=1".to_owned(),
            headers: ["Authorization", "Accept"].map(|name| (name.to_owned(), "y".to_owned())).to_vec(),
            body: "body".to_owned(),
        };
        let after = |status, location: &str| {
            let answer = HttpAnswer { status, location: Some(location.to_owned()), body: Vec::new() };
            let next = step.after(&answer)?;
            let tls = next.tls.and_then(|tls| tls.server_name).unwrap_or_default();
            Some(format!("{} {}{} {} {tls}", next.method, next.address, next.path, next.headers.len()))
        };
        for (location, next) in [
            ("/login", Some("GET 10.0.0.1:8080/login 2 ")),
            ("../c?y#z", Some("GET 10.0.0.1:8080/c?y 2 ")),
            ("?next=http://a/", Some("GET 10.0.0.1:8080/a/b?next=http://a/ 2 ")),
            ("https://web.example/x", Some("GET web.example:443/x 1 web.example")),
            ("//[::1]:81", Some("GET [::1]:81/ 1 ")),
            ("ftp://a/", None),
        ] {
            assert_eq!(after(StatusCode::FOUND, location).as_deref(), next, "{location}");
        }
        assert_eq!(after(StatusCode::TEMPORARY_REDIRECT, "/x").as_deref(), Some("POST 10.0.0.1:8080/x 2 "));
        assert_eq!(after(StatusCode::NOT_MODIFIED, "/x"), None);
    }
}
