//! The output of each program in `examples`. Plain `cargo test` builds them first, and so does
//! `cargo build --examples`.

use std::env::consts::EXE_SUFFIX;
use std::process::Command;

fn output_of(example: &str) -> String {
    // This program is in `deps`, beside `examples`.
    let deps = std::env::current_exe().unwrap().with_file_name("");
    let program = deps.with_file_name("examples").join(format!("{example}{EXE_SUFFIX}"));
    let output = Command::new(program)
        .output()
        .expect("the example is built: run `cargo build --examples`");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().replace('\\', "/")
}

/// Defines a test for each example, which compares its output with a snapshot.
macro_rules! snapshots {
    ($($example:ident),*) => {$(
        #[test]
        fn $example() {
            insta::assert_snapshot!(output_of(stringify!($example)));
        }
    )*};
}

/// Guards against accepting a new snapshot in which an example no longer finds its bug.
#[test]
fn each_example_with_a_planted_bug_reports_the_bug() {
    for (example, words) in [
        ("cart", "the cart has lost"),
        ("my_lattice", "is not commutative"),
        ("my_protocol", "not linearizable"),
    ] {
        let output = output_of(example);
        assert!(output.contains(words), "{example} lacks `{words}`:\n{output}");
    }
}

snapshots!(
    local,
    replicated,
    sharded,
    sharded_replicated,
    linearizable,
    smr,
    versioned
);
snapshots!(
    cart,
    my_lattice,
    my_state_machine,
    my_engine,
    my_protocol,
    my_token_ring
);
