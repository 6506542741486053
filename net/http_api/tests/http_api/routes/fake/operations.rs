//! The fake server's fixed answers to operators.

use std::time::Duration;

use bytes::Bytes;
use control::autopilot::{AutopilotMachine, GroupHealth, ServerReport};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use gossip::leaving::Listed;
use gossip::{KeyOrder, KeyReport};
use http_api::cluster::Cluster as _;
use http_api::{
    ApiError, Departure, Joined, Membership, Operations, ParseJobError, ParseRequest, RegionAuthority,
    Rollover, Watch as _,
};
use keyring::KeySource;
use pki::rollover::Step;
use trust::redeem::{Redeemed, Redemption};
use wire::Role;

use super::Fake;

impl Operations for Fake {
    fn parse_job<'a>(
        &'a self,
        request: &'a ParseRequest,
        _: usize,
    ) -> BoxFuture<'a, Result<Vec<u8>, ParseJobError>> {
        Box::pin(async move {
            let mut draft =
                jobspec::parse_text(request.source.clone(), request.variables.clone(), self.random_id())
                    .map_err(|diagnostics| ParseJobError::Invalid(diagnostics.to_one_line()))?;
            if request.canonicalize {
                draft.canonicalise();
            }
            Ok(draft.to_json().to_string().into_bytes())
        })
    }

    fn save_state(&self, _: KeySource) -> BoxFuture<'_, Result<Bytes, ApiError>> {
        Box::pin(async { Ok(Bytes::from_static(b"an archive")) })
    }

    fn restore_state(&self, archive: Bytes, _: KeySource) -> BoxFuture<'_, Result<usize, ApiError>> {
        Box::pin(async move {
            let text = "failed to restore from snapshot: failed to decompress snapshot: unexpected EOF";
            if archive == "an archive" { Ok(0) } else { Err(ApiError::internal(text)) }
        })
    }

    fn health(&self) -> Option<GroupHealth> {
        let report = ServerReport {
            id: 1,
            name: "golden-1".into(),
            address: "127.0.0.1:4647".into(),
            voter: true,
            leads: true,
            silent: None,
            trailing: 0,
            log_reverted: false,
            last: (2, 261),
        };
        let mut machine = AutopilotMachine::default();
        let action = machine.look(self.now(), &self.snapshot().autopilot, &[report]);
        assert_eq!(action, None);
        Some(machine.health().clone())
    }

    fn remove_server<'a>(&'a self, _: &'a str) -> BoxFuture<'a, Result<(), ApiError>> {
        Box::pin(async { Ok(()) })
    }

    fn without_proof(&self) -> BoxFuture<'_, Vec<String>> {
        Box::pin(async { Vec::new() })
    }

    fn transfer_leadership<'a>(&'a self, _: &'a str) -> BoxFuture<'a, Result<(), ApiError>> {
        Box::pin(async { Ok(()) })
    }

    fn client_servers(&self) -> Option<Vec<String>> {
        Some(vec!["127.0.0.1:4647".to_owned()])
    }

    fn set_client_servers(&self, addresses: Vec<String>) -> BoxFuture<'_, Result<(), ApiError>> {
        assert_eq!(addresses, ["127.0.0.1:4647"]);
        Box::pin(async { Ok(()) })
    }

    fn join(&self, addresses: Vec<String>) -> BoxFuture<'_, Result<Joined, ApiError>> {
        let problem = |address| (address, "nobody answers".to_owned());
        let problems = addresses.into_iter().map(problem).collect();
        Box::pin(async move { Ok(Joined { count: 0, problems }) })
    }

    fn gossip_keys(&self, order: KeyOrder) -> BoxFuture<'_, Result<KeyReport, ApiError>> {
        let answer = self.gossip_keys.lock().obey(&order);
        let mut report = KeyReport { servers: 1, ..KeyReport::default() };
        match answer {
            Ok(keys) => report.keys = keys.into_iter().map(|key| (key, 1)).collect(),
            Err(error) => drop(report.complaints.insert("golden-1.global".to_owned(), error.to_string())),
        }
        Box::pin(async { Ok(report) })
    }

    fn join_token(&self, role: Role, _: Duration) -> Result<String, ApiError> {
        Ok(format!("a token for a {role}"))
    }

    fn renew_certificate<'a>(
        &'a self,
        _: (&'a wire::PeerIdentity, &'a wire::ca::Presented),
        _: &'a http_api::Renewal,
    ) -> BoxFuture<'a, Result<String, ApiError>> {
        std::future::ready(Err(ApiError::permission_denied())).boxed()
    }

    fn hold(&self, _: &Membership) -> Result<(), ApiError> {
        Ok(())
    }

    fn rollover(&self) -> BoxFuture<'_, Result<Rollover, ApiError>> {
        std::future::ready(Err(ApiError::internal("it has no authority"))).boxed()
    }

    fn roll_over(&self, _: Step, _: bool) -> BoxFuture<'_, Result<Rollover, ApiError>> {
        self.rollover()
    }

    fn own_socket(&self) -> Option<String> {
        Some("/data/http.sock".to_owned())
    }

    fn region_authority(&self) -> Result<RegionAuthority, ApiError> {
        Ok(RegionAuthority { region: "global".to_owned(), certificate: "a certificate".to_owned() })
    }

    fn certify_host(&self, _: &Redemption) -> Result<Redeemed, ApiError> {
        Err(ApiError::permission_denied())
    }

    fn is_leaving(&self, _: u64) -> bool {
        false
    }

    fn force_leave<'a>(&'a self, _: &'a str, _: Listed) -> BoxFuture<'a, Result<Departure, ApiError>> {
        Box::pin(async { Ok(Departure::Gone) })
    }
}
