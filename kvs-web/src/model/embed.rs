//! Parses the attributes of a `<kvs-zoo>` element and the options of a script into the [`Start`] of a run.

use std::rc::Rc;

use kvs_draw::command::Speed;
use kvs_lesson::author::{self, Mistake, ReadFile};
use kvs_lesson::library::Library;
use kvs_lesson::scene::Scene;
use kvs_lesson::share::{self, Presentation, ShareError};
use kvs_process::options::parse_span;
use kvs_process::store::{Catalog, ClusterConfig, DistinctOptions, Figure, OptionError, Store};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::schedule::{ParseError, Schedule};

use super::zoo::opening::Opening;

/// The known attributes.
pub const ATTRIBUTES: [&str; 11] =
    ["preset", "store", "options", "seed", "schedule", "run", "at", "speed", "autoplay", "figure", "code"];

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
    /// The scene. The run is then the author's own of its first part.
    pub scene: Option<Rc<Scene>>,
    /// The playback speed.
    pub speed: Speed,
    /// Whether the run plays without a click.
    pub autoplay: bool,
    /// The figure below the stage of a scene. Without a scene, it is shown in place of the stage.
    pub figure: Option<Figure>,
    /// The nodes and kinds of messages that the pictures leave out.
    pub hidden: Vec<String>,
    /// Whether the code that has just run is shown below the picture.
    pub shows_code: bool,
    /// Whether the page opens with the options and the search for a counterexample.
    pub searches: bool,
    /// Whether an element shows the whole zoo, with its presets and its type bar.
    pub is_zoo: bool,
}

