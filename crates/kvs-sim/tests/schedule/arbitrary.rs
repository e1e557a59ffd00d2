//! Random schedules, in which every kind of statement can occur.

use std::sync::{Arc, LazyLock};

use kvs_process::disk::FileDamage;
use kvs_process::message::{Call, OpenTraffic, Traffic, Watch};
use kvs_process::model::{BatchOperation, Generation, KVSOperation, Key, Value, Version, Versioned};
use kvs_process::options::{OptionKind, OptionSpec};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::{Span, Time};
use kvs_sim::schedule::{
    ExpectedOutcome, Line, MessageChoice, QuizAnswer, SceneHeader, Schedule, Statement, message_kinds, timer_names,
};
use kvs_sim::{CLOCK_SPEEDS, Input, Links, Pattern, SLOWDOWN_MAX};
use proptest::prelude::*;
use proptest::sample::Index;

use super::FATES;
use crate::support::catalog;

/// Any text of a key or value, mostly words and characters that have a meaning in schedules.
fn text() -> impl Strategy<Value = String> {
    const WORDS: [&str; 24] = [
        "refused",
        "batch",
        "ttl",
        "yes",
        "",
        "none",
        "ok",
        "unknown",
        "pending",
        "expect",
        "up",
        "down",
        "agree",
        "mark",
        "R1",
        "#1",
        "a#1",
        "->",
        "a->b",
        "-",
        "50%",
        "🦓",
        "\u{202e}מפתח",
        "\u{feff}",
    ];
    prop_oneof![
        2 => "[a-z]{1,4}".boxed(),
        2 => proptest::sample::select(&WORDS[..]).prop_map(String::from).boxed(),
        1 => proptest::collection::vec(any::<char>(), 0..10).prop_map(|characters| characters.into_iter().collect()),
    ]
}

fn key() -> impl Strategy<Value = Key> {
    text().prop_map(|text| Key::new(&text).expect("short"))
}

fn value() -> impl Strategy<Value = Value> {
    text().prop_map(|text| Value::new(&text).expect("short"))
}

/// The values that a read may return, sorted.
fn values() -> impl Strategy<Value = Vec<Value>> {
    proptest::collection::vec(value(), 0..4).prop_map(|mut values| {
        values.sort_unstable();
        values
    })
}

fn expected() -> impl Strategy<Value = ExpectedOutcome> {
    prop_oneof![
        Just(ExpectedOutcome::Ok),
        Just(ExpectedOutcome::Unknown),
        Just(ExpectedOutcome::Pending),
        Just(ExpectedOutcome::Refused),
        Just(ExpectedOutcome::UnknownClosed),
        version().prop_map(ExpectedOutcome::OkAt),
        version().prop_map(ExpectedOutcome::RefusedAt),
        (value(), version()).prop_map(|(value, version)| ExpectedOutcome::ValueAt(Versioned { value, version })),
        values().prop_map(ExpectedOutcome::Values),
        proptest::collection::vec(values(), 0..4).prop_map(ExpectedOutcome::Batch),
    ]
}

fn version() -> impl Strategy<Value = Version> {
    (any::<u64>(), any::<u32>(), 0..3_u32).prop_map(|(number, incarnation, deletions)| {
        let generation = Generation {
            incarnation: incarnation % 3,
            deletions,
        };
        Version { generation, number }
    })
}

fn links(nodes: u32) -> impl Strategy<Value = Links> {
    let group = proptest::collection::vec((0..nodes).prop_map(NodeId), 1..4).boxed();
    prop_oneof![
        (group.clone(), group.clone()).prop_map(|(from, to)| Links::OneWay { from, to }),
        proptest::collection::vec(group, 2..4).prop_map(Links::Between),
    ]
}

fn pattern(nodes: u32, kinds: Vec<&'static str>) -> impl Strategy<Value = Pattern> {
    let end = proptest::option::of((0..nodes).prop_map(NodeId)).boxed();
    let kind = proptest::option::of(proptest::sample::select(kinds).prop_map(Into::into));
    (kind, end.clone(), end).prop_map(|(kind, from, to)| Pattern { kind, from, to })
}

