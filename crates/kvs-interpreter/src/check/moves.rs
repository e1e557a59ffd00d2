//! The part of the [`TypeChecker`] that finds two common ownership errors: a move out of a reference, and a use after a
//! move.
//!
//! This is not a borrow checker, and the interpreter doesn't need one, because it copies values. The goal is that code
//! which passes here also compiles with rustc. **The check may miss an error, but must never report a false one.**
//!
//! The type checker reports each use of a place to the [`MoveTracker`] as it walks through a function, and joins the
//! [`MoveSet`]s wherever branches meet. Whether a type is `Copy` may be unknown until the end of the function, so
//! errors are reported only then.

use alloc::string::String;
use alloc::vec::Vec;
use core::mem::{replace, take};

use super::TypeChecker;
use super::place_path::{PlacePath, Projection};
use super::types::{BOOL, ITERATOR, RANGE, Type, TypeHead};
use crate::error::{Error, SourcePosition};
use crate::program::Slot;
use crate::syntax::Mutability;

/// An index into [`MoveTracker::places`].
pub(super) type PlaceId = usize;

/// An index into [`MoveTracker::move_outs`].
type MoveId = usize;

// The maximum numbers of moves and of possible uses after a move that are tracked in one function. The work grows with
// their product.
const MOVES_MAX: usize = 500;
const USES_MAX: usize = 2_000;

/// Error messages use this word for a place that has no name.
const UNNAMED_PLACE: &str = "this";

/// One mention of a variable, of a part of a variable, or of the target of a reference.
struct TrackedPlace {
    /// The path to the place, such as `entry.op`. `None` if the place is reached through a temporary or an index, as in
    /// `*f()` or `log[0].op`.
    path: Option<PlacePath>,
    root: PlaceRoot,
    at: SourcePosition,
    /// The index in [`MoveTracker::uses`], if this mention may be a use after a move.
    use_index: Option<usize>,
}

impl TrackedPlace {
    /// Whether the other place is this one, or a part of it.
    fn contains(&self, other: &Self) -> bool {
        match (&self.path, &other.path) {
            (Some(own), Some(theirs)) => self.root == other.root && theirs.starts_with(own),
            _ => false,
        }
    }

    /// Returns the path in backticks for an error message, or [`UNNAMED_PLACE`] if there is no path.
    fn quoted_name(&self) -> String {
        match &self.path {
            Some(path) => format!("`{path}`"),
            None => UNNAMED_PLACE.into(),
        }
    }
}

/// Where a place lives: in a variable, behind a reference, or in an indexed collection. Rust allows a move only out of
/// a variable.
#[derive(Clone, PartialEq)]
enum PlaceRoot {
    Variable(Slot),
    Reference(Mutability),
    /// An indexed collection of this type.
    Index(Type),
}

/// A possible move of a value out of a place. If `ty` turns out to be `Copy`, the value was only copied.
struct MoveOut {
    place: PlaceId,
    ty: Type,
}

/// A use of a variable that may have been moved, in whole or in part.
struct SuspectUse {
    place: PlaceId,
    kind: UseKind,
    /// The moves out of the same variable that may precede this use.
    earlier_moves: Vec<MoveId>,
}

/// How a place is used, which decides the moves that the use conflicts with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UseKind {
    Value,
    Borrow,
    /// The place is matched against a pattern. If one of its fields has been moved, that is an error only if the
    /// pattern binds that field.
    Match,
    /// The value is moved inside a loop, so the next iteration would move it again.
    Repeated,
    /// The old value isn't needed, as on the left side of an `=`.
    Unread,
}

/// The moves that may have happened before some point of a function, sorted. `None` if the point is unreachable.
#[derive(Clone)]
pub(super) struct MoveSet(Option<Vec<MoveId>>);

impl Default for MoveSet {
    fn default() -> Self {
        Self(Some(Vec::new()))
    }
}

impl MoveSet {
    /// The state of code that control never reaches, such as the code after a `return`.
    pub(super) const UNREACHABLE: Self = Self(None);

    /// Adds the moves of another control-flow path that leads to the same point.
    pub(super) fn join(&mut self, other: Self) {
        let Some(theirs) = other.0 else { return };
        if self.is_reachable() {
            self.insert_all(theirs);
        } else {
            self.0 = Some(theirs);
        }
    }

    fn is_reachable(&self) -> bool {
        self.0.is_some()
    }

    /// Adds moves to the set. Unlike [`Self::join`], this has no effect on an unreachable point.
    fn insert_all(&mut self, moves: Vec<MoveId>) {
        let Some(own) = &mut self.0 else { return };
        for id in moves {
            if let Err(index) = own.binary_search(&id) {
                own.insert(index, id);
            }
        }
    }

