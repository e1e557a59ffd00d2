//! The terms of captions have the definitions of the book's glossary.

use kvs_web::model::glossary::{TERMS, Term};

#[test]
fn each_definition_begins_the_entry_of_its_term() {
    let glossary = include_str!("../../book/src/reference/glossary.md").replace('\n', " ");
    for Term { title, definition, .. } in TERMS {
        let (_, link) = glossary.split_once(&format!(" **[{title}](")).expect(title);
        let (_, entry) = link.split_once(".** ").expect(title);

        assert!(entry.starts_with(definition), "{title}");
    }
}

#[test]
fn a_plural_has_the_definition_of_its_singular() {
    assert_eq!(
        Term::for_word("slots").unwrap().definition,
        "A position in a Paxos log."
    );
}
