//! A folder that a later program has written is named as such, and left alone.

use std::fs;

use serde_json::Value;

use crate::program::{assert_contains, assert_lacks};
use crate::servers::{Result, refusal_of_s1, used_folder};

fn assert_refused_as_later(edit: fn(&mut Value), details: &str) -> Result<()> {
    let data = used_folder("local")?;
    let path = data.path().join("S1/node.json");
    let mut record: Value = serde_json::from_slice(&fs::read(&path)?)?;
    edit(&mut record);
    fs::write(path, record.to_string())?;

    let refusal = refusal_of_s1("local", "S1=127.0.0.1:1", data.path())?;

    assert_contains(&refusal.message, "a later version of kvs has written");
    assert_contains(&refusal.message, details);
    assert_lacks(&refusal.message, "damaged");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_later_format_is_refused() -> Result<()> {
    assert_refused_as_later(|record| record["version"] = 1000.into(), "its format is 1000")
}

#[test]
fn a_later_release_with_a_further_field_is_refused() -> Result<()> {
    let edit = |record: &mut Value| {
        record["cluster"]["format"]["release"] = "10.2".into();
        record["zone"] = "west".into();
    };
    assert_refused_as_later(edit, "kvs 10.2")
}

#[test]
fn an_unknown_field_is_refused_at_any_depth() -> Result<()> {
    assert_refused_as_later(|record| record["zone"] = 1.into(), "`zone`")?;
    assert_refused_as_later(|record| record["cluster"]["zone"] = 1.into(), "`zone`")?;
    assert_refused_as_later(|record| record["cluster"]["format"]["zone"] = 1.into(), "`zone`")
}
