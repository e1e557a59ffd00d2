//! What pictures show of a file's servers, timers and messages.

use kvs_interpreter::load;
use kvs_process::message::{Label, Message};
use kvs_process::store::ClusterConfig;
use kvs_sim::Runner;
use kvs_sim::explore::{RandomRun, RandomRuns};
use kvs_sim::world::World;
use kvs_zoo::NodeId;

use super::{BACKUP, backup_with};

/// Calls `look` after each step of a random run.
fn watch<T>(config: ClusterConfig, look: impl Fn(&World) -> T) -> Vec<T> {
    let hunt = RandomRuns::new(config);
    let observer = &mut ();
    let mut random = RandomRun::new(&hunt, 3, observer);
    random.play_fault_phase().unwrap();
    let mut runner = Runner::new(random.runner().recording().clone(), &mut ());
    (0..300)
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
        "the run must reach the file's code for drawing"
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
    assert!(cards.iter().any(|(names, _)| *names == fields));
    let mut lines = cards.iter().flat_map(|(_, lines)| lines);
    assert!(lines.any(|line| line.contains(" = ")));
}

#[test]
fn by_default_an_arrow_shows_the_variant_of_its_message() {
    let steps: Vec<Vec<String>> = watch(without_status(), |world| {
        labels(world).map(|label| format!("{}: {label}", label.kind)).collect()
    });

    let arrows = steps.concat();
    let is_whole = |label: &String| label.starts_with("Log: Log [#") && label.matches('#').count() == 4;
    assert!(arrows.iter().any(is_whole), "a long message keeps its values");
    assert!(arrows.iter().any(|label| label.starts_with("Stored: Stored(")));
}
