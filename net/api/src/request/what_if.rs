//! The questions of `/v1/whatif`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::view::view;

/// A change to simulate. Exactly one field must be given.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct WhatIfRequest<Job = serde_json::Value> {
    /// Nodes are drained.
    pub drain: Option<WhatIfNodes>,
    /// Nodes fail.
    pub lose: Option<WhatIfNodes>,
    /// Nodes join.
    pub add: Option<WhatIfAdd>,
    /// A job is registered.
    pub run: Option<WhatIfRun<Job>>,
    /// A group gets another count.
    pub scale: Option<WhatIfScale>,
}

/// A simulated registration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub struct WhatIfRun<Job> {
    /// The job.
    pub job: Option<Job>,
}

view! {
    /// A selection of nodes for a simulation.
    WhatIfNodes {
        /// Their names or ids.
        nodes: Vec<String>,
        /// Metadata that they have.
        meta: BTreeMap<String, String>,
        /// Their datacenter.
        datacenter: String,
        /// Their class.
        node_class: String,
        /// Their pool.
        node_pool: String,
    }

    /// Simulated new nodes.
    WhatIfAdd {
        /// Their number.
        count: i64,
        /// The node that they are copies of.
        like: String,
    }

    /// A simulated change of a group's count.
    WhatIfScale {
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The group; may be empty if the job has only one.
        group: String,
        /// The new count.
        count: Option<i64>,
    }
}
