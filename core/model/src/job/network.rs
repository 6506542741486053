//! Networks that a group or task asks for.

use crate::document;
use crate::document::{GoMap, key, label};

document! {
    /// A network that a group asks for.
    NetworkAsk / NetworkAskDraft {
        /// Network of the tasks: the node's (`host`, the default), a private one (`bridge`), one made by CNI plugins
        /// (`cni/NAME`), or loopback only (`none`).
        mode: String = "Mode" val omit => key("mode"),
        /// Ignored; accepted for old job files.
        device: String = "Device" val omit => key("device"),
        /// Ignored; accepted for old job files.
        cidr: String = "CIDR" val omit => key("cidr"),
        /// Ignored; accepted for old job files.
        ip: String = "IP" val omit => key("ip"),
        /// Host name that the tasks see in the modes `bridge` and `cni/NAME`.
        hostname: String = "Hostname" val omit => key("hostname"),
        /// Resolver settings for the tasks.
        dns: Option<Dns> = "DNS" ptr omit => key("dns"),
        /// Ports with fixed numbers.
        reserved_ports: Vec<PortAsk> = "ReservedPorts" ptr omit => key("port").by_hand(),
        /// A port on the node, which the scheduler picks unless it is `static`.
        dynamic_ports: Vec<PortAsk> = "DynamicPorts" ptr omit => key("port"),
        /// Bandwidth to reserve in Mbit/s; deprecated, but still limits how many allocations fit on a node.
        mbits: i64 = "MBits" ptr omit => key("mbits"),
        /// Settings for the plugins of a CNI network.
        cni: Option<CniArgs> = "CNI" ptr omit => key("cni"),
    }
}

document! {
    /// A port that a network asks for.
    PortAsk / PortAskDraft {
        /// Name by which services and drivers refer to the port, and tasks find it in `NOMAD_PORT_<label>`.
        label: String = "Label" val omit => label(),
        /// Fixed port number on the node.
        value: i64 = "Value" val omit => key("static"),
        /// Port inside the group's network or the container that traffic is forwarded to; -1 means the same number as
        /// on the node.
        to: i64 = "To" val omit => key("to"),
        /// Name of the client's `host_network` whose address the port uses.
        host_network: String = "HostNetwork" val omit => key("host_network"),
        /// Lets other allocations reserve the same static port; only in the mode `host`.
        ignore_collision: bool = "IgnoreCollision" val omit => key("ignore_collision"),
    }
}

document! {
    /// Name resolution inside a group's namespace.
    Dns / DnsDraft {
        /// Addresses of the name servers.
        servers: Vec<String> = "Servers" val show => key("servers"),
        /// Domains in which short names are looked up.
        searches: Vec<String> = "Searches" val show => key("searches"),
        /// Options for `resolv.conf`, such as `ndots:2`.
        options: Vec<String> = "Options" val show => key("options"),
    }
}

document! {
    /// Arguments for CNI plugins.
    CniArgs / CniArgsDraft {
        /// Values passed to the plugins in `CNI_ARGS`, without semicolons.
        args: GoMap = "Args" val show => key("args").attribute_only(),
    }
}
