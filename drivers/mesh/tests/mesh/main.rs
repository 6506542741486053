//! Proxies as processes, between servers and callers in the test. The test's binary is the proxy too.
#![expect(clippy::unwrap_used, reason = "without a harness clippy does not know that these are tests")]

mod envoy;
mod gateways;
mod mishaps;
mod refusals;
mod relaying;
mod rig;

use std::process::ExitCode;

use harness::{Need, Suite, Test};
use rustix::process::{Resource, getrlimit};

const MANY_FILES: Need = Need::Host("a limit of 12,000 open files", || {
    getrlimit(Resource::Nofile).maximum.is_none_or(|limit| limit >= 12_000)
});

const ENVOY: Need = Need::Installed("Envoy", || mesh::fixture::envoy_program().exists());

const TESTS: &[Test] = &[
    ("bytes_pass_both_ways_and_each_way_ends_alone", relaying::half_closed),
    ("a_broken_stream_does_not_look_complete", relaying::reset_is_passed_on),
    ("a_caller_waits_for_its_upstream_and_skips_dead_instances", relaying::search),
    ("new_routes_and_certificates_cut_no_connection", relaying::files_change),
    ("an_upstream_listens_on_a_socket", relaying::unix_socket),
    ("an_intention_refuses_new_connections_and_closes_open_ones", refusals::denied),
    ("callers_with_bad_certificates_are_refused_and_named", refusals::bad_callers),
    ("an_instance_with_another_services_certificate_gets_no_byte", refusals::wrong_service),
    ("only_exposed_paths_pass_also_on_a_kept_connection", gateways::expose),
    ("ingress_routes_each_request_by_its_host", gateways::ingress),
    ("ingress_carries_upgrades_and_http2", gateways::other_protocols),
    ("a_terminating_gateway_speaks_for_each_linked_service", gateways::terminating),
    ("a_terminating_gateway_trusts_a_self_signed_service", gateways::self_signed_service),
    ("visitors_share_connections_to_the_instances_that_work", gateways::shared_connections),
    ("a_gateway_ignores_reloads_and_finishes_requests_at_its_stop", gateways::draining),
    ("a_half_closed_visitor_is_answered_and_one_who_left_is_forgotten", gateways::departures),
    ("a_hung_instance_costs_only_the_connect_timeout", relaying::hung_instance),
    ("a_broken_answer_or_tunnel_resets_the_visitor", mishaps::broken_answers),
    ("an_early_answer_reaches_a_visitor_who_uploads", mishaps::early_answer),
    ("the_service_decides_whether_an_upload_continues", mishaps::expectations),
    ("a_broken_upload_is_not_blamed_on_the_service", mishaps::broken_upload),
    ("a_coded_body_does_not_pass_without_its_label", mishaps::transfer_codings),
    ("an_ambiguous_host_is_refused", mishaps::ambiguous_hosts),
    ("h2c_is_withheld_and_a_required_upgrade_is_named", mishaps::upgrades),
    ("a_session_ends_with_its_certificate", refusals::expired_session),
];

fn main() -> ExitCode {
    if std::env::args().nth(1).as_deref() == Some(mesh::SUBCOMMAND) {
        return mesh::main();
    }
    sandbox::open_files::raise();
    let many: &[Test] = &[("ten_thousand_connections_keep_their_bytes_apart", relaying::many_connections)];
    let compared: &[Test] = &[("generated_requests_arrive_as_through_envoy", envoy::compare)];
    Suite::new(&[(&[], TESTS), (&[MANY_FILES], many), (&[ENVOY], compared)]).run().exit_code()
}
