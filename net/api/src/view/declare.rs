//! The macro that declares views.

use serde::{Deserialize, Deserializer};

/// Declares a struct of which every field may be missing or `null`; names are Pascal case unless renamed.
macro_rules! view {
    ($($(#[$meta:meta])* $name:ident { $($(#[$field_meta:meta])* $field:ident: $kind:ty,)* })*) => {$(
        #[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
        #[serde(rename_all = "PascalCase", default, expecting = "an object")]
        $(#[$meta])*
        pub struct $name {
            $(
                $(#[$field_meta])*
                #[serde(deserialize_with = "crate::view::or_default")]
                pub $field: $kind,
            )*
        }
    )*};
}
pub(crate) use view;

/// Reads `null` as the default value.
pub(crate) fn or_default<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::view::JobStub;

    #[test]
    fn null_and_unknown_keys_change_nothing_and_a_wrong_type_is_an_error() {
        let read = serde_json::from_value::<JobStub>;
        let job = read(json!({"ID": "web", "Id": "other", "Name": null, "New": [1]})).unwrap();
        assert_eq!(job, JobStub { id: "web".to_owned(), ..JobStub::default() });
        assert!(read(json!({"ID": 1})).is_err());
    }
}
