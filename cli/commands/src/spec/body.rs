//! Attributes and blocks of one thing.

use std::collections::BTreeMap;

use frontend::CommandError;
use hcl::{Block, Body, Expression};
use hcl2::diagnostic::RenderStyle;
use hcl2::format::format_text;
use hcl2::limits::Limits;
use hcl2::source::{Format, Source};
use text::nearest_name;

use super::legacy;

/// The body of a file or of a block.
#[derive(Debug)]
pub(crate) struct Spec {
    /// The file, for errors.
    file: String,
    /// The position in the file, for errors: empty, or `block: `.
    place: String,
    body: Body,
}

impl Spec {
    /// Parses a file.
    pub(crate) fn parse(file: &str, text: &str) -> Result<Spec, CommandError> {
        let body = match hcl::parse(text) {
            Ok(body) => body,
            Err(error) => legacy::parse(text).map_err(|_| refused(file, text, &error))?,
        };
        Ok(Spec { file: file.to_owned(), place: String::new(), body })
    }

    /// The only block of the file, which has to be of a kind and have one label.
    pub(crate) fn only_block(&self, kind: &str) -> Result<(String, Spec), CommandError> {
        self.check_names(&[], &[kind])?;
        let mut blocks = self.body.blocks();
        match (blocks.next(), blocks.next()) {
            (Some(block), None) => self.with_label(block),
            _ => Err(self.error(&format!("it must hold one {kind} block"))),
        }
    }

    /// Blocks of a kind that have one label each, with it.
    pub(crate) fn labelled(&self, kind: &str) -> Result<Vec<(String, Spec)>, CommandError> {
        let blocks = self.body.blocks().filter(|block| block.identifier() == kind);
        blocks.map(|block| self.with_label(block)).collect()
    }

    fn with_label(&self, block: &Block) -> Result<(String, Spec), CommandError> {
        match block.labels() {
            [label] => Ok((label.as_str().to_owned(), self.inner(block))),
            _ => Err(self.error(&format!("a {} block has one label, its name", block.identifier()))),
        }
    }

    /// Refuses attributes and blocks with other names.
    pub(crate) fn check_names(&self, attributes: &[&str], blocks: &[&str]) -> Result<(), CommandError> {
        let given = self.body.attributes().map(hcl::Attribute::key);
        // Maps may be written in either way.
        let known: Vec<&str> = attributes.iter().chain(blocks).copied().collect();
        for name in given.chain(self.body.blocks().map(Block::identifier)) {
            if !known.contains(&name) {
                let near = nearest_name(name, known.iter().copied());
                let near = near.map(|near| format!("; did you mean {near:?}?")).unwrap_or_default();
                return Err(self.error(&format!("there is no {name:?} here{near}")));
            }
        }
        Ok(())
    }

    /// A text, if it is given.
    pub(crate) fn text(&self, name: &str) -> Result<Option<String>, CommandError> {
        match self.attribute(name) {
            None => Ok(None),
            Some(Expression::String(text)) => Ok(Some(text.clone())),
            // What stands in `${…}` is for the servers.
            Some(Expression::TemplateExpr(template)) => Ok(Some(template.to_string())),
            Some(_) => Err(self.wrong(name, &"a string in quotes is needed")),
        }
    }

    /// A switch, if it is given.
    pub(crate) fn flag(&self, name: &str) -> Result<Option<bool>, CommandError> {
        match self.attribute(name) {
            None => Ok(None),
            Some(Expression::Bool(flag)) => Ok(Some(*flag)),
            Some(_) => Err(self.wrong(name, &"true or false is needed")),
        }
    }

    /// A whole number, if it is given.
    pub(crate) fn number(&self, name: &str) -> Result<Option<u64>, CommandError> {
        match self.attribute(name) {
            None => Ok(None),
            Some(Expression::Number(number)) if number.as_u64().is_some() => Ok(number.as_u64()),
            Some(_) => Err(self.wrong(name, &"a whole number is needed")),
        }
    }

    /// A whole number that may be less than 0, if it is given.
    pub(crate) fn signed(&self, name: &str) -> Result<Option<i64>, CommandError> {
        match self.attribute(name) {
            None => Ok(None),
            Some(Expression::Number(number)) if number.as_i64().is_some() => Ok(number.as_i64()),
            Some(_) => Err(self.wrong(name, &"a whole number is needed")),
        }
    }

    /// A list of texts; empty if it is not given.
    pub(crate) fn texts(&self, name: &str) -> Result<Vec<String>, CommandError> {
        let needed = || self.wrong(name, &"a list of strings is needed");
        match self.attribute(name) {
            None => Ok(Vec::new()),
            Some(Expression::Array(items)) => {
                items.iter().map(|item| literal(item).ok_or_else(needed)).collect()
            }
            Some(_) => Err(needed()),
        }
    }

    /// Like [`Self::texts`], but tells a missing list from an empty one.
    pub(crate) fn optional_texts(&self, name: &str) -> Result<Option<Vec<String>>, CommandError> {
        self.attribute(name).map(|_| self.texts(name)).transpose()
    }

