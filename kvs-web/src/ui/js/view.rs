//! Serializes the state of a run for scripts.
//!
//! The structs mirror the interfaces in `types.d.ts`, which documents their fields: `JsState` is `State`, and so on.
//! Field names are part of the JavaScript API, so change both files together.

use kvs_check::{Budget, Verdict};
use kvs_explain::describe;
use kvs_player::{Changes, Player};
use kvs_process::process::NodeId;
use kvs_process::store::Catalog;
use kvs_sim::check::{Judge, Judgment};
use kvs_sim::world::MessageStatus;
use serde::Serialize;

use super::convert::to_ms;
use crate::model::inspect::{self, Tree};
use crate::model::transcript::without_markup;
use crate::ui::library;

#[derive(Serialize)]
pub(super) struct JsState {
    store: &'static str,
    /// The seed as a string, because a JavaScript number can't represent every `u64`.
    seed: String,
    now: f64,
    nodes: Vec<JsNode>,
    messages: Vec<JsMessage>,
    cuts: Vec<(String, String)>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct JsNode {
    name: String,
    is_server: bool,
    is_up: bool,
    is_paused: bool,
    state: JsPart,
}

#[derive(Serialize)]
struct JsPart {
    label: String,
    value: String,
    children: Vec<JsPart>,
}

impl From<Tree> for JsPart {
    fn from(Tree { label, value, children }: Tree) -> Self {
        Self {
            label,
            value,
            children: children.into_iter().map(Self::from).collect(),
        }
    }
}

#[derive(Serialize)]
struct JsMessage {
    id: String,
    kind: String,
    from: String,
    to: String,
    says: String,
    #[serde(rename = "where")]
    status: &'static str,
    due: Option<f64>,
}

pub(super) fn state(player: &Player) -> JsState {
    let world = player.world();
    let config = player.config();
    let names = player.names();
    let name = |node: NodeId| names.name(node).to_owned();

    let nodes = world.node_ids().map(|node| JsNode {
        name: name(node),
        is_server: config.is_server(node),
        is_up: world.is_up(node),
        is_paused: world.is_paused(node),
        state: inspect::tree(names.name(node), &**world.node(node), names).into(),
    });

    let messages = world.in_flight().into_iter().map(|(id, status, envelope)| {
        let (status, due) = match status {
            MessageStatus::Traveling(due) => ("travelling", Some(to_ms(due))),
            MessageStatus::Held => ("held", None),
            MessageStatus::Parked => ("parked", None),
        };
        JsMessage {
            id: id.0.to_string(),
            kind: envelope.message.kind().into(),
            from: name(envelope.from),
            to: name(envelope.to),
            says: envelope.message.to_string(),
            status,
            due,
        }
    });

    let cuts = world
        .node_ids()
        .flat_map(|from| world.node_ids().map(move |to| (from, to)))
        .filter(|(from, to)| world.is_cut(*from, *to))
        .map(|(from, to)| (name(from), name(to)));

    JsState {
        store: library().written_name(config),
        seed: player.recording().seed.to_string(),
        now: to_ms(player.now()),
        nodes: nodes.collect(),
        messages: messages.collect(),
        cuts: cuts.collect(),
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct JsJudgment {
    guarantee: String,
    is_claimed: bool,
    ended_by: Vec<String>,
    verdict: &'static str,
    is_breach: bool,
    why: Option<String>,
    operations: Vec<usize>,
}

impl From<&Judgment> for JsJudgment {
    fn from(judgment: &Judgment) -> Self {
        let (verdict, why, operations) = match &judgment.verdict {
            Verdict::Holds => ("holds", None, Vec::new()),
            Verdict::Broken(proof) => ("broken", Some(proof.what.clone()), proof.operations.clone()),
            Verdict::Undecided(why) => ("undecided", Some(why.to_string()), Vec::new()),
        };
        Self {
            guarantee: judgment.guarantee.name(),
            is_claimed: judgment.claim.is_some(),
            ended_by: judgment.ended_by.iter().map(ToString::to_string).collect(),
            verdict,
            is_breach: judgment.is_breach(),
            why,
            operations,
        }
    }
}

/// Judges each guarantee. Returns `None` if the run is so long that its beginning is no longer kept.
pub(super) fn verdicts(player: &Player) -> Option<Vec<JsJudgment>> {
    let run = player.checked_run()?;
    let judgments = Judge::new(player.config()).judge(&run, Budget::LIVE);
    Some(judgments.iter().map(JsJudgment::from).collect())
}

#[derive(Serialize)]
pub(super) struct JsEntry {
    time: f64,
    words: String,
}

/// Returns the trace entries from index `from` up to the current time.
pub(super) fn entries(player: &Player, from: usize) -> Vec<JsEntry> {
    player
        .entries_from(from)
        .iter()
        .filter_map(|entry| {
            let words = without_markup(&describe(entry, player.names())?);
            Some(JsEntry {
                time: to_ms(entry.time),
                words,
            })
        })
        .collect()
}

#[derive(Serialize)]
pub(super) struct JsOperation {
    number: usize,
    client: String,
    operation: String,
    called: f64,
    ended: Option<f64>,
    outcome: Option<String>,
}

/// The client operations as of the current time. After a rewind, later calls and replies are left out.
pub(super) fn operations(player: &Player) -> Vec<JsOperation> {
    let now = player.now();
    player
        .history()
        .numbered()
        .filter(|(_, operation)| operation.called <= now)
        .map(|(number, operation)| {
            let ended = operation.ended.as_ref().filter(|ended| ended.at <= now);
            JsOperation {
                number,
                client: player.names().name(operation.client()).to_owned(),
                operation: operation.op().to_string(),
                called: to_ms(operation.called),
                ended: ended.map(|ended| to_ms(ended.at)),
                outcome: ended.map(|ended| ended.outcome.to_string()),
            }
        })
        .collect()
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
#[expect(clippy::struct_excessive_bools, reason = "one flag per kind of change")]
pub(super) struct JsChange {
    now: f64,
    time: bool,
    playback: bool,
    recording: bool,
    run: bool,
    broken: bool,
    is_playing: bool,
    happened: Vec<JsEntry>,
}

/// Builds the change passed to listeners. `reported` is the number of trace entries they already have.
pub(super) fn change(player: &Player, changes: Changes, reported: usize) -> JsChange {
    let Changes {
        time,
        playback,
        recording,
        run,
        violation,
    } = changes;
    let happened = if time { entries(player, reported) } else { Vec::new() };
    JsChange {
        now: to_ms(player.now()),
        time,
        playback,
        recording,
        run,
        broken: violation,
        is_playing: player.is_playing(),
        happened,
    }
}

#[derive(Serialize)]
pub(super) struct JsStore {
    name: &'static str,
    title: &'static str,
    summary: &'static str,
}

pub(super) fn stores(catalog: &Catalog) -> Vec<JsStore> {
    catalog
        .stores()
        .iter()
        .map(|store| JsStore {
            name: store.name,
            title: store.title,
            summary: store.summary,
        })
        .collect()
}
