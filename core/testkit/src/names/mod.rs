//! The names under which types are stored and sent, asked of their `Deserialize`.
//!
//! A released version wrote files, and speaks to this one, by these names. [`Names`] finds them by reading: it hands made-up
//! values to a type and notes every field, variant and kind of value that is asked for, until each variant was read once.
//! No sample has to be written, and a new type cannot be forgotten where it is part of a known one.
//!
//! A list of names begins a section with `# release`; a section is never changed once its release is out. What is
//! marked `in order` is stored without names: it gets a further field only by [`Names::with_trailing_field`].
//!
//! Limits: types are read at most [`MAX_READS`] times; recursion ends at the first repetition.

mod reader;
mod recorder;

use std::collections::BTreeSet;

use serde::de::DeserializeOwned;

pub(crate) use recorder::Form;
use recorder::Recorder;

/// The maximum number of reads of a type to see all of its variants.
const MAX_READS: usize = 50_000;

type Read = fn(&mut Recorder) -> Result<(), String>;

/// Types of which everything is recorded that they are stored or sent as.
#[derive(Default)]
pub struct Names {
    types: Vec<(Read, Form)>,
    trailing_fields: Vec<(&'static str, &'static str)>,
}

impl Names {
    /// Adds a type with everything in it, written with the names of its fields.
    #[must_use]
    pub fn of<T: DeserializeOwned>(mut self) -> Self {
        self.types.push((read_all::<T>, Form::Named));
        self
    }

    /// Adds a type that is written without names: the order of its fields counts.
    #[must_use]
    pub fn in_order<T: DeserializeOwned>(mut self) -> Self {
        self.types.push((read_all::<T>, Form::InOrder));
        self
    }

    /// Adds a type that is written without any name: the order of variants counts, too.
    #[must_use]
    pub fn by_number<T: DeserializeOwned>(mut self) -> Self {
        self.types.push((read_all::<T>, Form::ByNumber));
        self
    }

    /// Allows a new last field, such as `size: number?`, in a type that is written without names.
    ///
    /// Older releases cannot read past it, so it must be left out until a feature level has shut them out.
    #[must_use]
    pub fn with_trailing_field(mut self, type_name: &'static str, field: &'static str) -> Self {
        self.trailing_fields.push((type_name, field));
        self
    }

    /// Returns a line as it was before its type got a trailing field.
    fn without_trailing_field(&self, line: &str) -> Option<String> {
        let (type_name, _) = line.split_once(" in order: ")?;
        let (before, last) = line.rsplit_once(", ")?;
        self.trailing_fields.contains(&(type_name, last)).then(|| before.to_owned())
    }

    /// The names as they are now, one a line.
    #[must_use]
    pub fn lines(&self) -> BTreeSet<String> {
        self.read(None).unwrap_or_else(|problem| panic!("{problem}"))
    }

    /// Checks that nothing of the list `testdata/formats/names/<part>.txt` has gone or changed, and that what each release
    /// wrote can be read.
    ///
    /// # Panics
    /// Says what is wrong, why that matters and what to do.
    #[expect(clippy::print_stdout, reason = "a test's output, for whoever makes a release")]
    #[expect(clippy::disallowed_methods, reason = "the list is a test's own file")]
    pub fn check(&self, part: &str) {
        let path = format!("{}/../../testdata/formats/names/{part}.txt", env!("CARGO_MANIFEST_DIR"));
        let list = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
        match self.compare(&list) {
            Ok(new) if new.is_empty() => {}
            Ok(new) => println!("new since the last release, for the list of the next one:\n{}", join(&new)),
            Err(problem) => panic!("{problem}"),
        }
    }

