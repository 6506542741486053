//! Indented JSON.
//!
//! Purpose: `?pretty`: four spaces a level and a final line feed, with every number and escape as it was.
//! Limits: expects valid JSON; works on bytes and needs no tree.

const INDENT: &[u8] = b"    ";
/// Bytes that indentation may always add; beyond them it may make a text four times as long.
const FREE_GROWTH: usize = 16 << 20;

/// Indents encoded JSON, unless it nests so deeply that the result would be mostly blanks.
pub(super) fn indent(json: &[u8]) -> Vec<u8> {
    indent_part(json, 0)
}

/// Indents a part of a text that begins after a value, `level` deep.
pub(super) fn indent_part(json: &[u8], mut level: usize) -> Vec<u8> {
    let mut out = Vec::with_capacity(json.len() * 2);
    let mut in_string = false;
    let mut escaped = false;
    for (at, &byte) in json.iter().enumerate() {
        if in_string {
            out.push(byte);
            in_string = escaped || byte != b'"';
            escaped = byte == b'\\' && !escaped;
            continue;
        }
        if out.len() > FREE_GROWTH + 4 * at {
            return json.to_vec();
        }
        match byte {
            b'{' | b'[' => {
                out.push(byte);
                level += 1;
                if !matches!(json.get(at + 1), Some(b'}' | b']')) {
                    line(&mut out, level);
                }
            }
            b'}' | b']' => {
                level = level.saturating_sub(1);
                if !matches!(out.last(), Some(b'{' | b'[')) {
                    line(&mut out, level);
                }
                out.push(byte);
            }
            b',' => {
                out.push(byte);
                line(&mut out, level);
            }
            b':' => out.extend_from_slice(b": "),
            b' ' | b'\n' | b'\r' | b'\t' => {}
            other => {
                in_string = other == b'"';
                out.push(other);
            }
        }
    }
    if level == 0 {
        out.push(b'\n');
    }
    out
}

fn line(out: &mut Vec<u8>, level: usize) {
    out.push(b'\n');
    for _ in 0..level {
        out.extend_from_slice(INDENT);
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn many_deep_values_stay_compact() {
        let json = format!("{}{}0{}", "[".repeat(100), "0,".repeat(50_000), "]".repeat(100));
        assert_eq!(indent(json.as_bytes()).len(), json.len());
    }

    #[test]
    fn json_is_indented_by_four_spaces() {
        let json = br#"{"a":[1,{"b":"x,{\"y\\"}],"c":{},"d":[],"e":null,"f":1.50}"#;
        expect![[r#"
            {
                "a": [
                    1,
                    {
                        "b": "x,{\"y\\"
                    }
                ],
                "c": {},
                "d": [],
                "e": null,
                "f": 1.50
            }
        "#]]
        .assert_eq(&String::from_utf8(indent(json)).unwrap());
    }
}