    fn all(&self) -> &[MoveId] {
        self.0.as_deref().unwrap_or_default()
    }

    /// Returns the moves in the set that were recorded after `start`.
    fn since(&self, start: &MoveSnapshot) -> &[MoveId] {
        let all = self.all();
        let first = all.partition_point(|&id| id < start.moves);
        &all[first..]
    }

    fn retain(&mut self, keep: impl FnMut(&MoveId) -> bool) {
        if let Some(own) = &mut self.0 {
            own.retain(keep);
        }
    }
}

/// A point in a function, such as the start of a loop, given as the numbers of slots, moves and assignments up to
/// there. All three are numbered consecutively, so anything with a lower index came before that point.
pub(super) struct MoveSnapshot {
    slots: Slot,
    moves: usize,
    assignments: usize,
}

/// The places, moves and uses of one function.
#[derive(Default)]
pub(super) struct MoveTracker {
    /// Whether moves are tracked. They aren't in code that the reader can't see, such as the library, which is allowed
    /// to copy values of any type.
    is_enabled: bool,
    /// The moves that may have happened before the code that is being checked.
    pub(super) moved: MoveSet,
    /// The moves into the variables of a pattern. They take effect only once the pattern has matched.
    pub(super) pending: Vec<MoveId>,
    places: Vec<TrackedPlace>,
    move_outs: Vec<MoveOut>,
    uses: Vec<SuspectUse>,
    /// The place in a variable that each assignment so far has written to.
    assignments: Vec<PlaceId>,
}

/// Methods that create and name places, such as `x`, `x.field` and `*x`. `None` stands for a place that isn't tracked.
impl MoveTracker {
    pub(super) fn new(is_enabled: bool) -> Self {
        Self {
            is_enabled,
            ..Self::default()
        }
    }

    fn add(&mut self, place: TrackedPlace) -> PlaceId {
        self.places.push(place);
        self.places.len() - 1
    }

    /// Records a use of a variable, and returns its place.
    pub(super) fn use_variable(&mut self, slot: Slot, name: &str, at: SourcePosition) -> Option<PlaceId> {
        if !self.is_enabled {
            return None;
        }
        let place = self.add(TrackedPlace {
            path: Some(PlacePath::new(name)),
            root: PlaceRoot::Variable(slot),
            at,
            use_index: None,
        });
        self.note_use(place, UseKind::Value);
        Some(place)
    }

    /// Returns the place `owner.name`. The recorded use of `owner` becomes a use of only that field.
    pub(super) fn use_field(&mut self, owner: Option<PlaceId>, name: &str) -> Option<PlaceId> {
        let owner = owner?;
        let field = self.add_field(owner, Projection::Field(name.into()));
        if let Some(use_index) = self.places[owner].use_index {
            self.places[field].use_index = Some(use_index);
            self.uses[use_index].place = field;
        }
        Some(field)
    }

    /// Returns the place of a field, without recording a use. `variant` is given if `owner` is an enum.
    pub(super) fn field_place(
        &mut self,
        owner: Option<PlaceId>,
        variant: Option<&str>,
        field: &str,
    ) -> Option<PlaceId> {
        let owner = owner?;
        let projection = match variant {
            Some(variant) => Projection::VariantField {
                variant: variant.into(),
                field: field.into(),
            },
            None => Projection::Field(field.into()),
        };
        Some(self.add_field(owner, projection))
    }

    fn add_field(&mut self, owner: PlaceId, field: Projection) -> PlaceId {
        let owner = &self.places[owner];
        let place = TrackedPlace {
            path: owner.path.as_ref().map(|path| path.project(field)),
            root: owner.root.clone(),
            at: owner.at,
            use_index: None,
        };
        self.add(place)
    }

    /// Returns the place `*reference`.
    pub(super) fn deref_place(
        &mut self,
        reference: Option<PlaceId>,
        mutability: Mutability,
        at: SourcePosition,
    ) -> Option<PlaceId> {
        if !self.is_enabled {
            return None;
        }

        let mut target = TrackedPlace {
            path: None,
            root: PlaceRoot::Reference(mutability),
            at,
            use_index: None,
        };
        if let Some(reference) = reference.map(|id| &self.places[id]) {
            target.at = reference.at;
            target.path = reference.path.as_ref().map(|path| path.project(Projection::Deref));
            // A `&mut` that is itself behind a `&` gives only shared access.
            if reference.root == PlaceRoot::Reference(Mutability::Shared) {
                target.root = PlaceRoot::Reference(Mutability::Shared);
            }
        }
        Some(self.add(target))
    }

