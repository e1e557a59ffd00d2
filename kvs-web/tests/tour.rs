//! The suggested steps lead a visitor through the five stores of the original KVS Zoo. Each run shows what its store
//! gains and what it gives up.
//!
//! `openings` has a snapshot of the words. These tests check the same facts in the servers' data and the clients'
//! history, without the narrator.

use kvs_explain::contents;
use kvs_player::Command;
use kvs_process::model::Outcome;
use kvs_process::time::Span;
use kvs_web::model::guide::Suggestion;
use kvs_web::model::route::PageRoute;
use kvs_web::model::zoo::PRESETS;

use crate::page::{ALICE_PUTS, ALICE_READS, BOB_READS, Page, library};

/// Takes the suggested step, which must be this one, and goes to its result.
#[track_caller]
fn take(page: &mut Page, expected: &str) {
    page.apply(Command::SkipRounds);
    let Suggestion::Step { instruction, input, .. } = page.run.suggestion() else {
        panic!("no step is suggested")
    };
    assert_eq!(instruction, expected);
    page.apply(Command::input(input));
    page.apply(Command::SkipRounds);
}

/// Returns the outcome of a client's last request.
fn outcome(page: &Page, client: &str) -> String {
    let operation = page.run.player.last_operation_of(page.node(client)).unwrap();
    operation.ended.as_ref().unwrap().outcome.to_string()
}

/// Returns the last write that has been confirmed to any client.
fn latest_write(page: &Page) -> String {
    let player = &page.run.player;
    let mut requests = player.history().latest(player.now());
    let write = requests.find(|request| request.op().is_write() && request.is_answered());
    write.unwrap().op().to_string()
}

/// Returns the servers that are up and have an entry that begins with this text.
fn holders<'a>(page: &'a Page, entry: &str) -> Vec<&'a str> {
    let player = &page.run.player;
    let has_entry = |server: &_| {
        contents(player.world(), *server)
            .iter()
            .any(|line| line.starts_with(entry))
    };
    let servers = player.config().server_ids().filter(has_entry);
    servers.map(|server| player.names().name(server)).collect()
}

/// Whether a read gets no reply, however long its client waits.
fn read_fails(page: &mut Page, button: usize) -> bool {
    page.send(button);
    page.wait(Span::from_secs(30));
    let player = &page.run.player;
    let read = player.history().latest(player.now()).next().unwrap();
    !matches!(read.ended.as_ref().unwrap().outcome, Outcome::Ok(_))
}

#[test]
fn local_returns_the_latest_write_until_a_crash_loses_it() {
    let mut page = Page::open("local");
    assert_eq!(holders(&page, "cart"), ["Berlin"]);

    take(&mut page, "let Alice read");
    assert_eq!(latest_write(&page), "put cart=eggs");
    assert_eq!(outcome(&page, "Alice"), "eggs");

    take(&mut page, "crash Berlin");
    assert!(read_fails(&mut page, ALICE_READS));
}

#[test]
fn replicated_answers_behind_a_wall_and_after_a_crash_but_has_a_stale_read() {
    let mut page = Page::open("replicated");
    assert_eq!([outcome(&page, "Alice"), outcome(&page, "Bob")], ["ok", "ok"]);
    assert_eq!(holders(&page, "cart = milk"), ["Berlin", "Lima"]);
    assert_eq!(holders(&page, "cart = eggs"), ["Tokyo"]);

    take(&mut page, "let Alice read");
    assert_eq!(latest_write(&page), "put cart=eggs");
    assert_eq!(outcome(&page, "Alice"), "milk");

    take(&mut page, "heal the wall");
    assert_eq!(holders(&page, "cart = {eggs, milk}"), ["Berlin", "Tokyo", "Lima"]);

    take(&mut page, "crash Berlin");
    take(&mut page, "let Alice read");
    assert_eq!(outcome(&page, "Alice"), "{eggs, milk}");
}

