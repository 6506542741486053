//! Admission messages between a host without a certificate and a server.
//!
//! Limits: MessagePack with named fields; a new field needs a default, and a new question may find a server that gives no answer.

use primitives::Blob;
use serde::{Deserialize, Serialize};
use wire::{Region, Role};

/// A request from a host.
#[derive(Serialize, Deserialize)]
pub(crate) enum Question {
    /// Asks which authority the server has.
    Who,
    /// Wants a certificate.
    Certify(Box<Application>),
    /// A server with an authority wants this one, which has none, to ask it for a certificate. It answers at the address of the
    /// call, at this port.
    Call {
        /// Its region.
        region: Region,
        /// Its port for agents.
        port: u16,
    },
    /// A server without an authority wants to found a cluster with this one, which has none either. It answers at the address of
    /// the call, at this port.
    Found {
        /// Its region.
        region: Region,
        /// Its port for agents.
        port: u16,
        /// Its `bootstrap_expect`.
        expect: usize,
    },
    /// Has a join token, and wants the certificate that it is good for.
    Redeem {
        /// The id of the token.
        token: String,
        /// Its signing request, PEM.
        request: String,
        /// Proof that it knows the token's secret.
        proof: String,
    },
    /// A server on the same host wants to exchange authorities with one of another region.
    Federate {
        /// Its region.
        region: Region,
        /// The authority of that region, PEM.
        authority: String,
    },
}

/// The message that a host without a certificate gets about a server with a `tls` block.
pub(crate) const NEEDS_TOKEN: &str = "it talks only to agents that have a certificate, as with a tls block or in version \
                                      0.1.0: make a token there ('nomadctl tls token') and use it here ('nomadctl tls init -token')";

/// A host that wants a certificate.
#[derive(Serialize, Deserialize)]
pub(crate) struct Application {
    /// Its name, for the log.
    pub(crate) name: String,
    /// Its region.
    pub(crate) region: Region,
    /// Its role.
    pub(crate) role: Role,
    /// Its signing request, PEM.
    pub(crate) request: String,
    /// The key to seal the authority for, if the applicant is a server.
    #[serde(default)]
    pub(crate) door: Option<Blob>,
    /// Proofs of its gossip keys, over `request` and `door`.
    #[serde(default)]
    pub(crate) proofs: Vec<Blob>,
}

impl Application {
    /// Returns the bytes that the proofs cover.
    pub(crate) fn said(&self) -> [&[u8]; 2] {
        [self.request.as_bytes(), bytes(self.door.as_ref())]
    }
}

fn bytes(blob: Option<&Blob>) -> &[u8] {
    blob.map(|blob| &*blob.0).unwrap_or_default()
}

/// The purposes for which proofs of gossip keys are made.
pub(crate) const ASKED: &str = "an application";
pub(crate) const ANSWERED: &str = "a certificate";

/// The server's answer.
#[derive(Serialize, Deserialize)]
#[serde(rename = "Answer")]
pub(crate) enum TrustResponse {
    /// The server's identity.
    This(This),
    /// The certificate.
    Certified(Box<Certified>),
    /// The certificate that a join token was good for.
    Redeemed {
        /// The certificate, PEM.
        certificate: String,
        /// That of the authority, PEM.
        ca: String,
        /// Proof that the server knows the token's secret.
        proof: String,
    },
    /// There is none, with the reason for people.
    Refused(String),
    /// The authority of its region, PEM, in return for that of another.
    Federated(String),
    /// The addresses of the other founders that it has reached.
    Founders(Vec<String>),
}

/// A server, as it introduces itself to strangers.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct This {
    /// Its region.
    pub(crate) region: Region,
    /// Fingerprint of its authority; none if it has none yet.
    pub(crate) authority: Option<String>,
    /// Names of the authorities in whose place that one came.
    #[serde(default)]
    pub(crate) before: Vec<String>,
    /// Its id in consensus.
    pub(crate) id: u64,
    /// Servers that it expects to found the cluster.
    pub(crate) expect: usize,
}

/// A certificate and what belongs to it.
#[derive(Serialize, Deserialize)]
pub(crate) struct Certified {
    /// The certificate, PEM.
    pub(crate) certificate: String,
    /// That of the authority, PEM.
    pub(crate) authority: String,
    /// The authority with its key, sealed for the server that asked.
    #[serde(default)]
    pub(crate) sealed: Option<Blob>,
    /// Proofs of gossip keys over all that.
    #[serde(default)]
    pub(crate) proofs: Vec<Blob>,
}

impl Certified {
    /// Returns the bytes that the proofs cover.
    pub(crate) fn said(&self) -> [&[u8]; 3] {
        [self.certificate.as_bytes(), self.authority.as_bytes(), bytes(self.sealed.as_ref())]
    }
}
