//! A store that is one file is the same as text and compiled: in its runs, its options and its pictures.

#[rustfmt::skip] // Tests edit this file as text.
mod backup;
#[rustfmt::skip] // Tests edit this file as text.
mod student;

use std::collections::BTreeSet;

use kvs_interpreter::{Lattice, load};
use kvs_process::message::{Label, Message};
use kvs_process::store::{ClusterConfig, Testability};
use kvs_sim::explore::{CheckTarget, RandomRun, RandomRuns};
use kvs_sim::search::{Search, SearchVerdict, Shrinking};
use kvs_sim::world::World;
use kvs_sim::{Recording, Runner};
use kvs_zoo::NodeId;
use kvs_zoo::catalog::StoreInfo;

use crate::{assert_same, compiled_programs, run};

const BACKUP: &str = include_str!("backup.rs");

fn backup_with(option: &str, value: &str) -> [ClusterConfig; 2] {
    [
        load("backup", BACKUP).unwrap(),
        backup::server().into_store(StoreInfo::named("backup")).unwrap(),
    ]
    .map(|store| {
        let mut store = store.config();
        store.set(option, value).unwrap();
        store
    })
}

/// Returns the seed of the first failure, and its sentence.
fn first_failure(config: ClusterConfig, runs: u32) -> Option<(u64, String)> {
    match (Search {
        runs,
        shrinking: Shrinking::Off,
        ..Search::new(config, CheckTarget::Claims, &[])
    })
    .run(&mut |_| true)
    {
        SearchVerdict::Failed { run, seed, .. } => Some((seed, run.counterexample.summary())),
        verdict => {
            assert!(matches!(verdict, SearchVerdict::Passed { .. }));
            None
        }
    }
}

#[test]
fn each_program_of_a_chapter_runs_as_it_does_compiled_and_passes() {
    for ((name, _, text), compiled) in kvs_book::programs().into_iter().zip(compiled_programs()) {
        let interpreted = load(name, &text)
            .unwrap_or_else(|error| panic!("{name}: {error}"))
            .config();
        assert!(!text.contains("Rule") && !text.contains("ANCHOR"), "{text}");
        for seed in 0..4 {
            assert_same(&run(&interpreted, seed), &run(&compiled.config(), seed), name);
        }
        assert_eq!(first_failure(compiled.config(), 10), None, "{name}");
    }
}

#[test]
fn a_file_has_the_options_and_claims_of_its_compiled_store() {
    for boasts in ["on", "off"] {
        let [interpreted, compiled] = backup_with("boasts", boasts).map(|store| {
            // A file is slower, and its types can't be encoded.
            let testability = Testability {
                step_cost: 1,
                can_encode: false,
                ..store.protocol.testability()
            };
            let properties = (
                store.replication(),
                store.protocol.vocabulary(),
                store.protocol.operations(),
                testability,
            );
            let (options, survives) = (store.options().collect::<Vec<_>>(), store.protocol.survives(&store));
            format!(
                "{:#?}",
                (
                    options,
                    survives,
                    store.strongest_claims(),
                    properties,
                    &store.custom.fixed_options
                )
            )
        });
        assert_eq!(interpreted, compiled);
    }
}

#[test]
fn the_search_gives_the_verdict_of_the_compiled_store() {
    for (option, value) in [
        ("keep-longer", "off"),
        ("sync-first", "off"),
        ("boasts", "on"),
        ("limit", "2"),
    ] {
        let [interpreted, compiled] = backup_with(option, value).map(|store| first_failure(store, 200));
        assert!(compiled.is_some(), "{option}");
        assert_eq!(interpreted, compiled, "{option}");
    }
    assert_eq!(
        backup_with("resend", "300ms").map(|store| first_failure(store, 5)),
        [None, None]
    );
}

