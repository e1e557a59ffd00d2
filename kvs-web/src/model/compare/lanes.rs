//! Plays several runs side by side on one clock.
//!
//! Each run has a [`Lane`] with its own player. The players never play by themselves: the [`Comparison`] keeps the
//! time, and seeks all of them to it, so that they can't drift apart.

use kvs_draw::command::{Command, Speed};
use kvs_draw::player::Player;
use kvs_process::time::{Span, Time};
use kvs_sim::Recording;
use kvs_sim::explore::Measurements;

/// Number of intervals in a chart.
const CHART_INTERVALS: u64 = 40;

/// Separates the store's name from its options in a title.
pub(super) const TITLE_SEPARATOR: &str = " · ";

/// One run of a comparison.
pub struct Lane {
    title: String,
    name: String,
    player: Player,
    measurements: Option<Measurements>,
}

impl Lane {
    /// The full title, such as the store's name and options.
    pub fn title(&self) -> &str {
        &self.title
    }

    /// A short title for the run. If all compared runs use the same store, it omits the store's name. Otherwise, it is
    /// the full title.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The player, at the comparison's current time.
    pub fn player(&self) -> &Player {
        &self.player
    }

    /// The measurements of the whole run. `None` until [`Comparison::compute_next`] has simulated this run.
    pub fn measurements(&self) -> Option<&Measurements> {
        self.measurements.as_ref()
    }
}

/// If the titles of all runs begin with the same store name, returns that name and the `TITLE_SEPARATOR` after it.
/// Otherwise, returns an empty string.
fn common_prefix(runs: &[(String, Recording)]) -> &str {
    let Some(((first_title, _), rest)) = runs.split_first() else {
        return "";
    };
    let Some(end) = first_title.find(TITLE_SEPARATOR) else {
        return "";
    };
    let store = &first_title[..end + TITLE_SEPARATOR.len()];
    if rest.iter().all(|(title, _)| title.starts_with(store)) {
        store
    } else {
        ""
    }
}

/// Several runs that share one clock.
pub struct Comparison {
    lanes: Vec<Lane>,
    now: Time,
    horizon: Time,
    is_playing: bool,
    speed: Speed,
}

impl Comparison {
    /// Creates a comparison of runs with their titles, at the time `now`. All runs end at `horizon`.
    pub fn new(runs: impl IntoIterator<Item = (String, Recording)>, now: Time, horizon: Time) -> Self {
        let runs: Vec<(String, Recording)> = runs.into_iter().collect();
        let prefix_len = common_prefix(&runs).len();
        let now = now.min(horizon);

        let mut lanes = Vec::new();
        for (title, recording) in runs {
            let name = title.get(prefix_len..).unwrap_or(&title).to_owned();
            let mut player = Player::new(recording);
            apply(&mut player, Command::Seek(now));
            lanes.push(Lane {
                title,
                name,
                player,
                measurements: None,
            });
        }
        Self {
            lanes,
            now,
            horizon,
            is_playing: false,
            speed: Speed::default(),
        }
    }

    /// The runs, one per lane.
    pub fn lanes(&self) -> &[Lane] {
        &self.lanes
    }

    /// The current time of all runs.
    pub fn now(&self) -> Time {
        self.now
    }

    /// The time at which all runs end.
    pub fn horizon(&self) -> Time {
        self.horizon
    }

    /// The length of one interval in a chart.
    pub fn interval(&self) -> Span {
        Span::from_us(self.horizon.as_us().div_ceil(CHART_INTERVALS).max(1))
    }

    /// Whether the clock is running.
    pub fn is_playing(&self) -> bool {
        self.is_playing
    }

    /// The playback speed.
    pub fn speed(&self) -> Speed {
        self.speed
    }

    /// Whether all runs have been computed to their end.
    pub fn is_ready(&self) -> bool {
        self.lanes.iter().all(|lane| lane.measurements.is_some())
    }

    /// Simulates and measures the next run. Returns false if none is left. Each call handles only one run, so that the
    /// browser can render in between.
    pub fn compute_next(&mut self) -> bool {
        let interval = self.interval();
        let Some(lane) = self.lanes.iter_mut().find(|lane| lane.measurements.is_none()) else {
            return false;
        };
        // Have the player simulate the whole run once, and then return it to the shared time.
        apply(&mut lane.player, Command::Seek(self.horizon));
        apply(&mut lane.player, Command::Seek(self.now));
        lane.measurements = Some(Measurements::from_recording(
            lane.player.recording(),
            self.horizon,
            interval,
        ));
        true
    }

    /// Seeks to a time in all runs.
    pub fn seek(&mut self, time: Time) {
        self.now = time.min(self.horizon);
        for lane in &mut self.lanes {
            apply(&mut lane.player, Command::Seek(self.now));
        }
    }

    /// Pauses, and seeks to the next event in any run.
    pub fn step_forward(&mut self) {
        self.is_playing = false;
        let next = self
            .lanes
            .iter_mut()
            .filter_map(|lane| lane.player.next_instant())
            .min();
        self.seek(next.unwrap_or(self.horizon));
    }

    /// Pauses, and seeks to the previous event in any run.
    pub fn step_back(&mut self) {
        self.is_playing = false;
        let previous_events = self.lanes.iter().filter_map(|lane| {
            let trace = lane.player.trace();
            let earlier = trace.partition_point(|entry| entry.time < self.now);
            trace[..earlier].last().map(|entry| entry.time)
        });
        self.seek(previous_events.max().unwrap_or(Time::ZERO));
    }

    /// Plays or pauses. At the end, plays again from the beginning.
    pub fn toggle_play(&mut self) {
        self.is_playing = !self.is_playing;
        if self.is_playing && self.now >= self.horizon {
            self.seek(Time::ZERO);
        }
    }

    /// Sets the speed.
    pub fn set_speed(&mut self, speed: Speed) {
        self.speed = speed;
        for lane in &mut self.lanes {
            apply(&mut lane.player, Command::SetSpeed(speed));
        }
    }

    /// Advances all runs, unless playback is paused. `elapsed_ms` is the real time since the last call. Returns whether
    /// anything has changed.
    pub fn advance(&mut self, elapsed_ms: f64) -> bool {
        let elapsed = self.speed.simulated_time(elapsed_ms);
        if !self.is_playing || elapsed == Span::ZERO {
            return false;
        }
        self.seek(self.now + elapsed);
        self.is_playing = self.now < self.horizon;
        true
    }
}

/// Applies a seek or a change of speed. The player never refuses these.
fn apply(player: &mut Player, command: Command) {
    let _never_refused = player.apply(command);
}