    /// A map of texts, written as a block or as an attribute; empty if it is not given.
    pub(crate) fn map(&self, name: &str) -> Result<BTreeMap<String, String>, CommandError> {
        let needed = || self.wrong(name, &"strings, numbers or booleans are needed");
        if let Some(block) = self.block(name)? {
            let pairs = block.body.attributes();
            let pair = |one: &hcl::Attribute| {
                literal(one.expr()).map(|value| (one.key().to_owned(), value)).ok_or_else(needed)
            };
            return pairs.map(pair).collect();
        }
        match self.attribute(name) {
            None => Ok(BTreeMap::new()),
            Some(Expression::Object(object)) => object
                .iter()
                .map(|(key, value)| Ok((key.to_string(), literal(value).ok_or_else(needed)?)))
                .collect(),
            Some(_) => Err(needed()),
        }
    }

    /// A block that may be given once.
    pub(crate) fn block(&self, kind: &str) -> Result<Option<Spec>, CommandError> {
        let mut blocks = self.body.blocks().filter(|block| block.identifier() == kind);
        let first = blocks.next().map(|block| self.inner(block));
        if blocks.next().is_some() {
            return Err(self.error(&format!("there is more than one {kind} block")));
        }
        Ok(first)
    }

    /// Blocks that may be given any number of times.
    pub(crate) fn blocks(&self, kind: &str) -> impl Iterator<Item = Spec> {
        self.body.blocks().filter(move |block| block.identifier() == kind).map(|block| self.inner(block))
    }

    /// Builds the error for an invalid value.
    pub(crate) fn wrong(&self, name: &str, problem: &dyn std::fmt::Display) -> CommandError {
        self.error(&format!("{name}: {problem}"))
    }

    fn inner(&self, block: &Block) -> Spec {
        let place = format!("{}{}: ", self.place, block.identifier());
        Spec { file: self.file.clone(), place, body: block.body().clone() }
    }

    fn attribute(&self, name: &str) -> Option<&Expression> {
        self.body.attributes().find(|one| one.key() == name).map(hcl::Attribute::expr)
    }

    fn error(&self, problem: &str) -> CommandError {
        CommandError::invalid(format!("Error parsing {}: {}{problem}", self.file, self.place))
    }
}

/// Says what is wrong with a text that is no HCL, as of a job file.
fn refused(file: &str, text: &str, error: &hcl::Error) -> CommandError {
    let source = Source { file_name: file.to_owned(), text: text.to_owned(), format: Format::Hcl };
    let found = format_text(source, Limits::default()).err();
    let found = found.map_or_else(|| error.to_string(), |found| found.to_rich_text(RenderStyle::Plain));
    CommandError::invalid(format!("Error parsing {file}:\n{found}"))
}

/// A literal as a text.
fn literal(value: &Expression) -> Option<String> {
    match value {
        Expression::String(text) => Some(text.clone()),
        Expression::Number(number) => Some(number.to_string()),
        Expression::Bool(flag) => Some(flag.to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistakes_name_the_file_and_the_place() {
        let problem = |text: &str| {
            let spec = Spec::parse("ns.hcl", text)?;
            spec.check_names(&["name"], &["meta", "capabilities"])?;
            spec.text("name")?;
            spec.map("meta")?;
            let block = spec.block("capabilities")?;
            block.map(|block| block.texts("enabled_task_drivers")).transpose()
        };
        for (text, expected) in [
            ("nmae = \"x\"", "Error parsing ns.hcl: there is no \"nmae\" here; did you mean \"name\"?"),
            ("name = 7", "Error parsing ns.hcl: name: a string in quotes is needed"),
            ("meta {}\nmeta {}", "Error parsing ns.hcl: there is more than one meta block"),
            ("meta { a = [1] }", "Error parsing ns.hcl: meta: strings, numbers or booleans are needed"),
            (
                "capabilities {\n  enabled_task_drivers = \"docker\"\n}",
                "Error parsing ns.hcl: capabilities: enabled_task_drivers: a list of strings is needed",
            ),
        ] {
            assert_eq!(problem(text).unwrap_err().message, expected);
        }
        assert!(problem("name = ").unwrap_err().message.contains("-->"), "syntax errors show the line");
    }

    #[test]
    fn json_and_names_in_quotes_are_read_as_well() {
        for text in [
            "name = \"x\"\nmeta {\n  \"tls.crt\" = \"a\"\n}\nways {\n  mode = \"r\"\n}\nways {\n  mode = \"w\"\n}\n",
            r#"{ "name": "x", "meta": { "tls.crt": "a" }, "ways": [{ "mode": "r" }, { "mode": "w" }] }"#,
        ] {
            let spec = Spec::parse("x", text).unwrap_or_else(|error| panic!("{}", error.message));
            assert_eq!(spec.text("name").ok().flatten().as_deref(), Some("x"));
            assert_eq!(spec.map("meta").ok(), Some([("tls.crt".to_owned(), "a".to_owned())].into()));
            let modes: Vec<_> = spec.blocks("ways").filter_map(|way| way.text("mode").ok()?).collect();
            assert_eq!(modes, ["r", "w"]);
        }
    }
}
