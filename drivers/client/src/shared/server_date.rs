//! The date by the servers' clock, by which their identities and certificates begin and end.

use model::{Now, Timestamp};
use parking_lot::Mutex;

use crate::clock;

/// The last date that a server has told, with this host's uptime at that moment.
#[derive(Default)]
pub(crate) struct ServerDate(Mutex<Option<Now>>);

impl ServerDate {
    /// Returns this host's own date until a server has told one.
    pub(crate) fn now(&self) -> Timestamp {
        self.0.lock().map_or_else(clock::now, |told| told.date_at(clock::uptime()))
    }

    pub(crate) fn learn(&self, date: Option<Timestamp>) {
        *self.0.lock() = date.map(|date| Now { date, uptime: clock::uptime() });
    }
}
