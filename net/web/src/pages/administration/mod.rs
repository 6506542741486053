//! Administration: lists and editors of tokens, roles, policies and namespaces, for management tokens.

mod namespaces;
mod policies;
mod roles;
mod tokens;

use maud::{Markup, html};
use state::State;

pub(super) use tokens::rights;

use super::Missing;
use crate::frame::{Section, page};
use crate::look::{Action, breadcrumb, encode, heading, tabs};
use crate::{Account, Page, Question, Reader};

/// One kind of thing that is administered.
struct Kind {
    /// Its part of the path.
    path: &'static str,
    title: &'static str,
    noun: &'static str,
    list: fn(&State, &Question) -> Markup,
    /// The editor for an id, or for a new one; none if the id is unknown.
    editor: fn(&State, Option<&str>) -> Option<Editor>,
}

struct Editor {
    name: String,
    /// Its address in the API, where it is deleted.
    api_path: String,
    save: Action,
    details: Markup,
}

const KINDS: [Kind; 4] = [namespaces::KIND, tokens::KIND, roles::KIND, policies::KIND];

/// The page that the path names: `KIND`, `KIND/new` or `KIND/ID`.
///
/// # Errors
/// There is no such kind or id.
pub fn administration(state: &State, reader: &Reader<'_>, question: &Question) -> Result<Page, Missing> {
    let (path, id) = question.view().split_once('/').unwrap_or((question.view(), ""));
    let kind = KINDS.iter().find(|kind| path.is_empty() || kind.path == path).ok_or(Missing("page"))?;
    let address = |kind: &Kind| format!("/ui/administration/{}", kind.path);
    let (home, create) = (address(kind), format!("New {}", kind.noun));
    let is_off = *reader.account == Account::Open && kind.path != namespaces::KIND.path;
    let main = if id.is_empty() || is_off {
        html! {
            (heading("Administration", html! {}, html! { @if !is_off { a .button.primary href={ (home) "/new?blank=1" } { (create) } } }))
            (tabs("Administration", KINDS.iter().map(|one| (address(one), one.title, one.path == kind.path))))
            @if is_off { p .none { "ACLs are disabled. Enable them with " code { "acl { enabled = true }" } " on every agent." } }
            @else { ((kind.list)(state, question)) }
        }
    } else {
        // Something may be called "new"; `blank` asks for the empty form all the same.
        let existing = (kind.editor)(state, Some(id)).filter(|_| question.text("blank").is_empty());
        let is_new = existing.is_none();
        let editor = existing
            .or_else(|| (kind.editor)(state, None).filter(|_| id == "new"))
            .ok_or(Missing(kind.noun))?;
        let delete = Action::delete("Delete", editor.api_path)
            .confirm(format!("Delete {} {:?}?", kind.noun, editor.name));
        html! {
            (breadcrumb(&home, kind.title))
            (heading(if is_new { &create } else { &editor.name }, html! {}, html! { @if !is_new { (delete.then(&home)) } }))
            (editor.save.then(&home).inline("editor"))
            @if !is_new { (editor.details) }
        }
    };
    Ok(page(state, reader, Section::Administration, kind.title, &main))
}

fn link(kind: &str, id: &str, name: &str) -> Markup {
    html! { a href={ "/ui/administration/" (kind) "/" (encode(id)) } { (name) } }
}

/// A field for names that are separated by commas; `encoding` is `list` or `links`.
fn names_field(label: &str, name: &str, encoding: &str, value: &str) -> Markup {
    html! { label { (label) ", separated by commas" input name=(name) data-as=(encoding) value=(value) autocomplete="off"; } }
}
