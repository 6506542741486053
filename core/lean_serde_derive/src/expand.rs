//! Code generation: the tables of a type, and the functions that build it.

use proc_macro2::{Literal, TokenStream};
use quote::{format_ident, quote};
use syn::{Data, DataEnum, DeriveInput, Error, Fields, Member, Result};

use crate::attributes::{Attributes, Item};

/// The code for a struct, or for a variant with named fields or a tuple.
struct Shape {
    /// Its row in `FromFields::SHAPES`.
    row: TokenStream,
    /// The block that builds it of `fields`.
    build: TokenStream,
}

/// Returns the implementation of `Deserialize`, with those of the traits that it stands on.
pub(crate) fn deserialize(input: &DeriveInput) -> Result<TokenStream> {
    let ident = &input.ident;
    if input.generics.lifetimes().count() < input.generics.params.len() {
        return Err(Error::new_spanned(&input.generics, "LeanDeserialize takes no type parameters"));
    }
    let lifetimes = input.generics.lifetimes().map(|_| quote!('_));
    let this = quote!(#ident<#(#lifetimes),*>);
    let mut shapes = Vec::new();
    let (read, variants) = match &input.data {
        Data::Struct(data) if matches!(data.fields, Fields::Named(_)) => {
            let attributes = Attributes::of(Item::Struct, &input.attrs)?;
            shapes.push(shape(&format!("struct {ident}"), &quote!(Self), &data.fields, &attributes)?);
            let name = attributes.name(ident, None);
            (quote!(::lean_serde::read_struct(#name, deserializer)), quote!())
        }
        Data::Enum(data) => {
            let items = enum_items(input, data, &mut shapes)?;
            (
                quote!(::lean_serde::read_enum(deserializer)),
                quote!(impl ::lean_serde::Enum for #this { #items }),
            )
        }
        Data::Struct(_) | Data::Union(_) => {
            return Err(Error::new_spanned(
                ident,
                "LeanDeserialize takes enums and structs with named fields",
            ));
        }
    };
    let fields = (!shapes.is_empty()).then(|| from_fields(&this, &shapes));
    Ok(quote! {
        impl<'de> ::serde::Deserialize<'de> for #this {
            fn deserialize<D: ::serde::Deserializer<'de>>(deserializer: D) -> ::std::result::Result<Self, D::Error> {
                #read
            }
        }
        #variants
        #fields
    })
}

/// Returns the items of `impl Enum`, and adds the shapes that they refer to.
fn enum_items(input: &DeriveInput, data: &DataEnum, shapes: &mut Vec<Shape>) -> Result<TokenStream> {
    let attributes = Attributes::of(Item::Enum, &input.attrs)?;
    let (mut names, mut arms) = (Vec::new(), Vec::new());
    for variant in &data.variants {
        let ident = &variant.ident;
        let own = Attributes::of(Item::Variant, &variant.attrs)?;
        names.push(own.name(ident, attributes.rename_all));
        let mut by_shape = |kind: &str| -> Result<TokenStream> {
            let (read, at) = (format_ident!("{kind}_variant"), Literal::usize_unsuffixed(shapes.len()));
            let expecting = format!("{kind} variant {}::{ident}", input.ident);
            shapes.push(shape(&expecting, &quote!(Self::#ident), &variant.fields, &own)?);
            Ok(quote!(::lean_serde::#read(content, #at)))
        };
        arms.push(match &variant.fields {
            Fields::Unit => quote!(::lean_serde::unit_variant(content, Self::#ident)),
            Fields::Unnamed(fields) if fields.unnamed.len() == 1 => {
                if Attributes::of(Item::Field, &fields.unnamed[0].attrs)?.skip {
                    return Err(Error::new_spanned(fields, "LeanDeserialize cannot skip the only field"));
                }
                quote!(content.newtype_variant().map(Self::#ident))
            }
            Fields::Unnamed(_) => by_shape("tuple")?,
            Fields::Named(_) => by_shape("struct")?,
        });
    }
    let (name, chosen) = (attributes.name(&input.ident, None), choose(&quote!(variant), &arms));
    let expecting = format!("enum {}", input.ident);
    Ok(quote! {
        const NAME: &'static str = #name;
        const EXPECTING: &'static str = #expecting;
        const VARIANTS: &'static [&'static str] = &[#(#names),*];

        fn from_variant<'de, A: ::serde::de::VariantAccess<'de>>(
            variant: usize,
            content: A,
        ) -> ::std::result::Result<Self, A::Error> {
            #chosen
        }
    })
}

fn from_fields(this: &TokenStream, shapes: &[Shape]) -> TokenStream {
    let rows = shapes.iter().map(|shape| &shape.row);
    let builds: Vec<_> = shapes.iter().map(|shape| shape.build.clone()).collect();
    let chosen = choose(&quote!(shape), &builds);
    quote! {
        impl ::lean_serde::FromFields for #this {
            const SHAPES: &'static [::lean_serde::Shape] = &[#(#rows),*];

            fn from_fields<'de, F: ::lean_serde::Fields<'de>>(
                shape: usize,
                mut fields: F,
            ) -> ::std::result::Result<Self, F::Error> {
                #chosen
            }
        }
    }
}

/// Returns the code for the `fields` of `constructor`, which has the attributes `outer`.
fn shape(expecting: &str, constructor: &TokenStream, fields: &Fields, outer: &Attributes) -> Result<Shape> {
    let (mut names, mut slots, mut values) = (Vec::new(), Vec::new(), Vec::new());
    for (field, member) in fields.iter().zip(fields.members()) {
        let own = Attributes::of(Item::Field, &field.attrs)?;
        let (slot, at) = (format_ident!("slot{}", slots.len()), Literal::usize_unsuffixed(slots.len()));
        let value = match (own.skip, own.default, outer.default) {
            (true, true, _) | (true, false, false) => quote!(::std::default::Default::default()),
            (true, false, true) => quote!(default.#member),
            (false, true, _) => quote!(#slot.unwrap_or_default()),
            (false, false, true) => quote!(#slot.unwrap_or(default.#member)),
            (false, false, false) => quote!(fields.required(#slot, #at)?),
        };
        values.push(quote!(#member: #value));
        if !own.skip {
            slots.push(slot);
            names.push(match &member {
                Member::Named(ident) => own.name(ident, outer.rename_all),
                Member::Unnamed(position) => position.index.to_string(),
            });
        }
    }
    let reads: Vec<_> = slots.iter().map(|slot| quote!(fields.read(&mut #slot))).collect();
    let read = choose(&quote!(at), &reads);
    let default = outer.default.then(|| quote!(let default = <Self as ::std::default::Default>::default();));
    let build = quote!({
        #(let mut #slots = None;)*
        while let Some(at) = fields.next_field()? {
            (#read)?;
        }
        #default
        Ok(#constructor { #(#values),* })
    });
    Ok(Shape { row: quote!(::lean_serde::Shape { expecting: #expecting, fields: &[#(#names),*] }), build })
}

/// Returns a `match` that takes the arm at `position`, which `lean_serde` keeps in range.
fn choose(position: &TokenStream, arms: &[TokenStream]) -> TokenStream {
    let Some((last, others)) = arms.split_last() else {
        return quote!(Err(::serde::de::Error::custom("nothing to read")));
    };
    let positions = (0..others.len()).map(Literal::usize_unsuffixed);
    quote!(match #position { #(#positions => #others,)* _ => #last })
}
