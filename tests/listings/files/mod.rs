//! A store that is one file is the same as text and compiled: in its runs, its options and its pictures.

mod backup;

use kvs_interpreter::load;
use kvs_process::message::{Label, Message};
use kvs_process::store::{ClusterConfig, Testability};
use kvs_sim::Runner;
use kvs_sim::explore::{Hunt, RandomRun, Target};
use kvs_sim::search::{Search, Verdict};
use kvs_sim::world::World;
use kvs_zoo::NodeId;
use kvs_zoo::catalog::StoreInfo;

use crate::{assert_same, compiled_programs, run};

const BACKUP: &str = include_str!("backup.rs");

fn backup_with(option: &str, value: &str) -> [ClusterConfig; 2] {
    [load("backup", BACKUP).unwrap(), backup::server().into_store(StoreInfo::named("backup")).unwrap()].map(|store| {
        let mut store = store.config();
        store.set(option, value).unwrap();
        store
    })
}

/// Returns the seed of the first failure, and its sentence.
fn first_failure(config: ClusterConfig, runs: u32) -> Option<(u64, String)> {
    match (Search { runs, shrinks: false, ..Search::new(config, Target::Claims, &[]) }).run(&mut |_| true) {
        Verdict::Failed { counterexample, seed, .. } => Some((seed, counterexample.what())),
        verdict => {
            assert!(matches!(verdict, Verdict::Passed { .. }));
            None
        }
    }
}

#[test]
fn each_program_of_a_chapter_runs_as_it_does_compiled_and_passes() {
    for ((name, _, text), compiled) in kvs_book::programs().into_iter().zip(compiled_programs()) {
        let interpreted = load(name, &text).unwrap_or_else(|error| panic!("{name}: {error}")).config();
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
            let testability = Testability { step_cost: 1, can_encode: false, ..store.protocol.testability() };
            let properties =
                (store.replication(), store.protocol.vocabulary(), store.protocol.operations(), testability);
            let (options, survives) = (store.options().collect::<Vec<_>>(), store.protocol.survives(&store));
            format!("{:#?}", (options, survives, store.own_claims(), properties, &store.custom.fixed_options))
        });
        assert_eq!(interpreted, compiled);
    }
}

#[test]
fn the_search_gives_the_verdict_of_the_compiled_store() {
    for (option, value) in [("keep-longer", "off"), ("sync-first", "off"), ("boasts", "on"), ("limit", "2")] {
        let [interpreted, compiled] = backup_with(option, value).map(|store| first_failure(store, 200));
        assert!(compiled.is_some(), "{option}");
        assert_eq!(interpreted, compiled, "{option}");
    }
    assert_eq!(backup_with("resend", "300ms").map(|store| first_failure(store, 5)), [None, None]);
}

#[test]
fn each_mistake_in_a_file_gets_its_line() {
    for (old, new, words) in [
        ("::new(2)", "::new(99)", "`replicas` must be"),
        ("::new(2)", "::new(2).option(\"color\", 1)", "no option `color`"),
        (".with_deletes()", ".with_transactions()", "doesn't cover"),
        ("-> Vec<Timer> {", "-> Vec<u32> { return vec![]; }\nfn other(&self) {", "no method `other`"),
        ("const PRIMARY", "impl Default for Timer {} const PRIMARY", "plain method"),
        ("const PRIMARY", "mod other; const PRIMARY", "several files"),
        ("pub(crate) enum Timer", "enum Timer", "needs `pub`"),
        ("applied: usize", "since: Time", "`Time` needs `use kvs_zoo::time::Time;`"),
        ("applied: usize", "queue: VecDeque<u8>", "use std::collections::VecDeque;"),
        ("let (is_primary,", "struct Mine; cx.save(&vec![Mine]); let (is_primary,", "`Serialize`"),
        ("self.confirmed.clear();", "match request.op { KVSOperation::Get(_) => {} }", "add `_ =>"),
        ("self.confirmed.clear();", "match Timer::Hurry { Timer::Hurry => {} }", "no arm for `Resend`"),
        ("PartialEq, Serialize, Deserialize)", "PartialEq, Serialize)", "`Message` doesn't implement `Deserialize`"),
        ("u32 = 1_000", "u32 = LIMIT", "a number"),
        ("Servers::<Server>::new", "loop {} Servers::<Server>::new", "doesn't end"),
        ("self.data.iter().collect()", "self.date.iter().collect()", "did you mean `data`"),
    ] {
        let error = load("mistake", &BACKUP.replace(old, new)).unwrap_err();
        assert!(error.message.contains(words), "{error}");
        let place = match old {
            "::new(2)" => "fn server()",
            "-> Vec<Timer> {" => "if self.is_primary { vec!",
            "PartialEq, Serialize, Deserialize)" => "impl Process",
            _ => old,
        };
        assert_eq!(error.line as usize, 1 + BACKUP.lines().position(|line| line.contains(place)).unwrap(), "{error}");
    }
    assert!(load("empty", "").unwrap_err().message.contains("`impl Process`"));
    assert!(load("mute", &BACKUP.replace("fn server()", "fn other()")).unwrap_err().message.contains("`server`"));
}