/// Why the attributes are invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EmbedError {
    /// The attribute is unknown.
    #[error("there is no attribute `{0}`; there are {known}", known = ATTRIBUTES.join(", "))]
    Unknown(String),
    /// The store is unknown: its name, and those of all stores.
    #[error("there is no store `{0}`; there are {1}")]
    Store(String, String),
    /// The figure is unknown.
    #[error("there is no figure `{0}`; there are network, {known}", known = Figure::ALL.map(Figure::name).join(", "))]
    Figure(String),
    /// The schedule uses another store than the `store` attribute.
    #[error("this schedule is about the store `{0}`, not `{1}`")]
    OtherStore(&'static str, String),
    /// This attribute is given together with `preset`.
    #[error("`preset` opens a store with its own story, so it can't have `{0}`: remove one of them")]
    WithPreset(&'static str),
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
    /// A file, or a line that names code in it, has a mistake.
    #[error(transparent)]
    Author(#[from] Mistake),
    /// The file of the `store` attribute can't be read, for this reason.
    #[error("{0}")]
    File(String),
    /// A statement or expectation of the schedule failed.
    #[error("the schedule fails: {0}")]
    Failed(String),
    /// The schedule works, but not with these attributes: their names, and the problem.
    #[error("the schedule fails with the given {0}: remove the attribute, or try another value ({1})")]
    Unsuitable(String, String),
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

    /// Gives a store the options.
    fn apply_to(&self, config: ClusterConfig) -> Result<ClusterConfig, EmbedError> {
        with_options(config, self.get("options").unwrap_or_default())
    }

    /// Reads an attribute that is present or absent.
    fn is_present(&self, name: &'static str) -> Result<bool, EmbedError> {
        match self.get(name) {
            None | Some("false") => Ok(false),
            Some(value) if ["", "true", name].contains(&value) => Ok(true),
            Some(other) => Err(EmbedError::Value(name, "present or absent", short(other))),
        }
    }
}

impl Start {
    /// Returns a new run of the default store.
    pub fn of_default_store(catalog: &Catalog) -> Self {
        Self::new(Recording::new(catalog.default_store().config(), 1), Time::ZERO)
    }

    /// Returns the run with which the zoo opens a store: its story, or else a new run.
    pub fn of_preset(store: &Store, catalog: &Catalog) -> Self {
        let new_run = || Self::new(Recording::new(store.page_config(), 1), Time::ZERO);
        Self { is_zoo: true, ..Opening::of(store, catalog).map_or_else(new_run, Opening::into_start) }
    }

    /// Parses pairs of attribute name and value.
    pub fn parse<'a>(
        pairs: impl IntoIterator<Item = (&'a str, &'a str)>,
        library: &Library,
    ) -> Result<Self, EmbedError> {
        Self::with_files(&Vec::from_iter(pairs), &author::no_files, library)
    }

    /// Like [`parse`](Self::parse), on an author's page: the store and the schedule can name files.
    pub fn with_files(pairs: &[(&str, &str)], read: ReadFile<'_>, library: &Library) -> Result<Self, EmbedError> {
        let (mut written, mut given) = (AttributeValues::default(), DistinctOptions::default());
        for &(name, value) in pairs {
            let index = ATTRIBUTES.iter().position(|known| *known == name);
            let index = index.ok_or_else(|| EmbedError::Unknown(short(name)))?;
            given.take(name, value)?;
            // The lines of a schedule keep their numbers.
            written.0[index] = Some(if name == "schedule" { value } else { value.trim() });
        }
        // The link may be a whole address.
        let link = written.get("run").and_then(|link| link.rsplit('#').next());
        let mut start = match (link, written.get("schedule")) {
            // A run has a store, options and a seed of its own.
            (Some(link), _) => match link.strip_prefix(share::SCHEDULE) {
                Some(code) => Self::played(
                    &author::link(&share::decode_schedule(code)?, &author::no_files, library)?,
                    &AttributeValues::default(),
                    library,
                )?,
                None => Self::link(link, library.catalog())?,
            },
            _ if written.get("preset").is_some() => Self::preset(&written, library.catalog())?,
            (_, Some(text)) => Self::from_schedule(&author::link(text, read, library)?, &written, library)?,
            _ => Self::without_inputs(&written, read, library)?,
        };
        if let Some(text) = written.get("at") {
            let at = if text == "end" { Some(start.at) } else { parse_span(text).map(|span| Time::ZERO + span) };
            let at = at.filter(|at| *at <= share::AT_MAX);
            // One moment of a schedule is no scene.
            (start.steps_back, start.scene) = (0, None);
            start.at = at.ok_or_else(|| {
                EmbedError::Value("at", "a time of at most 24 hours, such as 1.5s, or `end`", short(text))
            })?;
        }
        if let Some(text) = written.get("speed") {
            let speed =
                Speed::all().find(|speed| speed.label().trim_end_matches('×') == text.trim_end_matches(['×', 'x']));
            start.speed = speed.ok_or_else(|| {
                EmbedError::Value("speed", "one of the playground's speeds, such as 1/10 or 2", short(text))
            })?;
        }
        start.figure = match written.get("figure") {
            None => start.figure,
            Some("network") => None,
            Some(name) => Some(Figure::named(name).ok_or_else(|| EmbedError::Figure(short(name)))?),
        };
        start.autoplay |= written.is_present("autoplay")?;
        start.is_zoo = written.get("preset").is_some() && start.scene.is_none();
        start.shows_code = written.is_present("code")?;
        Ok(start)
    }

    /// Parses a link made by *Share*. One that ends in `&replay` plays the run from its beginning.
    pub(crate) fn link(link: &str, catalog: &Catalog) -> Result<Self, ShareError> {
        if let Some(link) = link.strip_suffix(REPLAY) {
            let start = Self { steps_back: 0, at: Time::ZERO, ..Self::link(link, catalog)? };
            return Ok(Self { speed: Speed::REAL, autoplay: true, ..start });
        }
        let (recording, at) = share::decode(link, catalog)?;
        let Presentation { steps_back, figure, hidden } = Presentation::decode(link)?;
        Ok(Self { steps_back, figure, hidden, ..Self::new(recording, at) })
    }

    pub(super) fn new(recording: Recording, at: Time) -> Self {
        Self {
            recording,
            at,
            steps_back: 0,
            scene: None,
            speed: Speed::default(),
            autoplay: false,
            figure: None,
            hidden: Vec::new(),
            shows_code: false,
            searches: false,
            is_zoo: false,
        }
    }

    /// Opens the store that `preset` names, or the default one if it is empty.
    fn preset(written: &AttributeValues<'_>, catalog: &Catalog) -> Result<Self, EmbedError> {
        let mut others = ["store", "options", "seed", "schedule"].into_iter();
        if let Some(other) = others.find(|name| written.get(name).is_some()) {
            return Err(EmbedError::WithPreset(other));
        }
        let store = match written.get("preset") {
            // JSX writes an attribute without a value as "true".
            None | Some("" | "true") => catalog.default_store(),
            Some(name) => named_store(name, catalog)?,
        };
        Ok(Self::of_preset(&store, catalog))
    }

    /// Starts a run without inputs.
    fn without_inputs(
        written: &AttributeValues<'_>,
        read: ReadFile<'_>,
        library: &Library,
    ) -> Result<Self, EmbedError> {
        let store = match written.get("store") {
            Some(path) if author::is_rust(path) => {
                author::load_store(path, &read(path).map_err(EmbedError::File)?, library)?
            }
            Some(name) => named_store(name, library.catalog())?,
            None => library.catalog().default_store(),
        };
        let config = written.apply_to(store.page_config())?;
        let recording = Recording::new(config, seed(written)?.unwrap_or(1));
        Ok(Self::new(recording, Time::ZERO))
    }

    /// Runs a schedule. If it fails, finds out whether that is due to `options` or `seed`.
    fn from_schedule(text: &str, written: &AttributeValues<'_>, library: &Library) -> Result<Self, EmbedError> {
        Self::played(text, written, library).map_err(|error| {
            let problem = match &error {
                EmbedError::Parse(problem) => problem.to_string(),
                EmbedError::Failed(problem) => problem.clone(),
                _ => return error,
            };
            let given = ["options", "seed"].into_iter().filter(|name| written.get(name).is_some());
            let given: Vec<_> = given.map(|name| format!("`{name}`")).collect();
            let is_due_to_them = !given.is_empty() && Self::played(text, &AttributeValues::default(), library).is_ok();
            if is_due_to_them { EmbedError::Unsuitable(given.join(" or "), problem) } else { error }
        })
    }

    /// Runs a schedule, and makes it a scene.
    fn played(text: &str, written: &AttributeValues<'_>, library: &Library) -> Result<Self, EmbedError> {
        let config = Schedule::parse(&head(text), library.catalog())?.config;
        let own = library.written_name(&config);
        if let Some(name) = written.get("store")
            && name != own
            && (author::is_rust(name) || named_store(name, library.catalog())?.name != own)
        {
            return Err(EmbedError::OtherStore(own, short(name)));
        }
        let mut schedule = Schedule::parse_for(text, &written.apply_to(config)?)?;
        if let Some(seed) = seed(written)? {
            schedule.seed = seed;
            schedule.fixed.iter_mut().for_each(|fixed| fixed.seed = seed);
        }
        let scene = Scene::new(&schedule, library).map_err(|failure| EmbedError::Failed(failure.to_string()))?;
        author::check_opening(&schedule, &scene, text)?;
        Ok(Self::of_scene(scene.into()))
    }

    pub(super) fn of_scene(scene: Rc<Scene>) -> Self {
        let (recording, end) = scene.first_run();
        let start = Self::new(recording.clone(), end);
        Self { figure: scene.header.figure, hidden: scene.header.hidden.clone(), scene: Some(scene), ..start }
    }
}

/// The lines of a schedule up to the one that names the store. Empty if none does.
fn head(text: &str) -> String {
    let lines: Vec<_> = text.lines().collect();
    let names_store = |line: &&str| line.trim_start_matches('\u{feff}').split_whitespace().next() == Some("zoo");
    let end = lines.iter().position(names_store).map_or(0, |index| index + 1);
    lines[..end].join("\n")
}

fn named_store(name: &str, catalog: &Catalog) -> Result<Store, EmbedError> {
    catalog.find(name).ok_or_else(|| {
        let known: Vec<_> = catalog.stores().iter().map(|store| store.name).collect();
        EmbedError::Store(short(name), known.join(", "))
    })
}

fn seed(written: &AttributeValues<'_>) -> Result<Option<u64>, EmbedError> {
    let parse = |text: &str| text.parse().map_err(|_| EmbedError::Value("seed", "a whole number", short(text)));
    written.get("seed").map(parse).transpose()
}

/// Sets options such as `replicas=5 loss=10%`.
pub fn with_options(mut config: ClusterConfig, options: &str) -> Result<ClusterConfig, EmbedError> {
    let mut given = DistinctOptions::default();
    for word in options.split_whitespace() {
        let pair = word.split_once('=');
        let (name, value) =
            pair.ok_or_else(|| EmbedError::Value("options", "options such as replicas=5", short(word)))?;
        given.take(name, value)?;
        config.set(name, value)?;
    }
    given.check_effects(&config)?;
    config.validate()?;
    Ok(config)
}

/// Shortens a value for an error message.
fn short(text: &str) -> String {
    text.chars().take(40).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::model::test_library;

    fn parse(pairs: &[(&'static str, &'static str)]) -> Result<Start, EmbedError> {
        Start::parse(pairs.iter().copied(), test_library())
    }

    #[test]
    fn a_store_with_options_starts_at_time_zero() {
        let start =
            parse(&[("store", "replicated"), ("options", "replicas=5 loss=10%"), ("seed", "42")]).expect("it is valid");
        assert_eq!((start.recording.config.servers, start.recording.seed, start.at), (5, 42, Time::ZERO));
        assert!(!start.autoplay && start.scene.is_none() && start.recording.inputs().is_empty());
        assert_eq!(parse(&[]).expect("a default").recording.config.servers, 3);
    }

    const STALE_READ: &str = "zoo replicated\nsay \"R3 is cut off.\"\nisolate R3\nput x=1 -> R1 expect ok
C2: get x -> R3 expect none";

    #[test]
    fn a_schedule_is_a_scene_unless_a_moment_is_given() {
        let start = parse(&[("schedule", STALE_READ), ("store", "replicated"), ("autoplay", "")]).expect("it is valid");
        assert_eq!(start.scene.expect("a scene").first_run(), (&start.recording, start.at));
        assert!(start.autoplay && start.recording.inputs().len() == 3);
        let later = parse(&[("schedule", STALE_READ), ("at", "2s"), ("speed", "1/5")]).expect("it is valid");
        assert_eq!((later.at, later.speed.label(), later.scene), (Time::from_us(2_000_000), "1/5×", None));
        let end = parse(&[("schedule", STALE_READ), ("at", "end")]).expect("it is valid");
        assert_eq!((end.at, end.scene), (start.at, None));
    }

    #[test]
    fn the_run_attribute_accepts_a_shared_link() {
        let start = parse(&[("schedule", "zoo replicated\nput x=1 -> R1\nrun 1s")]).expect("it is valid");
        let link = share::encode(&start.recording, start.at);
        for run in [link.clone(), format!("#{link}"), format!("https://example.org/kvs/#{link}")] {
            let again = Start::parse([("store", "raft"), ("seed", "7"), ("run", run.as_str())], test_library())
                .expect("its own link");
            assert_eq!((&again.recording, again.at), (&start.recording, Time::from_us(1_000_000)));
        }
    }

    #[test]
    fn options_apply_before_the_names_in_a_schedule_are_resolved() {
        let text = "zoo replicated\ncut R1 | R5\nC4: put x=1 -> R5 expect ok";
        let start = parse(&[("schedule", text), ("options", "replicas=5 clients=4")]).expect("it has these nodes");
        assert_eq!(start.recording.config.servers, 5);
        for options in ["replicas=2", "clients=1"] {
            let sentence = parse(&[("schedule", STALE_READ), ("options", options)]).expect_err(options).to_string();
            assert!(sentence.contains("fails with the given `options`: remove"), "{sentence}");
        }
    }

    #[test]
    fn a_schedule_that_fails_only_with_a_seed_says_so() {
        let race = "zoo local\nput x=1\nC2: put x=2\nrun 1s\nget x expect 1";
        let with_seed =
            |text: &str, seed: u32| Start::parse([("schedule", text), ("seed", &seed.to_string())], test_library());
        let race = if with_seed(race, 1).is_ok() { race.into() } else { race.replace("expect 1", "expect 2") };
        let sentence = (2..50).find_map(|seed| with_seed(&race, seed).err()).expect("the other one wins").to_string();
        assert!(sentence.contains("fails with the given `seed`: remove"), "{sentence}");
        let sentence =
            parse(&[("schedule", "get x -> R1 expect 1"), ("seed", "42")]).expect_err("it fails").to_string();
        assert_eq!(sentence, "the schedule fails: line 1: expected 1, found none");
    }

    #[test]
    fn invalid_attributes_are_rejected_with_a_clear_error() {
        let cases: &[(&[(&str, &str)], &str)] = &[
            (&[("stroe", "local")], "there is no attribute `stroe`; there are preset, store, options"),
            (&[("preset", "local"), ("seed", "2")], "so it can't have `seed`"),
            (&[("store", "elephant")], "there is no store `elephant`; there are local,"),
            (&[("figure", "pie")], "there is no figure `pie`; there are network, time,"),
            (&[("seed", "many")], "`seed` must be a whole number, not `many`"),
            (&[("options", "replicas")], "`options` must be"),
            (&[("options", "replicas=many")], "replicas"),
            (&[("options", "replicas=3 replicas=5")], "`replicas` is given twice, as 3 and as 5"),
            (&[("seed", "1"), ("seed", "2")], "`seed` is given twice"),
            (
                &[("schedule", STALE_READ), ("store", "local")],
                "this schedule is about the store `replicated`, not `local`",
            ),
            (&[("run", "replicated?run=AAAA")], "This link is damaged"),
            (&[("schedule", "jump")], "line 1, column 1"),
            (&[("schedule", "get x -> R1 expect 1")], "line 1: expected 1, found none"),
        ];
        for (pairs, words) in cases {
            let sentence = Start::parse(pairs.iter().copied(), test_library()).expect_err(words).to_string();
            assert!(sentence.contains(words) && !sentence.contains("Here is"), "{sentence}");
        }
        for (name, value) in [("at", "soon"), ("at", "9999999999s"), ("speed", "3"), ("autoplay", "maybe")] {
            let sentence = Start::parse([(name, value)], test_library()).expect_err(name).to_string();
            assert!(sentence.contains(name) && sentence.contains(value), "{sentence}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_attribute_values_do_not_panic(index in 0..ATTRIBUTES.len(), value in "\\PC{0,60}") {
            let _parsed = Start::parse([(ATTRIBUTES[index], value.as_str())], test_library());
        }
    }
}
