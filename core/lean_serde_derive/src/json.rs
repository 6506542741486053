//! Expansion of `json!`.

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use quote::quote;

/// Returns the expression that makes the value which `tokens` write down.
pub(crate) fn value(tokens: &[TokenTree]) -> TokenStream {
    let written = match tokens {
        [TokenTree::Ident(word)] if word == "null" => Some(quote!(::serde_json::Value::Null)),
        [TokenTree::Group(group)] => match group.delimiter() {
            Delimiter::Brace => Some(object(group.stream())),
            Delimiter::Bracket => Some(array(group.stream())),
            Delimiter::Parenthesis | Delimiter::None => None,
        },
        _ => None,
    };
    written.unwrap_or_else(|| quote!(::lean_serde::json::value(&(#(#tokens)*))))
}

fn object(inside: TokenStream) -> TokenStream {
    let tokens: Vec<TokenTree> = inside.clone().into_iter().collect();
    let entry = |entry: &[TokenTree]| match entry {
        [key @ TokenTree::Literal(_), TokenTree::Punct(colon), rest @ ..] if colon.as_char() == ':' => {
            let value = value(rest);
            Some(quote!((#key, #value)))
        }
        _ => None,
    };
    match items(&tokens).map(entry).collect::<Option<Vec<_>>>() {
        // The block drops the entries at once, and not after an `await` in the caller's statement.
        Some(entries) => quote!({ ::lean_serde::json::object(&mut [#(#entries),*]) }),
        // A key is computed.
        None => quote!(::serde_json::json!({ #inside })),
    }
}

fn array(inside: TokenStream) -> TokenStream {
    let tokens: Vec<TokenTree> = inside.into_iter().collect();
    let values = items(&tokens).map(value);
    quote!(::serde_json::Value::Array(::std::vec![#(#values),*]))
}

/// Splits at commas; the last item may have one.
fn items(tokens: &[TokenTree]) -> impl Iterator<Item = &[TokenTree]> {
    let is_comma = |token: &TokenTree| matches!(token, TokenTree::Punct(mark) if mark.as_char() == ',');
    tokens.split_inclusive(is_comma).map(move |item| match item {
        [item @ .., last] if is_comma(last) => item,
        item => item,
    })
}
