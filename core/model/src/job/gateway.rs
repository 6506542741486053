//! Service mesh: gateways. `mesh` says what becomes of them.

use std::collections::BTreeMap;

use crate::document::{Any, Choice, GoMap, key, label};
use crate::word::words;
use crate::{Nanos, document};

document! {
    /// A mesh gateway: ingress, terminating or mesh.
    Gateway / GatewayDraft {
        /// Settings of the gateway's proxy.
        proxy: Option<GatewayProxy> = "Proxy" ptr show => key("proxy"),
        /// Lets callers outside the mesh reach services in it.
        ingress: Option<GatewayIngress> = "Ingress" ptr show => key("ingress"),
        /// Lets services in the mesh call registered services that have no sidecar.
        terminating: Option<GatewayTerminating> = "Terminating" ptr show => key("terminating"),
        /// Not supported: a job with this block is refused.
        mesh: Option<Any> = "Mesh" ptr show => key("mesh").by_hand(),
    }
}

document! {
    /// The proxy of a gateway.
    GatewayProxy / GatewayProxyDraft {
        /// Time allowed for connecting to an instance.
        connect_timeout: Option<Nanos> = "ConnectTimeout" ptr show => key("connect_timeout").default("5s"),
        /// Has no effect in the built-in mesh.
        bind_tagged_addresses: bool = "EnvoyGatewayBindTaggedAddresses" val show
            => key("envoy_gateway_bind_tagged_addresses"),
        /// Has no effect, since a gateway listens on every address.
        bind_addresses: BTreeMap<String, GatewayBindAddress> = "EnvoyGatewayBindAddresses" val show
            => key("envoy_gateway_bind_addresses"),
        /// Has no effect in the built-in mesh.
        no_default_bind: bool = "EnvoyGatewayNoDefaultBind" val show => key("envoy_gateway_no_default_bind"),
        /// Has no effect in the built-in mesh.
        dns_discovery_type: String = "EnvoyDNSDiscoveryType" val show => key("envoy_dns_discovery_type"),
        /// Settings for Envoy, which have no effect; those that replace its listeners or clusters are refused.
        config: Option<Any> = "Config" ptr show => key("config"),
    }
}

document! {
    /// An address that a gateway binds.
    GatewayBindAddress / GatewayBindAddressDraft {
        /// Name of the address.
        name: String = "Name" val show => label(),
        /// Must be `0.0.0.0` or `::`.
        address: String = "Address" val show => key("address"),
        /// Has no effect in the built-in mesh.
        port: i64 = "Port" val show => key("port"),
    }
}

document! {
    /// Lets traffic into the mesh.
    GatewayIngress / GatewayIngressDraft {
        /// Not supported: terminate TLS in a load balancer in front of the gateway.
        tls: Option<GatewayTls> = "TLS" ptr show => key("tls"),
        /// A port on which the gateway accepts callers; at least one is required.
        listeners: Vec<GatewayListener> = "Listeners" val show => key("listener"),
    }
}

document! {
    /// TLS of a gateway.
    GatewayTls / GatewayTlsDraft {
        /// Not supported: a job that turns it on is refused.
        enabled: bool = "Enabled" val show => key("enabled"),
        /// Has no effect in the built-in mesh.
        min_version: String = "TLSMinVersion" val show => key("tls_min_version"),
        /// Has no effect in the built-in mesh.
        max_version: String = "TLSMaxVersion" val show => key("tls_max_version"),
        /// Has no effect in the built-in mesh.
        cipher_suites: Vec<String> = "CipherSuites" val show => key("cipher_suites"),
        /// Not supported: a job with this block is refused.
        sds: Option<GatewaySds> = "SDS" ptr show => key("sds"),
    }
}

document! {
    /// Secret discovery of a gateway.
    GatewaySds / GatewaySdsDraft {
        /// Source of certificates; not supported.
        cluster_name: String = "ClusterName" val show => key("cluster_name"),
        /// Name of a certificate; not supported.
        cert_resource: String = "CertResource" val show => key("cert_resource"),
    }
}

