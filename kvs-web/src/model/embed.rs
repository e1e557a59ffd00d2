//! Parses the attributes of a `<kvs-zoo>` element, or the same options from JavaScript, into the [`Start`] of a run.
//!
//! The run comes from one of four attributes, in this order of precedence: `run` (a shared link), `preset` (a store
//! with its prepared opening), `schedule` (a scene), or `store` (a new cluster). With `schedule` or `store`, the
//! attributes `options` and `seed` can modify the run, and `versus` puts a second store beside it. All other attributes
//! say how the run is presented.

use kvs_lesson::attributes::RUN_ATTRIBUTES;
use kvs_lesson::author::{self, Mistake, ReadFile};
use kvs_lesson::library::Library;
use kvs_lesson::scene::Scene;
use kvs_lesson::share::{self, ShareError};
use kvs_player::Speed;
use kvs_process::options::parse_span;
use kvs_process::store::{Catalog, ClusterConfig, DistinctOptions, Figure, OptionError, UnknownStore};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::schedule::{LineError, ParseError, Schedule};

use super::compare;
use super::start::{DEFAULT_SEED, Start, preset_start};
use super::zoo::opening::Opening;

/// An error message quotes at most this many characters of an invalid value.
const QUOTED_CHARS_MAX: usize = 40;

