//! Encodes a run as a link: the address fragment carries the store, options, seed, moment and inputs.
//!
//! Example: `replicated?v=1&seed=42&replicas=5&at=1.25s&run=…&sum=…`. Everything but `run` is readable.
//! `run` holds the inputs, each as (time since the previous input, events at that instant, input), encoded with
//! postcard, deflated if that is shorter, in base64url.
//! `back`, `figure` and `hide` are the [`Presentation`]. `sum` is a checksum of everything before it, so that a
//! damaged link is rejected instead of showing another run.

use std::fmt::Write;

use base64ct::{Base64UrlUnpadded, Encoding};
use kvs_process::options::parse_span;
use kvs_process::store::{Catalog, DistinctOptions, Figure, GivenNames, OptionError, Store};
use kvs_process::time::{Span, Time};
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording, Sim};
use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh64::xxh64;

const VERSION: &str = "1";
/// The longest link accepted, in bytes.
pub const LENGTH_MAX: usize = 750_000;
/// The most bytes that a reader's work may decompress to. The editor accepts fewer.
const DATA_MAX: usize = 200_000;
/// The most bytes that the inputs may decompress to.
const UNPACKED_MAX: usize = 4_000_000;
/// The longest schedule in a link, in bytes.
const SCHEDULE_MAX: usize = 1_000_000;
/// The most inputs in a link.
const INPUTS_MAX: usize = 50_000;
/// The latest instant a link may point to.
pub const AT_MAX: Time = Time::from_us(24 * 3_600 * 1_000_000);

const PLAIN: u8 = 0;
const DEFLATED: u8 = 1;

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
}

/// The parts of a link that say how its run is shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Presentation {
    /// `back=2`: the run is shown this many events and inputs before the end of its instant.
    pub steps_back: u32,
    /// `figure=logs`: the chosen figure.
    pub figure: Option<Figure>,
    /// `hide=Bob,Heartbeat`: the nodes and kinds of messages that the pictures leave out.
    pub hidden: Vec<String>,
}

impl Presentation {
    /// Reads the parts from an address fragment.
    pub fn decode(fragment: &str) -> Result<Self, ShareError> {
        let mut presentation = Self::default();
        for (name, value) in fragment.split(['?', '&']).filter_map(|part| part.split_once('=')) {
            match name {
                "back" => presentation.steps_back = value.parse().map_err(|_| ShareError::BadPart("back"))?,
                "figure" => presentation.figure = Some(Figure::named(value).ok_or(ShareError::BadPart("figure"))?),
                "hide" => presentation.hidden = value.split(',').map(String::from).collect(),
                _ => {}
            }
        }
        Ok(presentation)
    }
}

/// Returns the address fragment for a run at one of its instants, without `#`.
pub fn encode(recording: &Recording, at: Time) -> String {
    encode_presented(recording, at, &Presentation::default())
}

