//! Describes how the reader's code and the reference code differ in the state that they leave behind.
//!
//! The result of each version is described as a change from the state before the step: "changes `term` from 2 to 3",
//! or "leaves it at 2". For a collection, it names the items that only one version removes or adds.
//!
//! These methods of [`Differ`] return a [`Difference`], which has a phrase for each of the two [`Sides`]: `own` is the
//! reader's code, and `reference` is the correct code that it is compared with.

use alloc::string::String;
use alloc::vec::Vec;

use super::values::{DifferingPart, with_backticks};
use super::{CodeSide, Differ, Difference, Sides, WIDTH};
use crate::store::effects::unmatched;
use crate::view::{Collection, View};

/// The maximum length of collections that are compared item by item, which takes quadratic time.
const ITEMS_MAX: usize = 500;

impl<'a> Differ<'a> {
    /// Describes a tombstone that only one side drops.
    pub(super) fn diff_tombstones(&mut self, before: View<'a>) -> Option<Difference> {
        let fuel = &mut self.printer.fuel;
        let Sides { own, reference } = self.effects;
        let before = own.code.inspect(before.value, None, fuel).ok()?;
        let after = Sides {
            own: own.code.inspect(own.state.value, None, fuel).ok()?,
            reference: reference.code.inspect(reference.state.value, None, fuel).ok()?,
        };
        let kept = after.map(|state| state.status().tombstones);
        let mut keys = before.status().tombstones.into_iter();
        let key = keys.find(|key| kept.own.contains(key) != kept.reference.contains(key))?;

        let name = format!("its tombstone for `{key}`");
        Some(Difference::from_fn(&mut |side| {
            let verb = if kept[side].contains(&key) { "keeps" } else { "drops" };
            format!("{verb} {}", side.name_or_pronoun(&name))
        }))
    }

    pub(super) fn diff_state(&mut self, before: View<'a>) -> Option<Difference> {
        let parts = self.locate(self.effects.map(|effects| effects.state), before);
        let first = parts.first()?;
        if let Some(difference) = self.diff_items(first) {
            return Some(difference);
        }

        // Code usually replaces an item of a collection as a whole, so its first field alone would be misleading.
        if let Some(second) = parts.get(1)
            && let Some((item, field)) = second.path.rsplit_once('.')
            && item.ends_with(']')
            && first.path.starts_with(item)
            && self.keeps(first, CodeSide::Reference)
            && self.keeps(second, CodeSide::Reference)
        {
            let one = self.change(first, CodeSide::Own, &first.name());
            let other = self.change(second, CodeSide::Own, &format!("`{field}`"));
            return Some(Difference {
                own: format!("{one}, and {other}"),
                reference: "changes neither".into(),
            });
        }
        let name = first.name();
        Some(Difference::from_fn(&mut |side| {
            self.change(first, side, side.name_or_pronoun(&name))
        }))
    }

    fn keeps(&mut self, part: &DifferingPart<'a>, side: CodeSide) -> bool {
        part.values[side].is_like(part.before, &mut self.printer.fuel)
    }

    /// Says what one side does with a field that is called `name`.
    fn change(&mut self, part: &DifferingPart<'a>, side: CodeSide, name: &str) -> String {
        let differs_in_variant = part.values.own.name() != part.values.reference.name();
        let [old, new] = [part.before, part.values[side]].map(|value| match value.own_variant() {
            Some(variant) if differs_in_variant && variant == value.name() => Some(format!("`{variant}`")),
            _ if value.is_opaque() => None,
            _ => self.format_item(Collection::List, value),
        });
        match (old, new) {
            (Some(old), Some(new)) if old == new => format!("leaves {name} at {new}"),
            (Some(old), Some(new)) if side == CodeSide::Own => format!("changes {name} from {old} to {new}"),
            (_, Some(new)) => format!("sets {name} to {new}"),
            _ if self.keeps(part, side) => format!("leaves {name} unchanged"),
            _ if side == CodeSide::Own || self.keeps(part, CodeSide::Own) => format!("changes {name}"),
            _ => format!("gives {name} a different value"),
        }
    }

