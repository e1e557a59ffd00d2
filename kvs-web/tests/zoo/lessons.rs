//! A story ends with its consequence and its cause, and the consequence is true.

use kvs_explain::lesson::{ConfirmedWrite, Consequence, ReplicaGroup};
use kvs_player::Command;
use kvs_process::model::{KVSOperation, Outcome, Value};
use kvs_process::process::{NodeId, Server};
use kvs_process::random::{Choose, Stream, StreamPurpose};
use kvs_process::store::Guarantee;
use kvs_process::time::Span;
use kvs_sim::world::World;
use kvs_sim::{Input, Links, Operation, Runner};

use crate::page::{ALICE_PUTS, ALICE_READS, BOB_PUTS, Page};

#[test]
fn a_stale_read_names_the_write_that_it_has_missed_and_the_wall() {
    let mut page = Page::open("replicated");

    page.press(ALICE_READS);

    let caption = page.run.caption();
    assert_eq!(caption.headline, "Alice reads `milk`: a stale read.");
    let cause = "Bob's `cart = eggs` was confirmed, but Berlin can't get it, because Tokyo is beyond the wall.";
    assert!(caption.reason.starts_with(cause), "{caption:?}");
    assert!(
        caption.reason.ends_with("2 messages."),
        "the cost isn't last: {caption:?}"
    );
}

#[test]
fn a_read_that_waits_behind_the_write_of_its_own_client_can_be_stale() {
    let mut page = Page::open("replicated?routing=round-robin");
    page.act(Input::Cut(Links::Between(
        (0..3).map(|server| vec![NodeId(server)]).collect(),
    )));
    page.send(ALICE_PUTS);

    page.press(ALICE_READS);

    assert_eq!(page.run.caption().headline, "Alice reads `milk`: a stale read.");
}

/// Lets Alice put `tea` and `jam` into Sharded + replicated, and then Bob put `rice` behind a wall. His write is the
/// last, but hers has the higher version.
fn write_around_a_wall() -> Page {
    let mut page = Page::open("sharded-replicated");
    let sides = [&["TokyoC"][..], &["BerlinC", "LimaC"]];
    let sides = sides.map(|side| side.iter().map(|name| page.node(name)).collect());
    page.act(Input::Cut(Links::Between(sides.into())));
    page.press(ALICE_PUTS);
    page.press(ALICE_PUTS);
    page.press(BOB_PUTS);
    page
}

#[test]
fn a_read_that_misses_the_loser_of_a_conflict_names_the_conflict() {
    let mut page = write_around_a_wall();
    page.act(Input::HealAll);

    page.press(ALICE_READS);

    let caption = page.run.caption();
    assert_eq!(caption.headline, "Alice reads `jam`: a confirmed write is lost.");
    assert!(caption.reason.contains("another write has won"), "{caption:?}");
}

#[test]
fn a_client_without_any_server_in_reach_is_told_about_each_fault() {
    let mut page = Page::open("raft");
    let inside = vec![page.node("Tokyo"), page.node("Bob")];
    let outside = vec![page.node("Berlin"), page.node("Lima"), page.node("Alice")];
    page.act(Input::Cut(Links::Between(vec![inside, outside])));
    page.act(Input::Crash(page.node("Tokyo")));

    page.follow(BOB_PUTS);

    let reason = page.run.caption().reason;
    assert!(reason.starts_with("Bob can't reach any server."), "{reason}");
    assert!(reason.contains("Tokyo is down."), "{reason}");
    assert!(reason.contains("Berlin and Lima are beyond the wall."), "{reason}");
}

#[test]
fn a_refusal_after_a_timeout_is_not_called_a_reply_without_asking() {
    let mut page = Page::open_published("two-phase");
    page.act(Input::Crash(page.node("Lima")));

    page.follow(ALICE_PUTS);

    let caption = page.run.caption();
    assert_eq!(caption.headline, "Alice is refused.");
    assert!(!caption.reason.contains("without asking"), "{caption:?}");
}

#[test]
fn a_crash_of_the_only_copy_names_the_lost_write() {
    let mut page = Page::open("local");

    page.act(Input::Crash(page.node("Berlin")));

    let caption = page.run.caption();
    assert_eq!(caption.headline, "A confirmed write is lost.");
    assert!(
        caption
            .reason
            .starts_with("Berlin crashed, and no server has Bob's `cart = eggs`"),
        "{caption:?}"
    );
}

#[test]
fn a_crash_of_the_last_copy_loses_a_write_although_a_concurrent_one_remains() {
    for (mut page, crashed, lost) in [
        (write_around_a_wall(), &["TokyoC"][..], "Bob's `cart = rice`"),
        (Page::open("replicated"), &["Lima", "Berlin"], "Alice's `cart = milk`"),
    ] {
        for server in crashed {
            page.act(Input::Crash(page.node(server)));
        }

        let caption = page.run.caption();
        assert_eq!(caption.headline, "A confirmed write is lost.", "{lost}");
        assert!(caption.reason.contains(lost), "{caption:?}");
    }
}

