//! The declaration macro. Its output is described at the root of the crate.
//!
//! Every token that it repeats for a field is expanded, resolved and hashed 800 times at each check of `model`. So a field
//! costs one short call in each function, without `?` and without a long path; loops and decisions are in `json` and `compact`.

/// Declares a document: the canonical struct, its draft, their JSON and their table of fields.
///
/// A field is `name: Type = "GoName" draft_form canonical_form`, where the draft form is `ptr` (null while
/// unset), `val` (zero while unset), `omit` (left out while unset) or `none` (never in a draft's JSON), and
/// the canonical form is `show`, `omit` (left out while empty) or `none`. A second Go name after the first
/// is the one canonical JSON uses.
#[macro_export]
macro_rules! document {
    ($(#[doc = $doc:literal])* $name:ident / $draft:ident {
        $( $(#[doc = $fdoc:literal])* $field:ident : $type:ty = $go:literal $(/ $server:literal)? $dform:ident $cform:ident ),* $(,)?
    }) => {
        $(#[doc = $doc])*
        #[derive(Debug, PartialEq)]
        pub struct $name {
            $( $(#[doc = $fdoc])* pub $field: $type, )*
        }

        #[doc = concat!("A draft of [`", stringify!($name), "`]: what job files and the API accept.")]
        #[derive(Debug, PartialEq)]
        #[expect(missing_docs, reason = "the canonical struct has the same fields")]
        pub struct $draft {
            $( pub $field: $crate::document::Drafted<$type>, )*
        }

        const _: () = {
            use $crate::document::expansion::*;

            impl Clone for $name {
                fn clone(&self) -> Self {
                    Self { $( $field: self.$field.clone(), )* }
                }
            }

            impl Clone for $draft {
                fn clone(&self) -> Self {
                    Self { $( $field: self.$field.clone(), )* }
                }
            }

            impl Default for $name {
                #[inline]
                fn default() -> Self {
                    Self { $( $field: default(), )* }
                }
            }

            impl Default for $draft {
                fn default() -> Self {
                    Self { $( $field: None, )* }
                }
            }

            impl Document for $name {
                fn fields() -> &'static [FieldDef] {
                    const FIELDS: &[FieldDef] =
                        &[ $( define::<$type>(stringify!($field), $go, $dform, $cform) $(.shown_as($server))?, )* ];
                    FIELDS
                }
            }

            impl Compact for $name {
                const NAME: &'static str = stringify!($name);
                const FIELDS: &'static [&'static str] = &[ $( $go, )* ];

                fn read_field<'de, A: MapAccess<'de>>(&mut self, name: &str, map: &mut A) -> Result<(), A::Error> {
                    match name {
                        $( $go => read_into(&mut self.$field, map), )*
                        _ => pass_over(map),
                    }
                }
            }

            impl Serialize for $name {
                #[inline(never)]
                fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                    let mut writer = CompactWriter::new(serializer, Self::NAME, Self::FIELDS, &[ $( &self.$field, )* ]);
                    $( writer.field(&self.$field); )*
                    writer.end()
                }
            }

            impl<'de> Deserialize<'de> for $name {
                fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                    Compact::read(deserializer)
                }
            }

            impl Field for $name {
                type Draft = $draft;
                const KIND: Kind = Kind::Document(Self::fields);
                const LEAF: Leaf = Leaf::Document;

                fn resolve(draft: Option<$draft>) -> Self {
                    let draft = draft.unwrap_or_default();
                    Self { $( $field: resolved(draft.$field), )* }
                }
                fn draft(&self) -> Option<$draft> {
                    Some($draft { $( $field: drafted(&self.$field), )* })
                }
                fn to_json(&self) -> Json {
                    canonical_json(Self::fields(), &[ $( &self.$field, )* ])
                }
                fn draft_to_json(draft: &$draft) -> Json {
                    let mut writer = DraftWriter::new(Self::fields());
                    $( writer.field::<$type>(&draft.$field); )*
                    writer.end()
                }
                fn zero_json() -> Json {
                    Self::draft_to_json(&default())
                }
                fn from_json(json: &Json, path: &mut JsonPath) -> Result<Option<$draft>, DecodeError> {
                    read_draft(Self::FIELDS, json, path, |draft: &mut $draft, name, entry| match name {
                        $( $go => entry.read::<$type>(&mut draft.$field), )*
                        _ => Ok(()),
                    })
                }
            }

            impl $draft {
                /// The JSON that the API shows of it.
                #[must_use]
                pub fn to_json(&self) -> Json {
                    $name::draft_to_json(self)
                }

                /// Reads the API's JSON; field names match in any case, unknown ones are ignored.
                ///
                /// # Errors
                /// Names the first place whose value has the wrong type.
                pub fn from_json(json: &Json) -> Result<Self, DecodeError> {
                    <$name as Field>::from_json(json, &mut default()).map(Option::unwrap_or_default)
                }

                /// The canonical document; fields that are not set take their type's default.
                #[must_use]
                pub fn resolve(self) -> $name {
                    resolved(Some(self))
                }
            }

            impl $name {
                /// The JSON that the API shows of it.
                #[must_use]
                pub fn to_json(&self) -> Json {
                    Field::to_json(self)
                }

                /// A draft with every field set.
                #[must_use]
                pub fn to_draft(&self) -> $draft {
                    drafted(self).unwrap_or_default()
                }
            }
        };
    };
}
