//! Copies of a process that are children of its parent, each with a command line of its own.
//!
//! Limits: for a process of one thread. A copy's command line is at most as long as the one that the original was started
//! with, and is filled up with zero bytes.

use std::fs;
use std::io;

/// Fields of `/proc/PID/stat`, counted from the one after the name.
const THREADS: usize = 17;
const ARGUMENTS_START: usize = 45;
const ARGUMENTS_END: usize = 46;

/// The side of a fork that a process is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The process that asked for it.
    Original,
    /// The new process.
    Sibling,
}

/// This process, found to have one thread. Whoever holds it must start no other.
#[derive(Debug)]
pub struct Original {
    /// The memory that the kernel shows as the command line.
    arguments: *mut u8,
    length: usize,
}

impl Original {
    /// Looks at this process. Its arguments must have been copied by now, if anybody needs them.
    ///
    /// # Errors
    /// `Unsupported` when it has several threads, or the kernel does not say where its arguments are.
    pub fn this_process() -> io::Result<Self> {
        let stat = fs::read_to_string("/proc/self/stat")?;
        let fields = stat.rsplit(')').next().unwrap_or_default();
        let number = |index| fields.split_whitespace().nth(index)?.parse::<usize>().ok();
        match (number(THREADS), number(ARGUMENTS_START), number(ARGUMENTS_END)) {
            (Some(1), Some(start), Some(end)) if 0 < start && start < end => {
                Ok(Self { arguments: std::ptr::with_exposed_provenance_mut(start), length: end - start })
            }
            _ => Err(io::ErrorKind::Unsupported.into()),
        }
    }

    /// Shows `words` as the command line of this process; what does not fit is cut off.
    pub fn show_as(&mut self, words: &[&[u8]]) {
        // SAFETY: the kernel put the arguments there, at the top of the stack, which lasts and is writable. No other thread
        // reads them, and the last byte stays zero, so that whoever looks later finds texts that end.
        let room = unsafe { std::slice::from_raw_parts_mut(self.arguments, self.length - 1) };
        let line = words.join(&0);
        let shown = line.len().min(room.len());
        room.fill(0);
        room[..shown].copy_from_slice(&line[..shown]);
    }

    /// Forks. The parent of this process is told of the sibling's end and collects it, as if it had started it.
    ///
    /// # Errors
    /// As `clone`.
    pub fn fork(&self) -> io::Result<Side> {
        let flags = libc::c_long::from(libc::CLONE_PARENT | libc::SIGCHLD);
        // SAFETY: without a stack and `CLONE_VM` this is `fork`, which the C library offers with no flags. With one thread
        // no lock is held, so its handlers have nothing to do; the thread id that it remembers only marks owners of locks.
        match unsafe { libc::syscall(libc::SYS_clone, flags, 0_usize, 0_usize, 0_usize, 0_usize) } {
            0 => Ok(Side::Sibling),
            1.. => Ok(Side::Original),
            _ => Err(io::Error::last_os_error()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_with_several_threads_is_refused() {
        let found = std::thread::spawn(|| Original::this_process().map(drop)).join().expect("thread");
        assert_eq!(found.expect_err("refused").kind(), io::ErrorKind::Unsupported);
    }
}
