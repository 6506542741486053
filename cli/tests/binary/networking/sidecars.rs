//! Sidecars across hosts: real databases, intentions, and certificates.

use mesh::config::Credentials;

use super::certificates;
use super::hosts::{Alloc, Hosts, SERVER, until};
use super::jobs::{group, idle_task, job, meshed, on, task, web_task};

const REDIS: &str = "exec redis-server --bind 0.0.0.0 --protected-mode no --save ''";
const POSTGRES: &str = "cd $NOMAD_ALLOC_DIR; PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
initdb --no-sync -A trust -U postgres data/db && exec postgres -D data/db -k '' -F";

pub(crate) fn databases() {
    let hosts = Hosts::start("mesh_for_consul_services = true", 2);
    let groups = [
        group(
            "app",
            "",
            &(on("client1") + &meshed("app", "", &[("my-redis", 6379), ("pg", 5432)], "") + &idle_task()),
        ),
        group("neighbour", "", &(on("client2") + &idle_task())),
        group(
            "pg",
            "",
            &(on("client1") + &meshed("pg", "5432", &[], "") + &task(POSTGRES, "user = \"postgres\"")),
        ),
        group("redis", "", &(on("client2") + &meshed("my-redis", "6379", &[], "") + &task(REDIS, ""))),
    ];
    let allocs = hosts.run("default", "shop", &job("default", "shop", &groups), 4);
    let [app, neighbour, _, redis] = &allocs[..] else { panic!("four groups") };

    let exec = format!("alloc exec -task app {} printenv NOMAD_UPSTREAM_ADDR_my_redis", app.id);
    assert_eq!(hosts.cli(&exec).expect(0), "127.0.0.1:6379\n");
    let pings = |alloc: &Alloc, host: &str| {
        alloc.sh(&format!("timeout 2 redis-cli -h {host} ping")).stdout == "PONG\n"
    };
    until(|| pings(app, "127.0.0.1"));
    let rows = "psql -h 127.0.0.1 -U postgres -Atc 'select generate_series(1, 200000)' | wc -l";
    until(|| app.sh(rows).stdout.trim() == "200000");

    assert!(pings(redis, redis.address()) && !pings(neighbour, redis.address()));
    assert_ne!(hosts.sh("client2", &format!("timeout 2 redis-cli -h {} ping", redis.address())).code, 0);

    std::thread::scope(|scope| {
        let subscriber = scope.spawn(|| app.sh("timeout 60 redis-cli subscribe news").code);
        until(|| redis.sh("redis-cli pubsub channels").stdout.contains("news"));
        hosts.cli("connect intention create -deny app my-redis").expect(0);
        assert_eq!(subscriber.join().unwrap(), 1, "the open connection is closed");
    });
    assert!(!pings(app, "127.0.0.1"));
    until(|| redis.proxy_log("my-redis").contains("denied default/app calling default/my-redis"));
    assert!(
        hosts.cli("connect intention check app my-redis").expect(2).starts_with("Denied by the intention")
    );
    assert_eq!(app.sh(rows).stdout.trim(), "200000");
    hosts.cli("connect intention delete app my-redis").expect(0);
    until(|| pings(app, "127.0.0.1"));

    hosts.cli("namespace apply blog").expect(0);
    let guest = group("guest", "", &(meshed("app", "", &[("default/my-redis", 6379)], "") + &idle_task()));
    let guest = hosts.run("blog", "guest", &job("blog", "guest", &[guest]), 1).remove(0);
    assert!(!pings(&guest, "127.0.0.1"));
    hosts.cli("connect intention create blog/app my-redis").expect(0);
    until(|| pings(&guest, "127.0.0.1"));

    let proxy = guest.proxy();
    hosts.cli("job stop -namespace blog -no-shutdown-delay -detach guest").expect(0);
    until(|| !proxy.path().exists());
}

pub(crate) fn outlive_agents_and_keys() {
    let mut hosts = Hosts::start("no_consul = true\nheartbeat_grace = \"2m\"", 2);
    let groups = [
        group("api", "", &(on("client1") + &meshed("api", "9001", &[], "") + &web_task("api", "9001"))),
        group("web", "", &(on("client2") + &meshed("web", "", &[("api", 8080)], "") + &idle_task())),
    ];
    let allocs = hosts.run("default", "shop", &job("default", "shop", &groups), 2);
    let [api, web] = &allocs[..] else { panic!("two groups") };
    let works = || web.curl("127.0.0.1:8080").as_deref() == Some("api");
    let credentials = |alloc: &Alloc| alloc.proxy().credentials().unwrap();
    until(works);
    certificates::other_proxies_accept_them(&credentials(web), &credentials(api));
    certificates::those_of_agents_are_refused(&hosts, api);
    certificates::another_node_gets_none(&mut hosts, api);

    for host in [SERVER, "client1", "client2"] {
        hosts.kill_agent(host);
    }
    // As if the agents stayed away beyond the time for renewal.
    let old = credentials(api);
    api.proxy()
        .write_credentials(&Credentials { renew_at: old.renew_at - 13 * 3_600, ..old.clone() })
        .unwrap();
    assert!(works());
    hosts.start_agent("client1");
    hosts.start_agent("client2");
    assert!((0..20).all(|_| works()));

    hosts.start_agent(SERVER);
    until(|| {
        assert!(works());
        credentials(api).key != old.key
    });

    // The proxy of `web` does not hear of the new root.
    hosts.kill_agent("client2");
    hosts.cli("operator root keyring rotate -now").expect(0);
    until(|| credentials(api).issuer != old.issuer);
    assert!(works());
    hosts.start_agent("client2");
    until(|| {
        assert!(works());
        [api, web].iter().all(|alloc| credentials(alloc).issuer != old.issuer)
    });
    assert!(works());
    certificates::other_proxies_accept_them(&credentials(web), &credentials(api));
    assert_eq!(
        api.proxy_log("api").matches("accepts calls from the mesh").count(),
        1,
        "it was never restarted"
    );
}
