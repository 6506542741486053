//! The user's folders and browser.

/// Whether the names of environment variables ignore case.
pub const VARIABLES_IGNORE_CASE: bool = true;
/// The variables that name the home directory; the first that is set counts. Git Bash sets `HOME`.
pub const HOME_VARIABLES: &[&str] = &["HOME", "USERPROFILE"];
/// The same for the directory of settings.
pub const CONFIG_VARIABLES: &[&str] = &["XDG_CONFIG_HOME", "APPDATA"];

/// Returns the program that opens an address, with its first arguments; none without a desktop.
pub fn opener(is_set: impl Fn(&str) -> bool) -> Option<(&'static str, &'static [&'static str])> {
    // `start` would pass it through the shell, where `&` begins another command.
    (!is_set("SSH_CONNECTION")).then_some(("rundll32", &["url.dll,FileProtocolHandler"]))
}
