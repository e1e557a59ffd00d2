//! The output of the programs in `examples`, which the chapters show. `cargo test` builds them first.

use std::env::consts::EXE_SUFFIX;
use std::process::Command;

#[test]
fn one_server() {
    // This program is in `deps`, beside `examples`.
    let deps = std::env::current_exe().unwrap().with_file_name("");
    let program = deps.with_file_name("examples").join(format!("one_server{EXE_SUFFIX}"));
    let output = Command::new(program).output().expect("the example is built: run `cargo build --examples`");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let printed = String::from_utf8(output.stdout).unwrap();
    insta::assert_snapshot!(printed);
}
