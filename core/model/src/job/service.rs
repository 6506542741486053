//! Services that groups and tasks offer, and their checks.

use std::collections::BTreeMap;

use crate::document::{Choice, GoMap, key};
use crate::word::words;
use crate::{Connect, Identity, Nanos, document};

document! {
    /// A service that a group or task offers under a name.
    Service / ServiceDraft {
        /// Name to register, of up to 63 letters, digits and hyphens; by default `JOB-GROUP`, or `JOB-GROUP-TASK` in a
        /// task.
        name: String = "Name" val show => key("name").replaces_if("the service has a `connect` block"),
        /// Namespace, set by the server.
        namespace: String = "Namespace" none show,
        /// Task in which the script checks of a group's service run.
        task_name: String = "TaskName" val show => key("task"),
        /// Port to register: the label of a `port` block, or a number.
        port_label: String = "PortLabel" val show
            => key("port").replaces_if("the service has a `connect` block"),
        /// Address to register: the node's (`host`), that of the group's network (`alloc`, in a group also
        /// `alloc_ipv6`) or, in a task, the container's (`driver`); `auto` takes the node's unless the driver
        /// advertises one.
        address_mode: Choice<AddressMode> = "AddressMode" val show
            => key("address_mode").default("auto").also_if_empty(),
        /// Fixed address or host name to register, with the address mode `auto`.
        address: String = "Address" val show => key("address"),
        /// Tags by which DNS queries, templates and load balancers select instances.
        tags: Vec<String> = "Tags" val show => key("tags"),
        /// Tags that replace `tags` while the allocation is a canary.
        canary_tags: Vec<String> = "CanaryTags" val show => key("canary_tags"),
        /// Lets others change the tags in Consul's catalog.
        enable_tag_override: bool = "EnableTagOverride" val show => key("enable_tag_override"),
        /// A health check, whose result steers traffic and deployments.
        checks: Vec<Check> = "Checks" val show => key("check"),
        /// Restarts the service's task, or all tasks for a group's service, when a check keeps failing.
        check_restart: Option<CheckRestart> = "CheckRestart" ptr none
            => key("check_restart").without_defaults(),
        /// Puts a group's service into the service mesh, with either a sidecar or a gateway; adding or removing it
        /// replaces the allocations.
        connect: Option<Connect> = "Connect" ptr show => key("connect"),
        /// Metadata of the service in Consul.
        meta: GoMap = "Meta" val show => key("meta"),
        /// Metadata that replaces `meta` while the allocation is a canary.
        canary_meta: GoMap = "CanaryMeta" val show => key("canary_meta"),
        /// Further addresses of the service in Consul, by name.
        tagged_addresses: GoMap = "TaggedAddresses" val show => key("tagged_addresses"),
        /// Check results that a deployment accepts: only passing ones, warnings too (with Consul), or any.
        on_update: Choice<OnUpdate> = "OnUpdate" val show
            => key("on_update").default("require_healthy").also_if_empty(),
        /// Registry to use, the same for a whole group; `nomad` is the built-in one, which also stands in on a client
        /// without Consul.
        provider: Choice<ServiceProvider> = "Provider" val show
            => key("provider").default("consul").also_if_empty(),
        /// Consul cluster; only the default one is supported.
        cluster: String = "Cluster" val show
            => key("cluster").default("default").also_if_empty().replaces_if("the service has a `connect` block"),
        /// Identity with which the service logs in to Consul.
        identity: Option<Identity> = "Identity" ptr show => key("identity"),
        /// Weights of the instance in Consul's DNS answers.
        weights: Option<ServiceWeights> = "Weights" ptr show => key("weights"),
        /// Kind of service in Consul.
        kind: Choice<ServiceKind> = "Kind" val show => key("kind"),
    }
}

words! {
    /// The registry of a service.
    ServiceProvider {
        /// Consul's catalog.
        Consul = "consul",
        /// The built-in one.
        Nomad = "nomad",
    }
}

document! {
    /// DNS weights of a service.
    ServiceWeights / ServiceWeightsDraft {
        /// Weight while all checks pass.
        passing: i64 = "Passing" val show => key("passing").default("1"),
        /// Weight while a check warns.
        warning: i64 = "Warning" val show => key("warning").default("1"),
    }
}

