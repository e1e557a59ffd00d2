//! Parses the attributes of a `<kvs-zoo>` element and the options of a script into the [`Start`] of a run.

use kvs_core::catalog;
use kvs_core::time::Time;
use kvs_core::zoo::{Architecture, DistinctOptions, OptionError, parse_span};
use kvs_maelstrom::{Program, ProgramStore, has_engine};
use kvs_sim::Recording;
use kvs_sim::check::play_within;
use kvs_sim::schedule::{Failure, Front, ParseError, Schedule};

use crate::model::challenge::ChallengeTask;
use crate::model::lessons::lesson;
use crate::model::open_lesson::{Lesson, limits};
use crate::model::share::ShareError;
use crate::model::{lessons, share, texts};
use kvs_draw::command::Speed;
use kvs_draw::figure::Figure;

/// The known attributes.
pub const ATTRIBUTES: [&str; 13] = [
    "store", "options", "seed", "lesson", "schedule", "program", "run", "at", "speed", "autoplay", "figure", "half",
    "code",
];

/// The end of a link that plays the run from its beginning.
pub const REPLAY: &str = "&replay";

/// The run that an embedded playground starts with, and how it is played.
#[derive(Clone, Debug, PartialEq)]
pub struct Start {
    /// The run.
    pub recording: Recording,
    /// The instant shown first.
    pub at: Time,
    /// The run is shown this many events and inputs before the end of that instant.
    pub steps_back: u32,
    /// The lesson whose text is shown beside the run.
    pub lesson: Option<Lesson>,
    /// The challenge that this run begins.
    pub level: Option<ChallengeTask>,
    /// The playback speed.
    pub speed: Speed,
    /// Whether the run plays without a click.
    pub autoplay: bool,
    /// The figure that is shown in place of the network.
    pub figure: Option<Figure>,
    /// The nodes and kinds of messages that figures leave out.
    pub hidden: Vec<String>,
    /// Whether the code that has just run is shown below the picture.
    pub shows_code: bool,
    /// Whether the page opens with the options and the search for a counterexample.
    pub searches: bool,
    /// The answers that the user of a lesson or challenge has chosen, by question: counted from 1, and 0 for none.
    pub answers: Vec<usize>,
}

