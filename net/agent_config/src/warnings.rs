//! Warnings about a configuration that an agent starts with, although it is probably not what was meant.

use std::path::Path;

use keyring::SnapshotKey;
use model::JobLimits;

use super::AgentConfig;
use crate::client_settings::client_config;

impl AgentConfig {
    /// Returns warnings about settings that are allowed but rarely wanted in production.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = self.gap_warnings();
        if self.tls.insecure {
            warnings.push(
                "tls.insecure: whoever reaches the port for agents can join and run anything".to_owned(),
            );
        }
        warnings.extend(self.openness().map(|openness| openness.to_string()));
        self.warn_of_discovery(&mut warnings);
        if self.client.enabled && !self.server.enabled && self.lacks_servers() && !self.joins_by_consul() {
            warnings.push(
                "client.servers is missing: the client waits until `node config -update-servers` names some"
                    .to_owned(),
            );
        }
        if self.client.enabled {
            let client = client_config(self, self.data_dir.as_deref().unwrap_or(Path::new("")));
            let drivers = client.map(|client| client.drivers).unwrap_or_default();
            let mut left_out = drivers.left_out;
            for plugin in drivers.external {
                left_out.extend(plugin.program().err().map(|why| (plugin.name, why)));
            }
            warnings
                .extend(left_out.iter().map(|(name, why)| format!("the plugin {name:?} is left out: {why}")));
        }
        // It is read anew whenever it is needed, so that an agent starts without it.
        let key_file = self.server.limits.snapshot_key_file.as_deref().filter(|_| self.server.enabled);
        if let Some(Err(error)) = key_file.map(SnapshotKey::read) {
            warnings.push(format!("server.snapshot_key_file: {error}: no snapshot can be saved meanwhile"));
        }
        match self.server.bootstrap_expect {
            _ if !self.server.enabled => {}
            0 if self.server.join.is_empty() => warnings.push(
                "server.bootstrap_expect and server.server_join.retry_join are missing: the server waits for \
                 `server join`"
                    .to_owned(),
            ),
            1 => warnings.push(
                "bootstrap_expect = 1: a single server, without another that could take over".to_owned(),
            ),
            even if even > 0 && even % 2 == 0 => warnings.push(format!(
                "bootstrap_expect = {even}: an even number of servers survives no more failures than one less"
            )),
            _ => {}
        }
        if self.server.enabled {
            self.warn_of_server(&mut warnings);
        }
        self.warn_of_no_effect(&mut warnings);
        self.warn_of_access(&mut warnings);
        warnings
    }

    /// Returns the files by which Consul and Vault are reached, with their keys. They are read only when needed.
    fn integration_files(&self) -> impl Iterator<Item = (&'static str, &Path)> {
        let consul = self.consul.iter().flat_map(|consul| {
            [
                ("consul.ca_file", &consul.ca_file),
                ("consul.cert_file", &consul.cert_file),
                ("consul.key_file", &consul.key_file),
            ]
        });
        let vault = self.vault.enabled.then_some(&self.vault.settings).into_iter().flat_map(|vault| {
            [
                ("vault.ca_file", &vault.ca_file),
                ("vault.ca_path", &vault.ca_path),
                ("vault.cert_file", &vault.cert_file),
                ("vault.key_file", &vault.key_file),
            ]
        });
        consul.chain(vault).filter_map(|(key, path)| Some((key, path.as_deref()?)))
    }

    /// Warns of settings of a server that make others fail.
    fn warn_of_server(&self, warnings: &mut Vec<String>) {
        let JobLimits { default_priority, max_priority, .. } = self.server.limits.jobs;
        if !(1..=max_priority).contains(&default_priority) {
            warnings.push(format!(
                "server.job_default_priority is {default_priority}, and priorities are 1 to {max_priority}: jobs that have \
                 none of their own are refused"
            ));
        }
        let autopilot = &self.autopilot;
        for (key, is_on) in [
            ("enable_redundancy_zones", autopilot.enable_redundancy_zones),
            ("enable_custom_upgrades", autopilot.enable_custom_upgrades),
        ] {
            warnings
                .extend(is_on.then(|| format!("autopilot.{key} has no effect: every healthy server votes")));
        }
        let issuer = &self.server.oidc_issuer;
        if !issuer.is_empty() && !issuer.starts_with("http://") && !issuer.starts_with("https://") {
            let text = "server.oidc_issuer is not an http:// or https:// address: others cannot find the signing keys by it";
            warnings.push(text.to_owned());
        }
    }

    /// Warns of settings that do nothing as they are.
    fn warn_of_no_effect(&self, warnings: &mut Vec<String>) {
        if self.client.drain_on_shutdown.is_some() && !self.leave_on_terminate && !self.leave_on_interrupt {
            let text =
                "client.drain_on_shutdown has no effect without leave_on_terminate or leave_on_interrupt";
            warnings.push(text.to_owned());
        }
        let volumes = self.client.host_volumes.iter();
        let volumes =
            volumes.map(|(name, volume)| (format!("client.host_volume {name:?}"), Path::new(&volume.path)));
        let files = self.integration_files().map(|(key, path)| (key.to_owned(), path));
        for (key, path) in volumes.chain(files) {
            if matches!(path.try_exists(), Ok(false)) {
                warnings.push(format!("{key}: {} does not exist", path.display()));
            }
        }
        for rule in self.telemetry.prefix_filter.iter().filter(|rule| !rule.starts_with(['+', '-'])) {
            warnings.push(format!(
                "telemetry.prefix_filter: {rule:?} has no effect, since it begins with neither + nor -"
            ));
        }
    }

    /// Warns of settings of TLS, ACLs and the audit log that do not do what they seem to.
    fn warn_of_access(&self, warnings: &mut Vec<String>) {
        if let version @ ("tls10" | "tls11") = self.tls.min_version.as_str() {
            warnings
                .push(format!("tls.tls_min_version is {version}, but nothing older than tls12 is spoken"));
        }
        let (least, most) = (self.acl.token_min_expiration_ttl, self.acl.token_max_expiration_ttl);
        if least > most {
            warnings.push(format!(
                "acl.token_min_expiration_ttl ({least}) is above token_max_expiration_ttl ({most}): tokens that expire are refused"
            ));
        }
        for filter in &self.audit.filters {
            let lists = [
                ("endpoints", &filter.endpoints),
                ("stages", &filter.stages),
                ("operations", &filter.operations),
            ];
            for (key, _) in lists.iter().filter(|(_, list)| list.is_empty()) {
                warnings.push(format!(
                    "an audit filter without {key} leaves nothing out: write {key} = [\"*\"] for all"
                ));
            }
            for method in filter.operations.iter().filter(|method| method.contains(char::is_lowercase)) {
                warnings.push(format!(
                    "audit filter: no request has the operation {method:?}; methods are in capitals"
                ));
            }
        }
    }

    /// Warns of an agent that neither knows servers nor looks for them.
    fn warn_of_discovery(&self, warnings: &mut Vec<String>) {
        if self.consul.is_some() && self.lacks_servers() && !self.joins_by_consul() {
            let key = if self.server.enabled { "server.server_join.retry_join" } else { "client.servers" };
            warnings
                .push(format!("this agent does not look for servers in Consul: name the servers in {key}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plugin_without_a_program_stays_configured_with_a_warning() {
        let dir = tempfile::tempdir().expect("directory");
        let mut config = AgentConfig { plugin_dir: Some(dir.path().to_owned()), ..AgentConfig::default() };
        config.client.enabled = true;
        for label in ["lxc", "../lxc"] {
            config.plugins.insert(label.to_owned(), serde_json::json!({}));
        }
        let drivers = client_config(&config, dir.path()).expect("settings").drivers;
        assert_eq!(Vec::from_iter(drivers.external.iter().map(|plugin| plugin.name.as_str())), ["lxc"]);
        assert_eq!(Vec::from_iter(drivers.left_out.keys()), ["../lxc"]);
        assert!(config.warnings().iter().any(|warning| warning.contains("has no program of that name")));
    }
}
