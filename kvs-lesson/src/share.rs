//! Encodes runs, schedules and a reader's work as text that fits into the fragment of a URL.
//!
//! A link to a run looks like `replicated?v=1&seed=42&replicas=5&at=1.25s&run=…&sum=…`. The store, its options, the
//! seed and the time are readable, so a simple link can be written by hand. The other parts are:
//!
//! - `run`: the inputs, serialized with postcard, deflated if that is shorter, and encoded in base64url.
//! - `back`, `figure` and `hide`: the [`Presentation`].
//! - `sum`: a checksum of everything before it, so that a damaged link is rejected instead of showing another run.
//!
//! Links are untrusted input, so every decoder limits the size of its result.

use std::fmt::Write;

use base64ct::{Base64UrlUnpadded, Encoding};
use kvs_process::options::parse_span;
use kvs_process::store::{Catalog, DistinctOptions, Figure, GivenNames, OptionError};
use kvs_process::time::{Span, Time};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording, Sim};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh64::xxh64;

/// The version of the link format.
const VERSION: &str = "1";
/// The longest link accepted, in bytes.
pub const LENGTH_MAX: usize = 750_000;
/// The most bytes that a reader's work may decompress to. The editor's own limit is lower.
const DATA_MAX: usize = 200_000;
/// The most bytes that the inputs may decompress to.
const UNPACKED_MAX: usize = 500_000;
/// The longest schedule in a link, in bytes.
const SCHEDULE_MAX: usize = 1_000_000;
/// The most inputs in a link.
const INPUTS_MAX: usize = 5_000;
/// The most connections between nodes that one input may change. An input can't be spread over several frames.
const CONNECTIONS_MAX: u64 = 20_000;
/// The most names after `hide`.
const HIDDEN_MAX: usize = 100;
/// The latest instant a link may point to.
pub const AT_MAX: Time = Time::from_us(24 * 3_600 * 1_000_000);

/// The seed of a link that doesn't specify one.
const DEFAULT_SEED: u64 = 1;
/// How many characters of an unknown store's name an error message quotes.
const QUOTED_STORE_MAX: usize = 30;
/// How many characters of an unknown version an error message quotes.
const QUOTED_VERSION_MAX: usize = 20;

const CHECKSUM_BYTES: usize = 3;
/// The length of a checksum in base64.
const CHECKSUM_CHARS: usize = 4;

/// The first byte of a payload that is stored uncompressed.
const PLAIN: u8 = 0;
/// The first byte of a compressed payload.
const DEFLATED: u8 = 1;
/// The strongest compression that `miniz_oxide` offers.
const COMPRESSION_LEVEL: u8 = 10;

/// Why a link was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShareError {
    /// The link is too long, or has too many inputs.
    #[error("This link is too long. Here is a new run instead.")]
    TooLong,
    /// A part is missing, or the checksum doesn't match.
    #[error("This link is damaged: a part of it is missing or changed. Here is a new run instead.")]
    Damaged,
    /// The link has another format version.
    #[error("This link was made by another version of the playground ({0}). Here is a new run instead.")]
    Version(String),
    /// The store is unknown.
    #[error("This link names an unknown store ({0}). Here is a new run instead.")]
    UnknownStore(String),
    /// An option is invalid.
    #[error("This link has an invalid option: {0}. Here is a new run instead.")]
    Option(#[from] OptionError),
    /// The seed or the time is invalid.
    #[error("The part `{0}` of this link is invalid. Here is a new run instead.")]
    BadPart(&'static str),
    /// The run lasts longer than 24 hours of simulated time.
    #[error("This link leads to {0}, and a run in a link lasts at most {AT_MAX}. Here is a new run instead.")]
    TooFar(Time),
    /// An input uses a node or message that doesn't exist.
    #[error(
        "This link can't be replayed: step {0} uses a node or message that doesn't exist. Here is a new run instead."
    )]
    BadInput(usize),
    /// An input cuts, heals or changes too many connections between nodes.
    #[error("Step {0} of this link changes more than {CONNECTIONS_MAX} connections. Here is a new run instead.")]
    TooManyConnections(usize),
}

/// The parts of a link that say how its run is shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Presentation {
    /// How many of the events and inputs at the link's time are left unplayed. With `back=2`, the run stops before the
    /// last two of them.
    pub steps_back: u32,
    /// `figure=logs`: the chosen figure.
    pub figure: Option<Figure>,
    /// `hide=Bob,Heartbeat`: the nodes and kinds of messages that the pictures leave out.
    pub hidden: Vec<String>,
}

