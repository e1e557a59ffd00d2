//! Interns the values of a history.
//!
//! A history mentions the same processes, keys and values many times. Each is stored only once, and operations refer to
//! it by a small ID. Equal values get the same ID, so a search can compare IDs instead of values.

use alloc::vec::Vec;

use hashbrown::HashTable;

use crate::Datum;
use crate::linearizable::memo::fingerprint;

/// The index of a value in a [`DatumTable`].
pub(super) type DatumId = u32;

/// A value together with its ID.
#[derive(Clone, Copy)]
pub(super) struct InternedDatum<'a> {
    pub(super) id: DatumId,
    pub(super) datum: &'a Datum,
}

/// A set of values, numbered in the order in which they were added.
#[derive(Clone, Default)]
pub(super) struct DatumTable {
    values: Vec<Datum>,
    /// Indices into `values`, each stored under the hash of the value that it points to.
    ids: HashTable<DatumId>,
}

impl DatumTable {
    /// Returns the ID of a value, adding the value if it is new.
    ///
    /// The elements of a collection are added too, so that the parts of a pair like `[key value]` can later be looked
    /// up without changing the table.
    pub(super) fn intern(&mut self, datum: Datum) -> DatumId {
        if let Some(id) = self.find(&datum) {
            return id;
        }

        match &datum {
            Datum::List(items) | Datum::Set(items) => {
                for item in items {
                    self.intern_element(item);
                }
            }
            Datum::Map(entries) => {
                for (key, value) in entries {
                    self.intern_element(key);
                    self.intern_element(value);
                }
            }
            _ => {}
        }

        let id = self.next_id();
        self.ids
            .insert_unique(hash(&datum), id, |id| hash(&self.values[*id as usize]));
        self.values.push(datum);
        id
    }

    fn intern_element(&mut self, element: &Datum) {
        // Looking first avoids cloning an element that is already known.
        if self.find(element).is_none() {
            self.intern(element.clone());
        }
    }

    /// Returns the value with this ID, or nil if the ID is not in use.
    pub(super) fn get(&self, id: DatumId) -> &Datum {
        self.values.get(id as usize).unwrap_or(&Datum::Nil)
    }

    /// Like [`get`](Self::get), but keeps the ID with the value.
    pub(super) fn resolve(&self, id: DatumId) -> InternedDatum<'_> {
        InternedDatum {
            id,
            datum: self.get(id),
        }
    }

    pub(super) fn find(&self, datum: &Datum) -> Option<DatumId> {
        self.ids
            .find(hash(datum), |id| self.values[*id as usize] == *datum)
            .copied()
    }

    /// Pairs a value with its ID. All values that are not in the table share one unused ID.
    pub(super) fn identify<'a>(&self, datum: &'a Datum) -> InternedDatum<'a> {
        InternedDatum {
            id: self.find(datum).unwrap_or(self.next_id()),
            datum,
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Datum> {
        self.values.iter()
    }

    fn next_id(&self) -> DatumId {
        DatumId::try_from(self.values.len()).unwrap_or(DatumId::MAX)
    }
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "half of a fingerprint is a good hash of it"
)]
fn hash(datum: &Datum) -> u64 {
    fingerprint(datum) as u64
}