fn operation() -> impl Strategy<Value = KVSOperation> {
    prop_oneof![
        (key(), value()).prop_map(|(key, value)| KVSOperation::Put(key, value)),
        (key(), value(), version()).prop_map(|(k, v, version)| KVSOperation::PutIf(k, v, version)),
        key().prop_map(KVSOperation::Get),
        key().prop_map(KVSOperation::Delete),
        (key(), value(), any::<u64>()).prop_map(|(k, v, us)| KVSOperation::PutFor(k, v, Span::from_us(us))),
        key().prop_map(KVSOperation::Exists),
        Just(KVSOperation::ListKeys),
        Just(KVSOperation::Size),
        Just(KVSOperation::Clear),
        proptest::collection::vec(command(), 0..5).prop_map(|commands| KVSOperation::Batch(commands.into())),
    ]
}

/// A command in a batch.
fn command() -> impl Strategy<Value = BatchOperation> {
    let ttl = proptest::option::of(any::<u64>().prop_map(Span::from_us));
    prop_oneof![
        (key(), value(), ttl).prop_map(|(key, value, ttl)| BatchOperation::put(key, value, ttl)),
        key().prop_map(BatchOperation::Get),
        key().prop_map(BatchOperation::Delete),
        key().prop_map(BatchOperation::Exists),
        Just(BatchOperation::ListKeys),
        Just(BatchOperation::Size),
        Just(BatchOperation::Clear),
    ]
}

fn server(config: &ClusterConfig) -> impl Strategy<Value = NodeId> + use<> {
    (0..config.servers).prop_map(NodeId)
}

fn client(config: &ClusterConfig) -> impl Strategy<Value = NodeId> + use<> {
    (config.servers..config.servers + config.clients).prop_map(NodeId)
}

fn node(config: &ClusterConfig) -> impl Strategy<Value = NodeId> + use<> {
    (0..config.servers + config.clients).prop_map(NodeId)
}

fn network_statement(config: &ClusterConfig) -> impl Strategy<Value = Statement> + use<> {
    let kinds: Vec<_> = message_kinds(config).iter().map(|kind| kind.name).collect();
    let nodes = config.servers + config.clients;
    let changes: [(&str, &str); 5] = [
        ("loss", "2.5%"),
        ("duplication", "100%"),
        ("latency-min", "5ms"),
        ("latency-max", "1.25s"),
        ("fifo", "on"),
    ];
    let changes = proptest::sample::subsequence(changes.to_vec(), 1..4).prop_map(|changes| {
        changes
            .into_iter()
            .map(|(name, value)| (name.into(), value.into()))
            .collect()
    });
    prop_oneof![
        links(nodes).prop_map(Input::Cut).prop_map(Statement::Act),
        links(nodes).prop_map(Input::Heal).prop_map(Statement::Act),
        Just(Statement::Act(Input::HealAll)),
        (proptest::option::of(links(nodes)), changes).prop_map(|(links, changes)| Statement::Links { links, changes }),
        (
            proptest::sample::select(&FATES[..]),
            pattern(nodes, kinds.clone()),
            proptest::option::of("[a-z][a-z =\"]{0,7}"),
            proptest::option::of(1..u32::MAX)
        )
            .prop_map(|(fate, pattern, contents, number)| Statement::Message {
                fate,
                pattern,
                choice: MessageChoice { contents, number }
            }),
        pattern(nodes, kinds.clone())
            .prop_map(Input::DropNext)
            .prop_map(Statement::Act),
        (
            0..=1_000_000_u32,
            proptest::option::of(0..=1_000_000_u32),
            any::<bool>()
        )
            .prop_map(|(one, other, is_first)| {
                let one = Some(Probability::from_ppm(one));
                let other = other.map(Probability::from_ppm);
                let (requests, replies) = if is_first { (one, other) } else { (other, one) };
                Statement::PacketLoss { requests, replies }
            }),
    ]
}

