//! The book prints this test for readers who solve the Raft lab with cargo. It grades each part with seed 1 and 100
//! random runs.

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
