//! Files of allocations.

use super::view;

view! {
    /// A file or directory.
    FileInfo {
        /// Mode, such as `-rw-r--r--`.
        file_mode: String,
        /// Whether it is a directory.
        is_dir: bool,
        /// Time of the last change, RFC 3339.
        mod_time: String,
        /// Name.
        name: String,
        /// Bytes.
        size: u64,
        /// Media type, when it was asked for.
        #[serde(skip_serializing_if = "String::is_empty")]
        content_type: String,
    }
}
