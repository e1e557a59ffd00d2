//! Writes a history in each form that a file can have.

use super::brute_force::{End, Operation, Value};
use crate::random::Random;

/// A call or a return.
pub(super) struct Event {
    process: Value,
    kind: &'static str,
    f: &'static str,
    key: Value,
    value: Value,
    error: Value,
}

/// Returns the events of a history, and one of the nemesis, which injects Jepsen's faults.
pub(super) fn events(all: &[Operation], random: &mut Random) -> Vec<Event> {
    let mut events = Vec::new();
    // For each process, the time from which it can call again.
    let mut free: Vec<u32> = Vec::new();
    let mut by_call: Vec<&Operation> = all.iter().collect();
    by_call.sort_by_key(|operation| operation.called);
    for Operation {
        request,
        end,
        called,
        returned,
    } in by_call
    {
        let process = free.iter().position(|since| since < called).unwrap_or(free.len());
        free.resize(free.len().max(process + 1), 0);
        free[process] = if matches!(end, End::Info | End::Closed | End::Never) {
            u32::MAX
        } else {
            *returned
        };

        // Some workloads have other names for their transactions.
        let f = if request.f == "txn" {
            random.pick(&["txn", "read", "write"])
        } else {
            request.f
        };
        let event = |kind, value: &Value, error| {
            let process = Value::Int(process.try_into().unwrap());
            let key = request.key.clone();
            Event {
                process,
                kind,
                f,
                key,
                value: value.clone(),
                error,
            }
        };
        let reasons = [
            Value::Nil,
            Value::Word("timeout"),
            Value::Text("version [unknown".into()),
        ];
        let reason = random.pick(&reasons);
        events.push((*called, event("invoke", &request.argument, Value::Nil)));
        let last = match end {
            End::Ok(answer) => event("ok", answer, Value::Nil),
            End::Refused(error) => event("fail", &request.argument, error.clone()),
            End::Fail => event("fail", &request.argument, reason),
            End::Info => event("info", &request.argument, reason),
            End::Closed => event("info", &request.argument, Value::Word("maybe-closed")),
            End::Never => continue,
        };
        events.push((*returned, last));
    }

    let partition = Event {
        process: Value::Word("nemesis"),
        kind: "info",
        f: "start-partition",
        key: Value::Nil,
        value: Value::Word("majority"),
        error: Value::Nil,
    };
    events.push((random.below(2_000), partition));
    events.sort_by_key(|(time, _)| *time);
    events.into_iter().map(|(_, event)| event).collect()
}

pub(super) fn edn(value: &Value) -> String {
    match value {
        Value::Nil => "nil".into(),
        Value::Word(word) => format!(":{word}"),
        Value::List(items) => format!("[{}]", joined(items, " ", edn)),
        Value::Map(all) => format!(
            "{{{}}}",
            joined(all, ", ", |(key, value)| format!("{} {}", edn(key), edn(value)))
        ),
        plain => json(plain),
    }
}

fn json(value: &Value) -> String {
    match value {
        Value::Nil => "null".into(),
        Value::Bool(flag) => flag.to_string(),
        Value::Int(number) => number.to_string(),
        Value::Text(text) => format!("{text:?}"),
        Value::Word(word) => format!("{word:?}"),
        Value::List(items) => format!("[{}]", joined(items, ",", json)),
        Value::Map(all) => {
            let entry = |(key, value): &(Value, Value)| format!("{:?}:{}", json(key).trim_matches('"'), json(value));
            format!("{{{}}}", joined(all, ",", entry))
        }
    }
}

fn joined<T>(items: &[T], between: &str, write: impl Fn(&T) -> String) -> String {
    items.iter().map(write).collect::<Vec<_>>().join(between)
}

/// Where an operation map has its key: in the field `key`, or in a value of the form `[key value]`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Keys {
    InField,
    InValue,
}

impl Event {
    fn key_and_value(&self) -> Value {
        if self.key == Value::Nil {
            self.value.clone()
        } else {
            Value::List(vec![self.key.clone(), self.value.clone()])
        }
    }

    fn map(&self, keys: Keys) -> Value {
        let has_key_field = keys == Keys::InField;
        let fields = [
            ("type", Value::Word(self.kind)),
            ("f", Value::Word(self.f)),
            ("key", if has_key_field { self.key.clone() } else { Value::Nil }),
            (
                "value",
                if has_key_field {
                    self.value.clone()
                } else {
                    self.key_and_value()
                },
            ),
            ("process", self.process.clone()),
            ("error", self.error.clone()),
        ];
        let present = fields
            .into_iter()
            .filter(|(name, value)| *value != Value::Nil || *name == "value");
        Value::Map(present.map(|(name, value)| (Value::Word(name), value)).collect())
    }

    fn line(&self) -> String {
        let error = if self.error == Value::Nil {
            String::new()
        } else {
            format!("\t{}", edn(&self.error))
        };
        format!(
            "{}\t:{}\t:{}\t{}{error}",
            edn(&self.process),
            self.kind,
            self.f,
            edn(&self.key_and_value())
        )
    }
}

/// Writes events as the text of a file.
type Form = fn(&[Event]) -> String;

pub(super) const FORMS: [Form; 14] = [
    // Maps in EDN.
    |all| joined(all, "\n", |event| edn(&event.map(Keys::InField))),
    |all| joined(all, "\n", |event| edn(&event.map(Keys::InValue))),
    |all| {
        format!(
            "[{}]",
            joined(all, "\n ", |event| format!(
                "#jepsen.history.Op{}",
                edn(&event.map(Keys::InValue))
            ))
        )
    },
    |all| {
        format!(
            "{{:valid? true, :history ({})}}",
            joined(all, " ", |event| edn(&event.map(Keys::InField)))
        )
    },
    // Maps in JSON.
    |all| joined(all, "\r\n", |event| json(&event.map(Keys::InField))),
    |all| {
        format!(
            "[\n{}\n]\n",
            joined(all, ",\n", |event| json(&event.map(Keys::InValue)))
        )
    },
    // Jepsen's `history.txt`.
    |all| joined(all, "\n", Event::line),
    |all| joined(all, "\r\n", |event| event.line().replace('\t', "   ")),
    // Jepsen's logs.
    |all| log(all, "INFO  LOGGER - ", "jepsen.util"),
    |all| {
        log(
            all,
            "2025-03-02 11:20:02,100{GMT}\tINFO\t[jepsen worker 0] LOGGER: ",
            "jepsen.util",
        )
    },
    |all| {
        log(
            all,
            "2026-05-04 09:00:01,000{GMT}\tINFO\t[jepsen worker 0] LOGGER: ",
            "jepsen.print",
        )
    },
    |all| {
        log(
            all,
            "\u{1b}[34mINFO\u{1b}[0;39m [2026-05-04 09:00:01,000] jepsen worker 0 - LOGGER ",
            "jepsen.print",
        )
    },
    |all| log(all, "[jepsen worker 0] INFO LOGGER - ", "jepsen.print"),
    |all| {
        joined(all, "\n", |event| {
            format!(r#"{{"message":{:?},"logger_name":"jepsen.print"}}"#, event.line())
        })
    },
];

fn log(all: &[Event], prefix: &str, logger: &str) -> String {
    let operations = joined(all, "\n", |event| prefix.replace("LOGGER", logger) + &event.line());
    format!(
        "{}Running test\n{operations}\n",
        prefix.replace("LOGGER", "jepsen.core")
    )
}
