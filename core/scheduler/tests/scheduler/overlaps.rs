//! Nodes on which a stopping allocation and its replacement hold the same resources.

use std::sync::Arc;

use model::Plan;
use scheduler::{Options, schedule, verify};

use crate::world::World;

const PORT_80: &str = r#"{"Group": {"Networks": [{"ReservedPorts": [{"Label": "p", "Value": 80}]}]}}"#;
const OWN_VOLUME: &str = r#"{"Group": {"Volumes": {"v": {"Type": "host", "Source": "v", "AccessMode": "single-node-single-writer"}}}}"#;

/// For each exclusive resource, what the job says and what its allocations hold.
const RESOURCES: [(&str, &str); 4] =
    [(PORT_80, "port=80"), ("", "cores=0"), ("", "device=nvidia/gpu/H200:0"), (OWN_VOLUME, "")];

/// Returns the verified plan for the job `web`, on a node where the job `db` is being replaced.
fn plan_during_overlap((db, held): (&str, &str), web: &str) -> Plan {
    let world = World::parse(&format!(
        "node a cores=8 volume.v=rw
         job db service {db}
         alloc db 0 a running id=old desired=stop {held}
         alloc db 0 a pending id=new previous=old {held}
         {web}
         eval web job-register"
    ));

    let state = Arc::new(world.state);
    let options = Options { now: world.now, ..Options::default() };
    let outcome = schedule(&state, &world.eval.unwrap(), &options).unwrap();
    verify(&state, outcome.plan, &[]).plan
}

#[test]
fn the_node_takes_other_work() {
    for resource in RESOURCES {
        assert_eq!(plan_during_overlap(resource, "job web service").placements.len(), 1, "{resource:?}");
    }
}

#[test]
fn the_resource_itself_stays_taken() {
    for resource in [(PORT_80, "port=80"), (OWN_VOLUME, "")] {
        let web = format!("job web service {}", resource.0);
        assert!(plan_during_overlap(resource, &web).placements.is_empty(), "{resource:?}");
    }
}

#[test]
fn other_jobs_are_still_updated_in_place() {
    let web = "job web service\nalloc web 0 a running\nversion web prio=60";
    for resource in RESOURCES.into_iter().chain([("mem=5000", "")]) {
        let plan = plan_during_overlap(resource, web);
        assert_eq!((plan.updates.len(), plan.stops.len()), (1, 0), "{resource:?}");
    }
}
