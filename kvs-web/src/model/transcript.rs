//! Turns the trace of a run into sentences.
//!
//! The log panel and the text export show all entries that pass a [`Filter`]. The [`Announcer`] gives screen readers
//! only the latest key events, at a pace that can be spoken.

use kvs_explain::describe;
pub use kvs_lesson::emphasis::without_markup;
use kvs_lesson::words::sentence;
use kvs_player::Player;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::Time;
use kvs_sim::{TraceEntry, TraceEvent};

/// Selects which trace entries the log shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Filter {
    /// The [key events](TraceEntry::is_key_event).
    KeyEvents,
    /// All entries.
    All,
    /// Client calls and replies.
    Clients,
    /// Faults, user inputs and notable state changes.
    Faults,
}

/// All filters, with their labels.
pub const FILTERS: [(Filter, &str); 4] = [
    (Filter::KeyEvents, "Key events"),
    (Filter::All, "Every message"),
    (Filter::Clients, "Client operations"),
    (Filter::Faults, "Faults"),
];

impl Filter {
    /// Returns the filter with this label; [`Filter::KeyEvents`] if there is none.
    pub fn from_label(name: &str) -> Self {
        FILTERS
            .iter()
            .find(|(_, known)| *known == name)
            .map_or(Self::KeyEvents, |(filter, _)| *filter)
    }

    fn admits(self, entry: &TraceEntry) -> bool {
        let is_client_event = matches!(entry.event, TraceEvent::ToOutside { .. });
        match self {
            Self::All => true,
            Self::KeyEvents => entry.is_key_event(),
            Self::Clients => is_client_event,
            Self::Faults => {
                (entry.is_key_event() && !is_client_event) || matches!(entry.event, TraceEvent::Lost { .. })
            }
        }
    }
}

/// The category of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineKind {
    /// A node crashed, or a message was lost.
    Fault,
    /// The user made an input.
    Input,
    /// A client made a call or got a reply.
    Client,
    /// A node marked a notable change of its state.
    Mark,
    /// Any other entry.
    Other,
}

/// A line of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogLine {
    /// When it happened.
    pub time: Time,
    /// What happened, as a sentence.
    pub text: String,
    /// Its category.
    pub kind: LineKind,
}

/// Returns the lines up to the current moment, newest first.
pub fn newest_first(player: &Player, filter: Filter) -> impl Iterator<Item = LogLine> {
    let names = player.names();
    player
        .trace()
        .iter()
        .rev()
        .filter(move |entry| filter.admits(entry))
        .filter_map(|entry| {
            let words = plain_sentence(entry, names)?;
            Some(LogLine {
                time: entry.time,
                text: words,
                kind: kind(entry),
            })
        })
}

fn plain_sentence(entry: &TraceEntry, names: &Names) -> Option<String> {
    Some(sentence(&without_markup(&describe(entry, names)?)))
}

fn kind(entry: &TraceEntry) -> LineKind {
    match entry.event {
        TraceEvent::Lost { .. } | TraceEvent::Crashed { .. } => LineKind::Fault,
        TraceEvent::Input(_) => LineKind::Input,
        TraceEvent::ToOutside { .. } => LineKind::Client,
        TraceEvent::Marked { .. } => LineKind::Mark,
        _ => LineKind::Other,
    }
}

/// All lines as text, oldest first.
pub fn text(player: &Player, filter: Filter) -> String {
    let mut lines: Vec<String> = newest_first(player, filter)
        .map(|line| format!("{}  {}\n", line.time, line.text))
        .collect();
    lines.reverse();
    lines.concat()
}

/// The most sentences announced at once.
const SENTENCES_MAX: usize = 3;
/// The least time between two announcements while the run is playing.
const PAUSE_MIN_MS: f64 = 2_500.0;

/// Announces new entries to screen readers: a few sentences at a time, with pauses between them.
#[derive(Clone, Debug, Default)]
pub struct Announcer {
    /// The length of the trace when it was last checked for new entries.
    entries_seen: usize,
    /// The real time of the last announcement.
    announced_at_ms: Option<f64>,
    /// The text of the last announcement.
    text: String,
    /// The store of the run, kept to detect a switch to another store.
    config: Option<ClusterConfig>,
}

