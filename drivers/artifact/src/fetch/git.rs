//! Clones with the `git` program, which speaks only HTTP, SSH and its own protocol here.

use std::fs;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::process::{Command, Stdio};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rustls::pki_types::CertificateDer;

use crate::error::FetchError;
use crate::source::Source;

/// Characters of what `git` complains about that are passed on.
const MAX_COMPLAINT: usize = 500;
const KEY: &str = "ssh-key";
const CA_BUNDLE: &str = "ca-bundle.pem";
/// Bytes that make a line of 64 characters in PEM.
const PEM_LINE: usize = 48;

/// Clones a repository, at the commit, branch or tag `ref`, with its submodules.
pub(super) fn clone(source: &Source, to: &Path) -> Result<(), FetchError> {
    let mut address = source.address.clone();
    let reference = address.take("ref").unwrap_or_default();
    let depth = address.take("depth").unwrap_or_default();
    let key = address.take("sshkey").filter(|key| !key.is_empty());
    let bad =
        |what: &str, value: &str| FetchError::Unusable(format!("{what} {value:?} of a git source is bad"));
    if reference.starts_with('-') {
        return Err(bad("ref", &reference));
    }
    if !depth.is_empty() && !depth.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(bad("depth", &depth));
    }
    if let Some(key) = &key {
        write_key(key)?;
    }
    let depth = (!matches!(depth.as_str(), "" | "0")).then(|| format!("--depth={depth}"));
    let dir = to.to_string_lossy();
    let address = address.to_string();
    let mut clone = vec!["clone", "--quiet"];
    clone.extend(depth.as_deref());
    // A clone lacks refs such as `refs/pull/1/head`; those below `refs/remotes` exist only in the clone.
    let needs_fetch = reference.starts_with("refs/") && !reference.starts_with("refs/remotes/");
    // A shallow clone holds one branch or tag only.
    if depth.is_some() && !reference.is_empty() && !needs_fetch {
        clone.extend(["--branch", &reference]);
    }
    clone.extend(["--", &address, &dir]);
    run(&clone, key.is_some())?;
    if needs_fetch {
        let mut fetch = vec!["-C", &dir, "fetch", "--quiet"];
        fetch.extend(depth.as_deref());
        fetch.extend(["origin", &reference]);
        run(&fetch, key.is_some())?;
        run(&["-C", &dir, "checkout", "--quiet", "FETCH_HEAD", "--"], false)?;
    } else if depth.is_none() && !reference.is_empty() {
        run(&["-C", &dir, "checkout", "--quiet", &reference, "--"], false)?;
    }
    if to.join(".gitmodules").is_file() {
        let mut update = vec!["-C", &dir, "submodule", "--quiet", "update", "--init", "--recursive"];
        update.extend(depth.as_deref());
        run(&update, key.is_some())?;
    }
    Ok(())
}

/// Makes later clones trust these CAs. `git` itself ignores `SSL_CERT_FILE`, and could not read that file here.
pub(super) fn write_ca_bundle(cas: &[CertificateDer<'_>]) -> Result<(), FetchError> {
    let mut pem = String::new();
    for der in cas {
        pem.push_str("-----BEGIN CERTIFICATE-----\n");
        pem.extend(der.chunks(PEM_LINE).map(|line| STANDARD.encode(line) + "\n"));
        pem.push_str("-----END CERTIFICATE-----\n");
    }
    fs::write(CA_BUNDLE, pem).map_err(FetchError::io("cannot write the CA certificates"))
}

fn write_key(key: &str) -> Result<(), FetchError> {
    let key = STANDARD.decode(key).map_err(|_| FetchError::Unusable("sshkey is not base64".to_owned()))?;
    let file = fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(KEY);
    file.and_then(|mut file| file.write_all(&key)).map_err(FetchError::io("cannot write the key"))
}

fn run(args: &[&str], with_key: bool) -> Result<(), FetchError> {
    let here = std::env::current_dir().map_err(FetchError::io("cannot tell the working directory"))?;
    let mut command = Command::new("git");
    command.args(args).env("HOME", &here).env("TMPDIR", &here);
    command.env("GIT_TERMINAL_PROMPT", "0").env("GIT_ALLOW_PROTOCOL", "http:https:ssh:git");
    if Path::new(CA_BUNDLE).exists() && std::env::var_os("GIT_SSL_CAINFO").is_none() {
        command.env("GIT_SSL_CAINFO", here.join(CA_BUNDLE));
    }
    // Git reads this one in lower case only.
    if let Some(proxy) = std::env::var_os("HTTP_PROXY").filter(|_| std::env::var_os("http_proxy").is_none()) {
        command.env("http_proxy", proxy);
    }
    let key = if with_key {
        format!(" -i {} -o IdentitiesOnly=yes", here.join(KEY).display())
    } else {
        String::new()
    };
    command.env("GIT_SSH_COMMAND", format!("ssh -o BatchMode=yes{key}"));
    let output = command.stdin(Stdio::null()).output();
    let output = output.map_err(|error| FetchError::Unusable(format!("cannot run git: {error}")))?;
    if output.status.success() {
        return Ok(());
    }
    let complaint: String =
        String::from_utf8_lossy(&output.stderr).trim().chars().take(MAX_COMPLAINT).collect();
    Err(FetchError::Unavailable(format!("git failed: {complaint}")))
}
