//! Writes a value as `{:?}` and `{}` do in the compiled program.

use alloc::string::{String, ToString};
use core::fmt::{self, Debug, Write};
use core::time::Duration;

use kvs_process::model::{KVSOperation, ReplicaId, RequestId, Value};
use kvs_process::process::NodeId;
use kvs_process::status::Ballot;
use kvs_process::time::Span;

use super::{Collection, View};
use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;

impl<'a> View<'a> {
    /// Returns the text of `{:?}`, or that of `{:#?}` if it `is_pretty`.
    pub(crate) fn debug(self, is_pretty: bool, fuel: &mut Fuel) -> TrapResult<String> {
        let (mut output, exact) = (Metered { text: String::new(), fuel, trap: None }, self.exact());
        match if is_pretty { write!(output, "{exact:#?}") } else { write!(output, "{exact:?}") } {
            Ok(()) => Ok(output.text),
            Err(fmt::Error) => Err(output.trap.unwrap_or_else(|| Trap::not_covered("`{:?}` for this value"))),
        }
    }

    /// Returns the beginning of the text of [`lenient`](Self::lenient), with at most this many bytes.
    pub(crate) fn lenient_text(self, bytes_max: usize) -> String {
        let mut output = Metered { text: String::new(), fuel: &mut Fuel::new(bytes_max), trap: None };
        if write!(output, "{:?}", self.lenient()).is_err() {
            output.text.push('…');
        }
        output.text
    }

    /// Returns the text of `{}` for a type of the zoo.
    pub(crate) fn display(self, fuel: &mut Fuel) -> TrapResult<String> {
        Ok(match self.library_struct() {
            "Key" | "Value" => self.to_compiled::<Value>(fuel)?.to_string(),
            "NodeId" => self.to_compiled::<NodeId>(fuel)?.to_string(),
            "RequestId" => self.to_compiled::<RequestId>(fuel)?.to_string(),
            "Ballot" => self.to_compiled::<Ballot>(fuel)?.to_string(),
            "Span" => self.to_compiled::<Span>(fuel)?.to_string(),
            _ => self.to_compiled::<KVSOperation>(fuel)?.to_string(),
        })
    }

    /// Its `Debug` fails where the compiled program might write something else.
    fn exact(self) -> Debugged<'a> {
        Debugged { view: self, is_exact: true }
    }

    /// Its `Debug` never fails. It is for the simulator, and no program can observe it.
    pub(crate) fn lenient(self) -> impl Debug + 'a {
        Debugged { view: self, is_exact: false }
    }

    /// Whether its type has an unknown `Debug`, or other fields here than in the compiled program.
    fn has_other_debug(self) -> bool {
        const INCOMPLETE: [&str; 8] =
            ["PhantomData", "Range", "Request", "RuleSet", "TooLong", "Utf8Error", "fmt_Error", "postcard_Error"];
        INCOMPLETE.contains(&self.library_struct())
            || self.variant().is_some_and(|variant| variant.has_own_debug)
            || self.is_opaque()
    }
}

#[derive(Clone, Copy)]
struct Debugged<'a> {
    view: View<'a>,
    is_exact: bool,
}

impl Debugged<'_> {
    fn part(self, index: usize) -> Self {
        Self { view: self.view.part(index), ..self }
    }

    fn parts(self) -> impl Iterator<Item = Self> {
        (0..self.view.len()).map(move |index| self.part(index))
    }

    fn fmt_derived(self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.view.field_name(0).is_some() {
            let mut fields = f.debug_struct(self.view.name());
            for (name, view) in self.view.named_parts() {
                fields.field(name, &Self { view, ..self });
            }
            return fields.finish();
        }
        let mut fields = f.debug_tuple(self.view.name());
        for part in self.parts() {
            fields.field(&part);
        }
        fields.finish()
    }
}

impl Debug for Debugged<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let view = self.view;
        match (view.layout, view.library_struct()) {
            (Layout::Integer(_), _) => view.number().fmt(f),
            (Layout::Char, _) => view.value.char().unwrap_or_default().fmt(f),
            // The machine has put the output of the type's `impl Debug` in the place of the value.
            (Layout::Override(_), _) => f.write_str(view.value.text().unwrap_or_default()),
            (Layout::Text, _) => view.value.text().unwrap_or_default().fmt(f),
            (_, "Key" | "Value") => self.part(0).fmt(f),
            (_, "RequestId") if let Ok(id) = view.to_compiled::<RequestId>(&mut Fuel::full()) => id.fmt(f),
            (_, "ReplicaId") if let Ok(id) = view.to_compiled::<ReplicaId>(&mut Fuel::full()) => id.fmt(f),
            (_, "Duration") if let Ok(duration) = view.to_compiled::<Duration>(&mut Fuel::full()) => duration.fmt(f),
            (_, "KeyValue" | "VectorClock") => self.fmt_derived(f),
            _ if self.is_exact && view.has_other_debug() => Err(fmt::Error),
            _ if view.is_unit() => f.write_str("()"),
            _ => match view.collection().map(|(kind, view)| (kind, Self { view, ..*self }.parts())) {
                Some((Collection::List, items)) => f.debug_list().entries(items).finish(),
                Some((Collection::Set, pairs)) => f.debug_set().entries(pairs.map(|pair| pair.part(0))).finish(),
                Some((Collection::Map, pairs)) => {
                    f.debug_map().entries(pairs.map(|pair| (pair.part(0), pair.part(1)))).finish()
                }
                None => self.fmt_derived(f),
            },
        }
    }
}

/// A text that costs fuel as it grows.
struct Metered<'a> {
    text: String,
    fuel: &'a mut Fuel,
    trap: Option<Trap>,
}

impl Write for Metered<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if let Err(trap) = self.fuel.burn(text.len()) {
            self.trap = Some(trap);
            return Err(fmt::Error);
        }
        self.text.write_str(text)
    }
}
