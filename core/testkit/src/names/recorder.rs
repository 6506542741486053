//! The record of a reading: the names found so far, and the variant that is read next.

use std::collections::{BTreeMap, BTreeSet};

/// Stands for a kind of value that was not seen yet, since a list was empty.
pub(super) const UNSEEN: &str = "…";

/// The serialized form of a type.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    /// With the names of fields and variants.
    Named,
    /// With the names of variants only.
    InOrder,
    /// Without names.
    ByNumber,
}

/// The progress of reading a variant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Progress {
    Untried,
    /// Something in it has variants that were not read yet.
    Open,
    Done,
}

/// Notes names while types are read.
pub(super) struct Recorder {
    /// Kinds by `Type.field`, `Type::Variant` and `Type::Variant.field`.
    names: BTreeMap<String, String>,
    variants: BTreeMap<(&'static str, &'static [&'static str]), Vec<Progress>>,
    /// Types that check what they read: once they have shown everything, they are given empty lists.
    checking: BTreeSet<&'static str>,
    /// The names that the writer knows; none for a writer of this version.
    written: Option<BTreeSet<String>>,
    /// Types that are being read.
    pub(super) within: Vec<&'static str>,
    /// The type that was read last, to its end.
    pub(super) last: &'static str,
    /// Whether lists are empty and options absent.
    pub(super) sparse: bool,
    pub(super) form: Form,
    /// Whether something that was read since the last look has variants left.
    pub(super) open: bool,
    /// The kind of the last value.
    pub(super) kind: String,
    /// A field without which a type cannot be read.
    pub(super) missing: Option<String>,
    changed: bool,
}

impl Recorder {
    pub(super) const fn new(written: Option<BTreeSet<String>>) -> Self {
        Self {
            names: BTreeMap::new(),
            variants: BTreeMap::new(),
            checking: BTreeSet::new(),
            written,
            within: Vec::new(),
            last: "",
            sparse: false,
            form: Form::Named,
            open: false,
            kind: String::new(),
            missing: None,
            changed: false,
        }
    }

    /// Prepares for the next read.
    pub(super) fn begin(&mut self) {
        self.within.clear();
        self.sparse = false;
        self.open = false;
        self.changed = false;
    }

    /// Whether the last read has brought anything new, so that the next one takes another way.
    pub(super) const fn is_going_on(&self) -> bool {
        self.changed
    }

    pub(super) fn lines(self) -> BTreeSet<String> {
        let line = |(name, kind): (String, String)| match kind.as_str() {
            "" => name,
            kind => format!("{name}: {kind}"),
        };
        self.names.into_iter().map(line).collect()
    }

    /// Notes a name with its kind; what was seen more of counts.
    pub(super) fn note(&mut self, name: String, kind: &str) {
        let known = self.names.get(&name);
        if known.is_none_or(|known| known.contains(UNSEEN) && known != kind) {
            self.names.insert(name, kind.to_owned());
            self.changed = true;
        }
    }

    /// Whether the writer knows a field or variant.
    pub(super) fn is_written(&self, name: &str) -> bool {
        let Some(written) = &self.written else { return true };
        let mut rest = written.range(name.to_owned()..).map_while(|line| line.strip_prefix(name));
        // A line is the name alone, or goes on with the kind, with a field or with the order of fields.
        rest.any(|rest| rest.is_empty() || rest.starts_with([':', '.', ' ']))
    }

    /// The name under which a variant is noted.
    pub(super) fn variant(&self, name: &str, variants: &[&str], at: usize) -> String {
        match self.form {
            Form::Named | Form::InOrder => format!("{name}::{}", variants[at]),
            Form::ByNumber => format!("{name}::{at} {}", variants[at]),
        }
    }

    /// Chooses the variant that is read next: one with something left, or the first.
    pub(super) fn choose(&mut self, name: &'static str, variants: &'static [&'static str]) -> usize {
        let known: Vec<bool> =
            (0..variants.len()).map(|at| self.is_written(&self.variant(name, variants, at))).collect();
        if self.sparse {
            return known.iter().position(|known| *known).unwrap_or(0);
        }
        let progress = self.variants.entry((name, variants)).or_insert_with(|| {
            let progress = |known: &bool| if *known { Progress::Untried } else { Progress::Done };
            known.iter().map(progress).collect()
        });
        let left = (0..variants.len()).filter(|at| known[*at]).min_by_key(|at| progress[*at]);
        left.unwrap_or(0)
    }

    /// Notes how far a variant was read; `open` says whether something in it has variants left.
    pub(super) fn chosen(
        &mut self,
        name: &'static str,
        variants: &'static [&'static str],
        at: usize,
        open: bool,
    ) {
        if self.sparse {
            return;
        }
        if let Some(progress) = self.variants.get_mut(&(name, variants)) {
            let now = if open { Progress::Open } else { Progress::Done };
            self.changed |= progress[at] != now;
            progress[at] = now;
            self.open |= progress.iter().any(|progress| *progress != Progress::Done);
        }
    }

    /// Notes that what was read last was refused, although every field was there. Once everything in it was read, it is
    /// given less.
    pub(super) fn refused(&mut self) {
        self.changed |= self.open || self.checking.insert(self.last);
    }

    /// Whether a type gets empty lists from now on.
    pub(super) fn checks(&self, name: &str) -> bool {
        self.checking.contains(name)
    }
}
