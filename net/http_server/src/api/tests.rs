//! Requests against a small table, without a socket.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use expect_test::{Expect, expect};
use futures::future::BoxFuture;
use http_body_util::BodyExt;
use parking_lot::Mutex;
use serde_json::json;
use tower::ServiceExt;
use wire::http::ListenerKind;

use super::*;
use crate::authorize::{Capability, On, Permit, Scope};
use crate::query::Consistency;
use crate::route::{Method, handler};
use crate::{Contact, Destination, Position, Watch};

/// An agent without a state: it says where it would forward to.
struct Agent {
    position: Mutex<Position>,
    /// The leaders that it finds as a follower, one after the other; beyond them it wins the election itself.
    leaders: Mutex<std::slice::Iter<'static, &'static str>>,
    /// Whether the token "guest" is no longer valid.
    expired: AtomicBool,
    /// Whether another server leads, which it learns at a read barrier.
    is_replaced: AtomicBool,
}

impl Agent {
    fn at(position: Position) -> Arc<Agent> {
        Self::finding(position, &["other:4647"])
    }

    fn finding(position: Position, leaders: &'static [&'static str]) -> Arc<Agent> {
        let (position, leaders) = (Mutex::new(position), Mutex::new(leaders.iter()));
        Arc::new(Agent { position, leaders, expired: false.into(), is_replaced: false.into() })
    }
}

impl Watch for Agent {
    type Snapshot = ();
    type Topic = ();

    fn snapshot(&self) {}

    fn changed<'a>(&'a self, (): &'a (), _: &'a [()]) -> BoxFuture<'a, ()> {
        Box::pin(std::future::pending())
    }
}

/// The token "reader" may read jobs in the namespace "web".
struct Reader;

impl Permit for Reader {
    fn allows(&self, capability: Capability, on: On<'_>) -> bool {
        capability == Capability::Namespace("read-job")
            && matches!(on, On::Namespace("web") | On::AnyNamespace)
    }
}

impl Backend for Agent {
    fn region(&self) -> &str {
        "global"
    }

    fn position(&self) -> Position {
        *self.position.lock()
    }

    fn find_leader(&self) -> BoxFuture<'_, Result<Option<String>, ApiError>> {
        Box::pin(async { Ok(self.leaders.lock().next().map(|address| (*address).to_owned())) })
    }

    fn contact(&self) -> Contact {
        Contact { known_leader: true, last_contact_ms: 0 }
    }

    fn prepare_read(&self, _: Consistency) -> BoxFuture<'_, Result<(), ApiError>> {
        if self.is_replaced.load(Ordering::Relaxed) {
            *self.position.lock() = Position::Follower;
        }
        Box::pin(async { Ok(()) })
    }

    fn forward(&self, to: Destination, _: Request) -> BoxFuture<'_, Result<Response, ApiError>> {
        Box::pin(async move {
            if to == Destination::Region("atlantis".to_owned()) {
                return Err(ApiError::no_region());
            }
            if to == Destination::Leader("dead".to_owned()) {
                return Err(ApiError::internal("rpc error: timed out"));
            }
            Ok(Response::new(Body::from(format!("forwarded to {to:?}"))))
        })
    }

    fn authenticate<'a>(&'a self, caller: &'a Caller) -> BoxFuture<'a, Result<Arc<dyn Permit>, ApiError>> {
        Box::pin(async move {
            Ok(match caller.token.as_ref().map(Token::secret) {
                Some("guest") if self.expired.load(Ordering::Relaxed) => {
                    return Err(ApiError::permission_denied());
                }
                Some("unknown") => return Err(ApiError::permission_denied()),
                Some("reader" | "guest") => Arc::new(Reader) as Arc<dyn Permit>,
                _ => Arc::new(crate::authorize::Management),
            })
        })
    }
}

