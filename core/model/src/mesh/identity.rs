//! The names and certificates of services in the mesh.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Blob, Name, RootKeyId, Timestamp};

/// A service in its namespace.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ServiceKey {
    /// Its namespace.
    pub namespace: Name,
    /// Its name.
    pub name: Name,
}

impl ServiceKey {
    /// In an intention, stands for every namespace or every service.
    pub const ANY: &str = "*";

    /// Returns the key of a service.
    #[must_use]
    pub fn new(namespace: &str, name: &str) -> Self {
        Self { namespace: namespace.into(), name: name.into() }
    }

    /// Whether both name one service. As in DNS, the case of its name does not matter.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        self.namespace == other.namespace && self.name.eq_ignore_ascii_case(&other.name)
    }

    /// Reads `namespace/name`, or a name in the namespace `own`.
    #[must_use]
    pub fn parse(text: &str, own: &str) -> Self {
        let (namespace, name) = text.split_once('/').unwrap_or((own, text));
        Self::new(namespace, name)
    }
}

impl fmt::Display for ServiceKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

/// The URI in a service's certificate: `spiffe://CLUSTER/ns/NAMESPACE/dc/DATACENTER/svc/SERVICE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpiffeId {
    /// The cluster's id, which is the trust domain.
    pub cluster: Name,
    /// The datacenter of the instance's node.
    pub datacenter: Name,
    /// The service.
    pub service: ServiceKey,
}

impl SpiffeId {
    /// Reads the URI; `None` if it has another form.
    #[must_use]
    pub fn parse(uri: &str) -> Option<Self> {
        let parts: Vec<&str> = uri.strip_prefix("spiffe://")?.split('/').collect();
        let [cluster, "ns", namespace, "dc", datacenter, "svc", name] = parts[..] else { return None };
        let service = ServiceKey::new(namespace, name);
        Some(Self { cluster: cluster.into(), datacenter: datacenter.into(), service })
    }
}

impl fmt::Display for SpiffeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { cluster, datacenter, service: ServiceKey { namespace, name } } = self;
        // A client chooses its datacenter freely, and must not add segments to the path with it.
        let datacenter = datacenter.replace(|c: char| !c.is_ascii_alphanumeric() && !"-_.".contains(c), "_");
        write!(f, "spiffe://{cluster}/ns/{namespace}/dc/{datacenter}/svc/{name}")
    }
}

/// The certificate of a mesh CA. Each root key has one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeshRoot {
    /// The root key that the CA's key is derived from.
    pub key: RootKeyId,
    /// Whether it signs new certificates.
    pub active: bool,
    /// The certificate, in DER.
    pub certificate: Blob,
}

/// The certificate with which a proxy speaks for a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeshCertificate {
    /// The service.
    pub service: Name,
    /// The root key whose CA signed it.
    pub issuer: RootKeyId,
    /// The start of its validity.
    pub not_before: Timestamp,
    /// The end of its validity.
    pub not_after: Timestamp,
    /// The certificate, in DER.
    pub certificate: Blob,
    /// The issuer's CA as earlier ones have signed it, for peers that have not heard of a rotation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cross_signed: Vec<Blob>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_datacenter_cannot_change_the_service_of_an_id() {
        let service = ServiceKey::new("shop", "web");
        let id = SpiffeId { cluster: "c1".into(), datacenter: "x/svc/db#".into(), service: service.clone() };

        assert_eq!(id.to_string(), "spiffe://c1/ns/shop/dc/x_svc_db_/svc/web");
        assert_eq!(SpiffeId::parse(&id.to_string()).unwrap().service, service);
        assert_eq!(SpiffeId::parse("spiffe://c1/ns/shop/dc/x/svc/web/svc/db"), None);
    }
}
