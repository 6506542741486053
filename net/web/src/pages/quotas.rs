//! Quotas: the limits in this region, and how much of them is used.

use maud::{Markup, html};
use model::Quota;
use state::State;

use crate::frame::{Section, page};
use crate::look::{List, fill, heading};
use crate::{Page, Question, Reader, Right};

/// The quotas of the reader's namespaces. As in the API, one that no namespace has needs `quota:read`.
#[must_use]
pub fn quotas(state: &State, reader: &Reader<'_>, question: &Question) -> Page {
    let namespaces = |quota: &Quota| {
        let all = state.namespaces_of_quota(&quota.spec.name);
        all.filter(|name| reader.may(Right::SeeNamespace(name))).collect::<Vec<_>>().join(", ")
    };
    let is_visible = |quota: &Quota| {
        let is_unused = state.namespaces_of_quota(&quota.spec.name).next().is_none();
        if is_unused { reader.may(Right::ReadQuotas) } else { !namespaces(quota).is_empty() }
    };
    let rows: Vec<_> = state
        .quotas()
        .filter(|one| is_visible(one))
        .map(|one| (one, state.quota_use(&one.spec.name)))
        .collect();
    let limits = |quota: &Quota| quota.limit().map(|limit| limit.region_limit.clone()).unwrap_or_default();
    let list = List::new(question, "quotas", &rows, |row| row.0.spec.name.clone())
        .column(
            "Quota",
            |row| &row.0.spec.name,
            |row| html! { (row.0.spec.name) span .why { (row.0.spec.description) } },
        )
        .column("Namespaces", |row| namespaces(row.0), |row| html! { (namespaces(row.0)) })
        .ranked("CPU", |row| row.1.cpu_mhz, |row| usage(row.1.cpu_mhz, limits(row.0).cpu, "MHz"))
        .ranked("Memory", |row| row.1.memory_mb, |row| usage(row.1.memory_mb, limits(row.0).memory_mb, "MiB"))
        .ranked("Cores", |row| row.1.cores, |row| usage(row.1.cores, limits(row.0).cores, "cores"))
        .minor();
    let note = html! { span .muted { "Set with " code { "nomadctl quota apply" } } };
    page(state, reader, Section::Quotas, "Quotas", &html! { (heading("Quotas", note, html! {})) (list) })
}

fn usage(used: u64, limit: i64, unit: &str) -> Markup {
    match u64::try_from(limit) {
        Ok(0) => html! { (used) " " (unit) ", no limit" },
        Ok(limit) => html! { (fill(used, limit)) " of " (limit) " " (unit) },
        Err(_) => html! { "none allowed" },
    }
}
