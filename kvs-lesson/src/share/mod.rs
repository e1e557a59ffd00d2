//! Encodes runs, schedules and a reader's work as text that fits into the fragment of a URL.
//!
//! A link to a run looks like `replicated?v=3&seed=42&replicas=5&at=1.25s&run=…&sum=…`. The store, its options, the
//! seed and the time are readable, so a simple link can be written by hand. The other parts are:
//!
//! - `run`: the inputs, serialized with postcard, deflated if that is shorter, and encoded in base64url.
//! - `back`, `figure`, `hide` and `fingerprint`: the [`Presentation`].
//! - `sum`: a checksum of everything before it, so that a damaged link is rejected instead of showing another run.
//!
//! Links are untrusted input, so every decoder limits the size of its result.

mod inputs;
mod payload;
mod schedule;

use std::borrow::Cow;
use std::fmt::Write;

use kvs_player::Fingerprint;
use kvs_process::options::parse_span;
use kvs_process::store::{Catalog, DistinctOptions, Figure, GivenNames, OptionError};
use kvs_process::time::Time;
use kvs_sim::{Recording, Sim};
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};

pub use self::inputs::{AT_MAX, Oversize, check_size};
use self::payload::checksum;
pub use self::payload::{Unreadable, decode_data, encode_data};
pub use self::schedule::{SCHEDULE_PREFIX, decode_schedule, encode_schedule};

/// The version of the format of links. Version 2 has added `fingerprint`.
pub const VERSION: u32 = 3;
/// The first version in which clients fail over by default.
const FAILOVER_VERSION: u32 = 3;
/// The longest link accepted, in bytes.
pub const LENGTH_MAX: usize = 750_000;
/// The most names after `hide`.
const HIDDEN_MAX: usize = 100;

/// The characters that end a sentence around a link, and never a link itself.
pub const TRAILING_PUNCTUATION: [char; 5] = ['.', ',', ';', ')', '>'];

/// The seed of a link that doesn't specify one.
const DEFAULT_SEED: u64 = 1;
/// How many characters of an unknown store's name an error message quotes.
const QUOTED_STORE_MAX: usize = 30;
/// The characters that would end a value, or that a browser would escape, which would change the checksum.
const ESCAPED: &AsciiSet = &CONTROLS
    .add(b'%')
    .add(b'&')
    .add(b'#')
    .add(b' ')
    .add(b'"')
    .add(b'<')
    .add(b'>')
    .add(b'`');

