//! The sequential model of a key-value store with conditional writes, versions, expiry and batches.
//!
//! Every operation on a single key is expressed as an [`Access`]: a condition on the key's entry ([`Observed`]) and a
//! change to it ([`Modification`]). For example, a successful compare-and-set observes the old value and puts the new
//! one. An access is possible in exactly the states that meet its condition.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::hash::{Hash, Hasher};

use super::{Id, Model, Version};

/// A placeholder for the version of an entry whose put didn't report one. It matches version 1 of any
/// [generation](Version::generation). `ABSENT` can serve as the placeholder because no existing key has that version.
const UNREPORTED_VERSION: Version = Version::ABSENT;

/// A key-value store. Its keys are independent of each other as long as no operation uses several of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoreModel {
    /// Whether all operations use the same key. Any write then determines the whole state, which speeds up the search
    /// for a minimal proof.
    pub has_one_key: bool,
}

/// An operation on a store, with its outcome as far as it is known.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum StoreOp {
    /// An access to one key.
    One(Access),
    /// Several operations, executed atomically and in order.
    Batch(Arc<[Self]>),
    /// A count of the keys, with its result.
    Size(u64),
    /// A list of all keys, in order of their IDs. None if the result is unknown.
    List(Option<Arc<[Id]>>),
    /// A delete of all keys.
    Clear,
}

/// An access to a key: what the operation found there, and what it changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Access {
    /// The key.
    pub key: Id,
    /// What the operation found.
    pub found: Observed,
    /// What the operation changed.
    pub change: Modification,
}

/// The state in which an operation found a key, as far as its result reveals it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Observed {
    /// The operation reveals nothing about the key, so any state is possible.
    Anything,
    /// No value.
    Nothing,
    /// Some value.
    Something,
    /// This value.
    Value(Id),
    /// A value other than the given one, or no value.
    NotValue(Id),
    /// This value, with this version.
    ValueAt(Id, Version),
    /// A value with this version.
    Version(Version),
    /// A value whose version differs from the given one.
    NotVersion(Version),
    /// The given value, written by a [`Modification::PutExpiring`]. An expiry uses this as its condition, so that it
    /// can only remove a value that is allowed to expire.
    Expiring(Id),
    /// An answer that no store can give, such as two values at once.
    Impossible,
}

/// The change that an operation made to a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Modification {
    /// Nothing.
    None,
    /// The key lost its value.
    Delete,
    /// The key got this value.
    Put(Id),
    /// The key got this value, which may expire.
    PutExpiring(Id),
    /// The key got this value with this version. For a put that created the key without reporting the version, use
    /// [`Version::ABSENT`], which then matches version 1 of any [generation](Version::generation).
    PutAt(Id, Version),
}

/// A key with its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ModelEntry {
    key: Id,
    value: Id,
    version: Version,
    may_expire: bool,
}

impl ModelEntry {
    fn may_have_version(&self, version: Version) -> bool {
        self.version == version || (self.version == UNREPORTED_VERSION && version.number == 1)
    }
}

/// Hashing states is on the hot path of the search, so this packs an entry into as few words as possible.
impl Hash for ModelEntry {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self {
            key,
            value,
            version,
            may_expire,
        } = self;
        let has_generation = version.generation != 0;
        state.write_u64(*key);
        state.write_u64(*value);
        state.write_u64(version.number << 2 | u64::from(*may_expire) << 1 | u64::from(has_generation));
        if has_generation {
            version.generation.hash(state);
        }
    }
}

/// The content of a store, in order of the keys. Most histories are about one key, so a single entry needs no
/// allocation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ModelState {
    /// At most one entry.
    Few(Option<ModelEntry>),
    /// At least two entries.
    Many(Arc<[ModelEntry]>),
}

impl StoreOp {
    /// Returns an operation that changes nothing and is possible in every state.
    pub fn nothing() -> Self {
        Self::Batch(Arc::default())
    }

    /// Returns a read of a key that found this value, or none.
    pub fn read(key: Id, value: Option<Id>) -> Self {
        Self::One(Access {
            key,
            found: value.map_or(Observed::Nothing, Observed::Value),
            change: Modification::None,
        })
    }

