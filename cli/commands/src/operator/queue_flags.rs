//! The flags of `operator scheduler set-config` for holds and fair shares.

use frontend::CommandError;
use model::Nanos;
use serde_json::{Map, Value};

#[derive(clap::Args, Debug)]
pub(super) struct QueueFlags {
    /// Hold room that becomes free for the job at the head of the queue
    #[arg(long, value_name = "true|false")]
    holds: Option<bool>,

    /// Time after which a hold expires, such as 6h
    #[arg(long, value_name = "duration")]
    hold_limit: Option<Nanos>,

    /// Order jobs of one priority by their namespace's use of the cluster
    #[arg(long, value_name = "true|false")]
    fair_share: Option<bool>,

    /// Time after which past use counts half, such as 24h
    #[arg(long, value_name = "duration")]
    fair_share_half_life: Option<Nanos>,

    /// Weight of a namespace, 1 by default; can be repeated
    #[arg(long, value_name = "namespace=weight", value_parser = weight)]
    fair_share_weight: Vec<(String, f64)>,
}

impl QueueFlags {
    /// Writes the flags that were given into a scheduler configuration.
    ///
    /// # Errors
    /// The servers do not have these settings, and would ignore them.
    pub(super) fn change(&self, config: &mut Value) -> Result<(), CommandError> {
        let given = [
            ("HoldsEnabled", self.holds.map(Value::from)),
            ("HoldLimit", self.hold_limit.map(|limit| limit.0.into())),
            ("FairShareEnabled", self.fair_share.map(Value::from)),
            ("FairShareHalfLife", self.fair_share_half_life.map(|half_life| half_life.0.into())),
        ];
        let given: Map<String, Value> =
            given.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))).collect();
        if given.is_empty() && self.fair_share_weight.is_empty() {
            return Ok(());
        }

        let Some(queue) = config.get_mut("QueueConfig").and_then(Value::as_object_mut) else {
            return Err(CommandError::invalid(
                "Holds and fair shares need servers of nomadctl 0.3.0 or later",
            ));
        };
        queue.extend(given);

        let mut weights =
            queue.get("FairShareWeights").and_then(Value::as_object).cloned().unwrap_or_default();
        weights.extend(
            self.fair_share_weight
                .iter()
                .map(|(namespace, weight)| (namespace.clone(), Value::from(*weight))),
        );
        weights.retain(|_, weight| *weight != 1.0);
        queue.insert("FairShareWeights".to_owned(), weights.into());
        Ok(())
    }
}

#[derive(Debug, thiserror::Error)]
#[error("expected a namespace and a number, such as research=2")]
struct WeightError;

fn weight(text: &str) -> Result<(String, f64), WeightError> {
    let (namespace, weight) =
        text.split_once('=').filter(|(namespace, _)| !namespace.is_empty()).ok_or(WeightError)?;
    let weight = weight.parse().ok().filter(|weight: &f64| weight.is_finite()).ok_or(WeightError)?;
    Ok((namespace.to_owned(), weight))
}
