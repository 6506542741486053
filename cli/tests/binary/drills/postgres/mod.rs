//! PostgreSQL on each kind of storage keeps every committed row through the acts that the manual says it survives.
//!
//! `NOMADCTL_STORAGE_ACTS` is the number of acts for each kind. Rows are written during the acts too.

mod acts;
mod database;
mod site;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use harness::Test;
use parking_lot::Mutex;

use self::acts::Act;
use self::database::Database;
use self::site::{Site, Storage};
use crate::chance::Chance;
use crate::process::{Over, eventually};

pub(crate) const TESTS: &[Test] = &[
    ("postgresql_survives_on_a_sticky_disk", || drill(Storage::StickyDisk)),
    ("postgresql_survives_on_a_migrating_disk", || drill(Storage::MigratingDisk)),
    ("postgresql_survives_on_a_static_volume", || drill(Storage::StaticVolume)),
    ("postgresql_survives_on_a_sticky_volume", || drill(Storage::StickyVolume)),
    ("postgresql_survives_on_a_plugin_volume", || drill(Storage::Csi)),
];

/// The timeout of every step, on a loaded machine.
const TIMEOUT: Duration = Duration::from_secs(90);
const WRITE_INTERVAL: Duration = Duration::from_millis(100);

fn drill(storage: Storage) {
    let mut chance = Chance::new();
    let acts = draw_acts(storage, &mut chance);
    let mut site = Site::start(storage, chance.below(2));
    let database = site.database.clone();
    database.query(&database.await_ready(), "create table ledger (number bigint)").expect(0);

    let (committed, done) = (Mutex::new(BTreeSet::new()), AtomicBool::new(false));
    std::thread::scope(|scope| {
        let _over = Over(&done);
        scope.spawn(|| write_rows(&database, &committed, &done));

        for act in acts {
            let before = committed.lock().len();
            until(|| committed.lock().len() > before);
            eprint!("{act:?} ");
            act.perform(&mut site);

            let expected = committed.lock().clone();
            let rows = database.query(&database.await_ready(), "select number from ledger");
            let found: BTreeSet<u64> = rows.stdout.lines().map(|row| row.parse().unwrap()).collect();
            let lost: Vec<_> = expected.difference(&found).collect();
            assert!(lost.is_empty(), "{act:?} lost the rows {lost:?} {}", rows.stderr);
        }
    });
    eprint!("({} rows) ", committed.lock().len());
    site.stop();
}

/// Deals from shuffled decks, so that a long run has every act. Each kind of storage starts at another card.
fn draw_acts(storage: Storage, chance: &mut Chance) -> Vec<Act> {
    let count = std::env::var("NOMADCTL_STORAGE_ACTS").map_or(3, |count| count.parse().unwrap());
    let cards = std::iter::repeat_with(|| chance.shuffled(Act::ALL)).flatten();
    cards.skip(storage as usize * count).filter(|act| act.is_survived_by(storage)).take(count).collect()
}

/// Inserts rows until `done`, and records those whose commit was acknowledged.
fn write_rows(database: &Database, committed: &Mutex<BTreeSet<u64>>, done: &AtomicBool) {
    let mut instance = None;
    let mut number = 0;
    while !done.load(Ordering::Relaxed) {
        number += 1;
        // An instance gets rows for as long as it takes them, even after the servers have told it to stop.
        let insert = format!("insert into ledger values ({number})");
        if instance.as_ref().is_some_and(|instance| database.query(instance, &insert).code == 0) {
            committed.lock().insert(number);
        } else {
            instance = database.instance();
        }
        std::thread::sleep(WRITE_INTERVAL);
    }
}

#[track_caller]
fn until(mut holds: impl FnMut() -> bool) {
    eventually(TIMEOUT, || holds().then_some(()));
}