    /// If `part` is a collection, describes the items that only one side has after the step.
    fn diff_items(&mut self, part: &DifferingPart<'a>) -> Option<Difference> {
        let (kind, _) = part.values.own.collection()?;
        let before = part.before.items_or_self();
        // A new list is quoted as a whole, because its order may matter.
        if before.is_opaque() && kind == Collection::List {
            return None;
        }
        let after: Sides<Vec<_>> = part.values.map(|value| value.items_or_self().parts().collect());
        if after.own.len().max(after.reference.len()).max(before.len()) > ITEMS_MAX {
            return None;
        }

        let mut items = self.subtract(&after.own, &after.reference);
        let has_them = !items.is_empty();
        if !has_them {
            items = self.subtract(&after.reference, &after.own);
        }
        let lacking = if has_them { &after.reference } else { &after.own };
        let removed = self.subtract(&before.parts().collect::<Vec<_>>(), lacking);
        let added = self.subtract(&items, &removed);
        let had_them = added.len() < items.len();
        if had_them {
            items = self.subtract(&items, &added);
        }

        let name = part.name();
        let them = if items.len() == 1 { "it" } else { "them" };
        let items = self.format_items(kind, &items)?;
        let (own, reference) = match (had_them, has_them) {
            (true, true) => (format!("keeps {items} in {name}"), format!("removes {them}")),
            (true, false) => (format!("removes {items} from {name}"), format!("keeps {them}")),
            (false, true) => (format!("adds {items} to {name}"), "doesn't".into()),
            (false, false) => (format!("doesn't add {items} to {name}"), "does".into()),
        };
        Some(Difference { own, reference })
    }

    /// Returns the multiset difference of `items` and `others`.
    fn subtract(&mut self, items: &[View<'a>], others: &[View<'a>]) -> Vec<View<'a>> {
        let fuel = &mut self.printer.fuel;
        unmatched(items.len(), others.len(), &mut |item, other| {
            identity(items[item]).is_like(identity(others[other]), fuel)
        })
        .into_iter()
        .map(|index| items[index])
        .collect()
    }

    /// Names the first item and counts the others, as in "Lima and 2 more". Returns `None` if there are none.
    fn format_items(&mut self, kind: Collection, items: &[View<'_>]) -> Option<String> {
        let (&first, rest) = items.split_first()?;
        Some(match self.format_item(kind, first) {
            Some(text) if rest.is_empty() => text,
            Some(text) => format!("{text} and {} more", rest.len()),
            None if rest.is_empty() => "an entry".into(),
            None => format!("{} entries", items.len()),
        })
    }

    /// Formats an item of a collection, unless it is too complex for a sentence.
    fn format_item(&mut self, kind: Collection, item: View<'_>) -> Option<String> {
        // The items of both maps and sets are `(key, value)` pairs.
        let entry = if kind == Collection::Map { item.part(1) } else { item };
        if let Some(text) = self.format_request(entry).or_else(|| self.format_write(entry)) {
            return Some(text);
        }
        let head = if kind == Collection::List { item } else { item.part(0) };
        let text = self.format_if_simple(head)?;
        if kind != Collection::Map {
            return Some(with_backticks(head, text));
        }
        Some(match self.format_if_simple(entry).filter(|text| !text.contains('{')) {
            Some(value) => format!("`{text}: {value}`"),
            None => format!("an entry for {}", with_backticks(head, text)),
        })
    }

    /// If an entry holds a client's key and value, formats it as in "`x=1`".
    fn format_write(&mut self, entry: View<'_>) -> Option<String> {
        let [key, value] = ["Key", "Value"].map(|name| entry.parts().find(|part| part.library_struct() == name));
        let [key, value] = [key?, value?].map(|part| self.printer.brief(part, WIDTH));
        Some(format!("`{key}={value}`"))
    }

    /// If a log entry holds a client's request, formats it as in "Alice's `put x=1`".
    fn format_request(&mut self, entry: View<'_>) -> Option<String> {
        let id = entry.parts().find(|part| part.is_request_id())?;
        let operation = entry.parts().find(|part| part.is_operation())?;
        let client = self.printer.brief(id.client_node(), WIDTH);
        Some(format!("{client}'s {}", self.quote(operation)))
    }
}

/// Returns the request ID of an item that has one, by which it is recognized even if its other fields change.
fn identity(item: View<'_>) -> View<'_> {
    item.parts().find(|part| part.is_request_id()).unwrap_or(item)
}
