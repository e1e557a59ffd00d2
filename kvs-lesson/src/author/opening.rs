//! The checks that are made wherever a scene is opened. Without them, a part of it would be missing without a word.

use kvs_interpreter::{ERROR, PANIC};
use kvs_sim::explore::first_violation;
use kvs_sim::schedule::{SceneHeader, Schedule, Statement, message_kinds, timer_names};

use super::listing::check_listing;
use super::{Mistake, line_of, lines_of};
use crate::library::AuthorFile;
use crate::scene::Scene;

/// Checks that a page can show all of a scene. `scene` is the text of its schedule.
///
/// # Errors
///
/// Returns the first line that would have no effect, or the place at which the author's code stops.
pub fn check_opening(schedule: &Schedule, scene: &Scene, text: &str) -> Result<(), Mistake> {
    check_listing(scene, text)?;
    check_frame(schedule, scene, text)?;
    let Some(file) = scene.library.file(scene.config().name()) else { return Ok(()) };
    check_names(schedule, file, text)?;
    if scene.header.hole().is_some()
        && scene.config().claims().is_empty()
        && !scene.config().testability().has_invariants
    {
        let why = format!("a hole needs something to test: add `.claiming(…)` to `server` in {}", file.path);
        return Err(Mistake::new(line_of("hole", text), why));
    }
    for (half, part) in schedule.halves().zip(&scene.parts) {
        let is_expected = half.lines.iter().any(|line| matches!(line.statement, Statement::ExpectViolation(_)));
        if !is_expected
            && let Some(found) = first_violation(&part.last().recording, part.last().to, true)
            && [ERROR, PANIC].contains(&found.violation.name())
        {
            return Err(Mistake::new(line_of("zoo", text), format!("in {}, {}", file.path, found.what())));
        }
    }
    Ok(())
}

/// Refuses the lines for which the frame of a lattice, a puzzle or a listing has no room.
fn check_frame(schedule: &Schedule, scene: &Scene, text: &str) -> Result<(), Mistake> {
    if let (Some(_), Some(line)) = (&scene.header.lattice, schedule.lines.first()) {
        return Err(Mistake::new(line.number, "a scene with a `lattice` has only a header"));
    }
    for ((line, _), button) in lines_of("button", text).zip(&scene.header.buttons) {
        if scene.puzzle.is_some() && !matches!(button.statements[..], [Statement::Call { .. } | Statement::Act(_)]) {
            return Err(Mistake::new(
                line,
                "in a puzzle, a button is one request or one fault; for a reboot, write `allow reboot`",
            ));
        }
    }
    if scene.header.listing.is_none() || scene.puzzle.is_some() {
        return Ok(());
    }
    let has = |word: &&str| lines_of(word, text).next().is_some();
    match ["task", "ask", "setting", "dial"].into_iter().find(has).or(scene.has_stops().then_some("listing")) {
        Some(word) => Err(Mistake::new(
            line_of(word, text),
            "a `listing` goes with a `puzzle`, or with a run that has one part, at most one `say`, and no `task`, \
             `ask`, `setting` or `dial`",
        )),
        None => Ok(()),
    }
}

/// Checks the names of messages and timers in the header. A file has no list of them, so the parser takes any word.
fn check_names(schedule: &Schedule, file: &AuthorFile, scene: &str) -> Result<(), Mistake> {
    let Schedule { header: SceneHeader { hidden, network, allowed, .. }, config, .. } = schedule;
    let (nodes, mut known) = (schedule.names(), timer_names(config));
    known.extend(message_kinds(config).iter().map(|kind| kind.name).chain([SceneHeader::NO_OP]));
    known.extend(file.text.split(|sign: char| !sign.is_alphanumeric() && sign != '_'));

    let mut used: Vec<(&str, Option<&str>)> = hidden.iter().map(|name| ("hide", Some(name.as_str()))).collect();
    used.extend(allowed.iter().map(|it| ("allow", it.timer.as_ref().map(|(name, _)| &**name))));
    used.extend(network.manual.iter().map(|pattern| ("allow", pattern.kind.as_deref())));
    for automatic in &network.automatic {
        used.extend([("auto", automatic.pattern.kind.as_deref()), ("auto", automatic.timer.as_deref())]);
    }
    for (word, name) in used {
        if let Some(name) = name
            && nodes.node(name).is_none()
            && !known.iter().any(|known| known.eq_ignore_ascii_case(name))
        {
            let line = lines_of(word, scene).find(|(_, rest)| rest.contains(name));
            let line = line.map_or(line_of(word, scene), |(number, _)| number);
            return Err(Mistake::new(line, format!("{} has no message or timer `{name}`", file.path)));
        }
    }
    Ok(())
}
