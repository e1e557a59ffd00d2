//! Formats interpreted values as `{:?}` and `{}` would in the compiled program.
//!
//! A program can inspect the result of `format!`, so [`View::debug`] must match compiled Rust exactly, and traps where
//! it can't be sure of that. [`View::lenient`] makes a best effort instead, for text that only people read.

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

/// The two formats of `Debug`.
#[derive(Clone, Copy)]
pub(crate) enum DebugStyle {
    /// `{:?}`.
    OneLine,
    /// `{:#?}`.
    Pretty,
}

impl<'a> View<'a> {
    /// Formats the value exactly as its compiled `Debug` would, or traps if that output is unknown.
    pub(crate) fn debug(self, style: DebugStyle, fuel: &mut Fuel) -> TrapResult<String> {
        let view = DebugView {
            view: self,
            is_exact: true,
        };
        let mut output = MeteredWriter {
            text: String::new(),
            fuel,
            trap: None,
        };
        let result = match style {
            DebugStyle::OneLine => write!(output, "{view:?}"),
            DebugStyle::Pretty => write!(output, "{view:#?}"),
        };
        match result {
            Ok(()) => Ok(output.text),
            Err(fmt::Error) => Err(output
                .trap
                .unwrap_or_else(|| Trap::not_covered("`{:?}` for this value"))),
        }
    }

    /// Formats the value [leniently](Self::lenient), and cuts the text off with `…` if it exceeds `bytes_max`.
    pub(crate) fn lenient_text(self, bytes_max: usize) -> String {
        let mut output = MeteredWriter {
            text: String::new(),
            fuel: &mut Fuel::new(bytes_max),
            trap: None,
        };
        if write!(output, "{:?}", self.lenient()).is_err() {
            output.text.push('…');
        }
        output.text
    }

    /// Formats a value of a `kvs-zoo` type with `{}`, by calling the compiled type's `Display`.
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

    /// Returns a `Debug` implementation that accepts any value, but may differ from the compiled program's output.
    pub(crate) fn lenient(self) -> impl Debug + 'a {
        DebugView {
            view: self,
            is_exact: false,
        }
    }

    /// Whether the compiled program's `Debug` output for this value might differ from ours. That can happen if the type
    /// doesn't derive `Debug`, or if the interpreter's library declares it with different fields.
    fn may_differ_from_compiled(self) -> bool {
        const INCOMPLETE: [&str; 8] = [
            "PhantomData",
            "Range",
            "Request",
            "RuleSet",
            "TooLong",
            "Utf8Error",
            "fmt_Error",
            "postcard_Error",
        ];
        INCOMPLETE.contains(&self.library_struct())
            || self.variant().is_some_and(|variant| variant.has_own_debug)
            || self.is_opaque()
    }
}

#[derive(Clone, Copy)]
struct DebugView<'a> {
    view: View<'a>,
    /// Whether to fail instead of writing text that might differ from the compiled program's.
    is_exact: bool,
}

impl DebugView<'_> {
    fn part(self, index: usize) -> Self {
        Self {
            view: self.view.part(index),
            ..self
        }
    }

    fn parts(self) -> impl Iterator<Item = Self> {
        (0..self.view.len()).map(move |index| self.part(index))
    }

    /// Formats a value whose type needs no special treatment: a collection, a struct, a tuple or an enum.
    fn fmt_by_shape(self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_exact && self.view.may_differ_from_compiled() {
            return Err(fmt::Error);
        }
        if self.view.is_unit() {
            return f.write_str("()");
        }
        let Some((kind, list)) = self.view.collection() else {
            return self.fmt_derived(f);
        };

        let items = Self { view: list, ..self }.parts();
        match kind {
            Collection::List => f.debug_list().entries(items).finish(),
            Collection::Set => f.debug_set().entries(items.map(|pair| pair.part(0))).finish(),
            Collection::Map => f
                .debug_map()
                .entries(items.map(|pair| (pair.part(0), pair.part(1))))
                .finish(),
        }
    }

    /// Formats the value as `#[derive(Debug)]` does.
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

impl Debug for DebugView<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let view = self.view;
        match (view.layout, view.library_struct()) {
            (Layout::Integer(_), _) => view.number().fmt(f),
            (Layout::Char, _) => view.value.char().unwrap_or_default().fmt(f),
            // The machine has already run the type's own `impl Debug`, and replaced the value with its output.
            (Layout::Override(_), _) => f.write_str(view.value.text().unwrap_or_default()),
            (Layout::Text, _) => view.value.text().unwrap_or_default().fmt(f),
            (_, "Key" | "Value") => self.part(0).fmt(f),
            (_, "RequestId") if let Ok(id) = view.to_compiled::<RequestId>(&mut Fuel::full()) => id.fmt(f),
            (_, "ReplicaId") if let Ok(id) = view.to_compiled::<ReplicaId>(&mut Fuel::full()) => id.fmt(f),
            (_, "Duration") if let Ok(duration) = view.to_compiled::<Duration>(&mut Fuel::full()) => duration.fmt(f),
            // Format these two types as structs. `fmt_by_shape` would treat them as collections, and print only the
            // maps inside.
            (_, "KeyValue" | "VectorClock") => self.fmt_derived(f),
            _ => self.fmt_by_shape(f),
        }
    }
}

/// Collects text, and burns one unit of fuel per byte.
struct MeteredWriter<'a> {
    text: String,
    fuel: &'a mut Fuel,
    /// The reason why writing failed, which `fmt::Error` can't carry.
    trap: Option<Trap>,
}

impl Write for MeteredWriter<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if let Err(trap) = self.fuel.burn(text.len()) {
            self.trap = Some(trap);
            return Err(fmt::Error);
        }
        self.text.write_str(text)
    }
}