/// Why the attributes are invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EmbedError {
    /// The attribute is unknown.
    #[error("there is no attribute `{0}`; there are {known}", known = ATTRIBUTES.join(", "))]
    Unknown(String),
    /// The store is unknown.
    #[error("there is no store `{0}`; there are {known}", known = store_names())]
    Store(String),
    /// The figure is unknown.
    #[error("there is no figure `{0}`; there are network, {known}", known = Figure::ALL.map(Figure::name).join(", "))]
    Figure(String),
    /// The lesson is unknown.
    #[error("there is no lesson `{0}`: use the name of its file, such as stale_read")]
    Lesson(String),
    /// The lessons have not been fetched.
    #[error("the lessons are not loaded yet: first call `await fetchLessons()`")]
    NoLessons,
    /// The run has a program, and the engine for programs is not loaded.
    #[error(
        "this run has a program, which needs an engine: first call `await loadEditor()`, or `setEngine` in Node.js"
    )]
    NoEngine,
    /// Two attributes exclude each other.
    #[error("use either `{0}` or `{1}`, not both")]
    Both(&'static str, &'static str),
    /// The program is too long.
    #[error("the program is too long: at most {max} KB", max = Program::BYTES_MAX / 1_000)]
    LongProgram,
    /// Only one store runs programs, and `store` names another.
    #[error("a program needs the store `{own}`, not `{0}`", own = "own")]
    NoProgram(&'static str),
    /// The lesson or schedule uses another store than the `store` attribute.
    #[error("this {0} is about the store `{1}`, not `{2}`")]
    OtherStore(&'static str, &'static str, &'static str),
    /// The value has the wrong type: attribute, expected type, value.
    #[error("`{0}` must be {1}, not `{2}`")]
    Value(&'static str, &'static str, String),
    /// An option is invalid.
    #[error(transparent)]
    Option(#[from] OptionError),
    /// The link in `run` is invalid.
    #[error("{}", link_words(.0))]
    Run(#[from] ShareError),
    /// The schedule has a syntax error.
    #[error("the schedule has an error: {0}")]
    Parse(#[from] ParseError),
    /// A statement or expectation of the schedule failed.
    #[error("the schedule fails: {0}")]
    Failed(String),
    /// The schedule works, but not with these attributes: their names, and the problem.
    #[error("the schedule fails with the given {0}: remove the attribute, or try another value ({1})")]
    Unsuitable(String, String),
}

fn store_names() -> String {
    catalog::stores().iter().chain([crate::model::own_store()]).map(|store| store.name).collect::<Vec<_>>().join(", ")
}

/// The error without the sentence about the new run: an embedded element shows none.
fn link_words(error: &ShareError) -> String {
    let words = error.to_string();
    words.split(". Here is a new run").next().unwrap_or_default().to_owned()
}

/// The given values, in the order of [`ATTRIBUTES`].
#[derive(Debug, Default)]
struct AttributeValues<'a>([Option<&'a str>; ATTRIBUTES.len()]);

impl<'a> AttributeValues<'a> {
    fn get(&self, name: &str) -> Option<&'a str> {
        ATTRIBUTES.iter().position(|known| *known == name).and_then(|index| self.0[index])
    }

    /// Reads an attribute that is present or absent.
    fn is_present(&self, name: &'static str) -> Result<bool, EmbedError> {
        match self.get(name) {
            None | Some("false") => Ok(false),
            Some(value) if ["", "true", name].contains(&value) => Ok(true),
            Some(other) => Err(EmbedError::Value(name, "present or absent", short(other))),
        }
    }

    /// Returns an error if `one` is given together with one of the `others`.
    fn reject_together(&self, one: &'static str, others: &[&'static str]) -> Result<(), EmbedError> {
        let both = others.iter().find(|other| self.get(one).is_some() && self.get(other).is_some());
        both.map_or(Ok(()), |other| Err(EmbedError::Both(one, other)))
    }
}

/// A new run of the default store.
impl Default for Start {
    fn default() -> Self {
        Self::new(Recording::new(catalog::default_store().architecture(), 1), Time::ZERO, None)
    }
}

impl Start {
    /// Parses pairs of attribute name and value.
    pub fn parse<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Result<Self, EmbedError> {
        let (mut written, mut given) = (AttributeValues::default(), DistinctOptions::default());
        for (name, value) in pairs {
            let index = ATTRIBUTES.iter().position(|known| *known == name);
            let index = index.ok_or_else(|| EmbedError::Unknown(short(name)))?;
            given.take(name, value)?;
            written.0[index] = Some(value.trim());
        }
        // A run has a store, options and a seed of its own.
        if written.get("run").is_none() {
            written.reject_together("lesson", &["schedule", "program"])?;
            written.reject_together("schedule", &["program"])?;
        }
        let mut start = match (written.get("run"), written.get("lesson"), written.get("schedule")) {
            // The link may be a whole address.
            (Some(link), ..) => Self::link(link.rsplit('#').next().unwrap_or_default())?,
            (_, Some(name), _) => {
                if !texts::are_here() {
                    return Err(EmbedError::NoLessons);
                }
                let lesson = lesson(name).ok_or_else(|| EmbedError::Lesson(short(name)))?;
                Self::from_schedule(lesson.text, &written, Some(lesson.file))?
            }
            (_, _, Some(text)) => Self::from_schedule(text, &written, None)?,
            _ => Self::without_inputs(&written)?,
        };
        if let Some(text) = written.get("at") {
            let at = parse_span(text).map(|span| Time::ZERO + span).filter(|at| *at <= share::AT_MAX);
            start.steps_back = 0;
            start.at =
                at.ok_or_else(|| EmbedError::Value("at", "a time of at most 24 hours, such as 1.5s", short(text)))?;
        }
        if let Some(lesson) = &mut start.lesson {
            lesson.follow(start.at);
        }
        if let Some(text) = written.get("speed") {
            let speed =
                Speed::all().find(|speed| speed.label().trim_end_matches('×') == text.trim_end_matches(['×', 'x']));
            start.speed = speed.ok_or_else(|| {
                EmbedError::Value("speed", "one of the page's speeds, such as 1/10 or 2", short(text))
            })?;
        }
        start.figure = match written.get("figure") {
            None => start.figure,
            Some("network") => None,
            Some(name) => Some(Figure::named(name).ok_or_else(|| EmbedError::Figure(short(name)))?),
        };
        start.autoplay = written.is_present("autoplay")?;
        start.shows_code = written.is_present("code")?;
        Ok(start)
    }

