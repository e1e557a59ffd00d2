//! The disk panel, the forecast of a power loss, and the clerk's explanations, tested without a browser.

use kvs_core::disk::{Disk, Honesty};
use kvs_core::process::NodeId;
use kvs_core::server::Server;
use kvs_core::storage::journal::Journal;
use kvs_core::zoo::catalog;
use kvs_draw::command::Command;
use kvs_draw::disk_view::{File, FilePart, Location, Platter, size, unsynced};
use kvs_draw::player::Player;
use kvs_sim::Input;
use kvs_sim::schedule::Schedule;
use kvs_web::model::clerk_thoughts::thoughts;
use kvs_web::model::compare::ComparisonLink;
use kvs_web::model::power_loss::{Aftermath, aftermath};

/// Runs a schedule, and returns a player at its end.
fn player(text: &str) -> Player {
    let outcome = Schedule::parse(text).unwrap_or_else(|error| panic!("{error}")).run(&mut ());
    assert_eq!(outcome.failure, None);
    let mut player = Player::new(outcome.recording.clone());
    let _changes = player.apply(Command::Seek(outcome.end)).expect("a seek");
    player
}

// ---- disk content

fn places(file: &File) -> Vec<(Location, Vec<String>)> {
    let lines = |part: &FilePart| part.rows.iter().flat_map(|row| row.lines.clone()).collect();
    file.parts.iter().map(|part| (part.location, lines(part))).collect()
}

fn synced(disk: &mut Disk) {
    disk.reach_medium(disk.last_write());
}

#[test]
fn synced_and_unsynced_data_are_separate_parts() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("store", b"one\ntwo\n");
    synced(&mut disk);
    assert_eq!(unsynced(&disk), None);
    disk.append("store", b"three\n");
    let platter = Platter::of(&disk);
    assert_eq!(
        places(&platter.files[0]),
        [(Location::Synced, vec!["one".into(), "two".into()]), (Location::Unsynced, vec!["three".into()])]
    );
    assert_eq!(platter.waiting, ["append 6 B to store"]);
    assert_eq!(unsynced(&disk), Some("6 B unsynced".into()));
    assert!(!platter.lies);
}

#[test]
fn a_replaced_file_shows_both_contents_until_the_rename_is_synced() {
    let mut disk = Disk::new(Honesty::Honest);
    disk.append("store", b"old\n");
    synced(&mut disk);
    disk.append("new", b"newer\n");
    disk.rename("new", "store");
    let platter = Platter::of(&disk);
    let [store] = platter.files.as_slice() else { panic!("{platter:?}") };
    assert_eq!(places(store), [(Location::Unsynced, vec!["newer".into()]), (Location::Old, vec!["old".into()])]);
    assert_eq!(platter.waiting, ["append 6 B to new", "rename new to store"]);
    synced(&mut disk);
    assert_eq!(places(&Platter::of(&disk).files[0]), [(Location::Synced, vec!["newer".into()])]);
}

#[test]
fn unsynced_creations_and_removals_of_files_are_marked() {
    let mut disk = Disk::new(Honesty::Lying);
    disk.append("gone", b"x");
    synced(&mut disk);
    disk.remove("gone");
    assert_eq!(unsynced(&disk), Some("1 change unsynced".into()));
    disk.truncate("fresh");
    let platter = Platter::of(&disk);
    assert!(platter.lies);
    let [fresh, gone] = platter.files.as_slice() else { panic!("{platter:?}") };
    assert_eq!(fresh.name_state, Some("the disk doesn't know this name yet"));
    assert_eq!(fresh.parts[0].rows[0].head, "empty");
    assert_eq!((gone.parts[0].location, gone.bytes), (Location::Old, 0));
    assert_eq!(platter.waiting, ["remove gone", "empty fresh"]);
}

#[test]
fn complete_and_torn_records_are_distinguished() {
    let mut disk = Disk::new(Honesty::Honest);
    let mut journal = Journal::<u32, String>::default();
    journal.checkpoint(&mut disk, &7);
    journal.append(&mut disk, &"hello".into());
    synced(&mut disk);
    disk.append("journal-1", b"torn");
    let platter = Platter::of(&disk);
    let [synced, unsynced] = platter.files[0].parts.as_slice() else { panic!("{platter:?}") };
    let heads: Vec<&str> = synced.rows.iter().map(|row| row.head.as_str()).collect();
    assert_eq!(heads, ["a record of 17 B, with a checksum", "a record of 22 B, with a checksum"]);
    assert_eq!(synced.rows[1].lines, ["05 68 65 6c 6c 6f        ·hello"]);
    assert_eq!(unsynced.rows[0].head, "4 B of an incomplete record");
}

