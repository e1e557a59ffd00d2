//! Properties of any input from outside: it causes no panic, and if it parses, it survives a round trip.

use kvs_check::Budget;
use kvs_check::foreign::{CheckOptions, Error, ForeignHistory, Reader};
use kvs_lesson::share;
use kvs_player::{Command, Player};
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::schedule::{Line, Schedule, Statement};
use kvs_sim::{Input, Sim};

// Input that parses is also run, to look for panics, but only within these limits, which keep the tests fast.
const DURATION_MAX: Span = Span::from_secs(20);
const NODES_MAX: u32 = 20;
const LINES_LIMIT: usize = 100;
const INPUTS_LIMIT: usize = 200;
/// The shortest time between random requests.
const PERIOD_MIN: Span = Span::from_ms(10);
const CHECKER_BUDGET: Budget = Budget {
    steps: 20_000,
    configurations: 20_000,
};

pub(super) fn schedule_survives_printing(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let Ok(schedule) = Schedule::parse(text, crate::library().catalog()) else {
        return;
    };

    let printed = schedule.to_string();
    let reparsed = Schedule::parse(&printed, crate::library().catalog()).expect(&printed);

    assert_eq!(statements(&reparsed), statements(&schedule), "{printed}");
    assert_eq!(reparsed.config, schedule.config, "{printed}");
    assert_eq!(reparsed.seed, schedule.seed, "{printed}");

    if is_small(&schedule.config) && schedule.lines.iter().all(is_short) && schedule.lines.len() < LINES_LIMIT {
        let _outcome = schedule.run(&mut ());
    }
}

fn statements(schedule: &Schedule) -> Vec<&Statement> {
    schedule.lines.iter().map(|line| &line.statement).collect()
}

fn is_small(config: &ClusterConfig) -> bool {
    config.servers.saturating_add(config.clients) <= NODES_MAX
}

fn is_short(line: &Line) -> bool {
    match &line.statement {
        Statement::Run(span) => *span <= DURATION_MAX,
        Statement::At { time, .. } => *time <= Time::ZERO + DURATION_MAX,
        Statement::Step(events) => *events <= 1_000,
        Statement::Act(input) => has_light_traffic(input),
        _ => true,
    }
}

fn has_light_traffic(input: &Input) -> bool {
    match input {
        Input::Traffic(Some(traffic)) => traffic.every >= PERIOD_MIN,
        Input::OpenTraffic(Some(traffic)) => Span::from_secs(1) >= PERIOD_MIN.saturating_mul(u64::from(traffic.rate)),
        _ => true,
    }
}

fn read_history<'a>(chunks: impl IntoIterator<Item = &'a [u8]>) -> Result<ForeignHistory, Error> {
    let mut reader = Reader::default();
    for chunk in chunks {
        reader.read(chunk)?;
    }
    reader.finish()
}

/// The first byte of `data` is the size of the chunks, and the rest is the history.
pub(super) fn history_parses_the_same_in_chunks(data: &[u8]) {
    let Some((chunk_size, text)) = data.split_first() else {
        return;
    };

    let whole = read_history([text]);
    let chunked = read_history(text.chunks(usize::from(*chunk_size).max(1)));

    assert_eq!(whole.as_ref().err(), chunked.as_ref().err());
    if let Ok(history) = whole {
        assert_eq!(history.operations(), chunked.unwrap().operations());
        let _verdict = history.report(&CheckOptions::default(), CHECKER_BUDGET, &mut |_| {});
    }
}

pub(super) fn link_survives_encoding(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let Ok((recording, at)) = share::decode(text, crate::library().catalog()) else {
        return;
    };

    let link = share::encode(&recording, at);
    let (decoded, decoded_at) = share::decode(&link, crate::library().catalog()).expect(&link);

    assert_eq!(decoded, recording, "{link}");
    assert_eq!(decoded_at, at, "{link}");

    let inputs = recording.inputs();
    let is_quick = inputs.len() < INPUTS_LIMIT && inputs.iter().all(|(_, input)| has_light_traffic(input));
    if is_quick && is_small(&recording.config) {
        let mut player = Player::new(recording);
        let _refused = player.apply(Command::Seek(at.min(Time::ZERO + DURATION_MAX)));
    }
}

/// The first line of `data` names a store, and each further line is an option as `name=value`.
pub(super) fn options_survive_printing(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let mut lines = text.lines();
    let Some(store) = lines.next().and_then(|name| crate::library().catalog().find(name)) else {
        return;
    };

    let mut config = store.config();
    for (name, value) in lines.filter_map(|line| line.split_once('=')) {
        if let Err(error) = config.set(name, value) {
            assert_ne!(error.to_string(), "", "{name}={value}");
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
