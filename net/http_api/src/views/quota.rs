//! The usage of quotas.

use std::collections::BTreeMap;

use model::{DeviceAsk, Quota, QuotaLimit, QuotaResources, QuotaStorage, Share};
use schemars::JsonSchema;
use serde::Serialize;
use state::{State, Table};

use super::Doc;

/// Bytes of the unit in which storage is limited.
const MIB: u64 = 1 << 20;

/// The usage of a quota in one region.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct QuotaUsage {
    pub(crate) name: String,
    /// The usage, under the hash of the limit that applies in the region.
    used: BTreeMap<String, Doc<'static, QuotaLimit>>,
    create_index: u64,
    modify_index: u64,
}

impl QuotaUsage {
    /// The tables that it follows from.
    pub(crate) const TABLES: [Table; 5] =
        [Table::Quotas, Table::Namespaces, Table::Allocs, Table::Variables, Table::Volumes];

    /// Adds up the usage, which walks all volumes and the variables of the quota's namespaces.
    pub(crate) fn count(state: &State, quota: &Quota) -> Self {
        let spec = &quota.spec;
        let mut used = BTreeMap::new();
        if let Some(limit) = quota.limit() {
            let name = &spec.name;
            let taken = state.quota_use(name);
            let signed = |number: u64| i64::try_from(number).unwrap_or(i64::MAX);
            let devices = limit.region_limit.devices.iter().map(|device| {
                let amount = taken.devices_like(&device.name);
                // Nomad's clients read `Count` as an integer, so the exact amount has a field of its own.
                let count = amount.ceil();
                let share = (amount != Share::devices(count)).then(|| amount.as_f64());
                DeviceAsk { name: device.name.clone(), count, share, ..DeviceAsk::default() }
            });
            let variables_mb = signed(state.quota_variables(name).div_ceil(MIB));
            let host_volumes_mb = signed(state.quota_volumes(name).div_ceil(MIB));
            let region_limit = QuotaResources {
                cpu: signed(taken.cpu_mhz),
                cores: signed(taken.cores),
                memory_mb: signed(taken.memory_mb),
                memory_max_mb: signed(taken.memory_max_mb),
                devices: devices.collect(),
                storage: QuotaStorage { variables_mb, host_volumes_mb },
                ..QuotaResources::default()
            };
            let (region, hash) = (limit.region.clone(), limit.hash.clone());
            let view = QuotaLimit { region, region_limit, variables_limit: variables_mb, hash: hash.clone() };
            used.insert(hash, Doc::owned(view));
        }
        Self {
            name: spec.name.clone(),
            used,
            create_index: spec.create_index,
            modify_index: state.indexes.newest(&Self::TABLES),
        }
    }
}
