//! Whichever file of a single server is damaged in whichever way, the server never silently loses a confirmed write.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use super::{Damage, Machine, REMOVE, damage_file, zero_last_block};
use crate::servers::{Result, read_tree, restore};

const DAMAGES: [(&str, Damage); 5] = [
    ("last block zeroed", zero_last_block),
    ("removed", REMOVE),
    ("emptied", |_| Some(Vec::new())),
    ("cut in half", |content| Some(content[..content.len() / 2].to_vec())),
    ("one byte shorter", |content| {
        Some(content[..content.len().saturating_sub(1)].to_vec())
    }),
];

/// With fewer refusals in a store, the damage can't have reached its data.
const REFUSALS_MIN: usize = 8;

#[test]
fn a_damaged_journal_loses_no_write_silently() -> Result<()> {
    assert_recovers_or_refuses_after_each_damage("local journal=on")
}

#[test]
fn a_damaged_embedded_engine_loses_no_write_silently() -> Result<()> {
    assert_recovers_or_refuses_after_each_damage("versioned engine=embedded")
}

#[test]
fn a_damaged_flat_file_loses_no_write_silently() -> Result<()> {
    assert_recovers_or_refuses_after_each_damage("versioned engine=flat-file")
}

#[test]
fn a_damaged_append_only_flat_file_loses_no_write_silently() -> Result<()> {
    assert_recovers_or_refuses_after_each_damage("versioned engine=flat-file flat-file=append")
}

fn assert_recovers_or_refuses_after_each_damage(store: &'static str) -> Result<()> {
    let machine = Machine::new(store)?;
    write_twelve_keys(&machine)?;
    let intact = read_tree(&machine.folder())?;
    let cases = intact.keys().flat_map(|file| DAMAGES.map(|damage| (file, damage)));

    let mut refusals = 0;
    for (file, (description, damage)) in cases {
        let case = format!("{store}: {} {description}", file.display());
        restore(&machine.folder(), &intact)?;
        damage_file(file, damage)?;
        let damaged = read_tree(&machine.folder())?;

        let mut server = machine.spawn()?;

        if server.starts_up(&machine.address)? {
            assert_has_first_and_last_key(&machine, &case);
        } else {
            refusals += 1;
            assert_names_file(&server.refusal()?, file, &case);
            assert_refuses_again(&machine, &case);
            assert_data_is_unchanged(&damaged, &case);
        }
    }
    assert!(refusals >= REFUSALS_MIN, "{store}: only {refusals} refusals");
    Ok(())
}

fn long_value() -> String {
    "v".repeat(100)
}

fn write_twelve_keys(machine: &Machine) -> Result<()> {
    let _server = machine.start()?;
    for key in 0..12 {
        let reply = machine.ask(&format!("put k{key} {}", long_value()))?;
        assert!(reply.starts_with("ok"), "{}: {reply}", machine.store);
    }
    Ok(())
}

fn assert_has_first_and_last_key(machine: &Machine, case: &str) {
    for key in ["k0", "k11"] {
        let reply = machine.ask(&format!("get {key}")).unwrap();
        assert!(reply.starts_with(&long_value()), "{case}: {key} is {reply}");
    }
}

fn assert_names_file(message: &str, file: &Path, case: &str) {
    let name = file.file_name().unwrap().to_str().unwrap();
    assert!(message.contains(name), "{case}: {message}");
}

fn assert_refuses_again(machine: &Machine, case: &str) {
    let starts_up = machine.spawn().unwrap().starts_up(&machine.address).unwrap();
    assert!(!starts_up, "{case}: the second start forgets the damage");
}

fn assert_data_is_unchanged(files: &BTreeMap<PathBuf, Vec<u8>>, case: &str) {
    for (path, content) in files {
        let is_data = !path.ends_with("synced") && !path.ends_with("incarnations");
        if is_data {
            assert_eq!(fs::read(path).ok().as_ref(), Some(content), "{case}: {path:?}");
        }
    }
}