#[test]
fn a_panic_or_an_endless_loop_outside_of_the_steps_fails_the_run_at_its_line() {
    for place in ["let role =", "self.data.iter()", "if *timer ==", "let applied =", "if self.is_primary { vec!"] {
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
    let (hunt, observer) = (Hunt::new(config), &mut ());
    let mut random = RandomRun::new(&hunt, 3, observer);
    random.faults().unwrap();
    let mut runner = Runner::new(random.runner().recording().clone(), &mut ());
    (0..300).map_while(|_| runner.step(&mut ()).then(|| look(runner.world()))).collect()
}

fn labels(world: &World) -> impl Iterator<Item = Label<'_>> {
    world
        .unhandled()
        .filter_map(|it| if let Message::Peer(message) = &it.message { Some(message.label()) } else { None })
}

#[test]
fn a_file_is_shown_as_its_compiled_store() {
    let text = |it: Label<'_>| format!("{it} {:?}", (&it.kind, it.is_idle, it.is_deed, it.brief(), it.look()));
    let look = |world: &World| {
        let server = world.node(NodeId(0));
        let status = (server.status().snapshot(), server.status().waiting, server.status().into_fields());
        let timers: Vec<_> = world.timers(NodeId(0)).iter().map(|(timer, _)| text(timer.label())).collect();
        let messages: Vec<_> = labels(world).map(text).collect();
        format!("{:?}", (status, server.as_server().map(|it| (it, it.lines())), timers, messages))
    };
    let [interpreted, compiled] = backup_with("boasts", "off").map(|store| watch(store, look));
    assert!(compiled.iter().any(|it| it.contains("a backup's length") && it.contains("Applied")));
    assert_eq!(interpreted.len(), compiled.len());
    interpreted.iter().zip(&compiled).for_each(|(interpreted, compiled)| assert_eq!(interpreted, compiled));
}

#[test]
fn without_code_for_drawing_cards_and_arrows_come_from_fields_and_variants() {
    let bare = BACKUP.replace("    fn status(", "} impl Server { fn status(");
    let seen = watch(load("bare", &bare).unwrap().config(), |world| {
        let server = world.node(NodeId(0)).as_server().unwrap();
        let names: Vec<_> = server.status().into_fields().iter().map(|field| field.name).collect();
        (names, server.lines(), labels(world).map(|label| format!("{}: {label}", label.kind)).collect::<Vec<_>>())
    });
    assert!(seen.iter().any(|(names, ..)| *names == ["is primary", "log", "applied", "data", "confirmed"]));
    assert!(seen.iter().any(|(_, lines, _)| lines.iter().any(|line| line.contains(" = "))));
    let is_whole = |label: &String| label.starts_with("Log: Log [#") && label.matches('#').count() == 4;
    assert!(seen.iter().any(|(.., labels)| labels.iter().any(is_whole)), "a long message keeps its values");
    assert!(seen.iter().any(|(.., labels)| labels.iter().any(|label| label.starts_with("Stored: Stored("))));
}
