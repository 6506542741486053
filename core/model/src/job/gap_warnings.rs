//! Warnings about the [`Gap`]s that a job depends on.
//!
//! Limits: an artifact's source is judged before interpolation, and never quoted, since it may contain credentials.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::{Affinity, Artifact, Constraint, Gap, Job, Operator, Service, Spread, Task};

/// Attributes that one warning names.
const MAX_NAMED: usize = 3;

impl Job {
    /// Returns a warning for each missing feature that the job uses, including those of [`Job::unsupported`].
    #[must_use]
    pub fn gap_warnings(&self) -> Vec<String> {
        let mut warnings: Vec<String> = self.unsupported().iter().map(ToString::to_string).collect();

        let mesh = self.review_mesh(None);
        warnings.extend(mesh.refusals.into_iter().chain(mesh.warnings));

        let mut needs = NodeNeeds::default();
        needs.scan_placement(&self.constraints, &self.affinities, &self.spreads);
        needs.scan_all(self.meta.values());
        for group in &self.task_groups {
            needs.scan_placement(&group.constraints, &group.affinities, &group.spreads);
            needs.scan_all(group.meta.values());
            needs.scan_all(
                group.networks.iter().flat_map(|network| &network.dns).flat_map(|dns| &dns.servers),
            );
            needs.scan_services(&group.services);

            for task in &group.tasks {
                needs.scan_task(task);
                let gaps: BTreeSet<Gap> = task.artifacts.iter().filter_map(artifact_gap).collect();
                for gap in gaps {
                    warnings.push(format!("group {:?} task {:?}: {}", group.name, task.name, gap.warning()));
                }
            }
        }

        warnings.extend(needs.warnings());
        warnings
    }
}

/// The things that a job expects of nodes and that none has.
#[derive(Default)]
struct NodeNeeds<'a>(BTreeMap<Gap, BTreeSet<&'a str>>);

impl<'a> NodeNeeds<'a> {
    fn scan_task(&mut self, task: &'a Task) {
        self.scan_placement(&task.constraints, &task.affinities, &[]);
        self.scan_all(task.env.values().chain(task.meta.values()));
        self.scan_all(task.templates.iter().map(|template| &template.data));
        self.scan_all(task.artifacts.iter().map(|artifact| &artifact.source));
        self.scan_services(&task.services);
        if let Some(config) = &task.config {
            self.scan_json(&config.0);
        }
    }

    fn scan_placement(
        &mut self,
        constraints: &'a [Constraint],
        affinities: &'a [Affinity],
        spreads: &'a [Spread],
    ) {
        self.scan_all(constraints.iter().flat_map(|rule| [&rule.ltarget, &rule.rtarget]));
        self.scan_all(affinities.iter().flat_map(|rule| [&rule.ltarget, &rule.rtarget]));
        self.scan_all(spreads.iter().map(|spread| &spread.attribute));

        for Constraint { ltarget, operand, rtarget, .. } in constraints {
            if let ("${attr.kernel.name}", "windows" | "darwin") = (ltarget.as_str(), rtarget.as_str())
                && operand.known().is_some_and(Operator::is_equality)
            {
                self.note(Gap::OTHER_SYSTEMS, rtarget);
            }
        }
    }

    fn scan_services(&mut self, services: &'a [Service]) {
        for service in services {
            self.scan(&service.address);
            self.scan_all(service.tags.iter().chain(service.meta.values()));
        }
    }

    fn scan_json(&mut self, value: &'a Value) {
        match value {
            Value::String(text) => self.scan(text),
            Value::Array(items) => items.iter().for_each(|item| self.scan_json(item)),
            Value::Object(fields) => fields.values().for_each(|field| self.scan_json(field)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    fn scan_all(&mut self, texts: impl Iterator<Item = &'a String>) {
        texts.for_each(|text| self.scan(text));
    }

    /// Finds attributes both as `${attr.…}` and as a template's `env "attr.…"`.
    fn scan(&mut self, text: &'a str) {
        if !text.contains("attr.") {
            return;
        }
        for word in text.split(|c: char| !c.is_alphanumeric() && !matches!(c, '.' | '-' | '_')) {
            let Some(name) = word.strip_prefix("attr.") else { continue };
            let name = name.strip_prefix("unique.").unwrap_or(name);
            if name.starts_with("platform.") {
                self.note(Gap::CLOUD_ATTRIBUTES, word);
            }
        }
    }

    fn note(&mut self, gap: Gap, name: &'a str) {
        let names = self.0.entry(gap).or_default();
        if names.len() < MAX_NAMED {
            names.insert(name);
        }
    }

    fn warnings(self) -> impl Iterator<Item = String> {
        self.0.into_iter().map(|(gap, names)| {
            format!("the job refers to {}: {}", Vec::from_iter(names).join(", "), gap.warning())
        })
    }
}

fn artifact_gap(artifact: &Artifact) -> Option<Gap> {
    const S3_KEY: &str = "aws_access_key_id";
    let source = &artifact.source;
    let has_key = artifact.options.contains_key(S3_KEY) || source.contains(S3_KEY);

    // This is a forced getter (`s3::`), a scheme (`s3://`) or, in the short form, a host.
    match source.split([':', '/']).next()? {
        "hg" => Some(Gap::HG_ARTIFACTS),
        start if start == "gcs" || start.ends_with(".googleapis.com") => Some(Gap::GCS_ARTIFACTS),
        start if start == "s3" || start.ends_with(".amazonaws.com") => {
            (!has_key).then_some(Gap::S3_INSTANCE_PROFILE)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn artifacts_are_judged_by_their_getter() {
        for (source, expected) in [
            ("gcs::https://www.googleapis.com/storage/v1/b/a", Some(Gap::GCS_ARTIFACTS)),
            ("www.googleapis.com/storage/v1/b/a", Some(Gap::GCS_ARTIFACTS)),
            ("https://storage.googleapis.com/b/a", None),
            ("hg::http://example.test/a", Some(Gap::HG_ARTIFACTS)),
            ("s3://b.example.test/a", Some(Gap::S3_INSTANCE_PROFILE)),
            ("b.s3.amazonaws.com/a", Some(Gap::S3_INSTANCE_PROFILE)),
            ("s3::https://example.test/b/a?aws_access_key_id=k", None),
            ("https://b.s3.amazonaws.com/a", None),
        ] {
            let artifact = Artifact { source: source.to_owned(), ..Artifact::default() };
            assert_eq!(artifact_gap(&artifact), expected, "{source}");
        }
    }
}