    /// Returns the place `collection[…]`.
    pub(super) fn index_place(&mut self, collection: &Type, at: SourcePosition) -> Option<PlaceId> {
        if !self.is_enabled {
            return None;
        }
        let root = PlaceRoot::Index(collection.clone());
        Some(self.add(TrackedPlace {
            path: None,
            root,
            at,
            use_index: None,
        }))
    }

    /// Returns the variable that a place is, or is a part of.
    pub(super) fn variable_of(&self, place: PlaceId) -> Option<Slot> {
        match self.places[place].root {
            PlaceRoot::Variable(slot) => Some(slot),
            PlaceRoot::Reference(_) | PlaceRoot::Index(_) => None,
        }
    }

    /// Whether a place is anything less than a whole variable.
    pub(super) fn is_part(&self, place: PlaceId) -> bool {
        !self.places[place].path.as_ref().is_some_and(PlacePath::is_variable)
    }

    /// Returns the name of a place in backticks for an error message, or [`UNNAMED_PLACE`] if it has no name.
    pub(super) fn quoted_name(&self, place: Option<PlaceId>) -> String {
        match place {
            Some(place) => self.places[place].quoted_name(),
            None => UNNAMED_PLACE.into(),
        }
    }
}

/// Methods that record the uses of places, and follow moves through branches and loops.
impl MoveTracker {
    /// Records a use of a place if anything may have been moved out of the same variable.
    pub(super) fn note_use(&mut self, place: PlaceId, kind: UseKind) {
        let root = &self.places[place].root;
        let is_related = |id: &&MoveId| self.places[self.move_outs[**id].place].root == *root;
        let earlier_moves: Vec<MoveId> = self.moved.all().iter().filter(is_related).copied().collect();
        if !earlier_moves.is_empty() && self.uses.len() < USES_MAX {
            self.places[place].use_index = Some(self.uses.len());
            self.uses.push(SuspectUse {
                place,
                kind,
                earlier_moves,
            });
        }
    }

    /// Corrects the kind of a recorded use once its context is known, as when `x` turns out to be part of `&x`.
    pub(super) fn set_use_kind(&mut self, place: Option<PlaceId>, kind: UseKind) {
        if let Some(use_index) = place.and_then(|place| self.places[place].use_index) {
            self.uses[use_index].kind = kind;
        }
    }

    /// Makes the pending moves take effect, as when their pattern has matched.
    pub(super) fn commit_pending(&mut self) {
        self.moved.insert_all(take(&mut self.pending));
    }

    /// Records an assignment, which makes a moved place and all of its parts usable again.
    pub(super) fn note_assignment(&mut self, place: PlaceId) {
        let assigned = &self.places[place];
        if self.variable_of(place).is_some() && self.moved.is_reachable() {
            self.moved.retain(|&id| {
                let moved = &self.places[self.move_outs[id].place];
                !assigned.contains(moved)
            });
            self.assignments.push(place);
        }
    }

    /// Whether an assignment further down in the function overwrites a place.
    pub(super) fn is_assigned_later(&self, place: PlaceId) -> bool {
        let overwrites = |&assigned: &PlaceId| assigned > place && self.places[assigned].contains(&self.places[place]);
        self.assignments.iter().any(overwrites)
    }

    /// Returns the current moves, and marks the code that follows as unreachable, as it is after a jump.
    pub(super) fn diverge(&mut self) -> MoveSet {
        replace(&mut self.moved, MoveSet::UNREACHABLE)
    }

    /// Marks the current point of the function, at which `slots` frame slots have been allocated.
    pub(super) fn snapshot(&self, slots: Slot) -> MoveSnapshot {
        MoveSnapshot {
            slots,
            moves: self.move_outs.len(),
            assignments: self.assignments.len(),
        }
    }

    /// Removes and returns the moves since `start`. This is for code that is checked in a different order than it runs:
    /// in `left = right`, the moves in `left` are seen first, but must not affect `right`.
    pub(super) fn postpone(&mut self, start: &MoveSnapshot) -> Vec<MoveId> {
        let postponed = self.moved.since(start).to_vec();
        self.moved.retain(|&id| id < start.moves);
        postponed
    }

    /// Applies moves that were [postponed](Self::postpone), unless the current code is unreachable.
    pub(super) fn resume(&mut self, postponed: Vec<MoveId>) {
        self.moved.insert_all(postponed);
    }

