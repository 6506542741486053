//! `client { artifact { … } template { … } }`: how files of tasks are fetched and rendered.
//!
//! Limits: keys of getters that do not exist here are in the table of `ignored_keys.rs`.

use std::time::Duration;

use client::{ArtifactSettings, TemplateSettings};
use integrations::RetryPolicy;
use primitives::Nanos;

use super::ConfigError;
use super::section::{COUNT, Section};

/// The duration that stands for "no limit" in settings where 0 means that.
const FOREVER: Duration = Duration::from_hours(24 * 365);

pub(crate) fn artifact(block: &mut Section<'_>, artifact: &mut ArtifactSettings) -> Result<(), ConfigError> {
    let limits = &mut artifact.limits;
    duration(block, "http_read_timeout", &mut limits.http_timeout)?;
    duration(block, "git_timeout", &mut limits.git_timeout)?;
    duration(block, "s3_timeout", &mut limits.s3_timeout)?;
    size(block, "http_max_size", &mut limits.download_bytes)?;
    size(block, "decompression_size_limit", &mut limits.unpacked_bytes)?;
    block.number("decompression_file_count_limit", COUNT, &mut limits.unpacked_files)?;
    block.choice("disable_filesystem_isolation", &mut artifact.unconfined)?;
    if let Some(paths) = block.texts("filesystem_isolation_extra_paths")? {
        artifact.extra_paths = paths.iter().map(|path| extra_path(path)).collect::<Result<_, _>>()?;
    }
    let mut variables = String::new();
    block.text("set_environment_variables", &mut variables)?;
    let names = variables.split(',').map(str::trim).filter(|name| !name.is_empty());
    artifact.environment.extend(names.map(str::to_owned));
    Ok(())
}

/// A path, perhaps with `d:` or `f:` and its rights around it: it can only be read.
fn extra_path(text: &str) -> Result<std::path::PathBuf, ConfigError> {
    let path = match text.split(':').collect::<Vec<_>>().as_slice() {
        [path] => Some(*path),
        ["d" | "f", "r" | "rx", path] => Some(*path),
        _ => None,
    };
    path.filter(|path| path.starts_with('/')).map(Into::into).ok_or_else(|| {
        ConfigError::Invalid(format!(
            "client.artifact.filesystem_isolation_extra_paths: {text:?} is neither an absolute path nor f:r:/path"
        ))
    })
}

pub(crate) fn template(block: &mut Section<'_>, template: &mut TemplateSettings) -> Result<(), ConfigError> {
    for key in ["function_denylist", "function_blacklist"] {
        if let Some(denied) = block.texts(key)? {
            template.denied_functions = denied;
        }
    }
    block.flag("disable_file_sandbox", &mut template.open_files)?;
    block.block("wait", |block| range(block, &mut template.wait))?;
    block.block("wait_bounds", |block| {
        let mut bounds = template.wait_bounds.unwrap_or((Duration::ZERO, FOREVER));
        range(block, &mut bounds)?;
        template.wait_bounds = Some(bounds);
        Ok(())
    })?;
    block.choice("use_client_consul_token", &mut template.use_client_consul_token)?;
    span(block, "max_stale", &mut template.max_stale)?;
    for (key, into) in [
        ("block_query_wait", &mut template.block_query_wait),
        ("vault_default_lease_duration", &mut template.default_lease),
    ] {
        let mut given = Duration::ZERO;
        span(block, key, &mut given)?;
        if !given.is_zero() {
            *into = given.max(Duration::from_secs(1));
        }
    }
    block.block("consul_retry", |block| retry(block, &mut template.consul_retry))?;
    block.block("vault_retry", |block| retry(block, &mut template.vault_retry))
}

fn retry(block: &mut Section<'_>, policy: &mut RetryPolicy) -> Result<(), ConfigError> {
    block.number("attempts", COUNT, &mut policy.attempts)?;
    span(block, "backoff", &mut policy.backoff)?;
    span(block, "max_backoff", &mut policy.max_backoff)
}

/// A duration that may be 0.
fn span(block: &mut Section<'_>, key: &'static str, into: &mut Duration) -> Result<(), ConfigError> {
    let mut given = Nanos::from(*into);
    block.duration(key, &mut given)?;
    *into = given.to_duration();
    Ok(())
}

fn range(block: &mut Section<'_>, range: &mut (Duration, Duration)) -> Result<(), ConfigError> {
    span(block, "min", &mut range.0)?;
    span(block, "max", &mut range.1)?;
    if range.0 > range.1 {
        return Err(ConfigError::Invalid("client.template: a wait has a min above its max".to_owned()));
    }
    Ok(())
}

fn duration(block: &mut Section<'_>, key: &'static str, into: &mut Duration) -> Result<(), ConfigError> {
    let mut given = Nanos::from(*into);
    block.duration(key, &mut given)?;
    *into = if given == Nanos::ZERO { FOREVER } else { given.to_duration() };
    Ok(())
}

/// A size such as `100GB`, `1 GiB` or a number of bytes.
fn size(block: &mut Section<'_>, key: &'static str, into: &mut u64) -> Result<(), ConfigError> {
    let mut text = String::new();
    block.text(key, &mut text)?;
    if text.is_empty() {
        return Ok(());
    }
    let bad =
        || ConfigError::Invalid(format!("client.artifact.{key}: {text:?} is not a size such as \"100GB\""));
    *into = parse_size(&text).ok_or_else(bad)?;
    Ok(())
}

/// Reads a size such as `1M`, `100KB` or `500`; units are powers of 1000, those with an `i` of 1024.
pub(crate) fn parse_size(text: &str) -> Option<u64> {
    let text = text.trim();
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let number: u64 = text[..digits].parse().ok()?;
    let scale: u64 = match text[digits..].trim().to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "k" | "kb" => 1_000,
        "m" | "mb" => 1_000_000,
        "g" | "gb" => 1_000_000_000,
        "t" | "tb" => 1_000_000_000_000,
        "ki" | "kib" => 1 << 10,
        "mi" | "mib" => 1 << 20,
        "gi" | "gib" => 1 << 30,
        "ti" | "tib" => 1 << 40,
        _ => return None,
    };
    number.checked_mul(scale)
}

#[cfg(test)]
mod tests {
    use super::parse_size;

    #[test]
    fn sizes_are_read_with_their_units() {
        for (text, bytes) in [
            ("100GB", Some(100_000_000_000)),
            ("1 GiB", Some(1 << 30)),
            ("5", Some(5)),
            ("GB", None),
            ("5x", None),
            ("99999999999999999999", None),
            ("99999999999TB", None),
        ] {
            assert_eq!(parse_size(text), bytes, "{text}");
        }
    }
}
