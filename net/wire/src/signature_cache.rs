//! A cache of the signatures on certificates that were found to be good.
//!
//! Purpose: the authority's signature is a fifth of the public-key work in a handshake, and it is the same each time that a client
//! comes back, and for all clients that share a certificate. Only that arithmetic is saved: dates, names and the trusted authorities
//! are checked in every handshake, and so is the peer's proof that it has its key.
//! Limits: [`CAPACITY`] signatures for each algorithm in use, 4 MB; a full cache starts anew.

use std::collections::HashSet;
use std::sync::LazyLock;

use parking_lot::Mutex;
use rustls_pki_types::{AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm as Algorithm};
use sha2::{Digest, Sha256};

/// More than the clients of one server.
const CAPACITY: usize = 100_000;

static CACHED: LazyLock<Vec<Cached>> = LazyLock::new(|| {
    let plain = rustls::crypto::aws_lc_rs::default_provider().signature_verification_algorithms.all;
    plain.iter().map(|algorithm| Cached::new(*algorithm)).collect()
});

/// The provider's algorithms for certificates, each with a cache.
pub(crate) static ALGORITHMS: LazyLock<Vec<&'static dyn Algorithm>> =
    LazyLock::new(|| CACHED.iter().map(|cached| -> &dyn Algorithm { cached }).collect());

#[derive(Debug)]
struct Cached {
    algorithm: &'static dyn Algorithm,
    /// Digests of key, message and signature.
    good: Mutex<HashSet<[u8; 32]>>,
}

impl Cached {
    fn new(algorithm: &'static dyn Algorithm) -> Self {
        Self { algorithm, good: Mutex::default() }
    }
}

impl Algorithm for Cached {
    fn verify_signature(&self, key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        let digest = digest([key, message, signature]);
        if self.good.lock().contains(&digest) {
            return Ok(());
        }
        self.algorithm.verify_signature(key, message, signature)?;
        let mut good = self.good.lock();
        if good.len() >= CAPACITY {
            good.clear();
        }
        good.insert(digest);
        Ok(())
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.signature_alg_id()
    }
}

/// Hashes each part with its length, so that no byte can move from one to the next.
fn digest(parts: [&[u8]; 3]) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update(part.len().to_le_bytes());
        hash.update(part);
    }
    hash.finalize().into()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use rustls_pki_types::alg_id;

    use super::*;

    /// Accepts one signature, and counts its calls.
    #[derive(Debug)]
    struct Counting(AtomicUsize);

    impl Algorithm for Counting {
        fn verify_signature(
            &self,
            key: &[u8],
            message: &[u8],
            signature: &[u8],
        ) -> Result<(), InvalidSignature> {
            self.0.fetch_add(1, Ordering::Relaxed);
            let is_good = (key, message, signature) == (b"key", b"text", b"sign");
            is_good.then_some(()).ok_or(InvalidSignature)
        }

        fn public_key_alg_id(&self) -> AlgorithmIdentifier {
            alg_id::ECDSA_P256
        }

        fn signature_alg_id(&self) -> AlgorithmIdentifier {
            alg_id::ECDSA_SHA256
        }
    }

    #[test]
    fn a_good_signature_is_verified_once_and_vouches_for_no_other() {
        static PLAIN: Counting = Counting(AtomicUsize::new(0));
        let cached = Cached::new(&PLAIN);
        let is_good = |parts: [&str; 3]| {
            let [key, message, signature] = parts.map(str::as_bytes);
            cached.verify_signature(key, message, signature).is_ok()
        };
        assert!(is_good(["key", "text", "sign"]) && is_good(["key", "text", "sign"]));
        assert_eq!(PLAIN.0.load(Ordering::Relaxed), 1);
        for bad in [
            ["yek", "text", "sign"],
            ["key", "txet", "sign"],
            ["key", "text", "ngis"],
            ["keyt", "ext", "sign"],
        ] {
            assert!(!is_good(bad) && !is_good(bad), "{bad:?}");
        }
    }
}
