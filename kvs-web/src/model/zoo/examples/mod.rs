//! Written runs that show why a store lacks a guarantee. "Show me" tries them before it searches.
//!
//! Each `say` tells the statements after it, and the last one says what is wrong. A run is retold in the reader's
//! store, so its sentences name no server.

use kvs_draw::player::Player;
use kvs_lesson::library::Library;
use kvs_lesson::scene::{PassageText, Scene};
use kvs_lesson::share;
use kvs_lesson::work::{FoundRun, FoundStep};
use kvs_process::model::{Key, Outcome, Value};
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::{Span, Time};
use kvs_sim::check::Judge;
use kvs_sim::schedule::Schedule;
use kvs_sim::{Recording, Runner};

use super::retell::retold;
use crate::model::work::Checked;

/// The runs for each guarantee, in the order in which they are tried.
const EXAMPLES: [(Guarantee, &str); 6] = [
    (Guarantee::Linearizability, include_str!("stale_read.kvs")),
    (Guarantee::CausalConsistency, include_str!("effect_in_other_shard.kvs")),
    (Guarantee::CausalConsistency, include_str!("effect_before_cause.kvs")),
    (Guarantee::Durability, include_str!("lost_before_copied.kvs")),
    (Guarantee::Durability, include_str!("lost_on_one_server.kvs")),
    (Guarantee::Durability, include_str!("lost_in_shard.kvs")),
];

/// Another store may take this much longer for the last reply.
const GRACE: Span = Span::from_secs(1);

/// Returns a written run in which a store breaks a guarantee. None if no run fits this store.
pub fn written_example(guarantee: Guarantee, config: &ClusterConfig, library: &Library) -> Option<FoundRun> {
    let mut texts = EXAMPLES.iter().filter(|(shown, _)| *shown == guarantee);
    texts.find_map(|(_, text)| retell_example(text, guarantee, config, library))
}

/// Returns the run in a store, if its sentences are true there: it has replicas and shards if they speak of some, all
/// inputs are possible, all requests get the same replies, and the checker agrees that the guarantee is broken.
fn retell_example(text: &str, guarantee: Guarantee, config: &ClusterConfig, library: &Library) -> Option<FoundRun> {
    let scene = Scene::new(&Schedule::parse(text, library.catalog()).ok()?, library).ok()?;
    let (own, own_end) = scene.first_run();
    let has_same_parts = (own.config.sites() > 1) == (config.sites() > 1)
        && (own.config.sharding.is_none() || config.sharding.is_some());
    let run = retold(own, config);
    if !has_same_parts || run.inputs().len() != own.inputs().len() {
        return None;
    }
    let (own_replies, _) = replies(own, own_end)?;
    let (retold_replies, end) = replies(&run, own_end)?;
    if retold_replies != own_replies {
        return None;
    }
    let mut player = Player::at(run.clone(), end);
    player.finish_seek();
    if Checked::at_once(&player, &mut Judge::new(config))?.of(guarantee)?.holds != Some(false) {
        return None;
    }

    let mut steps = Vec::new();
    for passage in &scene.parts[0].passages {
        if let PassageText::Say(text) = &passage.text {
            steps.push(FoundStep { text: text.clone(), at: passage.to, rule: None });
        }
    }
    let outcome = steps.pop()?.text;
    Some(FoundRun {
        run: share::encode(&run, end),
        name: guarantee.title().into(),
        what: outcome.clone(),
        outcome,
        runs: 0,
        varied: None,
        steps,
        culprit: None,
        attack: None,
    })
}

/// The key of a request, with the values that it has read.
type Reply = (Key, Vec<Value>);

/// Returns the replies of a run, and the time of the last one. None if a request has no reply soon after the
/// written end.
fn replies(run: &Recording, written_end: Time) -> Option<(Vec<Reply>, Time)> {
    let runner = Runner::until(run.clone(), written_end + GRACE);
    let mut replies = Vec::new();
    let mut end = Time::ZERO;
    for operation in runner.history().operations() {
        let ended = operation.ended.as_ref()?;
        let Outcome::Ok(response) = &ended.outcome else { return None };
        if operation.op().is_write() && !response.is_confirmation() {
            return None;
        }
        replies.push((operation.op().key()?.clone(), response.values().unwrap_or_default().to_vec()));
        end = end.max(ended.at);
    }
    Some((replies, end))
}
