//! Lists that several records share.
//!
//! Limits: sharing changes no value; whoever changes a list gets a copy of its own first.

use std::ops::{Deref, DerefMut};
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use super::field::Field;
use super::{DecodeError, FieldType, JsonPath, VisitDraft};

/// Lists up to this length are searched from end to end, and get no index.
const SHORT: usize = 8;

/// A list that costs nothing to copy: the children of a job all have the groups of their parent.
#[derive(Clone)]
pub struct Shared<T>(Arc<Indexed<T>>);

#[derive(Clone)]
struct Indexed<T> {
    items: Vec<T>,
    /// Positions of the items in the order of their names; made by the first search, dropped by any change.
    by_name: OnceLock<Box<[usize]>>,
}

impl<T> Shared<T> {
    /// Whether both are one list in memory.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// The position of the first item of that name, by binary search. All callers must pass the same `name_of`.
    pub fn position_of(&self, name: &str, name_of: impl Fn(&T) -> &str) -> Option<usize> {
        let Indexed { items, by_name } = &*self.0;
        if items.len() <= SHORT {
            return items.iter().position(|item| name_of(item) == name);
        }
        let by_name = by_name.get_or_init(|| {
            let mut positions: Box<[usize]> = (0..items.len()).collect();
            positions.sort_by_key(|at| name_of(&items[*at]));
            positions
        });
        let first = by_name.partition_point(|at| name_of(&items[*at]) < name);
        by_name.get(first).copied().filter(|at| name_of(&items[*at]) == name)
    }
}

impl<T> Default for Shared<T> {
    fn default() -> Self {
        Vec::new().into()
    }
}

impl<T: PartialEq> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        self.is_same(other) || self.0.items == other.0.items
    }
}

impl<T: std::fmt::Debug> std::fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.items.fmt(f)
    }
}

impl<T> Deref for Shared<T> {
    type Target = Vec<T>;
    fn deref(&self) -> &Vec<T> {
        &self.0.items
    }
}

impl<T: Clone> DerefMut for Shared<T> {
    fn deref_mut(&mut self) -> &mut Vec<T> {
        let list = Arc::make_mut(&mut self.0);
        list.by_name = OnceLock::new();
        &mut list.items
    }
}

impl<T> From<Vec<T>> for Shared<T> {
    fn from(list: Vec<T>) -> Self {
        Self(Arc::new(Indexed { items: list, by_name: OnceLock::new() }))
    }
}

impl<T: Clone> IntoIterator for Shared<T> {
    type Item = T;
    type IntoIter = std::vec::IntoIter<T>;
    fn into_iter(self) -> Self::IntoIter {
        Arc::unwrap_or_clone(self.0).items.into_iter()
    }
}

impl<'a, T> IntoIterator for &'a Shared<T> {
    type Item = &'a T;
    type IntoIter = std::slice::Iter<'a, T>;
    fn into_iter(self) -> Self::IntoIter {
        self.0.items.iter()
    }
}

impl<'a, T: Clone> IntoIterator for &'a mut Shared<T> {
    type Item = &'a mut T;
    type IntoIter = std::slice::IterMut<'a, T>;
    fn into_iter(self) -> Self::IntoIter {
        self.iter_mut()
    }
}

impl<T: Serialize> Serialize for Shared<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.items.as_slice().serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Shared<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Self::from)
    }
}

impl<T: Field> Field for Shared<T> {
    type Draft = <Vec<T> as Field>::Draft;
    const TYPE: FieldType = <Vec<T> as Field>::TYPE;
    fn resolve(draft: Option<Self::Draft>) -> Self {
        Vec::resolve(draft).into()
    }
    fn draft(&self) -> Option<Self::Draft> {
        Field::draft(&self.0.items)
    }
    fn to_json(&self) -> Value {
        Field::to_json(&self.0.items)
    }
    fn draft_to_json(draft: &Self::Draft) -> Value {
        <Vec<T> as Field>::draft_to_json(draft)
    }
    fn zero_json() -> Value {
        <Vec<T> as Field>::zero_json()
    }
    fn from_json(value: &Value, path: &mut JsonPath) -> Result<Option<Self::Draft>, DecodeError> {
        <Vec<T> as Field>::from_json(value, path)
    }
    fn add_block(slot: &mut Option<Self::Draft>, label: &str, fill: VisitDraft<'_>) {
        Vec::<T>::add_block(slot, label, fill);
    }
    fn for_each_block(draft: &mut Self::Draft, visit: VisitDraft<'_>) {
        Vec::<T>::for_each_block(draft, visit);
    }
    fn key_level(&self) -> u8 {
        self.0.items.key_level()
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn a_search_reads_few_names_and_sees_every_change() {
        let read = Cell::new(0_u32);
        let find = |list: &Shared<String>, name: &str| {
            list.position_of(name, |item| {
                read.set(read.get() + 1);
                item.as_str()
            })
        };
        let mut list: Shared<String> = (0..1_000).map(|at| format!("g{at}")).collect::<Vec<_>>().into();
        assert_eq!(["g0", "g999", "g", "h"].map(|name| find(&list, name)), [Some(0), Some(999), None, None]);
        let before = list.clone();
        read.set(0);
        assert_eq!(find(&before, "g700"), Some(700));
        assert!(read.get() < 20, "{}", read.get());
        list[3] = "g700".to_owned();
        assert_eq!([find(&list, "g700"), find(&list, "g3"), find(&before, "g3")], [Some(3), None, Some(3)]);
        list.reverse();
        assert_eq!(find(&list, "g0"), Some(999));
    }
}
