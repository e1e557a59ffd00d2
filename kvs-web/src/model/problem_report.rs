//! A reader's report of a problem with a scene.
//!
//! A report is only a link to an address that the site's owner has chosen, such as an issue form or an email. The
//! reader sees all of it, and sends it from there.

use kvs_lesson::playthrough::{Playthrough, RunDiagram};
use kvs_lesson::share;
use kvs_sim::schedule::Schedule;

use super::guide::GuidedPlayer;

/// The texts that fill in the owner's address.
#[derive(Debug)]
pub struct ProblemReport {
    /// The subject, with the scene's title.
    pub title: String,
    /// Room for the reader's words, followed by everything that is needed to repeat the run.
    pub body: String,
}

impl ProblemReport {
    /// Describes the current state of a scene. None if the run has no scene.
    ///
    /// `scene_address` leads to the scene, and carries the reader's code if it has a hole. `playground` is the address
    /// of the playground's own page, or empty if the site has none.
    pub fn new(run: &GuidedPlayer, scene_address: &str, playground: &str) -> Option<Self> {
        let reading = run.reading.as_ref()?;
        let front = &reading.scene().header;
        let title = format!("Problem with the scene “{}”", front.title.as_deref().unwrap_or("Untitled"));
        let mut body = format!("What went wrong?\n\n\nScene: {scene_address}\n");
        // A lattice has no cluster. Testing its code gives the same run again.
        if front.lattice.is_none() {
            body += &describe_run(run, reading, playground);
        }
        Some(Self { title, body })
    }
}

/// Returns a link to the run, or its schedule if no playground could open that link.
fn describe_run(run: &GuidedPlayer, reading: &Playthrough, playground: &str) -> String {
    let scene = reading.scene();
    let is_authors_file = scene.library.file(scene.config().name()).is_some();
    // In a puzzle, the player stays at the end of the author's run, and the reader's moves are on the sheet.
    let puzzle = reading.sheet().and_then(RunDiagram::attempt).map(|attempt| attempt.play().runner());
    if is_authors_file || playground.is_empty() {
        let schedule = puzzle.map_or_else(|| run.schedule(None), |moves| Schedule::from_recording(moves.recording()));
        // The catalog knows a file under an internal name, which `kvs run` couldn't open.
        let store = format!("zoo \"{}\"", scene.library.written_name(scene.config()));
        let schedule = schedule.to_string().replacen(&format!("zoo {}", scene.config().name()), &store, 1);
        return format!("Run:\n\n```\n{schedule}```\n");
    }
    let link = puzzle.map_or_else(|| run.link(), |moves| share::encode(moves.recording(), moves.now()));
    format!("Run: {playground}#{link}\n")
}
