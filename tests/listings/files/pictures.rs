//! What the playground's pictures show of an interpreted store, here `backup.rs`.
//!
//! A picture has a card for each server, and an arrow for each message.

use std::collections::BTreeSet;

use kvs_interpreter::load;
use kvs_process::message::{Label, Message};
use kvs_process::store::ClusterConfig;
use kvs_search::explore::{RandomRun, RandomRuns};
use kvs_sim::Runner;
use kvs_sim::world::World;
use kvs_zoo::NodeId;

use super::{BACKUP, backup_with};

/// The run of this seed applies entries, and sends a log of [`LONG_LOG`] entries, within [`MAX_STEPS`] steps.
const SEED: u64 = 3;
const MAX_STEPS: usize = 300;
const LONG_LOG: usize = 4;

/// Records a random run, replays it, and returns what `look` sees after each step.
fn after_each_step<T>(config: ClusterConfig, look: impl Fn(&World) -> T) -> Vec<T> {
    let runs = RandomRuns::new(config);
    let observer = &mut ();
    let mut random = RandomRun::new(&runs, SEED, observer);
    random.play_fault_phase().unwrap();

    let mut runner = Runner::new(random.runner().recording().clone(), &mut ());
    let mut seen = Vec::new();
    while seen.len() < MAX_STEPS && runner.step(&mut ()) {
        seen.push(look(runner.world()));
    }
    seen
}

fn labels(world: &World) -> impl Iterator<Item = Label<'_>> {
    world.unhandled().filter_map(|envelope| match &envelope.message {
        Message::Peer(message) => Some(message.label()),
        _ => None,
    })
}

fn describe_label(label: &Label<'_>) -> String {
    let Label {
        kind,
        is_idle,
        is_action,
        ..
    } = label;
    format!(
        "{label}: {kind:?}, idle: {is_idle}, action: {is_action}, {:?}, {:?}",
        label.brief(),
        label.look()
    )
}

/// Describes all that a picture can show of the first server and of the messages.
fn describe_picture(world: &World) -> String {
    let node = world.node(NodeId(0));
    let mut lines = vec![
        format!("status: {:?}", node.status().snapshot()),
        format!("waiting: {:?}", node.status().waiting),
        format!("fields: {:?}", node.status().into_fields()),
        format!("state: {:?}", node.as_server().map(|server| (server, server.lines()))),
    ];
    for (timer, _) in world.timers(NodeId(0)) {
        lines.push(format!("timer {}", describe_label(&timer.label())));
    }
    lines.extend(labels(world).map(|label| format!("message {}", describe_label(&label))));
    lines.join("\n")
}

#[test]
fn interpreted_store_looks_like_the_compiled_one_after_each_step() {
    let [interpreted, compiled] = backup_with("boasts", "off").map(|store| after_each_step(store, describe_picture));

    let has_message_and_entry = |picture: &String| picture.contains("a backup's length") && picture.contains("Applied");
    assert!(
        compiled.iter().any(has_message_and_entry),
        "no picture has both a `Stored` message and an applied entry: {compiled:#?}"
    );
    assert_eq!(interpreted.len(), compiled.len());
    for (step, (interpreted, compiled)) in interpreted.iter().zip(&compiled).enumerate() {
        assert_eq!(interpreted, compiled, "step {step}");
    }
}

/// Returns the store of `backup.rs`, with `status` and the methods after it moved out of its `impl Process`.
fn without_status() -> ClusterConfig {
    let bare = BACKUP.replace("    fn status(", "} impl Server { fn status(");
    load("bare", &bare).unwrap().config()
}

#[test]
fn by_default_a_card_names_the_fields_of_its_server() {
    let cards: Vec<Vec<_>> = after_each_step(without_status(), |world| {
        let server = world.node(NodeId(0)).as_server().unwrap();
        let fields = server.status().into_fields();
        fields.iter().map(|field| field.name).collect()
    });

    let expected = ["is primary", "log", "applied", "data", "confirmed"];
    assert!(
        cards.iter().any(|names| *names == expected),
        "no card has {expected:?}: {cards:?}"
    );
}

#[test]
fn by_default_a_card_shows_the_stored_values() {
    let cards = after_each_step(without_status(), |world| {
        world.node(NodeId(0)).as_server().unwrap().lines()
    });

    let lines: BTreeSet<_> = cards.iter().flatten().collect();
    assert!(
        lines.iter().any(|line| line.contains(" = ")),
        "no line has a value: {lines:#?}"
    );
}

/// Returns the arrows of a store that doesn't describe its messages, each as "kind: text".
fn default_arrows() -> BTreeSet<String> {
    let steps: Vec<Vec<String>> = after_each_step(without_status(), |world| {
        labels(world).map(|label| format!("{}: {label}", label.kind)).collect()
    });
    steps.into_iter().flatten().collect()
}

#[test]
fn by_default_an_arrow_shows_the_variant_of_its_message() {
    let arrows = default_arrows();

    for start in ["Log: Log [", "Stored: Stored("] {
        assert!(
            arrows.iter().any(|arrow| arrow.starts_with(start)),
            "no `{start}` in {arrows:#?}"
        );
    }
}

#[test]
fn by_default_a_long_message_keeps_its_values() {
    let arrows = default_arrows();

    // Each entry has a request ID, which begins with `#`.
    let is_whole = |arrow: &String| arrow.starts_with("Log: Log [#") && arrow.matches('#').count() == LONG_LOG;
    assert!(
        arrows.iter().any(is_whole),
        "no log of {LONG_LOG} entries in {arrows:#?}"
    );
}
