//! Queries against a directory as an agent writes it.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};

use hickory_proto::rr::{Name, Record, RecordType};
use proptest::prelude::*;
use tempfile::TempDir;

use super::*;
use crate::forward::Upstreams;
use crate::{Directory, Instance, Settings, Zone};

const SHOP: IpAddr = IpAddr::V4(Ipv4Addr::new(172, 26, 64, 2));
const BLOG: IpAddr = IpAddr::V4(Ipv4Addr::new(172, 26, 64, 3));
const HOST: IpAddr = IpAddr::V4(Ipv4Addr::new(172, 26, 64, 1));
const NEWCOMER: IpAddr = IpAddr::V4(Ipv4Addr::new(172, 17, 0, 2));

struct Fixture {
    server: Server,
    directory: Directory,
    settings: Settings,
    _dir: TempDir,
}

fn instance(address: &str, port: u16, tag: &str, datacenter: &str) -> Instance {
    Instance {
        address: address.to_owned(),
        port,
        tags: vec![tag.to_owned()],
        datacenter: datacenter.to_owned(),
    }
}

/// Starts a server that says 192.0.2.1 to every question.
fn forwarder() -> SocketAddr {
    slow_forwarder(0, ResponseCode::NoError)
}

fn slow_forwarder(millis: u64, code: ResponseCode) -> SocketAddr {
    let socket = std::net::UdpSocket::bind("127.0.0.1:0").expect("a socket");
    let address = socket.local_addr().expect("its address");
    std::thread::spawn(move || {
        let mut buffer = [0; MAX_QUERY_BYTES];
        while let Ok((length, from)) = socket.recv_from(&mut buffer) {
            let request = Message::from_vec(&buffer[..length]).expect("a query");
            std::thread::sleep(Duration::from_millis(millis));
            let mut response = answer::empty(&request, code);
            let name = request.queries[0].name.clone();
            response.answers.push(Record::from_rdata(name, 60, IpAddr::from([192, 0, 2, 1]).into()));
            socket.send_to(&response.to_vec().expect("an answer"), from).expect("sending");
        }
    });
    address
}

impl Fixture {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let directory = Directory::new(dir.path().to_owned());
        let settings = Settings {
            listen: SocketAddr::new(HOST, 8653),
            host: vec![HOST],
            askers: [(SHOP, "shop".to_owned()), (BLOG, "blog".to_owned())].into(),
            forwarders: vec![forwarder()],
            is_needed: true,
        };
        directory.write_settings(&settings).expect("settings");

        let web = vec![
            instance("10.0.0.1", 80, "Blue", "dc1"),
            instance("10.0.0.1", 81, "v1.2", "dc1"),
            instance("fd00::2", 82, "green", "dc2"),
        ];
        let many = (0..200).map(|number| instance(&format!("10.1.0.{number}"), 80, "", "dc1")).collect();
        let services = [
            ("alias", vec![instance("web.service.nomad", 80, "", "dc1")]),
            ("web", web),
            ("many", many),
            ("db", vec![instance("db.example.test", 5432, "", "dc1")]),
        ];
        let services = services.into_iter().map(|(name, instances)| (name.to_owned(), instances)).collect();
        directory.write_zone("shop", &Zone { answers_consul: true, services }).expect("a zone");
        directory
            .write_zone("blog", &Zone { answers_consul: false, services: BTreeMap::new() })
            .expect("a zone");

        let server = Server::new(Sources::open(dir.path()).expect("sources"), Work::default());
        Self { server, directory, settings, _dir: dir }
    }

    async fn ask(&self, from: IpAddr, name: &str, kind: RecordType, transport: Transport) -> Option<Message> {
        let mut request = Message::query();
        request.add_query(Query::query(Name::from_ascii(name).expect("a name"), kind));
        let answer = self.server.respond(&request.to_vec().expect("a query"), from, transport).await?;
        Some(Message::from_vec(&answer).expect("an answer"))
    }

    /// Returns the response code and the sorted answers in one line.
    async fn summary(&self, from: IpAddr, name: &str, kind: RecordType) -> String {
        let Some(response) = self.ask(from, name, kind, Transport::Udp).await else {
            return "silence".to_owned();
        };
        let mut answers: Vec<String> =
            response.answers.iter().map(|record| record.data.to_string()).collect();
        answers.sort();
        format!("{:?} {}", response.metadata.response_code, answers.join(", ")).trim().to_owned()
    }
}