    /// Returns what a list of names does not have yet, or what is wrong with it.
    fn compare(&self, list: &str) -> Result<BTreeSet<String>, String> {
        let mut now = self.lines();
        let shorter: Vec<String> = now.iter().filter_map(|line| self.without_trailing_field(line)).collect();
        now.extend(shorter);

        let mut written = BTreeSet::new();
        for section in list.split("# ").filter(|section| !section.trim().is_empty()) {
            let (release, names) = section.split_once('\n').unwrap_or((section, ""));
            written.extend(names.lines().filter(|line| !line.is_empty()).map(str::to_owned));
            let gone: Vec<&str> = written.difference(&now).map(String::as_str).collect();
            if !gone.is_empty() {
                return Err(format!(
                    "release {release} stores or sends this by name, and this version does not know it any more:\n  {}\n\
                     Files of that release could not be read, and its agents not be spoken to, while a cluster is \
                     upgraded. Keep the old name with #[serde(rename = \"…\")], on a type too, and add something new \
                     beside what is there.",
                    gone.join("\n  "),
                ));
            }
            self.read(Some(&written)).map_err(|problem| {
                format!(
                    "what release {release} wrote cannot be read: {problem}. A new field needs #[serde(default)], and \
                     its loss must do no harm where the other side ignores it."
                )
            })?;
        }
        if written.is_empty() {
            return Err(format!("the list is empty; these are the names now:\n{}", join(&now)));
        }
        Ok(now.difference(&written).cloned().collect())
    }

    /// Reads every type, from what a writer with these names writes if there are any.
    fn read(&self, written: Option<&BTreeSet<String>>) -> Result<BTreeSet<String>, String> {
        let mut recorder = Recorder::new(written.cloned());
        for (read, form) in &self.types {
            recorder.form = *form;
            read(&mut recorder)?;
        }
        Ok(recorder.lines())
    }
}

fn join(lines: &BTreeSet<String>) -> String {
    lines.iter().fold(String::new(), |text, line| text + line + "\n")
}

fn read_all<T: DeserializeOwned>(recorder: &mut Recorder) -> Result<(), String> {
    for _ in 0..MAX_READS {
        recorder.begin();
        let read = T::deserialize(reader::Reader(recorder));
        if let Some(missing) = recorder.missing.take() {
            return Err(missing);
        }
        match read {
            Ok(_) if !recorder.open => return Ok(()),
            Ok(_) => {}
            // A check of the type itself, which has been noted: it is given less the next time.
            Err(error) if !recorder.is_going_on() => return Err(error.to_string()),
            Err(_) => {}
        }
    }
    Err(format!("{} has more variants than {MAX_READS} reads show", std::any::type_name::<T>()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Deserialize;

    use super::*;

    #[derive(Deserialize)]
    #[expect(dead_code, reason = "it is only read")]
    enum Shape {
        Point,
        Circle(f64),
        Group { name: Option<String>, parts: Vec<Shape>, more: BTreeMap<String, Inner> },
    }

    #[derive(Deserialize)]
    #[expect(dead_code, reason = "it is only read")]
    struct Inner {
        colour: Colour,
        #[serde(default)]
        pair: (u32, bool),
    }

    #[derive(Deserialize)]
    enum Colour {
        Red,
        #[serde(rename = "blue")]
        Blue,
    }

    const KNOWN: &str = "# first\nColour::Red\nColour::blue\nInner.colour: Colour\nShape::Circle: number\n\
                         Shape::Group.more: {text: Inner}\nShape::Group.name: text?\nShape::Group.parts: [Shape]\n\
                         Shape::Point\n";

    #[test]
    fn every_name_is_found_and_what_is_new_may_be_missing() {
        let names = Names::default().of::<Shape>();
        let mut lines: BTreeSet<String> = names.lines();
        assert!(lines.remove("Inner.pair: (number, flag)"), "{lines:?}");
        assert_eq!(join(&lines), KNOWN["# first\n".len()..]);
        assert_eq!(names.compare(KNOWN), Ok(["Inner.pair: (number, flag)".to_owned()].into()));
    }

    #[test]
    fn a_name_that_has_gone_and_a_new_field_without_a_default_are_told() {
        let problem = |list: &str| Names::default().of::<Shape>().compare(list).unwrap_err();
        let gone = problem(&format!("{KNOWN}Colour::Green\n"));
        assert!(gone.contains("does not know it any more:\n  Colour::Green\n"), "{gone}");
        let new = problem(&KNOWN.replace("Inner.colour: Colour\n", ""));
        assert!(new.contains("release first wrote cannot be read: Inner: missing field `colour`"), "{new}");
    }

    #[test]
    fn what_is_stored_in_order_is_one_line() {
        let lines = Names::default().in_order::<Inner>().lines();
        assert!(lines.contains("Inner in order: colour: Colour, pair: (number, flag)"), "{lines:?}");
        let lines = Names::default().by_number::<Colour>().lines();
        assert_eq!(join(&lines), "Colour::0 Red\nColour::1 blue\n");
    }
}
