//! The authority in the folder that `tls init` made on the first server, and what only the holder of its key may do.
//!
//! ```text
//!  ca.pem: old ── begin ──▶ ca.pem: new, old ── finish ──▶ ca.pem: new
//!                           ca-link.pem: the old one vouches for the new one
//! ```
//! Limits: changes files only; the agents follow by themselves (`renewal`). Whatever interrupts a step, the key belongs to an
//! authority in `ca.pem`, and the step can be taken again.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use wire::ca::{CertInfo, ClusterCa, Presented};
use wire::{Region, Role, with_causes};

use crate::certificates::{authority_in, new_ca, overwrite, read_text, replace_file, write_secret};
use crate::{each, name_of};

const TRUSTED: &str = "ca.pem";
const KEY: &str = "ca-key.pem";
/// Lies beside the key.
const LINK: &str = "ca-link.pem";
/// The key that is replaced, until the move is finished.
const OLD_KEY: &str = "ca-key-old.pem";
/// Days for which a command line's certificate is renewed.
const CLI_DAYS: u32 = 365;

/// The certificate beside a key by which the authority before has vouched for the first one of a PEM text.
pub fn link_to(authorities: &str, key_file: &Path) -> Option<String> {
    let link = fs::read_to_string(key_file.with_file_name(LINK)).ok()?;
    is_link_to(&link, authorities).then_some(link)
}

/// Whether a certificate says that another authority vouches for the first one of a PEM text. Its signature is not looked at.
pub fn is_link_to(link: &str, authorities: &str) -> bool {
    let (Ok(link), Ok(authority)) = (CertInfo::from_pem(link), CertInfo::from_pem(authorities)) else {
        return false;
    };
    link.is_ca
        && link.key_fingerprint == authority.key_fingerprint
        && link.issuer_common_name != authority.issuer_common_name
}

fn info(certificate: &str) -> Result<CertInfo, String> {
    CertInfo::from_pem(certificate).map_err(|error| with_causes(&error))
}

/// An authority with its key, as a folder holds them.
#[derive(Debug)]
pub struct AuthorityFolder {
    dir: PathBuf,
    signs: ClusterCa,
    /// All that are trusted, PEM; the one that signs comes first.
    trusted: Vec<String>,
    link: Option<String>,
}

impl AuthorityFolder {
    /// Reads a folder.
    ///
    /// # Errors
    /// It has no `ca.pem` and `ca-key.pem` that belong together.
    pub fn open(dir: &Path) -> Result<Self, String> {
        // Any region will do to try the key.
        let region = Region::new("global").map_err(|error| error.to_string())?;
        let signs = authority_in(&read_text(&dir.join(TRUSTED))?, &read_text(&dir.join(KEY))?, &region)?;
        let (trusted, link) = (each(signs.cert_pem()).collect(), link_to(signs.cert_pem(), &dir.join(KEY)));
        Ok(Self { dir: dir.to_owned(), signs, trusted, link })
    }

    /// Fingerprints of the authorities that are trusted; the one that signs comes first.
    #[must_use]
    pub fn fingerprints(&self) -> Vec<String> {
        self.trusted.iter().filter_map(|one| info(one).ok()).map(|one| one.fingerprint).collect()
    }

    /// Whether a move has begun and is not finished.
    #[must_use]
    pub fn is_moving(&self) -> bool {
        self.trusted.iter().any(|one| Some(name_of(one)) == self.replaced())
    }

    /// Whether a certificate (PEM) is one of the authority that is being replaced.
    #[must_use]
    pub fn is_outdated(&self, certificate: &str) -> bool {
        info(certificate).is_ok_and(|one| Some(one.issuer_common_name) == self.replaced())
    }

    /// Name of the authority in whose place this one came.
    fn replaced(&self) -> Option<String> {
        info(self.link.as_deref()?).ok().map(|link| link.issuer_common_name)
    }

    /// Whether an authority of this name is, or was last, one of the folder's.
    fn knows(&self, name: &str) -> bool {
        self.trusted.iter().any(|one| name_of(one) == name) || self.replaced().as_deref() == Some(name)
    }

    /// Makes a new authority, which signs from now on; the old one vouches for it and is still trusted.
    ///
    /// # Errors
    /// The folder was changed by hand, or cannot be written.
    pub fn begin(self) -> Result<Self, String> {
        let (old, now) = (self.trusted.first().cloned().unwrap_or_default(), SystemTime::now());
        // A beginning that was interrupted has left an authority that never had a key.
        let is_left = |one: &String| link_to(one, &self.dir.join(KEY)).is_some();
        if !self.trusted.iter().skip(1).all(is_left) || !info(&old)?.permitted_domains.is_empty() {
            return Err(format!(
                "{TRUSTED} is not as 'nomadctl tls init' made it: it holds further CAs, or a name constraint"
            ));
        }
        let next = new_ca().map_err(|error| with_causes(&error))?;
        let link = self.signs.vouch_for(&next, now).map_err(|error| with_causes(&error))?;
        write_secret(&self.dir.join(OLD_KEY), &self.signs.to_pem().key_pem)
            .map_err(|error| with_causes(&error))?;
        // The link must not replace the one that explains what was left.
        overwrite(&self.dir.join(TRUSTED), &old)?;
        replace_file(&self.dir.join(LINK), &link, 0o644).map_err(|error| with_causes(&error))?;
        overwrite(&self.dir.join(TRUSTED), &format!("{}{old}", next.cert_pem()))?;
        overwrite(&self.dir.join(KEY), &next.to_pem().key_pem)?;
        Self::open(&self.dir)
    }

