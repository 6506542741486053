//! Lists: their order and their filters.

use model::Node;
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
