//! Lists: their order and their filters.

use std::sync::Arc;

use model::{DrainStrategy, Nanos, Node};
use state::{Builder, State};
use web::{Expression, Reader, Record};

use super::{NOW, ask, node, read, text};

/// Clients named `node-1`, `node-2` and so on.
fn fleet(count: u64) -> State {
    let nodes = (1..=count).map(|number| Node { status: node().status, ..testkit::node(number) });
    Builder::new().now(NOW).index(9).nodes(nodes).build()
}

#[test]
fn clients_are_ordered_by_the_numbers_in_their_names() {
    let state = fleet(25);
    let listed = |sort: &str, page: &str| -> Vec<u32> {
        let question = ask(&[("sort", sort), ("rows", "10"), ("page", page)]);
        let page = text(&read(&|_| true, |reader| web::clients(&state, reader, &question)));
        page.split_whitespace().filter_map(|word| word.strip_prefix("node-")?.parse().ok()).collect()
    };
    assert_eq!(listed("", "1"), Vec::from_iter(1..=10));
    assert_eq!(listed("client", "2"), Vec::from_iter(11..=20));
    assert_eq!(listed("-client", "1"), Vec::from_iter((16..=25).rev()));
    assert_eq!(listed("-client", "99"), [5, 4, 3, 2, 1]);
}

#[test]
fn an_expression_takes_the_place_of_the_words_of_a_filter() {
    let (state, question) = (fleet(3), ask(&[("q", "Name == \"node-2\"")]));
    let listed = |expression: Expression<'_>| {
        text(&read(&|_| true, |reader| {
            web::clients(&state, &Reader { expression: Some(expression), ..*reader }, &question)
        }))
    };
    let page = listed(&|record| Ok(matches!(record, Record::Node(node) if &*node.name == "node-2")));
    assert!(page.contains("node-2") && !page.contains("node-1"), "{page}");
    assert!(listed(&|_| Err("no such field".to_owned())).contains("no such field"));
}

#[test]
fn the_map_of_many_clients_takes_a_few_bytes_for_each() {
    let state = fleet(3_000);
    let page = read(&|_| true, |reader| web::topology(&state, reader, &ask(&[]), None));
    assert!(page.html.contains(&format!(">{}</a>", "\u{a0}".repeat(1_000))), "{}", page.html);
    assert!(page.html.matches('<').count() < 500, "{}", page.html);
    assert!(page.html.len() < 6 * 3_000, "{}", page.html.len());
}

#[test]
fn the_map_tells_reasons_apart_by_letters_the_most_common_first() {
    let state = fleet(5);
    let said =
        [None, Some("rack = r1"), Some("memory"), Some("memory")].map(|reason| reason.map(str::to_owned));
    let nodes = state.nodes().map(|node| node.id).zip(said).collect();
    let reasons = web::Reasons { group: "g".to_owned(), nodes };
    let page = text(&read(&|_| true, |reader| web::topology(&state, reader, &ask(&[]), Some(&reasons))));
    assert!(page.contains("fits: 1 Amemory: 2 Brack = r1: 1 –not ready"), "{page}");
    assert_eq!(page.matches("; memory").count(), 2, "{page}");
}

#[test]
fn the_map_draws_allocations_to_size_and_names_those_that_the_reader_may_see() {
    let state = super::cluster();
    let alloc = state.allocs().find(|alloc| !alloc.is_terminal()).unwrap();
    let map = |may: &dyn Fn(web::Right<'_>) -> bool| {
        read(may, |reader| web::topology(&state, reader, &ask(&[]), None)).html
    };
    let (open, hidden) = (map(&|_| true), map(&|right| matches!(right, web::Right::ReadNodes)));

    let widths = |html: &str| -> Vec<String> {
        html.split(" width=\"").skip(1).map(|rest| rest.split('"').next().unwrap().to_owned()).collect()
    };
    expect_test::expect!["100.00% 100.00% 12.50% 3.12%"].assert_eq(&widths(&open).join(" "));
    assert_eq!(widths(&open), widths(&hidden));
    for name in [alloc.id.to_string(), alloc.name().to_string()] {
        assert!(open.contains(&name) && !hidden.contains(&name), "{name} in {hidden}");
    }
}

