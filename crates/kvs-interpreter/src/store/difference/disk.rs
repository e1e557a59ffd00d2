//! Describes how the reader's code and the reference code differ in what they write to the disk.
//!
//! A server can persist a whole value with `cx.save`, or work with files through `cx.disk()`. Of the saved values, only
//! the last one matters. File operations are compared in order, because their order decides what survives a crash.
//!
//! These methods of [`Differ`] return a [`Difference`], which has a phrase for each of the two [`Sides`]: `own` is the
//! reader's code, and `reference` is the correct code that it is compared with.

use alloc::string::String;
use alloc::vec::Vec;

use super::{Differ, Difference, Sides};
use crate::builtin::HostCall;
use crate::store::execution::RecordedCall;
use crate::view::View;

impl Differ<'_> {
    pub(super) fn diff_saved(&mut self) -> Option<Difference> {
        if self
            .effects
            .own
            .saves_same_value(&self.effects.reference, &mut self.printer.fuel)
        {
            return None;
        }
        let saved = self.effects.map(|effects| effects.saved);
        let Sides {
            own: Some(own),
            reference: Some(reference),
        } = saved
        else {
            return Some(Difference::from_fn(&mut |side| match saved[side] {
                Some(_) => "saves to its disk".into(),
                None => "saves nothing".into(),
            }));
        };

        let parts = self.locate(Sides { own, reference }, View::ABSENT);
        let part = parts.first()?;
        let fields = self.format_field(part);
        let own = fields.own.unwrap_or_else(|| part.name());
        let reference = fields.reference.unwrap_or_else(|| "a different value".into());
        Some(Difference {
            own: format!("saves {own}"),
            reference: format!("saves {reference}"),
        })
    }

    pub(super) fn diff_writes(&mut self) -> Option<Difference> {
        let index = self
            .effects
            .own
            .first_differing_write(&self.effects.reference, &mut self.printer.fuel)?;
        let phrases: Sides<Vec<_>> = self
            .effects
            .map(|effects| effects.writes.iter().copied().map(write_phrase).collect());
        if let Some(extra) = phrases.own.get(index)
            && !phrases.reference.contains(extra)
        {
            return Some(Difference {
                own: extra.clone(),
                reference: "doesn't".into(),
            });
        }

        // The reader's code omits a write, or makes it in a different order. Describe what the reader's code and the
        // reference each do after the last write that they have in common.
        Some(Difference::from_fn(&mut |side| {
            let writes = &phrases[side];
            match (writes[..index].last(), writes.get(index)) {
                (None, None) => "changes no file".into(),
                (None, Some(first)) if writes.len() > 1 => format!("first {first}"),
                (None, Some(only)) => only.clone(),
                (Some(last), None) => format!("{last}, and then leaves the disk alone"),
                (Some(last), Some(next)) => format!("{last}, and then {next}"),
            }
        }))
    }
}

fn write_phrase(call: &RecordedCall) -> String {
    let text_argument = |index: usize| {
        call.arguments
            .get(index)
            .and_then(|value| value.text().ok())
            .unwrap_or_default()
    };
    // Argument 0 is the disk itself.
    let file = text_argument(1);
    match call.kind {
        HostCall::Append => format!("appends to `{file}`"),
        HostCall::Remove => format!("removes `{file}`"),
        HostCall::Truncate => format!("empties `{file}`"),
        HostCall::Rename => format!("renames `{file}` to `{}`", text_argument(2)),
        HostCall::Sync => format!("syncs `{file}`"),
        _ => "syncs the directory".into(),
    }
}
