//! The test that the book gives to readers who compile their solution.

use super::solutions::independent::server;

// ANCHOR: test
#[test]
fn passes_the_lab() -> Result<(), Box<dyn std::error::Error>> {
    let store = server().try_into()?;
    for (part, test) in kvs_lesson::lab::RAFT.tests() {
        println!("Part {part}, {}: {}", test.name, test.requirement);
        kvs_lesson::lab::RAFT.grade(test, &store, 1, Some(100))?;
    }
    Ok(())
}
// ANCHOR_END: test
