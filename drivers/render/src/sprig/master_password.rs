//! The Master Password algorithm (version 3), which derives a site's password from a user's name and secret.

use aws_lc_rs::hmac;
use gotmpl::Value;

use super::Arguments;

const SCOPE: &[u8] = b"com.lyndir.masterpassword";

/// `derivePassword COUNTER TYPE PASSWORD USER SITE`
pub(super) fn derive(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let counter = u32::try_from(of.int(0)?).map_err(|_| of.failed("the counter is out of range"))?;
    let patterns = patterns(&of.text(1)?)
        .ok_or_else(|| of.failed("the types are maximum, long, medium, short, basic and pin"))?;

    let mut key = [0; 64];
    let cost = scrypt::Params::new(15, 8, 2).map_err(|error| of.failed(error))?;
    scrypt::scrypt(&of.bytes(2)?, &scoped(&of.bytes(3)?), &cost, &mut key)
        .map_err(|error| of.failed(error))?;

    let mut site = scoped(&of.bytes(4)?);
    site.extend(counter.to_be_bytes());
    let seed = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), &site);
    let seed = seed.as_ref();

    let classes = pick(&patterns, seed[0]).chars();
    of.answer(classes.zip(&seed[1..]).map(|(class, byte)| char::from(pick(alphabet(class), *byte))).collect())
}

fn scoped(name: &[u8]) -> Vec<u8> {
    [SCOPE, &(name.len() as u32).to_be_bytes(), name].concat()
}

fn pick<T: Copy>(choices: &[T], byte: u8) -> T {
    choices[usize::from(byte) % choices.len()]
}

fn patterns(password_type: &str) -> Option<Vec<&'static str>> {
    let patterns = match password_type {
        "maximum" => "anoxxxxxxxxxxxxxxxxx axxxxxxxxxxxxxxxxxno",
        "long" => {
            "CvcvnoCvcvCvcv CvcvCvcvnoCvcv CvcvCvcvCvcvno CvccnoCvcvCvcv CvccCvcvnoCvcv CvccCvcvCvcvno \
             CvcvnoCvccCvcv CvcvCvccnoCvcv CvcvCvccCvcvno CvcvnoCvcvCvcc CvcvCvcvnoCvcc CvcvCvcvCvccno \
             CvccnoCvccCvcv CvccCvccnoCvcv CvccCvccCvcvno CvcvnoCvccCvcc CvcvCvccnoCvcc CvcvCvccCvccno \
             CvccnoCvcvCvcc CvccCvcvnoCvcc CvccCvcvCvccno"
        }
        "medium" => "CvcnoCvc CvcCvcno",
        "short" => "Cvcn",
        "basic" => "aaanaaan aannaaan aaannaaa",
        "pin" => "nnnn",
        _ => return None,
    };
    Some(patterns.split(' ').collect())
}

const fn alphabet(class: char) -> &'static [u8] {
    match class {
        'C' => b"BCDFGHJKLMNPQRSTVWXYZ",
        'c' => b"bcdfghjklmnpqrstvwxyz",
        'v' => b"aeiou",
        'a' => b"AEIOUaeiouBCDFGHJKLMNPQRSTVWXYZbcdfghjklmnpqrstvwxyz",
        'n' => b"0123456789",
        'o' => b"@&%?,=[]_:-+*$#!'^~;()/.",
        _ => b"AEIOUaeiouBCDFGHJKLMNPQRSTVWXYZbcdfghjklmnpqrstvwxyz0123456789!@#$%^&*()",
    }
}
