//! Writes a value as `{:?}` does in the compiled program.

use alloc::string::String;
use core::fmt::{self, Debug, Write};
use core::time::Duration;

use kvs_process::clock::ReplicaId;
use kvs_process::op::RequestId;
use serde::de::DeserializeOwned;

use super::{Collection, View};
use crate::error::{Trap, Trapping};
use crate::layout::Layout;
use crate::value::Fuel;

impl View<'_> {
    /// Returns the text of `{:?}`, or that of `{:#?}` if it `is_pretty`.
    pub(crate) fn debug(self, is_pretty: bool, fuel: &mut Fuel) -> Trapping<String> {
        let mut output = Metered { text: String::new(), fuel, trap: None };
        match if is_pretty { write!(output, "{self:#?}") } else { write!(output, "{self:?}") } {
            Ok(()) => Ok(output.text),
            Err(fmt::Error) => Err(output.trap.unwrap_or_else(|| Trap::not_covered("`{:?}` for this value"))),
        }
    }

    fn fmt_as<T: DeserializeOwned + Debug>(self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.layout.to_compiled::<T>(self.value, &mut Fuel::full()).map_err(|_| fmt::Error)?.fmt(f)
    }

    fn fmt_derived(self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.field_name(0).is_some() {
            let mut fields = f.debug_struct(self.name());
            for (index, part) in self.parts().enumerate() {
                fields.field(self.field_name(index).unwrap_or_default(), &part);
            }
            return fields.finish();
        }
        let mut fields = f.debug_tuple(self.name());
        for part in self.parts() {
            fields.field(&part);
        }
        fields.finish()
    }
}

/// Fails for a type whose `Debug` is unknown, or that has other fields here than in the compiled program.
impl Debug for View<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.layout, self.library_struct()) {
            (Layout::Integer(_), _) => self.number().fmt(f),
            (Layout::Text, _) => self.value.text().unwrap_or_default().fmt(f),
            (_, "Key" | "Value") => self.part(0).fmt(f),
            (_, "RequestId") => self.fmt_as::<RequestId>(f),
            (_, "ReplicaId") => self.fmt_as::<ReplicaId>(f),
            (_, "Duration") => Duration::from_micros(self.part(0).value.to().unwrap_or_default()).fmt(f),
            (_, "KeyValue" | "VectorClock") => self.fmt_derived(f),
            (_, "Range" | "Request" | "RuleSet") => Err(fmt::Error),
            _ if self.variant().is_some_and(|variant| variant.has_own_debug) => Err(fmt::Error),
            // The library has `()` in place of the error types of `std`.
            _ if self.is_opaque() || (self.name() == "Err" && self.part(0).is_unit()) => Err(fmt::Error),
            _ if self.is_unit() => f.write_str("()"),
            _ => match self.collection() {
                Some((Collection::List, items)) => f.debug_list().entries(items.parts()).finish(),
                Some((Collection::Set, pairs)) => f.debug_set().entries(pairs.parts().map(|it| it.part(0))).finish(),
                Some((Collection::Map, pairs)) => {
                    f.debug_map().entries(pairs.parts().map(|pair| (pair.part(0), pair.part(1)))).finish()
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
