//! The figures: they can be drawn for every run, and what they show is what has happened.

use std::fs;
use std::path::Path;

use kvs_draw::command::Command;
use kvs_draw::figure::{DisplayMode, Drawing, FigureOptions, draw, to_svg};
use kvs_draw::markup::Element;
use kvs_draw::player::Player;
use kvs_process::store::Figure;
use kvs_process::time::Time;
use kvs_sim::check::play;
use kvs_sim::schedule::Schedule;

use crate::drawing::{attribute, extent, misfits_in, parts, texts};
use crate::support::{catalog, parse_schedule};

const SCENES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../book/src/scenes");
const RUNS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/runs");
const SCHEDULES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../kvs-sim/tests/schedules");

/// Reads a run that tests know in detail. Those of the book change with its text.
pub(crate) fn saved(name: &str) -> Schedule {
    parse_schedule(&fs::read_to_string(Path::new(RUNS).join(name).with_extension("kvs")).unwrap()).unwrap()
}

/// Returns a player at the end of a schedule's first half.
pub(crate) fn played(schedule: &Schedule) -> Player {
    let outcome = play(schedule, &mut ());
    assert_eq!(outcome.failure, None);
    let mut player = Player::at(outcome.recording, outcome.end);
    player.finish_seek();
    player
}

pub(crate) fn run(text: &str) -> Player {
    played(&parse_schedule(text).unwrap())
}

/// Returns a schedule whose nodes have the longer names that the page gives them.
fn as_on_page(schedule: &Schedule) -> Schedule {
    let mut schedule = schedule.clone();
    schedule.config.store = schedule.config.store.map(|store| store.with_plain_names());
    schedule
}

pub(crate) fn run_on_page(text: &str) -> Player {
    played(&as_on_page(&parse_schedule(text).unwrap()))
}

fn wide(figure: Figure, player: &Player) -> Drawing {
    draw(figure, player, &FigureOptions::new(780.0, 290.0))
}

/// Returns the texts that leave their figure or overlap, in all figures, on a phone and in a book.
fn misfits(what: &str, player: &Player, hidden: &[String]) -> Vec<String> {
    let mut found = Vec::new();
    for (figure, width) in Figure::ALL
        .into_iter()
        .flat_map(|figure| [(figure, 340.0), (figure, 720.0)])
    {
        let drawing = draw(
            figure,
            player,
            &FigureOptions {
                hidden,
                ..FigureOptions::new(width, 270.0)
            },
        );
        assert!(drawing.description.len() > figure.title().len(), "{what}, {figure:?}");
        found.extend(
            misfits_in(&drawing, width)
                .iter()
                .map(|it| format!("{what}, {figure:?}, {width} px: {it}")),
        );
    }
    found
}

fn assert_fits(what: &str, player: &Player) {
    assert_eq!(misfits(what, player, &[]), [""; 0]);
}

