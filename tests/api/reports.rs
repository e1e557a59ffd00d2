//! The words of reports.

use kvs_zoo::Hunt;
use kvs_zoo::backend::{Local, Raft};
use kvs_zoo::prelude::*;
use kvs_zoo::status::{Field, ServerStatus};

/// A list of words that must not have "bad".
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Words(Vec<(String, NodeId)>);

impl StateMachine for Words {
    type Command = String;
    type Response = ();

    fn apply_command(&mut self, word: &String) {
        assert!(word != "bad", "a bad word");
        self.0.push((word.clone(), NodeId(1)));
    }

    fn random_command(_random: &mut Random<'_>) -> String {
        "good".into()
    }

    fn key(_word: &String) -> String {
        "n2".into()
    }
}

#[test]
fn data_keeps_its_words_and_a_panic_is_no_crash() {
    let mut cluster = Cluster::new(&KVSServer::<Words, _, _>::new(Raft, Leader), Seed(1)).unwrap();
    cluster.client("Alice").call(r#"n0 " n1 \"#.into()).unwrap();
    let error = cluster.client("Alice").call("bad".into()).unwrap_err();
    let state = r#"Words([("n0 \" n1 \\", S2)])"#;
    assert!(
        error
            .failure()
            .unwrap()
            .reason()
            .ends_with(&format!("state:   {state}\n  command: \"bad\"")),
        "{error}"
    );
    let report = error.to_string();
    assert!(report.contains(r#"sends `"n0 \" n1 \\" on key n2` to S"#), "{report}");
    assert!(report.contains(" fails.") && !report.contains("crashe"), "{report}");
}

#[test]
fn only_a_crash_that_undoes_a_write_says_so() {
    let store = KVSServer::<KeyValue, _, _>::new(Local, Sticky)
        .journal()
        .option("sync-before-reply", "off");
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap().without_invariants();
    cluster.client("Alice").put("n0", "n1").unwrap();
    for _ in 0..2 {
        cluster.crash(NodeId(0)).unwrap();
        cluster.restart(NodeId(0)).unwrap();
    }
    assert_eq!(cluster.client("Alice").get("n0"), Ok(None));
    let report = cluster.check(Guarantee::Linearizability).unwrap_err().to_string();
    assert!(
        report.contains("C1 sends `put n0=n1` to S1") && report.matches("reboots").count() == 2,
        "{report}"
    );
    assert_eq!(
        report.matches("S1 reboots before its last write is on disk").count(),
        1,
        "{report}"
    );
}

#[test]
fn settings_without_effect_are_errors_that_say_what_to_do() {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, Leader);
    let error = |hunt: Hunt| hunt.runs(1).check(Guarantee::Linearizability).unwrap_err().to_string();
    assert!(error(hunt(&store).without_faults().with(Fault::Tie)).contains("can't inject `Fault::Tie`"));
    assert!(
        hunt(&store)
            .without(Fault::Loss)
            .runs(1)
            .check(Guarantee::Linearizability)
            .is_ok()
    );
    let unknown = error(hunt(&store.option("timeout", "1s")));
    assert!(
        unknown.starts_with("this store has no option `timeout`") && unknown.contains(" election-timeout,"),
        "{unknown}"
    );
}

#[test]
fn a_saved_run_fails_in_the_same_way_until_the_bug_is_fixed() {
    let story = |error: &Error| {
        let report = error.to_string();
        report
            .lines()
            .filter(|line| line.starts_with(' '))
            .map(String::from)
            .collect::<Vec<_>>()
    };
    let right = KVSServer::<KeyValue, _, _>::new(Local, Sticky).journal();
    let wrong = right.clone().option("sync-before-reply", "off");
    let found = hunt(&wrong)
        .without_invariants()
        .check(Guarantee::Linearizability)
        .unwrap_err();
    let report = found.to_string();
    let saved = std::fs::read_to_string(report.split(' ').find(|word| word.ends_with(".run")).unwrap()).unwrap();
    assert_eq!(found.failure().unwrap().saved_run(), Some(&*saved));

    let check = |store, saved| {
        hunt(store)
            .without_invariants()
            .replay(saved)
            .check(Guarantee::Linearizability)
    };
    assert_eq!(story(&check(&wrong, &saved).unwrap_err()), story(&found));
    let passed = check(&right, &saved).unwrap();
    assert_eq!((passed.runs, passed.replayed), (301, Some(kvs_zoo::Replayed::Nearby)));
    assert!(
        passed
            .to_string()
            .starts_with("the run no longer happens as it was saved"),
        "{passed}"
    );
    let weaker = hunt(&wrong)
        .without_invariants()
        .replay(&saved)
        .check_assertions()
        .unwrap();
    assert_eq!(
        (weaker.runs, weaker.requests, weaker.replayed),
        (1, 2, Some(kvs_zoo::Replayed::AsSaved))
    );
    assert!(
        check(&right, "put x=1")
            .unwrap_err()
            .to_string()
            .starts_with("this is no saved run")
    );
}

#[test]
fn a_failure_is_one_page_with_pictures_of_each_step() {
    let store = KVSServer::<KeyValue, _, _>::new(Raft, RoundRobin).local_reads();
    let mut cluster = Cluster::new(&store, Seed(1)).unwrap();
    cluster.cut([NodeId(0), NodeId(1)], [NodeId(2)]).unwrap();
    cluster.client("Alice").put("x", "<b>{steps}").unwrap();
    assert_eq!(cluster.client("Bob").at(NodeId(2)).get("x"), Ok(None));
    let report = cluster.check(Guarantee::Linearizability).unwrap_err().to_string();
    let page = std::fs::read_to_string(report.split(' ').find(|word| word.ends_with(".html")).unwrap()).unwrap();
    let is_step = |line: &&str| {
        line.trim_start()
            .split_once(". ")
            .is_some_and(|(number, _)| number.parse::<u32>().is_ok())
    };
    let steps = report.lines().filter(is_step).count();
    assert!(steps >= 3, "{report}");
    assert_eq!(
        ["</li>", "<section>", "<svg"].map(|tag| page.matches(tag).count()),
        [steps, steps, 2 * steps]
    );
    assert!(page.contains("x=&quot;&lt;b>{steps}") && !page.contains("<b>") && !page.contains(" src="));
}

#[derive(Clone, Debug, PartialEq)]
struct Tick;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Beat {
    Ping(u32),
    Pong(u32),
}

/// Counts rounds, and fails in the tenth. A round is a tick of a lone server, or else a heartbeat of S1 with its reply.
#[derive(Clone, Debug)]
struct Rounds<const SHOWS_FIELD: bool> {
    round: u32,
}

impl<const SHOWS_FIELD: bool> Rounds<SHOWS_FIELD> {
    fn store(replicas: u32) -> Servers<Self> {
        Servers::new(replicas)
    }

    fn end_round(&mut self) {
        self.round += 1;
        assert!(self.round < 10, "too many rounds");
    }
}

impl<const SHOWS_FIELD: bool> Process for Rounds<SHOWS_FIELD> {
    type Message = Beat;
    type Timer = Tick;
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if cx.me() == NodeId(0) {
            cx.set_timer(Tick, Span::from_ms(100));
        }
        Self { round: 0 }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        cx.refuse(request.id);
    }

    fn on_message(&mut self, from: NodeId, beat: Beat, cx: &mut Context<'_, Self>) {
        match beat {
            Beat::Ping(round) => cx.send(from, Beat::Pong(round)),
            Beat::Pong(round) if round == self.round => self.end_round(),
            Beat::Pong(_) => {}
        }
    }

    fn on_timer(&mut self, _: Tick, cx: &mut Context<'_, Self>) {
        cx.set_timer(Tick, Span::from_ms(100));
        if cx.servers().len() == 1 {
            self.end_round();
        } else {
            cx.broadcast(Beat::Ping(self.round));
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        ServerStatus::default().with_fields(|| {
            SHOWS_FIELD
                .then(|| Field::text("round", Some(self.round)))
                .into_iter()
                .collect()
        })
    }
}

/// Checks that a report has these words, wherever its lines break.
#[track_caller]
fn assert_tells(error: &Error, words: &str) {
    assert!(
        error
            .to_string()
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ")
            .contains(words),
        "{error}"
    );
}

#[test]
fn moves_that_repeat_are_counted() {
    let ticks = hunt(&Rounds::<false>::store(1)).check_invariants().unwrap_err();
    assert_tells(
        &ticks,
        "1-9. S1's `Tick` timer fires. S1 now has `round: 9`. This is the last of 9 such steps. 10. S1's `Tick`",
    );
    let heartbeats = hunt(&Rounds::<false>::store(2)).check_invariants().unwrap_err();
    assert_tells(
        &heartbeats,
        "S1 gets `Pong(8)` from S2, and now has `round: 9`. This is the last of 9 such steps.",
    );
    assert_tells(
        &heartbeats,
        "S2 gets `Ping(9)` from S1, and sends `Pong(9)` to S1. 30. S1 gets `Pong(9)`",
    );
}

#[test]
fn events_that_repeat_in_real_time_are_counted() {
    let mut cluster = Cluster::new(&Rounds::<true>::store(1), Seed(1)).unwrap();
    for _ in 0..4 {
        cluster.crash(NodeId(0)).unwrap();
        cluster.restart(NodeId(0)).unwrap();
    }
    for _ in 0..3 {
        cluster.client("Alice").get("x").unwrap_err();
    }
    let error = cluster.run_for(Duration::from_secs(2)).unwrap_err();
    for words in [
        "S1 reboots. This is the last of 4 such steps.",
        "C1 is refused. This is the last of 3 such steps.",
        "before it failed: round: 9",
    ] {
        assert_tells(&error, words);
    }
}