impl Presentation {
    /// Parses the `back`, `figure` and `hide` parameters of a URL fragment.
    pub fn decode(fragment: &str) -> Result<Self, ShareError> {
        let mut presentation = Self::default();
        for (name, value) in fragment.split(['?', '&']).filter_map(|part| part.split_once('=')) {
            match name {
                "back" => presentation.steps_back = value.parse().map_err(|_| ShareError::BadPart("back"))?,
                "figure" => presentation.figure = Some(Figure::named(value).ok_or(ShareError::BadPart("figure"))?),
                "hide" if value.split(',').count() > HIDDEN_MAX => return Err(ShareError::BadPart("hide")),
                "hide" => presentation.hidden = value.split(',').map(String::from).collect(),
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
        let _infallible = write!(text, "&{name}={}", value.replace('%', "%25"));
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
    if !recording.inputs().is_empty() {
        add("run", &Base64UrlUnpadded::encode_string(&pack(recording.inputs())));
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
    if at > AT_MAX {
        return Err(ShareError::TooFar(at));
    }
    recording.config.validate()?;

    // This simulator never runs. It only checks that each input makes sense for the cluster.
    let mut sim = Sim::new(&recording.config, recording.seed, &mut ());
    let inputs = match packed_inputs {
        Some(bytes) => unpack(&bytes)?,
        None => Vec::new(),
    };
    for (index, (moment, input)) in inputs.into_iter().enumerate() {
        sim.dry_run(&input).map_err(|_| ShareError::BadInput(index + 1))?;
        if let Input::Cut(links) | Input::Heal(links) | Input::LinksBetween(links, _) = &input
            && links.count() > CONNECTIONS_MAX
        {
            return Err(ShareError::TooManyConnections(index + 1));
        }
        if moment.time > AT_MAX {
            return Err(ShareError::TooFar(moment.time));
        }
        recording.record(moment, input);
    }
    Ok((recording, at))
}

/// A link to a run that has been parsed, but whose inputs are still packed.
struct LinkParts {
    /// The configuration and the seed, without any inputs.
    recording: Recording,
    at: Time,
    packed_inputs: Option<Vec<u8>>,
}

impl LinkParts {
    fn parse(fragment: &str, catalog: &Catalog) -> Result<Self, ShareError> {
        let (store_name, query) = fragment.split_once('?').unwrap_or((fragment, ""));
        let Some(store) = catalog.find(store_name) else {
            return Err(ShareError::UnknownStore(
                store_name.chars().take(QUOTED_STORE_MAX).collect(),
            ));
        };
        let mut link = Self {
            recording: Recording::new(store.config(), DEFAULT_SEED),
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
            let value = value.replace("%25", "%");
            all_parts.record(name, &value)?;
            match name {
                "v" if value != VERSION => {
                    return Err(ShareError::Version(value.chars().take(QUOTED_VERSION_MAX).collect()));
                }
                // The version was checked above, and `Presentation::decode` handles `back`, `figure` and `hide`.
                "v" | "back" | "figure" | "hide" => {}
                "seed" => link.recording.seed = value.parse().map_err(|_| ShareError::BadPart("seed"))?,
                "at" => link.at = Time::ZERO + parse_span(&value).ok_or(ShareError::BadPart("at"))?,
                "run" => link.packed_inputs = Some(decode_base64(&value)?),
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

/// The beginning of an address fragment that contains a schedule.
pub const SCHEDULE_PREFIX: &str = "schedule/";

/// Returns the address fragment for a scene: a checksum, followed by the compressed schedule.
pub fn encode_schedule(text: &str) -> String {
    format!(
        "{SCHEDULE_PREFIX}{}{}",
        checksum(text),
        Base64UrlUnpadded::encode_string(&compress(text.as_bytes()))
    )
}

/// Reverses [`encode_schedule`]. `code` is the URL fragment without its `schedule/` prefix. Anything from the first `&`
/// on is ignored.
pub fn decode_schedule(code: &str) -> Result<String, ShareError> {
    let code = code.split('&').next().unwrap_or_default();
    let (sum, payload) = code.split_at_checked(CHECKSUM_CHARS).ok_or(ShareError::Damaged)?;
    if payload.len() > LENGTH_MAX {
        return Err(ShareError::Damaged);
    }

    let bytes = decompress(&decode_base64(payload)?, SCHEDULE_MAX)?;
    let text = String::from_utf8(bytes).map_err(|_| ShareError::Damaged)?;
    if checksum(&text) != sum {
        return Err(ShareError::Damaged);
    }
    Ok(text)
}

/// Encodes a reader's work for a link or for the browser's storage: a checksum, followed by the compressed data.
pub fn encode_data(data: &impl Serialize) -> String {
    // Serializing plain data into memory can't fail.
    let bytes = postcard::to_allocvec(data).unwrap_or_default();
    let code = Base64UrlUnpadded::encode_string(&compress(&bytes));
    checksum(&code) + &code
}

/// Reverses [`encode_data`]. Returns `None` if the text is damaged or too long.
pub fn decode_data<T: DeserializeOwned>(text: &str) -> Option<T> {
    let (sum, payload) = text.split_at_checked(CHECKSUM_CHARS)?;
    if checksum(payload) != sum {
        return None;
    }

    let compressed = decode_base64(payload).ok()?;
    let bytes = decompress(&compressed, DATA_MAX).ok()?;
    postcard::from_bytes(&bytes).ok()
}

fn decode_base64(text: &str) -> Result<Vec<u8>, ShareError> {
    Base64UrlUnpadded::decode_vec(text).map_err(|_| ShareError::Damaged)
}

fn checksum(text: &str) -> String {
    Base64UrlUnpadded::encode_string(&xxh64(text.as_bytes(), 0).to_le_bytes()[..CHECKSUM_BYTES])
}

/// An input as a link stores it. `I` is `&Input` for encoding, and `Input` for decoding.
#[derive(Serialize, Deserialize)]
struct PackedInput<I> {
    /// The time since the previous input, which takes fewer bytes than an absolute time.
    delay: Span,
    /// How many events at the same instant come before the input.
    events: u32,
    input: I,
}

fn pack(inputs: &[(Moment, Input)]) -> Vec<u8> {
    let mut packed = Vec::with_capacity(inputs.len());
    let mut previous = Time::ZERO;
    for (moment, input) in inputs {
        packed.push(PackedInput {
            delay: moment.time.since(previous),
            events: moment.events,
            input,
        });
        previous = moment.time;
    }

    // Serializing plain data into memory can't fail.
    let plain = postcard::to_allocvec(&packed).unwrap_or_default();
    compress(&plain)
}

/// Reverses [`pack`], and checks that the inputs are in order.
fn unpack(bytes: &[u8]) -> Result<Vec<(Moment, Input)>, ShareError> {
    let plain = decompress(bytes, UNPACKED_MAX)?;
    let packed: Vec<PackedInput<Input>> = postcard::from_bytes(&plain).map_err(|_| ShareError::Damaged)?;
    if packed.len() > INPUTS_MAX {
        return Err(ShareError::TooLong);
    }

    let mut inputs = Vec::with_capacity(packed.len());
    let mut previous = Moment::default();
    for PackedInput { delay, events, input } in packed {
        let moment = Moment {
            time: previous.time + delay,
            events,
        };
        if moment < previous {
            return Err(ShareError::Damaged);
        }
        inputs.push((moment, input));
        previous = moment;
    }
    Ok(inputs)
}

/// Compresses bytes if that makes them shorter. The first byte of the result says whether they are compressed.
fn compress(plain: &[u8]) -> Vec<u8> {
    let deflated = miniz_oxide::deflate::compress_to_vec(plain, COMPRESSION_LEVEL);
    let (tag, bytes) = if deflated.len() < plain.len() {
        (DEFLATED, &*deflated)
    } else {
        (PLAIN, plain)
    };
    [&[tag], bytes].concat()
}

/// Reverses [`compress`], for a result of at most `max` bytes.
fn decompress(bytes: &[u8], max: usize) -> Result<Vec<u8>, ShareError> {
    match bytes.split_first() {
        Some((&PLAIN, bytes)) if bytes.len() <= max => Ok(bytes.to_vec()),
        Some((&DEFLATED, bytes)) => {
            miniz_oxide::inflate::decompress_to_vec_with_limit(bytes, max).map_err(|_| ShareError::Damaged)
        }
        _ => Err(ShareError::Damaged),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use kvs_core::catalog;
    use kvs_process::message::{Call, Traffic};
    use kvs_process::model::{KVSOperation, Key, Value};
    use kvs_process::process::NodeId;
    use kvs_process::store::invariant::Sequence;
    use kvs_sim::{Fate, Links, Pattern};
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
    fn a_link_contains_the_schedule_of_a_scene() {
        let text = "zoo local\nsay \"¿Qué pasa?\"";
        let link = encode_schedule(text);
        let code = link.strip_prefix("schedule/").expect("a schedule");
        assert_eq!(decode_schedule(code), Ok(text.into()));
        assert_eq!(decode_schedule(&code[..code.len() - 1]), Err(ShareError::Damaged));
        assert_eq!(decode_schedule(""), Err(ShareError::Damaged));
    }

    #[test]
    fn a_readers_work_inflates_only_up_to_a_limit() {
        let round_trip = |length| decode_data::<String>(&encode_data(&"a".repeat(length))).map(|text| text.len());
        assert_eq!(round_trip(DATA_MAX - 10), Some(DATA_MAX - 10));
        assert_eq!(round_trip(DATA_MAX), None);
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
            ("replicated?v=9", "another version of the playground (9)"),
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
