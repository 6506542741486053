//! The state machine that consensus drives: commands are applied to it in the same order on every server.
//!
//! Limits: `apply` must be a function of its inputs and must not block; a command that cannot be carried out is answered
//! by the machine. Only one that it does not understand stops consensus.

use std::io::{self, Read, Write};

use crate::{Encoded, Reply};

/// The state that committed commands are applied to.
///
/// Every index is announced exactly once and in order, by `apply` for commands and by `applied` for consensus' own
/// entries (a new leader's first one, changes of the membership). After a restart the machine starts empty, is given
/// the newest snapshot by `restore` and then the committed commands behind it.
pub trait Machine: Send + Sync + 'static {
    /// Applies the committed `command` at `index` and returns the answer for its proposer.
    ///
    /// # Errors
    /// Fails when this server cannot know what the command does, so that its state would be another than that of the
    /// others from then on; consensus then stops for good, with this text, and starts no more with this machine.
    fn apply(&self, index: u64, command: &Encoded) -> io::Result<Reply>;

    /// Decodes a command that will be applied soon, so that [`Machine::apply`] finds it decoded. Runs beside the applying
    /// of earlier ones, where much waits; a machine that decodes nothing has nothing to do.
    fn decode(&self, _command: &mut Encoded) {}

    /// Notes that `index` was an entry of consensus itself and changed nothing.
    fn applied(&self, index: u64);

    /// Shows readers everything that was applied. Called after a snapshot of another server, after one or more runs of entries
    /// and before their proposers are answered: they find their writes. At a start it is called once, when the log has
    /// been replayed. A machine that shows each entry at once has nothing to do.
    fn publish(&self) {}

    /// Takes note, at a start, of the commands behind the last one that the log calls committed, each with its index. They may have
    /// been committed and answered just before a crash, or may never be. They must not change the state.
    fn note_unconfirmed(&self, _commands: &[(u64, Encoded)]) {}

    /// Returns an immutable handle to the present state, in constant time.
    fn freeze(&self) -> Box<dyn Frozen>;

    /// Replaces the whole state by what [`Frozen::write`] wrote; called between two applies, never beside one. Readers
    /// need not see it before [`Machine::publish`].
    ///
    /// # Errors
    /// Fails when the content cannot be read or decoded; consensus then stops for good.
    fn restore(&self, from: &mut dyn Read) -> io::Result<()>;

    /// Forgets everything, because all of it comes again from the disk, as after a restart, and returns true; a machine that
    /// cannot do that returns false, and consensus stops for good. Readers may go on to see what was there until the machine
    /// is as far again.
    fn begin_anew(&self) -> bool {
        false
    }
}

/// An immutable state that can be written to a snapshot while the machine goes on.
pub trait Frozen: Send {
    /// Writes the state.
    ///
    /// # Errors
    /// Fails when `to` fails or the state cannot be encoded; the snapshot is then given up.
    fn write(self: Box<Self>, to: &mut dyn Write) -> io::Result<()>;
}
