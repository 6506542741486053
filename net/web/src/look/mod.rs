//! Elements of pages: status marks, bars, times, links, lists, forms and actions.

mod action;
mod allocs;
mod bar;
mod blocks;
mod changes;
pub(crate) mod field;
mod layout;
mod link;
mod list;
mod many;
mod mark;
mod markdown;
mod order;
mod pager;
mod time;
mod usage;
mod wording;

pub(crate) use action::Action;
pub(crate) use allocs::{Of, alloc_table, main_task, newest_first};
pub(crate) use bar::{bar, fill, percent};
pub(crate) use blocks::blocks;
pub(crate) use changes::{changes, source_changes};
pub(crate) use layout::{breadcrumb, copyable, figure, heading, table, tabs, tabs_with_menu};
pub(crate) use link::{
    alloc_link, encode, encode_path, external_link, job_api, job_link, job_name, job_path, node_link,
    split_namespace, task_path,
};
pub(crate) use list::List;
pub(crate) use many::many;
pub(crate) use mark::{Mark, of_alloc, of_deployment, of_health, of_node, shape, status};
pub(crate) use markdown::markdown;
pub(crate) use order::natural;
pub(crate) use pager::{cut, pager};
pub(crate) use time::{clock, when};
pub(crate) use usage::{alloc_charts, host_charts, usage_bars};
pub(crate) use wording::{size, with_clients};
