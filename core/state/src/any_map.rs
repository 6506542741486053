//! A persistent ordered map with type-erased values, for tables that are small or rarely written.
//!
//! Each pair of key and value types has a whole B-tree compiled for it, which takes most of a second. These maps share one
//! for each type of key. The price is an allocation for each value that is stored, and a virtual call for each that is read.

use std::any::Any;
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use equivalent::Comparable;
use imbl::OrdMap;

type Erased = Arc<dyn Any + Send + Sync>;

/// A map from `K` to `V`; its methods are those of [`OrdMap`].
#[derive(Clone)]
pub(crate) struct AnyMap<K, V> {
    map: OrdMap<K, Erased>,
    values: PhantomData<V>,
}

fn typed<V: Any>(value: &Erased) -> &V {
    value.downcast_ref().expect("a map holds values of its own type only")
}

impl<K: Ord + Clone, V: Any + Clone + Send + Sync> AnyMap<K, V> {
    pub(crate) fn is_empty(&self) -> bool {
        self.map.is_empty()
    }

    pub(crate) fn contains_key<Q: Comparable<K> + ?Sized>(&self, key: &Q) -> bool {
        self.map.contains_key(key)
    }

    pub(crate) fn get<Q: Comparable<K> + ?Sized>(&self, key: &Q) -> Option<&V> {
        self.map.get(key).map(typed)
    }

    /// The map's own copy of a key.
    pub(crate) fn get_key<Q: Comparable<K> + ?Sized>(&self, key: &Q) -> Option<&K> {
        self.map.get_key_value(key).map(|(key, _)| key)
    }

    /// A value to be changed; it is copied first if a snapshot shares it.
    pub(crate) fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        let value = self.map.get_mut(key)?;
        if Arc::get_mut(value).is_none() {
            let copy = V::clone(typed(value));
            *value = Arc::new(copy);
        }
        Arc::get_mut(value)?.downcast_mut()
    }

    /// A value to be changed, which is inserted if it is not there.
    pub(crate) fn get_or_default(&mut self, key: &K) -> &mut V
    where
        V: Default,
    {
        if !self.map.contains_key(key) {
            self.insert(key.clone(), V::default());
        }
        self.get_mut(key).expect("it was there, or has just been inserted")
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.map.iter().map(|(key, value)| (key, typed(value)))
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &K> {
        self.map.keys()
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        self.map.values().map(typed)
    }

    /// Stores a value, and tells whether its key is new.
    pub(crate) fn insert(&mut self, key: K, value: V) -> bool {
        self.map.insert(key, Arc::new(value)).is_none()
    }

    /// Takes over an entry of another map, if it is there.
    pub(crate) fn copy_from(&mut self, other: &Self, key: &K) {
        if let Some(value) = other.map.get(key) {
            self.map.insert(key.clone(), Arc::clone(value));
        }
    }

    pub(crate) fn remove<Q: Comparable<K> + ?Sized>(&mut self, key: &Q) -> Option<V> {
        let removed = self.map.remove(key)?;
        Some(V::clone(typed(&removed)))
    }

    pub(crate) fn clear(&mut self) {
        self.map.clear();
    }
}

impl<K, V> Default for AnyMap<K, V> {
    fn default() -> Self {
        Self { map: OrdMap::new(), values: PhantomData }
    }
}

impl<K: Ord + Clone, V: Any + Clone + Send + Sync + PartialEq> PartialEq for AnyMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.map.ptr_eq(&other.map) || self.iter().eq(other.iter())
    }
}

impl<K: Ord + Clone + fmt::Debug, V: Any + Clone + Send + Sync + fmt::Debug> fmt::Debug for AnyMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_keeps_what_is_changed_or_removed_later() {
        let mut map = AnyMap::<u8, Vec<u8>>::default();
        assert!(map.insert(2, vec![2]));
        map.get_or_default(&1).push(1);
        let copy = map.clone();
        map.get_or_default(&1).push(7);
        assert!(!map.insert(2, vec![3]));
        assert_eq!(map.remove(&2_u8), Some(vec![3]));
        assert_eq!(format!("{map:?}"), "{1: [1, 7]}");
        assert_eq!(format!("{copy:?}"), "{1: [1], 2: [2]}");
        assert_ne!(map, copy);
    }
}
