//! Ranking of nodes: the score (`score.rs`), a file for each of its larger terms, and the front that keeps the best nodes at hand.

mod affinity;
mod algorithm;
mod binpack;
mod bounds;
mod device_affinity;
mod device_models;
mod front;
mod key;
mod pack;
mod preemption_cost;
mod property;
mod scan;
mod score;
mod spread;
mod task_mix;
mod tournament;
mod usable;

pub(crate) use affinity::NodeAffinity;
pub(crate) use algorithm::Algorithm;
pub(crate) use bounds::{Bounds, Reach};
pub(crate) use device_affinity::DeviceAffinity;
pub(crate) use device_models::{DeviceModels, core_mhz};
pub(crate) use front::{Front, Sieve};
pub(crate) use key::Key;
pub(crate) use pack::stranded;
pub(crate) use preemption_cost::{lost_work_score, preemption_score};
pub(crate) use property::{NO_VALUE, Property};
pub use scan::vector_level;
pub(crate) use scan::{Columns, LANES, Scan};
pub(crate) use score::{DeviceTerms, ScoreInputs, Scorer, Terms, mean, mean_with_spread};
pub(crate) use spread::{SpreadValues, Spreads, blocks as spread_blocks};
pub(crate) use task_mix::{DeviceLoss, TaskMix, Vacancy, mean_request, shapes_of_pool};
pub(crate) use tournament::Tournament;
pub(crate) use usable::MAX_SHAPES;
