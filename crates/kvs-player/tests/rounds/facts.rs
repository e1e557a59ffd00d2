//! Compares the facts, the tallies and the captions of random episodes with a plain replay of the run.
//!
//! The runs have crashes, walls, one-way cuts and concurrent requests. The replay looks only at the world and its
//! trace.

use std::collections::{BTreeMap, BTreeSet};

use kvs_explain::rounds::{Episode, Fact, Flight, Round, Tally, pill_of};
use kvs_explain::{Absence, Shortfall};
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::status::{Need, Wait};
use kvs_process::store::{Names, Node};
use kvs_process::time::Time;
use kvs_sim::world::World;
use kvs_sim::{Input, Links, Replay, Trace, TraceEvent};

use super::{act, play_frame, settled};
use crate::apply;

const STORES: [&str; 10] = [
    "local",
    "replicated",
    "sharded routing=proxy",
    "sharded-replicated",
    "linearizable",
    "raft",
    "raft replicas=5 pre-vote=off",
    "smr clients=2",
    "primary-backup",
    "abd replicas=5",
];
const SEEDS: u64 = 4;
const ACTIONS: u32 = 8;
/// The most frames between two actions. That is less than most episodes take, so requests overlap.
const FRAMES_MAX: u32 = 300;

/// The run right after one of its steps.
struct Snapshot {
    world: World,
    events: Vec<TraceEvent>,
}

impl Snapshot {
    /// Returns the sender of the message that a server has handled in this step.
    fn sender_to(&self, server: NodeId) -> Option<NodeId> {
        self.events.iter().find_map(|event| match event {
            TraceEvent::Delivered { from, to, .. } if *to == server => Some(*from),
            _ => None,
        })
    }
}

/// The run after each step that an episode says something about.
struct Evidence {
    snapshots: BTreeMap<u64, Snapshot>,
    /// For each sender and receiver, the first step in which a message arrives.
    first_deliveries: BTreeMap<(NodeId, NodeId), u64>,
    /// Each crash, with its time.
    crashes: Vec<(Time, NodeId)>,
    names: Names,
}

impl Evidence {
    fn collect(player: &Player, episode: &Episode) -> Self {
        let mut wanted: BTreeSet<u64> = episode.tallies.iter().map(|(when, ..)| when.progress).collect();
        for round in &episode.rounds {
            wanted.extend(round.facts.iter().map(|(when, _)| when.progress));
            wanted.extend(round.flights.iter().map(|flight| flight.end.progress));
        }

        let mut evidence = Self {
            snapshots: BTreeMap::new(),
            first_deliveries: BTreeMap::new(),
            crashes: Vec::new(),
            names: player.names().clone(),
        };
        let mut replay = Replay::new(player.recording(), &mut ());
        while wanted.last().is_some_and(|last| replay.progress() < *last) {
            let mut trace = Trace::default();
            assert!(replay.step(player.recording(), &mut trace), "the run ends too early");
            let events: Vec<TraceEvent> = trace.entries().iter().map(|entry| entry.event.clone()).collect();
            for entry in trace.entries() {
                match entry.event {
                    TraceEvent::Delivered { from, to, .. } => {
                        evidence.first_deliveries.entry((from, to)).or_insert(replay.progress());
                    }
                    TraceEvent::Crashed { node } => evidence.crashes.push((entry.time, node)),
                    _ => {}
                }
            }
            if wanted.contains(&replay.progress()) {
                let world = replay.sim().world().clone();
                evidence.snapshots.insert(replay.progress(), Snapshot { world, events });
            }
        }
        evidence
    }

