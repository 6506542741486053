//! Checks that the settings fit together.

use std::path::Path;

use gossip::Keyring;
use model::{Gap, JobLimits};
use trust::CertificateError;
use wire::Region;

use super::{AgentConfig, ConfigError};
use crate::address_template::expand;
use crate::addresses;
use crate::client_settings::client_config;
use crate::credentials::CredentialsError;

impl AgentConfig {
    /// Checks that an agent could start with these settings.
    ///
    /// # Errors
    /// The first thing that is missing or contradicts another.
    pub fn check(&self) -> Result<(), ConfigError> {
        let invalid = |text: &str| Err(ConfigError::Invalid(text.to_owned()));
        if !self.server.enabled && !self.client.enabled {
            return invalid("enable at least one of server and client: server { enabled = true }");
        }
        if self.data_dir.is_none() {
            return invalid("data_dir is missing: the agent keeps everything there");
        }
        for (key, dir) in [
            ("data_dir", &self.data_dir),
            ("server.data_dir", &self.server.data_dir),
            ("client.alloc_dir", &self.client.alloc_dir),
            ("client.state_dir", &self.client.state_dir),
        ] {
            if let Some(dir) = dir.as_ref().filter(|dir| !dir.is_absolute()) {
                return invalid(&format!("{key}: {} must be an absolute path", dir.display()));
            }
        }
        if self.datacenter.contains(['*', '\0']) || self.region.contains('\0') {
            return invalid("names of regions and datacenters hold no * and no NUL");
        }
        let pool = &self.client.node_pool;
        if pool == "all" {
            return invalid("client.node_pool cannot be \"all\", which stands for every pool");
        }
        let fits = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_');
        if pool.len() > 128 || !pool.chars().all(fits) {
            return invalid(&format!(
                "client.node_pool: {pool:?} is not a valid pool name, which has letters, digits, - and _ only"
            ));
        }
        let highest = JobLimits::HIGHEST_PRIORITY;
        if !(1..=highest).contains(&self.server.limits.jobs.max_priority) {
            return invalid(&format!("server.job_max_priority must be between 1 and {highest}"));
        }
        if let (true, Some(provider)) = (self.server.enabled, &self.server.limits.sealed_by) {
            return invalid(&format!(
                "keyring {provider:?}: {}, and servers encrypt their root keys \
                 themselves; set active = false in the block, or remove it",
                Gap::KEY_SERVICES
            ));
        }
        self.log_settings()?;
        self.audit.settings(self.data_dir.as_deref().unwrap_or(Path::new("")))?;
        self.check_certificates()?;
        self.check_names()?;
        self.check_addresses()
    }

    /// Returns the three files of the `tls` block that belong together, by their keys.
    fn certificate_files(&self) -> [(&'static str, &String); 3] {
        let tls = &self.tls;
        [("ca_file", &tls.ca_file), ("cert_file", &tls.cert_file), ("key_file", &tls.key_file)]
    }

    /// Checks that agents can tell friend from foe, or need not.
    fn check_certificates(&self) -> Result<(), ConfigError> {
        let invalid = |text: &str| Err(ConfigError::Invalid(text.to_owned()));
        let tls = &self.tls;
        let files = self.certificate_files();
        let is_wanted = tls.rpc || tls.http || files.iter().any(|(_, path)| !path.is_empty());
        if let (true, Some((key, _))) = (is_wanted, files.iter().find(|(_, path)| path.is_empty())) {
            return invalid(&format!(
                "tls.{key} is missing: ca_file, cert_file and key_file belong together"
            ));
        }
        if tls.insecure && self.has_certificates() {
            return invalid(
                "tls.insecure means that there are no certificates: remove it, or ca_file, cert_file and key_file",
            );
        }
        if !tls.admit.is_empty() && (tls.insecure || self.has_certificates()) {
            return invalid(
                "tls.admit is for agents without certificates: with them, new hosts are let in by 'nomadctl tls token'",
            );
        }
        for (region, file) in &tls.regions {
            if tls.insecure
                || file.is_empty()
                || Region::new(region).is_err()
                || region.eq_ignore_ascii_case(&self.region)
            {
                return invalid(&format!(
                    "tls.region {region:?}: it needs the ca_file of another region, and no tls.insecure"
                ));
            }
        }
        Ok(())
    }

    /// Checks what is otherwise read only when the agent starts.
    fn check_names(&self) -> Result<(), ConfigError> {
        Region::new(&self.region).map_err(|error| ConfigError::Invalid(format!("region: {error}")))?;
        self.authoritative_region()?;
        Keyring::new(&self.server.encrypt)
            .map_err(|error| ConfigError::Invalid(format!("server.encrypt: {error}")))?;
        self.response_headers()?;
        let consul = self.consul.as_ref();
        if consul.is_some_and(|consul| consul.cert_file.is_some() != consul.key_file.is_some()) {
            let text = "consul.cert_file and consul.key_file belong together";
            return Err(ConfigError::Invalid(text.to_owned()));
        }
        Ok(())
    }

    /// Checks what depends on this host's addresses. That one is missing is reported only if nothing else is wrong.
    fn check_addresses(&self) -> Result<(), ConfigError> {
        let data_dir = self.data_dir.as_deref().unwrap_or(Path::new(""));
        let client = self.client.enabled.then(|| client_config(self, data_dir).err()).flatten();
        let listeners =
            ["http", "rpc"].into_iter().filter_map(|listener| addresses::bind(self, listener, 0).err());
        let consul = self.consul.as_ref().and_then(|consul| expand(&consul.address).err());
        listeners
            .chain(client)
            .chain(consul)
            .chain(self.vault.check().err())
            .min_by_key(|error| matches!(error, ConfigError::NoSuchAddress(_)))
            .map_or(Ok(()), Err)
    }

    /// Returns what passes [`AgentConfig::check`] and yet keeps an agent from starting on this host.
    #[must_use]
    pub fn obstacles(&self) -> Vec<String> {
        let own = self.certificate_files().into_iter().map(|(key, path)| (format!("tls.{key}"), path));
        let of_regions =
            self.tls.regions.iter().map(|(region, path)| (format!("tls.region {region:?}"), path));
        let missing = |(key, path): (String, &String)| {
            let is_missing = !path.is_empty() && matches!(std::fs::exists(path), Ok(false));
            is_missing.then(|| format!("{key}: there is no file {path}"))
        };
        let mut obstacles: Vec<String> = own.chain(of_regions).filter_map(missing).collect();
        // A file that this user may not read is no obstacle for the agent's.
        if self.has_certificates()
            && let Err(CredentialsError::Certificates(error @ CertificateError::Unusable(_))) =
                self.credentials()
        {
            obstacles.push(format!("tls: {error}"));
        }
        let parent = &self.client.cgroup_parent;
        if self.client.enabled
            && !parent.is_empty()
            && let Err(error) = sandbox::cgroup::GroupName::new(parent)
        {
            obstacles.push(format!("client.cgroup_parent: {error}"));
        }
        obstacles
    }
}
