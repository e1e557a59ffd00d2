//! Describes the servers of a standalone file to figures and checkers.
//!
//! [`FileState`] interprets the file's `status`, `values` and `actions` methods, and converts their results to the
//! simulator's types. The methods are optional. Without them, figures show the first few fields of the server's state,
//! and the first map that has the clients' keys.

mod reported;

use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::status::{Field, KeyLine, LogEntry, ServerStatus, ServerValues, Wait};
use kvs_process::time::Span;

use self::reported::{ReportedFieldValue, ReportedLogEntry, ReportedValues, ReportedWait, StatusHead};
use super::code::StoreCode;
use super::compiled::InspectState;
use super::encoding::node_value;
use super::hooks::{EntryPoint, FileHooks, intern};
use super::payload::InterpretedPayload;
use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;
use crate::layout::Layout;
use crate::value::Value;
use crate::view::{Collection, Printer, View};

/// The maximum number of state fields to show if the file's `status` method doesn't list any fields.
const FIELDS_MAX: usize = 6;
/// The preferred width of a field, a key or a value, in characters.
const FIELD_WIDTH: usize = 24;
/// The maximum number of keys to show if the file has no `values` method.
const LINES_MAX: usize = 20;
/// The maximum number of timers that the file's `actions` method may return.
const ACTIONS_MAX: usize = 50;

/// A server's state, together with the results of calling the file's `status`, `values` and `actions` methods on it.
/// These methods are called during the server's step, so that a panic in one of them fails the run.
pub(in crate::store) struct FileState {
    pub(super) code: Arc<StoreCode>,
    pub(super) hooks: Arc<FileHooks>,
    pub(super) state: Value,
    head: StatusHead,
    /// The timer from `head`, with its name interned.
    timer: Option<(&'static str, Span)>,
    trade_off: Option<&'static str>,
    log: Option<Vec<CachedLogEntry>>,
    values: ReportedValues,
    /// The encoded timers that the file's `actions` method has returned.
    actions: Vec<Vec<u8>>,
}

impl FileState {
    /// Calls the file's `status`, `values` and `actions` methods on `state`. Log entries that are unchanged since the
    /// `previous` state aren't converted again.
    pub(in crate::store) fn new(
        code: &Arc<StoreCode>,
        hooks: &Arc<FileHooks>,
        state: &Value,
        previous: Option<&Self>,
        fuel: &mut Fuel,
    ) -> TrapResult<Self> {
        let cache = previous
            .and_then(|previous| previous.log.as_deref())
            .unwrap_or_default();
        let (head, log) = match &hooks.status {
            Some(entry) => call_status(entry, code, state, cache, fuel)?,
            None => (StatusHead::default(), None),
        };
        let values = match &hooks.values {
            Some(entry) => entry.call_as(&code.program, vec![state.clone()], fuel)?,
            None => ReportedValues::Hidden,
        };
        let actions = match &hooks.actions {
            Some(entry) => call_actions(entry, code, state, fuel)?,
            None => Vec::new(),
        };
        let timer = match &head.timer {
            Some((name, span)) => Some((intern(name)?, *span)),
            None => None,
        };
        Ok(Self {
            code: code.clone(),
            hooks: hooks.clone(),
            state: state.clone(),
            trade_off: head.trade_off.as_deref().map(intern).transpose()?,
            head,
            timer,
            log,
            values,
            actions,
        })
    }

    /// Calls the file's `waits` method. This happens on demand, so that a search doesn't pay for it.
    pub(in crate::store) fn waits(&self, me: NodeId, servers: &[NodeId], options: &Value) -> TrapResult<Vec<Wait>> {
        let Some(entry) = &self.hooks.waits else {
            return Ok(Vec::new());
        };
        let servers: Vec<Value> = servers.iter().copied().map(node_value).collect();
        let arguments = vec![self.state.clone(), node_value(me), servers.into(), options.clone()];
        let waits: Vec<ReportedWait> = entry.call_as(&self.code.program, arguments, &mut Fuel::full())?;
        waits.into_iter().map(ReportedWait::into_wait).collect()
    }

