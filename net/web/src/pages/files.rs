//! Files of an allocation. The script fetches listings and contents from the client and shows them as text.

use maud::{Markup, html};
use model::Alloc;

use crate::Reader;
use crate::look::{encode, encode_path, table};

/// The browser at a path, which starts at the allocation's directory.
pub(super) fn files(reader: &Reader<'_>, alloc: &Alloc, path: &str) -> Markup {
    if !reader.can("read-fs", &alloc.job.namespace) {
        return html! { p .none { "Your token does not allow reading files in this namespace." } };
    }
    let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();
    let page = |depth: usize| {
        let page = format!("/ui/allocations/{}/fs/{}", alloc.id, encode_path(&parts[..depth].join("/")));
        page.trim_end_matches('/').to_owned()
    };
    let source = format!("/v1/client/fs/{{verb}}/{}?path=/{}", alloc.id, encode(&parts.join("/")));
    // Each link repeats the path before it, so only the nearest directories get one.
    let first = parts.len().saturating_sub(16);
    html! {
        @if let Some(last) = parts.last() {
            p .path {
                a href=(page(0)) { (alloc.id.short()) } " / "
                @for depth in first + 1..parts.len() { a href=(page(depth)) { (parts[depth - 1]) } " / " }
                b { (last) }
            }
        }
        div #files data-widget="files" data-source=(source) data-page=(page(parts.len())) {
            div .directory hidden { (table(&["Name", "#Size", "Modified"], html! {})) }
            div .filter {
                button type="button" data-click="download" data-source=(source.replace("{verb}", "cat"))
                    data-name=[parts.last()] hidden { "Download" }
                output .muted {}
            }
            pre .source.log tabindex="0" hidden {}
        }
    }
}