/// Returns the same as [`encode`], with the parts of a presentation.
pub fn encode_presented(recording: &Recording, at: Time, presentation: &Presentation) -> String {
    let config = &recording.config;
    let mut text = format!("{}?v={VERSION}&seed={}", config.info().name, recording.seed);
    let mut add = |name: &str, value: &str| {
        // Writing to a string can't fail.
        let _infallible = write!(text, "&{name}={}", value.replace('%', "%25"));
    };
    for (option, value) in config.changes_since(&config.with_defaults()) {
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

/// The beginning of an address fragment that contains a schedule.
pub const SCHEDULE: &str = "schedule/";

/// Returns the address fragment of a scene: it contains the schedule, deflated, after a checksum.
pub fn encode_schedule(text: &str) -> String {
    format!("{SCHEDULE}{}{}", checksum(text), Base64UrlUnpadded::encode_string(&deflated(text.as_bytes())))
}

/// Reverses [`encode_schedule`], for the part of the fragment after `schedule/`. Other parts may follow an `&`.
pub fn decode_schedule(code: &str) -> Result<String, ShareError> {
    let read = || {
        let (sum, code) = code.split('&').next()?.split_at_checked(4)?;
        let packed = Base64UrlUnpadded::decode_vec(code).ok().filter(|_| code.len() <= LENGTH_MAX)?;
        let text = String::from_utf8(inflated(&packed, SCHEDULE_MAX).ok()?).ok()?;
        (checksum(&text) == sum).then_some(text)
    };
    read().ok_or(ShareError::Damaged)
}

/// Returns a reader's work as a text for a link or for the browser's storage: deflated, after a checksum.
pub fn encode_data(data: &impl Serialize) -> String {
    // Serializing plain data into memory can't fail.
    let code = Base64UrlUnpadded::encode_string(&deflated(&postcard::to_allocvec(data).unwrap_or_default()));
    checksum(&code) + &code
}

/// Reverses [`encode_data`]. None if the text is damaged or too long.
pub fn decode_data<T: DeserializeOwned>(text: &str) -> Option<T> {
    let (_, code) = text.split_at_checked(4).filter(|(sum, code)| checksum(code) == *sum)?;
    postcard::from_bytes(&inflated(&Base64UrlUnpadded::decode_vec(code).ok()?, DATA_MAX).ok()?).ok()
}

/// Parses an address fragment. The input is untrusted: every part is checked.
pub fn decode(fragment: &str, catalog: &Catalog) -> Result<(Recording, Time), ShareError> {
    if fragment.len() > LENGTH_MAX {
        return Err(ShareError::TooLong);
    }
    let (name, rest) = fragment.split_once('?').unwrap_or((fragment, ""));
    // A link with more than a name lists all options that differ from the defaults, as those of `kvs` and `hunt` do.
    let of_store = if rest.is_empty() { Store::page_config } else { Store::config };
    let config = catalog.find(name).as_ref().map(of_store);
    let unknown = || ShareError::UnknownStore(name.chars().take(30).collect());
    let mut recording = Recording::new(config.ok_or_else(unknown)?, 1);
    let (mut at, mut run, mut is_checked) = (Time::ZERO, None, false);
    let (mut given, mut options) = (DistinctOptions::default(), DistinctOptions::default());
    for part in rest.split('&').filter(|part| !part.is_empty()) {
        let (name, value) = part.split_once('=').ok_or(ShareError::Damaged)?;
        let value = value.replace("%25", "%");
        given.take(name, &value)?;
        match name {
            "v" if value != VERSION => return Err(ShareError::Version(value.chars().take(20).collect())),
            "v" | "back" | "figure" | "hide" => {}
            "seed" => recording.seed = value.parse().map_err(|_| ShareError::BadPart("seed"))?,
            "at" => at = parse_span(&value).map(|span| Time::ZERO + span).ok_or(ShareError::BadPart("at"))?,
            "run" => run = Some(Base64UrlUnpadded::decode_vec(&value).map_err(|_| ShareError::Damaged)?),
            "sum" => {
                let before = fragment.rfind("&sum=").map_or("", |end| &fragment[..end]);
                if checksum(before) != value {
                    return Err(ShareError::Damaged);
                }
                is_checked = true;
            }
            option => options.take(option, &value).and_then(|()| recording.config.set(option, &value))?,
        }
    }
    options.check_effects(&recording.config)?;
    // A link written by hand needs no checksum. But with packed inputs, a missing checksum means that the link was cut
    // off.
    if run.is_some() && !is_checked {
        return Err(ShareError::Damaged);
    }
    if at > AT_MAX {
        return Err(ShareError::TooFar(at));
    }
    recording.config.validate()?;
    let mut sim = Sim::new(&recording.config, recording.seed, &mut ());
    let inputs = run.map_or(Ok(Vec::new()), |packed| unpack(&packed))?;
    for (index, (moment, input)) in inputs.into_iter().enumerate() {
        sim.foresee(&input).map_err(|_| ShareError::BadInput(index + 1))?;
        if moment.time > AT_MAX {
            return Err(ShareError::TooFar(moment.time));
        }
        recording.record(moment, input);
    }
    Ok((recording, at))
}

fn checksum(text: &str) -> String {
    Base64UrlUnpadded::encode_string(&xxh64(text.as_bytes(), 0).to_le_bytes()[..3])
}

/// For each input: the time since the previous input, the number of events at its instant before it, and the input.
type Packed = Vec<(Span, u32, Input)>;

fn pack(inputs: &[(Moment, Input)]) -> Vec<u8> {
    let mut last = Time::ZERO;
    let packed: Vec<(Span, u32, &Input)> = inputs
        .iter()
        .map(|(moment, input)| {
            let since = moment.time.since(last);
            last = moment.time;
            (since, moment.events, input)
        })
        .collect();
    // Serializing plain data into memory can't fail.
    let plain = postcard::to_allocvec(&packed).unwrap_or_default();
    deflated(&plain)
}

/// Compresses bytes if that makes them shorter.
fn deflated(plain: &[u8]) -> Vec<u8> {
    let deflated = miniz_oxide::deflate::compress_to_vec(plain, 10);
    let (tag, bytes) = if deflated.len() < plain.len() { (DEFLATED, &*deflated) } else { (PLAIN, plain) };
    [&[tag], bytes].concat()
}

/// Reverses [`deflated`], for a result of at most `max` bytes.
fn inflated(bytes: &[u8], max: usize) -> Result<Vec<u8>, ShareError> {
    match bytes.split_first() {
        Some((&PLAIN, bytes)) if bytes.len() <= max => Ok(bytes.to_vec()),
        Some((&DEFLATED, bytes)) => {
            miniz_oxide::inflate::decompress_to_vec_with_limit(bytes, max).map_err(|_| ShareError::Damaged)
        }
        _ => Err(ShareError::Damaged),
    }
}

fn unpack(bytes: &[u8]) -> Result<Vec<(Moment, Input)>, ShareError> {
    let packed: Packed = postcard::from_bytes(&inflated(bytes, UNPACKED_MAX)?).map_err(|_| ShareError::Damaged)?;
    if packed.len() > INPUTS_MAX {
        return Err(ShareError::TooLong);
    }
    let mut time = Time::ZERO;
    let mut moments = packed.into_iter().map(|(since, events, input)| {
        time += since;
        (Moment { time, events }, input)
    });
    let mut last = Moment::default();
    let in_order = moments.by_ref().map(|(moment, input)| {
        let is_later = moment >= last;
        last = moment;
        is_later.then_some((moment, input)).ok_or(ShareError::Damaged)
    });
    in_order.collect()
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
            Input::Call { client: NodeId(3), call: Arc::new(Call { op, to: to.map(NodeId) }) }
        });
        prop_oneof![
            call,
            Just(Input::HealAll),
            (0..3_u32).prop_map(|node| Input::Crash(NodeId(node))),
            (node.clone(), node).prop_map(|(a, b)| Input::Cut(Links::pair(a, b))),
            (0..9_u64).prop_map(|id| Input::Message { id: Sequence(id), fate: Fate::Hold }),
            Just(Input::Hold(Pattern { kind: Some("Subscribe".into()), from: None, to: Some(NodeId(1)) })),
            Just(Input::Traffic(Some(Traffic { every: Span::from_ms(100), keys: 5, reads_percent: 50 }))),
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
        assert_eq!((recording.config.servers, at), (5, Time::from_us(1_500_000)));
        assert_eq!(decode("local", &catalog::built_in()).map(|(recording, _)| recording.config.servers), Ok(1));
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
            ("raft?replicas=3&seed=1&replicas=5", "`replicas` is given twice, as 3 and as 5"),
            ("raft?seed=1&seed=2", "`seed` is given twice"),
        ];
        for (link, words) in cases {
            let sentence = decode(link, &catalog::built_in()).map_err(|error| error.to_string()).expect_err(link);
            assert!(sentence.contains(words), "{sentence}");
        }
    }

    #[test]
    fn only_a_bare_name_adds_the_options_of_the_page() {
        let servers = |link: &str| decode(link, &catalog::built_in()).map(|(recording, _)| recording.config.servers);
        assert_eq!(servers("paxos"), Ok(3));
        let store = catalog::built_in().get("paxos");
        for config in [store.config(), store.page_config()] {
            assert_eq!(servers(&encode(&Recording::new(config.clone(), 1), Time::ZERO)), Ok(config.servers));
        }
    }

    #[test]
    fn an_input_for_a_missing_node_is_rejected() {
        let mut recording = Recording::new(catalog::built_in().get("replicated").config(), 1);
        recording.record(Moment::default(), Input::Crash(NodeId(77)));
        assert_eq!(decode(&encode(&recording, Time::ZERO), &catalog::built_in()), Err(ShareError::BadInput(1)));
    }
}
