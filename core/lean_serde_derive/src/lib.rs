//! The derive macro of `lean_serde`, whose documentation says what it is for and what it accepts.
//!
//! Must never do: pass over an attribute that changes how serde would read a type.
#![forbid(unsafe_code)]

mod attributes;
mod expand;

use proc_macro::TokenStream;
use syn::{DeriveInput, Error};

/// Implements serde's `Deserialize` with a table of names instead of visitors.
#[proc_macro_derive(LeanDeserialize, attributes(serde))]
pub fn lean_deserialize(input: TokenStream) -> TokenStream {
    let expanded = syn::parse::<DeriveInput>(input).and_then(|input| expand::deserialize(&input));
    expanded.unwrap_or_else(Error::into_compile_error).into()
}
