//! Check results, DNS, the mesh and isolated namespaces, on hosts that are network namespaces.

mod certificates;
mod containers;
mod deployments;
mod gateways;
mod hosts;
mod isolation;
mod jobs;
mod manual;
mod names;
mod sidecars;

use harness::Need::{self, All, Installed, Program};
use harness::{POSTGRES, Test};

pub(crate) const PROGRAMS: Need = All(&[
    Program("dig"),
    Program("busybox"),
    Program("redis-server"),
    Program("haproxy"),
    POSTGRES,
    Installed("Envoy", || mesh::fixture::envoy_program().exists()),
]);

pub(crate) const TESTS: &[Test] = &[
    ("networking_names_follow_health_and_outlast_agents", names::follow_health_and_outlast_agents),
    ("networking_an_upgraded_client_keeps_its_resolvers", names::upgraded_client_needs_the_setting),
    ("networking_databases_are_reached_through_the_mesh_only", sidecars::databases),
    ("networking_proxies_outlive_agents_and_keys", sidecars::outlive_agents_and_keys),
    ("networking_a_canary_deployment_loses_no_request", deployments::lose_no_request),
    ("networking_gateways_lead_in_and_out", gateways::lead_in_and_out),
    ("networking_an_isolated_namespace_drops_the_others", isolation::drops_other_namespaces),
    ("networking_the_manual_runs_as_written", manual::runs_as_written),
];

pub(crate) const WITH_CONTAINERS: &[Test] = &[
    ("networking_docker_containers_find_services", containers::of_docker),
    ("networking_podman_containers_find_services", containers::of_podman),
];