#[test]
fn sharded_spreads_the_keys_but_loses_those_of_a_server_that_crashes() {
    let mut page = Page::open("sharded");
    for (key, server) in [("price", "Berlin"), ("pin", "Tokyo"), ("cart", "Lima")] {
        assert_eq!(holders(&page, key), [server]);
    }

    take(&mut page, "let Alice read");
    assert_eq!(outcome(&page, "Alice"), "eggs");

    take(&mut page, "crash Lima");
    assert_eq!(holders(&page, "cart"), [""; 0]);
    assert!(read_fails(&mut page, ALICE_READS));
}

#[test]
fn sharded_replicated_spreads_the_keys_and_has_them_after_a_crash() {
    let mut page = Page::open("sharded-replicated");
    assert_eq!(holders(&page, "pin"), ["BerlinA", "TokyoA", "LimaA"]);
    assert_eq!(holders(&page, "price"), ["BerlinB", "TokyoB", "LimaB"]);
    assert_eq!(holders(&page, "cart"), ["BerlinC", "TokyoC", "LimaC"]);

    take(&mut page, "crash BerlinC");
    take(&mut page, "let Alice read");
    assert_eq!(holders(&page, "cart = eggs"), ["TokyoC", "LimaC"]);
    assert_eq!(outcome(&page, "Alice"), "eggs");
}

#[test]
fn sharded_replicated_has_a_stale_read_before_the_gossip_arrives() {
    let mut page = Page::open("sharded-replicated");
    page.send(ALICE_PUTS);
    page.wait(Span::from_ms(120));
    assert_eq!(latest_write(&page), "put cart=tea");

    assert_eq!(page.press(BOB_READS), "eggs");
}

#[test]
fn linearizable_returns_the_latest_write_with_two_acceptors_and_nothing_with_one() {
    let mut page = Page::open("linearizable");

    take(&mut page, "crash Acceptor2");
    take(&mut page, "let Bob read");
    assert_eq!(latest_write(&page), "put cart=milk");
    assert_eq!(outcome(&page, "Bob"), "milk");

    take(&mut page, "crash Acceptor3");
    assert!(read_fails(&mut page, BOB_READS));
}

#[test]
fn the_rounds_of_all_five_stores_play_in_a_minute_and_a_half() {
    const FRAME_MS: u32 = 100;
    let mut total_ms = 0;
    for store in PRESETS {
        let mut page = Page::open(store);
        page.apply(Command::Play);
        loop {
            match page.run.suggestion() {
                Suggestion::Watch => {
                    assert!(page.run.player.is_playing(), "{store} stops in the middle of a step");
                    let _changes = page.run.advance(FRAME_MS.into(), || true).unwrap();
                    total_ms += FRAME_MS;
                }
                Suggestion::Step { input, .. } => page.apply(Command::input(input)),
                Suggestion::GoOn(_) => break,
                other => panic!("{store} suggests {other:?}"),
            }
        }
    }

    assert!(total_ms <= 90_000, "{total_ms} ms");
}

#[test]
fn each_link_in_the_table_of_trade_offs_opens_the_store_of_its_row() {
    let origins = include_str!("../../book/src/reference/origins.md");
    let (_, section) = origins.split_once("### Its trade-offs").unwrap();

    for store in PRESETS {
        let first_cell = format!("| {} |", library().catalog().get(store).title);
        let row = section.lines().find(|line| line.starts_with(&first_cell)).unwrap();
        let links: Vec<&str> = row.split("index.html#").skip(1).collect();
        assert!(!links.is_empty(), "{store} has no link");

        for link in links {
            let (fragment, _) = link.split_once(')').unwrap();
            let Ok(PageRoute::Run(start)) = PageRoute::parse(fragment, library()) else {
                panic!("{fragment} is no run")
            };
            let mut runs = [&start.recording].into_iter().chain(&start.second);
            assert!(runs.any(|run| run.config.name() == store), "{fragment} lacks {store}");
        }
    }
}
