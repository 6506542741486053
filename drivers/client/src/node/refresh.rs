//! Noticing that a driver has come or gone, or that the node has no room to work, and telling the servers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::{DriverInfo, Name, Node, NodeEvent};

use super::host::of_drivers;
use crate::clock;
use crate::node_record::Shortage;
use crate::shared::Shared;

const EVERY: Duration = Duration::from_secs(30);
/// Conditions that come together share one registration.
const ANNOUNCE_PAUSE: Duration = Duration::from_secs(1);
/// An attribute that a node has while it has no room. It makes the node one of another class: a job that waited for it is
/// looked at again only when its class is not the one that was ruled out.
const FULL: &str = "storage.full";
/// Events that wait for a server; older ones go.
const MAX_EVENTS: usize = 16;

/// Asks the drivers every half a minute, when a plugin or a daemon changes, and when the node has run out of room or has some again, for ever.
pub(crate) async fn run(shared: Arc<Shared>) {
    let mut shortage = shared.node.shortage.subscribe();
    let mut plugins = shared.drivers.plugin_changes();
    let mut told = shortage.borrow().clone();
    let mut untold: Vec<NodeEvent> = told.iter().map(|why| event_of_room(Some(why))).collect();
    // Room may have run out or come back before the subscription.
    if told.is_some() || shared.node.current().attributes.contains_key(FULL) {
        shortage.mark_changed();
    }
    loop {
        tokio::select! {
            () = tokio::time::sleep(EVERY) => {}
            Ok(()) = shortage.changed() => {}
            () = shared.drivers.daemon_changed() => {}
            Ok(()) = plugins.changed() => {}
        }
        let why = shortage.borrow_and_update().clone();
        let found = shared.drivers.fingerprint().await;
        for (name, info) in &found {
            let failure = (info.detected && !info.healthy)
                .then(|| format!("driver {name} does not work: {}", info.description));
            shared.conditions.report(model::ConditionKind::Driver, name, failure);
        }
        let found = match &why {
            Some(why) => without_room(found, why),
            None => found,
        };
        let before = shared.node.current();
        if let Some(drivers) = changed(&before.drivers, found) {
            if why == told {
                untold.extend(events(&before.drivers, &drivers));
            } else {
                untold.push(event_of_room(why.as_ref()));
            }
            shared.node.change(|node| set_drivers(node, drivers, why.is_some()));
            told = why;
        }
        untold.drain(..untold.len().saturating_sub(MAX_EVENTS));
        if !untold.is_empty() {
            match shared.link.events(untold.clone()).await {
                Ok(()) => untold.clear(),
                Err(error) => tracing::debug!(%error, "events of the node were not taken"),
            }
        }
    }
}

/// Keeps the node's record of its conditions up to date, for ever.
pub(crate) async fn announce_conditions(shared: Arc<Shared>) {
    let mut conditions = shared.conditions.watch();
    loop {
        let mut listed = conditions.borrow_and_update().clone();
        // It would be over by the time that it reached a server.
        listed.retain(|condition| condition.kind != model::ConditionKind::Servers);
        if shared.node.current().conditions != listed {
            shared.node.change(|node| node.conditions = listed);
        }
        tokio::time::sleep(ANNOUNCE_PAUSE).await;
        conditions.changed().await.expect("the client owns the sender");
    }
}

/// Makes a node one that takes no new allocations.
pub(super) fn mark_full(node: &mut Node, why: &Shortage) {
    let drivers = without_room(node.drivers.clone(), why);
    set_drivers(node, drivers, true);
}

fn set_drivers(node: &mut Node, drivers: BTreeMap<Name, DriverInfo>, is_full: bool) {
    node.attributes.retain(|key, _| !is_of_a_driver(key, &drivers) && **key != *FULL);
    node.attributes.extend(of_drivers(&drivers));
    node.attributes.extend(is_full.then(|| (Name::from(FULL), Name::from("true"))));
    node.drivers = drivers;
}

