//! Parses the address fragment into a [`Route`].
//!
//! | fragment | page |
//! |---|---|
//! | empty | the front page |
//! | `lessons`, `levels` | the lists of lessons and challenges |
//! | `lesson/stale_read`, `lesson/stale_read/3` | a lesson, at its first or another stop |
//! | `level/twice_told` | a challenge |
//! | `schedule/…` | an author's own lesson or challenge, as encoded by [`share::encode_schedule`] |
//! | `lesson/stale_read/3/run?seed=2&…`, `level/twice_told/run?…` | the user's own run in a lesson or challenge |
//! | `answers/2-1/lesson/stale_read/9` | the same with the answers that the user has chosen |
//! | `compare`, `compare?store=raft&…` | several stores side by side, as encoded by [`ComparisonLink`] |
//! | `search/raft` | a store with its options and the search for a counterexample |
//! | `replicated`, `replicated?seed=42&…` | a store, or a run of it, as encoded by [`share`] |
//!
//! To add a page, add a variant to [`Route`], a line to [`Route::parse`] and an arm to `ui::root::Root`.

use kvs_maelstrom::ProgramStore;

use std::rc::Rc;

use crate::model::compare::{ComparisonError, ComparisonLink};
use crate::model::embed::{EmbedError, Start};
use crate::model::share::ShareError;
use crate::model::{dare, share};

/// A page of the playground.
#[derive(Clone, Debug, PartialEq)]
pub enum Route {
    /// The front page.
    Front,
    /// The list of lessons, or of challenges.
    Shelf(Shelf),
    /// A run of a store. It may belong to a lesson or a challenge.
    Run(Rc<Start>),
    /// Several stores under the same faults, side by side.
    Comparison(Rc<ComparisonLink>),
}

/// The list that the page shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shelf {
    /// All lessons, by topic.
    Lessons,
    /// All levels, which the page calls challenges.
    Levels,
}

