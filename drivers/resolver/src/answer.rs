//! Answers from a zone. They are never to be cached, so that a failed instance is gone with the next query.

use std::collections::BTreeSet;
use std::net::IpAddr;

use hickory_proto::op::{Edns, Message, Metadata, Query, ResponseCode};
use hickory_proto::rr::rdata::{CNAME, SOA, SRV};
use hickory_proto::rr::{Name, RData, Record, RecordType};

use crate::directory::{Instance, Zone};
use crate::name::{self, Domain, Subject};

const TTL: u32 = 0;
/// The largest UDP answer for an asker who offers more. It stays on this host, so no fragment is lost.
pub(crate) const MAX_UDP_BYTES: u16 = 32_768;
/// The instances in one answer. Of more, each query gets another choice.
const MAX_INSTANCES: usize = 256;

/// Returns an answer without records.
pub(crate) fn empty(request: &Message, code: ResponseCode) -> Message {
    let mut response = Message::response(request.metadata.id, request.metadata.op_code);
    response.metadata = Metadata::response_from_request(&request.metadata);
    response.metadata.recursion_available = true;
    response.metadata.response_code = code;
    response.queries.clone_from(&request.queries);
    if request.edns.is_some() {
        let mut edns = Edns::new();
        edns.set_max_payload(MAX_UDP_BYTES);
        response.set_edns(edns);
    }
    response
}

/// Answers the query about a name of ours.
pub(crate) fn from_zone(request: &Message, query: &Query, name: &(Subject, Domain), zone: &Zone) -> Message {
    let (subject, domain) = name;
    let mut response = empty(request, ResponseCode::NoError);
    response.metadata.authoritative = true;

    match subject {
        Subject::Address(address) => response.answers.extend(address_record(query, *address)),
        Subject::Service { name, tag, datacenter } => {
            let instances = choose(zone, name, tag.as_deref(), datacenter.as_deref());
            if instances.is_empty() {
                response.metadata.response_code = ResponseCode::NXDomain;
            } else if query.query_type == RecordType::SRV {
                add_srv_records(&mut response, query, &instances, *domain);
            } else {
                add_addresses(&mut response, query, &instances);
            }
        }
    }

    if response.answers.is_empty() {
        response.authorities.extend(soa_record(*domain));
    }
    response
}

/// Returns matching instances in a random order, since most programs take the first address.
fn choose<'a>(zone: &'a Zone, name: &str, tag: Option<&str>, datacenter: Option<&str>) -> Vec<&'a Instance> {
    let matches = |instance: &&Instance| {
        tag.is_none_or(|tag| instance.tags.iter().any(|own| own.eq_ignore_ascii_case(tag)))
            && datacenter.is_none_or(|datacenter| instance.datacenter.eq_ignore_ascii_case(datacenter))
    };
    let mut instances: Vec<&Instance> =
        zone.services.get(name).into_iter().flatten().filter(matches).collect();
    fastrand::shuffle(&mut instances);
    instances.truncate(MAX_INSTANCES);
    instances
}

fn add_addresses(response: &mut Message, query: &Query, instances: &[&Instance]) {
    let mut seen = BTreeSet::new();
    let addresses = instances.iter().filter_map(|instance| instance.address.parse::<IpAddr>().ok());
    let distinct = addresses.filter(|address| seen.insert(*address));
    response.answers.extend(distinct.filter_map(|address| address_record(query, address)));

    // An alias cannot stand beside other records.
    if seen.is_empty() {
        let alias = instances.iter().find_map(|instance| host_name(&instance.address));
        let record = |alias| Record::from_rdata(query.name.clone(), TTL, RData::CNAME(CNAME(alias)));
        response.answers.extend(alias.map(record));
    }
}

fn add_srv_records(response: &mut Message, query: &Query, instances: &[&Instance], domain: Domain) {
    let mut seen = BTreeSet::new();
    for instance in instances {
        let address = instance.address.parse::<IpAddr>().ok();
        let target =
            address.map_or_else(|| host_name(&instance.address), |address| name::of_address(address, domain));
        let Some(target) = target else { continue };

        if let Some(address) = address.filter(|address| seen.insert(*address)) {
            response.additionals.push(Record::from_rdata(target.clone(), TTL, address.into()));
        }
        let data = RData::SRV(SRV::new(1, 1, instance.port, target));
        response.answers.push(Record::from_rdata(query.name.clone(), TTL, data));
    }
}

fn address_record(query: &Query, address: IpAddr) -> Option<Record> {
    let data = RData::from(address);
    let is_wanted = [data.record_type(), RecordType::ANY].contains(&query.query_type);
    is_wanted.then(|| Record::from_rdata(query.name.clone(), TTL, data))
}

fn host_name(address: &str) -> Option<Name> {
    let mut name = Name::from_ascii(address).ok().filter(|name| name.num_labels() > 0)?;
    name.set_fqdn(true);
    Some(name)
}

/// Returns the record that keeps resolvers from caching a negative answer.
fn soa_record(domain: Domain) -> Option<Record> {
    let name = |prefix: &str| Name::from_ascii(format!("{prefix}{}.", domain.as_str())).ok();
    let soa = SOA::new(name("ns.")?, name("hostmaster.")?, 1, 3_600, 600, 86_400, TTL);
    Some(Record::from_rdata(name("")?, TTL, RData::SOA(soa)))
}

/// Encodes an answer in at most `limit` bytes. It is marked as truncated only if answers, not hints, are left out.
pub(crate) fn encode(mut response: Message, limit: usize) -> Option<Vec<u8>> {
    loop {
        let bytes = response.to_vec().ok()?;
        if bytes.len() <= limit {
            return Some(bytes);
        }

        if response.additionals.is_empty() {
            let fitting =
                response.answers.len().checked_sub(1)?.min(response.answers.len() * limit / bytes.len());
            response.answers.truncate(fitting);
            response.metadata.truncation = true;
        }
        response.additionals.clear();
    }
}
