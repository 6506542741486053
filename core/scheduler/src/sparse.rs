//! A sparse array: a value for each of many places, of which few are ever set.
//!
//! Setting the first value writes a sixteenth of the places, so that an evaluation pays for the nodes it touches and hardly
//! for others.

/// Places of one page.
const PAGE: usize = 16;

/// Values by place; the default where none was set.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sparse<T> {
    places: usize,
    /// The position of each page in `pages`; empty until a value is set.
    table: Vec<u32>,
    /// The first one stands for all pages on which nothing was set.
    pages: Vec<[T; PAGE]>,
}

impl<T: Copy + Default> Sparse<T> {
    /// So many places.
    pub(crate) const fn new(places: usize) -> Self {
        Self { places, table: Vec::new(), pages: Vec::new() }
    }

    #[cold]
    fn open(&mut self) {
        self.table = vec![0; self.places.div_ceil(PAGE)];
        self.pages.push([T::default(); PAGE]);
    }

    #[inline]
    pub(crate) fn get(&self, place: usize) -> T {
        debug_assert!(place < self.places);
        self.table.get(place / PAGE).map_or_else(T::default, |page| self.pages[*page as usize][place % PAGE])
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, place: usize) -> &mut T {
        if self.table.is_empty() {
            self.open();
        }
        let page = &mut self.table[place / PAGE];
        if *page == 0 {
            *page = crate::candidate_set::index(self.pages.len());
            self.pages.push([T::default(); PAGE]);
        }
        &mut self.pages[*page as usize][place % PAGE]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_that_were_not_set_have_the_default() {
        let mut sparse: Sparse<u32> = Sparse::new(50);
        assert_eq!(sparse.get(49), 0);
        *sparse.get_mut(49) = 7;
        *sparse.get_mut(1) += 2;
        assert_eq!([0, 1, 17, 33, 48, 49].map(|place| sparse.get(place)), [0, 2, 0, 0, 0, 7]);
    }
}
