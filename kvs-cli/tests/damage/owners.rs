//! Each data file names its member and its cluster in a header, and a node refuses the files of any other.

use std::fs;
use std::path::{Path, PathBuf};

use super::{Damage, Machine, damage_file};
use crate::program::assert_contains;
use crate::servers::{ABSENT_PEERS, Result, read_tree, refusal_of_s1, used_folder};

const HEADER_BYTES: usize = 512;

/// Changes the member's name in the first line.
const FLIP_NAME: Damage = |mut content| {
    let name = content.iter().position(|byte| *byte == b'S').unwrap();
    content[name + 1] ^= 2;
    Some(content)
};

const ZERO_HEADER: Damage = |mut content| {
    content[..HEADER_BYTES].fill(0);
    Some(content)
};

fn data_files(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut files = read_tree(folder)?;
    files.retain(|path, content| !path.ends_with("node.json") && !content.is_empty());
    assert!(files.len() >= 3, "too few files: {:?}", files.keys());
    Ok(files.into_keys().collect())
}

/// Returns a stopped machine that has written enough to replace some of its first files.
fn used_machine(store: &'static str) -> Result<Machine> {
    let machine = Machine::new(store)?;
    let _server = machine.start()?;
    for key in 0..12 {
        assert_contains(&machine.ask(&format!("put k{key} {}", "v".repeat(100)))?, "ok");
    }
    Ok(machine)
}

fn assert_refuses(machine: &Machine, expected: &str) -> Result<()> {
    let peers = format!("S1={}", machine.address);
    let refusal = refusal_of_s1(machine.store, &peers, machine.data.path())?;

    assert_contains(&refusal.message, expected);
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_node_refuses_the_files_of_another_member() -> Result<()> {
    let data = used_folder("raft")?;
    for file in read_tree(&data.path().join("S3"))?.keys() {
        if !file.ends_with("node.json") {
            fs::copy(file, data.path().join("S1").join(file.file_name().unwrap()))?;
        }
    }

    let refusal = refusal_of_s1("raft", ABSENT_PEERS, data.path())?;

    assert_contains(&refusal.message, "this file belongs to S3 of cluster");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_node_refuses_each_file_of_its_namesake_in_another_cluster() -> Result<()> {
    for store in [
        "local journal=on",
        "one-server",
        "versioned engine=embedded",
        "versioned engine=flat-file",
    ] {
        let machine = used_machine(store)?;
        let other = used_machine(store)?;
        for file in data_files(&machine.folder())? {
            let name = file.file_name().unwrap();
            let own = fs::read(&file)?;

            fs::copy(other.folder().join(name), &file)?;

            assert_refuses(&machine, &format!("{}: this file belongs to S1", name.display()))?;
            fs::write(file, own)?;
        }

        let _server = machine.start()?;
        assert_contains(&machine.ask("get k0")?, "vvv");
    }
    Ok(())
}

#[test]
fn a_flipped_bit_does_not_disguise_an_added_file() -> Result<()> {
    let machine = used_machine("local journal=on")?;
    let other = used_machine("local journal=on")?;
    let added = machine.folder().join("journal-9");
    fs::copy(other.folder().join("journal-1"), &added)?;

    damage_file(&added, |mut content| {
        content[0] ^= 1;
        Some(content)
    })?;

    assert_refuses(&machine, "journal-9: this file belongs to S1")
}

#[test]
fn a_node_refuses_a_folder_in_which_no_file_names_it() -> Result<()> {
    let machine = used_machine("local journal=on")?;

    for file in data_files(&machine.folder())? {
        damage_file(&file, ZERO_HEADER)?;
    }

    assert_refuses(&machine, "the files of S1 are missing")
}

#[test]
fn a_damaged_header_loses_no_data() -> Result<()> {
    for file in ["journal-1", "synced"] {
        for damage in [FLIP_NAME, ZERO_HEADER] {
            let machine = used_machine("local journal=on")?;

            damage_file(&machine.folder().join(file), damage)?;

            let _server = machine.start()?;
            assert_contains(&machine.ask("get k11")?, "vvv");
        }
    }
    Ok(())
}

#[test]
fn a_node_completes_a_header_that_a_crash_has_cut_short() -> Result<()> {
    for length in [0, 30, HEADER_BYTES - 1] {
        let machine = Machine::new("versioned engine=embedded")?;
        drop(machine.start()?);
        let header = &fs::read(machine.folder().join("synced"))?[..HEADER_BYTES];
        let log = machine.folder().join("wal-0");
        fs::write(&log, &header[..length])?;

        let server = machine.start()?;
        assert_contains(&machine.ask("put a 1111")?, "ok");
        drop(server);

        assert!(fs::read(log)?.starts_with(header), "cut after {length} bytes");
        let _server = machine.start()?;
        assert_contains(&machine.ask("get a")?, "1111");
    }
    Ok(())
}