/// Why an address can't be shown.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RouteError {
    /// The link to a run is invalid.
    #[error(transparent)]
    Run(#[from] ShareError),
    /// The lesson doesn't exist.
    #[error("There is no lesson `{0}`. The page Lessons lists them all. Here is a new run instead.")]
    Lesson(String),
    /// The challenge doesn't exist.
    #[error("There is no challenge `{0}`. The page Challenges lists them all. Here is a new run instead.")]
    Level(String),
    /// The lesson exists but can't be run.
    #[error("This lesson can't be shown: {0}. Here is a new run instead.")]
    Told(String),
    /// The link to a comparison is invalid.
    #[error(transparent)]
    Comparison(#[from] ComparisonError),
}

impl Route {
    /// Parses an address fragment, without `#`. The input is untrusted.
    pub fn parse(fragment: &str) -> Result<Self, RouteError> {
        // Programs that turn addresses in a text into links often add the end of the sentence.
        let fragment = fragment.trim_end_matches(['.', ',', ';', ')', '>']);
        if fragment.is_empty() {
            return Ok(if dare::has_stores() { Self::Front } else { Self::Run(Rc::default()) });
        }
        match fragment {
            "lessons" => return Ok(Self::Shelf(Shelf::Lessons)),
            "levels" => return Ok(Self::Shelf(Shelf::Levels)),
            _ => {}
        }
        if ComparisonLink::is_one(fragment) {
            return Ok(Self::Comparison(Rc::new(ComparisonLink::decode(fragment)?)));
        }
        let (answers, run) = share::answers_in(fragment);
        Ok(Self::Run(Rc::new(Start { answers, ..Self::start(run)? })))
    }

    fn start(fragment: &str) -> Result<Start, RouteError> {
        let mut parts = fragment.splitn(3, '/');
        let (kind, name, rest) = (parts.next(), parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
        let start = match kind {
            Some("level") => Start::level(name).ok_or_else(|| RouteError::Level(name.chars().take(40).collect()))?,
            Some("lesson") => Start::parse([("lesson", name)]).map_err(|error| match error {
                EmbedError::Lesson(name) => RouteError::Lesson(name),
                other => RouteError::Told(other.to_string()),
            })?,
            Some("schedule") => {
                let text = share::decode_schedule(name)?;
                let start =
                    Start::parse([("schedule", text.as_str())]).map_err(|error| RouteError::Told(error.to_string()))?;
                Start { lesson: start.lesson.map(|lesson| lesson.with_text(&text)), ..start }
            }
            Some("search") => return Ok(Start { searches: true, ..Start::link(&fragment["search/".len()..])? }),
            _ => return Ok(Start::link(fragment)?),
        };
        Ok(start.resumed(rest)?)
    }

    /// Whether the page of an address shows lessons or challenges, which are among the [texts](crate::model::texts).
    pub fn needs_texts(fragment: &str) -> bool {
        let (_, guide) = share::answers_in(fragment);
        let folder = guide.split('/').next().unwrap_or_default();
        ["lessons", "levels", "lesson", "level"].contains(&folder)
    }

    /// Whether the page runs a program of the user's own, which needs an engine.
    pub fn needs_engine(&self) -> bool {
        match self {
            Self::Front | Self::Shelf(_) => false,
            Self::Run(start) => start.recording.architecture.program().is_some(),
            Self::Comparison(link) => link.stores.iter().any(|store| store.program().is_some()),
        }
    }

    /// The page shown instead of an invalid address.
    pub fn fallback(error: &RouteError) -> Self {
        match error {
            RouteError::Comparison(_) => Self::Comparison(Rc::default()),
            RouteError::Run(_) | RouteError::Lesson(_) | RouteError::Level(_) | RouteError::Told(_) => {
                Self::Run(Rc::default())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use kvs_core::process::NodeId;
    use kvs_core::time::Time;
    use kvs_sim::Input;
    use proptest::prelude::*;

    use super::*;
    use crate::model::guide::{Guide, GuideStep, GuidedPlayer};
    use crate::model::open_lesson::LessonStep;
    use kvs_draw::command::Command;
    use kvs_draw::player::Player;

    fn run(fragment: &str) -> Start {
        match Route::parse(fragment) {
            Ok(Route::Run(start)) => (*start).clone(),
            other => panic!("{fragment} leads to {other:?}"),
        }
    }

    #[test]
    fn an_empty_fragment_opens_the_front_page() {
        assert_eq!(Route::parse(""), Ok(Route::Front));
    }

    #[test]
    fn a_name_opens_a_store_and_a_link_opens_a_run() {
        let start = run("raft");
        assert_eq!((start.recording.architecture.name(), start.at), ("raft", Time::ZERO));
        let start = run("replicated?replicas=5&at=1.5s");
        assert_eq!((start.recording.architecture.servers, start.at), (5, Time::from_us(1_500_000)));
    }

    #[test]
    fn lesson_addresses_accept_hyphens_and_underscores() {
        for fragment in ["lesson/stale_read", "lesson/stale-read"] {
            let start = run(fragment);
            let lesson = start.lesson.expect("words");
            assert_eq!((start.recording.architecture.name(), start.at), ("replicated", lesson.moment()));
        }
    }

    #[test]
    fn lessons_and_challenges_have_addresses_with_optional_stops_and_runs() {
        assert_eq!(Route::parse("lessons"), Ok(Route::Shelf(Shelf::Lessons)));
        assert_eq!(Route::parse("levels"), Ok(Route::Shelf(Shelf::Levels)));
        let question = run("search/raft?reads=local");
        assert_eq!((question.searches, question.recording), (true, run("raft?reads=local").recording));
        let start = run("level/twice-told");
        assert_eq!(start.level.and_then(|level| level.file), Some("twice_told"));
        assert!(start.recording.inputs().is_empty() && start.lesson.is_none());
        let begun = run("level/twice-told");
        let attempt = run("level/twice_told/local?dedupe=off&seed=2&at=1s");
        assert_eq!((&attempt.level, attempt.recording.seed, attempt.at), (&begun.level, 2, Time::from_us(1_000_000)));
        // A link from the page names no option, which would tell the answer.
        let player = Player::new(attempt.recording.clone());
        let link = format!("level/twice_told/{}", share::link_in_guide(&begun.recording.architecture, &player));
        assert!(link.starts_with("level/twice_told/run?v=1&seed=2&sum=") && run(&link).recording == attempt.recording);
        let later = run("lesson/stale_read/3");
        assert_eq!(later.lesson.as_ref().map(|lesson| (lesson.stop_index(), lesson.moment())), Some((2, later.at)));
        let fixed = run("lesson/late_duplicate/99");
        assert_eq!(
            fixed.lesson.map(|lesson| lesson.recording() == &fixed.recording),
            Some(true),
            "the run with the fix"
        );
        let one_way = run("lesson/twice_told");
        assert!(one_way.level.is_none() && one_way.lesson.is_some_and(|lesson| lesson.file == Some("twice_told")));
    }

    #[test]
    fn a_student_hands_in_answers_and_an_own_run() {
        let open = |start: &Start| {
            let mut guide = Guide::new(start.lesson.clone(), start.level.clone());
            guide.restore_answers(&start.answers);
            GuidedPlayer::new(Player::new(start.recording.clone()), guide)
        };
        let mut student = open(&run("lesson/stale_read/2"));
        assert_eq!(student.address_with_answers(), "lesson/stale_read/2");
        let _changes = student.step(GuideStep::Lesson(LessonStep::Answer(1))).expect("a question");
        let _changes = student.step(GuideStep::Lesson(LessonStep::OnMyOwn)).expect("a lesson");
        let _changes = student.apply(Command::Input(Input::Crash(NodeId(0)))).expect("a server");
        let link = student.address_with_answers();
        assert!(link.starts_with("answers/2/lesson/stale_read/"), "{link}");
        let teacher = open(&run(&link));
        assert_eq!(teacher.player.recording(), student.player.recording());
        let lesson = teacher.guide.lesson().expect("the lesson");
        assert!(lesson.is_away() && lesson.answered().next().is_some_and(|asked| asked.chosen == Some(1)));
        let guessed = open(&run("answers/2/level/twice_told"));
        assert_eq!(guessed.guide.challenge().map(|challenge| challenge.guesses().to_vec()), Some(vec![1]));
    }

    #[test]
    fn the_end_of_a_sentence_does_not_belong_to_an_address() {
        for fragment in ["lesson/stale_read.", "lesson/stale_read)."] {
            assert!(run(fragment).lesson.is_some(), "{fragment}");
        }
        assert_eq!(run("raft?seed=7)").recording.seed, 7);
    }

    #[test]
    fn the_address_of_a_teacher_s_lesson_contains_it() {
        let text = "title \"Mine\"\nzoo local\nsay \"C1 writes.\"\nput x=1 expect ok";
        let lesson = run(&share::encode_schedule(text)).lesson.expect("it has words");
        assert_eq!((lesson.title.as_deref(), lesson.text.as_deref()), (Some("Mine"), Some(text)));
        let error = Route::parse(&share::encode_schedule("zoo elephant")).expect_err("there is no such store");
        assert!(error.to_string().contains("elephant"), "{error}");
    }

    #[test]
    fn an_author_s_challenge_begins_with_its_task_and_not_with_its_solution() {
        let task = "title \"Homework\"\nzoo abd ask-majority=off\nlevel linearizable par 1 missing ask-majority=on\n\
                    right \"Wait for a majority\": \"Yes.\"\nwrong \"Retry\": \"No.\"\n";
        let solution = "cut R1 | R2 R3\nC1: put x=1 -> R1 expect ok\nC2: get x -> R2 expect none";
        for text in [format!("{task}{solution}"), format!("{task}say \"Cut R1 off.\"\n{solution}")] {
            let link = share::encode_schedule(&text);
            for start in [run(&link), Start::parse([("schedule", text.as_str())]).expect("it is valid")] {
                assert!(start.recording.inputs().is_empty() && start.lesson.is_none());
                let mut student = GuidedPlayer::new(Player::new(start.recording), Guide::new(None, start.level));
                assert_eq!((student.guide.title().as_deref(), student.address()), (Some("Homework"), link.clone()));
                let moves = kvs_draw::player::script::command(&student.player, solution).expect("statements");
                let _changes = student.apply(moves).expect("they are done");
                assert!(student.guide.challenge().is_some_and(|challenge| challenge.won().is_some()));
                let handed_in = run(&student.address());
                assert!(handed_in.level.is_some() && handed_in.recording == *student.player.recording());
            }
            let shown = Start::parse([("schedule", text.as_str()), ("half", "1")]).expect("it is valid");
            assert!(shown.level.is_none() && !shown.recording.inputs().is_empty(), "the author asks for the solution");
        }
    }

    #[test]
    fn a_link_can_play_its_run_from_the_beginning() {
        let start = run("raft?seed=7&at=2s&replay");
        assert_eq!((start.recording.seed, start.at, start.autoplay), (7, Time::ZERO, true));
    }

    #[test]
    fn an_invalid_comparison_falls_back_to_the_default_one() {
        let expected = Route::Comparison(Rc::new(ComparisonLink::default()));
        assert_eq!(Route::parse("compare").as_ref(), Ok(&expected));
        let error = Route::parse("compare?scenario=hail").expect_err("there is no such scenario");
        assert!(error.to_string().contains("(hail)"), "{error}");
        assert_eq!(Route::fallback(&error), expected);
    }

    #[test]
    fn invalid_addresses_are_rejected_with_a_clear_error() {
        for (fragment, words) in [
            ("elephant", "names an unknown store (elephant)"),
            ("replicated?run=AAAA", "This link is damaged"),
            ("lesson/nothing", "There is no lesson `nothing`"),
            ("lesson/", "There is no lesson ``"),
            ("level/nothing", "There is no challenge `nothing`"),
            ("?", "names an unknown store"),
        ] {
            let sentence = Route::parse(fragment).expect_err(fragment).to_string();
            assert!(sentence.contains(words) && sentence.contains("new run"), "{sentence}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_fragments_do_not_panic(text in "\\PC{0,80}") {
            let _parsed = Route::parse(&text);
            let _parsed = Route::parse(&format!("lesson/{text}"));
            let _parsed = Route::parse(&format!("level/{text}"));
        }
    }
}
