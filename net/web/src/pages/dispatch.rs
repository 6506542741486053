//! Dispatch of a parameterized job, with its metadata and payload.

use maud::{Markup, html};
use model::{Job, PayloadRule};

use crate::Reader;
use crate::look::{Action, encode, field, job_api};

pub(super) fn dispatch(reader: &Reader<'_>, job: &Job) -> Markup {
    let Some(parameters) = job.parameterized.as_ref().filter(|_| job.is_parameterized()) else {
        return html! { p .none { "Only parameterized jobs can be dispatched." } };
    };
    if !reader.can("dispatch-job", &job.namespace) {
        return html! { p .none { "Your token does not allow dispatching jobs in this namespace." } };
    }
    let fields = html! {
        @for key in &parameters.meta_required {
            (field::required(key, &format!("Meta.{key}"), job.meta.get(key).map_or("", String::as_str)))
        }
        @for key in &parameters.meta_optional { (field::omissible(&format!("{key} (optional)"), &format!("Meta.{key}"))) }
        @if parameters.payload != PayloadRule::Forbidden {
            (field::code(&format!("Payload ({})", parameters.payload), "Payload", "base64", ""))
        }
    };
    Action::post("Dispatch", job_api(&job.key(), "/dispatch"))
        .fields(fields)
        .then(format!("/ui/jobs/{{DispatchedJobID}}@{}", encode(&job.namespace)))
        .inline("dispatch")
}
