//! Finds two common mistakes of ownership: a move out of a reference, and a use after a move.
//!
//! This is no borrow checker, and the machine needs none, because it copies. The point is that code which passes here
//! should compile. **It may miss a mistake, but must never invent one.**
//!
//! The checker reports each use of a place as it walks through a function, and joins the sets of [`Moved`] places
//! wherever branches meet. Whether a type is `Copy` may be open until the function ends, so the verdict waits for that.

use alloc::string::String;
use alloc::vec::Vec;
use core::mem::{replace, take};

use super::Checker;
use super::place::Typed;
use super::types::{BOOL, Head, ITERATOR, RANGE, Type};
use crate::error::{Error, Position};
use crate::program::Slot;
use crate::syntax::Mutability;

/// An index into [`Moves::places`].
pub(super) type PlaceId = usize;
/// An index into [`Moves::moves`].
type MoveId = usize;

/// The most moves and suspect uses that are followed in one function. The work grows with their product.
const MOVES_MAX: usize = 500;
const USES_MAX: usize = 2_000;

/// In the name of a place, this precedes a variant, which Rust has no syntax for.
const VARIANT: &str = ".#";

/// A variable, a part of one, or the target of a reference.
#[derive(Clone)]
struct Place {
    /// A path such as `entry.op`. Empty if it doesn't begin with a variable.
    name: String,
    holder: Holder,
    at: Position,
    /// The index of the use that is about this place, if that may be a mistake.
    usage: Option<usize>,
}

#[derive(Clone, PartialEq)]
enum Holder {
    Variable(Slot),
    Reference(Mutability),
    /// A collection of this type, behind `[…]`.
    Index(Type),
}

struct Move {
    place: PlaceId,
    ty: Type,
}

/// A use of a variable of which something may have been moved.
struct Use {
    place: PlaceId,
    kind: Usage,
    after: Vec<MoveId>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Usage {
    Value,
    Borrow,
    /// A pattern looks at it. Its parts count only if the pattern names them.
    Match,
    /// A loop comes back to the move itself.
    Repeated,
    /// It needs no value, like the left side of an `=`.
    None,
}

/// The moves that may have happened on the way to some point of a function.
#[derive(Clone)]
pub(super) struct Moved(Option<Vec<MoveId>>);

impl Default for Moved {
    fn default() -> Self {
        Self(Some(Vec::new()))
    }
}

impl Moved {
    /// No way leads to the point.
    pub(super) const UNREACHABLE: Self = Self(None);

    /// Adds another way to the same point.
    pub(super) fn join(&mut self, other: Self) {
        let Some(theirs) = other.0 else { return };
        let own = self.0.get_or_insert_default();
        for id in theirs {
            if let Err(index) = own.binary_search(&id) {
                own.insert(index, id);
            }
        }
    }

    fn all(&self) -> &[MoveId] {
        self.0.as_deref().unwrap_or_default()
    }
}

/// How far the check of a function had come at the beginning of a loop or an assignment.
pub(super) struct Progress {
    slots: Slot,
    moves: usize,
    assignments: usize,
}

/// The places, moves and uses of one function.
#[derive(Default)]
pub(super) struct Moves {
    /// False in code that the reader can't see, which may copy anything.
    is_on: bool,
    /// The state at the current point.
    pub(super) moved: Moved,
    /// The moves into the variables of a pattern. They happen only once it has matched.
    pub(super) pending: Vec<MoveId>,
    places: Vec<Place>,
    moves: Vec<Move>,
    uses: Vec<Use>,
    assignments: Vec<Slot>,
}

/// Places.
impl Moves {
    pub(super) fn new(is_on: bool) -> Self {
        Self { is_on, ..Self::default() }
    }

    fn add(&mut self, place: Place) -> PlaceId {
        self.places.push(place);
        self.places.len() - 1
    }

    /// Notes a use of a variable.
    pub(super) fn variable(&mut self, slot: Slot, name: &str, at: Position) -> Option<PlaceId> {
        if !self.is_on {
            return None;
        }
        let place = self.add(Place { name: name.into(), holder: Holder::Variable(slot), at, usage: None });
        self.note_use(place, Usage::Value);
        Some(place)
    }

    /// Returns a field of a place, and narrows the use of the place to it.
    pub(super) fn field(&mut self, owner: Option<PlaceId>, name: &str) -> Option<PlaceId> {
        let field = self.part(owner, None, name)?;
        self.places[field].usage = self.places[owner?].usage;
        if let Some(usage) = self.places[field].usage {
            self.uses[usage].place = field;
        }
        Some(field)
    }

