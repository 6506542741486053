//! The user's folders and browser.

/// Whether the names of environment variables ignore case.
pub const VARIABLES_IGNORE_CASE: bool = false;
/// The variables that name the home directory; the first that is set counts.
pub const HOME_VARIABLES: &[&str] = &["HOME"];
/// The same for the directory of settings, which is otherwise `.config` in the home directory.
pub const CONFIG_VARIABLES: &[&str] = &["XDG_CONFIG_HOME"];

/// Returns the program that opens an address, with its first arguments; none without a desktop.
pub fn opener(is_set: impl Fn(&str) -> bool) -> Option<(&'static str, &'static [&'static str])> {
    if cfg!(target_os = "macos") {
        (!is_set("SSH_CONNECTION")).then_some(("open", &[]))
    } else {
        (is_set("DISPLAY") || is_set("WAYLAND_DISPLAY")).then_some(("xdg-open", &[]))
    }
}
