//! The specification of a quota, and what of it holds in one region.
//!
//! Numbers: 0 is no limit, less than 0 forbids. Devices are limited by being named, and 0 forbids them.

use serde::{Deserialize, Serialize};

use crate::{DeviceAsk, Name, NetworkAsk, Numa, QuotaUse, Share, document};

/// Bytes of the unit in which storage is limited.
const MIB: u64 = 1 << 20;
/// Characters of a description.
const MAX_DESCRIPTION: usize = 256;

document! {
    /// The limits on the combined usage of namespaces.
    QuotaSpec / QuotaSpecDraft {
        /// Its name.
        name: String = "Name" val show,
        /// Shown to people.
        description: String = "Description" val show,
        /// One limit for each region that has one.
        limits: Vec<QuotaLimit> = "Limits" val show,
        /// Tells whether two regions have the same.
        hash: String = "Hash" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// The limits in one region.
    QuotaLimit / QuotaLimitDraft {
        /// The region.
        region: String = "Region" val show,
        /// The resource limits in that region.
        region_limit: QuotaResources = "RegionLimit" val show,
        /// Variables in MiB, as `Storage` says it, too.
        variables_limit: i64 = "VariablesLimit" val show,
        /// Tells one limit from another.
        hash: String = "Hash" val show,
    }
}

document! {
    /// The limits on the combined requests of allocations.
    QuotaResources / QuotaResourcesDraft {
        /// CPU in MHz, of tasks without cores of their own.
        cpu: i64 = "CPU" val show,
        /// Cores.
        cores: i64 = "Cores" val show,
        /// Memory in MiB.
        memory_mb: i64 = "MemoryMB" val show,
        /// Memory in MiB that tasks may reach; a task without such a bound counts with its memory.
        memory_max_mb: i64 = "MemoryMaxMB" val show,
        /// Devices by `type`, `vendor/type` or `vendor/type/model`.
        devices: Vec<DeviceAsk> = "Devices" val show,
        /// The limits on storage outside of allocations.
        storage: QuotaStorage = "Storage" val show,
        /// Disk in MiB; no quota limits it.
        disk_mb: i64 = "DiskMB" val show,
        /// I/O operations; no quota limits them.
        iops: i64 = "IOPS" val show,
        /// Networks; no quota limits them.
        networks: Vec<NetworkAsk> = "Networks" val show,
        /// NUMA nodes; no quota limits them.
        numa: Option<Numa> = "NUMA" ptr show,
        /// Secrets in MiB; no quota limits them apart.
        secrets_mb: i64 = "SecretsMB" val show,
    }
}

document! {
    /// The limits on storage outside of allocations.
    QuotaStorage / QuotaStorageDraft {
        /// Variables in MiB.
        variables_mb: i64 = "VariablesMB" val show,
        /// Dynamic host volumes in MiB.
        host_volumes_mb: i64 = "HostVolumesMB" val show,
    }
}

/// The reason that a quota specification is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum QuotaError {
    /// The name does not fit.
    #[error("invalid name {0:?}, must be 1 to 128 letters, digits or -")]
    Name(String),
    /// The description is too long.
    #[error("description longer than {MAX_DESCRIPTION}")]
    Description,
    /// Nothing is limited.
    #[error("must provide at least one quota limit")]
    NoLimit,
    /// A limit is for no region.
    #[error("limit {0} must name a region")]
    NoRegion(usize),
    /// Two limits are for the same region.
    #[error("region {0:?} has more than one limit")]
    RegionTwice(String),
    /// Something is limited that quotas do not count.
    #[error("limit of region {region:?}: quotas do not limit {what}")]
    NotCounted {
        /// The region.
        region: String,
        /// The resource that quotas do not limit.
        what: &'static str,
    },
    /// A device has rules; quotas count devices by name.
    #[error(
        "limit of region {region:?}: device {device:?} is counted by name, without constraints or affinities"
    )]
    DeviceRules {
        /// The region.
        region: String,
        /// The device.
        device: String,
    },
    /// The two places that limit variables differ.
    #[error("limit of region {0:?}: VariablesLimit and Storage.VariablesMB differ")]
    TwoVariablesLimits(String),
}

