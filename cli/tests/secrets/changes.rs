//! A long run of changes under the templates, with database users whose leases and tokens keep running out.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use serde_json::json;

use crate::agent::{Task, template};
use crate::equal_bytes::Comparison;
use crate::servers::{DATABASE, DATABASE_USER, LOGINS};
use crate::{sized, until};

const STEP: Duration = Duration::from_secs(3);

pub(crate) fn files_stay_right_and_no_lease_is_lost_or_leaked() {
    let mut world = Comparison::new();
    let postgres = world.bao.enable_database("60s", "4m");
    world.bao.role("capped", &json!({ "token_period": "60s", "token_explicit_max_ttl": "7m" }));
    let jobs = [("steady", "all", "noop"), ("restarted", "capped", "restart"), ("quiet", "capped", "noop")];
    let tasks = jobs.map(|(job, role, mode)| {
        let vault = format!("vault {{\n role = {role:?}\n change_mode = {mode:?}\n}}");
        let lease = template("lease", mode, &format!("{{{{ (secret {DATABASE:?}).LeaseID }}}}"));
        let task = world.agent.run(job, &[&vault, &template("user", mode, DATABASE_USER), &lease]);
        task.await_start(1);
        task
    });
    let in_files = || tasks.iter().map(|task: &Task| task.read("local/lease"));
    let (mut issued, mut used) = (BTreeSet::new(), BTreeSet::new());
    let (end, mut steps) = (Instant::now() + Duration::from_secs(sized(20, 3_600)), 0);
    while Instant::now() < end {
        steps += 1;
        change(&world, steps);
        // A lost lease is a file whose user cannot log in; a leaked one is in no file.
        for task in &tasks {
            assert!(postgres.admits(&task.read("local/user")), "step {steps}: {}", task.events());
        }
        issued.extend(world.bao.leases(DATABASE));
        used.extend(in_files());
        match steps % 200 {
            5 => world.agent.kill_and_restart(),
            50 | 150 => world.assert_equal(),
            100 => {
                world.bao.stop();
                world.bao.start_sealed();
                world.bao.unseal();
            }
            125 => {
                world.consul.stop();
                world.consul.start();
            }
            _ => std::thread::sleep(STEP),
        }
    }
    world.assert_equal();
    until(|| &(&issued - &used) - &in_files().collect(), BTreeSet::is_empty);
    println!(
        "{steps} rounds of changes, {} leases, {} starts of the restarted task",
        issued.len(),
        tasks[1].starts().len()
    );
    jobs.iter().map(|(job, ..)| *job).chain(["templates"]).for_each(|job| world.agent.stop(job));
    until(
        || [world.bao.leases(DATABASE), world.bao.leases(LOGINS), world.consul.logins()].concat(),
        Vec::is_empty,
    );
}

fn change(Comparison { bao, consul, .. }: &Comparison, step: u16) {
    let pick = |choices: &[&'static str]| choices[usize::from(step) % choices.len()];
    consul.api.put("kv/app/name", format!("shop {step}"));
    consul.api.put("kv/app/db/port", step);
    consul.api.put("kv/pointer", pick(&["host", "port", "pool/size"]));
    consul.api.must(pick(&["PUT", "PUT", "DELETE"]), "kv/app/flag", b"set");
    consul.web(1 + step % 4, pick(&["passing", "warning", "critical"]));
    bao.write("app/a", &format!("value {step}"));
    bao.write(&format!("app/extra{}", step % 7), "extra");
    bao.api.must("DELETE", &format!("secret/metadata/app/extra{}", (step + 3) % 7), b"");
}
