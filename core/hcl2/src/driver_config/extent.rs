//! Finds the end of an interpolation or directive, in a text that need not be valid HCL as a whole.

/// Returns the `${…}` that `text` begins with, or the `%{…}` up to its `endif` or `endfor`.
pub(super) fn leading_element(text: &str) -> Option<&str> {
    let mut open_directives = 0_usize;
    let mut at = 0;
    loop {
        let rest = text.as_bytes().get(at..)?;
        at += match rest {
            [b'$', b'$', b'{', ..] | [b'%', b'%', b'{', ..] => 3,
            [b'$', b'{', ..] => braced_length(rest)?,
            [b'%', b'{', ..] => {
                match keyword(&text[at + 2..]) {
                    "if" | "for" => open_directives += 1,
                    "endif" | "endfor" => open_directives = open_directives.checked_sub(1)?,
                    _ => {}
                }
                braced_length(rest)?
            }
            _ => 1,
        };
        if open_directives == 0 {
            return text.get(..at);
        }
    }
}

fn keyword(directive: &str) -> &str {
    let words = directive.trim_start_matches('~').trim_start();
    words.split(|letter: char| !letter.is_ascii_alphabetic()).next().unwrap_or_default()
}

/// Returns the length up to the brace that closes the first one. Braces in quoted strings do not count.
fn braced_length(text: &[u8]) -> Option<usize> {
    let mut open = vec![b'{'];
    let mut at = 2;
    while let Some(&innermost) = open.last() {
        match (innermost, text.get(at..)?) {
            (b'"', [b'\\', ..]) => at += 1,
            (b'"', [b'$', b'$', b'{', ..] | [b'%', b'%', b'{', ..]) => at += 2,
            (b'"', [b'$' | b'%', b'{', ..]) => {
                open.push(b'{');
                at += 1;
            }
            (b'"', [b'"', ..]) | (b'{', [b'}', ..]) => open.truncate(open.len() - 1),
            (b'{', [opener @ (b'"' | b'{'), ..]) => open.push(*opener),
            _ => {}
        }
        at += 1;
    }
    Some(at)
}