fn node_statement(config: &ClusterConfig) -> impl Strategy<Value = Statement> + use<> {
    prop_oneof![
        server(config).prop_map(Input::Crash).prop_map(Statement::Act),
        server(config).prop_map(Input::Restart).prop_map(Statement::Act),
        server(config).prop_map(Statement::Timeout),
        server(config).prop_map(Input::Wipe).prop_map(Statement::Act),
        (server(config), any::<u32>()).prop_map(|(node, byte)| Statement::Act(Input::FlipBit { node, byte })),
        (
            server(config),
            prop::sample::select(FileDamage::ALL.to_vec()),
            any::<u32>()
        )
            .prop_map(|(node, how, byte)| Statement::Act(Input::DamageFile { node, how, byte })),
        (client(config), proptest::option::of(server(config)))
            .prop_map(|(client, server)| Statement::Act(Input::Connect { client, server })),
        server(config).prop_map(Input::Pause).prop_map(Statement::Act),
        server(config).prop_map(Input::Resume).prop_map(Statement::Act),
        (server(config), any::<i64>()).prop_map(|(node, offset_us)| Statement::Act(Input::Clock { node, offset_us })),
        (server(config), CLOCK_SPEEDS).prop_map(|(node, percent)| Statement::Act(Input::ClockSpeed { node, percent })),
        (server(config), 0..=SLOWDOWN_MAX.as_us()).prop_map(|(node, us)| Statement::Act(Input::Slow {
            node,
            by: Span::from_us(us)
        })),
        (
            proptest::sample::select(timer_names(config)).prop_map(Into::into),
            node(config)
        )
            .prop_map(|(timer, node)| Statement::Act(Input::Fire { timer, node })),
        (client(config), server(config), key(), any::<bool>()).prop_map(|(client, server, prefix, is_on)| {
            Statement::Act(Input::Watch {
                client,
                watch: Arc::new(Watch { server, prefix, is_on }),
            })
        }),
    ]
}

fn time_statement() -> impl Strategy<Value = Statement> {
    prop_oneof![
        any::<u64>().prop_map(|us| Statement::Run(Span::from_us(us))),
        any::<u32>().prop_map(Statement::Step),
        (any::<u64>(), proptest::option::of(any::<u32>())).prop_map(|(us, events)| Statement::At {
            time: Time::from_us(us),
            events
        }),
        Just(Statement::Settle),
    ]
}

fn expectation(config: &ClusterConfig) -> impl Strategy<Value = Statement> + use<> {
    prop_oneof![
        (server(config), key(), values()).prop_map(|(node, key, values)| Statement::ExpectStored { node, key, values }),
        any::<bool>().prop_map(Statement::ExpectAgree),
        (server(config), any::<bool>()).prop_map(|(node, up)| Statement::ExpectUp { node, up }),
        (client(config), expected()).prop_map(|(client, expected)| Statement::ExpectLast { client, expected }),
        (proptest::sample::select(&Guarantee::ALL[..]), any::<bool>())
            .prop_map(|(guarantee, holds)| Statement::ExpectVerdict { guarantee, holds }),
        (text(), node(config)).prop_map(|(mark, node)| Statement::ExpectMark { mark, node }),
    ]
}

/// Any statement about a cluster of this size.
fn statement(config: &ClusterConfig) -> impl Strategy<Value = Statement> + use<> {
    let call = (
        client(config),
        operation(),
        proptest::option::of(server(config)),
        proptest::option::of(expected()),
    );
    let traffic = (1..u64::MAX, 1..=1_000_u32, 0..=100_u32).prop_map(|(every, keys, reads_percent)| Traffic {
        every: Span::from_us(every),
        keys,
        reads_percent,
    });
    let open_traffic = (1..=OpenTraffic::RATE_MAX, 1..=1_000_u32, 0..=100_u32, 0..=100_u32).prop_map(
        |(rate, keys, reads_percent, popular_percent)| OpenTraffic {
            rate,
            keys,
            reads_percent,
            popular_percent,
        },
    );
    prop_oneof![
        call.prop_map(|(client, op, to, expect)| Statement::Call {
            client,
            call: Arc::new(Call { op, to }),
            expect
        }),
        proptest::option::of(traffic)
            .prop_map(Input::Traffic)
            .prop_map(Statement::Act),
        proptest::option::of(open_traffic)
            .prop_map(Input::OpenTraffic)
            .prop_map(Statement::Act),
        network_statement(config),
        node_statement(config),
        time_statement(),
        expectation(config),
        text().prop_map(Statement::Say),
        (text(), answers()).prop_map(|(question, answers)| Statement::Ask { question, answers }),
    ]
}

