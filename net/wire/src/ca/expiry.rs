//! Expiry of a certificate file, and the warning that agents and the command line give of it.

use std::path::{Path, PathBuf};

use primitives::{Nanos, Timestamp};

use super::CertInfo;

/// The time before a certificate's expiry at which warnings begin.
const WARN_BEFORE: Nanos = Nanos::from_mins(30 * 24 * 60);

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
    /// The label of an agent's certificate when there is no `tls` block, and so no setting.
    pub const OWN: &str = "the agent's own";
    /// The label of its authority.
    pub const AUTHORITY: &str = "the authority of the region";
    const COMMAND_LINE: &str = "of this command line";

    /// Reads when a certificate ends, of which `text` is the PEM.
    #[must_use]
    pub fn of_text(setting: &'static str, path: &Path, text: &str) -> Option<Self> {
        let info = CertInfo::from_pem(text).ok()?;
        let at = Timestamp(info.not_after_s.saturating_mul(1_000_000_000));
        Some(Self { setting, path: path.to_owned(), at })
    }

    /// Reads when the certificate of a command line ends.
    #[must_use]
    pub fn of_command_line(path: &Path) -> Option<Self> {
        Self::of_text(Self::COMMAND_LINE, path, &std::fs::read_to_string(path).ok()?)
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
            Self::OWN => "the servers of its region renew it once one of them is reached",
            Self::COMMAND_LINE => {
                "if 'nomadctl tls init' made it, run 'nomadctl tls cert renew' on the first server"
            }
            "tls.ca_file" => {
                "if 'nomadctl tls init' made it, run 'nomadctl tls ca rotate -dir DIR' on the first server; \
                 see 'nomadctl help production'"
            }
            Self::AUTHORITY => "'nomadctl tls ca rotate' moves the region to a new one",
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
}
