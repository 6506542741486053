//! Random numbers and strings, from a cryptographic generator.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use gotmpl::Value;

use super::{Arguments, Function};

pub(super) const FUNCTIONS: &[(&str, Function)] = &[("randInt", integer), ("shuffle", shuffle)];

pub(super) const COMMAND_FUNCTIONS: &[(&str, Function)] = &[
    ("randAlpha", |of| string(of, char::is_ascii_alphabetic)),
    ("randAlphaNum", |of| string(of, char::is_ascii_alphanumeric)),
    ("randAscii", |of| string(of, char::is_ascii)),
    ("randNumeric", |of| string(of, char::is_ascii_digit)),
    ("randBytes", |of| {
        let mut bytes = vec![0; length(of)?];
        aws_lc_rs::rand::fill(&mut bytes).map_err(|error| of.failed(error))?;
        of.answer(STANDARD.encode(bytes))
    }),
    ("uuidv4", |of| of.answer(uuid::Uuid::new_v4().to_string())),
];

pub(super) fn random_bytes(of: &Arguments<'_>) -> gotmpl::Result<[u8; 16]> {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|error| of.failed(error))?;
    Ok(bytes)
}

/// Drawing 128 bits makes the bias of the remainder negligible.
fn below(of: &Arguments<'_>, bound: u64) -> gotmpl::Result<u64> {
    Ok((u128::from_ne_bytes(random_bytes(of)?) % u128::from(bound)) as u64)
}

fn integer(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let (min, max) = (of.int(0)?, of.int(1)?);
    if min >= max {
        return Err(of.failed("the minimum must be below the maximum"));
    }
    Ok(Value::Int(min.wrapping_add_unsigned(below(of, max.abs_diff(min))?)))
}

fn shuffle(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let mut letters: Vec<char> = of.text(0)?.chars().collect();
    for last in (1..letters.len()).rev() {
        letters.swap(last, below(of, last as u64 + 1)? as usize);
    }
    of.answer(letters.into_iter().collect())
}

fn string(of: &Arguments<'_>, is_allowed: fn(&char) -> bool) -> gotmpl::Result<Value> {
    let alphabet: Vec<char> = (' '..='~').filter(is_allowed).collect();
    let letters = (0..length(of)?).map(|_| Ok(alphabet[below(of, alphabet.len() as u64)? as usize]));
    of.answer(letters.collect::<gotmpl::Result<_>>()?)
}

fn length(of: &Arguments<'_>) -> gotmpl::Result<usize> {
    let length = usize::try_from(of.int(0)?).unwrap_or(0);
    of.check_length(length)?;
    Ok(length)
}