#[test]
fn only_the_newest_rows_of_a_long_file_are_shown() {
    let mut disk = Disk::new(Honesty::Honest);
    (0..20).for_each(|line| disk.append("log", format!("{line}\n").as_bytes()));
    let platter = Platter::of(&disk);
    let part = &platter.files[0].parts[0];
    assert_eq!((part.earlier, part.rows.len(), part.rows[7].lines[0].as_str()), (12, 8, "19"));
    assert_eq!((platter.waiting.len(), platter.more_waiting), (6, 14));
    assert_eq!((size(999), size(1_234)), ("999 B".into(), "1.2 kB".into()));
}

// ---- effects of a power loss

fn forecast(player: &Player) -> Option<Aftermath> {
    aftermath(player.world(), player.architecture(), player.names(), player.history(), NodeId(0))
}

const IN_PLACE: &str = "zoo versioned engine=flat-file flat-file=rewrite-in-place crash-fate=dropped write-back=10s\n\
                        C1: put x=a @0 expect ok @1";

#[test]
fn an_acknowledged_write_is_lost_if_nothing_was_synced() {
    let before = player(IN_PLACE);
    let forecast = forecast(&before).expect("it is up");
    assert_eq!(forecast.lost, ["x = a @1 (C1 got an acknowledgment)"]);
    assert_eq!(forecast.files, ["store.jsonl is gone"]);
    assert_eq!(
        forecast.sentences(false),
        ["Lost: x = a @1 (C1 got an acknowledgment).", "Files: store.jsonl is gone."]
    );
    assert_eq!(forecast.sentences(true), forecast.sentences(false));
    assert_eq!(forecast.summary(), "Lost: x = a @1 (C1 got an acknowledgment).");
}

#[test]
fn the_forecast_of_a_power_loss_matches_the_actual_crash() {
    for fate in ["dropped", "kept", "torn", "reordered"] {
        for mode in ["rewrite-in-place", "append", "atomic-replace"] {
            let text = format!(
                "zoo versioned engine=flat-file flat-file={mode} crash-fate={fate} write-back=10s\n\
                 C1: put x=a @0 expect ok @1\nC2: put y=b @0\nrun 61ms"
            );
            let forecast = forecast(&player(&text)).expect("it is up");
            let after = player(&format!("{text}\ncrash S1\nrun 1ms\nrestart S1"));
            let (_, world) = after.before_last_crash(NodeId(0)).expect("it has crashed");
            let told = aftermath(&world, after.architecture(), after.names(), after.history(), NodeId(0));
            assert_eq!(told.as_ref(), Some(&forecast), "{mode}, {fate}");
            let mut held = after.world().node(NodeId(0)).as_server().map(Server::held).expect("a server");
            let mut foretold: Vec<String> = forecast.kept.into_iter().chain(forecast.back).collect();
            held.sort();
            foretold.sort();
            assert_eq!(held, foretold, "{mode}, {fate}");
        }
    }
}

#[test]
fn synced_data_survives_and_waiting_replies_are_never_sent() {
    let calm = player("zoo versioned engine=flat-file flat-file=append\nC1: put x=a @0 expect ok @1");
    let forecast_calm = forecast(&calm).expect("it is up");
    assert!(forecast_calm.is_harmless());
    assert_eq!(
        (forecast_calm.kept.as_slice(), forecast_calm.summary().as_str()),
        (&["x = a @1".into()][..], "Nothing would be lost.")
    );
    assert_eq!(
        forecast_calm.sentences(false),
        ["Kept: x = a @1.", "Everything that was written has reached the disk, and would still be there."]
    );
    let text = "zoo versioned engine=flat-file flat-file=append latency-min=20ms latency-max=20ms\n\
                C1: put x=a @0 expect ok @1\nC1: put x=b @1\nrun 22ms";
    let busy = forecast(&player(text)).expect("it is up");
    assert_eq!((busy.unsent, busy.lost, busy.back), (1, vec!["x = b @2".into()], vec!["x = a @1".into()]));
    assert!(busy.files[0].starts_with("store.jsonl loses its last "), "{:?}", busy.files);
}

#[test]
fn a_memory_engine_loses_everything_and_a_crashed_node_has_no_forecast() {
    let memory = player("zoo versioned\nC1: put x=a @0 expect ok @1");
    let lost = forecast(&memory).expect("it is up").lost;
    assert_eq!(lost, ["x = a @1 (C1 got an acknowledgment)"]);
    assert_eq!(forecast(&player("zoo versioned\ncrash S1")), None);
    assert_eq!(
        forecast(&player("zoo versioned")).expect("it is up").sentences(false),
        ["It stores nothing that could be lost."]
    );
}

#[test]
fn for_a_replicated_log_only_files_are_compared() {
    let player = player("zoo raft\nfire Election S1\nrun 300ms\nput x=1 expect ok\nrun 100ms");
    let forecast = forecast(&player).expect("it is up");
    assert_eq!((forecast.kept.len(), forecast.lost.len()), (0, 0));
    assert!(forecast.whole_files > 0 || !forecast.files.is_empty(), "{forecast:?}");
}

