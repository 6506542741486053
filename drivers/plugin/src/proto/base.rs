//! Messages that every plugin has.

use prost::Message;

pub(crate) const SERVICE: &str = "hashicorp.nomad.plugins.base.proto.BasePlugin";
pub(crate) const TYPE_DRIVER: i32 = 2;
pub(crate) const TYPE_DEVICE: i32 = 3;

#[derive(Clone, PartialEq, Message)]
pub(crate) struct PluginInfo {
    #[prost(int32, tag = "1")]
    pub(crate) kind: i32,
    #[prost(string, repeated, tag = "2")]
    pub(crate) api_versions: Vec<String>,
    #[prost(string, tag = "3")]
    pub(crate) version: String,
    #[prost(string, tag = "4")]
    pub(crate) name: String,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct SetConfig {
    #[prost(bytes, tag = "1")]
    pub(crate) msgpack_config: Vec<u8>,
    #[prost(message, optional, tag = "2")]
    pub(crate) agent: Option<AgentConfig>,
    #[prost(string, tag = "3")]
    pub(crate) api_version: String,
}

/// `driver` is an encoded [`PortRange`], followed by the fields found through reflection.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct AgentConfig {
    #[prost(bytes, tag = "1")]
    pub(crate) driver: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct PortRange {
    #[prost(uint32, tag = "1")]
    pub(crate) max: u32,
    #[prost(uint32, tag = "2")]
    pub(crate) min: u32,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Stdio {
    #[prost(bytes, tag = "2")]
    pub(crate) data: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Attribute {
    #[prost(double, optional, tag = "1")]
    pub(crate) float: Option<f64>,
    #[prost(int64, optional, tag = "2")]
    pub(crate) int: Option<i64>,
    #[prost(string, optional, tag = "3")]
    pub(crate) text: Option<String>,
    #[prost(bool, optional, tag = "4")]
    pub(crate) flag: Option<bool>,
    #[prost(string, tag = "5")]
    pub(crate) unit: String,
}

/// `google.rpc.Status`.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct StatusDetails {
    #[prost(message, repeated, tag = "3")]
    pub(crate) details: Vec<Any>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Any {
    #[prost(string, tag = "1")]
    pub(crate) type_url: String,
    #[prost(bytes, tag = "2")]
    pub(crate) value: Vec<u8>,
}

/// `google.protobuf.Duration` or `google.protobuf.Timestamp`.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Time {
    #[prost(int64, tag = "1")]
    pub(crate) seconds: i64,
    #[prost(int32, tag = "2")]
    pub(crate) nanos: i32,
}

impl From<std::time::Duration> for Time {
    fn from(span: std::time::Duration) -> Self {
        Self { seconds: span.as_secs().cast_signed(), nanos: span.subsec_nanos().cast_signed() }
    }
}
