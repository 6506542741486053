//! Views of requested and reserved devices. Amounts are numbers of devices, with fractions for shares.

use super::encode::whole_or_fraction;
use super::view;

view! {
    /// The use of some healthy devices.
    DeviceUseView {
        /// The sum of `used` and `free`.
        #[serde(serialize_with = "whole_or_fraction")]
        total: f64,
        /// The amount that allocations hold.
        #[serde(serialize_with = "whole_or_fraction")]
        used: f64,
        /// The amount that nobody holds.
        #[serde(serialize_with = "whole_or_fraction")]
        free: f64,
        /// The part of `free` that none of the cluster's tasks can get.
        #[serde(serialize_with = "whole_or_fraction")]
        stranded: f64,
    }

    /// A node's devices of one model.
    DeviceGroupView {
        /// Their vendor.
        vendor: String,
        /// `gpu` or another type.
        #[serde(rename = "Type")]
        device_type: String,
        /// Their model.
        name: String,
        /// The use of the healthy ones.
        usage: DeviceUseView,
        /// Each of them.
        instances: Vec<DeviceInstanceView>,
    }

    /// One device of a node.
    DeviceInstanceView {
        /// Its id.
        #[serde(rename = "ID")]
        id: String,
        /// Whether it works.
        healthy: bool,
        /// The part of it that allocations hold.
        #[serde(serialize_with = "whole_or_fraction")]
        used: f64,
    }

    /// A request for devices.
    DeviceAskView {
        /// `type`, `vendor/type` or `vendor/type/model`.
        name: String,
        /// The count or the share.
        #[serde(serialize_with = "whole_or_fraction")]
        amount: f64,
    }

    /// The devices of one model that a task was given.
    AssignedDeviceView {
        /// Their vendor.
        vendor: String,
        /// `gpu` or another type.
        #[serde(rename = "Type")]
        device_type: String,
        /// Their model.
        name: String,
        /// Their ids.
        #[serde(rename = "DeviceIDs")]
        ids: Vec<String>,
        /// The task's part of the device; none for whole ones.
        share: Option<f64>,
    }
}
