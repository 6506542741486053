//! The `ui` block.

use std::collections::BTreeMap;

use super::ConfigError;
use super::section::Section;

/// The web interface, and what others that are put in front of the API read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UiSection {
    /// Whether the agent has a web interface.
    pub enabled: bool,
    /// Whether the command line says where such an interface shows a thing.
    pub show_cli_hints: bool,
    /// Text, background colour and text colour of a label.
    pub label: [String; 3],
    /// Address of Consul's web interface.
    pub consul_url: String,
    /// Address of Vault's web interface.
    pub vault_url: String,
    /// Sources for directives of the content security policy, by their names in the API.
    pub content_security_policy: BTreeMap<&'static str, Vec<String>>,
}

impl Default for UiSection {
    fn default() -> Self {
        Self {
            enabled: true,
            show_cli_hints: true,
            label: Default::default(),
            consul_url: String::new(),
            vault_url: String::new(),
            content_security_policy: BTreeMap::new(),
        }
    }
}

pub(crate) fn read(block: &mut Section<'_>, ui: &mut UiSection) -> Result<(), ConfigError> {
    block.choice("enabled", &mut ui.enabled)?;
    block.choice("show_cli_hints", &mut ui.show_cli_hints)?;
    block.block("label", |block| {
        let [text, background, colour] = &mut ui.label;
        block.text("text", text)?;
        block.text("background_color", background)?;
        block.text("text_color", colour)
    })?;
    block.block("content_security_policy", |block| content_security_policy(block, ui))?;
    block.block("consul", |block| block.text("ui_url", &mut ui.consul_url))?;
    block.block("vault", |block| block.text("ui_url", &mut ui.vault_url))
}

fn content_security_policy(block: &mut Section<'_>, ui: &mut UiSection) -> Result<(), ConfigError> {
    const WANTED: &str = "a list of sources in printable ASCII, without commas or semicolons";
    let is_source =
        |text: &str| text.bytes().all(|byte| matches!(byte, b' '..=b'~') && !b",;".contains(&byte));
    for (key, name) in [
        ("connect_src", "ConnectSrc"),
        ("default_src", "DefaultSrc"),
        ("form_action", "FormAction"),
        ("frame_ancestors", "FrameAncestors"),
        ("img_src", "ImgSrc"),
        ("script_src", "ScriptSrc"),
        ("style_src", "StyleSrc"),
    ] {
        if let Some(sources) = block.valid_texts(key, WANTED, is_source)? {
            ui.content_security_policy.insert(name, sources);
        }
    }
    Ok(())
}
