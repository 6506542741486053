//! Expiry of the agent's certificates, told in time.
//!
//! An agent whose certificate has ended goes on with the connections that it has, and drops out at its next restart: nobody
//! would notice before. Limits: looks at files; without a `tls` block at what the agent keeps of its region, whose servers renew
//! certificates long before, and whose authority is replaced by an operator.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use model::{Nanos, Timestamp};
use parking_lot::Mutex;
use wire::ca::CertInfo;

use crate::config::AgentConfig;
use crate::reload::Reload;
use crate::trust;

/// The time before a certificate's expiry at which warnings begin.
const WARN_BEFORE: Nanos = Nanos::from_mins(30 * 24 * 60);
/// Time between two looks, and between two warnings about the same certificate.
const LOOK: Duration = Duration::from_secs(12 * 3_600);

/// A certificate file and its end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Expiry {
    /// Its name in the configuration, such as `tls.cert_file`.
    pub setting: &'static str,
    /// The file.
    pub path: PathBuf,
    /// The time of expiry.
    pub at: Timestamp,
}

impl Expiry {
    /// Reads when the certificate of a command line ends.
    #[must_use]
    pub fn of_command_line(path: &Path) -> Option<Self> {
        of_text(COMMAND_LINE, path, &std::fs::read_to_string(path).ok()?)
    }

    /// Says that it ends soon or has ended, and what helps; none while there is time.
    #[must_use]
    pub fn warning(&self, now: Timestamp) -> Option<String> {
        let left = self.at.since(now);
        if left > WARN_BEFORE {
            return None;
        }
        let when = match left.0 / Nanos::from_mins(24 * 60).0 {
            _ if left <= Nanos::ZERO => "has expired".to_owned(),
            0 => "expires within a day".to_owned(),
            1 => "expires in 1 day".to_owned(),
            days => format!("expires in {days} days"),
        };
        let way = match self.setting {
            OWN => "the servers of its region renew it once one of them is reached",
            COMMAND_LINE => {
                "if 'nomadctl tls init' made it, run 'nomadctl tls cert renew' on the first server"
            }
            "tls.ca_file" => {
                "if 'nomadctl tls init' made it, run 'nomadctl tls ca rotate -dir DIR' on the first server; \
                 see 'nomadctl help production'"
            }
            AUTHORITY => "'nomadctl tls ca rotate' moves the region to a new one",
            _ => "put a new one there and send the agent SIGHUP; see 'nomadctl help production'",
        };
        Some(format!(
            "the certificate {} ({}) {when}, on {}: {way}",
            self.path.display(),
            self.setting,
            self.at
        ))
    }
}

/// The labels that stand in for setting names when there is no `tls` block.
const OWN: &str = "the agent's own";
const AUTHORITY: &str = "the authority of the region";

/// The label for the certificate of a command line.
const COMMAND_LINE: &str = "of this command line";

fn of_text(setting: &'static str, path: &Path, text: &str) -> Option<Expiry> {
    let info = CertInfo::from_pem(text).ok()?;
    let at = Timestamp(info.not_after_s.saturating_mul(1_000_000_000));
    Some(Expiry { setting, path: path.to_owned(), at })
}

/// Certificate files by setting.
fn files(config: &AgentConfig) -> [(&'static str, PathBuf); 3] {
    let is_open = !config.has_certificates() && !config.tls.insecure;
    let data_dir = config.data_dir.as_deref().filter(|_| is_open);
    [
        ("tls.cert_file", PathBuf::from(&config.tls.cert_file)),
        ("tls.ca_file", PathBuf::from(&config.tls.ca_file)),
        (OWN, data_dir.map(trust::record).unwrap_or_default()),
    ]
}

/// Reads when the certificates of a configuration end. A file that cannot be read is reported where it is used.
#[must_use]
pub fn expiries(config: &AgentConfig) -> Vec<Expiry> {
    let read = |(setting, path): (&'static str, PathBuf)| {
        let Ok(text) = std::fs::read_to_string(&path) else { return Vec::new() };
        let texts = match (setting, trust::certificates(&text)) {
            (OWN, Some((own, authority))) => vec![(OWN, own), (AUTHORITY, authority)],
            _ => vec![(setting, text)],
        };
        texts.iter().filter_map(|(setting, text)| of_text(setting, &path, text)).collect()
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
    fn a_certificate_is_worth_a_warning_in_its_last_month() {
        let now = Timestamp(1_795_363_800_000_000_000);
        let in_days = |days: i64| {
            let at = now + Nanos::from_mins(24 * 60 * days);
            Expiry { setting: "tls.cert_file", path: "agent.pem".into(), at }.warning(now).unwrap_or_default()
        };
        assert_eq!(in_days(31), "");
        assert!(in_days(12).contains("agent.pem (tls.cert_file) expires in 12 days, on "), "{}", in_days(12));
        assert!(in_days(0).contains(" has expired, on "), "{}", in_days(0));
    }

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
