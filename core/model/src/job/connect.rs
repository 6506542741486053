//! Service mesh: sidecars. `mesh` says what becomes of them.

use crate::document::{Any, Choice, GoMap, key};
use crate::word::words;
use crate::{Gateway, Identity, LogConfig, Nanos, Resources, VolumeMount, document};

document! {
    /// Service mesh of a service: native, sidecar or gateway.
    Connect / ConnectDraft {
        /// Not supported: a job that turns it on is refused.
        native: bool = "Native" val show => key("native").replaces(),
        /// Runs a proxy at the edge of the mesh, either `ingress` or `terminating`; its group needs no tasks.
        gateway: Option<Gateway> = "Gateway" ptr show => key("gateway").replaces(),
        /// Adds a proxy that carries the service's traffic over mutual TLS; the block may be empty, and the group needs
        /// the network mode `bridge` or `cni/NAME`.
        sidecar_service: Option<SidecarService> = "SidecarService" ptr show => key("sidecar_service"),
        /// Settings of the task that runs the proxy.
        sidecar_task: Option<SidecarTask> = "SidecarTask" ptr show => key("sidecar_task").replaces(),
    }
}

document! {
    /// A sidecar proxy.
    SidecarService / SidecarServiceDraft {
        /// Has no effect in the built-in mesh.
        tags: Vec<String> = "Tags" val show => key("tags"),
        /// Label of the port on which the sidecar accepts calls; a dynamic port is added by default.
        port: String = "Port" val show => key("port").replaces(),
        /// The sidecar's upstreams, and its way to the local service.
        proxy: Option<ConnectProxy> = "Proxy" ptr show => key("proxy").replaces(),
        /// Leaves out the check that the sidecar is listening.
        disable_default_tcp_check: bool = "DisableDefaultTCPCheck" val show
            => key("disable_default_tcp_check"),
        /// Has no effect in the built-in mesh.
        meta: GoMap = "Meta" val show => key("meta"),
    }
}

document! {
    /// The settings of a sidecar's task.
    SidecarTask / SidecarTaskDraft {
        /// Name of the task; `connect-proxy-SERVICE` by default for a sidecar.
        name: String = "Name" val show => key("name"),
        /// Has no effect in the built-in mesh.
        driver: String = "Driver" val show => key("driver"),
        /// Has no effect in the built-in mesh.
        user: String = "User" val show => key("user"),
        /// Has no effect in the built-in mesh.
        config: Option<Any> = "Config" ptr show => key("config"),
        /// Has no effect in the built-in mesh.
        env: GoMap = "Env" val show => key("env"),
        /// Resources of the proxy; 250 MHz and 128 MB without this block.
        resources: Option<Resources> = "Resources" ptr show => key("resources"),
        /// Metadata that is stored with the task.
        meta: GoMap = "Meta" val show => key("meta"),
        /// Time that open connections get when the proxy stops.
        kill_timeout: Option<Nanos> = "KillTimeout" ptr show => key("kill_timeout").default("5s"),
        /// Rotation of the proxy's logs.
        log_config: Option<LogConfig> = "LogConfig" ptr show => key("logs"),
        /// Time to wait before the proxy is stopped; it is `5s` without a `sidecar_task` block.
        shutdown_delay: Option<Nanos> = "ShutdownDelay" ptr show => key("shutdown_delay").default("0s"),
        /// Has no effect in the built-in mesh.
        kill_signal: String = "KillSignal" val show => key("kill_signal"),
        /// Has no effect in the built-in mesh.
        volume_mounts: Vec<VolumeMount> = "VolumeMounts" ptr show => key("volume_mount").without_defaults(),
        /// Has no effect in the built-in mesh.
        identities: Vec<Identity> = "Identities" ptr show => key("identity"),
    }
}

document! {
    /// The proxy of a sidecar.
    ConnectProxy / ConnectProxyDraft {
        /// Address at which the sidecar reaches its service; `127.0.0.1` by default.
        local_service_address: String = "LocalServiceAddress" val show => key("local_service_address"),
        /// Port at which the sidecar reaches its service; the service's `port` by default.
        local_service_port: i64 = "LocalServicePort" val show => key("local_service_port"),
        /// HTTP paths that callers outside the mesh may request.
        expose: Option<ConnectExpose> = "Expose" ptr show => key("expose"),
        /// Old name of `expose`.
        expose_config: Option<ConnectExpose> = "ExposeConfig" ptr none,
        /// A mesh service that the tasks call through a local port, which they find in `NOMAD_UPSTREAM_ADDR_<name>`.
        upstreams: Vec<Upstream> = "Upstreams" val show => key("upstreams"),
        /// Not supported: a job with this block is refused.
        transparent_proxy: Option<TransparentProxy> = "TransparentProxy" ptr show => key("transparent_proxy"),
        /// Settings for Envoy, which have no effect; those that replace its listeners or clusters are refused.
        config: Option<Any> = "Config" ptr show => key("config"),
    }
}

