//! Warnings about the [`Gap`]s that a configuration depends on. Keys without an effect are in `ignored_keys.rs`.

use std::path::Path;

use model::Gap;

use crate::AgentConfig;
use crate::join_section::{EXEC, is_cloud_query};

impl AgentConfig {
    /// Returns those of [`AgentConfig::warnings`] that are about missing features. An agent prints them when it starts.
    #[must_use]
    pub fn gap_warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for (key, has_cloud_query) in [
            ("server.server_join.retry_join", self.server.join.entries().any(|entry| is_cloud_query(entry))),
            ("client.server_join.retry_join", self.client.join.entries().any(|entry| is_cloud_query(entry))),
            ("client.servers", self.client.servers.iter().any(|entry| is_cloud_query(entry))),
        ] {
            warnings.extend(has_cloud_query.then(|| format!("{key}: {}", Gap::CLOUD_AUTO_JOIN.warning())));
        }

        if self.client.servers.iter().any(|entry| entry.starts_with(EXEC)) {
            warnings.push(
                "client.servers: exec= has no effect here; move it to server_join.retry_join".to_owned(),
            );
        }
        for target in self.client.chroot_env.values() {
            if let Some(own) = covering_path(&Path::new("/").join(target)) {
                warnings
                    .push(format!("client.chroot_env: {target:?} has no effect: tasks have their own {own}"));
            }
        }
        if self.consul.is_none()
            && let Some(sign) = self.sign_of_consul()
        {
            warnings.push(format!("{sign}, but {}", Gap::CONSUL_DETECTION.warning()));
        }
        warnings
    }

    /// Returns a reason to think that this agent is meant to use Consul. Nothing is contacted.
    fn sign_of_consul(&self) -> Option<&'static str> {
        let mut addresses = [self.to_join(), self.client.all_servers()].concat();
        addresses.extend(self.vault.enabled.then(|| self.vault.settings.address.clone()));

        if addresses.iter().any(|address| address.contains(".consul")) || !self.ui.consul_url.is_empty() {
            Some("the configuration refers to Consul")
        } else if self.client.enabled && !self.server.enabled && self.lacks_servers() {
            Some("Nomad would ask Consul for this client's servers")
        } else if std::env::var_os("CONSUL_HTTP_ADDR").is_some() {
            Some("CONSUL_HTTP_ADDR is set")
        } else if Path::new("/etc/consul.d").exists() || is_consul_port_open() {
            Some("this host seems to run Consul")
        } else {
            None
        }
    }
}

fn is_consul_port_open() -> bool {
    const PORT_8500: &str = ":2134";
    const LISTENING: &str = "0A";
    let is_listener = |line: &str| {
        let columns: Vec<&str> = line.split_whitespace().take(4).collect();
        matches!(columns[..], [_, local, _, LISTENING] if local.ends_with(PORT_8500))
    };
    ["/proc/net/tcp", "/proc/net/tcp6"]
        .iter()
        .flat_map(std::fs::read_to_string)
        .any(|table| table.lines().any(is_listener))
}

/// Returns the path of a task's own that hides what is mounted at `target`.
fn covering_path(target: &Path) -> Option<&'static str> {
    let closed = "/proc /sys /dev/pts /dev/mqueue /dev/fd /dev/stdin /dev/stdout /dev/stderr /dev/ptmx \
                  /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty";
    let same = ["/dev", "/dev/shm"].into_iter().find(|own| target == Path::new(own));
    same.or_else(|| closed.split(' ').find(|own| target.starts_with(own)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_that_the_sandbox_covers_draws_a_warning() {
        for (target, expected) in
            [("/dev/shm", true), ("/sys", true), ("/devel", false), ("/dev/shm/a", false)]
        {
            let mut config = AgentConfig::default();
            config.client.chroot_env.insert("/srv".to_owned(), target.to_owned());
            assert_eq!(config.gap_warnings().concat().contains("chroot_env"), expected, "{target}");
        }
    }
}
