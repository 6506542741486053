//! The macros of `lean_serde`, whose documentation says what they are for and what they accept.
//!
//! Must never do: pass over an attribute that changes how serde would read a type.
#![forbid(unsafe_code)]

mod attributes;
mod expand;
mod json;

use proc_macro::TokenStream;
use syn::{DeriveInput, Error};

/// Implements serde's `Deserialize` with a table of names instead of visitors.
#[proc_macro_derive(LeanDeserialize, attributes(serde))]
pub fn lean_deserialize(input: TokenStream) -> TokenStream {
    let expanded = syn::parse::<DeriveInput>(input).and_then(|input| expand::deserialize(&input));
    expanded.unwrap_or_else(Error::into_compile_error).into()
}

/// Makes a `serde_json::Value` of JSON with Rust expressions in it.
#[proc_macro]
pub fn json(input: TokenStream) -> TokenStream {
    let tokens: Vec<_> = proc_macro2::TokenStream::from(input).into_iter().collect();
    json::value(&tokens).into()
}