impl Announcer {
    /// Returns the text to announce now. `now_ms` is the real time in milliseconds. Returns the previous text if it is
    /// too soon, or if nothing is new.
    pub fn say(&mut self, player: &Player, now_ms: f64) -> &str {
        if self.config.as_ref() != Some(player.config()) {
            // A switch of stores replays the run, and that replay shouldn't be read out.
            let entries_seen = if self.config.is_some() { player.entry_count() } else { 0 };
            *self = Self {
                entries_seen,
                config: Some(player.config().clone()),
                ..Self::default()
            };
        }

        let is_too_soon = player.is_playing()
            && self
                .announced_at_ms
                .is_some_and(|announced_at_ms| now_ms - announced_at_ms < PAUSE_MIN_MS);
        let entry_count = player.entry_count();
        if is_too_soon || entry_count == self.entries_seen {
            return &self.text;
        }

        // If the user has stepped back, the trace is now shorter than `entries_seen`, and this list is empty.
        let mut sentences: Vec<String> = player
            .entries_from(self.entries_seen)
            .iter()
            .filter(|entry| entry.is_key_event())
            .filter_map(|entry| plain_sentence(entry, player.names()))
            .collect();
        self.entries_seen = entry_count;
        if sentences.is_empty() {
            return &self.text;
        }

        let left_out = sentences.len().saturating_sub(SENTENCES_MAX);
        if left_out > 0 {
            sentences.drain(..left_out);
            sentences.insert(0, format!("{left_out} earlier entries."));
        }
        self.text = sentences.join(" ");
        self.announced_at_ms = Some(now_ms);
        &self.text
    }
}

#[cfg(test)]
mod tests {
    use kvs_player::Command;
    use kvs_process::time::Time;
    use kvs_sim::Recording;
    use kvs_sim::schedule::Schedule;

    use super::*;
    use crate::model::test_library;

    fn player() -> Player {
        let text = "zoo replicated\ncut R1 | R2 R3\nC1: put x=1 -> R1\nrun 500ms\ncrash R2\nrun 500ms\nC2: get x -> \
                    R3\nrun 1s";
        let outcome = Schedule::parse(text, test_library().catalog())
            .expect("a schedule")
            .run(&mut ());
        Player::new(Recording::clone(&outcome.recording))
    }

    fn seek_ms(player: &mut Player, ms: u64) {
        let _changes = player
            .apply(Command::Seek(Time::from_us(ms * 1_000)))
            .expect("time can be reached");
    }

    #[test]
    fn key_events_omit_delivered_messages() {
        let mut player = player();
        seek_ms(&mut player, 2_000);
        let story = text(&player, Filter::KeyEvents);
        for words in [
            "A partition cuts off R1 from R2 and R3.",
            "C1 calls put x=1.",
            "R2 crashes.",
            "C2 finds no value",
        ] {
            assert!(story.contains(words), "{words} is missing in:\n{story}");
        }
        assert!(!story.contains("R1 gets"), "{story}");
        assert!(text(&player, Filter::All).contains("R1 gets"));
        assert!(!text(&player, Filter::Clients).contains("crashes"));
        assert!(!text(&player, Filter::Faults).contains("calls"));
        assert!(story.starts_with("0s  A partition"), "{story}");
    }

    #[test]
    fn new_entries_are_announced_a_few_at_a_time() {
        let mut player = player();
        let mut announcer = Announcer::default();
        seek_ms(&mut player, 400);
        let first = announcer.say(&player, 0.0).to_owned();
        assert!(first.contains("put x=1"), "{first}");
        seek_ms(&mut player, 600);
        let second = announcer.say(&player, 100.0).to_owned();
        assert!(
            second.ends_with("R2 crashes.") && !second.contains("put x=1"),
            "{second}"
        );
        seek_ms(&mut player, 2_000);
        let _changes = player.apply(Command::Play).expect("it plays");
        assert_eq!(announcer.say(&player, 200.0), second, "too soon");
        let later = announcer.say(&player, 200.0 + PAUSE_MIN_MS).to_owned();
        assert!(later.contains("C2 finds no value"), "{later}");
        seek_ms(&mut player, 300);
        assert_eq!(
            announcer.say(&player, 99_999.0),
            later,
            "what is there after a step back is not new"
        );
    }
}
