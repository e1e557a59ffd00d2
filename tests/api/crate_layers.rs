//! Crates of the workspace that must not depend on each other, not even indirectly.

use std::process::Command;

use crate::assert_contains;

/// Returns the crates that are built for `package`, one on each line.
fn dependencies_of(package: &str) -> String {
    let tree = Command::new(env!("CARGO"))
        .args(["tree", "--offline", "--edges=normal,build", "--prefix=none"])
        .args(["--package", package])
        .output()
        .unwrap();
    let crates = String::from_utf8(tree.stdout).unwrap();
    // All of these packages use `kvs-process`, so a list without it means that cargo has failed.
    assert_contains(&crates, "kvs-process");
    crates
}

#[test]
fn drawing_does_not_depend_on_the_stores() {
    let crates = dependencies_of("kvs-draw");

    assert!(!crates.contains("kvs-core"), "{crates}");
}

#[test]
fn stores_do_not_depend_on_the_simulator() {
    let crates = dependencies_of("kvs-core");

    assert!(!crates.contains("kvs-sim"), "{crates}");
}

#[test]
fn command_line_does_not_depend_on_code_for_browsers() {
    let crates = dependencies_of("kvs-cli");

    for browser_crate in ["yew", "web-sys", "wasm-bindgen"] {
        assert!(!crates.contains(browser_crate), "{crates}");
    }
}

#[test]
fn web_page_does_not_depend_on_the_command_line() {
    let crates = dependencies_of("kvs-web");

    assert!(!crates.contains("kvs-cli"), "{crates}");
}
