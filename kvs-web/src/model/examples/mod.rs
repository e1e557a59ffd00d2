//! Handwritten runs that show why a store lacks a guarantee. The "Show me" button tries them before it searches.
//!
//! In each schedule, a `say` describes the statements after it, and the last `say` states what is wrong. The run is
//! translated for the reader's store, whose servers may differ, so the captions must not name any server.

use kvs_lesson::library::Library;
use kvs_lesson::scene::{PassageText, Scene};
use kvs_lesson::share;
use kvs_lesson::work::{FoundRun, FoundStep};
use kvs_player::Player;
use kvs_process::model::{Key, Outcome, Value};
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::{Span, Time};
use kvs_sim::check::Judge;
use kvs_sim::schedule::Schedule;
use kvs_sim::{Recording, Runner, WorkMeter};

use super::work::CheckResults;
use super::zoo::opening::OPENING_WORK;
use super::zoo::translate::{count_omissions, translate_run};

/// Pairs of a guarantee and a schedule that violates it. They are tried in this order.
const EXAMPLES: [(Guarantee, &str); 8] = [
    (Guarantee::Linearizability, include_str!("stale_read.kvs")),
    (Guarantee::CausalConsistency, include_str!("effect_in_other_shard.kvs")),
    (Guarantee::CausalConsistency, include_str!("effect_before_cause.kvs")),
    (Guarantee::ReadYourWrites, include_str!("own_write_missed.kvs")),
    (Guarantee::MonotonicReads, include_str!("read_goes_back.kvs")),
    (Guarantee::Durability, include_str!("lost_before_copied.kvs")),
    (Guarantee::Durability, include_str!("lost_on_one_server.kvs")),
    (Guarantee::Durability, include_str!("lost_in_shard.kvs")),
];

/// The extra time that the reader's store gets to send its last reply, after the handwritten run has ended.
const GRACE: Span = Span::from_secs(1);

/// Returns a handwritten run, translated for the store `config`, in which that store violates `guarantee`. `None` if
/// none of the handwritten runs fits the store.
pub fn written_example(guarantee: Guarantee, config: &ClusterConfig, library: &Library) -> Option<FoundRun> {
    EXAMPLES
        .iter()
        .filter(|(violated, _)| *violated == guarantee)
        .find_map(|(_, text)| adapt_example(text, guarantee, config, library))
}

/// Translates an example for a store. Returns `None` unless all of its captions are still true there.
fn adapt_example(text: &str, guarantee: Guarantee, config: &ClusterConfig, library: &Library) -> Option<FoundRun> {
    let scene = Scene::new(&Schedule::parse(text, library.catalog()).ok()?, library).ok()?;
    let (original, original_end) = scene.first_run();

    // The captions may mention replicas, shards, or any request or fault. So the store must have the same shape as the
    // example's, and the translation must not have dropped any input.
    let run = translate_run(original, config);
    let replication_fits = (original.config.sites() > 1) == (config.sites() > 1);
    let sharding_fits = original.config.sharding.is_none() || config.sharding.is_some();
    if !replication_fits || !sharding_fits || count_omissions(original, config) > 0 {
        return None;
    }

    // The captions state what the clients read, and that this violates the guarantee. Check that both are still true of
    // the translated run.
    let (original_replies, _) = replies(original, original_end)?;
    let (translated_replies, end) = replies(&run, original_end)?;
    if translated_replies != original_replies || !is_violated(guarantee, &run, end) {
        return None;
    }

    let mut steps = Vec::new();
    for passage in &scene.parts[0].passages {
        if let PassageText::Say(text) = &passage.text {
            steps.push(FoundStep {
                text: text.clone(),
                at: passage.to,
                rule: None,
            });
        }
    }
    // The last caption is not a step, but says what is wrong.
    let outcome = steps.pop()?.text;
    Some(FoundRun {
        run: share::encode(&run, end),
        name: guarantee.title().into(),
        headline: outcome.clone(),
        outcome,
        runs: 0,
        varied_options: None,
        steps,
        culprit: None,
        attack: None,
    })
}

/// Whether the checker confirms that a run has violated a guarantee by the time `end`.
fn is_violated(guarantee: Guarantee, run: &Recording, end: Time) -> bool {
    let mut player = Player::at(run.clone(), end);
    player.finish_seek();
    let Some(results) = CheckResults::check_if_short(&player, &mut Judge::new(&run.config)) else {
        return false;
    };
    results.get(guarantee).is_some_and(|result| result.holds == Some(false))
}

/// The parts of a reply that can be compared between stores.
#[derive(PartialEq)]
struct ObservedReply {
    key: Key,
    values_read: Vec<Value>,
}

/// Returns the replies of a run, and the time of the last one. Returns `None` if a request fails, has no key, or is
/// still pending [`GRACE`] after `written_end`, or if the run takes too much work for the main thread.
fn replies(run: &Recording, written_end: Time) -> Option<(Vec<ObservedReply>, Time)> {
    let mut runner = Runner::new(run.clone(), &mut ());
    let mut work = WorkMeter::default();
    while runner.has_step_by(written_end + GRACE) {
        runner.step(&mut ());
        work.add_step(None, runner.world());
        if work.spent() > OPENING_WORK {
            return None;
        }
    }

    let mut replies = Vec::new();
    let mut end = Time::ZERO;
    for operation in runner.history().operations() {
        let ended = operation.ended.as_ref()?;
        let Outcome::Ok(response) = &ended.outcome else {
            return None;
        };
        if operation.op().is_write() && !response.is_confirmation() {
            return None;
        }
        replies.push(ObservedReply {
            key: operation.op().key()?.clone(),
            values_read: response.values().unwrap_or_default().to_vec(),
        });
        end = end.max(ended.at);
    }
    Some((replies, end))
}