#[test]
fn each_mistake_in_a_file_gets_its_line() {
    for (old, new, words) in [
        ("::new(2)", "::new(99)", "`replicas` must be"),
        ("::new(2)", "::new(2).option(\"color\", 1)", "no option `color`"),
        (".with_deletes()", ".with_transactions()", "doesn't cover"),
        (
            "-> Vec<Timer> {",
            "-> Vec<u32> { return vec![]; }\nfn other(&self) {",
            "method `other` is not a member",
        ),
        (
            "const PRIMARY",
            "impl Default for Timer {} const PRIMARY",
            "missing: `default`",
        ),
        ("const PRIMARY", "mod other; const PRIMARY", "several files"),
        ("pub(crate) enum Timer", "enum Timer", "needs `pub`"),
        ("applied: usize", "since: Time", "add `use kvs_zoo::time::Time;`"),
        (
            "applied: usize",
            "queue: VecDeque<u8>",
            "use std::collections::VecDeque;",
        ),
        (
            "let (is_primary,",
            "struct Mine; cx.save(&vec![Mine]); let (is_primary,",
            "`Serialize`",
        ),
        (
            "self.confirmed.clear();",
            "match request.op { KVSOperation::Get(_) => {} }",
            "add `_ =>",
        ),
        (
            "self.confirmed.clear();",
            "match Timer::Hurry { Timer::Hurry => {} }",
            "`Timer::Resend` not covered",
        ),
        (
            "PartialEq, Serialize, Deserialize)",
            "PartialEq, Serialize)",
            "`Message: Deserialize` is not satisfied",
        ),
        ("u32 = 1_000", "u32 = LIMIT", "a number"),
        (
            "Servers::<Server>::new",
            "loop {} Servers::<Server>::new",
            "doesn't end",
        ),
        (
            "self.data.iter().collect()",
            "self.date.iter().collect()",
            "did you mean `data`",
        ),
    ] {
        let error = load("mistake", &BACKUP.replace(old, new)).unwrap_err();
        assert!(error.message.contains(words), "{error}");
        let place = match old {
            "::new(2)" => "fn server()",
            "-> Vec<Timer> {" => "if self.is_primary { vec!",
            "PartialEq, Serialize, Deserialize)" => "impl Process",
            _ => old,
        };
        assert_eq!(
            error.line as usize,
            1 + BACKUP.lines().position(|line| line.contains(place)).unwrap(),
            "{error}"
        );
    }
    assert!(load("empty", "").unwrap_err().message.contains("`impl Process`"));
    assert!(
        load("mute", &BACKUP.replace("fn server()", "fn other()"))
            .unwrap_err()
            .message
            .contains("`server`")
    );
}

#[test]
fn a_panic_or_an_endless_loop_outside_of_the_steps_fails_the_run_at_its_line() {
    for place in [
        "let role =",
        "self.data.iter()",
        "if *timer ==",
        "let applied =",
        "if self.is_primary { vec!",
    ] {
        for code in ["assert!(1 > 2);", "while 1 < 2 {}"] {
            let store = load("panics", &BACKUP.replace(place, &format!("{code} {place}"))).unwrap();
            let line = 1 + BACKUP.lines().position(|line| line.contains(place)).unwrap();
            let what = run(&store.config(), 1).1.unwrap().what;
            assert!(what.contains(&format!("line {line}:")), "{place}: {what}");
        }
    }
}

/// Calls `look` after each step of a random run.
fn watch<T>(config: ClusterConfig, look: impl Fn(&World) -> T) -> Vec<T> {
    let (hunt, observer) = (RandomRuns::new(config), &mut ());
    let mut random = RandomRun::new(&hunt, 3, observer);
    random.play_fault_phase().unwrap();
    let mut runner = Runner::new(random.runner().recording().clone(), &mut ());
    (0..300)
        .map_while(|_| runner.step(&mut ()).then(|| look(runner.world())))
        .collect()
}

