//! Scheduling algorithms: the two that clients know, and the fit score that `binpack` uses.
//!
//! | stored | shown to clients | score of `binpack` |
//! |---|---|---|
//! | `pack` | `binpack` | `pack`: how full a node is of what is asked for |
//! | `binpack` | `binpack` | `nomad`: Nomad's formula for CPU and memory |
//! | `spread` | `spread` | what `BinpackScore` says, else `pack`: for the time after |
//!
//! The stored words are those of the first release, so that its servers and theirs mean the same.

use crate::settings::SchedulerConfig;

const PACK: &str = "pack";
const BINPACK: &str = "binpack";
const SPREAD: &str = "spread";
const NOMAD: &str = "nomad";

/// The reason for refusing an algorithm setting.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AlgorithmError {
    /// There is no such algorithm.
    #[error("invalid scheduler algorithm: {0} (binpack and spread exist)")]
    Algorithm(String),
    /// There is no such score.
    #[error("invalid binpack score {0:?}: pack and nomad exist")]
    Score(String),
    /// A pool has a score and no algorithm of its own.
    #[error("a binpack score needs a scheduler algorithm beside it")]
    ScoreAlone,
}

/// An algorithm and the score of `binpack`, as two words.
pub type Words = (String, String);

/// Whether `binpack` uses Nomad's score, or would use it; the words are stored ones.
#[must_use]
pub fn is_nomads(algorithm: &str, score: &str) -> bool {
    algorithm == BINPACK || (algorithm == SPREAD && score == NOMAD)
}

/// Stored words as clients see them.
#[must_use]
pub fn shown(algorithm: &str, score: &str) -> Words {
    let (algorithm, score) = match algorithm {
        "" | SPREAD => (algorithm, score),
        BINPACK => (BINPACK, NOMAD),
        _ => (BINPACK, PACK),
    };
    (algorithm.to_owned(), score.to_owned())
}

/// The words of a client as they are stored. Without a word about the score it stays: `nomads` says whether it was
/// Nomad's. `pack` is an algorithm and its score in one.
///
/// # Errors
/// There is no such algorithm, or no such score.
pub fn stored(algorithm: &str, score: &str, nomads: bool) -> Result<Words, AlgorithmError> {
    let asked = match score {
        "" => nomads,
        PACK => false,
        NOMAD => true,
        _ => return Err(AlgorithmError::Score(score.to_owned())),
    };
    let (algorithm, score) = match algorithm {
        PACK => (PACK, ""),
        BINPACK => (if asked { BINPACK } else { PACK }, ""),
        SPREAD => (SPREAD, if asked { NOMAD } else { "" }),
        _ => return Err(AlgorithmError::Algorithm(algorithm.to_owned())),
    };
    Ok((algorithm.to_owned(), score.to_owned()))
}

impl SchedulerConfig {
    /// The configuration as clients see it.
    #[must_use]
    pub fn shown(&self) -> Self {
        let (algorithm, binpack_score) = shown(&self.algorithm, &self.binpack_score);
        Self { algorithm, binpack_score, ..self.clone() }
    }

    /// The configuration that a client wrote as it is stored; `known` is the one that it replaces.
    ///
    /// # Errors
    /// There is no such algorithm, or no such score.
    pub fn stored(self, known: &Self) -> Result<Self, AlgorithmError> {
        let nomads = is_nomads(&known.algorithm, &known.binpack_score);
        let (algorithm, binpack_score) = stored(&self.algorithm, &self.binpack_score, nomads)?;
        Ok(Self { algorithm, binpack_score, ..self })
    }
}
