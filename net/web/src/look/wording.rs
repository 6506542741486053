//! Wording of sentences that are shared with the command line, which says "node" where pages say "client".

/// Replaces the words "node" and "nodes", except in "node pool" and between quotes, where the text is not ours.
pub(crate) fn with_clients(sentence: &str) -> String {
    let mut text = String::new();
    let (mut words, mut is_quoted) = (sentence.split_inclusive([' ', '\n']).peekable(), false);
    while let Some(word) = words.next() {
        let is_noun = matches!(word.trim_end_matches([' ', '\n', ',', ';', ':', ')']), "node" | "nodes");
        if is_noun && !is_quoted && !words.peek().is_some_and(|next| next.starts_with("pool")) {
            text.push_str(&word.replacen("node", "client", 1));
        } else {
            text.push_str(word);
        }
        is_quoted ^= word.matches('"').count() % 2 == 1;
    }
    text
}

/// Writes a number of MiB: exactly up to four digits, and beyond that in a larger unit.
pub(crate) fn size(mib: u64) -> String {
    if mib < 10_000 { format!("{mib} MiB") } else { api::words::ibytes(mib.saturating_mul(1 << 20)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_our_own_noun_is_replaced() {
        assert_eq!(
            with_clients("node pool \"a node b\" has 3 nodes, ${node.class} rules out node-1 and 1 node\n"),
            "node pool \"a node b\" has 3 clients, ${node.class} rules out node-1 and 1 client\n"
        );
    }
}
