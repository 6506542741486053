//! The node and task lists of the trace: CSV files with a header line and without quoting.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use model::{Job, Node};
use serde_json::json;

use crate::cluster;

/// A list that cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum InputError {
    #[error("cannot read {path}: {cause}")]
    Read { path: PathBuf, cause: std::io::Error },
    #[error("{path}:{line}: expected a number in column {column}")]
    Number { path: PathBuf, line: usize, column: &'static str },
    #[error("{path} lists no GPU")]
    NoGpus { path: PathBuf },
}

/// A node or a task, with the thousandths of a card that it has or requests.
pub(crate) struct WithGpus<T> {
    pub(crate) item: T,
    pub(crate) milli_gpus: u32,
}

/// Reads the nodes that have GPUs.
pub(crate) fn read_nodes(dir: &Path) -> Result<Vec<WithGpus<Node>>, InputError> {
    let mut number = 0;
    read_list(&dir.join("openb_node_list_gpu_node.csv"), |record| {
        number += 1;
        let cards = record.number("gpu")?;

        // The trace has no racks, classes or datacenters.
        let model = cluster::node(0);
        let mut node = Node {
            datacenter: model.datacenter,
            class: model.class,
            meta: model.meta,
            ..cluster::node(number)
        };
        node.resources.cpu_mhz = record.number("cpu_milli")?;
        node.resources.memory_mb = record.number("memory_mib")?.into();
        node.resources.cores.clear();
        node.resources.devices = vec![cluster::gpus(number, record.text("model"), cards)];
        Ok(WithGpus { item: node, milli_gpus: cards.saturating_mul(1_000) })
    })
}

/// Reads the tasks of a workload, each as a batch job.
pub(crate) fn read_tasks(dir: &Path, workload: &str) -> Result<Vec<WithGpus<Job>>, InputError> {
    read_list(&dir.join(format!("openb_pod_list_{workload}.csv")), |record| {
        let (cards, thousandths) = (record.number("num_gpu")?, record.number("gpu_milli")?);
        let mut device = json!({"Name": "nvidia/gpu", "Count": cards});
        if thousandths < 1_000 {
            device["Share"] = json!(f64::from(thousandths) / 1e3);
        }

        let models = record.text("gpu_spec").replace('|', ",");
        if !models.is_empty() {
            device["Constraints"] =
                json!([{"LTarget": "${device.model}", "Operand": "set_contains_any", "RTarget": models}]);
        }

        let mut resources =
            json!({"CPU": record.number("cpu_milli")?, "MemoryMB": record.number("memory_mib")?});
        if cards > 0 {
            resources["Devices"] = json!([device]);
        }
        Ok(WithGpus {
            item: cluster::job_requesting("batch", 1, &resources),
            milli_gpus: cards.saturating_mul(thousandths),
        })
    })
}

struct Record<'a> {
    path: &'a Path,
    line: usize,
    fields: BTreeMap<&'a str, &'a str>,
}

impl Record<'_> {
    fn text(&self, column: &str) -> &str {
        self.fields.get(column).copied().unwrap_or_default()
    }

    fn number(&self, column: &'static str) -> Result<u32, InputError> {
        self.text(column).parse().map_err(|_| InputError::Number {
            path: self.path.into(),
            line: self.line,
            column,
        })
    }
}

#[expect(clippy::disallowed_methods, reason = "the trace is not part of the repository")]
fn read_list<T>(
    path: &Path,
    mut parse: impl FnMut(&Record<'_>) -> Result<WithGpus<T>, InputError>,
) -> Result<Vec<WithGpus<T>>, InputError> {
    let text =
        std::fs::read_to_string(path).map_err(|cause| InputError::Read { path: path.into(), cause })?;
    let mut lines = text.trim_start_matches('\u{feff}').lines();
    let header = lines.next().unwrap_or_default();

    let mut list = Vec::new();
    for (line, text) in (2..).zip(lines).filter(|(_, text)| !text.trim().is_empty()) {
        list.push(parse(&Record { path, line, fields: header.split(',').zip(text.split(',')).collect() })?);
    }

    if list.iter().all(|entry| entry.milli_gpus == 0) {
        return Err(InputError::NoGpus { path: path.into() });
    }
    Ok(list)
}