#[test]
fn the_map_explains_only_jobs_that_the_reader_may_see() {
    let (state, question) = (super::cluster(), ask(&[("job", "render"), ("colour", "reason")]));
    assert_eq!(web::mapped_job(&state, &question, "*", &|_| true), Some(testkit::job("render").key()));
    assert_eq!(web::mapped_job(&state, &question, "*", &|_| false), None);
    assert_eq!(web::mapped_job(&state, &ask(&[("job", "render")]), "*", &|_| true), None);
}

#[test]
fn the_groups_of_the_map_are_ordered_by_the_numbers_in_their_names() {
    let nodes = [2, 10].map(|at| Node { datacenter: format!("dc{at}").as_str().into(), ..testkit::node(at) });
    let state = Builder::new().now(NOW).index(9).nodes(nodes).build();
    let page = text(&read(&|_| true, |reader| web::topology(&state, reader, &ask(&[]), None)));
    assert!(page.find("dc2").unwrap() < page.find("dc10").unwrap(), "{page}");
}

#[test]
fn a_job_that_waits_for_room_leads_to_the_map_of_reasons() {
    let (state, key) = (super::cluster(), testkit::job("render").key());
    let page = read(&|_| true, |reader| web::job(&state, reader, &ask(&[]), &key, None).unwrap());
    assert!(page.html.contains("&amp;colour=reason"), "{}", page.html);
    let question = ask(&[("job", "render")]);
    let map = text(&read(&|_| true, |reader| web::topology(&state, reader, &question, None)));
    assert!(map.contains("render does not run on any client."), "{map}");
}

#[test]
fn a_simulation_names_a_client_unless_another_has_the_same_name() {
    let id = node().id.to_string();
    let page = |state: &State| {
        read(&|_| true, |reader| web::what_if(state, reader, &ask(&[("drain", &id)]), None, &[])).html
    };
    assert!(page(&fleet(2)).contains("value=\"node-1\""));
    let twin = Node { name: node().name, ..testkit::node(2) };
    let twins = Builder::new().now(NOW).index(9).nodes([node(), twin]).build();
    assert!(page(&twins).contains(&format!("value=\"{id}\"")));
}

#[test]
fn a_draining_client_says_what_is_left_and_offers_no_room() {
    let page = |node: Node| {
        let alloc = testkit::running(testkit::alloc(&Arc::new(testkit::job("web")), 0, &node), NOW);
        let id = node.id;
        let state = Builder::new().now(NOW).index(9).node(node).job(testkit::job("web")).alloc(alloc).build();
        text(&read(&|_| true, |reader| web::client(&state, reader, &ask(&[]), id).expect("it exists")))
    };
    let drain = DrainStrategy {
        deadline: Nanos::from_mins(1),
        ignore_system_jobs: false,
        force_deadline: NOW,
        started_at: NOW,
        by_itself: false,
    };
    let (ready, draining) = (page(node()), page(Node { drain: Some(drain), ..node() }));
    assert!(draining.contains("at the latest. 1 allocation still running."), "{draining}");
    for offer in ["Can it be drained?", "still fits"] {
        assert!(ready.contains(offer) && !draining.contains(offer), "{ready}{draining}");
    }
}

#[test]
fn the_links_to_other_pages_come_after_the_bar_that_would_cover_them() {
    let state = fleet(25);
    let html = read(&|_| true, |reader| web::clients(&state, reader, &ask(&[("rows", "10")]))).html;
    assert!(html.find("id=\"selection\"").unwrap() < html.find("rel=\"next\"").unwrap(), "{html}");
}
