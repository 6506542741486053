//! Requests to S3, signed as Amazon's "Signature Version 4" says. Only `GET`, without a body.

use std::collections::BTreeMap;

use hmac::{Hmac, KeyInit, Mac};
use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use sha2::{Digest, Sha256};

use crate::source::Address;

const VALUE: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const PATH: &AsciiSet = &VALUE.remove(b'/');
/// SHA-256 of nothing.
const NO_BODY: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

/// The credentials that sign a request.
#[derive(Clone, Debug, Default)]
pub(super) struct Credentials {
    pub(super) key_id: String,
    pub(super) secret: String,
    /// The session token of temporary credentials; empty otherwise.
    pub(super) session: String,
    pub(super) region: String,
}

/// Returns the headers that sign a request; none without credentials.
pub(super) fn headers(
    address: &Address,
    credentials: &Credentials,
    now: Timestamp,
) -> BTreeMap<String, String> {
    if credentials.key_id.is_empty() {
        return BTreeMap::new();
    }
    let time = now.strftime("%Y%m%dT%H%M%SZ").to_string();
    let scope = format!("{}/{}/s3/aws4_request", &time[..8], credentials.region);
    let mut headers = BTreeMap::from([
        ("host".to_owned(), address.host().to_owned()),
        ("x-amz-content-sha256".to_owned(), NO_BODY.to_owned()),
        ("x-amz-date".to_owned(), time.clone()),
    ]);
    if !credentials.session.is_empty() {
        headers.insert("x-amz-security-token".to_owned(), credentials.session.clone());
    }
    let signed = headers.keys().map(String::as_str).collect::<Vec<_>>().join(";");
    let lines: String = headers.iter().map(|(name, value)| format!("{name}:{value}\n")).collect();
    let path = utf8_percent_encode(&address.decoded_path(), PATH).to_string();
    let request = format!("GET\n{path}\n{}\n{lines}\n{signed}\n{NO_BODY}", query(address));
    let to_sign = format!("AWS4-HMAC-SHA256\n{time}\n{scope}\n{}", hex::encode(Sha256::digest(request)));
    let key = [&time[..8], &credentials.region, "s3", "aws4_request"]
        .iter()
        .fold(format!("AWS4{}", credentials.secret).into_bytes(), |key, part| mac(&key, part.as_bytes()));
    let signature = hex::encode(mac(&key, to_sign.as_bytes()));
    let authorization = format!(
        "AWS4-HMAC-SHA256 Credential={}/{scope}, SignedHeaders={signed}, Signature={signature}",
        credentials.key_id
    );
    headers.insert("authorization".to_owned(), authorization);
    // The client writes this one itself.
    headers.remove("host");
    headers
}

fn query(address: &Address) -> String {
    let encode = |text: &str| utf8_percent_encode(text, VALUE).to_string();
    let mut pairs: Vec<String> =
        address.query.iter().map(|(key, value)| format!("{}={}", encode(key), encode(value))).collect();
    pairs.sort();
    pairs.join("&")
}

fn mac(key: &[u8], data: &[u8]) -> Vec<u8> {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("a key of any length");
    mac.update(data);
    mac.finalize().into_bytes().to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::Source;

    /// The example of Amazon's documentation, "GET Bucket (List Objects)".
    #[test]
    fn the_documented_example_gets_its_signature() {
        let text = "s3::https://examplebucket.s3.amazonaws.com/?max-keys=2&prefix=J";
        let address = Source::parse(text, &BTreeMap::new()).expect("source").address;
        let credentials = Credentials {
            key_id: "AKIAIOSFODNN7EXAMPLE".to_owned(),
            secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY".to_owned(),
            session: String::new(),
            region: "us-east-1".to_owned(),
        };
        let now = "2013-05-24T00:00:00Z".parse().expect("time");
        let headers = headers(&address, &credentials, now);
        let expected = "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7";
        assert!(headers["authorization"].ends_with(expected), "{headers:?}");
    }
}