document! {
    /// A health check of a service.
    Check / CheckDraft {
        /// Name of the check; derived from the service's by default.
        name: String = "Name" val show => key("name"),
        /// Kind of probe, of which `grpc` and `script` need the provider `consul`; required.
        check_type: Choice<CheckType> = "Type" val show => key("type"),
        /// Program that a script check runs in the task; exit code 0 passes, 1 warns and any other fails.
        command: String = "Command" val show => key("command"),
        /// Arguments of the program.
        args: Vec<String> = "Args" val show => key("args"),
        /// Path to request, such as `/health`; required for HTTP checks.
        path: String = "Path" val show => key("path"),
        /// Scheme of an HTTP check: `http`, the default, or `https`.
        protocol: String = "Protocol" val show => key("protocol"),
        /// Port to probe; the service's by default.
        port_label: String = "PortLabel" val show => key("port"),
        /// Lets an HTTP or gRPC check reach a mesh service through its sidecar.
        expose: bool = "Expose" val show => key("expose"),
        /// Address to probe, as for a service; `driver` needs the provider `consul`.
        address_mode: Choice<AddressMode> = "AddressMode" val show => key("address_mode"),
        /// Ignored; accepted for old job files.
        advertise: String = "Advertise" val none => key("advertise"),
        /// Time between two probes, at least `1s`; required.
        interval: Nanos = "Interval" val show => key("interval"),
        /// Time after which a probe fails, at least `1s`; required.
        timeout: Nanos = "Timeout" val show => key("timeout"),
        /// Status before the first result.
        initial_status: Choice<InitialStatus> = "InitialStatus" val show => key("initial_status"),
        /// Comment that Consul shows, of at most 255 bytes.
        notes: String = "Notes" val show => key("notes"),
        /// Accepts any certificate from the service.
        tls_skip_verify: bool = "TLSSkipVerify" val show => key("tls_skip_verify"),
        /// Name expected in the service's certificate; needs the provider `consul`.
        tls_server_name: String = "TLSServerName" val show => key("tls_server_name"),
        /// Headers of an HTTP check, as in `Accept = ["text/plain"]`.
        header: BTreeMap<String, Vec<String>> = "Header" val show => key("header").block_only(),
        /// Method of an HTTP check; `GET` by default.
        method: String = "Method" val show => key("method"),
        /// Overrides the service's `check_restart` block for this check.
        check_restart: Option<CheckRestart> = "CheckRestart" ptr show => key("check_restart"),
        /// Service name that a gRPC health check asks about.
        grpc_service: String = "GRPCService" val show => key("grpc_service"),
        /// Uses TLS for a gRPC check.
        grpc_use_tls: bool = "GRPCUseTLS" val show => key("grpc_use_tls"),
        /// Task in which a script check runs; the service's by default.
        task_name: String = "TaskName" val show => key("task"),
        /// Number of successes in a row before the check passes; needs the provider `consul`.
        success_before_passing: i64 = "SuccessBeforePassing" val show => key("success_before_passing"),
        /// Number of failures in a row before the check is critical; needs the provider `consul`.
        failures_before_critical: i64 = "FailuresBeforeCritical" val show => key("failures_before_critical"),
        /// Number of failures in a row before the check warns; needs the provider `consul`.
        failures_before_warning: i64 = "FailuresBeforeWarning" val show => key("failures_before_warning"),
        /// Request body of an HTTP check.
        body: String = "Body" val show => key("body"),
        /// Overrides the service's `on_update` for this check.
        on_update: Choice<OnUpdate> = "OnUpdate" val show => key("on_update"),
    }
}

words! {
    /// The probe of a check. Jobs may write it in any case.
    CheckType {
        /// An HTTP request.
        Http = "http",
        /// A connection.
        Tcp = "tcp",
        /// A call of gRPC's health service.
        Grpc = "grpc",
        /// A command in a task.
        Script = "script",
    }
}

words! {
    /// The results of a check that a deployment accepts.
    OnUpdate {
        /// Only passing ones.
        RequireHealthy = "require_healthy",
        /// Warnings too.
        IgnoreWarnings = "ignore_warnings",
        /// Any.
        Ignore = "ignore",
    }
}

words! {
    /// The source of the address of a service or check.
    AddressMode {
        /// The driver if it advertises one, or else the node.
        Auto = "auto",
        /// The node.
        Host = "host",
        /// The group's network.
        Alloc = "alloc",
        /// The group's network, over IPv6.
        AllocIpv6 = "alloc_ipv6",
        /// The task's driver.
        Driver = "driver",
    }
}

document! {
    /// Restarts a task whose check fails.
    CheckRestart / CheckRestartDraft {
        /// Number of failures in a row that cause a restart; 0 never restarts.
        limit: i64 = "Limit" val show => key("limit"),
        /// Time after a task's start during which failures are not counted.
        grace: Nanos = "Grace" ptr show => key("grace").default("1s"),
        /// Does not count warnings as failures.
        ignore_warnings: bool = "IgnoreWarnings" val show => key("ignore_warnings"),
    }
}

impl Choice<AddressMode> {
    /// Whether it is `auto`, or left empty to the same effect.
    #[must_use]
    pub fn is_auto(&self) -> bool {
        self.is_empty() || *self == AddressMode::Auto
    }
}

words! {
    /// A service's special role in Consul.
    ServiceKind {
        /// An API gateway.
        Api = "api-gateway",
        /// A gateway into the mesh.
        Ingress = "ingress-gateway",
        /// A gateway between datacenters.
        Mesh = "mesh-gateway",
        /// A gateway out of the mesh.
        Terminating = "terminating-gateway",
    }
}

words! {
    /// The status of a check that has not run yet.
    InitialStatus {
        /// Healthy.
        Passing = "passing",
        /// Degraded.
        Warning = "warning",
        /// Unhealthy.
        Critical = "critical",
    }
}