impl QuotaSpec {
    /// Checks a specification that somebody sent, and has both places that limit variables say the same.
    ///
    /// # Errors
    /// [`QuotaError`] names the first thing that is wrong.
    pub fn normalised(mut self) -> Result<Self, QuotaError> {
        let fits = |c: char| c.is_ascii_alphanumeric() || c == '-';
        if self.name.is_empty() || self.name.len() > 128 || !self.name.chars().all(fits) {
            return Err(QuotaError::Name(self.name));
        }
        if self.description.chars().count() > MAX_DESCRIPTION {
            return Err(QuotaError::Description);
        }
        if self.limits.is_empty() {
            return Err(QuotaError::NoLimit);
        }
        for number in 0..self.limits.len() {
            let (earlier, rest) = self.limits.split_at_mut(number);
            let limit = &mut rest[0];
            if limit.region.is_empty() {
                return Err(QuotaError::NoRegion(number + 1));
            }
            if earlier.iter().any(|other| other.region == limit.region) {
                return Err(QuotaError::RegionTwice(limit.region.clone()));
            }
            limit.normalise()?;
        }
        Ok(self)
    }
}

impl QuotaLimit {
    fn normalise(&mut self) -> Result<(), QuotaError> {
        let limit = &mut self.region_limit;
        let not_counted = [
            (limit.disk_mb != 0, "disk"),
            (limit.iops != 0, "I/O operations"),
            (!limit.networks.is_empty(), "networks"),
            (limit.numa.is_some(), "NUMA nodes"),
            (limit.secrets_mb != 0, "secrets"),
            (limit.devices.iter().any(|device| device.share.is_some()), "devices by share, only by count"),
        ];
        let region = || self.region.clone();
        if let Some((_, what)) = not_counted.into_iter().find(|one| one.0) {
            return Err(QuotaError::NotCounted { region: region(), what });
        }
        let ruled = |device: &&DeviceAsk| !device.constraints.is_empty() || !device.affinities.is_empty();
        if let Some(device) = limit.devices.iter().find(ruled) {
            return Err(QuotaError::DeviceRules { region: region(), device: device.name.clone() });
        }
        match (self.variables_limit, limit.storage.variables_mb) {
            (0, variables) => self.variables_limit = variables,
            (variables, 0) => limit.storage.variables_mb = variables,
            (one, other) if one != other => return Err(QuotaError::TwoVariablesLimits(region())),
            _ => {}
        }
        Ok(())
    }
}

/// A specification in the region that keeps it.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Quota {
    /// Its specification for all regions.
    pub spec: QuotaSpec,
    /// The region, as its limit spells it.
    pub region: Name,
}

impl Quota {
    /// Binds a specification to a region, whose name it may spell in any case.
    ///
    /// The spelling is settled here because `apply` depends on [`Quota::limit`], which must agree on servers of all releases.
    #[must_use]
    pub fn in_region(spec: QuotaSpec, region: &str) -> Self {
        let names = spec.limits.iter().map(|limit| limit.region.as_str());
        let spelled =
            names.filter(|name| name.eq_ignore_ascii_case(region)).min_by_key(|name| *name != region);
        let region = Name::from(spelled.unwrap_or(region));
        Self { spec, region }
    }

    /// Returns the limit for this region; without one, nothing is limited.
    #[must_use]
    pub fn limit(&self) -> Option<&QuotaLimit> {
        self.spec.limits.iter().find(|limit| *limit.region == *self.region)
    }

    /// Describes the limits that adding `ask` to `used` would exceed; empty if it fits.
    #[must_use]
    pub fn exceeded(&self, used: &QuotaUse, ask: &QuotaUse) -> Vec<Name> {
        let Some(limit) = self.limit().map(|limit| &limit.region_limit) else { return Vec::new() };
        let numbers = [
            ("cpu", limit.cpu, used.cpu_mhz, ask.cpu_mhz),
            ("cores", limit.cores, used.cores, ask.cores),
            ("memory", limit.memory_mb, used.memory_mb, ask.memory_mb),
            ("memory max", limit.memory_max_mb, used.memory_max_mb, ask.memory_max_mb),
        ];
        let numbers =
            numbers.into_iter().filter(|number| number.1 != 0).filter_map(|(what, limit, used, ask)| {
                let (needed, limit) = (used + ask, u64::try_from(limit).unwrap_or(0));
                (ask > 0 && needed > limit)
                    .then(|| format!("{what} exhausted ({needed} needed > {limit} limit)"))
            });

        let devices = limit.devices.iter().filter_map(|DeviceAsk { name, count, .. }| {
            let ask = ask.devices_like(name);
            let needed = used.devices_like(name) + ask;
            (ask > Share::ZERO && needed > Share::devices(*count))
                .then(|| format!("device {name} exhausted ({needed} needed > {count} limit)"))
        });

        numbers.chain(devices).map(Name::from).collect()
    }

