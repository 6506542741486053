//! Reads of the state, all of which may block: single objects, and lists with their pages.
//!
//! | the answer is | function | its work runs |
//! |---|---|---|
//! | one record, with its own index | [`object`] | at once |
//! | made of a few records | [`derived`] | at once |
//! | a list | [`page`], [`whole`] | in slices |
//! | a summary of whole tables | [`scanned`] | apart from the runtime |
//! | made of records that no index finds | [`scanned_selection()`] | apart from the runtime |

mod blocking_query;
mod list;
mod object;
mod scanned_selection;
mod seek;

pub(crate) use list::{List, Paged, Records, page, whole};
pub(crate) use object::{at_index, derived, object, scanned};
pub(crate) use scanned_selection::scanned_selection;
pub(crate) use seek::Seek;
