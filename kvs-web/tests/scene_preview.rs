//! The preview of a scene, which is a schedule with captions for a book, points out its author's mistakes.

use kvs_web::model::scene_draft::preview;

use crate::page::library;

#[test]
fn a_figure_that_shows_nothing_is_a_mistake() {
    let scene = "zoo replicated
        figure ring
        put x=1 expect ok";

    let mistake = preview(scene, library()).unwrap_err();

    assert_eq!(mistake.line, 2);
    assert!(mistake.message.contains("This store has no shard map"), "{mistake}");
}

#[test]
fn a_caption_before_the_puts_of_fill_have_settled_is_a_mistake() {
    let scene = r#"zoo sharded
        fill 30
        say "There are 30 keys.""#;

    let mistake = preview(scene, library()).unwrap_err();

    assert_eq!(mistake.line, 2);
    assert!(mistake.message.contains("add `settle`"), "{mistake}");
}
