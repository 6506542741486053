//! Serde's attributes, as far as the derive knows them.

use syn::ext::IdentExt as _;
use syn::{Attribute, Ident, LitStr, Result};

/// The kind of item that has attributes.
#[derive(Clone, Copy)]
pub(crate) enum Item {
    Struct,
    Enum,
    Variant,
    Field,
}

/// A rule of `rename_all`.
#[derive(Clone, Copy)]
pub(crate) enum Case {
    /// `lowercase`, for variants.
    Lower,
    /// `PascalCase`, for fields.
    Pascal,
}

/// The content of all `#[serde(…)]` of one item.
#[derive(Default)]
pub(crate) struct Attributes {
    pub(crate) default: bool,
    pub(crate) skip: bool,
    pub(crate) rename_all: Option<Case>,
    rename: Option<String>,
}

impl Attributes {
    /// Reads the attributes of an item, and refuses those that the derive does not know there.
    pub(crate) fn of(item: Item, attributes: &[Attribute]) -> Result<Self> {
        let mut all = Self::default();
        for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("serde")) {
            attribute.parse_nested_meta(|meta| {
                let key = meta.path.require_ident()?.to_string();
                let value =
                    meta.value().and_then(|value| value.parse::<LitStr>()).ok().map(|text| text.value());
                match (item, key.as_str(), value.as_deref()) {
                    (Item::Struct | Item::Field, "default", None) => all.default = true,
                    (Item::Field, "skip", None) => all.skip = true,
                    (Item::Struct, "rename_all", Some("PascalCase")) => all.rename_all = Some(Case::Pascal),
                    (Item::Enum, "rename_all", Some("lowercase")) => all.rename_all = Some(Case::Lower),
                    (_, "rename", Some(_)) => all.rename = value,
                    (_, "serialize_with" | "skip_serializing_if", Some(_)) => {}
                    _ => {
                        return Err(
                            meta.error("LeanDeserialize does not know this; derive serde's Deserialize")
                        );
                    }
                }
                Ok(())
            })?;
        }
        Ok(all)
    }

    /// Returns the stored name of the item that Rust calls `ident`, under the rule of the item around it.
    pub(crate) fn name(&self, ident: &Ident, rule: Option<Case>) -> String {
        let own = ident.unraw().to_string();
        self.rename.clone().unwrap_or_else(|| match rule {
            None => own,
            Some(Case::Lower) => own.to_ascii_lowercase(),
            Some(Case::Pascal) => own.split('_').map(capitalised).collect(),
        })
    }
}

fn capitalised(word: &str) -> String {
    let mut letters = word.chars();
    letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use syn::parse_quote;

    use super::*;

    #[test]
    fn attributes_that_would_change_how_a_type_is_read_are_refused() {
        let cases: [(Item, Attribute); 9] = [
            (Item::Struct, parse_quote!(#[serde(deny_unknown_fields)])),
            (Item::Struct, parse_quote!(#[serde(rename_all = "camelCase")])),
            (Item::Enum, parse_quote!(#[serde(tag = "type")])),
            (Item::Variant, parse_quote!(#[serde(skip)])),
            (Item::Variant, parse_quote!(#[serde(rename_all = "PascalCase")])),
            (Item::Field, parse_quote!(#[serde(default = "one")])),
            (Item::Field, parse_quote!(#[serde(default, alias = "old")])),
            (Item::Field, parse_quote!(#[serde(rename(deserialize = "old"))])),
            (Item::Field, parse_quote!(#[serde(with = "columns")])),
        ];
        for (at, (item, attribute)) in cases.into_iter().enumerate() {
            assert!(Attributes::of(item, &[attribute]).is_err(), "case {at}");
        }
    }
}