document! {
    /// Paths that a proxy offers outside the mesh.
    ConnectExpose / ConnectExposeDraft {
        /// Old name of `paths`.
        path: Vec<ExposePath> = "Path" val none,
        /// One path that is served without mutual TLS.
        paths: Vec<ExposePath> = "Paths" val show => key("path"),
    }
}

document! {
    /// A path that a proxy offers outside the mesh.
    ExposePath / ExposePathDraft {
        /// Exact path, such as `/metrics`.
        path: String = "Path" val show => key("path"),
        /// Protocol of the service; `http` by default.
        protocol: Choice<ExposeProtocol> = "Protocol" val show => key("protocol"),
        /// Port on which the service serves the path; the service's by default.
        local_path_port: i64 = "LocalPathPort" val show => key("local_path_port"),
        /// Label of the group's port on which the path is offered; required.
        listener_port: String = "ListenerPort" val show => key("listener_port"),
    }
}

document! {
    /// A service that a proxy reaches.
    Upstream / UpstreamDraft {
        /// Name of the service to call; required.
        destination_name: String = "DestinationName" val show => key("destination_name"),
        /// Namespace of that service; the job's by default.
        destination_namespace: String = "DestinationNamespace" val show => key("destination_namespace"),
        /// Not supported: a job that sets it is refused.
        destination_peer: String = "DestinationPeer" val show => key("destination_peer"),
        /// Not supported: any value but `default` is refused.
        destination_partition: String = "DestinationPartition" val show => key("destination_partition"),
        /// Not supported: any value but `service` is refused.
        destination_type: String = "DestinationType" val show => key("destination_type"),
        /// Port that the tasks connect to, unique within the group; required unless a socket is used.
        local_bind_port: i64 = "LocalBindPort" val show => key("local_bind_port"),
        /// Restricts calls to the instances in one datacenter.
        datacenter: String = "Datacenter" val show => key("datacenter"),
        /// Address that the tasks connect to; `127.0.0.1` by default.
        local_bind_address: String = "LocalBindAddress" val show => key("local_bind_address"),
        /// Unix socket below `/alloc` to listen on instead of a port.
        local_bind_socket_path: String = "LocalBindSocketPath" val show => key("local_bind_socket_path"),
        /// Has no effect in the built-in mesh.
        local_bind_socket_mode: String = "LocalBindSocketMode" val show => key("local_bind_socket_mode"),
        /// Has no effect in the built-in mesh.
        mesh_gateway: Option<MeshGateway> = "MeshGateway" ptr show => key("mesh_gateway"),
        /// Further settings, of which only `connect_timeout_ms` (2000) has an effect.
        config: Option<Any> = "Config" ptr show => key("config"),
    }
}

document! {
    /// Gateway that an upstream is reached through.
    MeshGateway / MeshGatewayDraft {
        /// Has no effect in the built-in mesh.
        mode: String = "Mode" val show => key("mode"),
    }
}

document! {
    /// Redirects all traffic of a group through its proxy.
    TransparentProxy / TransparentProxyDraft {
        /// User of the proxy; not supported.
        uid: String = "UID" val show => key("uid"),
        /// Port for redirected traffic; not supported.
        outbound_port: u64 = "OutboundPort" val show => key("outbound_port"),
        /// Incoming ports that bypass the proxy; not supported.
        exclude_inbound_ports: Vec<String> = "ExcludeInboundPorts" val show => key("exclude_inbound_ports"),
        /// Outgoing ports that bypass the proxy; not supported.
        exclude_outbound_ports: Vec<u64> = "ExcludeOutboundPorts" val show => key("exclude_outbound_ports"),
        /// Address ranges that bypass the proxy; not supported.
        exclude_outbound_cidrs: Vec<String> = "ExcludeOutboundCIDRs" val show
            => key("exclude_outbound_cidrs"),
        /// Users that bypass the proxy; not supported.
        exclude_uids: Vec<String> = "ExcludeUIDs" val show => key("exclude_uids"),
        /// Leaves name resolution alone; not supported.
        no_dns: bool = "NoDNS" val show => key("no_dns"),
    }
}

words! {
    /// The protocol of an exposed path.
    ExposeProtocol {
        /// HTTP/1.1.
        Http = "http",
        /// HTTP/2.
        Http2 = "http2",
    }
}
