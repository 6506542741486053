//! A short list of values that were made lately.

use std::sync::Arc;

use parking_lot::Mutex;

/// At most `LIMIT` values; the oldest gives way.
#[derive(Debug)]
pub(crate) struct Recent<T, const LIMIT: usize>(Mutex<Vec<Arc<T>>>);

impl<T, const LIMIT: usize> Default for Recent<T, LIMIT> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T, const LIMIT: usize> Recent<T, LIMIT> {
    /// Returns the newest value that is wanted.
    pub(crate) fn find(&self, is_wanted: impl Fn(&T) -> bool) -> Option<Arc<T>> {
        self.0.lock().iter().rev().find(|value| is_wanted(value)).cloned()
    }

    /// The newest value that is wanted; else the one that `make` makes, which is kept. Two that look at once may
    /// both make it.
    pub(crate) fn get_or_make(&self, is_wanted: impl Fn(&T) -> bool, make: impl FnOnce() -> T) -> Arc<T> {
        self.find(is_wanted).unwrap_or_else(|| {
            let made = Arc::new(make());
            let mut values = self.0.lock();
            if values.len() >= LIMIT {
                values.remove(0);
            }
            values.push(Arc::clone(&made));
            made
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_value_gives_way() {
        let recent: Recent<u32, 2> = Recent::default();
        let made = |wanted: u32| {
            let mut made = false;
            let value = recent.get_or_make(
                |value| *value == wanted,
                || {
                    made = true;
                    wanted
                },
            );
            assert_eq!(*value, wanted);
            made
        };
        assert_eq!([1, 2, 1, 3, 2, 1].map(made), [true, true, false, true, false, true]);
    }
}