    fn is_true(&self, fact: &Fact, step: u64) -> bool {
        let snapshot = &self.snapshots[&step];
        let Snapshot { world, events } = snapshot;
        match fact {
            Fact::Lost { from, to, why } => {
                let is_this_loss = |event: &TraceEvent| match event {
                    TraceEvent::Lost {
                        from: sender,
                        to: receiver,
                        ..
                    } => sender == from && receiver == to,
                    _ => false,
                };
                events.iter().any(is_this_loss) && *why == absence(world, *from, *to)
            }
            Fact::Lacks(Shortfall {
                server, wait, absent, ..
            }) => {
                let missing = wait.among.iter().filter(|other| !wait.answered.contains(other));
                let expected = missing.filter_map(|other| Some((*other, absence(world, *server, *other)?)));
                waits(world, *server).contains(wait) && expected.eq(absent.iter().copied())
            }
            Fact::Waits(server, wait) => waits(world, *server).contains(wait),
            Fact::Completes(server, wait) => {
                let is_new_answer = snapshot
                    .sender_to(*server)
                    .is_some_and(|sender| !wait.answered.contains(&sender));
                let is_over = waits(world, *server).iter().all(|open| open.goal != wait.goal);
                is_new_answer && is_over && wait.need == Need::Answers(wait.answered.len() + 1)
            }
            Fact::Decides(server, decision) => events.iter().any(
                |event| matches!(event, TraceEvent::Marked { node, mark, .. } if node == server && mark == decision),
            ),
            Fact::Leads(server, role) => {
                let status = world.node(*server).status();
                status.leads && status.role == Some(*role)
            }
            Fact::IsReplaced(server, role, successor) => {
                let [old, new] = [server, successor].map(|leader| world.node(*leader).status());
                old.leads && old.role == Some(*role) && new.leads && old.term < new.term
            }
            Fact::StepsDown(server, term) => {
                let status = world.node(*server).status();
                !status.leads && status.term == Some(*term) && snapshot.sender_to(*server).is_some()
            }
            Fact::DoesNotLead(server) => !world.node(*server).status().leads,
            Fact::AnswersAlone(server) => snapshot.sender_to(*server).is_some(),
            Fact::Owns(server, key) => {
                let shards = world.node(*server).status().shards;
                shards.is_none_or(|shards| shards.map.owns(*server, key))
            }
        }
    }

    fn has_flight(&self, flight: &Flight) -> bool {
        let events = &self.snapshots[&flight.end.progress].events;
        events.iter().any(|event| match event {
            TraceEvent::Delivered { id, from, to, .. } => {
                *id == flight.id && *from == flight.from && *to == flight.to && flight.loss.is_none()
            }
            TraceEvent::Lost { id, why, .. } => *id == flight.id && flight.loss == Some(*why),
            _ => false,
        })
    }

    fn check_tally(&self, server: NodeId, tally: &Tally, step: u64, case: &str) {
        let voters: BTreeSet<NodeId> = tally.answered.iter().copied().collect();
        assert_eq!(
            voters.len(),
            tally.answered.len(),
            "{case}: a vote counts twice in {tally:?}"
        );
        for &voter in voters.iter().filter(|voter| **voter != server) {
            let first = self.first_deliveries.get(&(voter, server));
            assert!(
                first.is_some_and(|first| *first <= step),
                "{case}: {voter:?} has said nothing in {tally:?}"
            );
        }

        // The tallies with which an episode begins are from before its first step.
        let Some(snapshot) = self.snapshots.get(&step) else {
            return;
        };
        let open = waits(&snapshot.world, server)
            .into_iter()
            .find(|wait| wait.goal == tally.goal);
        match open {
            Some(wait) => {
                assert_eq!(Need::Answers(tally.needed), wait.need, "{case}");
                assert_eq!(voters, wait.answered.into_iter().collect(), "{case}: {tally:?}");
            }
            None => {
                assert_eq!(voters.len(), tally.needed, "{case}: {tally:?} is neither open nor full");
                let is_just_filled = snapshot
                    .sender_to(server)
                    .is_some_and(|sender| voters.contains(&sender));
                // A server may find all answers waiting when it gets to a stage.
                let is_skipped = waits(&snapshot.world, server)
                    .iter()
                    .any(|wait| wait.previous.is_some());
                assert!(
                    is_just_filled || is_skipped,
                    "{case}: the last answer is not in {tally:?}"
                );
            }
        }
    }

