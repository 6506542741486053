//! The DNS settings of a job, applied to a `resolv.conf`.

/// Settings that replace the inherited ones. An empty list replaces nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DnsOverrides<'a> {
    /// Addresses of name servers.
    pub servers: &'a [String],
    /// Search domains.
    pub searches: &'a [String],
    /// Options of the resolver, such as `ndots:2`.
    pub options: &'a [String],
}

impl DnsOverrides<'_> {
    /// Returns a `resolv.conf` with these settings, and the others of `inherited`.
    #[must_use]
    pub fn apply(&self, inherited: &str) -> String {
        let mut text = String::new();
        for (keywords, values, separator) in [
            (&["nameserver"][..], self.servers, "\nnameserver "),
            (&["search", "domain"][..], self.searches, " "),
            (&["options"][..], self.options, " "),
        ] {
            if values.is_empty() {
                let matches =
                    |line: &&str| line.split_whitespace().next().is_some_and(|word| keywords.contains(&word));
                text.extend(inherited.lines().filter(matches).flat_map(|line| [line, "\n"]));
            } else {
                text.push_str(&format!("{} {}\n", keywords[0], values.join(separator)));
            }
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_domains_alone_keep_the_name_servers() {
        let overrides =
            DnsOverrides { searches: &["a".to_owned(), "b".to_owned()], ..DnsOverrides::default() };
        assert_eq!(
            overrides.apply("# note\ndomain c\nnameserver 192.0.2.1"),
            "nameserver 192.0.2.1\nsearch a b\n"
        );
    }
}
