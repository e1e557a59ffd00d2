//! The migration of a folder whose files have no headers.

use std::fs::{self, File};
use std::path::PathBuf;

use tempfile::TempDir;

use super::assert_has_frozen_keys;
use crate::program::assert_contains;
use crate::servers::{Result, read_tree, refusal_of_s1, restore, unpack};

const HEADER_BYTES: usize = 512;
const ONE_PEER: &str = "S1=127.0.0.1:1";

/// Returns the unpacked sample, and the path of a store's data folder in it.
fn old_folder(store: &str) -> Result<(TempDir, PathBuf)> {
    let sample = unpack("tests/stored/b5be7711/data-folders.tar.gz")?;
    let data = sample.path().join(store.replace(' ', ","));
    Ok((sample, data))
}

#[test]
fn a_migration_continues_after_a_crash_at_any_file() -> Result<()> {
    let store = "versioned engine=embedded";
    let (_sample, data) = old_folder(store)?;
    let folder = data.join("S1");
    let old_files = read_tree(&folder)?;
    assert_has_frozen_keys(store, &data)?;
    let header = &fs::read(folder.join("synced"))?[..HEADER_BYTES];

    let node_file = folder.join("node.json");
    let marked_record = str::from_utf8(&old_files[&node_file])?.replacen('{', r#"{"version":1,"#, 1);
    let data_files: Vec<_> = old_files.iter().filter(|(path, _)| **path != node_file).collect();
    for migrated in 0..=data_files.len() {
        restore(&folder, &old_files)?;
        fs::write(&node_file, &marked_record)?;
        for (path, content) in &data_files[..migrated] {
            fs::write(path, [header, content].concat())?;
        }
        fs::write(folder.join("record.new"), &header[..100])?;

        assert_has_frozen_keys(store, &data)?;
    }
    Ok(())
}

#[test]
fn a_migrated_folder_opens_again() -> Result<()> {
    let (_sample, data) = old_folder("raft")?;

    assert_has_frozen_keys("raft", &data)?;
    assert_has_frozen_keys("raft", &data)
}

#[test]
fn a_folder_is_not_migrated_while_its_node_runs() -> Result<()> {
    let (_sample, data) = old_folder("local journal=on")?;
    let lock = File::open(data.join("S1"))?;
    lock.lock()?;

    let refusal = refusal_of_s1("local", ONE_PEER, &data)?;

    assert_contains(&refusal.message, "another process is using this folder");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_folder_in_a_removed_file_format_is_refused_and_left_alone() -> Result<()> {
    let store = "versioned engine=flat-file";
    let (_sample, data) = old_folder(store)?;
    let node_file = data.join("S1/node.json");
    let record = fs::read_to_string(&node_file)?;
    fs::write(node_file, record.replace(r#""json""#, r#""commas""#))?;

    let refusal = refusal_of_s1(store, ONE_PEER, &data)?;

    assert_contains(&refusal.message, "file-lines=commas, which this kvs no longer has");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}