    /// Checks the claims that the narrator makes in a headline, and that the reason for a reply is about its request.
    fn check_headline(&self, round: &Round, case: &str) {
        let headline = &round.caption.headline;
        if headline.ends_with("just before its crash.") {
            let has_crashed_since = |flight: &Flight| {
                let is_in_flight = |time: &Time| (flight.sent..=flight.end.time).contains(time);
                let mut crashes = self.crashes.iter();
                crashes.any(|(time, node)| *node == flight.from && is_in_flight(time))
            };
            let mut flights = round.flights.iter().filter(|flight| has_crashed_since(flight));
            let is_true = flights.any(|flight| headline.starts_with(self.names.name(flight.from)));
            assert!(is_true, "{case}: {headline}");
        }

        let claims_of_unanimity = [
            "The replicas propose",
            "The replicas report that",
            "The replicas vote to",
        ];
        if claims_of_unanimity.iter().any(|claim| headline.starts_with(claim)) {
            let pills: BTreeSet<String> = round
                .flights
                .iter()
                .map(|flight| pill_of(&flight.message).text)
                .collect();
            assert_eq!(pills.len(), 1, "{case}: {headline} {pills:?}");
        }

        let reply = round.flights.iter().find_map(|flight| flight.message.as_response());
        for (_, fact) in &round.facts {
            if let (Some(reply), Fact::Completes(_, wait)) = (reply, fact) {
                assert!(wait.is_for(reply.id), "{case}: {wait:?} is no reason for: {headline}");
            }
        }
    }

    /// Checks the sentences of a reason that name nodes as out of reach, at the moment at which a message is lost.
    fn check_reason(&self, round: &Round, case: &str) {
        let reason = &round.caption.reason;
        let losses = round.facts.iter().filter_map(|(when, fact)| match fact {
            Fact::Lost { from, to, .. } => Some((&self.snapshots[&when.progress].world, *from, *to)),
            _ => None,
        });
        for (world, from, to) in losses {
            let name = self.names.name(to);
            let mentions = |sentence: &&str| sentence.split([' ', ',']).any(|word| word == name);
            let expected = match absence(world, from, to) {
                Some(Absence::Down) => " down",
                Some(Absence::BehindWall) => " beyond the wall",
                Some(_) => " cut",
                None => " lost",
            };
            // Many nodes are only counted.
            let named: Vec<&str> = reason
                .split('.')
                .map(|sentence| sentence.split_once(" from ").map_or(sentence, |(start, _)| start))
                .filter(mentions)
                .filter(|part| !part.contains("can't get"))
                .collect();
            let is_wall = |sentence: &str| expected.ends_with("wall") && sentence.contains("A wall separates");
            let is_expected = |sentence: &&str| sentence.ends_with(expected) || is_wall(sentence);
            let is_right = named.is_empty() || named.iter().any(is_expected);
            assert!(is_right, "{case}: {name} should be{expected} in: {reason}");
        }

        for (when, fact) in &round.facts {
            if let Fact::Lacks(Shortfall { server, wait, .. }) = fact
                && let Need::Answers(needed) = wait.need
            {
                let world = &self.snapshots[&when.progress].world;
                let can_help =
                    |other: &&NodeId| wait.answered.contains(other) || absence(world, *server, **other).is_none();
                let is_hopeless = wait.among.iter().filter(can_help).count() < needed;
                assert_eq!(reason.contains("can't get"), is_hopeless, "{case}: {reason}");
            }
        }
    }
}

pub(super) fn waits(world: &World, node: NodeId) -> Vec<Wait> {
    match &**world.node(node) {
        Node::Server(server) => server.waits(node),
        _ => Vec::new(),
    }
}