fn routes() -> RouteTable<Agent> {
    let route = |method, path, reach, handler| Route {
        method,
        path,
        capability: &[Capability::Namespace("read-job")],
        scope: Scope::Namespace,
        filter: Filter::None,
        reach,
        handler,
    };
    RouteTable::new([
        Route {
            filter: Filter::Entries,
            ..route(
                Method::Get,
                "/v1/jobs",
                Reach::Region,
                handler(|call: Call<Agent>| async move {
                    let jobs = [("default", "a"), ("web", "b")];
                    let seen = call.authorized.filter(jobs, |(namespace, _)| On::Namespace(namespace));
                    let seen = seen.map(|(_, id)| json!({ "ID": id, "Html": "<&>" }));
                    Ok(Reply::list(&seen)?.with_meta(call.read_meta(7).with_next_token("default.ç")))
                }),
            )
        },
        route(
            Method::Write,
            "/v1/jobs",
            Reach::Leader,
            handler(|mut call: Call<Agent>| async move {
                let job = call.take_json().await?;
                Ok(Reply::json(&job["Job"])?.with_meta(crate::Meta::write(8)))
            }),
        ),
        route(
            Method::Get,
            "/v1/job/*id",
            Reach::Region,
            handler(|call: Call<Agent>| async move {
                Err::<Reply, _>(ApiError::not_found("job not found").with_meta(call.read_meta(7)))
            }),
        ),
        route(
            Method::Write,
            "/v1/refuse",
            Reach::Leader,
            handler(|mut call: Call<Agent>| async move {
                let is_known = call.take_json().await?["Known"] == true;
                Err::<Reply, _>(if is_known {
                    ApiError::permission_denied()
                } else {
                    ApiError::not_found("gone")
                })
            }),
        ),
        route(
            Method::Get,
            "/v1/large",
            Reach::Agent,
            handler(|_: Call<Agent>| async move { Reply::json(&"x".repeat(5000)) }),
        ),
    ])
}

/// Sends `METHOD PATH | header: value | … | > body` and returns the answer as text.
async fn ask(position: Position, request: &str) -> String {
    ask_agent(Agent::at(position), request).await
}

async fn ask_agent(agent: Arc<Agent>, request: &str) -> String {
    let api = Api::new(ApiConfig::default(), routes(), agent);
    let mut parts = request.split(" | ");
    let (method, path) = parts.next().unwrap().split_once(' ').unwrap();
    let mut builder = Request::builder().method(method).uri(path);
    let mut body = Body::empty();
    for part in parts {
        match part.strip_prefix("> ") {
            Some(text) => body = Body::from(text.to_owned()),
            None => {
                let (name, value) = part.split_once(": ").unwrap();
                builder = builder.header(name, value);
            }
        }
    }
    let mut request = builder.body(body).unwrap();
    request.extensions_mut().insert(ListenerKind::Tcp { peer: "10.0.0.1:1".parse().unwrap() });
    let response = api.oneshot(request).await.unwrap();
    let mut text = response.status().as_u16().to_string();
    for (name, value) in response.headers() {
        text += &format!(" {name}={}", str::from_utf8(value.as_bytes()).unwrap());
    }
    let body = response.into_body().collect().await.unwrap().to_bytes();
    format!("{text}\n    {}", String::from_utf8_lossy(&body[..body.len().min(200)]))
}

async fn check(position: Position, requests: &[&str], expected: Expect) {
    let mut seen = String::new();
    for request in requests {
        seen += &format!("{request}\n    {}\n", ask(position, request).await);
    }
    expected.assert_eq(&seen);
}

