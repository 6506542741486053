//! Expiry of the agent's certificates, told in time.
//!
//! An agent whose certificate has ended goes on with the connections that it has, and drops out at its next restart: nobody
//! would notice before. Limits: looks at files; without a `tls` block at what the agent keeps of its region, whose servers renew
//! certificates long before, and whose authority is replaced by an operator.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use parking_lot::Mutex;
use wire::ca::Expiry;

use crate::config::AgentConfig;
use crate::reload::Reload;
use crate::trust;

/// Time between two looks, and between two warnings about the same certificate.
const LOOK: Duration = Duration::from_secs(12 * 3_600);

/// Certificate files by setting.
fn files(config: &AgentConfig) -> [(&'static str, PathBuf); 3] {
    let is_open = !config.has_certificates() && !config.tls.insecure;
    let data_dir = config.data_dir.as_deref().filter(|_| is_open);
    [
        ("tls.cert_file", PathBuf::from(&config.tls.cert_file)),
        ("tls.ca_file", PathBuf::from(&config.tls.ca_file)),
        (Expiry::OWN, data_dir.map(trust::record).unwrap_or_default()),
    ]
}

/// Reads when the certificates of a configuration end. A file that cannot be read is reported where it is used.
#[must_use]
pub fn expiries(config: &AgentConfig) -> Vec<Expiry> {
    let read = |(setting, path): (&'static str, PathBuf)| {
        let Ok(text) = std::fs::read_to_string(&path) else { return Vec::new() };
        let texts = match (setting, trust::certificates(&text)) {
            (Expiry::OWN, Some((own, authority))) => vec![(Expiry::OWN, own), (Expiry::AUTHORITY, authority)],
            _ => vec![(setting, text)],
        };
        texts.iter().filter_map(|(setting, text)| Expiry::of_text(setting, &path, text)).collect()
    };
    files(config).into_iter().filter(|(_, path)| !path.as_os_str().is_empty()).flat_map(read).collect()
}

/// The certificates of a configuration as they were read last. Metrics are asked for every few seconds, and files are read
/// again only once they changed.
#[derive(Debug, Default)]
pub(crate) struct Certificates(Mutex<Option<(Stamps, Vec<Expiry>)>>);

/// Time of the last change and length of each file; none of one that is not there.
type Stamps = [Option<(SystemTime, u64)>; 3];

impl Certificates {
    /// Returns the expiry times of the certificates.
    pub(crate) fn expiries(&self, config: &AgentConfig) -> Vec<Expiry> {
        let stamps = files(config).map(|(_, path)| {
            let file = std::fs::metadata(path).ok()?;
            Some((file.modified().ok()?, file.len()))
        });
        let mut last = self.0.lock();
        match &*last {
            Some((seen, known)) if *seen == stamps => known.clone(),
            _ => last.insert((stamps, expiries(config))).1.clone(),
        }
    }
}

/// Warns in the log, twice a day, for as long as the agent runs.
pub(crate) async fn watch(config: AgentConfig, reload: Reload) {
    loop {
        for expiry in expiries(&reload.in_force(&config)) {
            if let Some(warning) = expiry.warning(SystemTime::now().into()) {
                tracing::warn!("{warning}");
            }
        }
        tokio::time::sleep(LOOK).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_certificate_is_seen_at_once() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("agent.pem");
        let mut config = AgentConfig::default();
        config.tls.cert_file = path.to_string_lossy().into_owned();
        let known = Certificates::default();
        assert!(known.expiries(&config).is_empty());
        for lines_before in ["", "renewed\n"] {
            std::fs::write(&path, format!("{lines_before}{}", include_str!("insecure/ca.pem"))).unwrap();
            let read = known.expiries(&config);
            assert_eq!(read.len(), 1);
            assert_eq!(read, expiries(&config));
            assert_eq!(read, known.expiries(&config));
        }
        std::fs::remove_file(&path).unwrap();
        assert!(known.expiries(&config).is_empty());
    }
}
