//! Pictures show a file's servers, timers and messages.

use std::collections::BTreeSet;

use kvs_interpreter::load;
use kvs_process::message::{Label, Message};
use kvs_process::store::ClusterConfig;
use kvs_sim::Runner;
use kvs_sim::explore::{RandomRun, RandomRuns};
use kvs_sim::world::World;
use kvs_zoo::NodeId;

use super::{BACKUP, backup_with};

/// The run of this seed applies entries, and sends a log of [`LONG_LOG`] entries, within [`MAX_STEPS`] steps.
const SEED: u64 = 3;
const MAX_STEPS: usize = 300;
const LONG_LOG: usize = 4;

/// Calls `look` after each step of a random run.
fn watch<T>(config: ClusterConfig, look: impl Fn(&World) -> T) -> Vec<T> {
    let hunt = RandomRuns::new(config);
    let observer = &mut ();
    let mut random = RandomRun::new(&hunt, SEED, observer);
    random.play_fault_phase().unwrap();
    let mut runner = Runner::new(random.runner().recording().clone(), &mut ());
    (0..MAX_STEPS)
        .map_while(|_| runner.step(&mut ()).then(|| look(runner.world())))
        .collect()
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
fn a_file_is_shown_as_its_compiled_store() {
    let [interpreted, compiled] = backup_with("boasts", "off").map(|store| watch(store, describe_picture));

    let is_rich = |picture: &String| picture.contains("a backup's length") && picture.contains("Applied");
    assert!(
        compiled.iter().any(is_rich),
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
fn by_default_a_card_shows_the_fields_of_its_server() {
    let cards = watch(without_status(), |world| {
        let server = world.node(NodeId(0)).as_server().unwrap();
        let names: Vec<_> = server.status().into_fields().iter().map(|field| field.name).collect();
        (names, server.lines())
    });

    let fields = ["is primary", "log", "applied", "data", "confirmed"];
    assert!(
        cards.iter().any(|(names, _)| *names == fields),
        "no card has {fields:?}: {cards:?}"
    );
    let lines: BTreeSet<_> = cards.iter().flat_map(|(_, lines)| lines).collect();
    assert!(
        lines.iter().any(|line| line.contains(" = ")),
        "no line has a value: {lines:#?}"
    );
}

/// Returns the arrows of a store that doesn't describe its messages, each as "kind: text".
fn default_arrows() -> BTreeSet<String> {
    let steps: Vec<Vec<String>> = watch(without_status(), |world| {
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
