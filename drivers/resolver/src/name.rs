//! The names that the resolver answers itself.

use std::net::IpAddr;

use hickory_proto::rr::Name;

/// The last label of a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Domain {
    Nomad,
    Consul,
}

impl Domain {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Nomad => "nomad",
            Self::Consul => "consul",
        }
    }
}

/// The meaning of a name, in lower case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Subject {
    /// `[TAG.]NAME.service[.DATACENTER]`, or `_NAME._TAG.service[.DATACENTER]` as in RFC 2782.
    Service { name: String, tag: Option<String>, datacenter: Option<String> },
    /// `HEX.addr`: the target of an SRV record, which has to be a name.
    Address(IpAddr),
}

/// Reads a name; `None` if it is for other servers to answer.
pub(crate) fn parse(name: &Name) -> Option<(Subject, Domain)> {
    let labels: Vec<String> =
        name.iter().map(|label| String::from_utf8_lossy(label).to_ascii_lowercase()).collect();
    let labels: Vec<&str> = labels.iter().map(String::as_str).collect();
    let (last, labels) = labels.split_last()?;
    let domain = [Domain::Nomad, Domain::Consul].into_iter().find(|domain| domain.as_str() == *last)?;

    let subject = match labels {
        [hex, "addr"] => Subject::Address(address(hex)?),
        [before @ .., "service"] => service(before, None)?,
        [before @ .., "service", datacenter] => service(before, Some(datacenter))?,
        _ => return None,
    };
    Some((subject, domain))
}

fn service(labels: &[&str], datacenter: Option<&str>) -> Option<Subject> {
    let (name, tag) = match labels {
        [] => return None,
        [name] => (*name, None),
        [name, tag] if name.starts_with('_') && tag.starts_with('_') => {
            (&name[1..], Some(&tag[1..]).filter(|tag| !["tcp", "udp"].contains(tag)).map(str::to_owned))
        }
        [tag @ .., name] => (*name, Some(tag.join("."))),
    };
    Some(Subject::Service { name: name.to_owned(), tag, datacenter: datacenter.map(str::to_owned) })
}

fn address(label: &str) -> Option<IpAddr> {
    let bytes = hex::decode(label).ok()?;
    let v4 = <[u8; 4]>::try_from(&bytes[..]).map(IpAddr::from);
    v4.or_else(|_| <[u8; 16]>::try_from(&bytes[..]).map(IpAddr::from)).ok()
}

/// Returns the name that stands for an address.
pub(crate) fn of_address(address: IpAddr, domain: Domain) -> Option<Name> {
    let hex = match address {
        IpAddr::V4(v4) => hex::encode(v4.octets()),
        IpAddr::V6(v6) => hex::encode(v6.octets()),
    };
    Name::from_ascii(format!("{hex}.addr.{}.", domain.as_str())).ok()
}
