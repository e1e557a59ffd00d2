//! Several runs that share one clock.

use kvs_draw::command::{Command, Speed};
use kvs_draw::player::Player;
use kvs_process::time::{Span, Time};
use kvs_sim::Recording;
use kvs_sim::explore::Measurements;

/// Number of intervals in a chart.
const STRETCHES: u64 = 40;

/// Separates the store's name from its options in a title.
pub(super) const ASIDE: &str = " · ";

/// One run of a comparison.
pub struct Lane {
    title: String,
    name: String,
    player: Player,
    figures: Option<Measurements>,
}

impl Lane {
    /// The title.
    pub fn title(&self) -> &str {
        &self.title
    }

    /// A short title. If all runs are of the same store, its name is left out.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The player, at the comparison's current time.
    pub fn player(&self) -> &Player {
        &self.player
    }

    /// The run's figures. None until it has been computed to its end.
    pub fn figures(&self) -> Option<&Measurements> {
        self.figures.as_ref()
    }
}

/// Returns the store's name, with separator, if all titles begin with it. Otherwise returns an empty string.
fn shared(runs: &[(String, Recording)]) -> &str {
    let Some((first, rest)) = runs.split_first() else { return "" };
    let Some(end) = first.0.find(ASIDE) else { return "" };
    let store = &first.0[..end + ASIDE.len()];
    if rest.iter().all(|(title, _)| title.starts_with(store)) { store } else { "" }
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
        let shared = shared(&runs).len();
        let lane = |(title, recording): (String, Recording)| {
            let name = title.get(shared..).unwrap_or(&title).to_owned();
            Lane { title, name, player: Player::new(recording), figures: None }
        };
        let mut lanes: Vec<Lane> = runs.into_iter().map(lane).collect();
        let now = now.min(horizon);
        for lane in &mut lanes {
            go(&mut lane.player, Command::Seek(now));
        }
        Self { lanes, now, horizon, is_playing: false, speed: Speed::default() }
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
    pub fn every(&self) -> Span {
        Span::from_us(self.horizon.as_us().div_ceil(STRETCHES).max(1))
    }

    /// Whether the runs play.
    pub fn is_playing(&self) -> bool {
        self.is_playing
    }

    /// The speed.
    pub fn speed(&self) -> Speed {
        self.speed
    }

    /// Whether all runs have been computed to their end.
    pub fn is_ready(&self) -> bool {
        self.lanes.iter().all(|lane| lane.figures.is_some())
    }

    /// Computes the next run to its end, with its figures. Returns false if none is left. Computes one run per call, so
    /// that the page can render in between.
    pub fn compute_next(&mut self) -> bool {
        let (now, horizon, every) = (self.now, self.horizon, self.every());
        let Some(lane) = self.lanes.iter_mut().find(|lane| lane.figures.is_none()) else { return false };
        go(&mut lane.player, Command::Seek(horizon));
        go(&mut lane.player, Command::Seek(now));
        lane.figures = Some(Measurements::of(lane.player.recording(), horizon, every));
        true
    }

    /// Seeks to a time in all runs.
    pub fn seek(&mut self, time: Time) {
        self.now = time.min(self.horizon);
        for lane in &mut self.lanes {
            go(&mut lane.player, Command::Seek(self.now));
        }
    }

    /// Pauses all runs, and seeks to the next event in any of them, or back to the last one.
    pub fn step(&mut self, is_forward: bool) {
        self.is_playing = false;
        let now = self.now;
        let next = self.lanes.iter_mut().filter_map(|lane| {
            if is_forward {
                return lane.player.next_instant();
            }
            let trace = lane.player.trace();
            let before = trace.partition_point(|entry| entry.time < now);
            before.checked_sub(1).map(|index| trace[index].time)
        });
        let next = if is_forward { next.min().unwrap_or(self.horizon) } else { next.max().unwrap_or(Time::ZERO) };
        self.seek(next);
    }

    /// Plays or pauses. At the end, plays again from the beginning.
    pub fn toggle(&mut self) {
        self.is_playing = !self.is_playing;
        if self.is_playing && self.now >= self.horizon {
            self.seek(Time::ZERO);
        }
    }

    /// Sets the speed.
    pub fn set_speed(&mut self, speed: Speed) {
        self.speed = speed;
        for lane in &mut self.lanes {
            go(&mut lane.player, Command::SetSpeed(speed));
        }
    }

    /// Advances all runs if they play. `elapsed_ms` is the real time since the last call. Returns whether anything has
    /// changed.
    pub fn advance(&mut self, elapsed_ms: f64) -> bool {
        let elapsed = self.speed.passes(elapsed_ms);
        if !self.is_playing || elapsed == Span::ZERO {
            return false;
        }
        self.seek(self.now + elapsed);
        self.is_playing = self.now < self.horizon;
        true
    }
}

/// Applies a seek or a change of speed. The player never refuses these.
fn go(player: &mut Player, command: Command) {
    let _never_refused = player.apply(command);
}