#[test]
fn no_text_overlaps_another_or_leaves_a_figure_in_any_scene_or_scenario() {
    let mut found = Vec::new();
    let entries = [SCENES, SCHEDULES]
        .into_iter()
        .flat_map(|folder| fs::read_dir(folder).unwrap());
    for path in entries.map(|entry| entry.unwrap().path()) {
        if path.extension().is_some_and(|extension| extension == "kvs") {
            let name = path.file_stem().unwrap().to_str().unwrap();
            let schedule = parse_schedule(&fs::read_to_string(&path).unwrap()).unwrap();
            for half in schedule.parts() {
                found.extend(misfits(name, &played(&as_on_page(half)), &schedule.header.hidden));
            }
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn every_figure_fits_for_every_store_also_when_rewound() {
    for store in catalog().stores() {
        assert_fits(store.name, &run_on_page(&format!("zoo {}", store.name)));
        let mut player = run_on_page(&format!("zoo {}\ntraffic every 100ms\nrun 2s", store.name));
        assert_fits(store.name, &player);
        let _changes = player.apply(Command::Seek(Time::from_us(700_000))).unwrap();
        assert_fits(store.name, &player);
    }
}

#[test]
fn a_figure_depends_on_the_moment_and_not_on_the_way_to_it() {
    let schedule = saved("split_brain");
    let mut rewound = played(&schedule);
    let (recording, at) = (rewound.recording().clone(), Time::from_us(1_000_000));
    let _at_the_end = wide(Figure::Logs, &rewound);
    let _changes = rewound.apply(Command::Seek(at)).unwrap();
    for figure in Figure::ALL {
        // Only the space-time diagram may draw a part of what is still to come.
        let [back, forth] = [&rewound, &Player::at(recording.clone(), at)].map(|player| wide(figure, player));
        assert_eq!(back.description, forth.description);
        assert!(figure == Figure::Time || back == forth, "{figure:?}");
    }
}

#[test]
fn the_duplicate_and_the_wrong_read_are_red_and_the_innocent_writes_are_not() {
    let drawing = wide(Figure::Time, &played(&saved("late_duplicate")));
    let bars = parts(&drawing).filter(|part| !attribute(part, "data-operation").is_empty());
    let red = bars
        .filter(|bar| attribute(bar, "class").contains("f-bad"))
        .map(|bar| bar.children[0].text.as_str());
    assert_eq!(red.collect::<Vec<_>>(), ["get x → 1"]);
    assert!(
        texts(&drawing, "f-bad")
            .iter()
            .any(|text| text.starts_with("duplicate of put x=1"))
    );
}

#[test]
fn a_request_that_is_held_and_released_is_one_arrow_and_no_retry() {
    let player = run("zoo local\nhold Request\nput x=1\nrun 100ms\nrelease Request\nrun 1s\nexpect C1 ok");
    let drawing = wide(Figure::Time, &player);
    assert_eq!(
        parts(&drawing)
            .filter(|part| !attribute(part, "data-id").is_empty())
            .count(),
        2
    );
    assert!(!texts(&drawing, "").iter().any(|text| text.contains("retry")));
}

#[test]
fn each_reply_to_a_request_for_several_shards_has_its_request() {
    let player = run(
        "zoo sharded-causal shards=3 replicas=1 spares=0 retry-after=60s\nhold Request C1->S3\n\
                      mget cash card\nrun 200ms\nC2: put cash=0 expect ok\nC2: put card=100 expect ok\n\
                      release Request C1->S3\nrun 500ms",
    );
    let svg = to_svg(Figure::Time, &player, &FigureOptions::new(780.0, 290.0));
    assert_eq!(
        ["Request C1 → S3", "Response S3 → C1"].map(|arrow| svg.matches(arrow).count()),
        [1, 1]
    );
}

#[test]
fn a_file_has_all_entries_of_long_logs_and_a_screen_marks_the_cut() {
    let puts = "put x=2 -> S1 expect ok\n".repeat(9);
    let player = run(&format!(
        "zoo raft\nfire Election S1\nrun 500ms\nput x=1 expect ok\nrun 200ms\ncrash S3\n{puts}"
    ));
    let on_screen = wide(Figure::Logs, &player);
    assert!(
        ["◂ 5 more", "◂ ends at 2"]
            .iter()
            .all(|mark| texts(&on_screen, "").contains(mark))
    );
    let file = draw(
        Figure::Logs,
        &player,
        &FigureOptions {
            mode: DisplayMode::File,
            ..FigureOptions::new(375.0, 280.0)
        },
    );
    assert_eq!(texts(&file, "f-term1").len(), 11 + 11 + 2);
}

#[test]
fn a_crowded_diagram_has_the_same_arrows_in_few_elements_while_the_run_plays() {
    let options = "replicas=5 latency-min=500ms latency-max=1500ms gossip-interval=90ms";
    let mut player = run(&format!("zoo replicated {options}\ntraffic every 250ms\nrun 6s"));
    let count = |player: &Player| {
        let drawing = wide(Figure::Time, player);
        let arrows: Vec<_> = parts(&drawing)
            .filter(|part| attribute(part, "class").contains("f-arrow"))
            .collect();
        (
            arrows.len(),
            arrows
                .iter()
                .map(|path| attribute(path, "d").matches('M').count())
                .sum::<usize>(),
        )
    };
    let (elements, arrows) = count(&player);
    let _changes = player.apply(Command::Play).unwrap();
    assert!(elements == arrows && arrows > 32, "{elements}, {arrows}");
    assert!(
        count(&player).0 < 10 && count(&player).1 == arrows,
        "{:?}",
        count(&player)
    );
}

#[test]
fn a_refusal_is_not_green() {
    let player = run("zoo versioned\nput x=1 @5 expect refused");
    for figure in Figure::ALL {
        assert!(
            !parts(&wide(figure, &player)).any(|part| attribute(part, "class").contains("f-good")),
            "{figure:?}"
        );
    }
    assert!(wide(Figure::Time, &player).description.contains("refused"));
}

#[test]
fn the_load_chart_has_the_retries_and_the_real_length_of_the_queue() {
    let player = played(&saved("stays_down"));
    let drawing = wide(Figure::Load, &player);
    let number = |start: &str| {
        let rest = texts(&drawing, "")
            .into_iter()
            .filter_map(|text| Some(text.split_once(start)?.1));
        rest.map(|rest| rest.parse::<usize>().unwrap()).max().unwrap()
    };
    assert!((80..=120).contains(&number("new requests: ")) && number("retries: ") > 200);
    assert_eq!(number("answered in time: "), 0);
    let queue = player.world().queue_length(kvs_process::process::NodeId(0));
    assert!(queue > 1_000 && number("queue: ") == queue - 1, "{queue}");
}

/// Returns the extent of the first text that begins like this.
fn place_of(drawing: &Drawing, start: &str) -> [f64; 3] {
    let found = parts(drawing).find(|part| part.tag == "text" && part.text.starts_with(start));
    extent(found.unwrap_or_else(|| panic!("no `{start}` in {:?}", texts(drawing, ""))))
}

#[test]
fn a_curve_of_the_load_ends_at_the_value_in_its_label() {
    for name in ["five_are_slower", "almost_full", "slow_leader"] {
        let drawing = wide(Figure::Load, &played(&saved(name)));
        // How high a curve ends, and the number in its label.
        let end = |class: &str, label: &str| {
            let path = parts(&drawing).find(|part| attribute(part, "class") == class).unwrap();
            let text = texts(&drawing, "")
                .into_iter()
                .find_map(|text| text.strip_prefix(label))
                .unwrap();
            [attribute(path, "d").rsplit(' ').next().unwrap(), text].map(|number| number.parse::<f64>().unwrap())
        };
        let area = parts(&drawing)
            .find(|part| attribute(part, "class") == "f-area f-hue0")
            .unwrap();
        let zero: f64 = attribute(area, "d").rsplit(' ').next().unwrap().parse().unwrap();
        let [y, new] = end("f-stroke f-hue0", "new requests: ");
        let [good_y, good] = end("f-stroke f-thick f-good", "answered in time: ");
        assert!(
            (new * (zero - good_y) / (zero - y) - good).abs() < 2.0,
            "{name}: {good} of {new}"
        );
    }
}

#[test]
fn a_read_with_a_clock_that_is_behind_lands_before_the_write_and_its_value() {
    let drawing = wide(Figure::Lanes, &played(&saved("clock_set_back")));
    let middle = |start| place_of(&drawing, start)[..2].iter().sum::<f64>() / 2.0;
    let lock = parts(&drawing).find(|part| part.tag == "rect" && attribute(part, "class").contains("f-dashed"));
    let locked: f64 = attribute(lock.unwrap(), "x").parse().unwrap();
    assert!(middle("reads as of here") < middle("write x") && middle("write x") < locked && locked < middle("read x"));
}

#[test]
fn transactions_begin_with_the_lanes_and_values_of_their_scene() {
    let schedule = "zoo transactions\nnames C1=Ann C2=Bob\nAnn: txn put a=1, put b=2 expect ok\nrun 2s\nBob: begin";
    let player = Player::at(run(schedule).recording().clone(), Time::from_us(2_000_000));
    assert_eq!(
        texts(&wide(Figure::Lanes, &player), ""),
        ["Ann", "Bob", "What the store holds", "a", "1", "b", "2"]
    );
}

#[test]
fn a_confirmation_names_the_backup_that_has_the_write() {
    let drawing = wide(Figure::Time, &played(&saved("copy_then_answer")));
    assert!(place_of(&drawing, "after the copy on S2")[0] < place_of(&drawing, "after the copy on S3")[0]);
}

#[test]
fn the_ring_counts_the_keys_that_servers_have_handed_over() {
    let start = "zoo sharded routing=sticky virtual-nodes=4\nfill 60\nsettle\n";
    let held = |player: &Player| {
        player
            .world()
            .node(kvs_process::process::NodeId(3))
            .as_server()
            .unwrap()
            .lines()
            .len()
    };
    let player = run(&format!("{start}join S4\nsettle"));
    assert!(held(&run(start)) == 0 && held(&player) > 0);
    assert!(
        wide(Figure::Ring, &player)
            .description
            .contains(&format!("On the ring, {} of 60 keys move", held(&player)))
    );
}

#[test]
fn the_disk_lists_the_files_of_each_storage_engine() {
    for (options, file) in [
        ("engine=memory", "empty"),
        ("engine=flat-file", "store.jsonl: "),
        (
            "engine=flat-file flat-file=rewrite-in-place write-back=10s",
            "not synced",
        ),
        ("engine=embedded", "wal-"),
    ] {
        let player = run(&format!("zoo versioned {options}\nput x=a @0 expect ok"));
        let drawing = wide(Figure::Disk, &player);
        assert!(
            place_of(&drawing, file)[2] > place_of(&drawing, "S1's disk")[2],
            "{options}"
        );
        assert_fits(options, &player);
    }
}

#[test]
fn positions_on_the_time_axis_lead_back_to_their_instants() {
    let player = played(&saved("stale_read"));
    let axis = wide(Figure::Time, &player).axis.unwrap();
    for time in (0..player.now().as_us()).step_by(37_001).map(Time::from_us) {
        assert!(
            axis.time_at(axis.position_of_time(time)).as_us().abs_diff(time.as_us()) <= 1,
            "{time}"
        );
    }
    assert_eq!([-50.0, 5_000.0].map(|x| axis.time_at(x)), [Time::ZERO, player.now()]);
}

#[test]
fn hidden_nodes_and_messages_are_left_out() {
    let schedule = parse_schedule("zoo primary-backup\nhide VS Replicate\nput x=1 expect ok").unwrap();
    let player = played(&schedule);
    let has = |view: FigureOptions<'_>, word: &str| to_svg(Figure::Time, &player, &view).contains(word);
    for word in [">VS<", "Replicate S1"] {
        assert!(has(FigureOptions::new(780.0, 290.0), word), "{word}");
        assert!(
            !has(
                FigureOptions {
                    hidden: &schedule.header.hidden,
                    ..FigureOptions::new(780.0, 290.0)
                },
                word
            ),
            "{word}"
        );
    }
}

#[test]
fn given_names_survive_printing() {
    let schedule = parse_schedule("zoo raft\nnames C1=Alice S2=Lima\nfigure time\nAlice: put x=1\ncrash S2").unwrap();
    let printed = schedule.to_string();
    assert!(
        printed.contains("names C1=Alice S2=Lima\nfigure time\n") && printed.contains("crash Lima"),
        "{printed}"
    );
    for wrong in [
        "names C1=S2",
        "names C9=Alice",
        "names C1=Bob C2=bob",
        "names",
        "figure pie",
        "hide Nothing",
    ] {
        assert!(parse_schedule(wrong).is_err(), "{wrong}");
    }
}

#[test]
fn the_messages_of_every_store_have_their_own_look() {
    for store in catalog().stores() {
        let player = run(&format!("zoo {}\ntraffic every 100ms\nrun 2s", store.name));
        for entry in player.trace() {
            if let kvs_sim::TraceEvent::Sent { message, .. } = &entry.event
                && message.is_between_nodes()
            {
                let label = message.label();
                assert!(
                    label.is_idle || label.look().name == label.kind,
                    "{}: {}",
                    store.name,
                    label.kind
                );
            }
        }
    }
}

#[test]
fn the_log_of_a_users_store_is_drawn() {
    let file = include_str!("../../kvs-lesson/templates/followers.rs");
    let store = kvs_interpreter::load("followers.rs", file).unwrap();
    let player = played(&Schedule::parse_for("put x=1 expect ok\nrun 500ms", &store.config()).unwrap());
    let description = wide(Figure::Logs, &player).description;
    assert!(
        description.contains("S2, follower, term 1; 1: put x=1, committed"),
        "{description}"
    );
}

/// The texts of one scene's figure of each kind, from top to bottom, and what a screen reader says.
#[test]
fn figures_match_the_approved_ones() {
    for name in [
        "stale_read",
        "raft_diverged_logs",
        "chosen_value_survives",
        "two_siblings",
        "growing_pains",
        "nobody_on_call",
        "twice_the_servers",
        "ack_before_sync",
    ] {
        let schedule = saved(name);
        let drawing = wide(schedule.header.figure.unwrap(), &played(&schedule));
        let mut found: Vec<&Element> = parts(&drawing).filter(|part| part.tag == "text").collect();
        let place = |text: &Element| ["y", "x"].map(|name| attribute(text, name).parse::<f64>().unwrap());
        found.sort_by(|one, other| place(one).partial_cmp(&place(other)).unwrap());
        let line = |text: &Element| format!("{:.0?} {} | {}\n", place(text), text.text, attribute(text, "class"));
        insta::assert_snapshot!(
            name,
            found.into_iter().map(line).collect::<String>() + &drawing.description
        );
    }
}

#[test]
fn a_held_message_ends_between_two_lines_without_a_head() {
    let player = run("zoo replicated retry-after=60s\nhold Request C1->R2\nC1: get x -> R2\nrun 200ms");
    let drawing = wide(Figure::Time, &player);
    let held = parts(&drawing)
        .find(|part| attribute(part, "class").contains("f-dashed"))
        .unwrap();
    let corners: Vec<&str> = attribute(held, "d").split('L').collect();
    assert_eq!(corners.len(), 2);
    let end: f64 = corners[1].split_once(' ').unwrap().1.parse().unwrap();
    let [above, below] = ["R1", "R2"].map(|name| extent(parts(&drawing).find(|part| part.text == name).unwrap())[2]);
    assert!(
        (above + 15.0..below - 15.0).contains(&end),
        "{end} between {above} and {below}"
    );
}
