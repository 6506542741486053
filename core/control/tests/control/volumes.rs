//! Placement of dynamic volumes.

use model::{Constraint, DynamicVolume, HostVolume, Name};
use state::{Builder, State};
use testkit::{node, node_id};

use control::request::place_volume;

/// Three nodes: 0 has a volume already, 1 has no plugin, 2 has both a plugin and room.
fn state() -> State {
    let mut nodes = [node(0), node(1), node(2)];
    let plugin = Name::from("plugins.host_volume.mkdir.version");
    for at in [0, 2] {
        nodes[at].attributes.insert(plugin.clone(), "0.0.1".into());
    }
    let other = HostVolume { id: "x".into(), ..HostVolume::default() };
    nodes[0].host_volumes.insert("other".into(), other);
    Builder::new().nodes(nodes).build()
}

#[test]
fn a_volume_goes_to_the_suitable_node_with_the_fewest() {
    let state = state();
    let place = |change: &dyn Fn(&mut DynamicVolume)| {
        let mut volume = DynamicVolume {
            name: "data".to_owned(),
            plugin_id: "mkdir".to_owned(),
            namespace: "default".to_owned(),
            ..DynamicVolume::default()
        };
        change(&mut volume);
        place_volume(&state, &volume).map(|node| node.id).map_err(|error| error.to_string())
    };
    assert_eq!(place(&|_| {}), Ok(node_id(2)));
    assert_eq!(place(&|volume| volume.node_id = node_id(0).to_string()), Ok(node_id(0)));
    for (reason, change) in [
        ("no host volume plugin \"mkdir\"", &|volume| volume.node_id = node_id(1).to_string()),
        ("node \"nope\" not found", &|volume| volume.node_id = "nope".to_owned()),
        ("\"x\": it does not exist", &|volume| volume.id = "x".to_owned()),
        ("in pool \"default\"", &|volume| volume.node_pool = "gpu".to_owned()),
        ("another volume of that name", &|volume| {
            (volume.node_id, volume.name) = (node_id(0).to_string(), "other".to_owned());
        }),
        ("does not meet ${attr.kernel.name} = plan9", &|volume| {
            volume.constraints.push(Constraint {
                ltarget: "${attr.kernel.name}".to_owned(),
                rtarget: "plan9".to_owned(),
                operand: "=".into(),
            });
        }),
    ] as [(&str, &dyn Fn(&mut DynamicVolume)); 6]
    {
        let refused = place(change).expect_err(reason);
        assert!(refused.contains(reason), "{refused}");
    }
}
