//! Random runs: any store, with random options, requests and faults, up to the first anomaly at which the page would
//! stop.

use std::sync::Arc;

use kvs_process::message::{Call, OpenTraffic, Traffic};
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{BatchOperation, KVSOperation, Key, OperationKind, Value};
use kvs_process::options::OptionKind;
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Probability, Stream, StreamPurpose};
use kvs_process::store::{ClusterConfig, LinkOptions, Store};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Anomaly, LiveCheck};
use kvs_sim::{Fate, Input, Links, Pattern, Recording, Replay};

/// The most events and inputs of a run.
const STEPS_MAX: u64 = 20_000;
/// The page checks this many keys for a lost write after an input, and one after an event.
const KEYS_AFTER_INPUT: usize = 64;

/// A run with an anomaly.
#[derive(Clone)]
pub(crate) struct Found {
    pub(crate) recording: Recording,
    pub(crate) anomaly: Anomaly,
}

/// The random choices of a run.
struct Luck(Stream);

impl Luck {
    fn below(&mut self, bound: usize) -> usize {
        self.0.choose(u32::try_from(bound).expect("small")) as usize
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn pick<T: Clone>(&mut self, from: &[T]) -> T {
        from[self.below(from.len())].clone()
    }

    fn ms(&mut self, most: usize) -> Span {
        Span::from_ms(self.below(most) as u64 + 1)
    }
}

/// Draws the options of a store: mostly the usual ones, with a few changes. A store that orders its requests needs some
/// to have anomalies.
fn config(store: &Store, luck: &mut Luck) -> ClusterConfig {
    let mut config = store.config();
    config.clients = luck.pick(&[2, 2, 3, 4]);
    let changes = if config.acts_as_one_copy() {
        [1, 2, 2, 3, 4]
    } else {
        [0, 0, 1, 2, 3]
    };
    for _ in 0..luck.pick(&changes) {
        let only_safety = luck.one_in(2);
        let settings: Vec<(&str, String)> = (config.options())
            .filter(|(option, _)| !only_safety || option.is_safety())
            .flat_map(|(option, _)| match option.kind {
                OptionKind::Switch => vec![(option.name, "off".into()), (option.name, "on".into())],
                OptionKind::Choice(choices) => choices.iter().map(|(name, _)| (option.name, (*name).into())).collect(),
                _ if ["replicas", "shards", "spares"].contains(&option.name) => [1, 2, 3, 4]
                    .iter()
                    .map(|count: &u32| (option.name, count.to_string()))
                    .collect(),
                _ => Vec::new(),
            })
            .collect();
        if settings.is_empty() {
            continue;
        }
        let (name, value) = luck.pick(&settings);
        let mut changed = config.clone();
        if changed.set(name, &value).is_ok() && changed.validate().is_ok() {
            config = changed;
        }
    }
    config
}

/// A run in progress, observed as the page does it.
struct Run {
    recording: Recording,
    replay: Replay,
    check: LiveCheck,
    last_input: Time,
    found: Option<Anomaly>,
}

impl Run {
    fn new(recording: Recording) -> Self {
        let mut check = LiveCheck::new(&recording.config);
        let replay = Replay::new(&recording, &mut check);
        Self {
            recording,
            replay,
            check,
            last_input: Time::ZERO,
            found: None,
        }
    }

    fn note_step(&mut self, keys: usize) {
        let world = self.replay.sim().world();
        self.check.look_for_missing_values(world, self.recording.inputs());
        self.check
            .look_for_lost_writes(keys, &self.recording.config, world, self.last_input);
        self.found = self.check.take();
    }

    fn advance(&mut self, span: Span) {
        let until = self.replay.moment().time + span;
        while self.found.is_none()
            && self
                .replay
                .next_moment(&self.recording)
                .is_some_and(|next| next.time <= until)
        {
            if self.replay.progress() > STEPS_MAX {
                // Some runs multiply their messages without end.
                return;
            }
            self.replay.step(&self.recording, &mut self.check);
            self.note_step(1);
        }
        if self.found.is_none() {
            self.replay.advance_to(until, &self.recording, &mut self.check);
        }
    }

