//! The address book: where the other servers of the group answer.
//!
//! The group's log says where each member was when a leader last took note of it. After a move that is wrong, and while no
//! leader is elected nothing can be written to put it right. This book has what was found out since: a member that has
//! left an address answers at another.
//!
//! Limits: [`MAX_MEMBERS`] members with [`MAX_LEFT`] left addresses each, [`MAX_NAMED`] addresses that are still to be
//! looked at. Must never do: say who is a member. Ids say that, and each request of consensus names the one that it is
//! for, so a wrong entry costs time and never safety.

use std::collections::{BTreeMap, VecDeque};

use parking_lot::Mutex;
use raft::{Member, ServerId};

/// Members that are known to have moved.
const MAX_MEMBERS: usize = 64;
/// Addresses that are remembered as left by one of them.
const MAX_LEFT: usize = 8;
/// Addresses at which a server of the group may be.
const MAX_NAMED: usize = 32;

/// The addresses of the other servers of the group.
#[derive(Debug, Default)]
pub(crate) struct AddressBook(Mutex<Entries>);

#[derive(Debug, Default)]
struct Entries {
    moved: BTreeMap<ServerId, Moved>,
    named: VecDeque<String>,
}

#[derive(Debug)]
struct Moved {
    now: String,
    left: VecDeque<String>,
}

impl AddressBook {
    /// Returns where a member answers, as far as anybody knows.
    pub(crate) fn address_of(&self, member: &Member) -> String {
        self.present(member.id, &member.info.address)
    }

    /// Returns where a member answers that is recorded at an address.
    pub(crate) fn present(&self, id: ServerId, recorded: &str) -> String {
        match self.0.lock().moved.get(&id) {
            Some(moved) if moved.left.iter().any(|left| left == recorded) => moved.now.clone(),
            // It was recorded after the move that is noted here.
            Some(_) | None => recorded.to_owned(),
        }
    }

    /// Notes that a member, which is recorded at one address, answers at another or at that very one.
    pub(crate) fn found(&self, member: &Member, address: &str) {
        let mut entries = self.0.lock();
        let recorded = &member.info.address;
        if recorded == address && !entries.moved.contains_key(&member.id) {
            return;
        }
        if entries.moved.len() >= MAX_MEMBERS && !entries.moved.contains_key(&member.id) {
            entries.moved.pop_first();
        }
        let moved = entries
            .moved
            .entry(member.id)
            .or_insert_with(|| Moved { now: address.to_owned(), left: VecDeque::new() });
        let before = std::mem::replace(&mut moved.now, address.to_owned());
        for left in [before, recorded.clone()] {
            if !moved.left.contains(&left) {
                push(&mut moved.left, left, MAX_LEFT);
            }
        }
        moved.left.retain(|left| left != address);
    }

    /// Notes an address at which a server of the group may be, for the next look.
    pub(crate) fn name(&self, address: &str) {
        let mut entries = self.0.lock();
        if !entries.named.iter().any(|named| named == address) {
            push(&mut entries.named, address.to_owned(), MAX_NAMED);
        }
    }

    /// Returns the addresses at which a server of the group may be.
    pub(crate) fn named(&self) -> Vec<String> {
        self.0.lock().named.iter().cloned().collect()
    }
}

/// Adds to a queue that forgets its oldest item when it is full.
fn push(queue: &mut VecDeque<String>, item: String, most: usize) {
    if queue.len() >= most {
        queue.pop_front();
    }
    queue.push_back(item);
}

#[cfg(test)]
mod tests {
    use raft::NodeInfo;

    use super::*;

    fn recorded_at(address: &str) -> Member {
        let info = NodeInfo { address: address.to_owned(), ..NodeInfo::default() };
        Member { id: ServerId(7), info }
    }

    #[test]
    fn a_member_is_asked_where_it_was_found_until_the_log_knows_better() {
        let book = AddressBook::default();
        assert_eq!(book.address_of(&recorded_at("old")), "old");
        book.found(&recorded_at("old"), "new");
        assert_eq!(book.address_of(&recorded_at("old")), "new");
        assert_eq!(book.address_of(&recorded_at("new")), "new");
        assert_eq!(book.address_of(&recorded_at("newest")), "newest", "recorded since");
    }

    #[test]
    fn a_leader_that_still_knows_the_first_address_follows_every_move_and_a_return() {
        let book = AddressBook::default();
        book.found(&recorded_at("first"), "second");
        book.found(&recorded_at("second"), "third");
        assert_eq!(book.address_of(&recorded_at("first")), "third");
        assert_eq!(book.address_of(&recorded_at("second")), "third");
        book.found(&recorded_at("third"), "first");
        for recorded in ["first", "second", "third"] {
            assert_eq!(book.address_of(&recorded_at(recorded)), "first", "{recorded}");
        }
    }

    #[test]
    fn the_book_does_not_grow_for_ever() {
        let book = AddressBook::default();
        for number in 0..100 {
            book.found(&recorded_at(&format!("a{number}")), &format!("a{}", number + 1));
            book.name(&format!("a{number}"));
        }
        assert_eq!(book.address_of(&recorded_at("a99")), "a100");
        assert_eq!(book.named().len(), MAX_NAMED);
        assert_eq!(book.0.lock().moved[&ServerId(7)].left.len(), MAX_LEFT);
    }
}