    /// Records that a loop's body jumps back to `start`. If the body moves a variable that is declared outside the
    /// loop, and never assigns to it, then the next iteration uses a moved value.
    pub(super) fn note_back_edge(&mut self, start: &MoveSnapshot) {
        for &id in self.moved.since(start) {
            let place = self.move_outs[id].place;
            let mut assignments = self.assignments[start.assignments..].iter();
            if let Some(slot) = self.variable_of(place)
                && slot < start.slots
                && !assignments.any(|&assigned| self.variable_of(assigned) == Some(slot))
            {
                self.uses.push(SuspectUse {
                    place,
                    kind: UseKind::Repeated,
                    earlier_moves: vec![id],
                });
            }
        }
    }
}

impl TypeChecker<'_> {
    /// Records a move out of `place`, which stays pending until [`MoveTracker::commit_pending`].
    pub(super) fn add_pending_move(&mut self, place: Option<PlaceId>, ty: &Type) {
        let Some(place) = place else { return };
        self.capture_by_value(place, ty);
        let tracker = &mut self.body.moves;
        let is_harmless = match self.types.head(ty) {
            // Don't track types that are or may be `Copy`. That includes closures and ranges, whose types here don't
            // tell. Don't track a `&mut` either, because it is usually reborrowed rather than moved.
            TypeHead::Integer(_)
            | TypeHead::IntegerVariable(_)
            | BOOL
            | TypeHead::Reference(_)
            | TypeHead::Function
            | RANGE => true,
            // A `&mut` to an iterator is an iterator itself, so iterating through a reference moves nothing.
            ITERATOR => matches!(tracker.places[place].root, PlaceRoot::Reference(_)),
            _ => false,
        };
        if is_harmless || tracker.move_outs.len() >= MOVES_MAX {
            return;
        }

        tracker.move_outs.push(MoveOut { place, ty: ty.clone() });
        // Only a move out of a variable affects later uses. A move out of a reference or an indexed collection is
        // already an error, unless the type is `Copy`.
        if matches!(tracker.places[place].root, PlaceRoot::Variable(_)) {
            tracker.pending.push(tracker.move_outs.len() - 1);
        }
    }

    /// Returns the ownership errors of the current function, whose types must all be known.
    pub(super) fn ownership_errors(&mut self) -> Vec<Error> {
        let MoveTracker {
            places,
            move_outs,
            uses,
            ..
        } = take(&mut self.body.moves);
        let mut errors = Vec::new();
        for MoveOut { place, ty } in &move_outs {
            if !matches!(places[*place].root, PlaceRoot::Variable(_)) && !self.is_copy(ty) {
                errors.push(self.move_out_of_borrow_error(&places[*place]));
            }
        }

        // As in rustc, each move is reported only once.
        let mut is_handled = vec![false; move_outs.len()];
        for SuspectUse {
            place,
            kind,
            earlier_moves,
        } in uses
        {
            let used = &places[place];
            for id in earlier_moves {
                let moved = &places[move_outs[id].place];
                let is_conflict = match kind {
                    UseKind::Unread => false,
                    UseKind::Match => moved.contains(used),
                    UseKind::Value | UseKind::Borrow | UseKind::Repeated => {
                        moved.contains(used) || used.contains(moved)
                    }
                };
                if !is_conflict || is_handled[id] {
                    continue;
                }
                is_handled[id] = true;
                if !self.is_copy(&move_outs[id].ty) {
                    errors.push(self.use_after_move_error(used, kind, moved));
                }
            }
        }
        errors
    }

    fn move_out_of_borrow_error(&self, place: &TrackedPlace) -> Error {
        let kind = if place.root == PlaceRoot::Reference(Mutability::Mutable) {
            "mutable"
        } else {
            "shared"
        };
        let what = match (&place.root, &place.path) {
            (PlaceRoot::Index(collection), _) => format!("index of `{}`", self.type_name(collection)),
            (_, None) => format!("a {kind} reference"),
            (_, Some(path)) => format!("`{path}` which is behind a {kind} reference"),
        };
        place.at.error(format!(
            "cannot move out of {what}; add `.clone()`, or borrow it with `&`"
        ))
    }

    fn use_after_move_error(&self, used: &TrackedPlace, kind: UseKind, moved: &TrackedPlace) -> Error {
        let action = if kind == UseKind::Borrow { "borrow" } else { "use" };
        let what = if moved.contains(used) {
            format!("moved value: {}", moved.quoted_name())
        } else {
            format!("partially moved value: {}", used.quoted_name())
        };
        let advice = if kind == UseKind::Repeated {
            "here, because the next round of the loop needs it again".into()
        } else if self.items.is_standalone && moved.at.line != used.at.line {
            // The reader sees line numbers only when editing a whole file.
            format!("in line {}", moved.at.line)
        } else {
            "where it is used before".into()
        };
        used.at.error(format!("{action} of {what}; add `.clone()` {advice}"))
    }
}