    fn act(&mut self, input: Input) {
        if self.replay.act(&mut self.recording, input, &mut self.check).is_ok() {
            self.last_input = self.replay.moment().time;
            self.note_step(KEYS_AFTER_INPUT);
        }
    }
}

/// Returns the anomaly at which the page would stop in a recording.
pub(crate) fn first_anomaly(recording: &Recording, until: Time) -> Option<Anomaly> {
    let mut run = Run::new(recording.clone());
    while run.found.is_none()
        && run
            .replay
            .next_moment(&run.recording)
            .is_some_and(|next| next.time <= until)
    {
        let input = run.replay.next_input(&run.recording).map(|(at, _)| at.time);
        run.last_input = input.unwrap_or(run.last_input);
        run.replay.step(&run.recording, &mut run.check);
        run.note_step(if input.is_some() { KEYS_AFTER_INPUT } else { 1 });
    }
    run.found
}

/// Simulates the run of a store and a seed up to its first anomaly. None if it has none.
pub(crate) fn run(store: &Store, seed: u64) -> Option<Found> {
    let mut luck = Luck(Stream::new(seed, StreamPurpose::Workload));

    let run = play(config(store, &mut luck), seed, luck);
    Some(Found {
        recording: run.recording,
        anomaly: run.found?,
    })
}

/// Returns random requests and faults for a store, and their end.
pub(crate) fn run_of(config: ClusterConfig, seed: u64) -> (Recording, Time) {
    let run = play(config, seed, Luck(Stream::new(seed, StreamPurpose::Workload)));
    (run.recording, run.replay.moment().time)
}

fn play(config: ClusterConfig, seed: u64, mut luck: Luck) -> Run {
    let has_traffic = luck.one_in(3);
    let keys = luck.pick(&[1, 1, 2, 2, 3, 5]);
    let mut run = Run::new(Recording::new(config, seed));
    if luck.one_in(2) {
        // Elections and first views take some time.
        run.advance(Span::from_secs(1));
    }
    if has_traffic {
        let every = Span::from_ms(luck.pick(&[50, 100, 250, 500]));
        run.act(Input::Traffic(Some(Traffic {
            every,
            keys,
            reads_percent: luck.pick(&[30, 50, 70]),
        })));
    }
    if luck.one_in(6) {
        let traffic = OpenTraffic {
            rate: luck.pick(&[1, 5, 20]),
            keys,
            reads_percent: 60,
            popular_percent: 0,
        };
        run.act(Input::OpenTraffic(Some(traffic)));
    }

    let may_fail = !luck.one_in(8);
    // Readers write the same few values again and again.
    let distinct = luck.pick(&[2, 3, u32::MAX]);
    let mut values = 0;
    for _ in 0..luck.pick(&[10, 20, 40, 80]) {
        let pause = luck.pick(&[5, 50, 300, 1_000]);
        let pause = luck.ms(pause);
        run.advance(pause);
        if run.found.is_some() || run.replay.progress() > STEPS_MAX {
            break;
        }
        let fails = may_fail && (has_traffic || luck.one_in(3));
        let input = if fails {
            fault(&run, &mut luck)
        } else if has_traffic {
            None
        } else {
            values += 1;
            request(&run, &mut luck, keys, values, distinct)
        };
        if let Some(input) = input {
            run.act(input);
        }
        if run.found.is_some() {
            break;
        }
    }
    if run.found.is_none() {
        run.advance(Span::from_secs(2));
    }
    run
}

fn request(run: &Run, luck: &mut Luck, keys: u32, number: u32, distinct: u32) -> Option<Input> {
    let config = &run.recording.config;
    let client = luck.pick(&config.client_ids().collect::<Vec<_>>());
    let name = |number: usize| Key::new(["x", "y", "z", "u", "v"][number]).expect("short");
    let key = name(luck.below(keys as usize));
    let has_transactions = config.clients_run_transactions();
    let value = Value::new(&(number % distinct).to_string()).expect("short");
    let of_workload = config.workload().request(luck.one_in(2), number);
    let op = match luck.below(20) {
        _ if of_workload.is_some() => of_workload?,
        kind @ (0..3 | 14..18) if has_transactions => KVSOperation::Transaction(match kind {
            0..3 => TransactionOp::Begin,
            14 if luck.one_in(3) => TransactionOp::Abort,
            _ => TransactionOp::Commit,
        }),
        0..9 => KVSOperation::Get(key),
        9 => KVSOperation::Delete(key),
        10 if config.sharding.is_some() && !has_transactions => {
            let mut all: Vec<Key> = (0..keys as usize).map(name).collect();
            all.sort();
            KVSOperation::MGet(all.into())
        }
        11 if config.supports(OperationKind::Command) => command(luck, key, value),
        _ => KVSOperation::Put(key, value),
    };
    let servers: Vec<NodeId> = config
        .server_ids()
        .filter(|server| config.takes_requests(*server))
        .collect();
    let to = luck.one_in(2).then(|| luck.pick(&servers));
    Some(Input::Call {
        client,
        call: Arc::new(Call { op, to }),
    })
}

/// Draws an operation that only replicated state machines support.
fn command(luck: &mut Luck, key: Key, value: Value) -> KVSOperation {
    match luck.below(5) {
        0 => KVSOperation::PutFor(key, value, luck.ms(2_000)),
        1 => KVSOperation::Exists(key),
        2 => KVSOperation::Clear,
        3 => KVSOperation::Size,
        _ => KVSOperation::Batch([BatchOperation::Get(key.clone()), BatchOperation::Put(key, value)].into()),
    }
}

fn fault(run: &Run, luck: &mut Luck) -> Option<Input> {
    let config = &run.recording.config;
    let servers: Vec<NodeId> = config.server_ids().collect();
    let everyone: Vec<NodeId> = run.replay.sim().world().node_ids().collect();
    let server = luck.pick(&servers);
    let other = luck.pick(&everyone);
    let in_flight = run.replay.sim().world().in_flight();
    Some(match luck.below(33) {
        0..4 => Input::Crash(server),
        4..8 => {
            let down = servers
                .into_iter()
                .filter(|server| !run.replay.sim().world().is_up(*server))
                .collect::<Vec<_>>();
            Input::Restart(*down.first()?)
        }
        8 => Input::Wipe(server),
        9..11 => Input::Cut(Links::pair(server, other)),
        11..14 => {
            let (some, others): (Vec<_>, Vec<_>) = everyone.into_iter().partition(|_| luck.one_in(3));
            (!some.is_empty() && !others.is_empty()).then(|| Input::Cut(Links::Between([some, others].into())))?
        }
        14..16 => Input::HealAll,
        16 => Input::Pause(server),
        17..19 => Input::Resume(
            servers
                .into_iter()
                .find(|server| run.replay.sim().world().is_paused(*server))?,
        ),
        19 => {
            // Only the clocks of clients matter for transactions.
            let node = if config.clients_run_transactions() {
                other
            } else {
                server
            };
            Input::Clock {
                node,
                offset_us: luck.pick(&[-5_000_000, -300_000, 300_000, 5_000_000]),
            }
        }
        20 => {
            let usual = config.links;
            let [loss, duplication] = [(); 2].map(|()| Probability::from_percent(luck.pick(&[0, 10, 30])));
            Input::LinksEverywhere(LinkOptions {
                loss,
                duplication,
                ..usual
            })
        }
        21..23 if !in_flight.is_empty() => {
            let (id, ..) = in_flight[luck.below(in_flight.len())];
            Input::Message {
                id,
                fate: luck.pick(&[Fate::Drop, Fate::Duplicate, Fate::Hold, Fate::Deliver]),
            }
        }
        23 if !in_flight.is_empty() => {
            let (_, _, envelope) = &in_flight[luck.below(in_flight.len())];
            let pattern = Pattern::from_envelope(envelope);
            if luck.one_in(2) {
                Input::Hold(pattern)
            } else {
                Input::DropNext(pattern)
            }
        }
        24..26 => run.replay.sim().membership_change(&[server], luck.one_in(2)).ok()?,
        26 => Input::ClockSpeed {
            node: server,
            percent: luck.pick(&[10, 90, 110, 1_000]),
        },
        27 => Input::Cut(Links::OneWay {
            from: [server].into(),
            to: [other].into(),
        }),
        28 => {
            let timers = run.replay.sim().world().timers(server);
            Input::Fire {
                node: server,
                timer: timers.get(luck.below(timers.len().max(1)))?.0.name().into(),
            }
        }
        29..31 => {
            let mut inputs = run.recording.inputs().iter().rev();
            let held = inputs.find_map(|(_, input)| {
                if let Input::Hold(held) = input {
                    Some(held)
                } else {
                    None
                }
            });
            Input::Release(held?.clone())
        }
        31 => Input::Slow {
            node: server,
            by: luck.ms(300),
        },
        _ => Input::FlipBit {
            node: server,
            byte: luck.0.choose(1_000),
        },
    })
}