/// The answers to a question, exactly one of which is right.
fn answers() -> impl Strategy<Value = Vec<QuizAnswer>> {
    let answers = proptest::collection::vec((text(), text()), 2..5);
    (answers, any::<Index>()).prop_map(|(answers, right)| {
        let right = right.index(answers.len());
        let answer = |(place, (text, why))| QuizAnswer {
            text,
            why,
            is_right: place == right,
        };
        answers.into_iter().enumerate().map(answer).collect()
    })
}

/// Numbers statements by their lines in a text; questions with answers take several. Also returns the next line number.
fn lines(first: usize, statements: Vec<Statement>) -> (Vec<Line>, usize) {
    let mut next = first;
    let line = |statement: Statement| {
        let number = u32::try_from(next).expect("few");
        next += 1 + if let Statement::Ask { answers, .. } = &statement {
            answers.len()
        } else {
            0
        };
        Line { number, statement }
    };
    (statements.into_iter().map(line).collect(), next)
}

/// Any store, with some changed options.
fn config() -> impl Strategy<Value = ClusterConfig> {
    static OPTIONS: LazyLock<Vec<&OptionSpec>> = LazyLock::new(|| catalog().options());
    let changes = proptest::collection::vec((any::<Index>(), any::<Index>()), 0..6);
    (0..catalog().stores().len(), changes).prop_map(|(kind, changes)| {
        let mut config = catalog().stores()[kind].config();
        for (option, choice) in changes {
            let option = *option.get(&OPTIONS);
            let value = match option.kind {
                OptionKind::Count { max, .. } => max.min(5).to_string(),
                OptionKind::Span { max, .. } => max.to_string(),
                OptionKind::Percent => "2.5%".into(),
                OptionKind::Switch => (*choice.get(&["on", "off"])).into(),
                OptionKind::Choice(names) => choice.get(names).0.into(),
            };
            let before = config.clone();
            if config
                .set(option.name, &value)
                .and_then(|()| config.validate())
                .is_err()
            {
                config = before;
            }
        }
        config
    })
}

/// Any schedule: a store with some changed options, statements about it, and maybe a second half with a fix.
pub(super) fn schedule() -> impl Strategy<Value = Schedule> {
    (config(), any::<u64>()).prop_flat_map(|(config, seed)| {
        let statements = || proptest::collection::vec(statement(&config), 0..20);
        let fix = proptest::option::of((statements(), any::<Index>()));
        (statements(), fix, header()).prop_map(move |(statements, fix, header)| {
            // The header has `zoo`, `seed` and these texts.
            let first = 3 + [&header.title, &header.rule].into_iter().flatten().count();
            let (lines, next) = lines(first, statements);
            let fixes = changeable_switches(&config);
            let can_be_fixed = !lines.is_empty() && !fixes.is_empty();
            let fix = if can_be_fixed { fix } else { None };
            let fixed = fix.map(|(statements, option)| {
                let (name, value) = option.get(&fixes);
                let mut config = config.clone();
                config.set(name, value).expect("it was tried");
                let (lines, _) = self::lines(next + 1, statements);
                Schedule {
                    header: SceneHeader::default(),
                    config,
                    seed,
                    lines,
                    second_part: None,
                }
                .into()
            });
            Schedule {
                header,
                config: config.clone(),
                seed,
                lines,
                second_part: fixed,
            }
        })
    })
}

/// The texts at the head of a scene.
fn header() -> impl Strategy<Value = SceneHeader> {
    let words = proptest::option::of(text()).boxed();
    (words.clone(), words).prop_map(|(title, rule)| SceneHeader {
        title,
        rule,
        ..SceneHeader::default()
    })
}

/// Returns the switches that can be changed in this store, with their other values.
fn changeable_switches(config: &ClusterConfig) -> Vec<(String, String)> {
    let other = |name: &str| {
        ["on", "off"].into_iter().find_map(|value| {
            let mut other = config.clone();
            let is_other = other.set(name, value).and_then(|()| other.validate()).is_ok() && other != *config;
            // The statements after the fix were drawn for the store before it.
            let has_same_messages = message_kinds(&other).len() == message_kinds(config).len();
            (is_other && has_same_messages).then(|| (name.to_owned(), value.to_owned()))
        })
    };
    catalog()
        .options()
        .into_iter()
        .filter_map(|option| other(option.name))
        .collect()
}
