//! References in the names of mesh services. A server resolves them, since it signs certificates for those names.

use crate::Job;

/// Longer names and values cannot give a valid name.
const MAX_BYTES: usize = 256;

impl Job {
    /// Fills in what the job itself says. Other references stay, and the review refuses them.
    pub(in crate::job) fn resolve_mesh_names(&mut self) {
        for group in &mut self.task_groups {
            let value = |variable: &str| match variable {
                "NOMAD_JOB_NAME" => Some(&self.name),
                "NOMAD_JOB_ID" => Some(&self.id),
                "NOMAD_GROUP_NAME" => Some(&group.name),
                "NOMAD_REGION" => Some(&self.region),
                _ => {
                    let key = variable.strip_prefix("NOMAD_META_")?;
                    [&group.meta, &self.meta]
                        .into_iter()
                        .find_map(|meta| meta.get(key).or_else(|| meta.get(&key.to_ascii_lowercase())))
                }
            };
            for service in &mut group.services {
                if service.connect.is_some()
                    && service.name.len() <= MAX_BYTES
                    && let Some(name) = resolve(&service.name, value)
                {
                    service.name = name;
                }
            }
        }
    }
}

fn resolve<'a>(mut text: &str, value: impl Fn(&str) -> Option<&'a String>) -> Option<String> {
    let mut resolved = String::new();
    while let Some((before, reference)) = text.split_once("${") {
        let (variable, after) = reference.split_once('}')?;
        resolved += before;
        resolved += value(variable).filter(|value| resolved.len() + value.len() <= MAX_BYTES)?;
        text = after;
    }
    Some(resolved + text)
}