    fn view(&self) -> View<'_> {
        View::new(&self.state, &self.code.state.layout)
    }

    /// Returns the fields that the file's `status` declares, or else the default fields.
    fn fields(&self) -> TrapResult<Vec<Field>> {
        let declared = match &self.hooks.fields {
            Some(entry) => entry.call_as(&self.code.program, vec![self.state.clone()], &mut Fuel::full())?,
            None => None,
        };
        declared
            .unwrap_or_else(|| self.default_fields())
            .into_iter()
            .map(|(name, value)| {
                Ok(Field {
                    name: intern(&name)?,
                    value: value.map(Into::into),
                })
            })
            .collect()
    }

    /// Returns the name and the value of the state's first few fields, except those that the status already shows.
    ///
    /// Every value is reported as plain text, even a server ID or a term. Fields that aren't text guide the search for
    /// bugs, so adding one here would make the search behave differently than it does when the same file is compiled.
    fn default_fields(&self) -> Vec<(String, Option<ReportedFieldValue>)> {
        let is_in_status = |name: &str, part: View<'_>| match name {
            "role" => self.head.role.is_some(),
            "term" => self.head.term.is_some(),
            "log" => self.log.is_some(),
            _ => part.library_struct() == "KeyValue" && (self.log.is_some() || self.hooks.values.is_some()),
        };
        flattened_fields(self.view())
            .into_iter()
            .filter(|(name, part)| !is_in_status(name, *part))
            .take(FIELDS_MAX)
            .map(|(name, part)| {
                let is_option = matches!(part.name(), "None" | "Some");
                let content = if is_option { part.parts().next() } else { Some(part) };
                let text = content.map(|content| Printer::with_ids().terse(content, FIELD_WIDTH));
                (name.replace('_', " "), text.map(ReportedFieldValue::Text))
            })
            .collect()
    }

    /// Returns a `key = value` line for each entry of the state's first map whose keys have the type `Key`.
    fn key_value_lines(&self) -> Vec<KeyLine> {
        let pairs = flattened_fields(self.view())
            .into_iter()
            .find_map(|(_, part)| match part.collection()? {
                (Collection::Map, pairs) if has_client_keys(pairs.layout) => Some(pairs),
                _ => None,
            });
        let Some(pairs) = pairs else { return Vec::new() };

        let write = |part: View<'_>| Printer::without_names().terse(part, FIELD_WIDTH);
        let line = |pair: View<'_>| {
            let key = write(pair.part(0));
            Some((Key::new(&key).ok()?, format!("{key} = {}", write(pair.part(1)))))
        };
        pairs.parts().take(LINES_MAX).filter_map(line).collect()
    }
}

impl InspectState for FileState {
    fn status(&self) -> ServerStatus<'_> {
        let StatusHead {
            role,
            leads,
            term,
            snapshot,
            applied,
            may_diverge,
            is_voter,
            votes,
            waiting,
            ..
        } = self.head;
        let mut status = ServerStatus {
            role,
            leads,
            term,
            may_diverge,
            is_voter,
            votes,
            timer: self.timer,
            waiting: waiting as usize,
            tombstones: self.head.tombstones.iter().collect(),
            trade_off: self.trade_off,
            ..Default::default()
        };
        if let Some(log) = &self.log {
            status = status.with_log_after(snapshot, log.iter().map(|entry| entry.converted.clone()), applied);
        }
        if self.hooks.values.is_none() {
            status.lines = Some(Box::new(|| self.key_value_lines()));
        }
        let error_field = |trap: Trap| vec![Field::text("error", Some(trap.error.to_string()))];
        status.with_fields(move || self.fields().unwrap_or_else(error_field))
    }

    fn values(&self) -> ServerValues<'_> {
        match &self.values {
            ReportedValues::Hidden => ServerValues::Hidden,
            ReportedValues::Pairs(pairs) => pairs.iter().map(|(key, value)| (key, value)).collect(),
            ReportedValues::Siblings(pairs) => {
                ServerValues::Siblings(pairs.iter().map(|(key, value)| (key, value)).collect())
            }
        }
    }

    fn encoded_actions(&self) -> Vec<Vec<u8>> {
        self.actions.clone()
    }
}

