//! Introduction of new clients by token.

use control::introduction::{Expected, introduces};
use model::{IntroductionRules, Nanos, Timestamp};

#[test]
fn an_introduction_is_for_one_name_and_pool_and_a_short_time() {
    let rules = IntroductionRules::default();
    let claims = |name: &str, pool: &str, minutes| {
        let expected =
            Expected { name: name.to_owned(), pool: pool.to_owned(), ttl: Nanos::from_mins(minutes) };
        control::introduction::claims(&rules, "global", &expected, Timestamp(0), 7)
    };
    let mut node = testkit::node(1);
    node.name = "n1".into();
    node.pool = "gpu".into();
    let fits = |name: &str, pool: &str| introduces(&claims(name, pool, 0).unwrap(), "global", &node);
    assert!(fits("n1", "gpu") && fits("", "gpu"));
    assert!(!fits("n2", "gpu") && !fits("n1", "") && !fits("n1", "default"));
    let claims_of_n1 = claims("n1", "gpu", 0).unwrap();
    assert!(!introduces(&claims_of_n1, "west", &node));
    assert_eq!(
        (&claims_of_n1["exp"], &claims_of_n1["sub"]),
        (&300.into(), &"node-introduction:global:gpu:n1:default".into())
    );
    assert!(claims("n1", "gpu", 31).is_err() && claims("n1", "gpu", -1).is_err());
}
