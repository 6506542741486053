//! Checking a `config` block against a plugin's schema, and encoding it as MessagePack.

mod body;
mod convert;
#[cfg(test)]
mod tests;

pub(crate) use body::encode;