/// Why a link was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShareError {
    /// The link, or what it unpacks to, is too long.
    #[error("This link is too long")]
    TooLong,
    /// A part is missing, or the checksum doesn't match.
    #[error("This link is damaged: a part of it is missing or changed")]
    Damaged,
    /// The link has a later version of the format.
    #[error("This link was made by a later version of the playground")]
    LaterVersion,
    /// The store is unknown.
    #[error("This link names an unknown store ({0})")]
    UnknownStore(String),
    /// An option is invalid.
    #[error("This link has an invalid option: {0}")]
    Option(#[from] OptionError),
    /// The seed or the time is invalid.
    #[error("The part `{0}` of this link is invalid")]
    BadPart(&'static str),
    /// The run exceeds a limit.
    #[error("The run in this link is too long: {0}")]
    Oversize(#[from] Oversize),
    /// An input uses a node or message that doesn't exist.
    #[error("This link can't be replayed: step {0} uses a node or message that doesn't exist")]
    BadInput(usize),
}

impl From<Unreadable> for ShareError {
    fn from(reason: Unreadable) -> Self {
        match reason {
            Unreadable::Damaged => Self::Damaged,
            Unreadable::TooLong => Self::TooLong,
            Unreadable::LaterVersion => Self::LaterVersion,
        }
    }
}

/// The parts of a link that say how its run is shown, and what its sender has seen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Presentation {
    /// How many of the events and inputs at the link's time are left unplayed. With `back=2`, the run stops before the
    /// last two of them.
    pub steps_back: u32,
    /// `figure=logs`: the chosen figure.
    pub figure: Option<Figure>,
    /// `hide=Bob,Heartbeat`: the nodes and kinds of messages that the pictures leave out.
    pub hidden: Vec<String>,
    /// How the run had gone by the end of the link's instant, when the link was made.
    pub fingerprint: Option<Fingerprint>,
}

impl Presentation {
    /// Parses the `back`, `figure`, `hide` and `fingerprint` parameters of a URL fragment.
    pub fn decode(fragment: &str) -> Result<Self, ShareError> {
        let mut presentation = Self::default();
        for (name, value) in fragment.split(['?', '&']).filter_map(|part| part.split_once('=')) {
            let value = unescape(value)?;
            match name {
                "back" => presentation.steps_back = value.parse().map_err(|_| ShareError::BadPart("back"))?,
                "figure" => presentation.figure = Some(Figure::named(&value).ok_or(ShareError::BadPart("figure"))?),
                "hide" if value.split(',').count() > HIDDEN_MAX => return Err(ShareError::BadPart("hide")),
                "hide" => presentation.hidden = value.split(',').map(String::from).collect(),
                "fingerprint" => {
                    presentation.fingerprint = Some(value.parse().map_err(|_| ShareError::BadPart("fingerprint"))?);
                }
                // `decode` reads or rejects each other parameter.
                _ => {}
            }
        }
        Ok(presentation)
    }
}

/// Encodes a run as a URL fragment, without the `#`. The link opens the run at the time `at`.
pub fn encode(recording: &Recording, at: Time) -> String {
    encode_presented(recording, at, &Presentation::default())
}

/// Like [`encode`], but also records how the run is presented.
pub fn encode_presented(recording: &Recording, at: Time, presentation: &Presentation) -> String {
    let config = &recording.config;
    let mut text = format!("{}?v={VERSION}&seed={}", config.info().name, recording.seed);
    let mut add = |name: &str, value: &str| {
        // Writing to a string can't fail.
        let _infallible = write!(text, "&{name}={}", utf8_percent_encode(value, ESCAPED));
    };

    for (option, value) in config.changes_since(&config.store_defaults()) {
        add(option.name, &value.to_string());
    }
    if !config.names.is_empty() {
        add(GivenNames::OPTION, &config.names.to_string());
    }
    if at > Time::ZERO {
        add("at", &at.to_string());
    }
    if presentation.steps_back > 0 {
        add("back", &presentation.steps_back.to_string());
    }
    if let Some(figure) = presentation.figure {
        add("figure", figure.name());
    }
    if !presentation.hidden.is_empty() {
        add("hide", &presentation.hidden.join(","));
    }
    if let Some(fingerprint) = presentation.fingerprint {
        add("fingerprint", &fingerprint.to_string());
    }
    if !recording.inputs().is_empty() {
        add("run", &inputs::pack(recording.inputs()));
    }

    let sum = checksum(&text);
    text + "&sum=" + &sum
}

/// Reverses [`encode`]: returns the run in an address fragment, and the time at which to show it.
pub fn decode(fragment: &str, catalog: &Catalog) -> Result<(Recording, Time), ShareError> {
    if fragment.len() > LENGTH_MAX {
        return Err(ShareError::TooLong);
    }
    let LinkParts {
        mut recording,
        at,
        packed_inputs,
    } = LinkParts::parse(fragment, catalog)?;
    recording.config.validate()?;

    // This simulator never runs. It only checks that each input makes sense for the cluster.
    let mut sim = Sim::new(&recording.config, recording.seed, &mut ());
    let inputs = match packed_inputs {
        Some(text) => inputs::unpack(&text)?,
        None => Vec::new(),
    };
    for (index, (moment, input)) in inputs.into_iter().enumerate() {
        sim.dry_run(&input).map_err(|_| ShareError::BadInput(index + 1))?;
        recording.record(moment, input);
    }
    check_size(&recording, at)?;
    Ok((recording, at))
}

/// A link to a run that has been parsed, but whose inputs are still packed.
struct LinkParts {
    /// The configuration and the seed, without any inputs.
    recording: Recording,
    at: Time,
    packed_inputs: Option<String>,
}

impl LinkParts {
    fn parse(fragment: &str, catalog: &Catalog) -> Result<Self, ShareError> {
        let (store_name, query) = fragment.split_once('?').unwrap_or((fragment, ""));
        // A later version may also have other stores and parameters, so the version is the better explanation.
        let version = version_of(query)?;
        let Some(store) = catalog.find(store_name) else {
            return Err(ShareError::UnknownStore(
                store_name.chars().take(QUOTED_STORE_MAX).collect(),
            ));
        };
        // A link names only the options that differed from the defaults of its time.
        let defaults = if version < FAILOVER_VERSION {
            store.config().without_failover()
        } else {
            store.config()
        };
        let mut link = Self {
            recording: Recording::new(defaults, DEFAULT_SEED),
            at: Time::ZERO,
            packed_inputs: None,
        };

        let mut has_checksum = false;
        // `all_parts` rejects a parameter that is given twice. `store_options` is used below to check that setting one
        // of the store's options hasn't reset another.
        let mut all_parts = DistinctOptions::default();
        let mut store_options = DistinctOptions::default();
        for part in query.split('&').filter(|part| !part.is_empty()) {
            let (name, value) = part.split_once('=').ok_or(ShareError::Damaged)?;
            let value = unescape(value)?;
            all_parts.record(name, &value)?;
            match name {
                // The version was checked above, and `Presentation::decode` handles the others.
                "v" | "back" | "figure" | "hide" | "fingerprint" => {}
                "seed" => link.recording.seed = value.parse().map_err(|_| ShareError::BadPart("seed"))?,
                "at" => link.at = Time::ZERO + parse_span(&value).ok_or(ShareError::BadPart("at"))?,
                "run" => link.packed_inputs = Some(value.into_owned()),
                "sum" => {
                    let before = fragment.rfind("&sum=").map_or("", |end| &fragment[..end]);
                    if checksum(before) != value {
                        return Err(ShareError::Damaged);
                    }
                    has_checksum = true;
                }
                option => {
                    store_options.record(option, &value)?;
                    link.recording.config.set(option, &value)?;
                }
            }
        }
        store_options.check_effects(&link.recording.config)?;

        // A link written by hand needs no checksum. But with packed inputs, a missing checksum means that the link was
        // cut off.
        if link.packed_inputs.is_some() && !has_checksum {
            return Err(ShareError::Damaged);
        }
        Ok(link)
    }
}

fn version_of(query: &str) -> Result<u32, ShareError> {
    // A link written by hand needs no version.
    let version = query.split('&').find_map(|part| part.strip_prefix("v="));
    version.map_or(Ok(VERSION), parse_version)
}

fn parse_version(text: &str) -> Result<u32, ShareError> {
    match text.parse() {
        Ok(version @ 1..=VERSION) => Ok(version),
        Ok(0) | Err(_) => Err(ShareError::BadPart("v")),
        Ok(_) => Err(ShareError::LaterVersion),
    }
}

fn unescape(value: &str) -> Result<Cow<'_, str>, ShareError> {
    percent_decode_str(value).decode_utf8().map_err(|_| ShareError::Damaged)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use kvs_core::catalog;
    use kvs_process::message::{Call, Traffic};
    use kvs_process::model::{KVSOperation, Key, Value};
    use kvs_process::process::NodeId;
    use kvs_process::store::invariant::Sequence;
    use kvs_process::time::Span;
    use kvs_sim::world::Moment;
    use kvs_sim::{Fate, Input, Links, Pattern};
    use proptest::prelude::*;

    use super::*;

    fn input() -> impl Strategy<Value = Input> {
        let node = (0..5_u32).prop_map(NodeId);
        let call = (".{0,9}", ".{0,9}", proptest::option::of(0..3_u32)).prop_map(|(key, value, to)| {
            let op = KVSOperation::Put(Key::new(&key).expect("short"), Value::new(&value).expect("short"));
            Input::Call {
                client: NodeId(3),
                call: Arc::new(Call { op, to: to.map(NodeId) }),
            }
        });
        prop_oneof![
            call,
            Just(Input::HealAll),
            (0..3_u32).prop_map(|node| Input::Crash(NodeId(node))),
            (node.clone(), node).prop_map(|(a, b)| Input::Cut(Links::pair(a, b))),
            (0..9_u64).prop_map(|id| Input::Message {
                id: Sequence(id),
                fate: Fate::Hold
            }),
            Just(Input::Hold(Pattern {
                kind: Some("Subscribe".into()),
                from: None,
                to: Some(NodeId(1))
            })),
            Just(Input::Traffic(Some(Traffic {
                every: Span::from_ms(100),
                keys: 5,
                reads_percent: 50
            }))),
        ]
    }

    fn recording() -> impl Strategy<Value = Recording> {
        let inputs = proptest::collection::vec((0..500_000_u64, 0..3_u32, input()), 0..20);
        (any::<u64>(), any::<bool>(), inputs).prop_map(|(seed, lossy, inputs)| {
            let mut config = catalog::built_in().get("replicated").config();
            if lossy {
                config.set("loss", "2.5%").expect("an option");
            }
            let mut recording = Recording::new(config, seed);
            let mut time = Time::ZERO;
            for (since_us, events, input) in inputs {
                time += Span::from_us(since_us + 1);
                recording.record(Moment { time, events }, input);
            }
            recording
        })
    }

    proptest! {
        #[test]
        fn a_link_restores_the_run(recording in recording(), at in 0..9_000_000_u64) {
            let at = Time::from_us(at);
            prop_assert_eq!(decode(&encode(&recording, at), &catalog::built_in()), Ok((recording, at)));
        }

        #[test]
        fn a_modified_link_is_rejected(
            recording in recording(), index in any::<prop::sample::Index>(), new in "[ -~é]"
        ) {
            let link = encode(&recording, Time::from_us(5));
            let mut characters: Vec<char> = link.chars().collect();
            let index = index.index(characters.len());
            characters[index] = new.chars().next().expect("one");
            let changed: String = characters.into_iter().collect();
            let decoded = decode(&changed, &catalog::built_in());
            prop_assert!(changed.eq_ignore_ascii_case(&link) || decoded.is_err(), "{changed}");
        }

        #[test]
        fn a_truncated_link_never_opens_another_run(recording in recording(), index in any::<prop::sample::Index>()) {
            let link = encode(&recording, Time::from_us(5));
            let short = &link[..index.index(link.len())];
            // The rest may be a valid link that someone could write by hand, but never a link with another run.
            if let Ok((decoded, _)) = decode(short, &catalog::built_in()) {
                prop_assert!(decoded.inputs().is_empty());
            }
        }

        #[test]
        fn arbitrary_fragments_do_not_panic(text in "\\PC{0,80}", tail in "[a-z0-9=&?%-]{0,60}") {
            let _decoded = decode(&text, &catalog::built_in());
            let _decoded = decode(&format!("replicated?{tail}"), &catalog::built_in());
        }
    }

    #[test]
    fn a_link_has_no_character_that_a_browser_would_escape() {
        let presentation = Presentation {
            hidden: vec!["Zürich".into(), "A & B".into()],
            ..Presentation::default()
        };
        let recording = Recording::new(catalog::built_in().get("local").config(), 1);
        let link = encode_presented(&recording, Time::ZERO, &presentation);

        assert!(link.contains("&hide=Z%C3%BCrich,A%20%26%20B&"), "{link}");
        assert_eq!(Presentation::decode(&link), Ok(presentation));
    }

    #[test]
    fn a_short_link_may_be_written_by_hand() {
        let (recording, at) =
            decode("replicated?replicas=5&loss=10%&at=1.5s", &catalog::built_in()).expect("it is valid");
        assert_eq!(recording.config.servers, 5);
        assert_eq!(at, Time::from_us(1_500_000));
        assert_eq!(
            decode("local", &catalog::built_in()).map(|(recording, _)| recording.config.servers),
            Ok(1)
        );
    }

    #[test]
    fn invalid_links_are_rejected_with_a_clear_error() {
        let cases = [
            ("", "names an unknown store"),
            ("elephant?seed=1", "elephant"),
            ("replicated?v=4", "a later version"),
            ("elephant?v=4&trunk=long", "a later version"),
            ("replicated?v=new", "`v`"),
            ("replicated?replicas=9000", "must be a number from 1 to 1000"),
            ("replicated?fanout=9", "fanout (9) must not exceed"),
            ("replicated?seed=many", "`seed`"),
            ("replicated?run=AAAA", "damaged"),
            (
                "raft?replicas=3&seed=1&replicas=5",
                "`replicas` is given twice, as 3 and as 5",
            ),
            ("raft?seed=1&seed=2", "`seed` is given twice"),
        ];
        for (link, words) in cases {
            let sentence = decode(link, &catalog::built_in())
                .map_err(|error| error.to_string())
                .expect_err(link);
            assert!(sentence.contains(words), "{sentence}");
        }
    }

    #[test]
    fn an_input_for_a_missing_node_is_rejected() {
        let mut recording = Recording::new(catalog::built_in().get("replicated").config(), 1);
        recording.record(Moment::default(), Input::Crash(NodeId(77)));
        assert_eq!(
            decode(&encode(&recording, Time::ZERO), &catalog::built_in()),
            Err(ShareError::BadInput(1))
        );
    }
}
