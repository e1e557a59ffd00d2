//! Each model as the documentation describes it, and a search through all orders. Uses no code of the checker.

use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Value {
    Nil,
    Bool(bool),
    Int(i64),
    Text(String),
    Word(&'static str),
    List(Vec<Value>),
    Map(Vec<(Value, Value)>),
}

impl Value {
    pub(super) fn items(&self) -> &[Self] {
        if let Self::List(items) = self { items } else { &[] }
    }

    fn int(&self) -> i64 {
        if let Self::Int(number) = self { *number } else { 0 }
    }

    fn text(&self) -> &str {
        if let Self::Text(text) = self { text } else { "" }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) f: &'static str,
    /// Nil if it has none.
    pub(super) key: Value,
    pub(super) argument: Value,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum End {
    Ok(Value),
    /// `:fail` with an error that tells what the store has found.
    Refused(Value),
    Fail,
    Info,
    /// `:info` with the error `:maybe-closed`.
    Closed,
    Never,
}

#[derive(Clone, Debug)]
pub(super) struct Operation {
    pub(super) request: Request,
    pub(super) end: End,
    pub(super) called: u32,
    pub(super) returned: u32,
}

/// A single copy of the data.
#[derive(Clone, Debug)]
pub(super) struct Store {
    pub(super) model: &'static str,
    pub(super) initial: Value,
    /// The value of each key, and whether it may vanish.
    pub(super) data: BTreeMap<Value, (Value, bool)>,
}

impl Store {
    pub(super) fn get(&self, key: &Value) -> Value {
        let initial = match &self.initial {
            Value::Map(each) => each
                .iter()
                .find(|(other, _)| other == key)
                .map_or(&Value::Nil, |(_, value)| value),
            same => same,
        };
        self.data.get(key).map_or(initial, |(value, _)| value).clone()
    }

    /// Executes a request. Returns `Ok`, `Refused` or `Fail`.
    pub(super) fn execute(&mut self, Request { f, key, argument }: &Request) -> End {
        let old = self.get(key);
        let parts = argument.items();
        let may_vanish = *f == "put-for" || self.model == "cache";
        let mut set = |value: Value| {
            self.data.insert(key.clone(), (value, may_vanish));
            argument.clone()
        };
        End::Ok(match (self.model, *f) {
            ("counter", "add") => {
                set(Value::Int(old.int() + argument.int()));
                argument.clone()
            }
            ("counter", "read") => Value::Int(old.int()),
            ("set", "add") if old.items().contains(argument) => argument.clone(),
            ("set", "add") | ("list-append", "append") => {
                let mut all = [old.items(), std::slice::from_ref(argument)].concat();
                if *f == "add" {
                    all.sort();
                }
                set(Value::List(all))
            }
            ("set", "read") => Value::List(old.items().to_vec()),
            ("kv", "get") => Value::Text(old.text().into()),
            ("kv", "append") => set(Value::Text(format!("{}{}", old.text(), argument.text()))),
            ("versioned", "put") => match old.items().get(1).map_or(0, Value::int) {
                version if version == parts[1].int() => {
                    let made = Value::List(vec![parts[0].clone(), Value::Int(version + 1)]);
                    set(made.clone());
                    made
                }
                0 => return End::Refused(Value::Word("no-key")),
                version => return End::Refused(Value::List(vec![Value::Word("version"), Value::Int(version)])),
            },
            (_, "read" | "get" | "r") => old,
            (_, "write" | "put" | "put-for" | "w") => set(argument.clone()),
            (_, "cas") if old == parts[0] => set(parts[1].clone()),
            (_, "cas") => return End::Fail,
            ("store" | "cache", "delete") => Value::Bool(self.data.remove(key).is_some()),
            (_, "delete") => {
                self.data.remove(key);
                Value::Nil
            }
            (_, "exists") => Value::Bool(old != Value::Nil),
            (_, "size") => Value::Int(self.data.len().try_into().unwrap()),
            (_, "list") => Value::List(self.data.keys().cloned().collect()),
            (_, "clear") => {
                self.data.clear();
                Value::Nil
            }
            (_, "mget") => Value::Map(parts.iter().map(|key| (key.clone(), self.get(key))).collect()),
            (_, "getall") => Value::Map(self.data.keys().map(|key| (key.clone(), self.get(key))).collect()),
            (_, "batch" | "txn") => Value::List(parts.iter().map(|part| self.execute_part(part)).collect()),
            other => panic!("{other:?}"),
        })
    }

    fn execute_part(&mut self, part: &Value) -> Value {
        let [Value::Word(f), key, argument] = part.items() else {
            panic!("{part:?}")
        };
        let request = Request {
            f,
            key: key.clone(),
            argument: argument.clone(),
        };
        let End::Ok(answer) = self.execute(&request) else {
            panic!("{part:?}")
        };
        Value::List(vec![Value::Word(f), key.clone(), answer])
    }
}

/// Whether one order of the operations explains all answers.
pub(super) fn is_explained(store: &Store, all: &[Operation], has_real_time: bool) -> bool {
    let mut left = Vec::new();
    for operation in all {
        match (store.model, operation.request.f, &operation.end) {
            (_, _, End::Fail) | ("map", "getall", _) => {}
            (_, "read", End::Ok(Value::Nil)) if store.initial != Value::Nil => {}
            ("map", "mget", End::Ok(Value::Map(found))) => left.extend(found.iter().map(|(key, value)| Operation {
                request: Request {
                    f: "get",
                    key: key.clone(),
                    argument: Value::Nil,
                },
                end: End::Ok(value.clone()),
                ..*operation
            })),
            _ => left.push(operation.clone()),
        }
    }
    has_order(store, &left.iter().collect::<Vec<_>>(), has_real_time)
}

fn has_order(store: &Store, left: &[&Operation], has_real_time: bool) -> bool {
    let is_answered = |operation: &Operation| matches!(operation.end, End::Ok(_) | End::Refused(_));
    let can_be_next = |index: usize| {
        let next = left[index];
        let mut store = store.clone();
        let mut rest = left.to_vec();
        let had_ended = |other: &Operation| has_real_time && other.returned < next.called;
        if left.iter().any(|other| is_answered(other) && had_ended(other)) {
            return false;
        }
        rest.remove(index);
        rest.retain(|other| !(other.end == End::Closed && had_ended(other)));
        let end = store.execute(&next.request);
        (end == next.end || !is_answered(next)) && has_order(&store, &rest, has_real_time)
    };
    let can_vanish_next = |key: &Value| {
        let mut store = store.clone();
        store.data.remove(key);
        has_order(&store, left, has_real_time)
    };
    !left.iter().any(|operation| is_answered(operation))
        || (0..left.len()).any(can_be_next)
        || store
            .data
            .iter()
            .any(|(key, (_, may_vanish))| *may_vanish && can_vanish_next(key))
}
