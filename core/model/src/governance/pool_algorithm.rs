//! The scheduling algorithm of a node pool, as it is stored and as clients see it.

use crate::algorithm::{Words, is_nomads, shown, stored};
use crate::governance::{NodePool, NodePoolScheduler};
use crate::{AlgorithmError, SchedulerConfig};

impl NodePool {
    /// The pool as clients see it.
    #[must_use]
    pub fn shown(&self) -> Self {
        let scheduler = self.scheduler.as_ref().map(|scheduler| {
            let (algorithm, binpack_score) = shown(&scheduler.algorithm, &scheduler.binpack_score);
            NodePoolScheduler { algorithm, binpack_score, ..scheduler.clone() }
        });
        Self { scheduler, ..self.clone() }
    }

    /// The pool that a client wrote as it is stored. What it does not say of the score stays as in `known`, the pool that it
    /// replaces, or else as in the cluster's configuration.
    ///
    /// # Errors
    /// There is no such algorithm, or no such score, or a score without an algorithm.
    pub fn stored(self, known: Option<&Self>, config: &SchedulerConfig) -> Result<Self, AlgorithmError> {
        let known =
            known.and_then(|pool| pool.scheduler.as_ref()).filter(|known| !known.algorithm.is_empty());
        let nomads = match known {
            Some(known) => is_nomads(&known.algorithm, &known.binpack_score),
            None => is_nomads(&config.algorithm, &config.binpack_score),
        };
        self.with_stored_words(nomads)
    }

    /// The pool that a server of another region shows, as it is stored. One of the first release shows the stored words.
    ///
    /// # Errors
    /// This version does not know its algorithm or its score.
    pub fn stored_as_there(self) -> Result<Self, AlgorithmError> {
        let says_score = self.scheduler.as_ref().is_some_and(|scheduler| !scheduler.binpack_score.is_empty());
        let pool = if says_score { self } else { self.shown() };
        pool.with_stored_words(false)
    }

    fn with_stored_words(self, nomads: bool) -> Result<Self, AlgorithmError> {
        let Some(scheduler) = self.scheduler else { return Ok(self) };
        let (algorithm, binpack_score) =
            match (scheduler.algorithm.as_str(), scheduler.binpack_score.as_str()) {
                ("", "") => Words::default(),
                ("", _) => return Err(AlgorithmError::ScoreAlone),
                (algorithm, score) => stored(algorithm, score, nomads)?,
            };
        let scheduler = Some(NodePoolScheduler { algorithm, binpack_score, ..scheduler });
        Ok(Self { scheduler, ..self })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(algorithm: &str, score: &str) -> SchedulerConfig {
        SchedulerConfig {
            algorithm: algorithm.to_owned(),
            binpack_score: score.to_owned(),
            ..SchedulerConfig::default()
        }
    }

    fn pool(algorithm: &str, score: &str) -> NodePool {
        let (algorithm, binpack_score) = (algorithm.to_owned(), score.to_owned());
        let scheduler = NodePoolScheduler { algorithm, binpack_score, memory_oversubscription: None };
        NodePool { scheduler: Some(scheduler), ..NodePool::default() }
    }

    /// An algorithm and the score of `binpack`.
    type Words = [&'static str; 2];

    /// Known words, written words, and what is stored and shown then.
    const CASES: [(Words, Words, Words, Words); 12] = [
        (["pack", ""], ["binpack", ""], ["pack", ""], ["binpack", "pack"]),
        (["binpack", ""], ["binpack", ""], ["binpack", ""], ["binpack", "nomad"]),
        (["binpack", ""], ["pack", ""], ["pack", ""], ["binpack", "pack"]),
        (["pack", ""], ["binpack", "nomad"], ["binpack", ""], ["binpack", "nomad"]),
        (["binpack", ""], ["binpack", "pack"], ["pack", ""], ["binpack", "pack"]),
        // A client of the first release writes back what it did not change.
        (["binpack", ""], ["pack", "nomad"], ["pack", ""], ["binpack", "pack"]),
        (["pack", ""], ["spread", ""], ["spread", ""], ["spread", ""]),
        (["spread", ""], ["binpack", ""], ["pack", ""], ["binpack", "pack"]),
        (["binpack", ""], ["spread", ""], ["spread", "nomad"], ["spread", "nomad"]),
        (["spread", "nomad"], ["binpack", ""], ["binpack", ""], ["binpack", "nomad"]),
        (["spread", "nomad"], ["spread", "pack"], ["spread", ""], ["spread", ""]),
        (["spread", "nomad"], ["pack", ""], ["pack", ""], ["binpack", "pack"]),
    ];

    #[test]
    fn the_score_of_binpack_stays_unless_it_is_written() {
        for ([known, known_score], [algorithm, score], stored, shown) in CASES {
            let (known, written) = (config(known, known_score), config(algorithm, score));
            let case = format!("{written:?} after {known:?}");
            let kept = written.stored(&known).unwrap();
            assert_eq!([&kept.algorithm, &kept.binpack_score], stored, "{case}");
            let seen = kept.shown();
            assert_eq!([&seen.algorithm, &seen.binpack_score], shown, "{case}");
            assert_eq!(seen.stored(&config("pack", "")).unwrap(), kept, "{case}: written back unchanged");
        }
    }

    #[test]
    fn a_pool_goes_by_itself_then_by_the_cluster() {
        let none = NodePool { scheduler: pool("", "").scheduler, ..NodePool::default() };
        for ([known, known_score], [algorithm, score], stored, shown) in CASES {
            let written = pool(algorithm, score);
            let own = written.clone().stored(Some(&pool(known, known_score)), &config("", "")).unwrap();
            assert_eq!(own, pool(stored[0], stored[1]), "{known} {algorithm}");
            assert_eq!(own.shown(), pool(shown[0], shown[1]), "{known} {algorithm}");
            for before in [None, Some(&none)] {
                let of_cluster = written.clone().stored(before, &config(known, known_score)).unwrap();
                assert_eq!(of_cluster, own, "{known} {algorithm}");
            }
            assert_eq!(own.shown().stored_as_there().unwrap(), own, "another region has the same");
            assert_eq!(
                pool(stored[0], "").stored_as_there().unwrap(),
                pool(stored[0], ""),
                "an older one, too"
            );
        }
        assert_eq!(none.clone().stored(None, &config("binpack", "")).unwrap(), none);
        assert_eq!(none.shown(), none);
    }

    #[test]
    fn other_words_are_refused() {
        let refused = |algorithm: &str, score: &str| {
            config(algorithm, score).stored(&config("pack", "")).unwrap_err().to_string()
        };
        assert_eq!(refused("best", ""), "invalid scheduler algorithm: best (binpack and spread exist)");
        assert_eq!(refused("pack", "best"), "invalid binpack score \"best\": pack and nomad exist");
        let alone = pool("", "pack").stored(None, &config("pack", ""));
        assert_eq!(alone.unwrap_err(), AlgorithmError::ScoreAlone);
    }
}
