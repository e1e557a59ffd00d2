//! Compares each model with brute force, from the text of a file on, and in every form that the file can have.

mod brute_force;
mod forms;

use kvs_check::foreign::{CheckOptions, ModelName, Reader};
use kvs_check::transactions::IsolationLevel;
use kvs_check::{Budget, Undecided, Verdict};

use self::brute_force::{End, Operation, Request, Store, Value, is_explained};
use self::forms::{FORMS, edn, events};
use crate::effort::effort;
use crate::random::Random;

fn pick<T: Clone>(random: &mut Random, all: &[T]) -> T {
    all[random.index(all.len())].clone()
}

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
    let (f, key) = (pick(random, functions), pick(random, keys));
    let number = |random: &mut Random| Value::Int(random.below(3).into());
    let or_nil = |random: &mut Random| if random.one_in(5) { Value::Nil } else { number(random) };
    let argument = match (store.model, f) {
        ("kv", "put" | "append") => Value::Text(pick(random, &["a", "b", "a b"]).into()),
        ("counter", "add") => Value::Int(pick(random, &[-1, 1, 2])),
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
            let mut names: Vec<&str> = (0..=random.below(3)).map(|_| pick(random, names)).collect();
            // After a write, what a batch finds in a cache is not judged in full.
            names.sort_by_key(|name| model == "cache" && *name == "put");
            let part = |(name, index)| {
                let argument = match name {
                    "append" => Value::Int(10 * fresh + index),
                    "w" => or_nil(random),
                    "put" => number(random),
                    _ => Value::Nil,
                };
                Value::List(vec![Value::Word(name), pick(random, keys), argument])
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
fn history(random: &mut Random, model: &'static str) -> (Store, Vec<Operation>) {
    let text = |text: &str| Value::Text(text.into());
    let mut keys = pick(random, &[[Value::Int(1), Value::Int(2)], [text("x"), text("y")]]).to_vec();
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
    let (spread, mut all) = (1 + random.below(4), Vec::new());
    for number in 0..4 + random.below(4) {
        let mut store = if random.one_in(3) {
            pick(random, &states)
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

/// Returns whether the guarantee holds, or else the error.
fn judge(text: &str, options: &CheckOptions) -> Result<bool, String> {
    let mut reader = Reader::default();
    let history = reader.read(text.as_bytes()).and_then(|()| reader.finish());
    let report = history.and_then(|history| history.report(options, Budget::LIVE, &mut |_| {}));
    let report = report.map_err(|error| error.to_string())?;
    if let Verdict::Undecided(why) = report.verdict {
        assert_eq!(why, Undecided::NothingTested, "{report}\n{text}");
    }
    Ok(!report.verdict.is_broken())
}

fn options(store: &Store) -> CheckOptions {
    let initial = (store.initial != Value::Nil).then(|| CheckOptions::parse_initial(&edn(&store.initial)).unwrap());
    CheckOptions {
        model: store.model.parse().ok(),
        initial,
        ..CheckOptions::default()
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn every_model_agrees_with_brute_force() {
    let seeds = effort(4_000, 40_000);
    for model in ModelName::ALL {
        // How often the guarantee was broken, and how often it held.
        let mut counts = [0; 2];
        for seed in 0..seeds {
            let random = &mut Random::new(seed);
            let (store, all) = history(random, model.name());
            let text = pick(random, &FORMS)(&events(&all, random));
            let has_real_time = all[0].request.f != "txn" || random.one_in(2);
            let options = CheckOptions {
                level: (!has_real_time).then_some(IsolationLevel::Serializable),
                ..options(&store)
            };
            let holds = is_explained(&store, &all, has_real_time);
            assert_eq!(judge(&text, &options), Ok(holds), "seed {seed}, {options:?}\n{text}");
            counts[usize::from(holds)] += 1;
        }
        assert!(counts.iter().all(|count| *count > seeds / 30), "{model}: {counts:?}");
    }
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn the_form_of_a_file_changes_no_verdict() {
    for model in ModelName::ALL {
        for seed in 0..effort(150, 1_500) {
            let random = &mut Random::new(!seed);
            let (store, all) = history(random, model.name());
            let events = events(&all, random);
            let texts = FORMS.map(|form| form(&events));
            let named = options(&store);
            // Without its model, a versioned put would look like a key and a value.
            let guessed = CheckOptions {
                model: named.model.filter(|_| store.model == "versioned"),
                ..named.clone()
            };
            for options in [named, guessed] {
                let first = judge(&texts[0], &options).ok();
                assert!(first.is_some() || options.model.is_none(), "seed {seed}\n{}", texts[0]);
                for text in &texts[1..] {
                    let verdict = judge(text, &options);
                    assert_eq!(
                        verdict.clone().ok(),
                        first,
                        "seed {seed}, {options:?}, {verdict:?}\n{text}\n{}",
                        texts[0]
                    );
                }
            }
        }
    }
}