    /// Ends the trust in the old authority.
    ///
    /// # Errors
    /// The folder cannot be written.
    pub fn finish(self) -> Result<Self, String> {
        overwrite(&self.dir.join(TRUSTED), self.trusted.first().map_or("", String::as_str))?;
        // It is worth nothing any more, and may have been removed by hand.
        let _ = fs::remove_file(self.dir.join(OLD_KEY));
        Self::open(&self.dir)
    }

    /// Signs the certificate of a command line anew, in its file and for the same key, even if it has expired. A copy of `ca.pem`
    /// beside it is brought up to date.
    ///
    /// # Errors
    /// It is the certificate of an agent or of another cluster, or its file cannot be written.
    pub fn renew(&self, file: &Path) -> Result<(), String> {
        let text = read_text(file)?;
        let before = info(&text)?;
        let is_cli =
            before.dns_names.iter().any(|name| matches!(Role::from_dns_name(name), Some((Role::Cli, _))));
        if !is_cli || !self.knows(&before.issuer_common_name) {
            return Err(format!(
                "{} is not a CLI certificate of the CA in {}",
                file.display(),
                self.dir.display()
            ));
        }
        let signed =
            Presented::own(&text).and_then(|own| self.signs.renew(&own, CLI_DAYS, SystemTime::now()));
        let chain = signed.map_err(|error| with_causes(&error))? + self.link.as_deref().unwrap_or_default();
        overwrite(file, &with_chain(&text, &chain))?;
        let (copy, trusted) = (file.with_file_name(TRUSTED), self.trusted.concat());
        let is_stale = |text: String| {
            text != trusted
                && !text.contains("PRIVATE KEY")
                && each(&text).all(|one| self.knows(&name_of(&one)))
        };
        if read_text(&copy).is_ok_and(is_stale) {
            overwrite(&copy, &trusted)?;
        }
        Ok(())
    }
}

/// Puts a certificate in the place of the first one of a file's text. If it comes with a link, that replaces the others.
pub fn with_chain(before: &str, chain: &str) -> String {
    let (mut text, mut old) = (before.to_owned(), each(before));
    let Some(own) = old.next() else { return chain.to_owned() };
    if each(chain).count() > 1 {
        for other in old {
            text = text.replacen(other.trim(), "", 1);
        }
    }
    format!("{}\n", text.replacen(own.trim(), chain.trim(), 1).trim_end())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use wire::ca::LeafRequest;

    use super::*;

    #[test]
    fn an_expired_certificate_of_a_command_line_is_renewed_and_follows_a_move() {
        let (dir, old) = (tempfile::tempdir().unwrap(), new_ca().unwrap());
        let long_ago = SystemTime::now() - Duration::from_hours(400 * 24);
        let issue = |role| old.issue(&LeafRequest::new(role, Region::new("eu").unwrap()), long_ago).unwrap();
        let (cli, agent, pair) = (issue(Role::Cli), issue(Role::Server), old.to_pem());
        let files = [
            (TRUSTED, &pair.cert_pem),
            (KEY, &pair.key_pem),
            ("cli.pem", &cli.cert_pem),
            ("agent.pem", &agent.cert_pem),
        ];
        for (name, text) in files {
            fs::write(dir.path().join(name), text).unwrap();
        }
        let read = |name: &str| fs::read_to_string(dir.path().join(name)).unwrap();
        // By key, time and names; the test of the binary has agents check the signatures.
        let counts_for = |trusted: &str| {
            let chain: Vec<CertInfo> = each(&read("cli.pem")).map(|one| info(&one).unwrap()).collect();
            assert_eq!(chain[0].key_fingerprint, info(&cli.cert_pem).unwrap().key_fingerprint);
            let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs().cast_signed();
            chain[0].not_after_s > now && chain.iter().any(|one| one.issuer_common_name == name_of(trusted))
        };
        assert!(!counts_for(&pair.cert_pem));
        let folder = AuthorityFolder::open(dir.path()).unwrap();
        assert!(folder.renew(&dir.path().join("agent.pem")).unwrap_err().contains("not a CLI certificate"));
        folder.renew(&dir.path().join("cli.pem")).unwrap();
        assert!(counts_for(&pair.cert_pem));

        let folder = folder.begin().unwrap();
        assert!(folder.is_moving() && folder.is_outdated(&read("cli.pem")));
        folder.renew(&dir.path().join("cli.pem")).unwrap();
        let folder = folder.finish().unwrap();
        assert!(!folder.is_moving() && !read(TRUSTED).contains(&pair.cert_pem));
        assert!(
            counts_for(&pair.cert_pem) && counts_for(&read(TRUSTED)),
            "agents before and after the move take it"
        );
    }
}
