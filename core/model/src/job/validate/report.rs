//! Problems, nested, and their text.

/// The errors and warnings from validating a job.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    pub(super) errors: Problems,
    /// The problems that do not make the job invalid.
    pub warnings: Vec<String>,
}

impl Report {
    /// Whether nothing is wrong.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        self.errors.is_empty()
    }

    /// Adds the outcome of reviewing the job's `connect` blocks.
    pub fn add_mesh_review(&mut self, review: crate::MeshReview) {
        self.errors.0.extend(review.refusals);
        self.warnings.extend(review.warnings);
    }

    /// All errors as one text: a count, then one line each.
    #[must_use]
    pub fn error_text(&self) -> Option<String> {
        (!self.is_valid()).then(|| self.errors.text())
    }

    /// The errors one by one; those of a group or task begin with its name.
    #[must_use]
    pub fn flat_errors(&self) -> Vec<String> {
        self.errors.0.clone()
    }
}

/// Problems of one level.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::job) struct Problems(Vec<String>);

impl Problems {
    /// Adds one.
    pub(in crate::job) fn add(&mut self, text: impl Into<String>) {
        self.0.push(text.into());
    }

    /// Adds one if `wrong`.
    pub(in crate::job) fn add_if(&mut self, wrong: bool, text: impl FnOnce() -> String) {
        if wrong {
            self.0.push(text());
        }
    }

    /// Adds those of a part, under its name.
    pub(in crate::job) fn nest(&mut self, name: &str, inner: &Self) {
        self.nest_as("validation failed", name, inner);
    }

    /// Adds those of a part, under its name, with other words than [`Self::nest`].
    pub(super) fn nest_as(&mut self, words: &str, name: &str, inner: &Self) {
        if !inner.0.is_empty() {
            self.0.push(format!("{name} {words}: {}", inner.text()));
        }
    }

    /// Adds those of a part that has no name.
    pub(super) fn nest_unnamed(&mut self, inner: &Self) {
        if !inner.0.is_empty() {
            self.0.push(inner.text());
        }
    }

    /// Whether there are none.
    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The problems one by one.
    pub(super) fn lines(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }

    /// All of them as one text.
    pub(super) fn text(&self) -> String {
        errors_occurred(&self.0)
    }
}

/// Several problems as one text, as clients of Nomad know it: a count, then one line each.
#[must_use]
pub fn errors_occurred(problems: &[String]) -> String {
    let noun = if problems.len() == 1 {
        "1 error occurred".to_owned()
    } else {
        format!("{} errors occurred", problems.len())
    };
    let lines: String = problems.iter().map(|line| format!("\t* {line}\n")).collect();
    format!("{noun}:\n{lines}\n")
}
