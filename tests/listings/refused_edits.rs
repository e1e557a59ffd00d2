//! Edits of a listing that the interpreter refuses before it runs anything.
//!
//! A listing is the code of a store as the book prints it. The simulator's checks read its status and its state, so a
//! reader must not change those.

use kvs_interpreter::{Listing, listing};

fn raft() -> &'static Listing {
    let store = kvs_book::library().catalog().get("small-raft").config();
    listing(&store).unwrap()
}

fn error_after_replacing(old: &str, new: &str) -> String {
    let raft = raft();
    raft.check(&raft.text.replacen(old, new, 1)).unwrap_err().to_string()
}

#[test]
fn changing_the_status_is_refused() {
    let error = error_after_replacing("show::status(self)", "ServerStatus::default()");

    assert!(error.contains("describes or checks a server"), "{error}");
}

#[test]
fn renaming_a_field_that_the_checks_read_is_refused() {
    let error = error_after_replacing("voted_for: Option<NodeId>,", "vote: Option<NodeId>,");

    assert!(error.contains("read `voted_for`"), "{error}");
}

#[test]
fn adding_a_role_that_the_checks_do_not_know_is_refused() {
    let error = error_after_replacing("enum Role {", "enum Role { Secret,");

    assert!(error.contains("a new variant"), "{error}");
}

#[test]
fn stray_token_after_the_last_method_does_not_hang_the_parser() {
    let end_of_method = "show::timer(timer)\n    }";

    let error = error_after_replacing(end_of_method, &format!("{end_of_method}\n/ stray"));

    assert!(error.contains("expected `}`"), "{error}");
}

#[test]
fn error_for_a_deleted_piece_points_to_a_line_of_the_text() {
    let raft = raft();
    let longest = 30;
    // Trying every position would take too long.
    let starts = (0..raft.text.len() - longest).step_by(41);
    let lengths = [1, 2, 5, longest].into_iter().cycle();

    let mut errors = 0;
    for (start, length) in starts.zip(lengths) {
        let text = [&raft.text[..start], &raft.text[start + length..]].concat();

        // Some deletions are harmless, such as those in a comment.
        let Err(error) = raft.check(&text) else { continue };

        let lines = 1..=text.lines().count();
        assert!(
            lines.contains(&(error.line as usize)),
            "without {length} bytes at {start}: {error}"
        );
        errors += 1;
    }
    assert_ne!(errors, 0, "no deletion was refused");
}
