//! The words in which the page describes a run that refutes the reader's code. They should be those that the reader
//! knows from the scene, which is the example in the chapter.

use kvs_interpreter::Difference;

use super::{Page, RUNS_TO_REFUTE, refutation_of};

#[test]
fn a_verdict_says_when_its_run_has_more_servers_than_the_scene() {
    let mut page = Page::open("copies/how_many");

    page.write("if copies < 2 { return; }").test_with_search(RUNS_TO_REFUTE);

    let headline = &page.replay().headline;
    let (prefix, _) = headline.split_once(": ").expect(headline);
    assert!(matches!(prefix, "With 4 servers" | "With 5 servers"), "{headline}");
    assert!(headline.contains("Alice"), "{headline}");
    assert!(headline.contains("seat=booked"), "{headline}");
}

#[test]
fn a_verdict_omits_the_number_of_servers_if_the_scene_has_as_many() {
    let mut page = Page::open("copies/how_many");

    page.write("").test();

    assert_eq!(page.replay().servers, None);
}

#[test]
fn a_verdict_on_a_stall_uses_the_words_of_the_scene() {
    let mut page = Page::open("transactions/first_yes");

    page.write("if true { return; }").test();

    let headline = &page.replay().headline;
    assert!(headline.contains("`put june=Alice` never succeeds"), "{headline}");
    assert_eq!(page.blamed_step().difference.as_ref().unwrap().reference, "replies `ok` to Alice");
}

#[test]
fn a_verdict_on_transactions_uses_the_keys_of_the_scene() {
    let mut page = Page::open("transactions/which_version");

    page.write("self.versions.iter().rfind(|old| old.key == *key && old.timestamp < self.clock)")
        .test_with_search(RUNS_TO_REFUTE);

    let headline = &page.replay().headline;
    assert!(headline.contains("ann"), "{headline}");
    assert!(!headline.contains("k1"), "{headline}");
}

#[test]
fn a_verdict_names_the_changed_field_instead_of_printing_its_struct() {
    let mut page = Page::open("shards/twice");

    page.test();

    let Difference { own, reference: book } = page.blamed_step().difference.clone().unwrap();
    assert_eq!(own, "changes `shards[4].contents.data[cart]` from `eggs` to `milk`");
    assert_eq!(book, "leaves it at `eggs`");
}

#[test]
fn a_refutation_includes_the_writes_that_set_up_its_scene() {
    for (scene, write) in [("transactions/which_commit", "`put pay=100`"), ("load/slow_write", "`put price=35`")] {
        let text = refutation_of(scene, "false");

        assert!(text.contains(write), "{scene}: {text}");
    }
}

#[test]
fn a_failure_of_a_random_run_uses_the_data_of_the_scene() {
    let text = refutation_of("shards/twice", "if epoch == shard.epoch { return; }");

    assert!(text.contains("`put cart=milk`"), "{text}");
    assert!(text.contains("`shards[4]."), "{text}");
}

#[test]
fn the_picture_says_that_a_sibling_is_dropped_only_if_it_is() {
    // The reader's code decides whether a write replaces a sibling.
    let mut page = Page::open("time/who_has_seen");

    page.write("true").test();
    let replacing = page.picture();
    page.write("false").test();
    let keeping = page.picture();

    assert!(replacing.contains(">drops "), "{replacing}");
    assert!(!keeping.contains(">drops "), "{keeping}");
}
