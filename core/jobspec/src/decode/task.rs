//! The irregular keys of a task: `identity` and `scaling`.

use hcl2::diagnostic::Diagnostic;
use model::document::AnyDraft;
use model::{IdentityDraft, ScalingDraft, TaskDraft};

use super::reader::Reader;

pub(super) fn task(reader: &mut Reader<'_>, task: &mut TaskDraft) {
    // As in Nomad, the default identity is taken out of the list of all, which stays even if it is then empty.
    if let Some(all) = &mut task.identities {
        let is_default =
            |identity: &mut IdentityDraft| matches!(identity.name.as_deref(), None | Some("" | "default"));
        task.identity = all.extract_if(.., is_default).last();
    }
    task.scaling_policies = scaling_policies(reader);
}

/// Decodes `scaling "cpu"` and `scaling "mem"`; other and repeated labels are reported.
fn scaling_policies(reader: &mut Reader<'_>) -> Option<Vec<ScalingDraft>> {
    let instances = reader.instances("scaling", &["name"]);
    let mut policies: Vec<ScalingDraft> = Vec::new();
    for instance in &instances {
        let span = instance.labels.first().map_or(instance.block.kind_span, |label| label.span);
        let scaling_type = match instance.label() {
            "cpu" => "vertical_cpu",
            "mem" => "vertical_mem",
            other => {
                let detail = format!("The scaling policy of a task is \"cpu\" or \"mem\", not \"{other}\".");
                reader.decoder.report.add(Diagnostic::error(span, "Invalid scaling policy name", detail));
                continue;
            }
        };
        if policies.iter().any(|policy| policy.scaling_type.as_deref() == Some(scaling_type)) {
            let detail = format!("Only one scaling policy \"{}\" is allowed for a task.", instance.label());
            reader.decoder.report.add(Diagnostic::error(span, "Duplicate scaling policy", detail));
            continue;
        }

        // Unlike a group's block, it has no required keys.
        let (mut policy, mut inner) = (ScalingDraft::default(), instance.reader(&reader.decoder));
        policy.for_each_field(&mut |field, slot| inner.field(field, slot, ""));
        inner.finish();
        policy.scaling_type = Some(scaling_type.to_owned());
        policies.push(policy);
    }
    (!policies.is_empty()).then_some(policies)
}
