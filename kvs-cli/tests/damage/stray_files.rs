//! Files that other programs leave in a node's folder may come and go, and stay as they are.

use std::fs;
use std::path::Path;

use kvs_core::storage::engine::{Directory, Files};
use tempfile::tempdir;

use super::Machine;
use crate::program::assert_contains;
use crate::servers::{Result, ask_until_answered, launch, unpack};

const HEADER_BYTES: usize = 512;
const STRAY_FILES: [&str; 6] = [
    ".DS_Store",
    "Thumbs.db",
    "notes.txt",
    "README",
    "journal-1~",
    "table-of-contents",
];

fn stray_content() -> String {
    "view ".repeat(200)
}

fn add_stray_files(folder: &Path) -> Result<()> {
    for name in STRAY_FILES {
        fs::write(folder.join(name), stray_content())?;
    }
    Ok(())
}

/// Removes the stray files, which must be unchanged.
fn remove_stray_files(folder: &Path) -> Result<()> {
    for name in STRAY_FILES {
        assert_eq!(fs::read_to_string(folder.join(name))?, stray_content(), "{name}");
        fs::remove_file(folder.join(name))?;
    }
    Ok(())
}

/// Adds the stray files to the ledger, as a node of version 3 did when it started.
fn list_in_ledger(folder: &Path) -> Result<()> {
    let header = &fs::read(folder.join("synced"))?[..HEADER_BYTES];
    let mut directory = Directory::with_header(folder, header)?;
    for name in STRAY_FILES {
        directory.sync(name)?;
    }
    Ok(directory.sync_directory()?)
}

/// Starts the server once, and checks that it has its key and no complaint.
fn assert_serves(machine: &Machine) -> Result<()> {
    let mut server = machine.spawn()?;
    assert!(server.starts_up(&machine.address)?, "{}", server.refusal()?);
    assert_contains(&machine.ask("get cart")?, "tea");
    let log = server.stop()?;
    assert!(!log.contains("warning: S1"), "{}: {log}", machine.store);
    Ok(())
}

#[test]
fn a_node_starts_before_and_after_stray_files_are_removed() -> Result<()> {
    for (store, own_file) in [
        ("local", "journal-1"),
        ("versioned", "wal-0"),
        ("versioned engine=flat-file", "store.jsonl"),
        ("one-server", "log"),
    ] {
        let machine = Machine::new(store)?;
        let folder = machine.folder();
        fs::create_dir(&folder)?;
        add_stray_files(&folder)?;
        let server = machine.start()?;
        assert_contains(&machine.ask("put cart tea")?, "ok");
        drop(server);
        let backup = folder.join(format!("{own_file}.bak"));
        fs::copy(folder.join(own_file), &backup)?;
        assert_serves(&machine)?;

        remove_stray_files(&folder)?;
        fs::remove_file(backup)?;

        assert_serves(&machine)?;
    }
    Ok(())
}

#[test]
fn a_node_starts_without_the_stray_files_that_its_ledger_lists() -> Result<()> {
    let sample = unpack("tests/stored/data-3/data-folders.tar.gz")?;
    let data = sample.path().join("local,journal=on");
    let folder = data.join("S1");
    add_stray_files(&folder)?;
    list_in_ledger(&folder)?;
    remove_stray_files(&folder)?;

    let cluster = launch("local", &data)?;

    assert_eq!(ask_until_answered(&cluster.addresses()[0], "get apple"), "2\n");
    Ok(())
}

#[test]
fn a_store_with_file_names_of_its_own_drops_stray_files_from_its_ledger() -> Result<()> {
    let machine = Machine::new("one-server")?;
    let server = machine.start()?;
    assert_eq!(machine.ask("put cart tea")?, "ok\n");
    drop(server);
    add_stray_files(&machine.folder())?;
    list_in_ledger(&machine.folder())?;
    assert_serves(&machine)?;

    remove_stray_files(&machine.folder())?;

    assert_serves(&machine)
}

#[test]
fn a_migration_leaves_stray_files_as_they_are() -> Result<()> {
    let sample = unpack("tests/stored/b5be7711/data-folders.tar.gz")?;
    let data = sample.path().join("local,journal=on");
    add_stray_files(&data.join("S1"))?;

    drop(launch("local", &data)?);

    remove_stray_files(&data.join("S1"))
}

#[test]
fn a_folder_is_no_older_for_the_loss_of_stray_files() -> Result<()> {
    let data = tempdir()?;
    drop(launch("raft", data.path())?);
    add_stray_files(&data.path().join("S1"))?;
    drop(launch("raft", data.path())?);

    remove_stray_files(&data.path().join("S1"))?;

    launch("raft", data.path()).map(drop)
}
