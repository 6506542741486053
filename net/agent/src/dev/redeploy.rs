//! Another attempt at a failed deployment. The API has no atomic stop and start, so the request stays in this process.

use std::time::Duration;

use control::request::redeploy_failed;
use model::JobKey;
use tokio::sync::{mpsc, oneshot};

use super::actor::Actor;
use super::suspend::commit;

/// The wait for a leader, during which the cluster takes no orders.
const TIMEOUT: Duration = Duration::from_secs(3);

/// A handle that redeploys jobs. It holds no servers, since `dev kill` and `dev heal` replace them.
#[derive(Clone, Debug)]
pub struct Redeployer(pub(super) mpsc::Sender<Redeployment>);

impl Redeployer {
    /// Gives a job a new version if its deployment has failed, unless that is unsafe or its region has no leader.
    /// It makes progress only while [`super::DevCluster::stop_requested`] is awaited.
    pub async fn redeploy_failed(&self, region: String, job: JobKey) {
        let (done, finished) = oneshot::channel();
        if self.0.send(Redeployment { region, job, done }).await.is_ok() {
            finished.await.ok();
        }
    }
}

pub(super) struct Redeployment {
    region: String,
    job: JobKey,
    done: oneshot::Sender<()>,
}

impl Redeployment {
    pub(super) async fn carry_out(self, actors: &[Actor]) {
        let of_region = actors.iter().filter(|actor| actor.region.as_str() == self.region);
        let servers: Vec<_> = of_region.filter_map(Actor::server).collect();
        let proposal = commit(&servers, |state, now, ids| redeploy_failed(state, &self.job, now, ids));
        tokio::time::timeout(TIMEOUT, proposal).await.ok();
        self.done.send(()).ok();
    }
}
