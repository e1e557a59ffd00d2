//! The checks that run whenever a scene is opened.
//!
//! These checks catch lines that parse but would be silently ignored, such as a control that the scene's layout has no
//! room for, or a misspelled message name. If the store comes from an author's file, they also catch errors in its code
//! that only show up when the scene runs.

use std::iter::zip;

use kvs_interpreter::{ERROR, PANIC};
use kvs_search::explore::first_violation;
use kvs_sim::schedule::{SceneHeader, Schedule, Statement, message_kinds, timer_names};

use super::Mistake;
use super::lines::{has_keyword, keyword_lines, line_number};
use super::listing::check_listing;
use crate::library::AuthorFile;
use crate::scene::Scene;

const BYTES_MAX: usize = 50_000;
const LINES_MAX: usize = 1_000;
/// The keywords whose lines each take a check of the whole run, or a place in each picture.
const COSTLY_KEYWORDS: [&str; 6] = ["order", "goal", "finish", "allow", "button", "attack"];
const COSTLY_LINES_MAX: usize = 20;

/// Checks that a scene is short enough to be opened without blocking a page. Call this before parsing it.
///
/// # Errors
///
/// Fails if the text is too long, or has too many lines of one kind.
pub fn check_size(text: &str) -> Result<(), Mistake> {
    if text.len() > BYTES_MAX || text.lines().count() > LINES_MAX {
        let message = format!("a scene has at most {LINES_MAX} lines and {BYTES_MAX} bytes: split it, or shorten it");
        return Err(Mistake::new(1, message));
    }
    for keyword in COSTLY_KEYWORDS {
        if let Some(line) = keyword_lines(keyword, text).nth(COSTLY_LINES_MAX) {
            let message = format!("a scene has at most {COSTLY_LINES_MAX} `{keyword}` lines: remove some");
            return Err(Mistake::new(line.number, message));
        }
    }
    Ok(())
}

/// Checks that the playground can display the whole scene. `text` is the source text of `schedule`.
///
/// # Errors
///
/// Fails if a line would have no effect, or if the author's code panics or has an error at run time.
pub fn check_on_open(schedule: &Schedule, scene: &Scene, text: &str) -> Result<(), Mistake> {
    check_listing(scene, text)?;
    check_layout(schedule, scene, text)?;

    if let Some(file) = scene.library.file(scene.config().name()) {
        check_names(schedule, file, text)?;
        check_hole_is_testable(scene, file, text)?;
        check_code_runs(schedule, scene, file, text)?;
    }
    Ok(())
}

/// Rejects lines that the scene's layout can't display. A scene with a lattice, a puzzle or a code listing has a
/// special layout that supports only some kinds of lines.
fn check_layout(schedule: &Schedule, scene: &Scene, text: &str) -> Result<(), Mistake> {
    if scene.header.lattice.is_some()
        && let Some(line) = schedule.lines.first()
    {
        return Err(Mistake::new(line.number, "a scene with a `lattice` has only a header"));
    }

    if scene.puzzle.is_some() {
        check_puzzle_buttons(scene, text)?;
    } else if scene.header.listing.is_some() {
        check_listing_layout(scene, text)?;
    }
    Ok(())
}

fn check_puzzle_buttons(scene: &Scene, text: &str) -> Result<(), Mistake> {
    for (line, button) in zip(keyword_lines("button", text), &scene.header.buttons) {
        if !matches!(button.statements[..], [Statement::Call { .. } | Statement::Act(_)]) {
            let message = "in a puzzle, a button is one request or one fault; for a reboot, write `allow reboot`";
            return Err(Mistake::new(line.number, message));
        }
    }
    Ok(())
}

fn check_listing_layout(scene: &Scene, text: &str) -> Result<(), Mistake> {
    let message = "a `listing` goes with a `puzzle`, or with a run that has one part, at most one `say`, and no \
                   `task`, `ask`, `setting` or `dial`";
    for keyword in ["task", "ask", "setting", "dial"] {
        if has_keyword(keyword, text) {
            return Err(Mistake::new(line_number(keyword, text), message));
        }
    }
    if scene.has_stops() {
        return Err(Mistake::new(line_number("listing", text), message));
    }
    Ok(())
}

/// Looks for misspelled names of messages and timers in the scene's header.
///
/// An author's store doesn't declare a list of these names, so the parser has to accept any word. The best we can do
/// is to check that the word occurs somewhere in the store's source file.
fn check_names(schedule: &Schedule, file: &AuthorFile, text: &str) -> Result<(), Mistake> {
    let node_names = schedule.names();
    let mut known_names = timer_names(&schedule.config);
    known_names.extend(message_kinds(&schedule.config).iter().map(|kind| kind.name));
    known_names.push(SceneHeader::NO_OP);
    known_names.extend(file.text.split(|c: char| !c.is_alphanumeric() && c != '_'));

    let check_name = |keyword: &str, name: &str| {
        if node_names.node(name).is_some() || known_names.iter().any(|known| known.eq_ignore_ascii_case(name)) {
            return Ok(());
        }
        let line = keyword_lines(keyword, text)
            .find(|line| line.rest.contains(name))
            .map_or(line_number(keyword, text), |line| line.number);
        Err(Mistake::new(
            line,
            format!("{} has no message or timer `{name}`", file.path),
        ))
    };

    let header = &schedule.header;
    for name in &header.hidden {
        check_name("hide", name)?;
    }
    for allowed in &header.allowed_moves {
        if let Some(timer) = &allowed.timer {
            check_name("allow", &timer.name)?;
        }
    }
    for pattern in &header.network.manual {
        if let Some(kind) = &pattern.kind {
            check_name("allow", kind)?;
        }
    }
    for automatic in &header.network.automatic {
        if let Some(kind) = &automatic.pattern.kind {
            check_name("auto", kind)?;
        }
        if let Some(timer) = &automatic.timer {
            check_name("auto", timer)?;
        }
    }
    Ok(())
}

/// If the reader is asked to write code, checks that the store has a guarantee or an invariant to test it against.
fn check_hole_is_testable(scene: &Scene, file: &AuthorFile, text: &str) -> Result<(), Mistake> {
    let config = scene.config();
    if scene.header.hole().is_some() && config.claims().is_empty() && !config.testability().has_invariants {
        let message = format!(
            "a hole needs something to test: add `.claiming(…)` to `server` in {}",
            file.path
        );
        return Err(Mistake::new(line_number("hole", text), message));
    }
    Ok(())
}

/// Replays each part of the scene, and reports a panic or a run-time error in the author's code.
fn check_code_runs(schedule: &Schedule, scene: &Scene, file: &AuthorFile, text: &str) -> Result<(), Mistake> {
    for (part_schedule, part) in zip(schedule.parts(), &scene.parts) {
        // Skip a part of the scene that expects a violation, because it may be showing a panic on purpose.
        if part_schedule
            .lines
            .iter()
            .any(|line| matches!(line.statement, Statement::ExpectViolation(_)))
        {
            continue;
        }

        let last_passage = part.last();
        let checks_invariants = true;
        if let Some(counterexample) = first_violation(&last_passage.recording, last_passage.to, checks_invariants)
            && [ERROR, PANIC].contains(&counterexample.violation.name())
        {
            return Err(Mistake::new(
                line_number("zoo", text),
                format!("in {}, {}", file.path, counterexample.summary()),
            ));
        }
    }
    Ok(())
}
