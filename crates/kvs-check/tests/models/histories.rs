//! Draws random histories for each model.

use super::brute_force::{End, Operation, Request, Store, Value};
use crate::random::Random;

/// Draws a request with one of few values, so that these repeat. Only what is appended to lists is `fresh`.
fn request(random: &mut Random, store: &Store, keys: &[Value], fresh: i64) -> Request {
    let functions: &[&str] = match store.model {
        "register" => &["read", "write"],
        "cas-register" => &["read", "read", "write", "cas"],
        "kv" => &["get", "get", "get", "put", "append", "append", "delete"],
        "map" => &["get", "get", "put", "put", "put", "delete", "mget", "getall"],
        "counter" | "set" => &["read", "add"],
        "versioned" => &["get", "put"],
        "store" | "cache" if random.one_in(2) => &["get", "get", "put"],
        "store" | "cache" => &[
            "put", "put", "put-for", "delete", "exists", "mget", "getall", "size", "list", "clear", "batch", "batch",
        ],
        "list-append" | "rw-register" => &["txn"],
        other => panic!("the brute force lacks the model {other}"),
    };
    let f = random.pick(functions);
    let key = random.pick(keys);

    let number = |random: &mut Random| Value::Int(random.below(3).into());
    let or_nil = |random: &mut Random| if random.one_in(5) { Value::Nil } else { number(random) };
    let argument = match (store.model, f) {
        ("kv", "put" | "append") => Value::Text(random.pick(&["a", "b", "a b"]).into()),
        ("counter", "add") => Value::Int(random.pick(&[-1, 1, 2])),
        ("versioned", "put") => {
            let current = store.get(&key).items().get(1).cloned().unwrap_or(Value::Int(0));
            Value::List(vec![
                number(random),
                if random.one_in(3) { number(random) } else { current },
            ])
        }
        (_, "put" | "put-for" | "add") => number(random),
        (_, "write") => or_nil(random),
        (_, "cas") => Value::List(vec![
            if random.one_in(3) {
                or_nil(random)
            } else {
                store.get(&key)
            },
            or_nil(random),
        ]),
        (_, "mget") => Value::List(keys.to_vec()),
        (model, "batch" | "txn") => {
            let names: &[&str] = match model {
                "list-append" => &["r", "append"],
                "rw-register" => &["r", "w"],
                _ => &["get", "put", "delete", "exists"],
            };
            let mut names: Vec<&str> = (0..=random.below(3)).map(|_| random.pick(names)).collect();
            // After a write, what a batch finds in a cache is not judged in full.
            names.sort_by_key(|name| model == "cache" && *name == "put");
            let part = |(name, index)| {
                let argument = match name {
                    "append" => Value::Int(10 * fresh + index),
                    "w" => or_nil(random),
                    "put" => number(random),
                    _ => Value::Nil,
                };
                Value::List(vec![Value::Word(name), random.pick(keys), argument])
            };
            Value::List(names.into_iter().zip(0..).map(part).collect())
        }
        _ => Value::Nil,
    };

    let has_key = !["mget", "getall", "size", "list", "clear", "batch", "txn"].contains(&f);
    Request {
        f,
        key: if has_key { key } else { Value::Nil },
        argument,
    }
}

/// Draws the initial state and the history of a careless store: it answers from old states, loses writes, and executes
/// requests that it reports as failed.
pub(super) fn history(random: &mut Random, model: &'static str) -> (Store, Vec<Operation>) {
    let text = |text: &str| Value::Text(text.into());
    let mut keys = random
        .pick(&[[Value::Int(1), Value::Int(2)], [text("x"), text("y")]])
        .to_vec();
    keys.truncate(1 + random.index(2));
    if model == "set" || (["register", "cas-register", "counter", "versioned"].contains(&model) && random.one_in(3)) {
        keys = vec![Value::Nil];
    }
    let first = if model == "list-append" {
        Value::List(vec![Value::Int(1), Value::Int(2)])
    } else {
        Value::Int(1)
    };
    let initial = match (model, random.below(4)) {
        ("register" | "cas-register" | "list-append" | "rw-register", 0) => first,
        ("list-append" | "rw-register", 1) => Value::Map(vec![(keys[0].clone(), first)]),
        _ => Value::Nil,
    };
    let start = Store {
        model,
        initial,
        data: [].into(),
    };

    // A store may also ignore the initial values.
    let mut states = vec![if random.one_in(8) {
        Store {
            initial: Value::Nil,
            ..start.clone()
        }
    } else {
        start.clone()
    }];
    let spread = 1 + random.below(4);
    let mut all = Vec::new();
    for number in 0..4 + random.below(4) {
        let mut store = if random.one_in(3) {
            random.pick(&states)
        } else {
            states[states.len() - 1].clone()
        };
        let request = request(random, &store, &keys, (1 + number).into());
        let end = store.execute(&request);
        let end = match random.below(16) {
            0..3 => End::Fail,
            3..6 => End::Info,
            6 if request.f != "txn" => End::Closed,
            7 => End::Never,
            _ => end,
        };
        if matches!(end, End::Ok(_)) || !random.one_in(3) {
            states.push(store);
        }

        // All these times differ.
        let called = 100 * (5 + number - random.below(spread)) + number;
        let returned = 100 * (5 + number + random.below(spread)) + 50 + number;
        all.push(Operation {
            request,
            end,
            called,
            returned,
        });
    }
    (start, all)
}