/// Says why one node can't talk to another, by the transitive closure of the links that work in some direction.
pub(super) fn absence(world: &World, from: NodeId, to: NodeId) -> Option<Absence> {
    if !world.is_up(to) {
        return Some(Absence::Down);
    }
    if !world.is_cut(from, to) && !world.is_cut(to, from) {
        return None;
    }
    let mut reached = BTreeSet::from([from]);
    for _ in world.node_ids() {
        for other in world.node_ids() {
            let passes_on = |node: &&NodeId| **node == from || world.node(**node).as_client().is_none();
            let is_linked = |node: &NodeId| !world.is_cut(*node, other) || !world.is_cut(other, *node);
            if reached.iter().filter(passes_on).any(is_linked) {
                reached.insert(other);
            }
        }
    }
    Some(if reached.contains(&to) {
        Absence::LinkCut
    } else {
        Absence::BehindWall
    })
}

fn take_random_action(player: &mut Player, random: &mut Stream, number: u32) {
    let servers = player.config().servers;
    let server = NodeId(random.choose(servers));
    let other = NodeId((server.0 + 1 + random.choose(servers)) % (servers + 1));
    let client = ["Alice", "Bob"][random.choose(2) as usize];
    let input = match random.choose(10) {
        0 | 1 if player.world().is_up(server) => Input::Crash(server),
        0 | 1 => Input::Restart(server),
        2 => Input::Cut(Links::OneWay {
            from: vec![server],
            to: vec![other],
        }),
        3 => {
            let (inside, outside) = player
                .world()
                .node_ids()
                .partition(|node| [server, other].contains(node));
            Input::Cut(Links::Between(vec![inside, outside]))
        }
        4 => Input::HealAll,
        5 => return act(player, &format!("{client}: get cart")),
        6 => {
            act(player, &format!("Alice: put cart=milk{number}"));
            return act(player, &format!("Bob: put cart=tea{number}"));
        }
        _ => return act(player, &format!("{client}: put cart=item{number}")),
    };
    apply(player, Command::input(input));
    apply(player, Command::Play);
}

/// Returns the name of a fact's variant, with the reason if it is about a lost message.
fn kind_of(fact: &Fact) -> String {
    match fact {
        Fact::Lost { why, .. } => format!("Lost {why:?}"),
        _ => format!("{fact:?}")
            .chars()
            .take_while(char::is_ascii_alphabetic)
            .collect(),
    }
}

#[test]
fn facts_and_tallies_of_random_episodes_are_true() {
    let mut checked = BTreeSet::new();
    for (store, seed) in STORES
        .into_iter()
        .flat_map(|store| (0..SEEDS).map(move |seed| (store, seed)))
    {
        let mut random = Stream::new(seed + 100 * store.len() as u64, StreamPurpose::Workload);
        let mut player = settled(store, seed);
        for action in 0..ACTIONS {
            take_random_action(&mut player, &mut random, action);
            let case = format!("{store}, seed {seed}, action {action}");
            let episode = player.episode().expect(&case);
            let evidence = Evidence::collect(&player, episode);

            for round in &episode.rounds {
                for (when, fact) in &round.facts {
                    assert!(
                        evidence.is_true(fact, when.progress),
                        "{case}: {fact:?} in {:?}",
                        round.caption
                    );
                    checked.insert(kind_of(fact));
                }
                for flight in &round.flights {
                    assert!(evidence.has_flight(flight), "{case}: {flight:?}");
                }
                evidence.check_headline(round, &case);
                evidence.check_reason(round, &case);
            }
            for (when, server, tally) in &episode.tallies {
                if let Some(tally) = tally {
                    evidence.check_tally(*server, tally, when.progress, &case);
                }
            }

            for _ in 0..random.choose(FRAMES_MAX) {
                play_frame(&mut player);
            }
        }
    }

    let all = [
        "AnswersAlone",
        "Completes",
        "Decides",
        "DoesNotLead",
        "Lacks",
        "Leads",
        "Lost Some(BehindWall)",
        "Lost Some(Down)",
        "Lost Some(LinkCut)",
        "Owns",
        "Waits",
    ];
    let unchecked: Vec<_> = all.iter().filter(|kind| !checked.contains(**kind)).collect();
    assert!(unchecked.is_empty(), "no run has these facts: {unchecked:?}");
}
