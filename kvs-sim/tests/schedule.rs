//! The schedule language: a printed schedule parses to the same schedule, a recording can be restored from its text,
//! and any other input gives a single clear error.

mod arbitrary;
mod errors;
mod statements;

use std::sync::Arc;

use kvs_process::message::{Call, PacketLoss, Traffic};
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::{ClusterConfig, LinkOptions, Names};
use kvs_process::time::{Span, Time};
use kvs_sim::schedule::{Schedule, message_kinds, timer_names};
use kvs_sim::{Fate, Input, Links, Pattern, Recording, Replay, Trace, TraceHash, describe};
use proptest::prelude::*;
use proptest::sample::Index;

use self::arbitrary::schedule;
use crate::support::{catalog, parse_schedule};

const FATES: [Fate; 5] = [Fate::Drop, Fate::Duplicate, Fate::Hold, Fate::Release, Fate::Deliver];

fn trace_hash(recording: &Recording, until: Time) -> u64 {
    let mut hash = TraceHash::default();
    let mut replay = Replay::new(recording, &mut hash);
    replay.advance_to(until, recording, &mut hash);
    hash.digest()
}

#[test]
fn exchange_can_select_a_message_by_number() {
    let print = |lines: &str| {
        parse_schedule(&format!("zoo local\n{lines}"))
            .expect("a valid schedule")
            .to_string()
    };
    assert!(print("exchange Request from C1 to S1 #2").contains("#2"));
    assert!(!print("exchange Request from C1 to S1 # 2 is a comment").contains('#'));
}

/// One random input: its kind, two numbers that select nodes and keys, and the delay before it.
type Move = (u8, u32, u32, u64);

fn input_of((which, a, b, _): Move, replay: &Replay, config: &ClusterConfig) -> Option<Input> {
    let servers = config.servers;
    let kinds = message_kinds(config);
    let (server, other) = (NodeId(a % servers), NodeId(b % servers));
    let client = NodeId(servers + b % 2);
    let key = Key::new(&format!("k {}", a % 3)).expect("short");
    let call = |op, to| Input::Call {
        client,
        call: Arc::new(Call { op, to }),
    };
    let pattern = Pattern {
        kind: (a % 3 > 0).then(|| kinds[b as usize % kinds.len()].name.into()),
        from: (b % 3 > 0).then_some(NodeId(a % (servers + 2))),
        to: (a % 2 > 0).then_some(NodeId(b % (servers + 2))),
    };
    let options = LinkOptions {
        latency_min: Span::from_us(u64::from(a)),
        latency_max: Span::from_us(u64::from(a + b)),
        loss: Probability::from_ppm(a * 100),
        duplication: Probability::from_ppm(b * 100),
        fifo: a % 2 == 0,
    };
    Some(match which % 26 {
        0 => call(KVSOperation::Get(key), None),
        1 | 2 => call(
            KVSOperation::Put(key, Value::new(&format!("v\"{b}\n")).expect("short")),
            Some(server),
        ),
        3 => call(KVSOperation::Delete(key), None),
        4 => Input::Cut(Links::pair(server, other)),
        5 => Input::Cut(Links::OneWay {
            from: vec![server],
            to: vec![other, client],
        }),
        6 => Input::Heal(Links::pair(server, other)),
        7 => Input::HealAll,
        8 => Input::Crash(server),
        9 => Input::Restart(server),
        10 => Input::Wipe(server),
        11 => Input::Pause(server),
        12 => Input::Resume(server),
        13 => Input::Clock {
            node: server,
            offset_us: i64::from(b) * 1_000 - 500_000,
        },
        14 => Input::Traffic((b % 2 == 0).then_some(Traffic {
            every: Span::from_ms(50),
            keys: 3,
            reads_percent: 50,
        })),
        15 => {
            let node = NodeId(a % (servers + 2));
            let timers = timer_names(config);
            Input::Fire {
                node,
                timer: timers[b as usize % timers.len()].into(),
            }
        }
        16 => Input::Hold(pattern),
        17 => Input::Release(pattern),
        18 => Input::DropNext(pattern),
        19 => Input::LinksEverywhere(options),
        20 => Input::LinksBetween(Links::pair(server, other), options),
        21 => Input::PacketLoss(PacketLoss {
            requests: Probability::from_ppm(a * 100),
            replies: Probability::from_ppm(b * 100),
        }),
        22 => Input::ClockSpeed {
            node: server,
            percent: 1 + a,
        },
        23 => Input::Slow {
            node: server,
            by: Span::from_ms(u64::from(a % 100)),
        },
        _ => {
            let envelopes = replay.sim().world().in_flight();
            let envelope = (!envelopes.is_empty()).then(|| envelopes[a as usize % envelopes.len()].0)?;
            Input::Message {
                id: envelope,
                fate: FATES[b as usize % FATES.len()],
            }
        }
    })
}

/// Applies random inputs to a store. Returns the recording and its end.
fn play(kind: usize, seed: u64, moves: &[Move]) -> (Recording, Time) {
    let config = catalog().stores()[kind].config();
    let mut recording = Recording::new(config, seed);
    let mut replay = Replay::new(&recording, &mut ());
    for &each in moves {
        let wait = each.3;
        for _ in 0..wait % 7 {
            replay.step(&recording, &mut ());
        }
        if wait > 500 {
            let until = replay.moment().time + Span::from_us(wait * 100);
            replay.advance_to(until, &recording, &mut ());
        }
        if let Some(input) = input_of(each, &replay, &recording.config) {
            // Refused inputs are not recorded.
            let _refused = replay.act(&mut recording, input, &mut ());
        }
    }
    (recording, replay.moment().time)
}

