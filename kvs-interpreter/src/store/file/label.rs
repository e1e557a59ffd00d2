//! The label of a message or a timer: by the file's `describe`, or else by its variant and its fields.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::{fmt, slice};

use kvs_process::message::{Color, Label, MessageKind, Payload, Routine};
use kvs_process::model::{self, Key, Write};
use serde::Deserialize;

use super::{Description, Entry, TEXT_MAX, intern, intern_in};
use crate::error::TrapResult;
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::store::text::Code;
use crate::value::Value;
use crate::view::{Printer, View, shortened};

/// The characters of a message that the file doesn't describe.
const WIDTH: usize = 40;

/// The library's `Label`.
#[derive(Deserialize)]
struct Written {
    kind: String,
    words: String,
    is_idle: bool,
    is_action: bool,
    look: Option<(String, Color, String, Routine)>,
    writes: Vec<(Key, model::Value)>,
}

struct OwnLabel {
    written: Written,
    kinds: &'static [MessageKind],
}

impl OwnLabel {
    fn new(entry: &Entry, code: &Code, value: &Value, fuel: &mut Fuel) -> TrapResult<Self> {
        static KINDS: boxcar::Vec<MessageKind> = boxcar::Vec::new();
        let mut written: Written = entry.get(&code.program, vec![value.clone()], fuel)?;
        (written.kind, written.words) = (shortened(&written.kind, WIDTH), shortened(&written.words, TEXT_MAX));
        let mut kinds = &[][..];
        if let Some((name, color, meaning, routine)) = written.look.take() {
            let kind = MessageKind { name: intern(&name)?, color, meaning: intern(&meaning)?, routine };
            kinds = slice::from_ref(intern_in(&KINDS, kind)?);
        }
        Ok(Self { kinds, written })
    }

    fn label(&self) -> Label<'_> {
        let Written { kind, words, is_idle, is_action, writes, .. } = &self.written;
        let mut label = Label::new("", words.clone()).among(self.kinds);
        (label.kind, label.is_idle, label.is_action) = (kind.clone().into(), *is_idle, *is_action);
        writes.iter().fold(label, |label, (key, value)| label.carrying(key, value))
    }
}

/// A message or a timer of a file.
#[derive(Clone)]
pub(in crate::store) struct Labeled {
    code: Arc<Code>,
    value: Value,
    is_timer: bool,
    own: Option<Arc<OwnLabel>>,
}

impl Labeled {
    pub(in crate::store) fn new(
        (code, file): (&Arc<Code>, &Description),
        value: &Value,
        is_timer: bool,
        fuel: &mut Fuel,
    ) -> TrapResult<Self> {
        let describe = if is_timer { &file.describe_timer } else { &file.describe };
        let own = describe.as_ref().map(|entry| OwnLabel::new(entry, code, value, fuel)).transpose()?;
        Ok(Self { code: code.clone(), value: value.clone(), is_timer, own: own.map(Arc::new) })
    }

    fn view(&self) -> View<'_> {
        View::new(&self.value, if self.is_timer { &self.code.timer.own } else { &self.code.message.own })
    }

    /// The kind is that of the compiled file, so that both take the same schedules.
    pub(in crate::store) fn label(&self) -> Label<'_> {
        if let Some(own) = &self.own {
            return own.label();
        }
        let mut label = Label::lazy("", self);
        label.kind = Label::debug(self, if self.is_timer { "Timer" } else { "Message" }).kind;
        label
    }
}

/// Collects the texts of all parts that have one of the library's types `Key` and `Value`.
fn texts<'a>(view: View<'a>, name: &str) -> Vec<&'a str> {
    if view.library_struct() == name {
        return view.part(0).value.text().into_iter().collect();
    }
    view.parts().flat_map(|part| texts(part, name)).collect()
}

impl Payload for Labeled {
    fn carries(&self, Write { key, value }: &Write) -> bool {
        let has = |name, text| texts(self.view(), name).contains(&text);
        has("Key", key.as_str()) && value.as_ref().is_some_and(|value| has("Value", value.as_str()))
    }

    fn brief(&self) -> Option<String> {
        let view = self.view();
        let name = view.own_variant().or(Some(view.name()).filter(|name| !name.is_empty()))?;
        Some(match (&texts(view, "Key")[..], &texts(view, "Value")[..]) {
            ([key], [value]) => format!("{name}: {key}={value}"),
            ([], [value]) => format!("{name}: {value}"),
            _ => name.into(),
        })
    }
}

impl fmt::Display for Labeled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let view = self.view();
        let words = match view.layout {
            Layout::Struct(_) if view.len() == 0 => view.name().into(),
            Layout::Struct(_) if !view.is_atom() => {
                format!("{} {}", view.name(), Printer::without_names().terse(view, WIDTH))
            }
            _ => Printer::without_names().terse(view, WIDTH),
        };
        match (words.trim_start(), self.is_timer) {
            ("", true) => f.write_str("the timer fires"),
            ("", false) => f.write_str("a message"),
            (words, true) => write!(f, "the timer {words} fires"),
            (words, false) => f.write_str(words),
        }
    }
}

impl fmt::Debug for Labeled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.view().lenient().fmt(f)
    }
}