    /// Returns a field of a struct or a tuple, or one of a variant.
    pub(super) fn part(&mut self, owner: Option<PlaceId>, variant: Option<&str>, field: &str) -> Option<PlaceId> {
        let owner = self.places[owner?].clone();
        let name = match (owner.name.trim_start_matches('*'), variant) {
            ("", _) => String::new(),
            (_, Some(variant)) => format!("{}{VARIANT}{variant}.{field}", owner.name),
            (name, None) => format!("{name}.{field}"),
        };
        Some(self.add(Place { name, usage: None, ..owner }))
    }

    pub(super) fn target(
        &mut self,
        reference: Option<PlaceId>,
        mutability: Mutability,
        at: Position,
    ) -> Option<PlaceId> {
        if !self.is_on {
            return None;
        }
        let mut target = Place { name: String::new(), holder: Holder::Reference(mutability), at, usage: None };
        if let Some(reference) = reference.map(|id| &self.places[id]) {
            target.at = reference.at;
            if !reference.name.is_empty() {
                target.name = format!("*{}", reference.name);
            }
            if reference.holder == Holder::Reference(Mutability::Shared) {
                target.holder = Holder::Reference(Mutability::Shared);
            }
        }
        Some(self.add(target))
    }

    /// Returns the name of a place in backticks, or else the word "this".
    pub(super) fn quoted(&self, place: Option<PlaceId>) -> String {
        match place.map(|place| self.places[place].written()) {
            None | Some("") => "this".into(),
            Some(name) => format!("`{name}`"),
        }
    }

    pub(super) fn item(&mut self, collection: &Type, at: Position) -> Option<PlaceId> {
        let place = Place { name: String::new(), holder: Holder::Index(collection.clone()), at, usage: None };
        self.is_on.then(|| self.add(place))
    }
}

/// Uses and control flow.
impl Moves {
    pub(super) fn note_use(&mut self, place: PlaceId, kind: Usage) {
        let holder = &self.places[place].holder;
        let is_related = |id: &&MoveId| self.places[self.moves[**id].place].holder == *holder;
        let after: Vec<MoveId> = self.moved.all().iter().filter(is_related).copied().collect();
        if !after.is_empty() && self.uses.len() < USES_MAX {
            self.places[place].usage = Some(self.uses.len());
            self.uses.push(Use { place, kind, after });
        }
    }

    /// Says what the use of a place has turned out to be.
    pub(super) fn set_usage(&mut self, place: Option<PlaceId>, kind: Usage) {
        if let Some(usage) = place.and_then(|place| self.places[place].usage) {
            self.uses[usage].kind = kind;
        }
    }

    /// Lets the pending moves happen.
    pub(super) fn commit(&mut self) {
        let pending = take(&mut self.pending);
        self.resume(pending);
    }

    /// Notes that a place has a value again.
    pub(super) fn assign(&mut self, place: PlaceId) {
        let Self { moved, moves, places, .. } = self;
        if let (Holder::Variable(slot), Some(moved)) = (&places[place].holder, &mut moved.0) {
            moved.retain(|&id| !places[place].contains(&places[moves[id].place]));
            self.assignments.push(*slot);
        }
    }

    /// Returns the state at a jump. Nothing follows a jump.
    pub(super) fn leave(&mut self) -> Moved {
        replace(&mut self.moved, Moved::UNREACHABLE)
    }

    pub(super) fn progress(&self, slots: Slot) -> Progress {
        Progress { slots, moves: self.moves.len(), assignments: self.assignments.len() }
    }

    /// Takes back the moves since `start`, because code that is checked next runs before them. Returns them.
    pub(super) fn postpone(&mut self, start: &Progress) -> Vec<MoveId> {
        let Some(moved) = &mut self.moved.0 else { return Vec::new() };
        moved.split_off(moved.partition_point(|&id| id < start.moves))
    }

    /// Lets [postponed](Self::postpone) moves happen.
    pub(super) fn resume(&mut self, postponed: Vec<MoveId>) {
        if self.moved.0.is_some() {
            self.moved.join(Moved(Some(postponed)));
        }
    }

