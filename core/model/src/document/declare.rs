//! The declaration macro. The parent module describes its output.

/// Declares a document: the canonical struct, its draft, their JSON and their table of fields.
///
/// A field is `name: Type = "GoName" draft_form canonical_form`, where the draft form is `ptr` (null while
/// unset), `val` (zero while unset), `omit` (left out while unset) or `none` (never in a draft's JSON), and
/// the canonical form is `show`, `omit` (left out while empty) or `none`. A second Go name after the first
/// is the one canonical JSON uses.
///
/// A field that job files can set ends with `=>` and a [`Key`](crate::document::Key), which is an ordinary constant
/// expression such as `key("delay").default("15s")`. Its comment is its sentence in the manual.
#[macro_export]
macro_rules! document {
    ($(#[doc = $doc:literal])* $name:ident / $draft:ident {
        $(
            $(#[doc = $fdoc:literal])*
            $field:ident : $type:ty = $go:literal $(/ $server:literal)? $dform:ident $cform:ident $(=> $key:expr)?
        ),* $(,)?
    }) => {
        $(#[doc = $doc])*
        #[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
        #[serde(default)]
        pub struct $name {
            $(
                $(#[doc = $fdoc])*
                #[serde(rename = $go, skip_serializing_if = "crate::document::expansion::AnyField::is_default")]
                pub $field: $type,
            )*
        }

        #[doc = concat!("A draft of [`", stringify!($name), "`]: what job files and the API accept.")]
        #[derive(Clone, Debug, Default, PartialEq)]
        #[expect(missing_docs, reason = "the canonical struct has the same fields")]
        pub struct $draft {
            $( pub $field: $crate::document::Drafted<$type>, )*
        }

        const _: () = {
            use $crate::document::expansion::*;

            impl Document for $name {
                fn fields() -> &'static [FieldDef] {
                    const FIELDS: &[FieldDef] = &[ $(
                        define::<$type>(stringify!($field), concat!($($fdoc),*), $go, $dform, $cform)
                            $(.shown_as($server))? $(.with_key($key))?,
                    )* ];
                    FIELDS
                }
                fn with_values<R>(&self, read: impl FnOnce(&[&dyn AnyField]) -> R) -> R {
                    read(&[ $( &self.$field, )* ])
                }
            }

            impl Field for $name {
                type Draft = $draft;
                const TYPE: FieldType = FieldType::Document(stringify!($name), Self::fields);

                fn resolve(draft: Option<$draft>) -> Self {
                    let draft = draft.unwrap_or_default();
                    Self { $( $field: Field::resolve(draft.$field), )* }
                }
                fn draft(&self) -> Option<$draft> {
                    Some($draft { $( $field: Field::draft(&self.$field), )* })
                }
                fn to_json(&self) -> Json {
                    self.with_values(|values| canonical_json(Self::fields(), values))
                }
                fn draft_to_json(draft: &$draft) -> Json {
                    let mut writer = DraftWriter::new(Self::fields());
                    $( writer.field::<$type>(&draft.$field); )*
                    writer.end()
                }
                fn zero_json() -> Json {
                    Self::draft_to_json(&$draft::default())
                }
                fn from_json(json: &Json, path: &mut JsonPath) -> Result<Option<$draft>, DecodeError> {
                    read_draft(Self::fields(), json, path, |draft: &mut $draft, name, entry| match name {
                        $( $go => entry.read::<$type>(&mut draft.$field), )*
                        _ => Ok(()),
                    })
                }
                fn add_block(slot: &mut Option<$draft>, _: &str, fill: VisitDraft<'_>) {
                    fill(slot.insert($draft::default()));
                }
                fn for_each_block(draft: &mut $draft, visit: VisitDraft<'_>) {
                    visit(draft);
                }
                fn key_level(&self) -> u8 {
                    self.with_values(|values| highest_level(Self::fields(), values))
                }
            }

            impl AnyDraft for $draft {
                fn for_each_field(&mut self, visit: &mut dyn FnMut(&FieldDef, &mut dyn Slot)) {
                    let slots: &mut [&mut dyn Slot] = &mut [ $( &mut SlotOf::<$type>(&mut self.$field), )* ];
                    for (field, slot) in $name::fields().iter().zip(slots) {
                        visit(field, *slot);
                    }
                }
            }

            impl $draft {
                /// Takes the fields that are not set from another draft.
                #[inline]
                pub fn inherit(&mut self, other: &Self) {
                    $( if self.$field.is_none() { self.$field.clone_from(&other.$field); } )*
                }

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
                    <$name as Field>::from_json(json, &mut JsonPath::default()).map(Option::unwrap_or_default)
                }

                /// The canonical document; fields that are not set take their type's default.
                #[must_use]
                pub fn resolve(self) -> $name {
                    Field::resolve(Some(self))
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
                    Field::draft(self).unwrap_or_default()
                }
            }
        };
    };
}
