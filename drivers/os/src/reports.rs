//! The reports about processes and terminals that all systems give in one form.

/// A signal that ends a process unless it is caught, with its number on Unix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FatalSignal {
    /// The terminal was closed.
    Hangup = 1,
    /// Ctrl-C.
    Interrupt = 2,
    /// A request to end; Ctrl-Break on Windows.
    Terminate = 15,
}

impl FatalSignal {
    /// Returns the exit code by which a shell reports it.
    #[must_use]
    pub const fn exit_code(self) -> i32 {
        128 + self as i32
    }
}

/// The outcome of a supervised program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It has exited with 0, and all its processes are gone.
    Succeeded = 0,
    /// It has ended in another way, and all its processes are gone.
    Failed = 1,
    /// Some of its processes may still be running.
    Survivors = 2,
}

/// The size of a terminal, in characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TerminalSize {
    /// Its height.
    pub rows: u16,
    /// Its width.
    pub columns: u16,
}

/// The resources that a helper process may still use.
#[derive(Clone, Copy, Debug)]
pub struct HelperLimits {
    /// Bytes of heap.
    pub memory: u64,
    /// Bytes of stack.
    pub stack: u64,
    /// Processor time.
    pub cpu_seconds: u64,
}

/// One of the [`HelperLimits`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HelperLimit {
    /// The heap.
    Memory,
    /// The stack.
    Stack,
    /// Processor time.
    Time,
}