#[tokio::test]
async fn answers_carry_the_headers_that_clients_read() {
    check(
        Position::Leader,
        &[
            "GET /v1/jobs",
            "GET /v1/job/a%2Fb",
            "PUT /v1/jobs | > {\"Job\": {\"ID\": \"x\"}}",
            "POST /v1/jobs",
            "GET /v1/nothing",
            "DELETE /v1/jobs",
            "GET /",
            "GET /ui?ott=1",
            "GET //v1/jobs?index=1&wait=2s",
            "GET /v1/jobs?wait=abc",
        ],
        expect![[r#"
            GET /v1/jobs
                200 vary=Accept-Encoding content-type=application/json x-nomad-index=7 x-nomad-knownleader=true x-nomad-lastcontact=0 x-nomad-nexttoken=default.ç
                [{"ID":"a","Html":"<&>"},{"ID":"b","Html":"<&>"}]
            GET /v1/job/a%2Fb
                404 vary=Accept-Encoding content-type=text/plain; charset=utf-8 x-nomad-index=7 x-nomad-knownleader=true x-nomad-lastcontact=0 x-nomad-error-kind=not_found
                job not found
            PUT /v1/jobs | > {"Job": {"ID": "x"}}
                200 vary=Accept-Encoding content-type=application/json x-nomad-index=8
                {"ID":"x"}
            POST /v1/jobs
                400 vary=Accept-Encoding content-type=text/plain; charset=utf-8 x-nomad-error-kind=invalid
                Request body is empty
            GET /v1/nothing
                404 vary=Accept-Encoding x-nomad-error-kind=not_found
                
            DELETE /v1/jobs
                405 vary=Accept-Encoding content-type=text/plain; charset=utf-8 x-nomad-error-kind=invalid
                Invalid method
            GET /
                307 vary=Accept-Encoding content-type=text/html; charset=utf-8 location=/ui/
                <a href="/ui/">Temporary Redirect</a>.


            GET /ui?ott=1
                301 vary=Accept-Encoding content-type=text/html; charset=utf-8 location=ui/?ott=1
                <a href="ui/?ott=1">Moved Permanently</a>.


            GET //v1/jobs?index=1&wait=2s
                301 vary=Accept-Encoding content-type=text/html; charset=utf-8 location=/v1/jobs?index=1&wait=2s
                <a href="/v1/jobs?index=1&amp;wait=2s">Moved Permanently</a>.


            GET /v1/jobs?wait=abc
                400 vary=Accept-Encoding content-type=text/plain; charset=utf-8 x-nomad-error-kind=invalid
                Invalid wait time
        "#]],
    )
    .await;
}

#[tokio::test]
async fn requests_go_where_they_can_be_answered() {
    let requests = [
        "GET /v1/jobs",
        "GET /v1/jobs?stale",
        "PUT /v1/jobs",
        "GET /v1/jobs?region=eu",
        "GET /v1/jobs?region=global",
        "GET /v1/jobs?region=atlantis",
        "GET /v1/large?region=eu",
    ];
    let mut seen = String::new();
    for position in [Position::Leader, Position::Follower, Position::Client] {
        for request in requests {
            let answer = ask(position, request).await;
            let body = answer.lines().last().unwrap().trim();
            let place =
                if body.starts_with("forwarded") || body.starts_with("No path") { body } else { "here" };
            seen += &format!("{position:?} {request}: {place}\n");
        }
    }
    expect![[r#"
        Leader GET /v1/jobs: here
        Leader GET /v1/jobs?stale: here
        Leader PUT /v1/jobs: here
        Leader GET /v1/jobs?region=eu: forwarded to Region("eu")
        Leader GET /v1/jobs?region=global: here
        Leader GET /v1/jobs?region=atlantis: No path to region
        Leader GET /v1/large?region=eu: here
        Follower GET /v1/jobs: forwarded to Leader("other:4647")
        Follower GET /v1/jobs?stale: here
        Follower PUT /v1/jobs: forwarded to Leader("other:4647")
        Follower GET /v1/jobs?region=eu: forwarded to Region("eu")
        Follower GET /v1/jobs?region=global: forwarded to Leader("other:4647")
        Follower GET /v1/jobs?region=atlantis: No path to region
        Follower GET /v1/large?region=eu: here
        Client GET /v1/jobs: forwarded to Server
        Client GET /v1/jobs?stale: forwarded to Server
        Client PUT /v1/jobs: forwarded to Server
        Client GET /v1/jobs?region=eu: forwarded to Region("eu")
        Client GET /v1/jobs?region=global: forwarded to Server
        Client GET /v1/jobs?region=atlantis: No path to region
        Client GET /v1/large?region=eu: here
    "#]]
    .assert_eq(&seen);
}

#[tokio::test]
async fn the_winner_of_an_election_answers_what_waited_for_it() {
    for request in ["GET /v1/jobs", "PUT /v1/jobs | > {\"Job\": {\"ID\": \"x\"}}"] {
        let answer = ask_agent(Agent::finding(Position::Follower, &[]), request).await;
        assert!(answer.starts_with("200") && answer.contains("\"ID\""), "{answer}");
    }
}

#[tokio::test]
async fn only_a_plain_read_is_sent_again_when_its_leader_is_dead() {
    for (request, leaders, expected) in [
        ("GET /v1/jobs", &["dead", "next"][..], "forwarded to Leader(\"next\")"),
        ("GET /v1/jobs", &["dead"], "\"ID\""),
        ("GET /v1/jobs", &["dead", "dead", "next"], "timed out"),
        ("GET /v1/jobs?index=9", &["dead", "next"], "timed out"),
        ("PUT /v1/jobs", &["dead", "next"], "timed out"),
    ] {
        let answer = ask_agent(Agent::finding(Position::Follower, leaders), request).await;
        assert!(answer.contains(expected), "{request} to {leaders:?}: {answer}");
    }
}

#[tokio::test]
async fn only_a_server_that_still_leads_refuses_the_token_right_or_object_of_a_write() {
    for (request, status) in [
        ("PUT /v1/jobs | x-nomad-token: unknown | > {}", "403"),
        ("PUT /v1/refuse | > {\"Known\": true}", "403"),
        ("PUT /v1/refuse | > {}", "404"),
    ] {
        let answer = ask(Position::Leader, request).await;
        assert!(answer.starts_with(status), "{request}: {answer}");

        let replaced = Agent::at(Position::Leader);
        replaced.is_replaced.store(true, Ordering::Relaxed);
        let answer = ask_agent(replaced, request).await;
        assert!(answer.contains("x-nomad-error-kind=unavailable"), "{request}: {answer}");
    }
}

#[tokio::test]
async fn the_own_region_is_known_in_any_spelling() {
    let answer = ask(Position::Follower, "GET /v1/jobs?region=Global").await;
    assert!(answer.contains("forwarded to Leader"), "{answer}");
}

#[tokio::test]
async fn a_token_decides_what_is_seen() {
    check(
        Position::Leader,
        &[
            "GET /v1/jobs?namespace=* | x-nomad-token: reader",
            "GET /v1/jobs | x-nomad-token: reader",
            "PUT /v1/jobs | origin: http://evil.example",
        ],
        expect![[r#"
            GET /v1/jobs?namespace=* | x-nomad-token: reader
                200 vary=Accept-Encoding content-type=application/json x-nomad-index=7 x-nomad-knownleader=true x-nomad-lastcontact=0 x-nomad-nexttoken=default.ç
                [{"ID":"b","Html":"<&>"}]
            GET /v1/jobs | x-nomad-token: reader
                403 vary=Accept-Encoding content-type=text/plain; charset=utf-8 x-nomad-error-kind=permission_denied
                Permission denied
            PUT /v1/jobs | origin: http://evil.example
                403 vary=Accept-Encoding content-type=text/plain; charset=utf-8 x-nomad-error-kind=permission_denied
                cross-site request from http://evil.example refused: it carries no valid token
        "#]],
    )
    .await;
}

#[tokio::test]
async fn the_form_of_an_answer_is_the_clients_choice() {
    let pretty = ask(Position::Leader, "GET /v1/jobs?pretty").await;
    assert!(pretty.contains("[\n    {\n        \"ID\": \"a\",\n"), "{pretty}");
    let packed = ask(Position::Leader, "GET /v1/large | accept-encoding: gzip").await;
    assert!(packed.contains("content-encoding=gzip"), "{packed}");
    let small = ask(Position::Leader, "GET /v1/jobs | accept-encoding: gzip").await;
    assert!(!small.contains("content-encoding"), "{small}");
}

#[tokio::test(start_paused = true)]
async fn a_session_lasts_as_long_as_the_token_that_began_it() {
    let minute = std::time::Duration::from_secs(60);
    let agent = Agent::at(Position::Leader);
    let caller = Caller { token: Token::new("guest"), via: ListenerKind::Unix, forwarded: None };
    let permit = agent.authenticate(&caller).await.unwrap();
    let wanted = &[Capability::Namespace("read-job")];
    let query = Query::parse("").unwrap();
    let authorized = authorize(caller, permit, wanted, Scope::Object, &query).unwrap();
    assert!(tokio::time::timeout(minute, authorized.revoked(&*agent, "web")).await.is_err());
    agent.expired.store(true, Ordering::Relaxed);
    let started = tokio::time::Instant::now();
    authorized.revoked(&*agent, "web").await;
    assert!(started.elapsed() <= std::time::Duration::from_secs(1));
}