    /// Returns a write of this value to a key. None deletes it.
    pub fn write(key: Id, value: Option<Id>) -> Self {
        Self::One(Access {
            key,
            found: Observed::Anything,
            change: value.map_or(Modification::Delete, Modification::Put),
        })
    }

    /// Returns a conditional put that found the `expected` version and replaced it with the `created` one. `created` is
    /// None if the answer doesn't include the new version. If the key is new, later operations may then see it in any
    /// generation, and the model doesn't check that they all see the same one.
    pub fn put_at(key: Id, value: Id, expected: Version, created: Option<Version>) -> Self {
        let is_new_key = expected.number == 0;
        let next = if is_new_key {
            UNREPORTED_VERSION
        } else {
            expected.next()
        };
        // A new key starts at version 1, but may do so in any generation.
        let is_plausible = created.is_none_or(|created| {
            if is_new_key {
                created.number == 1
            } else {
                created == next
            }
        });

        let found = if !is_plausible {
            Observed::Impossible
        } else if is_new_key {
            Observed::Nothing
        } else {
            Observed::Version(expected)
        };
        Self::One(Access {
            key,
            found,
            change: Modification::PutAt(value, created.unwrap_or(next)),
        })
    }

    /// Returns what the operation does to `key`. For a batch, this is its last change of the key, or its last read if
    /// it doesn't change the key.
    pub fn access_to(&self, key: Id) -> Access {
        let untouched = Access {
            key,
            found: Observed::Anything,
            change: Modification::None,
        };
        match self {
            Self::One(access) if access.key == key => *access,
            Self::Clear => Access {
                change: Modification::Delete,
                ..untouched
            },
            Self::Batch(ops) => {
                let mut last = untouched;
                for access in ops.iter().map(|op| op.access_to(key)) {
                    let is_change = access.change != Modification::None;
                    let is_read = access.found != Observed::Anything;
                    if is_change || (is_read && last.change == Modification::None) {
                        last = access;
                    }
                }
                last
            }
            Self::One(_) | Self::Size(_) | Self::List(_) => untouched,
        }
    }
}

impl Access {
    /// Returns a read of the same key that observes the result of this access. Returns None if this access changes
    /// nothing.
    pub fn read_after(self) -> Option<Self> {
        let found = match self.change {
            Modification::None => return None,
            Modification::Delete => Observed::Nothing,
            Modification::Put(value) | Modification::PutExpiring(value) => Observed::Value(value),
            Modification::PutAt(value, version) => Observed::ValueAt(value, version),
        };
        Some(Self {
            found,
            change: Modification::None,
            ..self
        })
    }
}

impl Observed {
    /// Whether an operation could have made this observation if the key had `entry`.
    fn fits(self, entry: Option<&ModelEntry>) -> bool {
        match (self, entry) {
            (Self::Anything, _) | (Self::Something, Some(_)) => true,
            (Self::Nothing, entry) => entry.is_none(),
            (Self::NotValue(value), entry) => entry.is_none_or(|stored| stored.value != value),
            (Self::Value(value), Some(stored)) => stored.value == value,
            (Self::ValueAt(value, version), Some(stored)) => stored.value == value && stored.may_have_version(version),
            (Self::Version(version), Some(stored)) => stored.may_have_version(version),
            (Self::NotVersion(version), Some(stored)) => stored.version != version,
            (Self::Expiring(value), Some(stored)) => stored.value == value && stored.may_expire,
            (_, None) | (Self::Impossible, _) => false,
        }
    }
}

impl Modification {
    /// Returns the entry that `key` has after the change, or None after a delete. Must not be called on [`Self::None`].
    fn entry(self, key: Id) -> Option<ModelEntry> {
        debug_assert_ne!(self, Self::None, "without a change, the entry stays");
        let (value, version) = match self {
            Self::None | Self::Delete => return None,
            Self::Put(value) | Self::PutExpiring(value) => (value, UNREPORTED_VERSION),
            Self::PutAt(value, version) => (value, version),
        };
        Some(ModelEntry {
            key,
            value,
            version,
            may_expire: matches!(self, Self::PutExpiring(_)),
        })
    }
}

impl ModelState {
    fn entries(&self) -> &[ModelEntry] {
        match self {
            Self::Few(entry) => entry.as_slice(),
            Self::Many(entries) => entries,
        }
    }