#[test]
fn a_write_on_a_disk_is_not_lost_in_a_crash() {
    let mut page = Page::open("local?journal=on");

    page.act(Input::Crash(page.node("Berlin")));

    assert_eq!(page.run.caption().headline, "Alice and Bob can't get a reply.");
}

#[test]
fn a_write_behind_a_wall_says_which_replicas_have_which_value() {
    let mut page = Page::open("replicated");

    page.press(ALICE_PUTS);

    let caption = page.run.caption();
    assert_eq!(
        caption.headline,
        "Alice's write is confirmed, but the replicas disagree."
    );
    let cause = "For `cart`, Berlin and Lima have `tea`, and Tokyo has `eggs`. Tokyo is beyond the wall.";
    assert!(caption.reason.starts_with(cause), "{caption:?}");
}

#[test]
fn a_write_without_a_reply_has_an_unknown_outcome_also_after_its_timeout() {
    let mut page = Page::open("local");
    page.act(Input::Crash(page.node("Berlin")));
    page.send(BOB_PUTS);

    page.wait(Span::from_secs(60));

    let caption = page.run.caption();
    assert_eq!(
        caption.headline,
        "Bob gets no reply: the outcome of the write is unknown."
    );
    assert!(caption.reason.contains("Berlin is down"), "{caption:?}");
}

const STORES: [&str; 8] = [
    "local",
    "replicated",
    "replicated?values=lww",
    "sharded",
    "sharded-replicated",
    "primary-backup",
    "raft",
    "raft?reads=local",
];
const SEEDS: u64 = 4;
const ACTIONS: usize = 12;
/// Long enough for a request to end, and for replicas that can reach each other to agree.
const SETTLING: Span = Span::from_secs(12);

/// Each claim is checked in another way than the one by which the page has found it.
#[test]
fn the_consequences_in_random_play_are_true_and_no_stale_read_is_missed() {
    let mut seen = [0; 4];
    for store in STORES {
        for seed in 0..SEEDS {
            let mut page = Page::open(store);
            page.run.preferences.stops_at_anomalies = false;
            let mut random = Stream::new(seed, StreamPurpose::Workload);
            for _ in 0..ACTIONS {
                let has_read = act_at_random(&mut page, &mut random);
                page.wait(SETTLING);

                let Some(lesson) = page.run.player.lesson() else {
                    continue;
                };
                let case = format!("{}: {}", page.run.link(), page.run.caption().headline);
                for consequence in &lesson.consequences {
                    seen[check(consequence, &page, &case)] += 1;
                }
                if has_read && misses_the_last_write(&page) {
                    let is_told = matches!(
                        lesson.consequences.first(),
                        Some(
                            Consequence::StaleRead { .. }
                                | Consequence::LostWrites { .. }
                                | Consequence::LostConflict(_)
                        )
                    );
                    assert!(is_told, "{case}");
                }
            }
        }
    }

    assert!(!seen.contains(&0), "a kind of consequence never came up: {seen:?}");
}

/// Returns whether the action is a read.
fn act_at_random(page: &mut Page, random: &mut Stream) -> bool {
    let player = &page.run.player;
    let server = NodeId(random.choose(player.config().servers));
    let input = match random.choose(8) {
        0 if player.world().is_up(server) => Input::Crash(server),
        0 => Input::Restart(server),
        1 => {
            let inside = vec![server, page.node("Bob")];
            let outside = player
                .world()
                .node_ids()
                .filter(|node| !inside.contains(node))
                .collect();
            Input::Cut(Links::Between(vec![inside, outside]))
        }
        2 => Input::HealAll,
        _ => page.run.request_buttons()[random.choose(4) as usize].input(player),
    };
    let is_read = matches!(&input, Input::Call { call, .. } if !call.op.is_write());
    page.apply(Command::input(input));
    is_read
}