    /// Parses a link made by *Share*. One that ends in `&replay` plays the run from its beginning.
    pub(crate) fn link(link: &str) -> Result<Self, ShareError> {
        if let Some(link) = link.strip_suffix(REPLAY) {
            let start = Self { steps_back: 0, at: Time::ZERO, ..Self::link(link)? };
            return Ok(Self { speed: Speed::REAL, autoplay: true, ..start });
        }
        Self::link_in(link, None)
    }

    fn link_in(link: &str, guide: Option<Architecture>) -> Result<Self, ShareError> {
        let (recording, at) = share::decode_in(link, guide)?;
        Ok(Self { steps_back: share::steps_back(link), ..Self::new(recording, at, None) })
    }

    /// Starts a challenge without inputs. Returns None if there is no such challenge.
    pub fn level(name: &str) -> Option<Self> {
        let level = lessons::level(name)?;
        ChallengeTask::new(&Schedule::parse(level.text).ok()?, level.text, Some(level.file)).map(Self::challenge)
    }

    fn challenge(task: ChallengeTask) -> Self {
        let recording = task.beginning();
        Self { level: Some(task), ..Self::new(recording, Time::ZERO, None) }
    }

    /// Continues a lesson or challenge as the end of its address says: at a stop, or with the user's own run in it.
    pub fn resumed(self, rest: &str) -> Result<Self, ShareError> {
        let (stop, run) = share::stop_and_run(rest);
        let mut start = self.at_stop(stop);
        let Some(run) = run else { return Ok(start) };
        start.lesson.iter_mut().for_each(Lesson::leave);
        let own = Self::link_in(run, Some(start.recording.architecture))?;
        Ok(Self { lesson: start.lesson, level: start.level, ..own })
    }

    /// Moves the lesson to another of its stops, counted from 1.
    pub fn at_stop(mut self, stop: usize) -> Self {
        if let Some(lesson) = &mut self.lesson {
            lesson.turn(stop.saturating_sub(1));
            (self.recording, self.at) = (lesson.recording().clone(), lesson.moment());
        }
        self
    }

    fn new(recording: Recording, at: Time, lesson: Option<Lesson>) -> Self {
        Self {
            recording,
            at,
            steps_back: 0,
            lesson,
            level: None,
            speed: Speed::default(),
            autoplay: false,
            figure: None,
            hidden: Vec::new(),
            shows_code: false,
            searches: false,
            answers: Vec::new(),
        }
    }

    /// Starts a run without inputs.
    fn without_inputs(written: &AttributeValues<'_>) -> Result<Self, EmbedError> {
        let program =
            written.get("program").map(|text| Program::new(text).ok_or(EmbedError::LongProgram)).transpose()?;
        let usual = if program.is_some() { crate::model::own_store() } else { catalog::default_store() };
        let mut architecture = named_store(written)?.unwrap_or(usual).architecture();
        if let Some(program) = program {
            if architecture.program().is_none() {
                return Err(EmbedError::NoProgram(architecture.name()));
            }
            architecture = architecture.with_program(program);
        }
        let recording = Recording::new(
            with_options(architecture, written.get("options").unwrap_or_default())?,
            seed(written)?.unwrap_or(1),
        );
        Ok(Self::new(recording, Time::ZERO, None))
    }

