//! Installation of the certificates and authorities that an agent receives from the servers of its region.
//!
//! Limits: its key and its name stay. New connections use the new certificate; those that are there go on.

use std::time::SystemTime;

use pki::rollover::Lack;
use wire::ca::{CertInfo, Presented};
use wire::with_causes;

use super::authority::{Authority, holding};
use super::membership::Membership;
use super::{Trust, membership};

impl Trust {
    /// Uses authorities, and perhaps a certificate, that a server of the region has sent over an authenticated connection.
    pub fn hold(&self, authorities: &str, certificate: Option<&str>) -> Result<(), String> {
        let kept = self.kept.lock().clone().ok_or("this agent belongs to no region yet")?;
        let is_new = certificate.is_some();
        let next = Membership {
            authority: authorities.to_owned(),
            certificate: certificate.map_or(kept.certificate, str::to_owned),
            key: kept.key,
        };
        let failed = |error: &dyn std::error::Error| error.to_string();
        let credentials = next.credentials().map_err(|error| failed(&error))?;
        if *credentials.identity() != self.endpoint.identity() {
            return Err(format!(
                "the certificate is for {}, with another key or name",
                credentials.identity().dns_name()
            ));
        }
        if !credentials.are_vouched_for_by(authorities, SystemTime::now()) {
            return Err("the CAs have not signed the certificate of this agent".to_owned());
        }
        self.belong(&next).map_err(|error| with_causes(&error))?;
        let authority = membership::fingerprint(authorities);
        let until = CertInfo::from_pem(&next.certificate).map_or(0, |info| info.not_after_s);
        let until = primitives::Timestamp(until.saturating_mul(1_000_000_000));
        if is_new {
            tracing::info!(authority, %until, "this agent has got a new certificate");
        } else {
            tracing::info!(authority, "the CAs of the region have changed");
        }
        Ok(())
    }

    /// Renews this server's own certificate; tells whether it has what the authority asks for. `is_member`: of its Raft group.
    pub fn follow(&self, authority: &Authority, is_member: bool) -> bool {
        let authorities = authority.authorities();
        let lack = || {
            let kept = self.kept.lock().clone()?;
            let certificate = CertInfo::from_pem(&kept.certificate).ok()?;
            authorities.lack(&holding(&certificate, &kept.authority), is_member, SystemTime::now().into())
        };
        // Who has yet to get its first certificate asks for it, and one that was taken out of its group gets none any more.
        if !*self.trusted.borrow() || !is_member {
            return false;
        }
        let Some(lack_now) = lack() else { return true };
        if let Err(error) = self.renew_itself(authority, lack_now == Lack::Certificate) {
            tracing::error!(error, "the certificate of this server cannot be renewed");
        }
        lack().is_none()
    }

    /// Installs what a server lacks, from the authority that it has itself.
    fn renew_itself(&self, authority: &Authority, needs_certificate: bool) -> Result<(), String> {
        let kept = self.kept.lock().clone().ok_or("this agent belongs to no region yet")?;
        let renew = || {
            let presented = Presented::own(&kept.certificate).map_err(|error| error.to_string())?;
            authority.renew(&presented, SystemTime::now()).map_err(|error| error.to_string())
        };
        let certificate = if needs_certificate { Some(renew()?) } else { None };
        self.hold(&authority.bundle(), certificate.as_deref())
    }
}
