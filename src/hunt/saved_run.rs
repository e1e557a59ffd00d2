//! The format of a `.run` file, which saves a failing run for [`Hunt::replay`](crate::Hunt::replay).
//!
//! Each line is a JSON value. The first is a [`Head`], and the last is a [`Tail`]. Each line in between has one input,
//! such as a request, a fault or a delivery, and the moment at which it happens.

use std::iter::zip;

use kvs_process::store::{ClusterConfig, OptionError};
use kvs_process::time::Time;
use kvs_search::moves::{Attack, ReportedRun};
use kvs_sim::edit::PacedScript;
use kvs_sim::world::Moment;
use kvs_sim::{Input, Recording, Runner, TraceHash};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The version of the format. Raise it whenever the encoding of a line changes, and keep reading the earlier versions.
const VERSION: u32 = 1;

/// Why a text can't be replayed.
#[derive(Debug, thiserror::Error)]
pub(super) enum SavedRunError {
    #[error(
        "this run is saved in version {0} of the format, and this release reads only up to version {VERSION}: use a \
         later release of kvs-zoo"
    )]
    LaterVersion(u32),
    #[error("this is no saved run: it needs at least a first line with its seed, and a last line with its script")]
    TooShort,
    #[error("this is no saved run: line {line}: {cause}")]
    Line { line: usize, cause: String },
    #[error("this is no saved run of this store: {0}")]
    Option(#[from] OptionError),
}

/// The part of the first line that all versions have in common.
#[derive(Deserialize)]
struct VersionField {
    /// The first files had no such field.
    version: Option<u32>,
}

/// The first line of a `.run` file, which sets up the run.
#[derive(Serialize, Deserialize)]
struct Head {
    version: Option<u32>,
    seed: u64,
    until: Time,
    /// The names and values of the options that the search has changed.
    options: Vec<(String, String)>,
}

/// The last line of a `.run` file, which keeps the file useful after the store's code has changed. `trace_hash` detects
/// whether a replay produces different events. If it does, `script` is used to try the same requests and faults with
/// other seeds.
#[derive(Serialize, Deserialize)]
struct Tail {
    #[serde(rename = "trace")]
    trace_hash: u64,
    script: Script,
}

/// A run in a form that can be played with other seeds or changed code.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Script {
    Timed(PacedScript),
    Moves(Attack),
}

/// A parsed `.run` file.
pub(super) struct SavedRun {
    pub(super) recording: Recording,
    /// When the run failed.
    pub(super) until: Time,
    /// The same run as `recording`.
    pub(super) script: Script,
    /// The hash of the events that the run had when it was saved.
    trace_hash: u64,
}

impl SavedRun {
    /// Parses a saved run. Its options are applied on top of `config`.
    pub(super) fn parse(text: &str, mut config: ClusterConfig) -> Result<Self, SavedRunError> {
        // Some editors begin every file with a byte order mark.
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        let lines: Vec<(usize, &str)> = zip(1.., text.lines())
            .filter(|(_, line)| !line.trim().is_empty())
            .collect();
        check_version(text)?;
        let [first, middle @ .., last] = &lines[..] else {
            return Err(SavedRunError::TooShort);
        };
        let head: Head = parse_line(*first)?;
        let tail: Tail = parse_line(*last)?;

        for (name, value) in &head.options {
            config.set(name, value)?;
        }
        config.validate()?;

        let inputs: Vec<(Moment, Input)> = middle.iter().copied().map(parse_line).collect::<Result<_, _>>()?;
        let mut recording = Recording::new(config, head.seed);
        recording.swap_tail(0, inputs);
        Ok(Self {
            recording,
            until: head.until,
            script: tail.script,
            trace_hash: tail.trace_hash,
        })
    }

    /// Returns whether the recording still produces the events that it did when it was saved.
    pub(super) fn replays_exactly(&self) -> bool {
        trace_hash(&self.recording, self.until) == self.trace_hash
    }
}

/// Fails if `text` begins with the first line of a later version. Any other fault is left to the parsing of the lines.
fn check_version(text: &str) -> Result<(), SavedRunError> {
    match VersionField::deserialize(&mut serde_json::Deserializer::from_str(text)) {
        Ok(VersionField { version: Some(version) }) if version > VERSION => Err(SavedRunError::LaterVersion(version)),
        _ => Ok(()),
    }
}

/// Parses a line, given with its number. An unknown field is an error, since the run may depend on it.
fn parse_line<T: DeserializeOwned>((line, text): (usize, &str)) -> Result<T, SavedRunError> {
    let invalid = |cause| SavedRunError::Line { line, cause };
    let json: serde_json::Value = serde_json::from_str(text).map_err(|error| {
        let cause = if error.is_eof() {
            "it is cut off"
        } else {
            "it is not JSON"
        };
        invalid(format!("{cause} at column {}", error.column()))
    })?;

    let mut unknown_field = None;
    let parsed = serde_ignored::deserialize(json, |path| unknown_field = Some(path.to_string()));
    match unknown_field {
        Some(path) => Err(invalid(format!("unknown field `{path}`"))),
        None => parsed.map_err(|error| invalid(error.to_string())),
    }
}

/// Serializes a failing run. Only the options that differ from `config` are included.
pub(super) fn to_text(run: &ReportedRun, config: &ClusterConfig) -> serde_json::Result<String> {
    let recording = &run.counterexample.recording;
    let until = run.counterexample.at;
    let options = recording
        .config
        .changes_since(config)
        .map(|(option, value)| (option.name.into(), value.to_string()))
        .collect();
    let head = Head {
        version: Some(VERSION),
        seed: recording.seed,
        until,
        options,
    };
    let script = match run.attack() {
        Some(attack) => Script::Moves(attack.clone()),
        None => Script::Timed(PacedScript::new(recording, until)),
    };
    let tail = Tail {
        trace_hash: trace_hash(recording, until),
        script,
    };

    let mut lines = vec![serde_json::to_string(&head)?];
    for input in recording.inputs() {
        lines.push(serde_json::to_string(input)?);
    }
    lines.push(serde_json::to_string(&tail)?);
    Ok(lines.join("\n") + "\n")
}

/// Replays a recording, and returns the hash of its events.
fn trace_hash(recording: &Recording, until: Time) -> u64 {
    // The run may have failed because it never ends, so the replay needs a limit.
    const STEPS_MAX: u32 = 100_000;

    let mut hash = TraceHash::default();
    let mut runner = Runner::new(recording.clone(), &mut hash);
    for _ in 0..STEPS_MAX {
        if !runner.has_step_by(until) {
            break;
        }
        runner.step(&mut hash);
    }
    hash.digest()
}
