//! The table of the manual that says who gets in, cell by cell from what decides.

use std::time::{Duration, SystemTime};

use http::{HeaderMap, HeaderValue, Method, header};
use http_server::Guard;
use pki::admission::{AdmissionRules, Applicant, GossipKey, Inviter, RequestedRole, may_invite};
use pki::rollover::{Authorities, Holding, Stage};
use primitives::Timestamp;
use wire::ca::{CaRequest, CertInfo, ClusterCa, LeafRequest};
use wire::http::ListenerKind;
use wire::{Credentials, Region, Role};

const MANUAL: &str = include_str!("../../../../cli/docs/production.md");
const PRIVATE: &str = "10.0.0.7";
const ELSEWHERE: &str = "203.0.113.9";

/// Returns whether a host joins or is refused: first while ACLs are off or not bootstrapped, then afterwards.
fn joins(wanted: RequestedRole, address: &str, key: GossipKey) -> [&'static str; 2] {
    let rules = AdmissionRules { networks: vec!["198.51.100.0/24".parse().unwrap()] };
    let applicant = Applicant { wanted, address: address.parse().unwrap(), key };
    [false, true].map(|acls| if rules.decide(&applicant, acls).is_ok() { "joins" } else { "refused" })
}

fn invites(inviter: Inviter) -> [&'static str; 2] {
    [if may_invite(inviter) { "gets a join token" } else { "gets no join token" }; 2]
}

/// Returns the outcome for a web page that led its reader's browser to the agent through a host name of its own.
fn browses() -> [&'static str; 2] {
    let mut headers = HeaderMap::new();
    headers.insert(header::HOST, HeaderValue::from_static("evil.example:4646"));
    headers.insert("sec-fetch-site", HeaderValue::from_static("same-origin"));
    let via = ListenerKind::Tcp { peer: "127.0.0.1:5000".parse().unwrap() };
    let checked =
        Guard::default().check(&via, &Method::PUT, &"/v1/jobs".parse().unwrap(), &headers, |_| false);
    [if checked.is_ok() { "heard" } else { "refused" }; 2]
}

/// Returns the outcome for a certificate of the given age, signed by the current authority or by the previous one.
fn shows(is_member: bool, age: Duration, is_old: bool) -> [&'static str; 2] {
    let now = SystemTime::now();
    let [old, present] = [(); 2].map(|()| ClusterCa::create(&CaRequest::default(), now - age).unwrap());
    let signs = if is_old { &old } else { &present };
    let request = LeafRequest::new(Role::Client, Region::new("global").unwrap());
    let pair = signs.issue(&request, now - age).unwrap();
    let credentials = Credentials::from_pem(present.cert_pem(), &pair.cert_pem, &pair.key_pem).unwrap();
    if !credentials.are_vouched_for_by(present.cert_pem(), now) {
        return ["counts as nothing"; 2];
    }
    let signs = CertInfo::from_pem(present.cert_pem()).unwrap().common_name;
    let shown = CertInfo::from_pem(&pair.cert_pem).unwrap();
    let at = |seconds: i64| Timestamp(seconds * 1_000_000_000);
    let held = Holding {
        signed_by: shown.issuer_common_name,
        begins: at(shown.not_before_s),
        ends: at(shown.not_after_s),
        trusts: [signs.clone()].into(),
    };
    let authorities = Authorities { stage: Stage::Settled, signs, other: None };
    let lack = authorities.lack(&held, is_member, now.into());
    [if lack.is_some() { "gets a new one" } else { "gets no new one" }; 2]
}

#[test]
fn the_manual_says_who_gets_in() {
    use GossipKey::{None as Nothing, Other, Proven};
    use RequestedRole::{Client, Server};
    const DAY: Duration = Duration::from_secs(24 * 3_600);
    let rows = [
        ("client", "a private network", "nothing", joins(Client, PRIVATE, Nothing)),
        ("task or container", "its host", "nothing", joins(Client, "172.26.64.3", Nothing)),
        ("client", "elsewhere", "nothing", joins(Client, ELSEWHERE, Nothing)),
        ("client", "a network in `tls.admit`", "nothing", joins(Client, "198.51.100.4", Nothing)),
        ("server", "a private network", "nothing", joins(Server, PRIVATE, Nothing)),
        ("server", "a private network", "the gossip key", joins(Server, PRIVATE, Proven)),
        ("server", "a private network", "another gossip key", joins(Server, PRIVATE, Other)),
        ("server", "elsewhere", "the gossip key", joins(Server, ELSEWHERE, Proven)),
        ("member", "anywhere", "a certificate of 300 days", shows(true, DAY * 300, false)),
        ("forgotten member", "anywhere", "a certificate of 300 days", shows(false, DAY * 300, false)),
        ("anybody", "anywhere", "an expired certificate", shows(true, DAY * 400, false)),
        ("anybody", "anywhere", "a certificate of the last CA", shows(true, DAY, true)),
        ("root", "the server itself", "nothing", invites(Inviter::OwnSocket)),
        ("operator", "anywhere", "a management token", ["-", invites(Inviter::Management)[1]]),
        ("anybody else", "anywhere", "nothing", invites(Inviter::Other)),
        ("page in a browser", "anywhere", "a name of its own", browses()),
    ];
    let written: Vec<String> = rows
        .iter()
        .map(|(who, place, shown, [before, after])| {
            format!("| {who} | {place} | {shown} | {before} | {after} |")
        })
        .collect();
    let in_manual: Vec<&str> = MANUAL
        .lines()
        .skip_while(|line| !line.starts_with("| who | from |"))
        .skip(2)
        .take_while(|line| line.starts_with('|'))
        .collect();
    assert_eq!(in_manual.join("\n"), written.join("\n"));
}
