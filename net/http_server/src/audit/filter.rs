//! Filters of the audit log.

/// The stage of a request at which a line is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// Before a request is carried out.
    Received,
    /// Afterwards, before its answer leaves.
    Complete,
}

impl Stage {
    /// Every stage.
    pub const ALL: [Stage; 2] = [Stage::Received, Stage::Complete];

    /// The word in the log and in filters.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Stage::Received => "OperationReceived",
            Stage::Complete => "OperationComplete",
        }
    }
}

/// Requests of which no line is written. `*` stands for any letters in all of its texts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuditFilter {
    /// Paths, without their query.
    pub endpoints: Vec<String>,
    /// Stages by name.
    pub stages: Vec<String>,
    /// Methods.
    pub operations: Vec<String>,
}

impl AuditFilter {
    /// Whether the line is left out.
    #[must_use]
    pub fn leaves_out(&self, path: &str, stage: Stage, method: &str) -> bool {
        let any =
            |patterns: &[String], text: &str| patterns.iter().any(|one| text::matches_wildcard(one, text));
        any(&self.endpoints, path) && any(&self.stages, stage.as_str()) && any(&self.operations, method)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_leaves_out_what_all_of_its_lists_name() {
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        let filter = AuditFilter {
            endpoints: texts(&["/v1/evaluation/*/allocations", "/v1/metrics"]),
            stages: texts(&["OperationReceived"]),
            operations: texts(&["GET"]),
        };
        assert!(filter.leaves_out("/v1/metrics", Stage::Received, "GET"));
        assert!(filter.leaves_out("/v1/evaluation/7/allocations", Stage::Received, "GET"));
        assert!(!filter.leaves_out("/v1/metrics", Stage::Complete, "GET"));
        assert!(!filter.leaves_out("/v1/metrics", Stage::Received, "PUT"));
        assert!(!filter.leaves_out("/v1/jobs", Stage::Received, "GET"));
        assert!(!AuditFilter::default().leaves_out("/v1/jobs", Stage::Received, "GET"));
    }
}