    /// Runs a schedule. If it fails, finds out whether that is due to `options` or `seed`.
    fn from_schedule(
        text: &str,
        written: &AttributeValues<'_>,
        file: Option<&'static str>,
    ) -> Result<Self, EmbedError> {
        Self::played(text, written, file).map_err(|error| {
            let problem = match &error {
                EmbedError::Parse(problem) => problem.to_string(),
                EmbedError::Failed(problem) => problem.clone(),
                _ => return error,
            };
            let given = ["options", "seed"].into_iter().filter(|name| written.get(name).is_some());
            let given: Vec<_> = given.map(|name| format!("`{name}`")).collect();
            let is_due_to_them = !given.is_empty() && Self::played(text, &AttributeValues::default(), file).is_ok();
            if is_due_to_them { EmbedError::Unsuitable(given.join(" or "), problem) } else { error }
        })
    }

    /// Runs a schedule. A schedule with text begins at its first text, one without is shown at its end. So is the
    /// part that `half` chooses. An author's challenge begins without its statements, which are the solution.
    fn played(text: &str, written: &AttributeValues<'_>, file: Option<&'static str>) -> Result<Self, EmbedError> {
        let architecture = Schedule::parse(&head(text))?.architecture;
        let own = architecture.name();
        if let Some(store) = named_store(written)?.filter(|store| store.name != own) {
            let what = if file.is_some() { "lesson" } else { "schedule" };
            return Err(EmbedError::OtherStore(what, own, store.name));
        }
        let mut schedule =
            Schedule::parse_for(text, with_options(architecture, written.get("options").unwrap_or_default())?)?;
        if let Some(seed) = seed(written)? {
            schedule.seed = seed;
            schedule.fixed.iter_mut().for_each(|fixed| fixed.seed = seed);
        }
        let half = written.get("half");
        let played = match (half, &schedule.fixed) {
            (None | Some("1"), _) => &schedule,
            (Some("2"), Some(fixed)) => fixed,
            (Some(other), _) => return Err(EmbedError::Value("half", "1, or 2 after a `fix`", short(other))),
        };
        check_engine(&played.architecture)?;
        let outcome = play_within(limits(file), played, &mut ());
        let failed = |failure: &Failure| EmbedError::Failed(failure.to_string());
        if let Some(failure) = &outcome.failure {
            return Err(failed(failure));
        }
        // Our own challenges are named as lessons to show their solutions.
        if let Some(task) = ChallengeTask::new(&schedule, text, None).filter(|_| file.is_none() && half.is_none()) {
            return Ok(Self::challenge(task));
        }
        let Front { figure, hidden, .. } = schedule.front.clone();
        let lesson = if half.is_some() { Ok(None) } else { Lesson::new(&schedule, &outcome, file) };
        Ok(match lesson.map_err(|failure| failed(&failure))? {
            Some(lesson) => Self { figure, ..Self::new(outcome.recording, lesson.moment(), Some(lesson)) },
            None => {
                let figure = figure.or(half.map(|_| Figure::of(&played.architecture)));
                Self { figure, hidden, ..Self::new(outcome.recording, outcome.end, None) }
            }
        })
    }
}

/// Returns an error if the store has a program that nothing can execute. Its run would look as if no server answered.
pub fn check_engine(store: &Architecture) -> Result<(), EmbedError> {
    if store.program().is_some() && !has_engine() { Err(EmbedError::NoEngine) } else { Ok(()) }
}

/// The lines of a schedule up to the one that names the store. Empty if none does.
fn head(text: &str) -> String {
    let lines: Vec<_> = text.lines().collect();
    let names_store = |line: &&str| line.trim_start_matches('\u{feff}').split_whitespace().next() == Some("zoo");
    let end = lines.iter().position(names_store).map_or(0, |index| index + 1);
    lines[..end].join("\n")
}

