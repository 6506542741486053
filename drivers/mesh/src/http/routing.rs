//! Matching a request to a route, by Envoy's rules.

use http::Request;
use http::header::HOST;
use http::uri::Authority;

use crate::config::HttpRule;

/// The kinds of match, the weakest first. Within a kind the longer pattern wins, then the one with a port, then the first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Match {
    Any,
    Prefix,
    Suffix,
    Exact,
}

/// Returns the position of the rule that takes a request.
pub(super) fn find_route<'a, B>(
    rules: impl Iterator<Item = &'a HttpRule>,
    request: &Request<B>,
) -> Option<usize> {
    let authority = authority(request);
    let (host, port) = split_port(authority.as_ref().map_or("", Authority::as_str));
    let rank_host = |pattern: &String| {
        let (name, wanted_port) = split_port(pattern);
        let kind = match_name(name.as_bytes(), host.as_bytes())?;
        (wanted_port.is_none() || wanted_port == port || wanted_port == Some("*")).then_some((
            kind,
            name.len(),
            wanted_port.is_some(),
        ))
    };
    let rank = |rule: &HttpRule| match rule {
        HttpRule::Expose { path, .. } => (request.uri().path() == path).then_some((Match::Exact, 0, false)),
        HttpRule::Ingress { hosts, .. } => hosts.iter().filter_map(rank_host).max(),
    };

    let ranked =
        rules.enumerate().filter_map(|(position, rule)| Some((std::cmp::Reverse(rank(rule)?), position)));
    ranked.min().map(|(_, position)| position)
}

pub(super) fn authority<B>(request: &Request<B>) -> Option<Authority> {
    let of_header = || Authority::try_from(request.headers().get(HOST)?.as_bytes()).ok();
    request.uri().authority().cloned().or_else(of_header)
}

/// Whether another parser could take the request for one to a different host.
pub(super) fn has_ambiguous_host<B>(request: &Request<B>) -> bool {
    let is_malformed = |authority: Authority| {
        let port = split_port(authority.as_str()).1.unwrap_or_default();
        authority.as_str().contains('@') || !port.bytes().all(|byte| byte.is_ascii_digit())
    };
    let headers = request.headers();
    headers.get_all(HOST).iter().any(|host| Some(host) != headers.get(HOST))
        || authority(request).is_some_and(is_malformed)
}

fn split_port(authority: &str) -> (&str, Option<&str>) {
    let split = authority.rsplit_once(':').filter(|(_, port)| !port.ends_with(']'));
    split.map_or((authority, None), |(host, port)| (host, Some(port)))
}

fn match_name(pattern: &[u8], host: &[u8]) -> Option<Match> {
    match pattern {
        b"*" => Some(Match::Any),
        // A wildcard stands for at least one letter.
        _ if host.len() < pattern.len() => None,
        [b'*', end @ ..] => host[host.len() - end.len()..].eq_ignore_ascii_case(end).then_some(Match::Suffix),
        [start @ .., b'*'] => host[..start.len()].eq_ignore_ascii_case(start).then_some(Match::Prefix),
        _ => host.eq_ignore_ascii_case(pattern).then_some(Match::Exact),
    }
}
