//! A single server with damaged files has all confirmed writes, or refuses to run.

use std::fs;
use std::io::Write;

use super::{Machine, flip_bit};
use crate::program::assert_contains;
use crate::servers::{Result, ask_until_answered};

const FOUR_PUTS: [&str; 4] = ["put a 1111", "put b 2222", "put c 3333", "put d 4444"];

/// Returns a machine whose server has confirmed these puts, and was then killed.
fn stopped_after(store: &'static str, puts: &[&str]) -> Result<Machine> {
    let machine = Machine::new(store)?;
    let _server = machine.start()?;
    for put in puts {
        assert_eq!(machine.ask(put)?, "ok\n", "{put}");
    }
    Ok(machine)
}

#[test]
fn a_server_refuses_to_start_until_a_flipped_bit_is_repaired() -> Result<()> {
    let machine = stopped_after("local journal=on", &FOUR_PUTS)?;

    // The last record is a special case, because no later one proves that it was complete.
    for (intact, flipped) in [("2222", "3222"), ("4444", "5444")] {
        flip_bit(&machine.folder(), intact)?;
        let message = machine.spawn()?.refusal()?;
        assert!(message.contains("journal-1 is damaged at byte"), "{intact}: {message}");
        flip_bit(&machine.folder(), flipped)?;
    }

    let _server = machine.start()?;
    assert_eq!(machine.ask("get d")?, "4444\n");
    Ok(())
}

#[test]
fn a_store_with_its_own_log_file_refuses_to_start_without_it() -> Result<()> {
    let machine = stopped_after("one-server", &["put a 1"])?;
    fs::remove_file(machine.folder().join("log"))?;

    let message = machine.spawn()?.refusal()?;

    assert_contains(&message, "log: this file is missing");
    Ok(())
}

#[test]
fn a_server_drops_a_torn_write_with_a_warning() -> Result<()> {
    let machine = stopped_after("local journal=on", &["put a 1"])?;
    let journal = machine.folder().join("journal-1");
    fs::File::options().append(true).open(journal)?.write_all(b"torn!")?;

    let server = machine.start()?;

    assert_eq!(machine.ask("get a")?, "1\n");
    assert_contains(&server.stop()?, "warning: S1: drops the last 5 bytes of journal-1");
    Ok(())
}

#[test]
fn a_server_without_its_files_starts_empty_only_after_the_cluster_marker_is_removed() -> Result<()> {
    let machine = stopped_after("local journal=on", &["put a 1"])?;

    fs::remove_dir_all(machine.folder())?;
    assert_contains(&machine.spawn()?.refusal()?, "the files of its nodes are missing");

    fs::remove_file(machine.data.path().join("has-cluster"))?;
    let _server = machine.start()?;
    assert_eq!(machine.ask("get a")?, "none\n");
    Ok(())
}

#[test]
fn a_server_whose_folder_is_moved_stops_without_losing_a_confirmed_write() -> Result<()> {
    let machine = Machine::new("local journal=on retries=1")?;
    let server = machine.start()?;
    assert_eq!(ask_until_answered(&machine.address, "put a 1"), "ok\n");
    let moved = machine.data.path().join("moved");

    fs::rename(machine.folder(), &moved)?;
    assert_eq!(machine.ask("put b 2")?, "unknown\n");
    assert_contains(
        &server.refusal()?,
        "the directory was removed, moved or replaced while it was in use",
    );

    fs::rename(&moved, machine.folder())?;
    let _server = machine.start()?;
    assert_eq!(ask_until_answered(&machine.address, "get a"), "1\n");
    Ok(())
}
