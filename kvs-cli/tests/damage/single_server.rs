//! A single server with damaged files has all confirmed writes, or refuses to run.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use super::{Damage, damage_file, flip_bit, zero_last_block};
use crate::servers::{Result, Server, ask, free_addresses, insist, read_tree};

#[test]
fn single_server_refuses_to_start_and_names_the_damaged_file() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let [address] = free_addresses()?;
    let peers = format!("S1={address}");
    let start = || Server::start("local journal=on", "S1", &peers, folder.path());
    let server = start()?.wait_for(&address)?;
    for put in ["put a 1111", "put b 2222", "put c 3333", "put d 4444"] {
        assert_eq!(ask(&address, put)?, "ok\n", "{put}");
    }
    drop(server);

    flip_bit(&folder.path().join("S1"), "2222")?;
    let message = start()?.refusal()?;
    assert!(message.contains("journal-1 is damaged at byte"), "{message}");

    // The last record is damaged, and no later one proves that it was complete.
    flip_bit(&folder.path().join("S1"), "3222")?;
    flip_bit(&folder.path().join("S1"), "4444")?;
    let message = start()?.refusal()?;
    assert!(message.contains("journal-1 is damaged at byte"), "{message}");

    // Without the damage, everything is there.
    flip_bit(&folder.path().join("S1"), "5444")?;
    let _server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "get d")?.trim_end(), "4444");
    Ok(())
}

#[test]
fn a_store_that_reads_its_own_files_refuses_to_start_without_one() -> Result<()> {
    let data = tempfile::tempdir()?;
    let [address] = free_addresses()?;
    let start = || Server::start("one-server", "S1", &format!("S1={address}"), data.path());
    let server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "put a 1")?, "ok\n");
    drop(server);

    fs::remove_file(data.path().join("S1/log"))?;

    let message = start()?.refusal()?;
    assert!(message.contains("log: this file is missing"), "{message}");
    Ok(())
}

const DAMAGES: [(&str, Damage); 5] = [
    ("last block zeroed", zero_last_block),
    ("removed", |_| None),
    ("emptied", |_| Some(Vec::new())),
    ("cut in half", |content| Some(content[..content.len() / 2].to_vec())),
    ("one byte shorter", |content| {
        Some(content[..content.len().saturating_sub(1)].to_vec())
    }),
];

/// Damages each file in each way. The server has all confirmed writes, or refuses to start and leaves its data alone.
#[test]
fn a_single_server_loses_no_confirmed_write_in_silence() -> Result<()> {
    for store in [
        "local journal=on",
        "versioned engine=embedded",
        "versioned engine=flat-file",
        "versioned engine=flat-file flat-file=append",
    ] {
        let refusals = restart_with_each_damage(store)?;
        assert!(refusals >= 8, "{store}: {refusals}");
    }
    Ok(())
}

/// Returns how often the server has refused to start.
fn restart_with_each_damage(store: &str) -> Result<usize> {
    let data = tempfile::tempdir()?;
    let [address] = free_addresses()?;
    let folder = data.path().join("S1");
    let start = || Server::start(store, "S1", &format!("S1={address}"), data.path());
    let server = start()?.wait_for(&address)?;
    let value = "v".repeat(100);
    for key in 0..12 {
        let reply = ask(&address, &format!("put k{key} {value}"))?;
        assert!(reply.starts_with("ok"), "{store}: {reply}");
    }
    drop(server);
    let intact = read_tree(&folder)?;

    let mut refusals = 0;
    for (file, (name, damage)) in intact.keys().flat_map(|file| DAMAGES.map(|damage| (file, damage))) {
        let case = format!("{store}: {} {name}", file.display());
        restore(&folder, &intact)?;
        damage_file(file, damage)?;
        let damaged = read_tree(&folder)?;

        let mut server = start()?;

        if server.runs(&address)? {
            for key in ["k0", "k11"] {
                let reply = ask(&address, &format!("get {key}"))?;
                assert!(reply.starts_with(&value), "{case}: {key} is lost");
            }
        } else {
            refusals += 1;
            let message = server.refusal()?;
            let file_name = file.file_name().ok_or("a name")?.to_string_lossy();
            assert!(message.contains(&*file_name), "{case}: {message}");
            assert!(!start()?.runs(&address)?, "{case}: the second start forgets the damage");
            assert_data_is_unchanged(&damaged, &case);
        }
    }
    Ok(refusals)
}

fn restore(folder: &Path, files: &BTreeMap<PathBuf, Vec<u8>>) -> Result<()> {
    fs::remove_dir_all(folder)?;
    fs::create_dir(folder)?;
    for (path, content) in files {
        fs::write(path, content)?;
    }
    Ok(())
}

fn assert_data_is_unchanged(files: &BTreeMap<PathBuf, Vec<u8>>, case: &str) {
    for (path, content) in files {
        let is_data = !path.ends_with("synced") && !path.ends_with("incarnations");
        if is_data {
            assert_eq!(fs::read(path).ok().as_ref(), Some(content), "{case}: {path:?}");
        }
    }
}

#[test]
fn a_server_says_what_it_drops_and_takes_no_used_folder_for_a_new_one() -> Result<()> {
    let data = tempfile::tempdir()?;
    let [address] = free_addresses()?;
    let folder = data.path().join("S1");
    let start = || Server::start("local journal=on", "S1", &format!("S1={address}"), data.path());
    let server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "put a 1")?, "ok\n");
    drop(server);

    fs::File::options()
        .append(true)
        .open(folder.join("journal-1"))?
        .write_all(b"torn!")?;
    let server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "get a")?, "1\n");
    let said = server.stop()?;
    assert!(
        said.contains("warning: S1: drops the last 5 bytes of journal-1"),
        "{said}"
    );

    fs::remove_dir_all(&folder)?;
    let said = start()?.refusal()?;
    assert!(said.contains("the files of its nodes are missing"), "{said}");

    fs::remove_file(data.path().join("has-cluster"))?;
    let _server = start()?.wait_for(&address)?;
    assert_eq!(ask(&address, "get a")?, "none\n");
    Ok(())
}

#[test]
fn a_server_whose_folder_is_moved_confirms_no_more_writes() -> Result<()> {
    let data = tempfile::tempdir()?;
    let [address] = free_addresses()?;
    let folder = data.path().join("S1");
    let moved = data.path().join("moved");
    let start = || {
        Server::start(
            "local journal=on retries=1",
            "S1",
            &format!("S1={address}"),
            data.path(),
        )
    };
    let server = start()?.wait_for(&address)?;
    assert_eq!(insist(&address, "put a 1"), "ok\n");

    fs::rename(&folder, &moved)?;
    assert_eq!(ask(&address, "put b 2")?, "unknown\n");
    let said = server.refusal()?;
    assert!(
        said.contains("the directory was removed, moved or replaced while it was in use"),
        "{said}"
    );

    fs::rename(&moved, &folder)?;
    let _server = start()?.wait_for(&address)?;
    assert_eq!(insist(&address, "get a"), "1\n");
    Ok(())
}
