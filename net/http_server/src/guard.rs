//! The guard of the TCP listener, which refuses requests before anything else sees them.
//!
//! Purpose: a web page must not be able to run a job on an agent that its reader's browser can reach. Requests that a browser
//! makes for another site are refused, and so is what a browser may have sent to a foreign name: a page whose name is made to
//! lead here would otherwise count as the agent's own. Who carries a valid token is let through by the API.
//! Limits: looks at headers only; requests over a unix socket or QUIC come from no browser and pass, and so do tools, whatever
//! name they use.

use std::net::IpAddr;

use http::header::{self, HeaderMap};
use http::{Method, Uri};
use wire::http::ListenerKind;

/// The guard's settings.
#[derive(Clone, Debug, Default)]
pub struct Guard {
    /// Names of the agent, besides those that no web page can have. No ports, lower case.
    pub hosts: Vec<String>,
}

/// The reason that a request was refused at the listener.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GuardError {
    /// A browser asked on behalf of another site.
    #[error("cross-site request from {origin} refused: it carries no valid token")]
    CrossSite {
        /// The other site, as the browser names it.
        origin: String,
    },
    /// The name is not one of this agent's.
    #[error(
        "host {host:?} refused: a web page may have led the browser here. Use the agent's address, send a valid token, or name \
         the agent so: advertise {{ http = {host:?} }}"
    )]
    Host {
        /// The name that the client used.
        host: String,
    },
}

impl Guard {
    /// Checks the head of a request, as if it carried no token.
    pub fn check(
        &self,
        via: &ListenerKind,
        method: &Method,
        uri: &Uri,
        headers: &HeaderMap,
        is_static_file: fn(&str) -> bool,
    ) -> Result<(), GuardError> {
        // A preflight has no effect.
        if !matches!(via, ListenerKind::Tcp { .. })
            || *method == Method::OPTIONS
            || is_visit(method, uri, headers, is_static_file)
        {
            return Ok(());
        }
        let host = host(uri, headers);
        if let Some(origin) = foreign_origin(host, headers) {
            return Err(GuardError::CrossSite { origin });
        }
        match host.map(without_port).filter(|name| !self.is_ours(name)) {
            Some(name) if may_be_browser(headers) => Err(GuardError::Host { host: name.to_owned() }),
            Some(_) | None => Ok(()),
        }
    }

    /// Whether no web page can have a name: it is an address, one label, or one of this agent's.
    fn is_ours(&self, name: &str) -> bool {
        let name = name.trim_end_matches('.').to_ascii_lowercase();
        let address = name.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
        let is_label = !name.is_empty()
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        address.is_ok() || is_label || name.ends_with(".localhost") || self.hosts.contains(&name)
    }
}

/// Tells whether a browser may have sent a request. Each says where it comes from or which languages its reader knows, and no
/// page can keep it from that. Node's `fetch` speaks of languages, too, and names a mode without a site, which no browser does.
pub(crate) fn may_be_browser(headers: &HeaderMap) -> bool {
    let has = |name: &str| headers.contains_key(name);
    let agent = headers.get(header::USER_AGENT).and_then(|agent| agent.to_str().ok()).unwrap_or_default();
    let is_node = has("sec-fetch-mode") && !has("sec-fetch-site");
    has("origin")
        || has("sec-fetch-site")
        || (has("accept-language") && !is_node)
        // PowerShell calls itself so as well.
        || (agent.starts_with("Mozilla/") && !agent.contains("PowerShell/"))
}

/// Returns the other site on whose behalf a browser asks, if it does.
fn foreign_origin(host: Option<&str>, headers: &HeaderMap) -> Option<String> {
    let value = |name: &str| headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    let origin = value(header::ORIGIN.as_str());
    match value("sec-fetch-site") {
        Some("same-origin" | "none") => None,
        Some(site) => Some(origin.unwrap_or(site).to_owned()),
        None => {
            let origin = origin?;
            let authority = origin.split_once("://").map(|(_, authority)| authority);
            let same = authority.zip(host).is_some_and(|(origin, host)| origin.eq_ignore_ascii_case(host));
            (!same).then(|| origin.to_owned())
        }
    }
}