proptest! {
    #[test]
    #[ignore = "slow: the second tier runs it"]
    fn schedules_round_trip(schedule in schedule()) {
        let text = schedule.to_string();
        prop_assert_eq!(parse_schedule(&text).map_err(|error| format!("{error}\n{text}")), Ok(schedule));
    }

    #[test]
    fn recordings_round_trip_through_schedules(
        kind in 0..2_usize,
        seed in any::<u64>(),
        moves in proptest::collection::vec((any::<u8>(), 0..1_000_u32, 0..1_000_u32, 0..1_000_u64), 0..60),
    ) {
        let (recording, end) = play(kind, seed, &moves);
        let text = Schedule::from_recording(&recording).to_string();
        let outcome = parse_schedule(&text).unwrap_or_else(|error| panic!("{error}\n{text}")).run(&mut ());
        prop_assert_eq!(outcome.failure, None, "{}", text);
        prop_assert_eq!(&outcome.recording, &recording, "{}", text);
        let until = end + Span::from_secs(1);
        prop_assert_eq!(trace_hash(&outcome.recording, until), trace_hash(&recording, until));
    }

    #[test]
    fn any_text_parses_or_gives_a_clear_error(text in any::<String>()) {
        check_parser(&text)?;
    }

    #[test]
    fn any_keywords_parse_or_give_a_clear_error(
        words in proptest::collection::vec((any::<Index>(), "[ \n]?"), 0..30),
    ) {
        const WORDS: [&str; 57] = [
            "title", "task", "goal", "linearizable", "button", "setting", "dial", "to", "set", "put", "get", "delete",
            "k", "=", "v", "->", "R1", "R2", "c1", ":", "expect", "ok", "none", "{", "}", ",", "cut", "|", "heal",
            "isolate", "drop", "next", "hold", "release", "Rumor", "*", "#", "#1", "run", "1s", "step", "3", "at",
            "after", "settle", "agree", "mark", "\"", "\"x\"", "\\u{", "links", "loss", "5%", "traffic", "every", "zoo",
            "99999999999999999999",
        ];
        let text: String = words.iter().map(|(word, gap)| format!("{}{gap}", word.get(&WORDS))).collect();
        check_parser(&text)?;
    }

    #[test]
    fn scene_with_a_typo_parses_or_gives_a_clear_error(
        scene in any::<Index>(),
        place in any::<Index>(),
        new in any::<char>(),
    ) {
        let texts: Vec<String> = crate::known::schedules().into_values().collect();
        let mut characters: Vec<char> = scene.get(&texts).chars().collect();
        let place = place.index(characters.len());
        *characters.get_mut(place).expect("within") = new;
        let text: String = characters.into_iter().collect();
        check_parser(&text)?;
        if let Ok(schedule) = parse_schedule(&text) {
            let _outcome = schedule.run(&mut ());
        }
    }
}

/// Parses any text. A valid schedule must survive printing and parsing. An invalid one must give an error with a
/// position and one sentence.
fn check_parser(text: &str) -> Result<(), TestCaseError> {
    match parse_schedule(text) {
        Ok(schedule) => {
            let again = parse_schedule(&schedule.to_string());
            let again = again.map_err(|error| TestCaseError::fail(format!("{error}\n{schedule}")))?;
            let statements = |schedule: &Schedule| {
                schedule
                    .lines
                    .iter()
                    .map(|line| line.statement.clone())
                    .collect::<Vec<_>>()
            };
            prop_assert_eq!(statements(&again), statements(&schedule));
            prop_assert_eq!((&again.config, again.seed), (&schedule.config, schedule.seed));
            prop_assert_eq!(&again.header, &schedule.header);
        }
        Err(error) => {
            let line = text.lines().nth(error.line as usize - 1);
            let line = line.ok_or_else(|| TestCaseError::fail(format!("{error}: there is no such line")))?;
            prop_assert!(
                (1..=line.chars().count() + 1).contains(&(error.column as usize)),
                "{error}"
            );
            prop_assert!(error.to_string().chars().count() < 500, "{error}");
        }
    }
    Ok(())
}

#[test]
fn the_log_tells_texts_from_what_they_could_mean() {
    let text = "zoo replicated\nput k=\"none\" -> R1 expect ok\nget k -> R1\nget q -> R1 expect none\nput k=\"{a, b}\" \
                -> R1 expect ok\n\
                get k -> R1\ncut R1 | R2 R3\nC1: put j=a -> R1 expect ok\nC2: put j=b -> R2 expect ok\nheal\nrun 30s\n\
                get j -> R1\nrun 1s\n";
    let schedule = parse_schedule(text).expect("a schedule");
    let mut trace = Trace::default();
    let outcome = schedule.run(&mut trace);
    assert_eq!(outcome.failure, None);
    let names = Names::new(&schedule.config);
    let words = trace.entries().iter().filter_map(|entry| describe(entry, &names));
    let reads: Vec<String> = words
        .filter(|words| words.contains(" reads ") || words.contains(" finds "))
        .collect();
    assert_eq!(
        reads,
        [
            "C1 reads `\"none\"`",
            "C1 finds no value",
            "C1 reads `\"{a, b}\"`",
            "C1 reads `{a, b}`"
        ]
    );
}
