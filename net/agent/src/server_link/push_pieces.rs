//! Pushes that come in several messages, joined before the client sees them: a push counts only as a whole.
//!
//! Limits: [`MOST`] messages, with at least one job each; together they are what the client keeps in memory anyway.

use model::link::AllocPush;

use crate::server_link::call_failure::CallFailure;

/// Messages of one push.
const MOST: usize = 4_096;

/// The pieces received so far of an incomplete push.
#[derive(Default)]
pub(crate) struct PushPieces {
    begun: Option<AllocPush>,
    count: usize,
}

impl PushPieces {
    /// Takes the next message and returns the push once it is whole.
    ///
    /// # Errors
    /// It does not end.
    pub(crate) fn add(&mut self, piece: AllocPush) -> Result<Option<AllocPush>, CallFailure> {
        let push = match self.begun.take() {
            None => piece,
            Some(mut begun) => {
                begun.join(piece);
                begun
            }
        };
        self.count += 1;
        if !push.more {
            self.count = 0;
            return Ok(Some(push));
        }
        if self.count >= MOST {
            return Err(CallFailure::Unavailable(format!("a push has more than {MOST} pieces")));
        }
        self.begun = Some(push);
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_push_is_handed_on_once_it_is_whole_and_an_endless_one_is_refused() {
        let piece = |index: u64, more: bool| AllocPush { index, more, ..AllocPush::default() };
        let mut pieces = PushPieces::default();
        assert_eq!(pieces.add(piece(1, false)).expect("whole").map(|push| push.index), Some(1));
        for _ in 0..2 {
            assert!(pieces.add(piece(2, true)).expect("begun").is_none());
            assert!(pieces.add(piece(2, true)).expect("goes on").is_none());
            let whole = pieces.add(piece(2, false)).expect("whole").expect("whole");
            assert_eq!((whole.index, whole.more), (2, false));
        }
        assert!((0..MOST).any(|_| pieces.add(piece(3, true)).is_err()));
    }
}