#[test]
fn after_a_power_cut_only_the_memory_engine_loses_its_data() {
    let versioned = catalog::find("versioned").expect("it is in the zoo").architecture();
    let link = ComparisonLink::engines(&versioned).expect("it has engines");
    assert_eq!(ComparisonLink::decode(&link.encode()), Ok(link.clone()));
    let runs = link.runs();
    let inputs = |place: usize| runs[place].1.inputs();
    assert!(inputs(0) == inputs(1) && inputs(1) == inputs(2), "the same requests and faults");
    let crash = inputs(0).iter().find(|(_, input)| matches!(input, Input::Restart(_)));
    let (moment, _) = crash.expect("it starts again after the power failed");
    let held = |place: usize| {
        let player = Player::at(runs[place].1.clone(), moment.time);
        let server = player.world().node(NodeId(0));
        server.as_server().map(Server::held).expect("a server")
    };
    assert_eq!(held(0), Vec::<String>::new(), "memory has forgotten");
    assert!(!held(1).is_empty());
    assert_eq!(held(1), held(2));
    assert_eq!(ComparisonLink::engines(&catalog::find("raft").expect("it is in the zoo").architecture()), None);
}

// ---- the clerk's reasoning

/// The explanation for the last operation at the end of a schedule.
fn thought(text: &str) -> Option<String> {
    let player = player(text);
    let operation = player.history().whole().expect("a short run").operations().last().expect("an operation").clone();
    thoughts(&player, &operation)
}

fn assert_thinks(text: &str, beginning: &str) {
    let thought = thought(text).unwrap_or_else(|| panic!("it thinks nothing: {text}"));
    assert!(thought.starts_with(beginning), "{thought}");
}

#[test]
fn a_client_explains_its_reasoning_only_after_a_retry() {
    assert_eq!(thought("zoo versioned\nput x=a @0"), None);
    assert_eq!(thought("zoo versioned\nput x=a @0 expect ok"), None);
    let lost = "zoo versioned\nhold Response S1->C1\nput x=a @0\nrun 350ms";
    assert_thinks(lost, "No reply. My first request may have arrived or may be lost");
    assert_thinks("zoo versioned\nhold Response S1->C1\nget x\nrun 350ms", "No reply. A read changes nothing");
}

#[test]
fn an_unsent_request_cannot_have_been_executed() {
    let begun = "zoo versioned request-loss=100%\nput x=a @0\n";
    assert_thinks(begun, "I dropped this request before sending it");
    assert_thinks(&format!("{begun}run 350ms"), "I have tried twice and dropped every copy before sending it.");
    assert_thinks(&format!("{begun}run 60s"), "I have tried ");
    assert!(thought(&format!("{begun}run 60s")).is_some_and(|thought| thought.ends_with("the write did not happen.")));
}

#[test]
fn every_outcome_of_a_put_is_explained() {
    let maybe = "zoo versioned\ndrop next Response S1->C1\nput x=a @0 expect unknown-closed";
    assert_thinks(maybe, "Version conflict: the key exists now. My first request may have done that");
    let second = "zoo versioned\nput x=a @0 expect ok\ndrop next Response S1->C1\nput x=b @1 expect unknown-closed";
    assert_thinks(second, "Version conflict: version @1 has been replaced.");
    let refused = "zoo versioned\nput x=a @0 expect ok\nput x=b @0 expect refused";
    assert_thinks(refused, "The request was refused: the key exists now. I sent it only once");
    assert_thinks(
        "zoo versioned\nput x=a @3 expect refused",
        "The key doesn't exist, and I sent the request only once.",
    );
    let silence = "zoo versioned reply-loss=100%\nput x=a @0 expect unknown";
    assert_thinks(silence, "I have asked ");
    let copies = "zoo versioned assume-no-dup=off\nput x=a @0 expect ok\nput x=b @0 expect unknown-closed";
    assert_thinks(copies, "Version conflict: the key exists now. The network may have copied");
    let restart = "zoo versioned engine=flat-file\nput x=a @0 expect ok\nhold Request C1->S1\nput x=b @0\n\
                crash S1\nrestart S1\nrelease Request C1->S1\nrun 90ms";
    assert_thinks(restart, "The server has restarted since my first request.");
    let liar = "zoo versioned recovery=false-recovery\ndrop next Response S1->C1\nput x=a @0 expect ok";
    assert_thinks(liar, "This was a retry, and the key exists now. I take that for my own write");
}

#[test]
fn marks_of_another_session_with_the_same_number_are_ignored() {
    // The first operation times out. The next session numbers its operations from 1 again, at the same instant.
    let text = "zoo versioned reply-loss=100%\nput x=a @0 expect unknown\npacket-loss replies=0%\nget y\nrun 60s";
    assert_eq!(thought(text), None);
}