    /// Notes that a loop begins its next round here.
    pub(super) fn repeat(&mut self, start: &Progress) {
        for id in self.postpone(start) {
            let place = self.moves[id].place;
            if let Holder::Variable(slot) = self.places[place].holder
                && slot < start.slots
                && !self.assignments[start.assignments..].contains(&slot)
            {
                self.uses.push(Use { place, kind: Usage::Repeated, after: vec![id] });
            }
        }
    }
}

impl Place {
    /// Whether the other place is this one, or a part of it.
    fn contains(&self, other: &Self) -> bool {
        let rest = other.name.strip_prefix(&self.name);
        self.holder == other.holder && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    }

    /// Returns as much of its name as Rust can write.
    fn written(&self) -> &str {
        self.name.split(VARIANT).next().unwrap_or_default()
    }
}

impl Checker<'_> {
    /// Notes that a value is taken from its place.
    pub(super) fn consume(&mut self, value: &Typed<'_>) {
        let of_pattern = take(&mut self.body.moves.pending);
        self.consume_if_matched(value.place, &value.ty);
        self.body.moves.commit();
        self.body.moves.pending = of_pattern;
    }

    /// The same for a variable of a pattern.
    pub(super) fn consume_if_matched(&mut self, place: Option<PlaceId>, ty: &Type) {
        let Some(place) = place else { return };
        let moves = &mut self.body.moves;
        let is_harmless = match self.types.head(ty) {
            // A `&mut` is usually borrowed again. Some closures and ranges are `Copy`, but their types don't say so.
            Head::Integer(_) | Head::IntegerVariable(_) | BOOL | Head::Reference(_) | Head::Function | RANGE => true,
            // A `&mut` to an iterator is an iterator, too.
            ITERATOR => matches!(moves.places[place].holder, Holder::Reference(_)),
            _ => false,
        };
        if is_harmless || moves.moves.len() >= MOVES_MAX {
            return;
        }
        moves.moves.push(Move { place, ty: ty.clone() });
        if matches!(moves.places[place].holder, Holder::Variable(_)) {
            moves.pending.push(moves.moves.len() - 1);
        }
    }

    /// Returns the mistakes of a function whose types are all known.
    pub(super) fn ownership_errors(&mut self) -> Vec<Error> {
        let Moves { places, moves, uses, .. } = take(&mut self.body.moves);
        let mut errors = Vec::new();
        for Move { place, ty } in &moves {
            if !matches!(places[*place].holder, Holder::Variable(_)) && !self.is_copy(ty) {
                errors.push(self.move_out_of_borrow(&places[*place]));
            }
        }
        // As in rustc, each move gets the blame only once.
        let mut settled = vec![false; moves.len()];
        for Use { place, kind, after } in uses {
            let used = &places[place];
            for id in after {
                let moved = &places[moves[id].place];
                let is_conflict = match kind {
                    Usage::None => false,
                    Usage::Match => moved.contains(used),
                    Usage::Value | Usage::Borrow | Usage::Repeated => moved.contains(used) || used.contains(moved),
                };
                if is_conflict && !replace(&mut settled[id], true) && !self.is_copy(&moves[id].ty) {
                    errors.push(self.use_after_move(used, kind, moved));
                }
            }
        }
        errors
    }

    fn move_out_of_borrow(&self, place: &Place) -> Error {
        let kind = if place.holder == Holder::Reference(Mutability::Mutable) { "mutable" } else { "shared" };
        let what = match (&place.holder, place.written()) {
            (Holder::Index(collection), _) => format!("index of `{}`", self.show(collection)),
            (_, "") => format!("a {kind} reference"),
            (_, name) => format!("`{name}` which is behind a {kind} reference"),
        };
        place.at.error(format!("cannot move out of {what}; add `.clone()`, or borrow it with `&`"))
    }

    fn use_after_move(&self, used: &Place, kind: Usage, moved: &Place) -> Error {
        let action = if kind == Usage::Borrow { "borrow" } else { "use" };
        let what = if moved.contains(used) {
            format!("moved value: `{}`", moved.written())
        } else {
            format!("partially moved value: `{}`", used.written())
        };
        let advice = match kind {
            Usage::Repeated => "here, because the next round of the loop needs it again".into(),
            // A hole doesn't show the numbers of its lines.
            _ if !self.items.is_whole || moved.at.line == used.at.line => "where it is used before".into(),
            _ => format!("in line {}", moved.at.line),
        };
        used.at.error(format!("{action} of {what}; add `.clone()` {advice}"))
    }
}
