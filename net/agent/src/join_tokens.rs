//! A server's unused join tokens, kept in a file so that they survive its restart.
//!
//! Limits: at most [`MAX_TOKENS`] tokens wait. Whoever guesses wrong [`MAX_TRIES`] times has spent the token.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fs, io};

use http::StatusCode;
use http_api::ApiError;
use serde::{Deserialize, Serialize};
use trust::redeem::Redemption;
use wire::Role;
use wire::ca::JoinToken;

/// Tokens that wait to be used.
const MAX_TOKENS: usize = 1_024;
/// Proofs that may be wrong.
const MAX_TRIES: u8 = 5;

/// The unused tokens, by ID.
pub(crate) struct JoinTokens {
    file: Option<PathBuf>,
    waiting: BTreeMap<String, Waiting>,
}

#[derive(Clone, Serialize, Deserialize)]
struct Waiting {
    token: String,
    role: Role,
    until: SystemTime,
    tries: u8,
}

impl JoinTokens {
    /// Loads the tokens. They are easy to replace, so a damaged file does not stop the server.
    pub(crate) fn open(file: Option<PathBuf>) -> Self {
        let waiting = file.as_deref().and_then(|path| {
            files::if_present(read(path)).unwrap_or_else(|error| {
                tracing::warn!(%error, "cannot read {}: make new join tokens", path.display());
                None
            })
        });
        Self { file, waiting: waiting.unwrap_or_default() }
    }

    pub(crate) fn add(
        &mut self,
        token: &JoinToken,
        role: Role,
        now: SystemTime,
        valid: Duration,
    ) -> Result<(), ApiError> {
        self.waiting.retain(|_, entry| entry.until > now);
        if self.waiting.len() >= MAX_TOKENS {
            return Err(ApiError::new(StatusCode::TOO_MANY_REQUESTS, "too many join tokens wait to be used"));
        }

        let mut next = self.waiting.clone();
        next.insert(
            token.id.clone(),
            Waiting { token: token.to_string(), role, until: now + valid, tries: 0 },
        );
        self.store(next)
    }

    /// Spends a token. That is on disk before anything is signed, so no crash allows a second use.
    pub(crate) fn redeem(
        &mut self,
        host: &Redemption,
        now: SystemTime,
    ) -> Result<(JoinToken, Role), ApiError> {
        let refused = || ApiError::new(StatusCode::FORBIDDEN, "the join token is unknown, used or expired");
        let entry = self.waiting.get(&host.token).ok_or_else(refused)?.clone();
        let token = entry.token.parse::<JoinToken>().map_err(|_| refused())?;
        let is_right = token.is_proof(&["request", &host.request], &host.proof);
        let (role, has_expired, tries) = (entry.role, entry.until <= now, entry.tries.saturating_add(1));

        let mut next = self.waiting.clone();
        if is_right || has_expired || tries >= MAX_TRIES {
            next.remove(&host.token);
        } else {
            next.insert(host.token.clone(), Waiting { tries, ..entry });
        }
        self.store(next)?;

        if is_right && !has_expired { Ok((token, role)) } else { Err(refused()) }
    }

    fn store(&mut self, next: BTreeMap<String, Waiting>) -> Result<(), ApiError> {
        if let Some(path) = &self.file {
            serde_json::to_vec(&next)
                .map_err(io::Error::from)
                .and_then(|json| files::write_atomic(path, json, 0o600))
                .map_err(|error| {
                    ApiError::internal(format!("the server cannot store its join tokens: {error}"))
                })?;
        }
        self.waiting = next;
        Ok(())
    }
}

fn read(path: &Path) -> io::Result<BTreeMap<String, Waiting>> {
    Ok(serde_json::from_slice(&fs::read(path)?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: SystemTime = SystemTime::UNIX_EPOCH;
    const VALID: Duration = Duration::from_mins(15);

    fn invite(tokens: &mut JoinTokens) -> Redemption {
        let token = JoinToken::new("http://127.0.0.1:4646");
        tokens.add(&token, Role::Client, NOW, VALID).unwrap();
        let proof = token.prove(&["request", ""]);
        Redemption { token: token.id, request: String::new(), proof, address: None }
    }

    #[test]
    fn a_restart_neither_ends_nor_revives_a_token() {
        let dir = tempfile::tempdir().unwrap();
        let restarted = || JoinTokens::open(Some(dir.path().join("tokens")));
        let [used, late, mistyped] = [(); 3].map(|()| invite(&mut restarted()));

        assert_eq!(restarted().redeem(&used, NOW).unwrap().1, Role::Client);
        assert_eq!(restarted().redeem(&used, NOW).unwrap_err().status(), 403);
        assert_eq!(restarted().redeem(&late, NOW + VALID).unwrap_err().status(), 403);

        let wrong = Redemption { token: mistyped.token.clone(), ..used };
        for _ in 0..MAX_TRIES {
            assert_eq!(restarted().redeem(&wrong, NOW).unwrap_err().status(), 403);
        }
        assert_eq!(restarted().redeem(&mistyped, NOW).unwrap_err().status(), 403);
    }

    #[test]
    fn a_token_stays_unused_while_its_use_cannot_be_stored() {
        let dir = tempfile::tempdir().unwrap();
        let mut tokens = JoinTokens::open(Some(dir.path().join("tokens")));
        let host = invite(&mut tokens);

        fs::remove_dir_all(dir.path()).unwrap();
        assert_eq!(tokens.redeem(&host, NOW).unwrap_err().status(), 500);
        fs::create_dir_all(dir.path()).unwrap();
        assert_eq!(tokens.redeem(&host, NOW).unwrap().1, Role::Client);
    }
}
