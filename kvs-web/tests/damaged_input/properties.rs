//! Properties of any input from outside: it causes no panic, and if it parses, it survives a round trip.

use kvs_check::Budget;
use kvs_check::foreign::{CheckOptions, Reader};
use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_lesson::share;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::schedule::{Line, Schedule, Statement};
use kvs_sim::{Input, Sim};

/// How much time may pass in a run that is tried.
const TRIED: Span = Span::from_secs(20);
/// How many nodes may be in one.
const NODES_MAX: u32 = 20;
/// How often clients may invent requests.
const PERIOD_MIN: Span = Span::from_ms(10);

/// A schedule is understood the same after it was printed, and runs.
pub(super) fn schedule(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let Ok(schedule) = Schedule::parse(text, crate::library().catalog()) else {
        return;
    };
    let printed = schedule.to_string();
    let again =
        Schedule::parse(&printed, crate::library().catalog()).unwrap_or_else(|error| panic!("{error}\n{printed}"));
    let statements = |schedule: &Schedule| {
        schedule
            .lines
            .iter()
            .map(|line| line.statement.clone())
            .collect::<Vec<_>>()
    };
    assert_eq!(statements(&again), statements(&schedule), "{printed}");
    assert_eq!(again.config, schedule.config, "{printed}");
    assert_eq!(again.seed, schedule.seed, "{printed}");
    if is_small(&schedule.config) && schedule.lines.iter().all(is_short) && schedule.lines.len() < 100 {
        let _outcome = schedule.run(&mut ());
    }
}

fn is_small(config: &ClusterConfig) -> bool {
    config.servers.saturating_add(config.clients) <= NODES_MAX
}

fn is_short(line: &Line) -> bool {
    match &line.statement {
        Statement::Run(span) => *span <= TRIED,
        Statement::At { time, .. } => *time <= Time::ZERO + TRIED,
        Statement::Step(events) => *events <= 1_000,
        Statement::Act(input) => is_slow(input),
        _ => true,
    }
}

fn is_slow(input: &Input) -> bool {
    match input {
        Input::Traffic(Some(traffic)) => traffic.every >= PERIOD_MIN,
        Input::OpenTraffic(Some(traffic)) => Span::from_secs(1) >= PERIOD_MIN.saturating_mul(u64::from(traffic.rate)),
        _ => true,
    }
}

/// A history reads the same in one piece and in many, and is judged. Its first byte says how long the pieces are.
pub(super) fn foreign(data: &[u8]) {
    let Some((piece, text)) = data.split_first() else {
        return;
    };
    let mut whole = Reader::default();
    let whole = whole.read(text).and_then(|()| whole.finish());
    let mut pieces = Reader::default();
    let pieces = text
        .chunks(usize::from(*piece).max(1))
        .try_for_each(|piece| pieces.read(piece))
        .and_then(|()| pieces.finish());
    match (whole, pieces) {
        (Ok(whole), Ok(pieces)) => {
            assert_eq!(whole.operations(), pieces.operations());
            let budget = Budget {
                steps: 20_000,
                configurations: 20_000,
            };
            let _verdict = whole.report(&CheckOptions::default(), budget, &mut |_| {});
        }
        (Err(whole), Err(pieces)) => assert_eq!(whole, pieces),
        (whole, pieces) => panic!("in one piece: {:?}, in many: {:?}", whole.err(), pieces.err()),
    }
}

/// A link that is understood leads to the same run when it is made again, and the run can be looked at.
pub(super) fn link(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let Ok((recording, at)) = share::decode(text, crate::library().catalog()) else {
        return;
    };
    let made = share::encode(&recording, at);
    let (again, at_again) =
        share::decode(&made, crate::library().catalog()).unwrap_or_else(|error| panic!("{error}\n{made}"));
    assert_eq!(again, recording, "{made}");
    assert_eq!(at_again, at, "{made}");
    if is_small(&recording.config)
        && recording.inputs().len() < 200
        && recording.inputs().iter().all(|(_, input)| is_slow(input))
    {
        let mut player = Player::new(recording);
        let _refused = player.apply(Command::Seek(at.min(Time::ZERO + TRIED)));
    }
}

/// Options, `name=value` a line after the name of a store, give a cluster that can be built, or a sentence.
pub(super) fn options(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let mut lines = text.lines();
    let Some(store) = lines.next().and_then(|name| crate::library().catalog().find(name)) else {
        return;
    };
    let mut config = store.config();
    for (name, value) in lines.filter_map(|line| line.split_once('=')) {
        if let Err(error) = config.set(name, value) {
            assert!(!error.to_string().is_empty());
        }
    }
    for (option, value) in config.changes() {
        assert_eq!(option.kind.parse(&value.to_string()), Some(value), "{}", option.name);
    }
    if config.validate().is_ok() && is_small(&config) {
        let mut sim = Sim::new(&config, 1, &mut ());
        for _ in 0..200 {
            sim.step(&mut ());
        }
    }
}
