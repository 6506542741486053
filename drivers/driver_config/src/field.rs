//! The table of fields of one driver.

/// One key of a `config` block.
#[derive(Clone, Copy, Debug)]
pub struct Field {
    /// The key.
    pub name: &'static str,
    /// The type of its value.
    pub kind: Kind,
    /// Whether it must be given.
    pub required: bool,
    /// Its sentence in the manual's reference, which every key of a task has.
    pub doc: &'static str,
}

/// The keys of one driver, as the manual lists them.
#[derive(Clone, Copy, Debug)]
pub struct DriverKeys {
    /// The driver's name.
    pub driver: &'static str,
    /// Keys of a task's `config` block.
    pub task: &'static [Field],
    /// Keys of the `config` block of an agent's `plugin`.
    pub plugin: &'static [Field],
}

/// The type of a key's value.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// Text.
    Text,
    /// True or false.
    Bool,
    /// A whole number in a range, both ends included.
    Int {
        /// The smallest.
        min: i64,
        /// The largest.
        max: i64,
    },
    /// A span of time: text such as `1h30m`, or nanoseconds.
    Duration,
    /// A list of texts.
    TextList,
    /// A map of texts, or a block.
    TextMap,
    /// At most one block with keys of its own.
    Block(&'static [Field]),
    /// Any number of blocks with keys of their own.
    Blocks(&'static [Field]),
}

impl Field {
    /// A key that may be left out.
    #[must_use]
    pub const fn optional(name: &'static str, kind: Kind) -> Self {
        Self { name, kind, required: false, doc: "" }
    }

    /// A key that must be given.
    #[must_use]
    pub const fn required(name: &'static str, kind: Kind) -> Self {
        Self { name, kind, required: true, doc: "" }
    }

    /// Gives the key its sentence.
    #[must_use]
    pub const fn doc(self, doc: &'static str) -> Self {
        Self { doc, ..self }
    }
}
