//! The faults that orders inject into a running dev cluster.
//!
//! Limits: a killed agent is one whose machine has lost its power: nobody hears a last word, and its tasks end.

use std::net::SocketAddr;
use std::time::Duration;

use super::actor::{Actor, Stage};
use crate::dev::Order;
use crate::server_link::simulated::Fleet;

/// Longest delay in ms: connections are given up after a few seconds of silence.
const MAX_DELAY: u64 = 10_000;

impl Stage {
    /// Carries an order out and returns what there is to say.
    pub(super) async fn obey(
        &self,
        actors: &mut [Actor],
        fleet: Option<&mut Fleet>,
        order: &Order,
    ) -> Result<String, String> {
        match order {
            Order::Partition { one, other } => {
                let (left, right) = (find(actors, one)?, find(actors, other)?);
                if left.iter().any(|at| right.contains(at)) {
                    return Err(format!("{one} and {other} are not apart"));
                }
                let addresses =
                    |of: &[usize]| of.iter().map(|at| actors[*at].rpc).collect::<Vec<SocketAddr>>();
                let (of_left, of_right) = (addresses(&left), addresses(&right));
                left.iter().for_each(|at| actors[*at].faults.cut(of_right.iter().copied()));
                right.iter().for_each(|at| actors[*at].faults.cut(of_left.iter().copied()));
                Ok(format!("{one} and {other} cannot reach each other"))
            }
            Order::Kill { name } => {
                if fleet.is_some_and(|fleet| fleet.lose(name)) {
                    return Ok(format!("{name} is lost; 'nomadctl dev heal' brings it back"));
                }
                let actor = agent(actors, name)?;
                if !actor.kill() {
                    return Err(format!("{name} does not run"));
                }
                Ok(format!("{name} is dead; 'nomadctl dev heal' starts it again"))
            }
            Order::Slow { name, millis } => {
                if *millis > MAX_DELAY {
                    return Err(format!("a delay has at most {MAX_DELAY} ms"));
                }
                agent(actors, name)?.faults.delay(Duration::from_millis(*millis));
                Ok(format!("what {name} sends arrives {millis} ms late"))
            }
            Order::Heal => {
                if let Some(fleet) = fleet {
                    fleet.heal();
                }
                actors.iter().for_each(|actor| actor.faults.heal());
                let started = self.revive(actors).await.map_err(|error| wire::with_causes(&error))?;
                let again = if started.is_empty() {
                    String::new()
                } else {
                    format!("; {} started again", started.join(", "))
                };
                Ok(format!("the network is good{again}"))
            }
        }
    }
}

/// The agents that a name means: one, or all of a region.
fn find(actors: &[Actor], name: &str) -> Result<Vec<usize>, String> {
    let is_meant = |actor: &Actor| actor.name == name || actor.region.as_str() == name;
    let found: Vec<usize> = (0..actors.len()).filter(|at| is_meant(&actors[*at])).collect();
    if found.is_empty() { Err(unknown(actors, name)) } else { Ok(found) }
}

fn agent<'a>(actors: &'a mut [Actor], name: &str) -> Result<&'a mut Actor, String> {
    let at = actors.iter().position(|actor| actor.name == name).ok_or_else(|| unknown(actors, name))?;
    Ok(&mut actors[at])
}

fn unknown(actors: &[Actor], name: &str) -> String {
    let mut names: Vec<&str> = actors.iter().map(|actor| actor.region.as_str()).collect();
    names.dedup();
    names.extend(actors.iter().map(|actor| actor.name.as_str()));
    format!("there is no {name:?} here, but {}", names.join(", "))
}
