//! Labels for the messages and timers of a standalone file.
//!
//! A [`Label`] is how figures and schedules refer to a message or a timer. If the file implements `describe` or
//! `describe_timer`, that function provides the label. Otherwise, the label is derived from the value's variant and
//! fields.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::{fmt, slice};

use kvs_process::message::{Color, Label, MessageKind, Payload, Routine};
use kvs_process::model::{self, Key, Write};
use serde::Deserialize;

use crate::error::TrapResult;
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::store::code::StoreCode;
use crate::store::hooks::{EntryPoint, FileHooks, TEXT_MAX, intern, intern_in};
use crate::value::Value;
use crate::view::{Printer, View, shortened};

/// The width in characters of an automatically generated label. The `kind` of a label that the file provides is also
/// shortened to this width.
const WIDTH: usize = 40;

#[derive(Clone, Copy)]
pub(in crate::store) enum PayloadKind {
    Message,
    Timer,
}

/// A message or a timer of a store that exists only as an interpreted file, with the data needed to label it.
#[derive(Clone)]
pub(in crate::store) struct FilePayload {
    code: Arc<StoreCode>,
    value: Value,
    kind: PayloadKind,
    custom_label: Option<Arc<CustomLabel>>,
}

impl FilePayload {
    pub(in crate::store) fn new(
        code: &Arc<StoreCode>,
        hooks: &FileHooks,
        value: &Value,
        kind: PayloadKind,
        fuel: &mut Fuel,
    ) -> TrapResult<Self> {
        let describe = match kind {
            PayloadKind::Message => &hooks.describe,
            PayloadKind::Timer => &hooks.describe_timer,
        };
        let custom_label = match describe {
            Some(describe) => Some(Arc::new(CustomLabel::new(describe, code, value, fuel)?)),
            None => None,
        };
        Ok(Self {
            code: code.clone(),
            value: value.clone(),
            kind,
            custom_label,
        })
    }

    fn view(&self) -> View<'_> {
        let layout = match self.kind {
            PayloadKind::Message => &self.code.message.layout,
            PayloadKind::Timer => &self.code.timer.layout,
        };
        View::new(&self.value, layout)
    }

    pub(in crate::store) fn label(&self) -> Label<'_> {
        if let Some(custom) = &self.custom_label {
            return custom.label();
        }

        // Schedules identify a message or a timer by its label's `kind`, such as `Vote`. Take the kind from the `Debug`
        // output, as compiled code does, so that the same schedule works whether the file is interpreted or compiled.
        let fallback = match self.kind {
            PayloadKind::Message => "Message",
            PayloadKind::Timer => "Timer",
        };
        let mut label = Label::lazy("", self);
        label.kind = Label::debug(self, fallback).kind;
        label
    }
}

impl Payload for FilePayload {
    fn carries(&self, Write { key, value }: &Write) -> bool {
        let has = |name, text| find_strings(self.view(), name).contains(&text);
        has("Key", key.as_str()) && value.as_ref().is_some_and(|value| has("Value", value.as_str()))
    }

    fn brief(&self) -> Option<String> {
        let view = self.view();
        let name = view.own_variant().unwrap_or(view.name());
        if name.is_empty() {
            return None;
        }

        Some(
            match (&find_strings(view, "Key")[..], &find_strings(view, "Value")[..]) {
                ([key], [value]) => format!("{name}: {key}={value}"),
                ([], [value]) => format!("{name}: {value}"),
                _ => name.into(),
            },
        )
    }
}

impl fmt::Display for FilePayload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let view = self.view();
        let words = match view.layout {
            Layout::Struct(_) if view.len() == 0 => view.name().into(),
            Layout::Struct(_) if !view.is_atom() => {
                format!("{} {}", view.name(), Printer::without_names().terse(view, WIDTH))
            }
            _ => Printer::without_names().terse(view, WIDTH),
        };
        match (words.trim_start(), self.kind) {
            ("", PayloadKind::Timer) => f.write_str("the timer fires"),
            ("", PayloadKind::Message) => f.write_str("a message"),
            (words, PayloadKind::Timer) => write!(f, "the timer {words} fires"),
            (words, PayloadKind::Message) => f.write_str(words),
        }
    }
}

impl fmt::Debug for FilePayload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.view().lenient().fmt(f)
    }
}

/// Collects the contents of all `Key`s or all `Value`s nested in `view`, depending on `type_name`.
fn find_strings<'a>(view: View<'a>, type_name: &str) -> Vec<&'a str> {
    if view.library_struct() == type_name {
        return view.part(0).value.text().into_iter().collect();
    }
    view.parts().flat_map(|part| find_strings(part, type_name)).collect()
}

/// The result of the file's `describe` or `describe_timer`.
struct CustomLabel {
    fields: LibraryLabel,
    /// The color and meaning that the file declares for this kind of message, or empty if it declares none. This is a
    /// slice because [`Label::among`] takes one.
    kinds: &'static [MessageKind],
}

impl CustomLabel {
    fn new(describe: &EntryPoint, code: &StoreCode, value: &Value, fuel: &mut Fuel) -> TrapResult<Self> {
        let mut fields: LibraryLabel = describe.call_as(&code.program, vec![value.clone()], fuel)?;
        fields.kind = shortened(&fields.kind, WIDTH);
        fields.words = shortened(&fields.words, TEXT_MAX);
        let kinds = match fields.look.take() {
            Some(kind) => slice::from_ref(kind.intern()?),
            None => &[],
        };
        Ok(Self { fields, kinds })
    }

    fn label(&self) -> Label<'_> {
        let mut label = Label::new("", self.fields.words.clone()).among(self.kinds);
        label.kind = self.fields.kind.clone().into();
        label.is_idle = self.fields.is_idle;
        label.is_action = self.fields.is_action;
        label.term = self.fields.term;
        for (key, value) in &self.fields.writes {
            label = label.carrying(key, value);
        }
        label
    }
}

/// The decoded form of an interpreted `Label`. The fields must be in the same order as in `library/file.rs`.
#[derive(Deserialize)]
struct LibraryLabel {
    kind: String,
    words: String,
    is_idle: bool,
    is_action: bool,
    term: Option<u64>,
    /// The color and meaning of `kind`, if the file has declared them with `Label::among`.
    look: Option<LibraryMessageKind>,
    writes: Vec<(Key, model::Value)>,
}

/// The decoded form of an interpreted `MessageKind`. The fields must be in the same order as in `library/file.rs`.
#[derive(Deserialize)]
struct LibraryMessageKind {
    name: String,
    color: Color,
    meaning: String,
    routine: Routine,
}

impl LibraryMessageKind {
    fn intern(self) -> TrapResult<&'static MessageKind> {
        static KINDS: boxcar::Vec<MessageKind> = boxcar::Vec::new();
        let Self {
            name,
            color,
            meaning,
            routine,
        } = self;
        intern_in(
            &KINDS,
            MessageKind {
                name: intern(&name)?,
                color,
                meaning: intern(&meaning)?,
                routine,
            },
        )
    }
}
