//! Describes how the reader's code and the reference code differ in the state that they leave behind.
//!
//! The result of each version is described as a change from the state before the step: "sets `term` to 3", or "leaves
//! it at 2". For a collection, the description names the items that only one version removes or adds.
//!
//! These methods of [`Differ`] return a [`Difference`], which has a phrase for each of the two [`Sides`]: `own` is the
//! reader's code, and `reference` is the correct code that it is compared with.

use alloc::string::String;
use alloc::vec::Vec;

use super::values::{Descent, DifferingPart, with_backticks};
use super::{CodeSide, Differ, Difference, Sides, WIDTH};
use crate::store::effects::unmatched;
use crate::view::{Collection, View};

/// The maximum length of collections that are compared item by item, which takes quadratic time.
const ITEMS_MAX: usize = 500;

impl<'a> Differ<'a> {
    pub(super) fn diff_state(&mut self, before: View<'a>) -> Option<Difference> {
        let states = self.effects.map(|effects| effects.state);
        if states.own.is_like(states.reference, &mut self.printer.fuel) {
            return None;
        }

        let part = self.locate(states, before, Descent::AnyField);
        let name = part.name();
        if let Some(difference) = self.diff_items(&part, &name) {
            return Some(difference);
        }

        let is_unchanged = part
            .values
            .map(|value| value.is_like(part.before, &mut self.printer.fuel));
        Some(Difference::from_fn(&mut |side| {
            let name = side.name_or_pronoun(&name);
            let value = part.values[side];
            match self.format_if_simple(value).map(|text| with_backticks(value, text)) {
                Some(text) if is_unchanged[side] => format!("leaves {name} at {text}"),
                Some(text) => format!("sets {name} to {text}"),
                None if is_unchanged[side] => format!("leaves {name} unchanged"),
                None if side == CodeSide::Own || is_unchanged.own => format!("changes {name}"),
                None => "gives it a different value".into(),
            }
        }))
    }

    /// If `part` is a collection, describes the items that the reader's code removes or adds and the reference doesn't,
    /// or vice versa.
    fn diff_items(&mut self, part: &DifferingPart<'a>, name: &str) -> Option<Difference> {
        let (kind, before) = part.before.collection()?;
        let (_, own) = part.values.own.collection()?;
        let (_, reference) = part.values.reference.collection()?;
        if own.len().max(reference.len()).max(before.len()) > ITEMS_MAX {
            return None;
        }

        let before: Vec<_> = before.parts().collect();
        let after: Sides<Vec<_>> = Sides { own, reference }.map(|items| items.parts().collect());
        let removed = after.map(|after| self.subtract(&before, after));
        let added = after.map(|after| self.subtract(after, &before));
        self.diff_removed(kind, &removed, name)
            .or_else(|| self.diff_added(kind, &added, name))
    }

    fn diff_removed(&mut self, kind: Collection, removed: &Sides<Vec<View<'a>>>, name: &str) -> Option<Difference> {
        for side in [CodeSide::Own, CodeSide::Reference] {
            let lost = self.subtract(&removed[side], &removed[side.other()]);
            let Some(items) = self.format_items(kind, &lost) else {
                continue;
            };

            let them = if lost.len() == 1 { "it" } else { "them" };
            return Some(match side {
                CodeSide::Own => Difference {
                    own: format!("removes {items} from {name}"),
                    reference: format!("keeps {them}"),
                },
                CodeSide::Reference => Difference {
                    own: format!("keeps {items} in {name}"),
                    reference: format!("removes {them}"),
                },
            });
        }
        None
    }

    fn diff_added(&mut self, kind: Collection, added: &Sides<Vec<View<'a>>>, name: &str) -> Option<Difference> {
        let exclusive = Sides {
            own: self.subtract(&added.own, &added.reference),
            reference: self.subtract(&added.reference, &added.own),
        };

        // If one side adds `a` and the other adds `a` and `b`, the first has no item of its own to name, but "adds
        // nothing" would be false. Return `None` then, so that the caller uses more general wording.
        let mut describe = |side| {
            if added[side].is_empty() {
                Some("nothing".into())
            } else {
                self.format_items(kind, &exclusive[side])
            }
        };
        let own = describe(CodeSide::Own)?;
        let reference = describe(CodeSide::Reference)?;
        if own == reference {
            return None;
        }
        Some(Difference {
            own: format!("adds {own} to {name}"),
            reference: format!("adds {reference}"),
        })
    }

    /// Returns the multiset difference of `items` and `others`.
    fn subtract(&mut self, items: &[View<'a>], others: &[View<'a>]) -> Vec<View<'a>> {
        let fuel = &mut self.printer.fuel;
        unmatched(items.len(), others.len(), &mut |item, other| {
            items[item].is_like(others[other], fuel)
        })
        .into_iter()
        .map(|index| items[index])
        .collect()
    }

    /// Names the first item and counts the others, as in "Lima and 2 more". Returns `None` if there are none.
    fn format_items(&mut self, kind: Collection, items: &[View<'_>]) -> Option<String> {
        let (&first, rest) = items.split_first()?;
        let first_text = self.format_request(first).or_else(|| self.format_item(kind, first));
        Some(match first_text {
            Some(text) if rest.is_empty() => text,
            Some(text) => format!("{text} and {} more", rest.len()),
            None if rest.is_empty() => "an entry".into(),
            None => format!("{} entries", items.len()),
        })
    }

    /// Formats an item of a collection, unless it is too complex for a sentence.
    fn format_item(&mut self, kind: Collection, item: View<'_>) -> Option<String> {
        // The items of both maps and sets are `(key, value)` pairs.
        let head = if kind == Collection::List { item } else { item.part(0) };
        let text = self.format_if_simple(head)?;
        if kind != Collection::Map {
            return Some(with_backticks(head, text));
        }
        Some(match self.format_if_simple(item.part(1)) {
            Some(value) => format!("`{text}: {value}`"),
            None => format!("an entry for {}", with_backticks(head, text)),
        })
    }

    /// If a log entry holds a client's request, formats it as in "Alice's `put x=1`".
    fn format_request(&mut self, entry: View<'_>) -> Option<String> {
        let id = entry.parts().find(|part| part.is_request_id())?;
        let operation = entry.parts().find(|part| part.is_operation())?;
        let client = self.printer.brief(id.client_node(), WIDTH);
        Some(format!("{client}'s {}", self.quote(operation)))
    }
}
