//! Bounds on how much a submitted job grows on the server, checked before it does.
//!
//! Defaults copy names and policies into every group, task, service and check, and a diff repeats the path of every
//! free-form value. One long text and many short items thus multiply to gigabytes.
//! Limits: the sums are upper bounds, which usual jobs stay far below.

use model::document::Choice;
use model::{JobDraft, ServiceDraft};
use serde_json::Value;

use crate::ApiError;

const MAX_GROWTH: usize = 32 << 20;
/// Bytes of one field of a diff, without its name and value.
const FIELD_BYTES: usize = 128;

/// Refuses a draft whose defaults would copy too much text.
pub(crate) fn check_defaults(job: &JobDraft) -> Result<(), ApiError> {
    let job_text = Inherited::default().with([
        job.id.as_deref(),
        job.name.as_deref(),
        job.namespace.as_deref(),
        job.update.as_ref().and_then(|update| update.health_check.as_ref()).map(Choice::as_str),
        job.migrate.as_ref().and_then(|migrate| migrate.health_check.as_ref()).map(Choice::as_str),
        job.reschedule.as_ref().and_then(|reschedule| reschedule.delay_function.as_ref()).map(Choice::as_str),
    ]);

    let mut growth = Growth { bytes: 0, cause: "filling in its defaults" };
    for group in job.task_groups.iter().flatten() {
        let restart_mode =
            group.restart.as_ref().and_then(|restart| restart.mode.as_ref()).map(Choice::as_str);
        let group_text = job_text.with([group.name.as_deref(), restart_mode]);
        growth.add(group_text.bytes)?;
        growth.add_services(group.services.as_deref(), group_text)?;

        for task in group.tasks.iter().flatten() {
            let task_text = group_text.with([task.name.as_deref()]);
            growth.add(task_text.bytes * (1 + task.scaling_policies.as_ref().map_or(0, Vec::len)))?;
            growth.add_services(task.services.as_deref(), task_text)?;
        }
    }
    Ok(())
}

/// Refuses the JSON of a job whose free-form blocks would make too large a diff.
pub(crate) fn check_free_form(job: &Value) -> Result<(), ApiError> {
    Growth { bytes: 0, cause: "listing the values of its config blocks" }.add_paths(job, None)
}

/// The texts that a part of a job hands down.
#[derive(Clone, Copy, Default)]
struct Inherited {
    bytes: usize,
    placeholders: usize,
}

impl Inherited {
    fn with<const N: usize>(mut self, texts: [Option<&str>; N]) -> Self {
        for text in texts.into_iter().flatten() {
            self.bytes += text.len();
            self.placeholders += text.matches("${").count();
        }
        self
    }
}

struct Growth {
    bytes: usize,
    cause: &'static str,
}

impl Growth {
    fn add(&mut self, bytes: usize) -> Result<(), ApiError> {
        self.bytes = self.bytes.saturating_add(bytes);
        if self.bytes > MAX_GROWTH {
            let text =
                format!("the job is too large: {} takes more than {} MiB", self.cause, MAX_GROWTH >> 20);
            return Err(ApiError::bad_request(text));
        }
        Ok(())
    }

    fn add_services(
        &mut self,
        services: Option<&[ServiceDraft]>,
        inherited: Inherited,
    ) -> Result<(), ApiError> {
        for service in services.unwrap_or_default() {
            let text =
                inherited.with([service.name.as_deref(), service.on_update.as_ref().map(Choice::as_str)]);
            // A name is expanded in four rounds, and each may bring placeholders for the next.
            let copies = (1 + inherited.placeholders).saturating_pow(3).saturating_mul(text.placeholders);
            let expanded = inherited.bytes.saturating_mul(copies).saturating_add(text.bytes);
            self.add(expanded.saturating_mul(1 + service.checks.as_ref().map_or(0, Vec::len)))?;
        }
        Ok(())
    }

    /// `path_bytes` is `None` outside of free-form blocks.
    fn add_paths(&mut self, value: &Value, path_bytes: Option<usize>) -> Result<(), ApiError> {
        self.add(path_bytes.map_or(0, |bytes| bytes + FIELD_BYTES))?;
        for item in value.as_array().into_iter().flatten() {
            self.add_paths(item, path_bytes.map(|bytes| bytes + "[0]".len()))?;
        }
        for (key, member) in value.as_object().into_iter().flatten() {
            let opens_block =
                ["Config", "Policy", "Header", "Gateway"].iter().any(|name| key.eq_ignore_ascii_case(name));
            self.add_paths(member, path_bytes.map(|bytes| bytes + key.len()).or(opens_block.then_some(0)))?;
        }
        Ok(())
    }
}
