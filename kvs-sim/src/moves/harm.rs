//! Puts an attack into the words of a chapter: its people send their requests, and one of them is harmed in the end.

use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Purpose, Stream};
use kvs_process::store::Guarantee;

use super::reduce::Reducer;
use super::{Fit, Move, MoveInput, Play, needed_moves};
use crate::explore::{Counterexample, first_violation};
use crate::{Fate, Input};

/// A request of the story, with the person who sends it.
pub(super) type Request = (NodeId, KVSOperation);

/// The most ways to give the story's requests to an attack that are tried, and that are kept.
const CASTS_MAX: usize = 120;
const KEPT_MAX: usize = 4;
/// The number of random continuations that are tried, the most rounds of each, and the most messages of a round.
const WALKS: usize = 300;
const ROUNDS: usize = 7;
const ROUND_MESSAGES: usize = 12;
/// The number of harmful continuations among which the shortest is chosen.
const HARMFUL_MAX: usize = 3;

/// Returns the attack with the requests of a story, each write at most once. If it only breaks an invariant inside the
/// servers, it goes on until a read gets a wrong answer. Where either isn't found, the attack stays as it is.
pub fn in_story(attack: (Play, Counterexample), story: &[Request]) -> (Play, Counterexample) {
    if story.is_empty() {
        return attack;
    }
    let property = attack.1.violation.property;
    let mut reducer = Reducer::new(&attack.1.violation);
    let retold = retold(&attack.0, story, &mut reducer);
    let Some((play, found)) = retold.first().and_then(|first| reducer.with_violation(first.clone())) else {
        return attack;
    };
    let mut ends = play.runner().history().operations().iter().filter_map(|operation| operation.ended.as_ref());
    let is_inside = property.guarantee().is_none() && !ends.any(|ended| ended.at == found.at);
    if is_inside
        && story.iter().any(|(_, op)| !op.is_write())
        && let Some(harmful) = with_harm(&retold, story)
    {
        return harmful;
    }
    (play, found)
}

/// Returns some versions of the attack that have only the story's requests, the shortest first.
fn retold(attack: &Play, story: &[Request], reducer: &mut Reducer) -> Vec<Play> {
    let (first, moves) = (attack.restarted(), attack.moves().cloned().collect::<Vec<_>>());
    let mut casts = Vec::new();
    add_casts(&moves, story, &mut Vec::new(), &mut casts);
    let mut retold: Vec<Play> = casts.iter().filter_map(|cast| reducer.attempt(&first, cast)).take(KEPT_MAX).collect();
    retold.sort_by_key(|play| play.moves.len());
    retold
}

/// Adds each way to go on from `done` with the story's requests in place of the attack's. Writes are tried first.
fn add_casts(moves: &[Move], story: &[Request], done: &mut Vec<Move>, casts: &mut Vec<Vec<Move>>) {
    let Some(next) = moves.get(done.len()) else { return casts.push(done.clone()) };
    let mut actions = Vec::new();
    match &next.action {
        MoveInput::Input(Input::Call { call, .. }) => {
            let mut open: Vec<&Request> = story.iter().filter(|request| is_open(request, done.iter())).collect();
            open.sort_by_key(|(_, op)| !op.is_write());
            actions.extend(open.into_iter().map(|request| send(request, call.to)));
        }
        other => actions.push(other.clone()),
    }
    for action in actions {
        if casts.len() < CASTS_MAX {
            done.push(Move { id: next.id, action });
            add_casts(moves, story, done, casts);
            done.pop();
        }
    }
}

/// Whether a request may follow these moves: it is a read, or they don't have it.
fn is_open<'a>((_, op): &Request, mut moves: impl Iterator<Item = &'a Move>) -> bool {
    !op.is_write()
        || !moves.any(|made| matches!(&made.action, MoveInput::Input(Input::Call { call, .. }) if call.op == *op))
}

pub(super) fn send((client, op): &Request, to: Option<NodeId>) -> MoveInput {
    MoveInput::Input(Input::Call { client: *client, call: Call { op: op.clone(), to }.into() })
}

/// Goes on from these attacks at random until the store's claim of linearizability breaks.
fn with_harm(attacks: &[Play], story: &[Request]) -> Option<(Play, Counterexample)> {
    let mut random = Stream::new(1, Purpose::Workload);
    let walks = attacks.iter().cycle().take(WALKS).filter_map(|attack| walk(attack.clone(), story, &mut random));
    let harmful = walks.take(HARMFUL_MAX).min_by_key(|play| play.moves.len())?;
    let counterexample = first_violation(harmful.runner().recording(), harmful.runner().now(), false)?;
    needed_moves(&harmful, &counterexample.violation)
}

/// Plays random rounds. In each, a timer fires or a person asks, and the messages that follow arrive, except at one
/// server. Returns the run when it is no longer linearizable.
fn walk(mut play: Play, story: &[Request], random: &mut Stream) -> Option<Play> {
    for _ in 0..ROUNDS {
        let (events, id) = (play.runner().history().events().len(), play.next_id());
        let (server, action) = draw(&play, story, random)?;
        play.make_with(&Move { id, action }, Fit::Loose, &mut ());
        let cut_off = pick(play.runner().config().server_ids().filter(|other| *other != server).collect(), random);
        // Now and then, the messages of earlier rounds arrive, too.
        let oldest = if random.choose(4) == 0 { 0 } else { id };
        for _ in 0..ROUND_MESSAGES {
            let due =
                play.waiting().map(|(.., sent)| &sent.name).rfind(|it| it.origin >= oldest && Some(it.to) != cut_off);
            let Some(name) = due.cloned() else { break };
            play.act(MoveInput::Message(Fate::Deliver, name));
        }
        if play.runner().history().events().len() > events && play.holds(Guarantee::Linearizability) == Some(false) {
            return Some(play);
        }
    }
    None
}

/// Draws a timer of any server, or a request to a leader. Returns it with that server.
fn draw(play: &Play, story: &[Request], random: &mut Stream) -> Option<(NodeId, MoveInput)> {
    let (world, store) = (play.runner().world(), play.runner().config());
    let node = NodeId(random.choose(store.servers));
    if random.choose(5) < 2
        && let Some((timer, _)) = pick(world.timers(node), random)
    {
        return Some((node, MoveInput::Input(Input::Fire { node, timer: timer.name().into() })));
    }
    let leaders = store.server_ids().filter(|server| world.node(*server).status().leads);
    let server = pick(leaders.collect(), random).unwrap_or(node);
    let request = pick(story.iter().filter(|request| is_open(request, play.moves())).collect(), random)?;
    Some((server, send(request, Some(server))))
}

pub(super) fn pick<T>(mut items: Vec<T>, random: &mut Stream) -> Option<T> {
    let count = u32::try_from(items.len()).ok().filter(|count| *count > 0)?;
    Some(items.swap_remove(random.choose(count) as usize))
}
