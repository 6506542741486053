//! Expiry of the agent's certificates, told in time.
//!
//! An agent whose certificate has ended goes on with the connections that it has, and drops out at its next restart: nobody
//! would notice before. Limits: looks at files; without a `tls` block at what the agent keeps of its region, whose servers renew
//! certificates long before, and whose authority is replaced by an operator.

use std::time::{Duration, SystemTime};

use agent_config::AgentConfig;
use parking_lot::Mutex;
use wire::ca::Expiry;

use crate::reload::Reload;

/// Time between two looks, and between two warnings about the same certificate.
const LOOK: Duration = Duration::from_secs(12 * 3_600);

/// The certificates of a configuration as they were read last. Metrics are asked for every few seconds, and files are read
/// again only once they changed.
#[derive(Debug, Default)]
pub(crate) struct Certificates(Mutex<Option<(Stamps, Vec<Expiry>)>>);

/// Time of the last change and length of each file; none of one that is not there.
type Stamps = [Option<(SystemTime, u64)>; 3];

impl Certificates {
    /// Returns the expiry times of the certificates.
    pub(crate) fn expiries(&self, config: &AgentConfig) -> Vec<Expiry> {
        let stamps = config.expiring_files().map(|(_, path)| {
            let file = std::fs::metadata(path).ok()?;
            Some((file.modified().ok()?, file.len()))
        });
        let mut last = self.0.lock();
        match &*last {
            Some((seen, known)) if *seen == stamps => known.clone(),
            _ => last.insert((stamps, config.expiries())).1.clone(),
        }
    }
}

/// Warns in the log, twice a day, for as long as the agent runs.
pub(crate) async fn watch(config: AgentConfig, reload: Reload) {
    loop {
        for expiry in reload.in_force(&config).expiries() {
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
            std::fs::write(
                &path,
                format!("{lines_before}{}", trust::certificates::new_ca().unwrap().cert_pem()),
            )
            .unwrap();
            let read = known.expiries(&config);
            assert_eq!(read.len(), 1);
            assert_eq!(read, config.expiries());
            assert_eq!(read, known.expiries(&config));
        }
        std::fs::remove_file(&path).unwrap();
        assert!(known.expiries(&config).is_empty());
    }
}