/// The drivers of a node that can start nothing, and why: those that are there do not work.
fn without_room(mut drivers: BTreeMap<Name, DriverInfo>, why: &Shortage) -> BTreeMap<Name, DriverInfo> {
    for info in drivers.values_mut().filter(|info| info.detected) {
        info.healthy = false;
        info.description = Name::from(why.to_string());
    }
    drivers
}

/// Says why a node takes no new allocations, or that it does again.
fn event_of_room(why: Option<&Shortage>) -> NodeEvent {
    let message = match why {
        Some(why) => format!("No new allocations until {}: {why}", why.remedy()),
        None => "The disk is usable again: new allocations are taken".to_owned(),
    };
    NodeEvent {
        time: clock::now(),
        subsystem: Name::from("Storage"),
        message: Name::from(message),
        details: BTreeMap::new(),
        create_index: 0,
    }
}

/// Whether an attribute is one that a driver adds.
fn is_of_a_driver(key: &str, drivers: &BTreeMap<Name, DriverInfo>) -> bool {
    let name = key.strip_prefix("driver.").and_then(|rest| rest.split('.').next());
    name.is_some_and(|name| drivers.contains_key(name))
}

/// Returns the drivers as they are now, if any has changed; the others keep the time of their last change.
fn changed(
    before: &BTreeMap<Name, DriverInfo>,
    mut found: BTreeMap<Name, DriverInfo>,
) -> Option<BTreeMap<Name, DriverInfo>> {
    for (name, info) in &mut found {
        if let Some(before) = before.get(name) {
            let now = std::mem::replace(&mut info.updated_at, before.updated_at);
            if info != before {
                info.updated_at = now;
            }
        }
    }
    (found != *before).then_some(found)
}

/// Says of each driver whose health has changed what it is now.
fn events(before: &BTreeMap<Name, DriverInfo>, now: &BTreeMap<Name, DriverInfo>) -> Vec<NodeEvent> {
    let changed =
        now.iter().filter(|(name, info)| before.get(*name).is_none_or(|old| old.healthy != info.healthy));
    let event = |(name, info): (&Name, &DriverInfo)| NodeEvent {
        time: info.updated_at,
        subsystem: Name::from("Driver"),
        message: Name::clone(&info.description),
        details: BTreeMap::from([(Name::from("driver"), Name::clone(name))]),
        create_index: 0,
    };
    changed.map(event).collect()
}

#[cfg(test)]
mod tests {
    use model::Timestamp;

    use super::*;

    fn driver(healthy: bool, at: i64) -> DriverInfo {
        DriverInfo {
            detected: true,
            healthy,
            description: Name::from(""),
            updated_at: Timestamp(at),
            attributes: BTreeMap::new(),
            unconfined: false,
        }
    }

    #[test]
    fn only_what_changed_gets_a_new_time() {
        let drivers = |a, b| BTreeMap::from([(Name::from("a"), a), (Name::from("b"), b)]);
        let before = drivers(driver(true, 1), driver(true, 1));
        assert_eq!(changed(&before, drivers(driver(true, 2), driver(true, 2))), None);
        let after = changed(&before, drivers(driver(false, 2), driver(true, 2)));
        let expected = drivers(driver(false, 2), driver(true, 1));
        let told: Vec<String> = events(&before, &expected)
            .iter()
            .map(|event| format!("{} {} {}", event.time.0, event.subsystem, event.details["driver"]))
            .collect();
        assert_eq!(told, ["2 Driver a"]);
        assert_eq!(after, Some(expected));
    }

    #[test]
    fn without_room_no_driver_that_is_there_works() {
        let absent = DriverInfo { detected: false, ..driver(false, 1) };
        let drivers = BTreeMap::from([(Name::from("a"), driver(true, 1)), (Name::from("b"), absent.clone())]);
        let full = without_room(drivers, &Shortage::Full("/data".into()));
        assert_eq!((full["a"].healthy, &*full["a"].description), (false, "the disk of /data is full"));
        assert_eq!(full["b"], absent);
    }
}
