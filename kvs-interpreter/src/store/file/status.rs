//! The state of a server as pictures and checks see it: by the file's `status` and `values`, or else by its fields.

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::model::{self, KVSOperation, Key, RequestId};
use kvs_process::process::NodeId;
use kvs_process::status::{Field, FieldValue, LogEntry, ServerRole, ServerStatus, ServerValues, Term};
use kvs_process::time::Span;
use serde::Deserialize;

use super::{Description, TEXT_MAX, intern};
use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::store::compiled::State;
use crate::store::text::Code;
use crate::value::Value;
use crate::view::{Collection, Printer, View, shortened};

/// The most fields on a card that the file doesn't describe, and the characters of each.
const FIELDS_MAX: usize = 6;
const FIELD_WIDTH: usize = 24;
/// The most keys below such a server.
const LINES_MAX: usize = 20;
const ACTIONS_MAX: usize = 50;

/// The library's `StatusHead`.
#[derive(Default, Deserialize)]
struct Head {
    role: Option<ServerRole>,
    leads: bool,
    term: Option<Term>,
    snapshot: u64,
    applied: u64,
    may_diverge: bool,
    votes: Option<(u32, u32)>,
    timer: Option<(String, Span)>,
    waiting: u32,
}

#[derive(Deserialize)]
enum Command {
    Nothing,
    Request(RequestId, KVSOperation),
    Custom(String),
}

#[derive(Deserialize)]
struct Entry(Command, Option<Term>);

impl From<Entry> for LogEntry {
    fn from(Entry(command, term): Entry) -> Self {
        let entry = match command {
            Command::Nothing => Self::no_op(),
            Command::Request(id, op) => Self::of(id, op),
            Command::Custom(text) => Self::custom(&format_args!("{text}")),
        };
        Self { term, ..entry }
    }
}

/// The library's `FieldValue`.
#[derive(Deserialize)]
enum Content {
    Text(String),
    Server(NodeId),
    Term(Term),
    Entry(Entry),
}

impl From<Content> for FieldValue {
    fn from(content: Content) -> Self {
        match content {
            Content::Text(text) => Self::Text(shortened(&text, TEXT_MAX)),
            Content::Server(server) => Self::Server(server),
            Content::Term(term) => Self::Term(term),
            Content::Entry(entry) => Self::Entry(entry.into()),
        }
    }
}

#[derive(Deserialize)]
enum Values {
    Hidden,
    Pairs(Vec<(Key, model::Value)>),
    Siblings(Vec<(Key, model::Value)>),
}

/// A state, and the results of the functions that describe it. They run with the step, so that a panic fails the run.
pub(in crate::store) struct Shown {
    pub(super) code: Arc<Code>,
    pub(super) file: Arc<Description>,
    pub(super) state: Value,
    head: Head,
    timer: Option<(&'static str, Span)>,
    /// Each entry as the text has it, too. Most are the same in the next state, and need no conversion then.
    log: Option<Vec<(Value, LogEntry)>>,
    values: Values,
    actions: Vec<Vec<u8>>,
}

impl Shown {
    pub(in crate::store) fn new(
        (code, file): (&Arc<Code>, &Arc<Description>),
        state: &Value,
        previous: Option<&Self>,
        fuel: &mut Fuel,
    ) -> TrapResult<Self> {
        let (mut head, mut log, mut values, mut actions) = (Head::default(), None, Values::Hidden, Vec::new());
        if let Some(entry) = &file.status {
            let status = entry.call(&code.program, vec![state.clone()], fuel)?;
            let status = View::new(&status, &entry.result);
            head = status.part(0).to_compiled(fuel)?;
            let known = previous.and_then(|previous| previous.log.as_deref()).unwrap_or_default();
            log = status.part(1).parts().next().map(|entries| convert_log(entries, known, fuel)).transpose()?;
        }
        if let Some(entry) = &file.values {
            values = entry.get(&code.program, vec![state.clone()], fuel)?;
        }
        if let Some(entry) = &file.actions {
            let timers = entry.call(&code.program, vec![state.clone()], fuel)?;
            if timers.parts().len() > ACTIONS_MAX {
                return Err(Trap::not_covered("so many actions").or_at(entry.at));
            }
            for timer in timers.parts() {
                actions.push(code.timer(timer, fuel)?.bytes);
            }
        }
        let timer = head.timer.take().map(|(name, span)| intern(&name).map(|name| (name, span))).transpose()?;
        Ok(Self { code: code.clone(), file: file.clone(), state: state.clone(), head, timer, log, values, actions })
    }

    fn view(&self) -> View<'_> {
        View::new(&self.state, &self.code.state.own)
    }

