//! Recordings of random requests and faults.

use std::sync::Arc;

use kvs_process::message::{Call, PacketLoss, Traffic};
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::random::Probability;
use kvs_process::store::{ClusterConfig, LinkOptions};
use kvs_process::time::{Span, Time};
use kvs_sim::schedule::{message_kinds, timer_names};
use kvs_sim::{Input, Links, Pattern, Recording, Replay};
use proptest::prelude::*;

use super::FATES;
use crate::support::catalog;

/// One random input.
#[derive(Clone, Copy, Debug)]
pub(super) struct Move {
    kind: u8,
    /// These select its nodes, keys and amounts.
    numbers: (u32, u32),
    /// Selects how many steps and how much time pass before it.
    wait: u64,
}

pub(super) fn any_move() -> impl Strategy<Value = Move> {
    let numbers = (0..1_000_u32, 0..1_000_u32);
    (any::<u8>(), numbers, 0..1_000_u64).prop_map(|(kind, numbers, wait)| Move { kind, numbers, wait })
}

fn input_of(Move { kind, numbers, .. }: Move, replay: &Replay, config: &ClusterConfig) -> Option<Input> {
    let (a, b) = numbers;
    let servers = config.servers;
    let kinds = message_kinds(config);
    let server = NodeId(a % servers);
    let other = NodeId(b % servers);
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

    Some(match kind % 26 {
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
pub(super) fn play(kind: usize, seed: u64, moves: &[Move]) -> (Recording, Time) {
    let config = catalog().stores()[kind].config();
    let mut recording = Recording::new(config, seed);
    let mut replay = Replay::new(&recording, &mut ());
    for &each in moves {
        let wait = each.wait;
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
