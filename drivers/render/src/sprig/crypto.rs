//! Checksums, password hashes and AES.

use aws_lc_rs::cipher::{
    AES_256, DecryptionContext, EncryptionContext, PaddedBlockDecryptingKey, PaddedBlockEncryptingKey,
    UnboundCipherKey,
};
use aws_lc_rs::digest::{Algorithm, SHA1_FOR_LEGACY_USE_ONLY, SHA256, SHA512, digest};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use gotmpl::Value;

use super::random::random_bytes;
use super::{Arguments, Function, master_password};

const BCRYPT_COST: u32 = 10;
/// Bytes of a password that bcrypt looks at.
const BCRYPT_MAX_PASSWORD: usize = 72;

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("sha1sum", |of| checksum(of, &SHA1_FOR_LEGACY_USE_ONLY)),
    ("sha256sum", |of| checksum(of, &SHA256)),
    ("sha512sum", |of| checksum(of, &SHA512)),
    ("adler32sum", |of| of.answer(adler2::adler32_slice(&of.bytes(0)?).to_string())),
    ("bcrypt", |of| of.answer(hash_password(of, &of.bytes(0)?)?)),
    ("htpasswd", |of| {
        let user = of.text(0)?;
        if user.contains(':') {
            return Err(of.failed("the user name contains a colon"));
        }
        of.answer(format!("{user}:{}", hash_password(of, &of.bytes(1)?)?))
    }),
    ("derivePassword", master_password::derive),
    ("encryptAES", encrypt),
    ("decryptAES", decrypt),
];

fn checksum(of: &Arguments<'_>, algorithm: &'static Algorithm) -> gotmpl::Result<Value> {
    of.answer(hex::encode(digest(algorithm, &of.bytes(0)?)))
}

fn hash_password(of: &Arguments<'_>, password: &[u8]) -> gotmpl::Result<String> {
    if password.len() > BCRYPT_MAX_PASSWORD {
        return Err(of.failed(format!("the password has more than {BCRYPT_MAX_PASSWORD} bytes")));
    }

    let hash = bcrypt::hash_with_salt(password, BCRYPT_COST, random_bytes(of)?);
    Ok(hash.map_err(|error| of.failed(error))?.format_for_version(bcrypt::Version::TwoA))
}

/// Sprig derives no key: it pads or cuts the password.
fn aes_key(of: &Arguments<'_>) -> gotmpl::Result<UnboundCipherKey> {
    let mut key = of.bytes(0)?;
    key.resize(32, 0);
    UnboundCipherKey::new(&AES_256, &key).map_err(|error| of.failed(error))
}

fn encrypt(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let mut data = of.bytes(1)?;
    if data.is_empty() {
        return of.answer(String::new());
    }

    let iv = random_bytes(of)?;
    PaddedBlockEncryptingKey::cbc_pkcs7(aes_key(of)?)
        .and_then(|key| key.less_safe_encrypt(&mut data, EncryptionContext::Iv128(iv.into())))
        .map_err(|error| of.failed(error))?;
    of.answer(STANDARD.encode([iv.as_slice(), &data].concat()))
}

fn decrypt(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let mut message =
        STANDARD.decode(of.text(1)?.replace(['\r', '\n'], "")).map_err(|error| of.failed(error))?;
    if message.is_empty() {
        return of.answer(String::new());
    }

    let undecryptable = || of.failed("the password is wrong or the message is damaged");
    let (iv, data) = message.split_first_chunk_mut::<16>().ok_or_else(undecryptable)?;
    let key = PaddedBlockDecryptingKey::cbc_pkcs7(aes_key(of)?).map_err(|error| of.failed(error))?;
    let plain = key.decrypt(data, DecryptionContext::Iv128((*iv).into())).map_err(|_| undecryptable())?;
    of.answer(crate::from_bytes(plain))
}
