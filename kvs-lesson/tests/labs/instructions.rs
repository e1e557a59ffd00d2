//! The book's instructions for a lab list the tests that grade each of its parts.

use kvs_lesson::lab::{LABS, Lab, Test};

/// Returns the instructions, with links as they are in the built book.
fn instructions(lab: &Lab) -> String {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../book/src/reference");
    let text = std::fs::read_to_string(format!("{folder}/{}-lab.md", lab.name)).unwrap();
    text.replace(".md#", ".html#")
}

/// Returns a link to the section that explains a test. The browser tests follow these links.
fn link_to(test: &Test) -> String {
    format!("[`{}`](../{})", test.name, test.section)
}

#[test]
fn row_of_each_part_links_to_all_its_tests() {
    for lab in LABS {
        let text = instructions(lab);
        for (number, part) in (1..).zip(lab.parts) {
            let links: Vec<String> = part.tests.iter().map(link_to).collect();
            let first_cell = format!("| {number}. {} |", part.title);
            let last_cell = format!("| {} |", links.join(", "));

            let row = text
                .lines()
                .find(|line| line.starts_with(&first_cell))
                .expect(&first_cell);

            assert!(row.ends_with(&last_cell), "{row}\nshould end with {last_cell}");
        }
    }
}