    /// The bytes that variables may take together; none if there is no limit.
    #[must_use]
    pub fn variables_bytes(&self) -> Option<u64> {
        bytes(self.limit()?.region_limit.storage.variables_mb)
    }

    /// The bytes that dynamic host volumes may have together; none if there is no limit.
    #[must_use]
    pub fn volumes_bytes(&self) -> Option<u64> {
        bytes(self.limit()?.region_limit.storage.host_volumes_mb)
    }
}

fn bytes(limit_mb: i64) -> Option<u64> {
    (limit_mb != 0).then(|| u64::try_from(limit_mb).unwrap_or(0).saturating_mul(MIB))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn normalised(limits: &serde_json::Value) -> Result<QuotaSpec, QuotaError> {
        let spec = json!({ "Name": "team", "Limits": limits });
        QuotaSpecDraft::from_json(&spec).expect("it is a document").resolve().normalised()
    }

    #[test]
    fn what_is_not_counted_is_refused() {
        let said = |limit: serde_json::Value| normalised(&json!([limit])).expect_err("refused").to_string();
        let of_region = |limit: serde_json::Value| said(json!({ "Region": "global", "RegionLimit": limit }));
        assert_eq!(normalised(&json!([])).expect_err("refused"), QuotaError::NoLimit);
        assert_eq!(said(json!({})), "limit 1 must name a region");
        assert_eq!(
            of_region(json!({ "DiskMB": 5 })),
            r#"limit of region "global": quotas do not limit disk"#
        );
        assert_eq!(
            of_region(json!({ "Networks": [{ "MBits": 5 }] })),
            r#"limit of region "global": quotas do not limit networks"#
        );
        let twice = normalised(&json!([{ "Region": "a" }, { "Region": "a" }])).expect_err("refused");
        assert_eq!(twice.to_string(), r#"region "a" has more than one limit"#);
    }

    #[test]
    fn variables_are_limited_from_either_place() {
        for limit in [
            json!({ "Region": "global", "VariablesLimit": 3 }),
            json!({ "Region": "global", "RegionLimit": { "Storage": { "VariablesMB": 3 } } }),
        ] {
            let spec = normalised(&json!([limit])).expect("accepted");
            assert_eq!(spec.limits[0].variables_limit, 3);
            let quota = Quota { spec, region: "global".into() };
            assert_eq!(quota.variables_bytes(), Some(3 << 20));
            assert_eq!(quota.volumes_bytes(), None);
        }
    }

    #[test]
    fn a_limit_below_zero_forbids_and_zero_does_not_limit() {
        let spec = normalised(&json!([{ "Region": "global", "RegionLimit": {
            "CPU": -1, "MemoryMB": 1000, "Devices": [{ "Name": "nvidia/gpu", "Count": 0 }],
        } }]));
        let quota = Quota { spec: spec.expect("accepted"), region: "global".into() };
        let mut ask = QuotaUse { cpu_mhz: 1, cores: 9, memory_mb: 600, ..QuotaUse::default() };
        ask.devices.insert("nvidia/gpu/h100".into(), Share::WHOLE);
        let used = QuotaUse { memory_mb: 500, ..QuotaUse::default() };
        let expected = [
            "cpu exhausted (1 needed > 0 limit)",
            "memory exhausted (1100 needed > 1000 limit)",
            "device nvidia/gpu exhausted (1 needed > 0 limit)",
        ];
        assert_eq!(quota.exceeded(&used, &ask), expected.map(Name::from));
        let elsewhere = Quota { region: "west".into(), ..quota };
        assert!(elsewhere.exceeded(&used, &ask).is_empty());
    }

    #[test]
    fn a_limit_holds_in_any_spelling_of_its_region() {
        let limit = |limits: serde_json::Value| {
            Quota::in_region(normalised(&limits).expect("accepted"), "west")
                .limit()
                .map(|limit| limit.region.clone())
        };
        assert_eq!(limit(json!([{ "Region": "West" }])).as_deref(), Some("West"));
        assert_eq!(limit(json!([{ "Region": "West" }, { "Region": "west" }])).as_deref(), Some("west"));
        assert_eq!(limit(json!([{ "Region": "east" }])), None);
    }
}
