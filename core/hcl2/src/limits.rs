//! The bounds that make a hostile job file harmless.
//!
//! Limits: depth of nesting is bounded by the parsers (64 levels, 128 chained operators), because they recurse first.
//! Resource use inside libraries is not counted, so agents also limit the process in which they parse.

use std::cell::Cell;

use crate::format::KeyComparisons;
use crate::values::Value;

/// The resource limits of one parse; exceeding one ends the parse with a diagnostic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Bytes of all texts together.
    pub source_bytes: usize,
    /// Levels of nesting in JSON texts and in values.
    pub nesting: usize,
    /// Levels of recursion of the whole evaluation, whichever constructs cause them.
    pub depth: usize,
    /// Expressions evaluated, counting each pass of a loop.
    pub steps: u64,
    /// Bytes of all strings and collections that expressions make, and of any one value when nothing is shared.
    pub expansion_bytes: u64,
    /// Bytes that functions, comparisons and conversions read.
    pub work_bytes: u64,
    /// Blocks decoded, after dynamic blocks are expanded.
    pub blocks: u64,
    /// Bytes of the compiled form of one regular expression.
    pub regex_bytes: usize,
    /// Diagnostics kept; later ones are counted only.
    pub diagnostics: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            // The worst text of this size takes less than 256 MiB.
            source_bytes: 3 << 19,
            nesting: 64,
            depth: 256,
            steps: 2_000_000,
            expansion_bytes: 32 << 20,
            work_bytes: 128 << 20,
            blocks: 30_000,
            regex_bytes: 256 << 10,
            diagnostics: 100,
        }
    }
}

impl Limits {
    /// For whoever parses one text at a time: a job of the largest size that servers take, and what stands around it.
    #[must_use]
    pub fn own() -> Limits {
        Limits { source_bytes: 12 << 20, ..Limits::default() }
    }
}

/// A bound of [`Limits`] that was passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LimitError {
    #[error("the expressions of this job take more than {0} evaluation steps")]
    Steps(u64),
    #[error("the expressions of this job make more than {0} bytes of values")]
    Expansion(u64),
    #[error("the expressions of this job read more than {0} bytes of values")]
    Work(u64),
    #[error("the values of this job are nested more than {0} levels deep")]
    Nesting(usize),
    #[error("the expressions and blocks of this job are nested more than {0} levels deep")]
    Depth(usize),
    #[error("this job has more than {0} blocks after expanding its dynamic blocks")]
    Blocks(u64),
}

/// Counts what a parse has used of its limits.
#[derive(Debug)]
pub struct Budget {
    limits: Limits,
    steps: Cell<u64>,
    bytes: Cell<u64>,
    work: Cell<u64>,
    blocks: Cell<u64>,
    depth: Cell<usize>,
    /// Shared by all strings that are parsed by themselves, as those of the JSON form are.
    pub(crate) string_comparisons: KeyComparisons,
}

/// Levels of recursion, which go back to the [`Budget`] when this is dropped.
#[derive(Debug)]
#[must_use]
pub struct DepthGuard<'a> {
    depth: &'a Cell<usize>,
    levels: usize,
}

impl Drop for DepthGuard<'_> {
    fn drop(&mut self) {
        self.depth.set(self.depth.get() - self.levels);
    }
}

impl Budget {
    pub fn new(limits: Limits) -> Budget {
        let none = Cell::new(0);
        Budget {
            limits,
            steps: none.clone(),
            bytes: none.clone(),
            work: none.clone(),
            blocks: none,
            depth: Cell::new(0),
            string_comparisons: KeyComparisons::default(),
        }
    }

    pub(crate) fn limits(&self) -> &Limits {
        &self.limits
    }

    /// Counts levels of recursion for as long as the guard lives.
    pub(crate) fn descend(&self, levels: usize) -> Result<DepthGuard<'_>, LimitError> {
        let depth = self.depth.get().saturating_add(levels);
        if depth > self.limits.depth {
            return Err(LimitError::Depth(self.limits.depth));
        }

        self.depth.set(depth);
        Ok(DepthGuard { depth: &self.depth, levels })
    }

    /// Fails if steps, bytes or work are used up.
    pub(crate) fn check(&self) -> Result<(), LimitError> {
        self.steps(0).and(self.bytes(0)).and(self.work(0))
    }

    /// Counts one evaluated expression.
    pub(crate) fn step(&self) -> Result<(), LimitError> {
        self.steps(1)
    }

    /// Counts what takes as long as that many evaluated expressions.
    pub(crate) fn steps(&self, steps: u64) -> Result<(), LimitError> {
        self.steps.set(self.steps.get().saturating_add(steps));
        if self.steps.get() > self.limits.steps { Err(LimitError::Steps(self.limits.steps)) } else { Ok(()) }
    }

    /// Counts bytes of a value that an expression makes.
    pub(crate) fn bytes(&self, bytes: usize) -> Result<(), LimitError> {
        self.bytes.set(self.bytes.get().saturating_add(bytes as u64));
        let limit = self.limits.expansion_bytes;
        if self.bytes.get() > limit { Err(LimitError::Expansion(limit)) } else { Ok(()) }
    }

    /// Counts bytes that are read.
    pub(crate) fn work(&self, bytes: u64) -> Result<(), LimitError> {
        self.work.set(self.work.get().saturating_add(bytes));
        let limit = self.limits.work_bytes;
        if self.work.get() > limit { Err(LimitError::Work(limit)) } else { Ok(()) }
    }

    /// Checks that a value may exist: a few nested values can stand for more than fits in memory.
    pub(crate) fn value(&self, value: &Value) -> Result<(), LimitError> {
        if value.bytes() > self.limits.expansion_bytes {
            Err(LimitError::Expansion(self.limits.expansion_bytes))
        } else if value.depth() as usize > self.limits.nesting {
            Err(LimitError::Nesting(self.limits.nesting))
        } else {
            Ok(())
        }
    }

    /// Counts a copy of a value in which nothing is shared.
    pub(crate) fn copy(&self, value: &Value) -> Result<(), LimitError> {
        self.work(value.bytes())?;
        self.bytes(usize::try_from(value.bytes()).unwrap_or(usize::MAX))
    }

    /// Counts one decoded block.
    pub fn block(&self) -> Result<(), LimitError> {
        self.blocks.set(self.blocks.get().saturating_add(1));
        if self.blocks.get() > self.limits.blocks {
            Err(LimitError::Blocks(self.limits.blocks))
        } else {
            Ok(())
        }
    }
}
