//! A cluster that can be enlarged, and the cost of a request to it. Only this thread is measured, so other tests do not disturb it.

use std::ops::Range;

use bytes::Bytes;
use http::Response;
use http_body_util::BodyExt as _;
use serde_json::Value;
use tokio::runtime::{Builder, Runtime};

use super::{Probe, Start};
use crate::routes::teams::cluster::{Cluster, read_entries};

const PER_PAGE: usize = 2;

pub(super) struct Meter {
    cluster: Cluster,
    runtime: Runtime,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Cost {
    /// The records that lists examined.
    pub(super) records: u64,
    pub(super) allocations: u64,
    pub(super) bytes: u64,
}

/// A request whose cost would prove nothing.
#[derive(Debug, thiserror::Error)]
pub(super) enum ProbeError {
    #[error("answers {0}: {1:?}")]
    Refused(u16, Bytes),
    #[error("has no second page")]
    NoToken,
    #[error("is empty")]
    EmptyPage,
}

impl Meter {
    pub(super) fn new() -> Self {
        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        Self { cluster: runtime.block_on(Cluster::new()), runtime }
    }

    /// Adds a node and a copy of `filler.txt` for each number. The teams' own node and jobs stay as they are.
    pub(super) fn fill(&self, numbers: Range<u64>) {
        let requests = read_entries("growth/filler.txt");
        for number in numbers {
            let name = format!("filler-{number:03}");
            let mut node = testkit::node(1_000 + number);
            node.attributes.insert("nomad.service_discovery".into(), "true".into());
            node.attributes.insert(model::ROLLING_RESTART_ATTRIBUTE.into(), "true".into());
            node.csi_plugins.insert(name.as_str().into(), model::CsiNodePlugin::default());
            self.cluster.offer_host_volumes(node.clone());

            self.runtime.block_on(self.cluster.add_token(&name, r#"node { policy = "read" }"#));
            for request in &requests {
                let request = request.replace("$name", &name).replace("$node", &node.id.to_string());
                self.runtime.block_on(self.cluster.manage(&request));
            }
            self.cluster.offer_host_volumes(node);
            self.cluster.world.settle();
            let restart = format!("PUT /v1/jobs/restart?namespace=alpha&job={name} {{}}");
            self.runtime.block_on(self.cluster.manage(&restart));
        }
    }

    /// Returns the lowest cost of several tries, since the first fills caches, and a pause between slices may allocate.
    pub(super) fn measure(&self, probe: &Probe) -> Result<Cost, ProbeError> {
        // The first value of a parameter counts, so the probe may name another namespace.
        let mut uri = self.cluster.alpha.fill(&format!("{}&namespace=$team", probe.uri));
        if uri.contains("$rule") {
            uri = uri.replace("$rule", &self.first_binding_rule());
        }
        if let Some(start) = probe.page {
            uri = format!("{uri}&per_page={PER_PAGE}&next_token={}", self.token(&uri, start)?);
        }
        if self.get(&uri)?.body().starts_with(b"[]") && probe.page.is_some() {
            return Err(ProbeError::EmptyPage);
        }
        let tries = if probe.may_grow { 1 } else { 3 };
        Ok((0..tries).map(|_| self.cost(&uri)).min_by_key(|cost| cost.bytes).unwrap())
    }

    fn cost(&self, uri: &str) -> Cost {
        let fake = &self.cluster.world.fake;
        fake.take_examined();
        let heap = allocation_counter::measure(|| drop(self.get(uri).unwrap()));
        Cost { records: fake.take_examined(), allocations: heap.count_total, bytes: heap.bytes_total }
    }

    fn token(&self, uri: &str, start: Start) -> Result<String, ProbeError> {
        let Start::Middle = start else { return Ok(String::new()) };
        let whole: Vec<Value> = serde_json::from_slice(self.get(uri)?.body()).unwrap_or_default();
        let half = self.get(&format!("{uri}&per_page={}", whole.len() / 2))?;
        let token = half.headers().get("x-nomad-nexttoken").ok_or(ProbeError::NoToken)?;
        Ok(token.to_str().unwrap().to_owned())
    }

    fn first_binding_rule(&self) -> String {
        let rules = self.runtime.block_on(self.cluster.manage("GET /v1/acl/binding-rules")).json();
        let first = rules.as_array().unwrap().iter().min_by_key(|rule| rule["CreateIndex"].as_u64());
        first.unwrap()["ID"].as_str().unwrap().to_owned()
    }

    fn get(&self, uri: &str) -> Result<Response<Bytes>, ProbeError> {
        let Cluster { world, root, .. } = &self.cluster;
        let (head, body) = self.runtime.block_on(world.open_as(root, "GET", uri, None)).into_parts();
        let body = self.runtime.block_on(body.collect()).unwrap().to_bytes();
        match head.status.as_u16() {
            200 => Ok(Response::from_parts(head, body)),
            status => Err(ProbeError::Refused(status, body)),
        }
    }
}
