//! Selects the entries of the trace for the log panel, for text export, and for screen readers.

use kvs_draw::player::Player;
use kvs_lesson::words::sentence;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::{TraceEntry, TraceEvent, describe};

/// Selects the entries shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Filter {
    /// The [key events](TraceEntry::is_key_event).
    Story,
    /// All entries.
    All,
    /// Client calls and replies.
    Clients,
    /// Faults, user inputs and notable state changes.
    Faults,
}

/// All filters, with their labels.
pub const FILTERS: [(Filter, &str); 4] = [
    (Filter::Story, "Key events"),
    (Filter::All, "Every message"),
    (Filter::Clients, "Client operations"),
    (Filter::Faults, "Faults"),
];

impl Filter {
    /// Returns the filter with this label; [`Filter::Story`] if there is none.
    pub fn named(name: &str) -> Self {
        FILTERS.iter().find(|(_, known)| *known == name).map_or(Self::Story, |(filter, _)| *filter)
    }

    fn admits(self, entry: &TraceEntry) -> bool {
        let is_told = matches!(entry.what, TraceEvent::Told { .. });
        match self {
            Self::All => true,
            Self::Story => entry.is_key_event(),
            Self::Clients => is_told,
            Self::Faults => (entry.is_key_event() && !is_told) || matches!(entry.what, TraceEvent::Lost { .. }),
        }
    }
}

/// The category of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineKind {
    /// A node crashed, or a message was lost.
    Fault,
    /// The user made an input.
    Did,
    /// A client made a call or got a reply.
    Told,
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
    pub words: String,
    /// Its category.
    pub kind: LineKind,
}

/// The lines up to the present, newest first.
pub fn backwards(player: &Player, filter: Filter) -> impl Iterator<Item = LogLine> {
    let names = player.names();
    let admitted = player.trace().iter().rev().filter(move |entry| filter.admits(entry));
    admitted.filter_map(|entry| {
        let words = sentence(&describe(entry, names)?);
        Some(LogLine { time: entry.time, words, kind: kind(entry) })
    })
}

fn kind(entry: &TraceEntry) -> LineKind {
    match entry.what {
        TraceEvent::Lost { .. } | TraceEvent::Crashed { .. } => LineKind::Fault,
        TraceEvent::Did(_) => LineKind::Did,
        TraceEvent::Told { .. } => LineKind::Told,
        TraceEvent::Marked { .. } => LineKind::Mark,
        _ => LineKind::Other,
    }
}

/// All lines as text, oldest first.
pub fn text(player: &Player, filter: Filter) -> String {
    let mut lines: Vec<String> =
        backwards(player, filter).map(|line| format!("{}  {}\n", line.time, line.words)).collect();
    lines.reverse();
    lines.concat()
}

/// The most sentences announced at once.
const SAID_AT_ONCE: usize = 3;
/// The least time between two announcements while the run is playing.
const BREATH_MS: f64 = 2_500.0;

/// Announces new entries to screen readers: a few sentences at a time, with pauses between them.
#[derive(Clone, Debug, Default)]
pub struct Announcer {
    announced: usize,
    said_ms: Option<f64>,
    words: String,
    /// The store that the words are about.
    config: Option<ClusterConfig>,
}

impl Announcer {
    /// Returns the text to announce now. `now_ms` is the real time in milliseconds. Returns the previous text if it is
    /// too soon, or if nothing is new.
    pub fn say(&mut self, player: &Player, now_ms: f64) -> &str {
        if self.config.as_ref() != Some(player.config()) {
            let announced = if self.config.is_some() { player.entries() } else { 0 };
            *self = Self { announced, config: Some(player.config().clone()), ..Self::default() };
        }
        let is_soon = self.said_ms.is_some_and(|said_ms| now_ms - said_ms < BREATH_MS);
        let happened = player.entries();
        if player.is_playing() && is_soon || happened == self.announced {
            return &self.words;
        }
        // After a step back, there are fewer entries than announced, so nothing counts as new.
        let new = player.entries_from(self.announced);
        let is_new = |entry: &&TraceEntry| Filter::Story.admits(entry);
        let mut sentences: Vec<String> = new
            .iter()
            .filter(is_new)
            .filter_map(|entry| describe(entry, player.names()))
            .map(|words| sentence(&words))
            .collect();
        self.announced = happened;
        if sentences.is_empty() {
            return &self.words;
        }
        let left_out = sentences.len().saturating_sub(SAID_AT_ONCE);
        if left_out > 0 {
            sentences.drain(..left_out);
            sentences.insert(0, format!("{left_out} earlier entries."));
        }
        (self.words, self.said_ms) = (sentences.join(" "), Some(now_ms));
        &self.words
    }
}

#[cfg(test)]
mod tests {
    use kvs_draw::command::Command;
    use kvs_process::time::Time;
    use kvs_sim::Recording;
    use kvs_sim::schedule::Schedule;

    use super::*;
    use crate::model::test_library;

    fn player() -> Player {
        let text = "zoo replicated\ncut R1 | R2 R3\nC1: put x=1 -> R1\nrun 500ms\ncrash R2\nrun 500ms\nC2: get x -> \
                    R3\nrun 1s";
        let outcome = Schedule::parse(text, test_library().catalog()).expect("a schedule").run(&mut ());
        Player::new(Recording::clone(&outcome.recording))
    }

    fn at(player: &mut Player, ms: u64) {
        let _changes = player.apply(Command::Seek(Time::from_us(ms * 1_000))).expect("time can be reached");
    }

    #[test]
    fn key_events_omit_delivered_messages() {
        let mut player = player();
        at(&mut player, 2_000);
        let story = text(&player, Filter::Story);
        for words in ["The links between {R1} and {R2, R3} are cut.", "C1 calls put x=1.", "R2 crashes.", "C2 reads"] {
            assert!(story.contains(words), "{words} is missing in:\n{story}");
        }
        assert!(!story.contains("receives"), "{story}");
        assert!(text(&player, Filter::All).contains("receives"));
        assert!(!text(&player, Filter::Clients).contains("crashes"));
        assert!(!text(&player, Filter::Faults).contains("calls"));
        assert!(story.starts_with("0s  The link"), "{story}");
    }

    #[test]
    fn new_entries_are_announced_a_few_at_a_time() {
        let (mut player, mut announcer) = (player(), Announcer::default());
        at(&mut player, 400);
        let first = announcer.say(&player, 0.0).to_owned();
        assert!(first.contains("put x=1"), "{first}");
        at(&mut player, 600);
        let second = announcer.say(&player, 100.0).to_owned();
        assert!(second.ends_with("R2 crashes.") && !second.contains("put x=1"), "{second}");
        at(&mut player, 2_000);
        let _changes = player.apply(Command::Play).expect("it plays");
        assert_eq!(announcer.say(&player, 200.0), second, "too soon");
        let later = announcer.say(&player, 200.0 + BREATH_MS).to_owned();
        assert!(later.contains("C2 reads"), "{later}");
        at(&mut player, 300);
        assert_eq!(announcer.say(&player, 99_999.0), later, "what is there after a step back is not new");
    }
}