/// Checks a consequence, and returns the index of its kind.
fn check(consequence: &Consequence, page: &Page, case: &str) -> usize {
    match consequence {
        Consequence::StaleRead { missed, .. } => {
            assert_eq!(page.holds(Guarantee::Linearizability), Some(false), "{case}");
            assert!(was_confirmed(missed, page), "{case}");
            0
        }
        Consequence::NonMonotonicRead { .. } => {
            assert_eq!(page.holds(Guarantee::Linearizability), Some(false), "{case}");
            0
        }
        Consequence::LostWrites { lost, .. } => {
            for lost in lost {
                assert!(was_confirmed(lost, page) && !comes_back(lost, page), "{case}");
            }
            1
        }
        Consequence::Discarded(conflicts) => {
            for conflict in conflicts {
                let lost = conflict.loser().unwrap();
                assert!(was_confirmed(lost, page) && !comes_back(lost, page), "{case}");
            }
            1
        }
        Consequence::LostConflict(lost) => {
            assert!(was_confirmed(lost, page) && !comes_back(lost, page), "{case}");
            1
        }
        Consequence::LateWrite { client, write, .. } => {
            let late = ConfirmedWrite {
                client: *client,
                write: write.clone(),
            };
            assert!(!was_confirmed(&late, page) && comes_back(&late, page), "{case}");
            3
        }
        Consequence::Disagreement { groups, .. } => {
            assert!(groups.len() > 1, "{case}");
            for ReplicaGroup { replicas, values } in groups {
                let expected: Vec<&str> = values.iter().map(Value::as_str).collect();
                for replica in replicas {
                    assert_eq!(groceries_in_cart(*replica, page.run.player.world()), expected, "{case}");
                }
            }
            2
        }
        Consequence::Agreement { values, .. } => {
            let world = page.run.player.world();
            let running = page
                .run
                .player
                .config()
                .server_ids()
                .filter(|server| world.is_up(*server));
            let expected: Vec<&str> = values.iter().map(Value::as_str).collect();
            // Servers of other shards have no cart.
            for cart in running
                .map(|server| groceries_in_cart(server, world))
                .filter(|cart| !cart.is_empty())
            {
                assert_eq!(cart, expected, "{case}");
            }
            3
        }
        Consequence::Resolution { siblings, .. } => {
            let player = &page.run.player;
            let servers = player.config().server_ids();
            let mut carts = servers.map(|server| groceries_in_cart(server, player.world()));
            let is_new = |item: &str| siblings.iter().all(|sibling| sibling.as_str() != item);
            assert!(carts.any(|cart| matches!(cart[..], [item] if is_new(item))), "{case}");
            3
        }
    }
}

/// Finds a server's values in the text that its menu shows, in alphabetical order.
fn groceries_in_cart(server: NodeId, world: &World) -> Vec<&'static str> {
    const GROCERIES: [&str; 8] = ["eggs", "figs", "jam", "milk", "nuts", "oats", "rice", "tea"];
    let lines = world.node(server).as_server().unwrap().lines();
    let cart = lines.iter().find(|line| line.starts_with("cart"));
    GROCERIES
        .into_iter()
        .filter(|item| cart.is_some_and(|cart| cart.contains(item)))
        .collect()
}

fn was_confirmed(ConfirmedWrite { client, write }: &ConfirmedWrite, page: &Page) -> bool {
    let put = KVSOperation::Put(write.key.clone(), write.value.clone().unwrap());
    let mut operations = page.run.player.history().latest(page.run.player.now());
    operations.any(|operation| operation.client() == *client && *operation.op() == put && operation.is_answered())
}

/// Repairs a copy of the run, and returns whether a server then has the write.
fn comes_back(lost: &ConfirmedWrite, page: &Page) -> bool {
    let player = &page.run.player;
    let mut sim = Runner::until(player.recording().clone(), player.now())
        .replay()
        .sim()
        .clone();
    sim.apply(&Input::HealAll, &mut ()).unwrap();
    for server in player
        .config()
        .server_ids()
        .filter(|server| !player.world().is_up(*server))
    {
        sim.apply(&Input::Restart(server), &mut ()).unwrap();
    }
    sim.advance_to(player.now() + SETTLING, &mut ());

    let entry = format!("{} = ", lost.write.key);
    let value = lost.write.value.as_ref().unwrap().as_str();
    let servers = player
        .config()
        .server_ids()
        .filter_map(|server| sim.world().node(server).as_server());
    servers
        .flat_map(Server::lines)
        .any(|line| line.starts_with(&entry) && line.contains(value))
}

/// Whether the latest request is an answered read that lacks the value of the put before it. Requests don't overlap
/// here, so that is wrong, unless a put without a reply explains what was read.
fn misses_the_last_write(page: &Page) -> bool {
    let mut operations = page.run.player.history().latest(page.run.player.now());
    let read = operations.next().unwrap();
    let Outcome::Ok(response) = &read.ended.as_ref().unwrap().outcome else {
        return false;
    };
    let found = response.values().unwrap();

    let puts: Vec<_> = operations
        .filter(|put| put.op().is_write() && put.op().key() == read.op().key())
        .collect();
    let is_found = |put: &Operation| found.contains(put.op().puts()[0].1);
    let Some(last) = puts.iter().find(|put| put.is_answered()) else {
        return false;
    };
    !is_found(last) && !puts.iter().filter(|put| !put.is_answered()).any(|put| is_found(put))
}