fn named_store(written: &AttributeValues<'_>) -> Result<Option<&'static kvs_core::zoo::Store>, EmbedError> {
    let find = |name: &str| catalog::find(name).ok_or_else(|| EmbedError::Store(short(name)));
    written.get("store").map(find).transpose()
}

fn seed(written: &AttributeValues<'_>) -> Result<Option<u64>, EmbedError> {
    let parse = |text: &str| text.parse().map_err(|_| EmbedError::Value("seed", "a whole number", short(text)));
    written.get("seed").map(parse).transpose()
}

/// Returns the store that runs a program, with options such as `replicas=5`. Unlike [`Start::parse`], it needs neither
/// lessons nor schedules, so workers don't have to download their code.
pub fn program_store(program: &str, options: &str) -> Result<Architecture, EmbedError> {
    let program = Program::new(program.trim()).ok_or(EmbedError::LongProgram)?;
    with_options(crate::model::own_store().architecture().with_program(program), options)
}

/// Sets the options from the `options` attribute, such as `replicas=5 loss=10%`.
fn with_options(mut architecture: Architecture, options: &str) -> Result<Architecture, EmbedError> {
    let mut given = DistinctOptions::default();
    for word in options.split_whitespace() {
        let pair = word.split_once('=');
        let (name, value) =
            pair.ok_or_else(|| EmbedError::Value("options", "options such as replicas=5", short(word)))?;
        given.take(name, value)?;
        architecture.set(name, value)?;
    }
    given.check_effects(&architecture)?;
    architecture.validate()?;
    Ok(architecture)
}

/// Shortens a value for an error message.
fn short(text: &str) -> String {
    text.chars().take(40).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parse(pairs: &[(&'static str, &'static str)]) -> Result<Start, EmbedError> {
        Start::parse(pairs.iter().copied())
    }

    #[test]
    fn a_store_with_options_starts_at_time_zero() {
        let start =
            parse(&[("store", "replicated"), ("options", "replicas=5 loss=10%"), ("seed", "42")]).expect("it is valid");
        assert_eq!((start.recording.architecture.servers, start.recording.seed, start.at), (5, 42, Time::ZERO));
        assert!(!start.autoplay && start.lesson.is_none() && start.recording.inputs().is_empty());
        assert_eq!(parse(&[]).expect("a default").recording.architecture.servers, 3);
    }

    #[test]
    fn a_lesson_starts_at_its_first_text_or_at_a_given_time() {
        let start = parse(&[("lesson", "stale-read"), ("store", "replicated"), ("autoplay", "")]).expect("it is valid");
        let lesson = start.lesson.expect("words");
        assert_eq!((start.at, lesson.stop_index(), start.autoplay), (lesson.moment(), 0, true));
        assert!(!start.recording.inputs().is_empty());
        let later = parse(&[("lesson", "stale_read"), ("at", "2s"), ("speed", "1/5")]).expect("it is valid");
        assert_eq!((later.at, later.speed.label()), (Time::from_us(2_000_000), "1/5×"));
    }

    #[test]
    fn the_run_attribute_accepts_a_shared_link() {
        let start = parse(&[("schedule", "zoo replicated\nput x=1 -> R1\nrun 1s")]).expect("it is valid");
        let link = share::encode(&start.recording, start.at);
        for run in [link.clone(), format!("#{link}"), format!("https://example.org/kvs/#{link}")] {
            let again = Start::parse([("store", "raft"), ("seed", "7"), ("run", run.as_str())]).expect("its own link");
            assert_eq!((&again.recording, again.at), (&start.recording, Time::from_us(1_000_000)));
        }
    }

    #[test]
    fn the_program_attribute_selects_the_store_own() {
        let start = parse(&[("program", "let x;"), ("options", "replicas=5")]).expect("it is valid");
        let architecture = start.recording.architecture;
        assert_eq!((architecture.name(), architecture.servers), ("own", 5));
        assert_eq!(architecture.program().map(Program::as_str), Some("let x;"));
    }

    #[test]
    fn options_apply_before_the_names_in_a_schedule_are_resolved() {
        let text = "zoo replicated\ncut R1 | R5\nC4: put x=1 -> R5 expect ok";
        let start = parse(&[("schedule", text), ("options", "replicas=5 clients=4")]).expect("it has these nodes");
        assert_eq!(start.recording.architecture.servers, 5);
        for (lesson, options) in
            [("stale_read", "replicas=2"), ("stale_read", "clients=1"), ("raft_first_write", "replicas=1")]
        {
            let sentence = parse(&[("lesson", lesson), ("options", options)]).expect_err(options).to_string();
            assert!(sentence.contains("fails with the given `options`: remove"), "{sentence}");
        }
    }

    #[test]
    fn a_schedule_that_fails_only_with_a_seed_says_so() {
        for lesson in ["own_log", "almost_full", "slow_leader"] {
            let sentence = parse(&[("lesson", lesson), ("seed", "42")]).expect_err(lesson).to_string();
            assert!(sentence.contains("fails with the given `seed`: remove"), "{sentence}");
        }
        let sentence =
            parse(&[("schedule", "get x -> R1 expect 1"), ("seed", "42")]).expect_err("it fails").to_string();
        assert_eq!(sentence, "the schedule fails: line 1: expected 1, found none");
    }

    #[test]
    fn invalid_attributes_are_rejected_with_a_clear_error() {
        let long = "x".repeat(Program::BYTES_MAX + 1);
        let cases: &[(&[(&str, &str)], &str)] = &[
            (&[("stroe", "local")], "there is no attribute `stroe`; there are store, options"),
            (&[("store", "elephant")], "there is no store `elephant`; there are local,"),
            (&[("store", "elephant")], "dynamo, own"),
            (&[("figure", "pie")], "there is no figure `pie`; there are network, time,"),
            (&[("seed", "many")], "`seed` must be a whole number, not `many`"),
            (&[("options", "replicas")], "`options` must be"),
            (&[("options", "replicas=many")], "replicas"),
            (&[("options", "replicas=3 replicas=5")], "`replicas` is given twice, as 3 and as 5"),
            (&[("seed", "1"), ("seed", "2")], "`seed` is given twice"),
            (&[("lesson", "nothing")], "there is no lesson `nothing`"),
            (
                &[("lesson", "stale_read"), ("store", "local")],
                "this lesson is about the store `replicated`, not `local`",
            ),
            (&[("lesson", "stale_read"), ("schedule", "run 1s")], "not both"),
            (&[("program", "let x;"), ("store", "raft")], "a program needs the store `own`, not `raft`"),
            (&[("program", &long)], "the program is too long: at most 400 KB"),
            (&[("run", "replicated?run=AAAA")], "This link is damaged"),
            (&[("schedule", "jump")], "line 1, column 1"),
            (&[("schedule", "get x -> R1 expect 1")], "line 1: expected 1, found none"),
        ];
        for (pairs, words) in cases {
            let sentence = Start::parse(pairs.iter().copied()).expect_err(words).to_string();
            assert!(sentence.contains(words) && !sentence.contains("Here is"), "{sentence}");
        }
        for (name, value) in [("at", "soon"), ("at", "9999999999s"), ("speed", "3"), ("autoplay", "maybe")] {
            let sentence = Start::parse([(name, value)]).expect_err(name).to_string();
            assert!(sentence.contains(name) && sentence.contains(value), "{sentence}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_attribute_values_do_not_panic(index in 0..ATTRIBUTES.len(), value in "\\PC{0,60}") {
            let _parsed = Start::parse([(ATTRIBUTES[index], value.as_str())]);
        }
    }

    #[test]
    fn half_shows_one_run_of_a_lesson_at_its_end_without_its_text() {
        let text = "zoo local\nhide Response\nsay \"One.\"\nrun 1s\nfix dedupe=off\nsay \"Two.\"\nrun 3s";
        let half = |half| Start::parse([("schedule", text), ("half", half)]);
        for (number, seconds) in [("1", 1), ("2", 3)] {
            let Start { at, lesson, figure, hidden, .. } = half(number).unwrap();
            assert_eq!((at, lesson, figure), (Time::from_us(seconds * 1_000_000), None, Some(Figure::Disk)));
            assert_eq!(hidden, ["Response"]);
        }
        assert_eq!(half("3").unwrap_err().to_string(), "`half` must be 1, or 2 after a `fix`, not `3`");
    }
}
