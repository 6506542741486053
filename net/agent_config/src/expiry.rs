//! The ends of the certificates that a configuration names, or that an agent without a `tls` block keeps.

use std::path::PathBuf;

use wire::ca::Expiry;

use crate::AgentConfig;

impl AgentConfig {
    /// Certificate files by setting.
    #[must_use]
    pub fn expiring_files(&self) -> [(&'static str, PathBuf); 3] {
        let is_open = !self.has_certificates() && !self.tls.insecure;
        let data_dir = self.data_dir.as_deref().filter(|_| is_open);
        [
            ("tls.cert_file", PathBuf::from(&self.tls.cert_file)),
            ("tls.ca_file", PathBuf::from(&self.tls.ca_file)),
            (Expiry::OWN, data_dir.map(trust::record).unwrap_or_default()),
        ]
    }

    /// Reads when the certificates of a configuration end. A file that cannot be read is reported where it is used.
    #[must_use]
    pub fn expiries(&self) -> Vec<Expiry> {
        let read = |(setting, path): (&'static str, PathBuf)| {
            let Ok(text) = std::fs::read_to_string(&path) else { return Vec::new() };
            let texts = match (setting, trust::recorded_certificates(&text)) {
                (Expiry::OWN, Some((own, authority))) => {
                    vec![(Expiry::OWN, own), (Expiry::AUTHORITY, authority)]
                }
                _ => vec![(setting, text)],
            };
            texts.iter().filter_map(|(setting, text)| Expiry::of_text(setting, &path, text)).collect()
        };
        self.expiring_files()
            .into_iter()
            .filter(|(_, path)| !path.as_os_str().is_empty())
            .flat_map(read)
            .collect()
    }
}