impl fmt::Debug for FileState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.view().lenient().fmt(f)
    }
}

/// Calls the file's `status` method, and returns the status and its log, if it has one. Log entries that are already in
/// `cache` aren't converted again.
fn call_status(
    entry: &EntryPoint,
    code: &StoreCode,
    state: &Value,
    cache: &[CachedLogEntry],
    fuel: &mut Fuel,
) -> TrapResult<(StatusHead, Option<Vec<CachedLogEntry>>)> {
    // The interpreted result has the type `(StatusHead, Option<Vec<LogEntry>>)`.
    let status = entry.call(&code.program, vec![state.clone()], fuel)?;
    let status = View::new(&status, &entry.result);
    let head = status.part(0).to_compiled(fuel)?;
    let log = match status.part(1).parts().next() {
        Some(entries) => Some(convert_log(entries, cache, fuel)?),
        None => None,
    };
    Ok((head, log))
}

/// Calls the file's `actions` method, and encodes each timer that it returns.
fn call_actions(entry: &EntryPoint, code: &Arc<StoreCode>, state: &Value, fuel: &mut Fuel) -> TrapResult<Vec<Vec<u8>>> {
    let timers = entry.call(&code.program, vec![state.clone()], fuel)?;
    if timers.parts().len() > ACTIONS_MAX {
        return Err(Trap::not_covered("so many actions").or_at(entry.at));
    }
    timers
        .parts()
        .iter()
        .map(|timer| Ok(InterpretedPayload::timer(code, timer, fuel)?.bytes))
        .collect()
}

/// Whether `pairs` is a list of pairs whose first element is the library's `Key`.
fn has_client_keys(pairs: &Layout) -> bool {
    let Layout::List(pair, _) = pairs else { return false };
    let Layout::Struct(pair) = &**pair else { return false };
    View::new(&Value::UNIT, &pair.fields[0].layout).library_struct() == "Key"
}

/// Returns the named fields of a state. If a field is a struct that the file defines, its fields are listed instead.
fn flattened_fields(state: View<'_>) -> Vec<(&str, View<'_>)> {
    let mut fields = Vec::new();
    for (name, part) in state.named_parts() {
        let is_user_struct = matches!(part.layout, Layout::Struct(_)) && part.library_struct().is_empty();
        if is_user_struct && part.field_name(0).is_some() {
            fields.extend(part.named_parts());
        } else {
            fields.push((name, part));
        }
    }
    if fields.is_empty() && state.len() > 0 {
        vec![("state", state)]
    } else {
        fields
    }
}

/// A log entry in its interpreted and its compiled form.
#[derive(Clone)]
struct CachedLogEntry {
    value: Value,
    converted: LogEntry,
}

/// Converts interpreted log entries to the simulator's `LogEntry`. `cache` is the converted log of the previous state,
/// from which unchanged entries are copied.
fn convert_log(entries: View<'_>, cache: &[CachedLogEntry], fuel: &mut Fuel) -> TrapResult<Vec<CachedLogEntry>> {
    let mut log = Vec::with_capacity(entries.len());
    for (index, entry) in entries.parts().enumerate() {
        log.push(match cache.get(index) {
            Some(cached) if cached.value.equals(entry.value, fuel) => cached.clone(),
            _ => CachedLogEntry {
                value: entry.value.clone(),
                converted: entry.to_compiled::<ReportedLogEntry>(fuel)?.into(),
            },
        });
    }
    Ok(log)
}