    fn get(&self, key: Id) -> Option<&ModelEntry> {
        match self {
            Self::Few(entry) => entry.as_ref().filter(|entry| entry.key == key),
            Self::Many(entries) => entries
                .binary_search_by_key(&key, |entry| entry.key)
                .ok()
                .map(|index| &entries[index]),
        }
    }

    /// Returns a copy of the state in which the entry of `key` is replaced, or removed if `entry` is None.
    fn with_entry(&self, key: Id, entry: Option<ModelEntry>) -> Self {
        if let Self::Few(stored) = self
            && stored.is_none_or(|stored| stored.key == key)
        {
            return Self::Few(entry);
        }

        let others = self.entries().iter().filter(|other| other.key != key);
        let mut entries: Vec<ModelEntry> = others.copied().collect();
        if let Some(entry) = entry {
            entries.insert(entries.partition_point(|other| other.key < key), entry);
        }
        if let [one] = entries[..] {
            Self::Few(Some(one))
        } else {
            Self::Many(entries.into())
        }
    }
}

impl Model for StoreModel {
    type State = ModelState;
    type Op = StoreOp;

    fn initial(&self) -> ModelState {
        ModelState::Few(None)
    }

    fn step(&self, state: &ModelState, op: &StoreOp) -> Option<ModelState> {
        match op {
            StoreOp::One(Access { key, found, change }) => {
                if !found.fits(state.get(*key)) {
                    return None;
                }
                match change {
                    Modification::None => Some(state.clone()),
                    change => Some(state.with_entry(*key, change.entry(*key))),
                }
            }
            StoreOp::Batch(ops) => ops.iter().try_fold(state.clone(), |state, op| self.step(&state, op)),
            StoreOp::Size(size) => (state.entries().len() as u64 == *size).then(|| state.clone()),
            StoreOp::List(None) => Some(state.clone()),
            StoreOp::List(Some(listed)) => {
                let keys = state.entries().iter().map(|entry| &entry.key);
                keys.eq(listed.iter()).then(|| state.clone())
            }
            StoreOp::Clear => Some(self.initial()),
        }
    }

    fn is_read(&self, op: &StoreOp) -> bool {
        match op {
            // Deleting a missing key changes nothing.
            StoreOp::One(Access { found, change, .. }) => {
                matches!(
                    (found, change),
                    (_, Modification::None) | (Observed::Nothing, Modification::Delete)
                )
            }
            StoreOp::Batch(ops) => ops.iter().all(|op| self.is_read(op)),
            StoreOp::Size(_) | StoreOp::List(_) => true,
            StoreOp::Clear => false,
        }
    }

    fn absorbs(&self, op: &StoreOp, before: &StoreOp) -> bool {
        match (op, before) {
            (StoreOp::Clear, _) => true,
            (StoreOp::One(op), StoreOp::One(before)) => {
                op.key == before.key && op.found == Observed::Anything && op.change != Modification::None
            }
            _ => false,
        }
    }

    fn determines_state(&self, op: &StoreOp) -> bool {
        self.has_one_key && matches!(op, StoreOp::One(access) if access.change != Modification::None)
    }

    fn helps(&self, helper: &StoreOp, op: &StoreOp) -> bool {
        match (helper, op) {
            (StoreOp::Batch(helpers), _) => helpers.iter().any(|helper| self.helps(helper, op)),
            (_, StoreOp::Batch(ops)) => ops.iter().any(|op| self.helps(helper, op)),
            // A read changes nothing, so it can't explain another operation's outcome. And an outcome that is possible
            // in every state needs no explanation.
            (StoreOp::Size(_) | StoreOp::List(_), _) | (_, StoreOp::Clear) => false,
            (StoreOp::One(helper), _) if helper.change == Modification::None => false,
            (_, StoreOp::One(op)) if op.found == Observed::Anything => false,
            (StoreOp::One(helper), StoreOp::One(op)) => {
                helper.key == op.key && op.found.fits(helper.change.entry(op.key).as_ref())
            }
            (StoreOp::Clear, StoreOp::One(op)) => op.found.fits(None),
            (_, StoreOp::Size(_) | StoreOp::List(_)) => true,
        }
    }
}