/// Why the attributes are invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EmbedError {
    /// The attribute is unknown.
    #[error("there is no attribute `{0}`; there are {known}", known = RUN_ATTRIBUTES.join(", "))]
    Unknown(String),
    /// The store is unknown.
    #[error(transparent)]
    Store(#[from] UnknownStore),
    /// The figure is unknown.
    #[error("there is no figure `{0}`; there are network, {known}", known = Figure::ALL.map(Figure::name).join(", "))]
    Figure(String),
    /// The schedule and the `store` attribute name different stores.
    #[error("this schedule is about the store `{in_schedule}`, not `{in_attribute}`")]
    OtherStore {
        /// The schedule's store.
        in_schedule: &'static str,
        /// The attribute's store.
        in_attribute: String,
    },
    /// The given attribute can't be combined with `preset`, because a preset brings its own store, options, seed and
    /// schedule.
    #[error("`preset` opens a store with its own story, so it can't have `{0}`: remove one of them")]
    WithPreset(&'static str),
    /// An attribute has an invalid value.
    #[error("`{attribute}` must be {expected}, not `{found}`")]
    Value {
        /// The attribute's name.
        attribute: &'static str,
        /// A description of the valid values.
        expected: &'static str,
        /// The given value.
        found: String,
    },
    /// An option is invalid.
    #[error(transparent)]
    Option(#[from] OptionError),
    /// The link in `run` is invalid.
    #[error("{0}")]
    Run(#[from] ShareError),
    /// The schedule has a syntax error.
    #[error("the schedule has an error: {0}")]
    Parse(#[from] ParseError),
    /// One of the author's files has a mistake, or the scene fails the checks of [`author::check_on_open`].
    #[error(transparent)]
    Author(#[from] Mistake),
    /// The file that the `store` attribute names can't be read. The string says why.
    #[error("{0}")]
    File(String),
    /// A statement or expectation of the schedule failed.
    #[error("the schedule fails: {0}")]
    Failed(#[from] LineError),
    /// The schedule works on its own, but fails with the given `options` or `seed`.
    #[error("the schedule fails with the given {attributes}: remove the attribute, or try another value ({problem})")]
    Unsuitable {
        /// The names of the attributes that may be to blame.
        attributes: String,
        /// How the schedule fails.
        problem: String,
    },
}

impl EmbedError {
    fn invalid_value(attribute: &'static str, expected: &'static str, found: &str) -> Self {
        Self::Value {
            attribute,
            expected,
            found: shorten(found),
        }
    }
}

impl Start {
    /// Parses pairs of attribute name and value.
    pub fn parse<'a>(
        pairs: impl IntoIterator<Item = (&'a str, &'a str)>,
        library: &Library,
    ) -> Result<Self, EmbedError> {
        Self::with_files(&Vec::from_iter(pairs), &author::no_files, library)
    }

    /// Like [`parse`](Self::parse), but the store and the schedule may name an author's files, which `read` loads.
    pub fn with_files(pairs: &[(&str, &str)], read: ReadFile<'_>, library: &Library) -> Result<Self, EmbedError> {
        let attributes = AttributeValues::new(pairs)?;
        let mut start = if let Some(link) = attributes.get("run") {
            open_link(link, library)?
        } else if attributes.has("preset") {
            open_preset(&attributes, library.catalog())?
        } else if let Some(text) = attributes.get("schedule") {
            author::check_size(text)?;
            // Load the files that the schedule refers to.
            let text = author::link(text, read, library)?;
            open_schedule(&text, &attributes, library)
                .map_err(|error| blame_attributes(error, &text, &attributes, library))?
        } else {
            open_store(&attributes, read, library)?
        };
        if let Some(text) = attributes.get("versus") {
            if start.scene.is_some() {
                return Err(EmbedError::invalid_value(
                    "run",
                    "a run without captions if there is `versus`",
                    "schedule/…",
                ));
            }
            let store = second_store(text, &start.recording.config, library.catalog())?;
            let second = compare::second_run(&start.recording, store)?;
            start = start.versus(second);
        }
        attributes.apply_presentation(&mut start)?;
        Ok(start)
    }
}

/// The value of each attribute, in the order of [`RUN_ATTRIBUTES`]. `None` for an attribute that wasn't given.
#[derive(Debug, Default)]
struct AttributeValues<'a>([Option<&'a str>; RUN_ATTRIBUTES.len()]);

impl<'a> AttributeValues<'a> {
    /// Collects pairs of name and value. Fails if a name is unknown or repeated.
    fn new(pairs: &[(&str, &'a str)]) -> Result<Self, EmbedError> {
        let mut attributes = Self::default();
        let mut given = DistinctOptions::default();
        for &(name, value) in pairs {
            let index = RUN_ATTRIBUTES.iter().position(|known| *known == name);
            let index = index.ok_or_else(|| EmbedError::Unknown(shorten(name)))?;
            given.record(name, value)?;
            // Trimming a schedule would shift the line numbers in its error messages.
            attributes.0[index] = Some(if name == "schedule" { value } else { value.trim() });
        }
        Ok(attributes)
    }

    fn get(&self, name: &str) -> Option<&'a str> {
        RUN_ATTRIBUTES
            .iter()
            .position(|known| *known == name)
            .and_then(|index| self.0[index])
    }

    fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    /// Reads a Boolean attribute. As in HTML, an empty value or the attribute's own name means true.
    fn flag(&self, name: &'static str) -> Result<bool, EmbedError> {
        match self.get(name) {
            None | Some("false") => Ok(false),
            Some(value) if ["", "true", name].contains(&value) => Ok(true),
            Some(other) => Err(EmbedError::invalid_value(name, "present or absent", other)),
        }
    }

    fn seed(&self) -> Result<Option<u64>, EmbedError> {
        let Some(text) = self.get("seed") else { return Ok(None) };
        text.parse()
            .map(Some)
            .map_err(|_| EmbedError::invalid_value("seed", "a whole number", text))
    }

    fn apply_options(&self, config: ClusterConfig) -> Result<ClusterConfig, EmbedError> {
        with_options(config, self.get("options").unwrap_or_default())
    }

    /// Applies the attributes that change how the run is shown, rather than what happens in it.
    fn apply_presentation(&self, start: &mut Start) -> Result<(), EmbedError> {
        if let Some(text) = self.get("at") {
            start.at = parse_instant(text, start.at)?;
            start.steps_back = 0;
            // With `at`, the element shows one moment of the schedule instead of playing it as a scene.
            start.scene = None;
        }
        if let Some(text) = self.get("speed") {
            start.speed = parse_speed(text)?;
        }
        start.figure = match self.get("figure") {
            None => start.figure,
            // `network` asks for the stage alone, without a figure.
            Some("network") => None,
            Some(name) => Some(Figure::named(name).ok_or_else(|| EmbedError::Figure(shorten(name)))?),
        };
        start.autoplay |= self.flag("autoplay")?;
        start.is_zoo = (self.has("preset") && start.scene.is_none()) || start.second.is_some();
        start.shows_code |= self.flag("code")?;
        Ok(())
    }
}

/// Opens a shared link, given as a whole URL or as its fragment. A link brings its own store, options and seed.
fn open_link(link: &str, library: &Library) -> Result<Start, EmbedError> {
    let fragment = link.rsplit('#').next().unwrap_or(link);
    match fragment.strip_prefix(share::SCHEDULE_PREFIX) {
        Some(encoded) => {
            let text = share::decode_schedule(encoded, library.catalog())?;
            author::check_size(&text)?;
            let text = author::link(&text, &author::no_files, library)?;
            open_schedule(&text, &AttributeValues::default(), library)
        }
        None if compare::is_comparison(fragment) => Ok(compare::parse_link(fragment, library.catalog())?),
        None => Ok(Start::from_link(fragment, library.catalog())?),
    }
}

/// Opens the store that `preset` names, or the default store if the attribute is empty.
fn open_preset(attributes: &AttributeValues<'_>, catalog: &Catalog) -> Result<Start, EmbedError> {
    for conflicting in ["store", "options", "seed", "schedule"] {
        if attributes.has(conflicting) {
            return Err(EmbedError::WithPreset(conflicting));
        }
    }
    let store = match attributes.get("preset") {
        // JSX writes an attribute without a value as "true".
        None | Some("" | "true") => catalog.default_store(),
        Some(name) => catalog.look_up(name)?,
    };
    Ok(preset_start(&store, catalog))
}

/// Starts a run without inputs. The `store` attribute is a name from the catalog, or the path of a Rust file.
fn open_store(attributes: &AttributeValues<'_>, read: ReadFile<'_>, library: &Library) -> Result<Start, EmbedError> {
    let store = match attributes.get("store") {
        Some(path) if author::is_rust_file(path) => {
            let text = read(path).map_err(|error| EmbedError::File(error.to_string()))?;
            author::load_store(path, &text, library)?
        }
        Some(name) => library.catalog().look_up(name)?,
        None => library.catalog().default_store(),
    };
    let config = attributes.apply_options(store.config())?;
    let recording = Recording::new(config, attributes.seed()?.unwrap_or(DEFAULT_SEED));
    Ok(Start::new(recording, Time::ZERO))
}

/// Runs a schedule, and makes it a scene, or the opening of a comparison.
fn open_schedule(text: &str, attributes: &AttributeValues<'_>, library: &Library) -> Result<Start, EmbedError> {
    // The store is parsed first, because `options` may add nodes that later statements refer to.
    let config = Schedule::parse(&up_to_store_line(text), library.catalog())?.config;
    if let Some(name) = attributes.get("store") {
        check_same_store(name, &config, library)?;
    }

    let mut schedule = Schedule::parse_for(text, &attributes.apply_options(config)?)?;
    if let Some(seed) = attributes.seed()? {
        schedule.seed = seed;
        if let Some(second_part) = &mut schedule.second_part {
            second_part.seed = seed;
        }
    }

    if attributes.has("versus") {
        return Ok(Start::with_own_opening(Opening::from_schedule(schedule)?));
    }
    let scene = Scene::new(&schedule, library)?;
    author::check_on_open(&schedule, &scene, text)?;
    Ok(Start::from_scene(scene.into()))
}

/// Checks that the `store` attribute names the store that the schedule has chosen.
fn check_same_store(name: &str, config: &ClusterConfig, library: &Library) -> Result<(), EmbedError> {
    let in_schedule = library.written_name(config);
    if name == in_schedule {
        return Ok(());
    }
    if !author::is_rust_file(name) && library.catalog().look_up(name)?.name == in_schedule {
        return Ok(());
    }
    Err(EmbedError::OtherStore {
        in_schedule,
        in_attribute: shorten(name),
    })
}

/// Checks whether the `options` or `seed` attribute caused `error`, by running the schedule again without them. Returns
/// [`EmbedError::Unsuitable`] if it then succeeds, and `error` otherwise.
fn blame_attributes(error: EmbedError, text: &str, attributes: &AttributeValues<'_>, library: &Library) -> EmbedError {
    let problem = match &error {
        EmbedError::Parse(problem) => problem.to_string(),
        EmbedError::Failed(problem) => problem.to_string(),
        _ => return error,
    };
    let suspects: Vec<_> = ["options", "seed"]
        .into_iter()
        .filter(|name| attributes.has(name))
        .map(|name| format!("`{name}`"))
        .collect();
    if suspects.is_empty() || open_schedule(text, &AttributeValues::default(), library).is_err() {
        return error;
    }
    EmbedError::Unsuitable {
        attributes: suspects.join(" or "),
        problem,
    }
}

/// Returns a schedule up to and including its `zoo` line, which names the store. Empty if there is no such line.
fn up_to_store_line(text: &str) -> String {
    const BYTE_ORDER_MARK: char = '\u{feff}';
    let lines: Vec<_> = text.lines().collect();
    let names_store = |line: &&str| line.trim_start_matches(BYTE_ORDER_MARK).split_whitespace().next() == Some("zoo");
    let end = lines.iter().position(names_store).map_or(0, |index| index + 1);
    lines[..end].join("\n")
}

/// Parses the second store of a comparison, such as `raft replicas=5`. Options without a store change the `first` one.
fn second_store(text: &str, first: &ClusterConfig, catalog: &Catalog) -> Result<ClusterConfig, EmbedError> {
    let (name, options) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    if name.contains('=') {
        return with_options(first.clone(), text);
    }
    with_options(catalog.look_up(name)?.config(), options)
}

fn parse_instant(text: &str, end: Time) -> Result<Time, EmbedError> {
    let at = if text == "end" {
        Some(end)
    } else {
        parse_span(text).map(|span| Time::ZERO + span)
    };
    at.filter(|at| *at <= share::AT_MAX)
        .ok_or_else(|| EmbedError::invalid_value("at", "a time of at most 24 hours, such as 1.5s, or `end`", text))
}

fn parse_speed(text: &str) -> Result<Speed, EmbedError> {
    let factor = text.trim_end_matches(['×', 'x']);
    Speed::all()
        .find(|speed| speed.label().trim_end_matches('×') == factor)
        .ok_or_else(|| EmbedError::invalid_value("speed", "one of the playground's speeds, such as 1/10 or 2", text))
}

/// Sets options such as `replicas=5 loss=10%`.
pub fn with_options(mut config: ClusterConfig, options: &str) -> Result<ClusterConfig, EmbedError> {
    let mut given = DistinctOptions::default();
    for word in options.split_whitespace() {
        let Some((name, value)) = word.split_once('=') else {
            return Err(EmbedError::invalid_value("options", "options such as replicas=5", word));
        };
        given.record(name, value)?;
        config.set(name, value)?;
    }
    given.check_effects(&config)?;
    config.validate()?;
    Ok(config)
}

/// Shortens a value for an error message.
fn shorten(text: &str) -> String {
    text.chars().take(QUOTED_CHARS_MAX).collect()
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
        let start = parse(&[
            ("store", "replicated"),
            ("options", "replicas=5 loss=10%"),
            ("seed", "42"),
        ])
        .expect("it is valid");
        assert_eq!(
            (start.recording.config.servers, start.recording.seed, start.at),
            (5, 42, Time::ZERO)
        );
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
        assert_eq!(
            (later.at, later.speed.label(), later.scene),
            (Time::from_us(2_000_000), "1/5×", None)
        );
        let end = parse(&[("schedule", STALE_READ), ("at", "end")]).expect("it is valid");
        assert_eq!((end.at, end.scene), (start.at, None));
    }

    #[test]
    fn the_run_attribute_accepts_a_shared_link() {
        let start = parse(&[("schedule", "zoo replicated\nput x=1 -> R1\nrun 1s")]).expect("it is valid");
        let link = share::encode(&start.recording, start.at);
        for run in [
            link.clone(),
            format!("#{link}"),
            format!("https://example.org/kvs/#{link}"),
        ] {
            let again = Start::parse(
                [("store", "raft"), ("seed", "7"), ("run", run.as_str())],
                test_library(),
            )
            .expect("its own link");
            assert_eq!(
                (&again.recording, again.at),
                (&start.recording, Time::from_us(1_000_000))
            );
        }
    }

    #[test]
    fn options_apply_before_the_names_in_a_schedule_are_resolved() {
        let text = "zoo replicated\ncut R1 | R5\nC4: put x=1 -> R5 expect ok";
        let start = parse(&[("schedule", text), ("options", "replicas=5 clients=4")]).expect("it has these nodes");
        assert_eq!(start.recording.config.servers, 5);
        for options in ["replicas=2", "clients=1"] {
            let sentence = parse(&[("schedule", STALE_READ), ("options", options)])
                .expect_err(options)
                .to_string();
            assert!(
                sentence.contains("fails with the given `options`: remove"),
                "{sentence}"
            );
        }
    }

    #[test]
    fn a_schedule_that_fails_only_with_a_seed_says_so() {
        let race = "zoo local\nput x=1\nC2: put x=2\nrun 1s\nget x expect 1";
        let with_seed =
            |text: &str, seed: u32| Start::parse([("schedule", text), ("seed", &seed.to_string())], test_library());
        let race = if with_seed(race, 1).is_ok() {
            race.into()
        } else {
            race.replace("expect 1", "expect 2")
        };
        let sentence = (2..50)
            .find_map(|seed| with_seed(&race, seed).err())
            .expect("the other one wins")
            .to_string();
        assert!(sentence.contains("fails with the given `seed`: remove"), "{sentence}");
        let sentence = parse(&[("schedule", "get x -> R1 expect 1"), ("seed", "42")])
            .expect_err("it fails")
            .to_string();
        assert_eq!(sentence, "the schedule fails: line 1: expected 1, found none");
    }

    #[test]
    fn invalid_attributes_are_rejected_with_a_clear_error() {
        let cases: &[(&[(&str, &str)], &str)] = &[
            (
                &[("stroe", "local")],
                "there is no attribute `stroe`; there are preset, store, options",
            ),
            (&[("preset", "local"), ("seed", "2")], "so it can't have `seed`"),
            (
                &[("store", "elephant")],
                "there is no store `elephant`; there are local,",
            ),
            (
                &[("figure", "pie")],
                "there is no figure `pie`; there are network, time,",
            ),
            (&[("versus", "elephant replicas=3")], "there is no store `elephant`"),
            (&[("versus", "raft replicas=many")], "replicas"),
            (&[("seed", "many")], "`seed` must be a whole number, not `many`"),
            (&[("options", "replicas")], "`options` must be"),
            (&[("options", "replicas=many")], "replicas"),
            (
                &[("options", "replicas=3 replicas=5")],
                "`replicas` is given twice, as 3 and as 5",
            ),
            (&[("seed", "1"), ("seed", "2")], "`seed` is given twice"),
            (
                &[("schedule", STALE_READ), ("store", "local")],
                "this schedule is about the store `replicated`, not `local`",
            ),
            (&[("run", "replicated?run=AAAA")], "This link is damaged"),
            (&[("schedule", "jump")], "line 1, column 1"),
            (
                &[("schedule", "get x -> R1 expect 1")],
                "line 1: expected 1, found none",
            ),
        ];
        for (pairs, words) in cases {
            let sentence = Start::parse(pairs.iter().copied(), test_library())
                .expect_err(words)
                .to_string();
            assert!(sentence.contains(words) && !sentence.contains("Here is"), "{sentence}");
        }
        for (name, value) in [
            ("at", "soon"),
            ("at", "9999999999s"),
            ("speed", "3"),
            ("autoplay", "maybe"),
        ] {
            let sentence = Start::parse([(name, value)], test_library())
                .expect_err(name)
                .to_string();
            assert!(sentence.contains(name) && sentence.contains(value), "{sentence}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_attribute_values_do_not_panic(index in 0..RUN_ATTRIBUTES.len(), value in "\\PC{0,60}") {
            let _parsed = Start::parse([(RUN_ATTRIBUTES[index], value.as_str())], test_library());
        }
    }
}