fn labels(world: &World) -> impl Iterator<Item = Label<'_>> {
    world.unhandled().filter_map(|it| {
        if let Message::Peer(message) = &it.message {
            Some(message.label())
        } else {
            None
        }
    })
}

#[test]
fn a_file_is_shown_as_its_compiled_store() {
    let text = |it: Label<'_>| format!("{it} {:?}", (&it.kind, it.is_idle, it.is_action, it.brief(), it.look()));
    let look = |world: &World| {
        let server = world.node(NodeId(0));
        let status = (
            server.status().snapshot(),
            server.status().waiting,
            server.status().into_fields(),
        );
        let timers: Vec<_> = world
            .timers(NodeId(0))
            .iter()
            .map(|(timer, _)| text(timer.label()))
            .collect();
        let messages: Vec<_> = labels(world).map(text).collect();
        format!(
            "{:?}",
            (status, server.as_server().map(|it| (it, it.lines())), timers, messages)
        )
    };
    let [interpreted, compiled] = backup_with("boasts", "off").map(|store| watch(store, look));
    assert!(
        compiled
            .iter()
            .any(|it| it.contains("a backup's length") && it.contains("Applied"))
    );
    assert_eq!(interpreted.len(), compiled.len());
    interpreted
        .iter()
        .zip(&compiled)
        .for_each(|(interpreted, compiled)| assert_eq!(interpreted, compiled));
}

#[test]
fn without_code_for_drawing_cards_and_arrows_come_from_fields_and_variants() {
    let bare = BACKUP.replace("    fn status(", "} impl Server { fn status(");
    let seen = watch(load("bare", &bare).unwrap().config(), |world| {
        let server = world.node(NodeId(0)).as_server().unwrap();
        let names: Vec<_> = server.status().into_fields().iter().map(|field| field.name).collect();
        (
            names,
            server.lines(),
            labels(world)
                .map(|label| format!("{}: {label}", label.kind))
                .collect::<Vec<_>>(),
        )
    });
    assert!(
        seen.iter()
            .any(|(names, ..)| *names == ["is primary", "log", "applied", "data", "confirmed"])
    );
    assert!(
        seen.iter()
            .any(|(_, lines, _)| lines.iter().any(|line| line.contains(" = ")))
    );
    let is_whole = |label: &String| label.starts_with("Log: Log [#") && label.matches('#').count() == 4;
    assert!(
        seen.iter().any(|(.., labels)| labels.iter().any(is_whole)),
        "a long message keeps its values"
    );
    assert!(
        seen.iter()
            .any(|(.., labels)| labels.iter().any(|label| label.starts_with("Stored: Stored(")))
    );
}

const STUDENT: &str = include_str!("student.rs");

fn line_of(text: &str, part: &str) -> u32 {
    (1..).zip(text.lines()).find(|(_, line)| line.contains(part)).unwrap().0
}

#[test]
fn a_students_store_passes_and_the_verdict_names_its_tests_and_hash_maps() {
    let config = load("student", STUDENT).unwrap().config();
    let search = Search {
        runs: 5,
        ..Search::new(config, CheckTarget::Claims, &[])
    };
    let SearchVerdict::Passed(summary) = search.run(&mut |_| true) else {
        panic!("it fails")
    };
    let summary = summary.to_string();
    for words in [
        "2 tests of the file passed",
        "a compiled test needs `BTreeMap`",
        "the test `the_compiled_store_c",
    ] {
        assert!(summary.contains(words), "{summary}");
    }
    assert!(summary.contains("doesn't cover `hunt`"), "{summary}");
}

#[test]
fn the_function_server_chooses_the_types_of_a_generic_process() {
    let text = STUDENT
        .replace(
            "impl Process for Node {",
            "type Node = Of<Table>; impl<T: Merge> Process for Of<T> {",
        )
        .replace("struct Node {\n    table: Table,", "struct Of<T> {\n    table: T,")
        .replace("type Message = Table;", "type Message = T;");
    let [generic, plain] = [&text[..], STUDENT].map(|text| run(&load("student", text).unwrap().config(), 1));
    assert_same(&generic, &plain, "generic");
}