#[tokio::test]
async fn names_of_services_are_answered_from_the_zone() {
    use RecordType::{A, AAAA, SRV, TXT};
    let fixture = Fixture::new();
    for (name, kind, expected) in [
        ("web.service.nomad.", A, "NoError 10.0.0.1"),
        ("WEB.Service.Consul.", AAAA, "NoError fd00::2"),
        ("web.service.nomad.", TXT, "NoError"),
        ("blue.web.service.nomad.", SRV, "NoError 1 1 80 0a000001.addr.nomad."),
        ("v1.2.web.service.consul.", SRV, "NoError 1 1 81 0a000001.addr.consul."),
        ("_web._blue.service.nomad.", SRV, "NoError 1 1 80 0a000001.addr.nomad."),
        (
            "_web._tcp.service.dc1.nomad.",
            SRV,
            "NoError 1 1 80 0a000001.addr.nomad., 1 1 81 0a000001.addr.nomad.",
        ),
        ("web.service.dc2.nomad.", A, "NoError"),
        ("0a000001.addr.nomad.", A, "NoError 10.0.0.1"),
        ("red.web.service.nomad.", A, "NXDomain"),
        ("none.service.nomad.", A, "NXDomain"),
        ("db.service.nomad.", A, "NoError 192.0.2.1, db.example.test."),
        ("db.service.nomad.", SRV, "NoError 1 1 5432 db.example.test."),
        ("alias.service.nomad.", A, "NoError 10.0.0.1, web.service.nomad."),
        ("web.service.example.test.", A, "NoError 192.0.2.1"),
    ] {
        assert_eq!(fixture.summary(SHOP, name, kind).await, expected, "{name} {kind}");
    }
}

#[tokio::test]
async fn only_tasks_of_the_namespace_see_its_services() {
    let fixture = Fixture::new();
    for (from, name, expected) in [
        (BLOG, "web.service.nomad.", "NXDomain"),
        (BLOG, "web.service.consul.", "NoError 192.0.2.1"),
        (HOST, "web.service.nomad.", "Refused"),
        (HOST, "example.test.", "NoError 192.0.2.1"),
        (NEWCOMER, "example.test.", "silence"),
    ] {
        assert_eq!(fixture.summary(from, name, RecordType::A).await, expected, "{from} {name}");
    }
}

#[tokio::test]
async fn a_container_may_ask_before_its_address_is_known() {
    let fixture = Fixture::new();
    let announce = async {
        sleep(POLL * 3).await;
        let askers = [(NEWCOMER, "shop".to_owned())].into();
        fixture.directory.write_settings(&Settings { askers, ..fixture.settings.clone() }).unwrap();
    };

    let (answer, ()) = tokio::join!(fixture.summary(NEWCOMER, "web.service.nomad.", RecordType::A), announce);
    assert_eq!(answer, "NoError 10.0.0.1");
}

#[tokio::test]
async fn a_long_answer_is_truncated_over_udp_and_whole_over_tcp() {
    let fixture = Fixture::new();
    let short = fixture.ask(SHOP, "many.service.nomad.", RecordType::SRV, Transport::Udp).await.unwrap();
    assert!(short.metadata.truncation && !short.answers.is_empty());
    assert!(short.to_vec().unwrap().len() <= 512);

    let whole = fixture.ask(SHOP, "many.service.nomad.", RecordType::SRV, Transport::Tcp).await.unwrap();
    assert_eq!((whole.metadata.truncation, whole.answers.len(), whole.additionals.len()), (false, 200, 200));
}

fn query(name: &str) -> Message {
    let mut request = Message::query();
    request.add_query(Query::query(Name::from_ascii(name).expect("a name"), RecordType::SRV));
    request
}

#[tokio::test]
async fn an_answer_may_be_as_long_as_the_asker_offers() {
    let (mut request, mut edns) = (query("many.service.nomad."), hickory_proto::op::Edns::new());
    edns.set_max_payload(16_384);
    request.set_edns(edns);

    let answer = Fixture::new().server.respond(&request.to_vec().unwrap(), SHOP, Transport::Udp).await;
    assert_eq!(Message::from_vec(&answer.unwrap()).unwrap().answers.len(), 200);
}

#[tokio::test]
async fn the_answer_is_the_one_that_the_host_would_get() {
    use ResponseCode::{NXDomain, NoError, Refused, ServFail};
    const SILENT: (u64, ResponseCode) = (600_000, NoError);
    let cases: [(&[_], _); 7] = [
        (&[(2_500, NoError)], NoError),
        (&[SILENT, SILENT, (0, NoError)], NoError),
        (&[SILENT, (0, NXDomain)], NXDomain),
        (&[(2_200, NoError), (0, NXDomain)], NoError),
        (&[(0, NXDomain), (0, NoError)], NXDomain),
        (&[(0, Refused), (0, NoError)], NoError),
        (&[(0, Refused), (0, ServFail)], ServFail),
    ];
    let runs = cases.map(async |(case, expected)| {
        let servers = case.iter().map(|(millis, code)| slow_forwarder(*millis, *code)).collect();
        let upstreams = Upstreams { servers, timeout: Duration::from_secs(5) };
        let answer = Forwarder::default()
            .forward(&query("a.test.").to_vec().unwrap(), &upstreams, Transport::Udp)
            .await;
        assert_eq!(Message::from_vec(&answer.unwrap()).unwrap().metadata.response_code, expected, "{case:?}");
    });
    futures::future::join_all(runs).await;
}

proptest! {
    #[test]
    fn any_labels_below_service_are_read_without_a_panic(labels in prop::collection::vec(prop::collection::vec(any::<u8>(), 1..8), 1..4)) {
        let labels = labels.iter().map(Vec::as_slice).chain([&b"service"[..], b"nomad"]);
        let parsed = name::parse(&Name::from_labels(labels).unwrap());
        prop_assert_eq!(parsed.map(|(_, domain)| domain), Some(Domain::Nomad));
    }
}