/// Tells whether a person follows a link to the web interface, whose frame holds nothing of the cluster, or a browser loads a
/// file of it, which everybody has: what is in the pages comes from below `/v1/`.
fn is_visit(method: &Method, uri: &Uri, headers: &HeaderMap, is_static_file: fn(&str) -> bool) -> bool {
    let path = uri.path();
    *method == Method::GET
        && (path == "/" || path == "/ui" || path.starts_with("/ui/"))
        && (headers.get("sec-fetch-mode").is_some_and(|mode| mode == "navigate") || is_static_file(path))
}

fn host<'a>(uri: &'a Uri, headers: &'a HeaderMap) -> Option<&'a str> {
    let header = headers.get(header::HOST).map(|host| host.to_str().unwrap_or("?"));
    uri.authority().map(|authority| authority.as_str()).or(header)
}

fn without_port(host: &str) -> &str {
    if let Some(end) = host.find(']') {
        return &host[..=end];
    }
    host.rsplit_once(':').map_or(host, |(name, _)| name)
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use http::{HeaderName, HeaderValue};

    use super::*;

    /// Checks lines of `METHOD PATH | header: value | …`.
    fn check(requests: &[&str]) -> String {
        let guard = Guard { hosts: vec!["nomad.example.org".to_owned()] };
        let via = ListenerKind::Tcp { peer: "127.0.0.1:5000".parse().unwrap() };
        let mut seen = String::new();
        for request in requests {
            let mut parts = request.split(" | ");
            let (method, path) = parts.next().unwrap().split_once(' ').unwrap();
            let headers: HeaderMap = parts
                .map(|header| header.split_once(": ").unwrap())
                .map(|(name, value)| {
                    (name.parse::<HeaderName>().unwrap(), value.parse::<HeaderValue>().unwrap())
                })
                .collect();
            let answer =
                guard.check(&via, &method.parse().unwrap(), &path.parse().unwrap(), &headers, |_| false);
            let answer = match answer {
                Ok(()) => "ok".to_owned(),
                Err(GuardError::Host { host }) => format!("foreign name {host:?}"),
                Err(error) => error.to_string(),
            };
            seen += &format!("{request}\n    {answer}\n");
        }
        seen
    }

    #[test]
    fn a_page_of_another_site_is_refused() {
        expect![[r#"
            PUT /v1/jobs | host: 10.0.0.1:4646
                ok
            PUT /v1/jobs | host: 10.0.0.1:4646 | origin: http://10.0.0.1:4646
                ok
            PUT /v1/jobs | host: 10.0.0.1:4646 | origin: http://evil.example
                cross-site request from http://evil.example refused: it carries no valid token
            PUT /v1/jobs | host: 10.0.0.1:4646 | origin: http://10.0.0.1:8080
                cross-site request from http://10.0.0.1:8080 refused: it carries no valid token
            PUT /v1/jobs | host: 10.0.0.1:4646 | origin: null
                cross-site request from null refused: it carries no valid token
            GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: cross-site
                cross-site request from cross-site refused: it carries no valid token
            GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: same-site
                cross-site request from same-site refused: it carries no valid token
            GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: same-origin
                ok
            GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: none
                ok
            GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: cross-site | sec-fetch-mode: navigate
                cross-site request from cross-site refused: it carries no valid token
            GET /ui/jobs | host: 10.0.0.1:4646 | sec-fetch-site: cross-site | sec-fetch-mode: navigate
                ok
            OPTIONS /v1/vars | host: 10.0.0.1:4646 | origin: http://evil.example
                ok
        "#]]
        .assert_eq(&check(&[
            "PUT /v1/jobs | host: 10.0.0.1:4646",
            "PUT /v1/jobs | host: 10.0.0.1:4646 | origin: http://10.0.0.1:4646",
            "PUT /v1/jobs | host: 10.0.0.1:4646 | origin: http://evil.example",
            "PUT /v1/jobs | host: 10.0.0.1:4646 | origin: http://10.0.0.1:8080",
            "PUT /v1/jobs | host: 10.0.0.1:4646 | origin: null",
            "GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: cross-site",
            "GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: same-site",
            "GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: same-origin",
            "GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: none",
            "GET /v1/jobs | host: 10.0.0.1:4646 | sec-fetch-site: cross-site | sec-fetch-mode: navigate",
            "GET /ui/jobs | host: 10.0.0.1:4646 | sec-fetch-site: cross-site | sec-fetch-mode: navigate",
            "OPTIONS /v1/vars | host: 10.0.0.1:4646 | origin: http://evil.example",
        ]));
    }

    #[test]
    fn a_page_whose_name_leads_here_is_refused_and_tools_pass() {
        expect![[r#"
            PUT /v1/jobs | host: evil.example:4646 | origin: http://evil.example:4646
                foreign name "evil.example"
            GET /v1/jobs | host: evil.example:4646 | accept-language: en
                foreign name "evil.example"
            GET /v1/jobs | host: evil.example. | user-agent: Mozilla/5.0 (X11; Linux x86_64)
                foreign name "evil.example."
            GET /v1/jobs | host: evil.example | sec-fetch-site: same-origin | sec-fetch-mode: cors
                foreign name "evil.example"
            GET /v1/jobs | host: 127.0.0.1.evil.example | accept-language: en
                foreign name "127.0.0.1.evil.example"
            GET /v1/jobs | host: nomad.example.org.evil.example | accept-language: en
                foreign name "nomad.example.org.evil.example"
            PUT /v1/jobs | host: evil.example:4646 | user-agent: curl/8.5.0 | accept: */*
                ok
            PUT /v1/jobs | host: evil.example:4646 | user-agent: Go-http-client/1.1 | accept-encoding: gzip
                ok
            GET /v1/jobs | host: evil.example | accept-language: * | sec-fetch-mode: cors | user-agent: node
                ok
            GET /v1/jobs | host: evil.example | user-agent: Mozilla/5.0 (Linux; Debian) PowerShell/7.4.1
                ok
            GET /v1/jobs
                ok
        "#]]
        .assert_eq(&check(&[
            "PUT /v1/jobs | host: evil.example:4646 | origin: http://evil.example:4646",
            "GET /v1/jobs | host: evil.example:4646 | accept-language: en",
            "GET /v1/jobs | host: evil.example. | user-agent: Mozilla/5.0 (X11; Linux x86_64)",
            "GET /v1/jobs | host: evil.example | sec-fetch-site: same-origin | sec-fetch-mode: cors",
            "GET /v1/jobs | host: 127.0.0.1.evil.example | accept-language: en",
            "GET /v1/jobs | host: nomad.example.org.evil.example | accept-language: en",
            "PUT /v1/jobs | host: evil.example:4646 | user-agent: curl/8.5.0 | accept: */*",
            "PUT /v1/jobs | host: evil.example:4646 | user-agent: Go-http-client/1.1 | accept-encoding: gzip",
            "GET /v1/jobs | host: evil.example | accept-language: * | sec-fetch-mode: cors | user-agent: node",
            "GET /v1/jobs | host: evil.example | user-agent: Mozilla/5.0 (Linux; Debian) PowerShell/7.4.1",
            "GET /v1/jobs",
        ]));
    }

    #[test]
    fn a_browser_may_use_addresses_and_names_that_no_page_can_have() {
        for host in [
            "localhost:4646",
            "127.0.0.1:4646",
            "10.0.0.1",
            "[::1]:4646",
            "[2001:db8::1]",
            "a.localhost",
            "nomad-1:4646",
            "NOMAD.example.org:80",
        ] {
            let seen = check(&[&format!("GET /v1/jobs | host: {host} | accept-language: en")]);
            assert!(seen.ends_with("    ok\n"), "{seen}");
        }
    }

    #[test]
    fn other_listeners_are_not_guarded() {
        let headers =
            HeaderMap::from_iter([(header::ORIGIN, HeaderValue::from_static("http://evil.example"))]);
        let uri = Uri::from_static("/v1/jobs");
        assert_eq!(
            Guard::default().check(&ListenerKind::Unix, &Method::PUT, &uri, &headers, |_| false),
            Ok(())
        );
    }
}
