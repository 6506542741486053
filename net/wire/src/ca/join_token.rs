//! One-time tokens by which a new host gets its first certificate.
//!
//! Purpose: the host has no certificate yet, so both sides prove that they know the token's secret: the host when it sends its
//! signing request, the server when it sends certificate and CA back. The secret itself never travels, so the exchange may
//! go over plain HTTP.
//! Limits: this is the arithmetic only; who made which token, and that it is used once, is remembered by the server.

use std::fmt;
use std::str::FromStr;

use aws_lc_rs::{hmac, rand};

/// Bytes of a secret.
const SECRET: usize = 24;

/// A token: which one it is, its secret, and the server that made it.
#[derive(Clone, PartialEq, Eq)]
pub struct JoinToken {
    /// Tells the server which token is meant.
    pub id: String,
    /// The address, with the scheme, at which the issuing server redeems it.
    pub address: String,
    secret: [u8; SECRET],
}

/// An error from parsing a join token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a join token looks like ID.SECRET@ADDRESS, as 'nomadctl tls token' prints it")]
pub struct JoinTokenError;

impl JoinToken {
    /// Draws a new token of the server at `address`.
    #[must_use]
    pub fn new(address: &str) -> JoinToken {
        let (mut id, mut secret) = ([0; 6], [0; SECRET]);
        for bytes in [&mut id[..], &mut secret[..]] {
            rand::fill(bytes).expect("the system has random numbers");
        }
        JoinToken { id: hex(&id), address: address.to_owned(), secret }
    }

    /// Proves that whoever says `parts` knows the secret.
    #[must_use]
    pub fn prove(&self, parts: &[&str]) -> String {
        hex(hmac::sign(&self.key(), &joined(parts)).as_ref())
    }

    /// Tells whether a proof of `parts` is right.
    #[must_use]
    pub fn is_proof(&self, parts: &[&str], proof: &str) -> bool {
        unhex(proof).is_some_and(|proof| hmac::verify(&self.key(), &joined(parts), &proof).is_ok())
    }

    fn key(&self) -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, &self.secret)
    }
}

/// Each part with its length before it, so that no two lists become the same bytes.
fn joined(parts: &[&str]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for part in parts {
        bytes.extend_from_slice(&(part.len() as u64).to_be_bytes());
        bytes.extend_from_slice(part.as_bytes());
    }
    bytes
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn unhex(text: &str) -> Option<Vec<u8>> {
    let digits = text.as_bytes();
    if !digits.len().is_multiple_of(2) || digits.len() > 128 {
        return None;
    }
    let value = |digit: u8| char::from(digit).to_digit(16).and_then(|value| u8::try_from(value).ok());
    digits.chunks(2).map(|pair| Some(value(pair[0])? << 4 | value(pair[1])?)).collect()
}

/// Shows the whole token: whoever reads it can use it.
impl fmt::Display for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}@{}", self.id, hex(&self.secret), self.address)
    }
}

impl fmt::Debug for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JoinToken").field("id", &self.id).finish_non_exhaustive()
    }
}

impl FromStr for JoinToken {
    type Err = JoinTokenError;

    fn from_str(text: &str) -> Result<JoinToken, JoinTokenError> {
        let (token, address) = text.trim().split_once('@').ok_or(JoinTokenError)?;
        let (id, secret) = token.split_once('.').ok_or(JoinTokenError)?;
        let secret = unhex(secret).and_then(|secret| secret.try_into().ok()).ok_or(JoinTokenError)?;
        if id.is_empty() || !address.contains("://") {
            return Err(JoinTokenError);
        }
        Ok(JoinToken { id: id.to_owned(), address: address.to_owned(), secret })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_survives_as_text_and_proves_what_was_said() {
        let token = JoinToken::new("http://10.0.0.1:4646");
        let read: JoinToken = token.to_string().parse().unwrap();
        assert_eq!(read, token);
        let proof = token.prove(&["request", "one"]);
        assert!(read.is_proof(&["request", "one"], &proof));
        for other in [&["request", "two"][..], &["requestone"], &["requ", "estone"]] {
            assert!(!read.is_proof(other, &proof), "{other:?}");
        }
        assert!(!JoinToken::new("http://10.0.0.1:4646").is_proof(&["request", "one"], &proof));
        assert!(!format!("{token:?}").contains(&hex(&token.secret)));
    }

    #[test]
    fn other_texts_are_no_tokens() {
        for text in ["", "a", "a.b", "a.b@http://x", "a.00@http://x", "abc@def"] {
            assert_eq!(text.parse::<JoinToken>(), Err(JoinTokenError), "{text:?}");
        }
    }
}