#[test]
fn a_test_that_fails_is_an_error_at_its_line() {
    for (old, new, place, words) in [
        (
            "*own.get() >= theirs",
            "*own.get() < theirs",
            "assert_eq!(node.table",
            "`the_later_write_wins` fails",
        ),
        (
            ".expect(\"no such value\")",
            "",
            "fn a_new_node",
            "did not panic as expected",
        ),
        (
            "assert_eq!(node.to_string(), \" 1 keys\");",
            "assert!(Map::<u8, u8>::from_iter((0..9).zip(0..9)).keys().is_sorted());",
            "assert_eq!(node.to_string()",
            "`the_later_write_wins` fails",
        ),
    ] {
        let error = load("student", &STUDENT.replace(old, new)).unwrap_err();
        assert!(error.message.contains(words), "{error}");
        assert_eq!(error.line, line_of(STUDENT, place), "{error}");
    }
}

#[test]
fn the_order_of_a_hash_map_repeats_with_its_seed_and_differs_between_runs_and_servers() {
    let keys = "self.order = (0..9).map(|key| (key, ())).collect::<Map<u8, ()>>().into_keys().collect();";
    let text = STUDENT
        .replace("    table: Table,\n}", "    order: Vec<u8>,\n    table: Table,\n}")
        .replace(
            "Node { table: table(\"b\", 1) }",
            "Node { table: table(\"b\", 1), order: vec![] }",
        )
        .replace("cx.broadcast(self.table.clone());", keys);
    let config = load("student", &text).unwrap().config();
    let orders = |seed| {
        let mut runner = Runner::new(Recording::new(config.clone(), seed), &mut ());
        let mut states = BTreeSet::new();
        for _ in 0..20 {
            runner.step(&mut ());
            states.extend((0..3).map(|node| format!("{:?}", runner.world().node(NodeId(node)).as_server().unwrap())));
        }
        states.retain(|state| !state.contains("order: []"));
        states
    };
    assert_eq!(orders(1).len(), 3, "each server keeps an order of its own");
    assert_eq!(orders(1), orders(1));
    assert!(orders(1).is_disjoint(&orders(2)));
}

#[test]
fn a_lattice_file_takes_the_same_rust_as_a_store() {
    let text = "use kvs_zoo::prelude::*;
        type ReplicaId = u32;
        type Result<T> = std::result::Result<T, ReplicaId>;
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        pub struct Top<T>(T);
        impl Default for Top<u8> { fn default() -> Self { Top(7) } }
        impl<T: Ord + Copy> Merge for Top<T> {
            fn merge(&mut self, other: &Self) -> bool { other.0 > self.0 && { self.0 = other.0; true } }
        }
        impl Crdt for Top<u8> {
            type Update = u8;
            fn update(&mut self, new: &u8, _: Replica<'_>) { self.0 = self.0.max(*new) }
            fn random_update(_: &mut Random<'_>) -> u8 { 9 }
        }
        impl Top<u8> {
            fn merge(&self) -> Result<()> { Err(0) }
            fn updates() -> Vec<(String, u8)> { vec![(\"9\".into(), 9)] }
            fn label(&self) -> String { self.0.to_string() }
        }
        #[test] fn starts_at_7() { assert_eq!(Top::<u8>::default().0, 7) }";
    let lattice = Lattice::from_file(text, &[]).unwrap();
    assert_eq!(lattice.label(&lattice.bottom().unwrap()).unwrap(), "7");
    assert_eq!(lattice.notes().passed_tests, 1);
    let with_context = text.replace(
        "type Update = u8;",
        "type Update = u8; fn context(&self) -> VectorClock { todo!() }",
    );
    assert_eq!(
        Lattice::from_file(&with_context, &[]).err().unwrap().line,
        line_of(text, "type Update")
    );
}
