//! The forms in which templates name variables and services: `path@namespace`, `tag.name?ns=namespace`.
//!
//! Limits: a region may be named after them, and must be the task's own.

use gotmpl::TemplateError;

use crate::need::NamespacedName;
use crate::sprig::Arguments;

/// Reads `path@namespace.region`; the path may be the beginning of one.
pub(super) fn variable(of: &Arguments<'_>, text: &str) -> Result<NamespacedName, TemplateError> {
    let text = text.trim();
    let (path, rest) = text.split_once('@').unwrap_or((text, ""));
    let (namespace, region) = rest.split_once('.').unwrap_or((rest, ""));
    check_region(of, region)?;
    Ok(NamespacedName { namespace: namespace.to_owned(), name: path.trim_start_matches('/').to_owned() })
}

/// Reads `tag.name?ns=namespace@region` into the service and the tag; both may be empty.
pub(super) fn service(of: &Arguments<'_>, text: &str) -> Result<(NamespacedName, String), TemplateError> {
    let (text, region) = text.split_once('@').unwrap_or((text, ""));
    check_region(of, region)?;
    let (name, query) = text.split_once('?').unwrap_or((text, "ns="));
    let namespace = query.strip_prefix("ns=").filter(|namespace| !namespace.contains(['&', '*']));
    let namespace = namespace.ok_or_else(|| {
        of.failed(format!(
            "\"?{query}\" is not understood: \"?ns=\" and the name of one namespace may follow a service"
        ))
    })?;
    let (tag, name) = name.rsplit_once('.').unwrap_or(("", name));
    Ok((NamespacedName { namespace: namespace.to_owned(), name: name.to_owned() }, tag.to_owned()))
}

fn check_region(of: &Arguments<'_>, region: &str) -> Result<(), TemplateError> {
    let own = of.world.env.get("NOMAD_REGION").map_or("", String::as_str);
    if region.is_empty() || region == own {
        return Ok(());
    }
    Err(of.failed(format!("region {region:?} cannot be asked, only the task's own, {own:?}")))
}