document! {
    /// A listener of an ingress gateway.
    GatewayListener / GatewayListenerDraft {
        /// Port number to listen on, inside the group's network; required.
        port: i64 = "Port" val show => key("port"),
        /// Protocol of callers, `tcp` by default; the others allow several services, hosts and header changes.
        protocol: Choice<ListenerProtocol> = "Protocol" val show => key("protocol"),
        /// A mesh service that the listener forwards to; at least one is required.
        services: Vec<GatewayService> = "Services" val show => key("service"),
    }
}

document! {
    /// A service behind a listener.
    GatewayService / GatewayServiceDraft {
        /// Name of the service; `*` is not supported.
        name: String = "Name" val show => key("name"),
        /// Host names that select the service, such as `*.example.com`; `NAME.ingress.*` by default.
        hosts: Vec<String> = "Hosts" val show => key("hosts"),
        /// Not supported: terminate TLS in a load balancer in front of the gateway.
        tls: Option<GatewayTls> = "TLS" ptr show => key("tls"),
        /// Changes to the headers of each request.
        request_headers: Option<GatewayHeaders> = "RequestHeaders" ptr show => key("request_headers"),
        /// Changes to the headers of each response.
        response_headers: Option<GatewayHeaders> = "ResponseHeaders" ptr show => key("response_headers"),
        /// Has no effect in the built-in mesh.
        max_connections: Option<u64> = "MaxConnections" ptr show => key("max_connections"),
        /// Has no effect in the built-in mesh.
        max_pending_requests: Option<u64> = "MaxPendingRequests" ptr show => key("max_pending_requests"),
        /// Has no effect in the built-in mesh.
        max_concurrent_requests: Option<u64> = "MaxConcurrentRequests" ptr show
            => key("max_concurrent_requests"),
    }
}

document! {
    /// Changes of headers.
    GatewayHeaders / GatewayHeadersDraft {
        /// Headers to add beside any of the same name.
        add: GoMap = "Add" val show => key("add"),
        /// Headers that replace any of the same name.
        set: GoMap = "Set" val show => key("set"),
        /// Names of headers to remove.
        remove: Vec<String> = "Remove" val show => key("remove"),
    }
}

document! {
    /// Lets traffic out of the mesh.
    GatewayTerminating / GatewayTerminatingDraft {
        /// A service that is reached through the gateway, which has 1 to 256 of them.
        services: Vec<GatewayLinkedService> = "Services" val show => key("service"),
    }
}

document! {
    /// A service outside the mesh.
    GatewayLinkedService / GatewayLinkedServiceDraft {
        /// Name under which the service is registered; required.
        name: String = "Name" val show => key("name"),
        /// Turns on TLS to the service, with CA certificates from below `/alloc` or from
        /// `/etc/ssl/certs/ca-certificates.crt`.
        ca_file: String = "CAFile" val show => key("ca_file"),
        /// Client certificate below `/alloc`, which needs `key_file` and `ca_file`.
        cert_file: String = "CertFile" val show => key("cert_file"),
        /// Private key of that certificate, below `/alloc`.
        key_file: String = "KeyFile" val show => key("key_file"),
        /// Server name to send in the TLS handshake, which needs `ca_file`.
        sni: String = "SNI" val show => key("sni"),
    }
}

words! {
    /// The protocol of an ingress listener.
    ListenerProtocol {
        /// Bytes that are passed on as they are.
        Tcp = "tcp",
        /// HTTP, which reaches the service as HTTP/1.1.
        Http = "http",
        /// HTTP, which reaches it as HTTP/2.
        Http2 = "http2",
        /// The same as `http2`.
        Grpc = "grpc",
    }
}

impl GatewayListener {
    /// Whether it passes connections on without reading them.
    #[must_use]
    pub fn is_tcp(&self) -> bool {
        self.protocol.is_empty() || self.protocol == ListenerProtocol::Tcp
    }
}