    /// Returns the fields that the file offers, or else those of its state.
    fn fields(&self) -> TrapResult<Vec<Field>> {
        let mut offered: Option<Vec<(String, Option<Content>)>> = None;
        if let Some(entry) = &self.file.fields {
            offered = entry.get(&self.code.program, vec![self.state.clone()], &mut Fuel::full())?;
        }
        let fields = offered.unwrap_or_else(|| self.fields_of_state()).into_iter();
        fields.map(|(name, value)| Ok(Field { name: intern(&name)?, value: value.map(Into::into) })).collect()
    }

    /// All are texts. The search is guided by other kinds, and must be the same as for the compiled file.
    fn fields_of_state(&self) -> Vec<(String, Option<Content>)> {
        let is_in_status = |name: &str, part: View<'_>| match name {
            "role" => self.head.role.is_some(),
            "term" => self.head.term.is_some(),
            "log" => self.log.is_some(),
            _ => part.library_struct() == "KeyValue" && (self.log.is_some() || self.file.values.is_some()),
        };
        let leaves = leaves(self.view()).into_iter().filter(|(name, part)| !is_in_status(name, *part));
        let field = |(name, part): (&str, View<'_>)| {
            let part = if matches!(part.name(), "None" | "Some") { part.parts().next() } else { Some(part) };
            (name.replace('_', " "), part.map(|part| Content::Text(Printer::with_ids().terse(part, FIELD_WIDTH))))
        };
        leaves.take(FIELDS_MAX).map(field).collect()
    }

    /// Writes the first map of the state that has the clients' keys.
    fn lines(&self) -> Vec<String> {
        let pairs = leaves(self.view()).into_iter().find_map(|(_, part)| match part.collection()? {
            (Collection::Map, pairs) if has_keys(pairs.layout) => Some(pairs),
            _ => None,
        });
        let write = |part| Printer::without_names().terse(part, FIELD_WIDTH);
        let pairs = pairs.into_iter().flat_map(View::parts).take(LINES_MAX);
        pairs.map(|pair| format!("{} = {}", write(pair.part(0)), write(pair.part(1)))).collect()
    }
}

fn has_keys(pairs: &Layout) -> bool {
    let Layout::List(pair, _) = pairs else { return false };
    matches!(&**pair, Layout::Struct(pair) if View::new(&Value::UNIT, &pair.fields[0].layout).library_struct() == "Key")
}

/// Returns the named fields of a state. A struct of the file, such as the part that is saved, is replaced by its own.
fn leaves(state: View<'_>) -> Vec<(&str, View<'_>)> {
    let mut leaves = Vec::new();
    for (name, part) in state.named_parts() {
        if matches!(part.layout, Layout::Struct(_)) && part.library_struct().is_empty() && part.field_name(0).is_some()
        {
            leaves.extend(part.named_parts());
        } else {
            leaves.push((name, part));
        }
    }
    if leaves.is_empty() && state.len() > 0 { vec![("state", state)] } else { leaves }
}

fn convert_log(entries: View<'_>, known: &[(Value, LogEntry)], fuel: &mut Fuel) -> TrapResult<Vec<(Value, LogEntry)>> {
    let mut log = Vec::with_capacity(entries.len());
    for (index, entry) in entries.parts().enumerate() {
        log.push(match known.get(index) {
            Some(same) if same.0.equals(entry.value, fuel) => same.clone(),
            _ => (entry.value.clone(), entry.to_compiled::<Entry>(fuel)?.into()),
        });
    }
    Ok(log)
}

impl State for Shown {
    fn status(&self) -> ServerStatus<'_> {
        let Head { role, leads, term, snapshot, applied, may_diverge, votes, waiting, .. } = self.head;
        let (timer, waiting) = (self.timer, waiting as usize);
        let mut status = ServerStatus { role, leads, term, may_diverge, votes, timer, waiting, ..Default::default() };
        if let Some(log) = &self.log {
            status = status.with_log_after(snapshot, log.iter().map(|(_, entry)| entry.clone()), applied);
        }
        if self.file.values.is_none() {
            status.lines = Some(Box::new(|| self.lines()));
        }
        let complaint = |trap: Trap| vec![Field::text("error", Some(trap.error.to_string()))];
        status.with_fields(move || self.fields().unwrap_or_else(complaint))
    }

    fn values(&self) -> ServerValues<'_> {
        match &self.values {
            Values::Hidden => ServerValues::Hidden,
            Values::Pairs(pairs) => pairs.iter().map(|(key, value)| (key, value)).collect(),
            Values::Siblings(pairs) => ServerValues::Siblings(pairs.iter().map(|(key, value)| (key, value)).collect()),
        }
    }

    fn encoded_actions(&self) -> Vec<Vec<u8>> {
        self.actions.clone()
    }
}

impl fmt::Debug for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.view().lenient().fmt(f)
    }
}
