//! The pictures of random play have no flaw, and show only what has happened.

use kvs_draw::stage::{Places, Stage, StageOptions};
use kvs_layout::{Item, LineKind, Panel, PanelKind, Sheet};
use kvs_player::{Command, Player};
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::time::Span;
use kvs_sim::{Input, Links, TraceEvent};

use crate::runs::run_on_page;
use crate::support::catalog;

/// These join the built-in stores.
const VARIANTS: [&str; 5] = [
    "replicated replicas=2 values=lww",
    "replicated replicas=30",
    "sharded-replicated shards=2 replicas=2 spares=0",
    "raft replicas=5",
    "primary-backup replicas=2",
];
const WIDTHS: [f64; 5] = [320.0, 360.0, 480.0, 720.0, 1_000.0];
const KEYS: [&str; 2] = ["cart", "savings-4711"];
const VALUES: [&str; 4] = ["milk", "€1,250.00", "コメントを投稿", "Donaudampfschifffahrt"];

fn pick<T: Copy>(items: &[T], random: &mut Stream) -> T {
    items[random.choose(items.len().try_into().unwrap()) as usize]
}

fn act_randomly(player: &mut Player, random: &mut Stream) {
    let servers: Vec<NodeId> = player.config().server_ids().collect();
    let clients: Vec<NodeId> = player.config().client_ids().collect();
    let server = pick(&servers, random);
    let client = pick(&clients, random);
    let key = Key::new(pick(&KEYS, random)).unwrap();
    let input = match random.choose(10) {
        0..3 => Input::call(
            client,
            KVSOperation::Put(key, Value::new(pick(&VALUES, random)).unwrap()),
            None,
        ),
        3..5 => Input::call(client, KVSOperation::Get(key), None),
        5 => Input::Crash(server),
        6 => Input::Restart(server),
        7 => Input::Cut(Links::pair(server, pick(&servers, random))),
        8 => Input::Cut(Links::pair(server, client)),
        _ => Input::HealAll,
    };
    // Some inputs are refused, such as a link from a server to itself.
    let _refused = player.apply(Command::input(input));
    let wait = Span::from_ms(pick(&[5, 30, 400, 3_000], random));
    let _changes = player.apply(Command::Seek(player.now() + wait)).unwrap();
    player.finish_seek();
}

/// Plays each store twice, and calls `check` with the player at each stop. The places last for one run, and there is one
/// for each of the [`WIDTHS`].
fn play_all_stores(mut check: impl FnMut(&str, &Player, &[Places; 5])) {
    const STOPS: usize = 8;
    let stores: Vec<&str> = catalog()
        .stores()
        .iter()
        .map(|store| store.name)
        .chain(VARIANTS)
        .collect();
    for (seed, store) in (0..).zip(stores.repeat(2)) {
        let mut random = Stream::new(seed, StreamPurpose::Workload);
        let mut player = run_on_page(&format!("zoo {store}\nrun 2s"));
        let places = Default::default();
        for stop in 1..=STOPS {
            act_randomly(&mut player, &mut random);
            check(&format!("{store}, seed {seed}, stop {stop}"), &player, &places);
        }
    }
}

#[test]
fn no_picture_of_random_play_has_a_flaw() {
    let mut flaws = Vec::new();

    play_all_stores(|case, player, places| {
        let live = StageOptions::for_free_play(player);
        let paper = live.clone().for_paper();
        for (width, places) in WIDTHS.into_iter().zip(places) {
            for stage in [
                Stage::within(places, player, &live, width, 440.0),
                Stage::new(player, &paper, width, 0.0),
            ] {
                let first = stage.sheet().flaws().into_iter().next();
                flaws.extend(first.map(|flaw| format!("{case}, at {width} px: {flaw}")));
            }
        }
    });

    assert!(flaws.is_empty(), "{flaws:#?}");
}

fn cards_of(sheet: &Sheet) -> Vec<&Panel> {
    let panels = sheet.items.iter().filter_map(|item| match item {
        Item::Panel(panel) if matches!(panel.kind, PanelKind::Card | PanelKind::DownCard) => Some(panel),
        _ => None,
    });
    panels.collect()
}

fn words_on(card: &Panel) -> Vec<&str> {
    let texts = card.children.iter().filter_map(|item| match item {
        Item::Text(text) => Some(text.words.as_str()),
        _ => None,
    });
    texts.collect()
}

/// Checks a line of the picture against the run. `ends` are the nodes that the cards at its ends name.
fn is_true(kind: LineKind, has_head: bool, ends: [NodeId; 2], player: &Player) -> bool {
    let world = player.world();
    let mut events = player.trace().iter().map(|entry| &entry.event);
    let is_cut = world.is_cut(ends[0], ends[1]) && world.is_cut(ends[1], ends[0]);
    match kind {
        LineKind::Wall => true,
        LineKind::Bar => world.is_cut(ends[0], ends[1]) && !is_cut,
        LineKind::Wire => !is_cut,
        LineKind::CutWire => is_cut,
        LineKind::FlyingArrow => world.unhandled().any(|envelope| [envelope.from, envelope.to] == ends),
        LineKind::Arrow | LineKind::FadedArrow if has_head => {
            events.any(|event| matches!(event, TraceEvent::Delivered { from, to, .. } if [*from, *to] == ends))
        }
        LineKind::Arrow | LineKind::FadedArrow => {
            events.any(|event| matches!(event, TraceEvent::Lost { from, to, .. } if [*from, *to] == ends))
        }
    }
}

#[test]
fn each_wire_arrow_crash_and_value_is_true_of_the_run() {
    let mut arrows = 0;

    play_all_stores(|case, player, _| {
        let options = StageOptions::default().for_paper();
        let sheet = Stage::new(player, &options, 1_000.0, 0.0).sheet();
        let mut cards = cards_of(&sheet);
        if cards.len() < player.config().servers as usize {
            return;
        }
        cards.sort_by_key(|card| card.nodes[0]);
        let node_of = |card: &Panel| player.names().node(words_on(card)[0]).unwrap();

        for item in &sheet.items {
            let Item::Line(line) = item else { continue };
            let ends = [0, 1].map(|end| node_of(cards[line.nodes[end]]));
            assert!(is_true(line.kind, line.has_head, ends, player), "{case}: {line:?}");
            arrows += usize::from(line.has_head);
        }
        for card in cards {
            let node = node_of(card);
            assert_eq!(card.kind == PanelKind::Card, player.world().is_up(node), "{case}");
            let Some(server) = player.world().node(node).as_server() else {
                continue;
            };
            let shown = words_on(card).concat();
            if !player.world().is_up(node) || server.hides_values() {
                continue;
            }
            let mut left_out = 0;
            for key in KEYS.map(|key| Key::new(key).unwrap()) {
                let is_stored = server.storage().contains_key(&key);
                for value in server.read(&key).values().unwrap_or_default() {
                    left_out += usize::from(is_stored && !shown.contains(value.as_str()));
                }
            }
            assert!(
                left_out == 0 || shown.contains(&format!("+{left_out} more")),
                "{case}: {left_out} values aren't in {shown}"
            );
        }
    });

    assert!(arrows > 200, "only {arrows} arrows");
}
