//! Memory limits for responses of Consul and Vault, while they are received and for as long as they are kept.
//!
//! Memory is reserved before it is allocated, and nothing waits for it: a request that does not fit fails.

use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value;

/// Bytes of one response body.
pub(crate) const MAX_RESPONSE: usize = 16 << 20;
/// Bytes for all responses of a task.
const MAX_TASK_BYTES: usize = 128 << 20;
/// Bytes for all tasks of a node, beyond their allowances.
const MAX_NODE_BYTES: usize = 512 << 20;
/// Bytes of each task that do not count for the node, so that large responses cannot crowd out ordinary ones.
const ALLOWANCE: usize = 4 << 20;

/// A limit that a response would exceed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LimitError {
    #[error("the response exceeds the limit of {} MiB", MAX_RESPONSE >> 20)]
    Response,
    #[error("data from Consul and Vault exceeds the memory limit of {} MiB for a task", MAX_TASK_BYTES >> 20)]
    Task,
    #[error("data from Consul and Vault exceeds the memory limit of {} MiB for a node", MAX_NODE_BYTES >> 20)]
    Node,
}

/// A counter of reserved bytes. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct MemoryUsage(Arc<Mutex<usize>>);

/// The counters that a request is charged to. The default shares them with no other request.
#[derive(Clone, Debug, Default)]
pub struct Budget {
    pub task: MemoryUsage,
    pub node: MemoryUsage,
}

impl Budget {
    pub fn reserve(&self, bytes: usize) -> Result<Reservation, LimitError> {
        let mut reservation = Reservation { budget: self.clone(), bytes: 0 };
        reservation.resize(bytes)?;
        Ok(reservation)
    }
}

/// Bytes that count against a budget until this is dropped.
#[derive(Debug)]
pub struct Reservation {
    budget: Budget,
    bytes: usize,
}

impl Reservation {
    pub const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn budget(&self) -> &Budget {
        &self.budget
    }

    pub(crate) fn resize(&mut self, bytes: usize) -> Result<(), LimitError> {
        let (mut task, mut node) = (self.budget.task.0.lock(), self.budget.node.0.lock());

        let task_total = (*task - self.bytes).saturating_add(bytes);
        if task_total > MAX_TASK_BYTES {
            return Err(LimitError::Task);
        }
        let node_total = *node - task.saturating_sub(ALLOWANCE) + task_total.saturating_sub(ALLOWANCE);
        if node_total > MAX_NODE_BYTES {
            return Err(LimitError::Node);
        }

        (*task, *node, self.bytes) = (task_total, node_total, bytes);
        Ok(())
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        // Shrinking cannot exceed a limit.
        let _ = self.resize(0);
    }
}

/// A parsed response. Whoever keeps `json` also keeps `memory`.
#[derive(Debug, Default)]
pub struct Document {
    pub json: Value,
    pub memory: Option<Arc<Reservation>>,
}

/// Estimates the memory that a JSON text needs once it is parsed, which can be a hundred times its length.
pub(crate) fn parsed_size(json: &[u8]) -> usize {
    /// A member of an object: hash, key and value.
    const SLOT: usize = size_of::<(u64, String, Value)>();

    let (mut size, mut in_string) = (json.len(), false);
    let mut bytes = json.iter();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => in_string = !in_string,
            // Collections start with four slots, and grow by doubling.
            b'[' | b'{' if !in_string => size += 4 * SLOT,
            b',' if !in_string => size += SLOT * 3 / 2,
            _ => {}
        }
    }
    size
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_node_leaves_each_task_its_allowance() {
        let node = MemoryUsage::default();
        let new_task = || Budget { node: node.clone(), ..Budget::default() };
        let large: Vec<_> =
            (0..8).map(|_| new_task().reserve(MAX_NODE_BYTES / 8 + ALLOWANCE).unwrap()).collect();

        let task = new_task();
        let _ordinary = task.reserve(ALLOWANCE).unwrap();
        assert_eq!(task.reserve(1).unwrap_err(), LimitError::Node);

        drop(large);
        let _rest = task.reserve(MAX_TASK_BYTES - ALLOWANCE).unwrap();
        assert_eq!(task.reserve(1).unwrap_err(), LimitError::Task);
    }

    #[test]
    fn only_punctuation_outside_of_strings_costs_extra() {
        let string = br#""[{,\",""#;
        assert_eq!(parsed_size(string), string.len());
        assert!(parsed_size(br#"["\\",0,0,0,0,0,0,0,0]"#) > 16 * size_of::<Value>());
    }
}
