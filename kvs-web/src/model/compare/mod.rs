//! Compares two stores: both get the same requests and faults, and share one clock.
//!
//! [`Runs`] is what a page shows, which is one run or two. Each has its own [`GuidedPlayer`], so it is drawn and told
//! like a run that is alone. Each also has its own recording, because an action may have no counterpart in the other
//! store.
//!
//! - `mirror` repeats an action in the other store, and `clock` keeps both at the same instant.
//! - `caption` says what each store has paid.
//! - `link` has the addresses of comparisons, and [`openings`] the prepared ones.

mod caption;
mod clock;
mod link;
mod mirror;
pub mod openings;
mod second_run;

use kvs_lesson::share::{self, Oversize};
use kvs_player::{Changes, Command, CommandError};
use kvs_process::message::Caption;
use kvs_process::store::ClusterConfig;
use kvs_sim::words::counted;
use kvs_sim::{Input, Recording};

use self::caption::UnequalFault;
pub(crate) use self::link::{is_comparison, parse_link};
pub(crate) use self::second_run::second_run;
use super::anomaly::RunWithFix;
use super::difference::titles;
use super::guide::{GuideEvent, GuidedPlayer, Suggestion};
use super::start::Start;
use super::transcript::without_markup;
use super::zoo::translate::{count_omissions, translate_run};

/// One of the stores that a page shows. A store that is alone is the first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Side {
    /// On the left, or on top.
    #[default]
    First,
    /// On the right, or below.
    Second,
}

impl Side {
    /// Both sides, in order.
    pub const BOTH: [Self; 2] = [Self::First, Self::Second];

    /// Returns the opposite side.
    #[must_use]
    pub fn other(self) -> Self {
        match self {
            Self::First => Self::Second,
            Self::Second => Self::First,
        }
    }
}

/// A change in which stores are compared.
pub enum ComparisonEvent {
    /// Puts this store beside the first one, and repeats the run so far in it.
    Add(Box<ClusterConfig>),
    /// Puts the run that prevents an anomaly beside the one that has it.
    AddFix(RunWithFix),
    /// Closes a side. The other store goes on alone.
    Close(Side),
}

/// How far a run has come. While this stays the same, only time passes.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Stride {
    steps: u64,
    /// The index of the round that is on the stage.
    round: Option<usize>,
}

/// The run that a page shows, or the two runs that it compares.
pub struct Runs {
    first: GuidedPlayer,
    comparison: Option<Comparison>,
}

/// The second run of a comparison, with the texts that are about both runs.
struct Comparison {
    second: GuidedPlayer,
    /// Whether the comparison has opened with a story that was written for these two stores.
    is_prepared: bool,
    /// The caption with which the comparison has opened. The reader's first action replaces it.
    introduction: Option<Caption>,
    /// The latest fault, if it has hit the leader of only one store.
    unequal_fault: Option<UnequalFault>,
    /// Says that the latest action has had no counterpart, until the page has shown that.
    remark: Option<String>,
}

impl Runs {
    /// Shows one run.
    pub fn new(first: GuidedPlayer) -> Self {
        Self {
            first,
            comparison: None,
        }
    }

    /// Whether there are two runs.
    pub fn is_comparison(&self) -> bool {
        self.comparison.is_some()
    }

    /// Whether there is a comparison that has opened with a story of its own.
    pub fn is_prepared(&self) -> bool {
        self.comparison
            .as_ref()
            .is_some_and(|comparison| comparison.is_prepared)
    }

    /// Returns the run on a side. A run that is alone is on both.
    pub fn side(&self, side: Side) -> &GuidedPlayer {
        match (side, &self.comparison) {
            (Side::Second, Some(comparison)) => &comparison.second,
            _ => &self.first,
        }
    }

    /// Like [`side`](Self::side), for changes that affect neither the inputs nor the clock.
    pub fn side_mut(&mut self, side: Side) -> &mut GuidedPlayer {
        match (side, &mut self.comparison) {
            (Side::Second, Some(comparison)) => &mut comparison.second,
            _ => &mut self.first,
        }
    }

    /// Returns the run on a side and the one on the other, if there are two.
    fn pair(&mut self, side: Side) -> Option<[&mut GuidedPlayer; 2]> {
        let second = &mut self.comparison.as_mut()?.second;
        Some(match side {
            Side::First => [&mut self.first, second],
            Side::Second => [second, &mut self.first],
        })
    }

    /// Replaces everything with the run of `start`, and with its second run if it has one.
    pub fn open(&mut self, start: &Start) -> Result<Changes, CommandError> {
        self.comparison = None;
        let changes = self.first.open(start)?;
        let actions = self.first.readers_actions(start);
        self.first.player.make_undoable(actions.iter().copied());
        let Some(second) = &start.second else {
            return Ok(changes);
        };

        // An empty run has just been given its first write.
        let second = if second.inputs().is_empty() {
            translate_run(self.first.player.recording(), &second.config)
        } else {
            second.clone()
        };
        let introduction = start.opening.as_ref().and_then(|_| self.first.introduction().cloned());
        let comparison = self.compare_with(second);
        comparison.second.player.make_undoable(actions);
        comparison.second.expected = start.fingerprints[1].map(|fingerprint| (start.at, fingerprint));
        comparison.is_prepared = start.opening.is_some();
        comparison.introduction = introduction;
        Ok(changes)
    }

    /// Starts or ends a comparison.
    pub fn change_comparison(&mut self, event: ComparisonEvent) -> Result<Changes, CommandError> {
        match event {
            ComparisonEvent::Add(store) => {
                let run = self.first.player.recording();
                let second = second_run(run, *store)?;
                let [_, title] = titles([&run.config, &second.config], self.first.catalog());
                let omitted = count_omissions(run, &second.config);
                let remark = format!(
                    "{title} has no counterpart for {} of this run.",
                    counted(omitted, "action")
                );
                self.compare_with(second).remark = (omitted > 0).then_some(remark);
            }
            ComparisonEvent::AddFix(fix) => {
                let (second, _) = share::decode(&fix.run, self.first.catalog())
                    .map_err(|error| CommandError::Statements(error.to_string()))?;
                let _changes = self.first.apply(Command::Seek(self.first.player.now().max(fix.at)))?;
                self.compare_with(second).introduction =
                    Some(Caption::new(format!("{}.", fix.title)).because(fix.outcome));
            }
            ComparisonEvent::Close(side) => self.close(side),
        }
        Ok(Changes::RUN)
    }

    /// Closes a side, if there are two.
    pub fn close(&mut self, side: Side) {
        let Some(comparison) = self.comparison.take() else {
            return;
        };
        if side == Side::First {
            self.first = comparison.second;
        }
        self.first.set_compared(false);
    }

    fn compare_with(&mut self, second: Recording) -> &mut Comparison {
        self.first.set_compared(true);
        self.comparison.insert(Comparison {
            second: self.first.beside(second),
            is_prepared: false,
            introduction: None,
            unequal_fault: None,
            remark: None,
        })
    }

    /// Executes a command that the reader has given on one side. In a comparison, it also affects the other side.
    pub fn apply(&mut self, side: Side, command: Command) -> Result<Changes, CommandError> {
        // Commands about time and the undo history belong to no side, and the first run has the longer history.
        let side = if command.is_action() { side } else { Side::First };
        let titles = self.titles();
        let Some([acting, other]) = self.pair(side) else {
            return self.first.apply(command);
        };

        let before = acting.player.config().clone();
        let is_request = matches!(&command, Command::Inputs(inputs) if matches!(inputs[..], [Input::Call { .. }]));
        let mut remark = None;
        let mut unequal_fault = None;
        let changes = match command {
            Command::Inputs(inputs) => {
                let counterparts = mirror::counterparts(&inputs, &acting.player, &other.player);
                if let Some(reason) = mirror::why_missing(&inputs, &acting.player, &other.player) {
                    let [title, other_title] = [side, side.other()].map(|side| &titles[side as usize]);
                    remark = Some(format!("This only affects {title}, because {other_title} {reason}."));
                }
                unequal_fault = match side {
                    Side::First => UnequalFault::find([&inputs, &counterparts], [&acting.player, &other.player]),
                    Side::Second => UnequalFault::find([&counterparts, &inputs], [&other.player, &acting.player]),
                };
                mirror::apply_inputs(inputs, counterparts, acting, other)?
            }
            Command::Reconfigure(store) => mirror::replace_store(*store, acting, other)?,
            Command::SetOption { name, value } => {
                let mut store = acting.player.config().clone();
                store.set(name, &value)?;
                mirror::replace_store(store, acting, other)?
            }
            Command::StepForward => clock::step_forward([acting, other])?,
            Command::SkipRounds => clock::skip_rounds([acting, other])?,
            Command::StepBack => clock::step_back([acting, other])?,
            command => mirror::apply_command(command, acting, other)?,
        };
        clock::align(acting, other)?;

        let store = acting.player.config();
        if store.links != before.links && store.links != other.player.config().links {
            remark = Some("Each store has its own options, so the two now run on different networks.".into());
        }
        if changes.recording
            && let Some(comparison) = &mut self.comparison
        {
            comparison.introduction = None;
            comparison.remark = remark;
            // A request still feels the fault before it.
            if !is_request {
                comparison.unequal_fault = unequal_fault;
            }
        }
        Ok(changes)
    }

    /// Executes a command that a script has given. Unlike with [`apply`](Self::apply), a pause only lasts until the
    /// reader's next action, and an action in a run that is alone doesn't start the clock.
    pub fn apply_directly(&mut self, command: Command) -> Result<Changes, CommandError> {
        let Some([first, second]) = self.pair(Side::First) else {
            return self.first.player.apply(command);
        };
        if command != Command::Pause {
            return self.apply(Side::First, command);
        }
        Ok(first
            .player
            .apply(Command::Pause)?
            .and(second.player.apply(Command::Pause)?))
    }

    /// Handles a user's action or a worker's report on one side.
    pub fn handle_event(&mut self, side: Side, event: GuideEvent) -> Result<Changes, CommandError> {
        match event {
            GuideEvent::OpenStore(name) if self.is_comparison() => {
                let Some(store) = self.first.catalog().find(name) else {
                    return Ok(Changes::default());
                };
                let store = second_run::adapted(store.config(), self.side(side.other()).player.config())?;
                self.apply(side, Command::Reconfigure(Box::new(store)))
            }
            event => self.side_mut(side).handle_event(event),
        }
    }

    /// Advances the runs by one frame, like [`GuidedPlayer::advance`].
    pub fn advance(&mut self, elapsed_ms: f64, has_time: impl FnMut() -> bool) -> Result<Changes, CommandError> {
        let Some([first, second]) = self.pair(Side::First) else {
            return self.first.advance(elapsed_ms, has_time);
        };
        let changes = clock::advance(first, second, elapsed_ms, has_time)?;
        // An overloaded run has stopped by itself, so the other one must stop, too.
        if changes.playback && (first.player.is_overloaded() || second.player.is_overloaded()) {
            return self.stop();
        }
        Ok(changes)
    }

    /// Gives up the current seek, and pauses at the latest instant that both runs have reached. A scene only suspends
    /// its seek.
    pub fn stop(&mut self) -> Result<Changes, CommandError> {
        if self.first.playthrough().is_some() {
            return Ok(self.first.suspend_seek());
        }

        let reached = self.first.player.now().min(self.side(Side::Second).player.now());
        let mut changes = Changes::default();
        for side in Side::BOTH {
            let run = self.side_mut(side);
            changes = changes.and(run.player.stop());
            if run.player.now() > reached {
                changes = changes.and(run.player.apply(Command::Seek(reached))?);
            }
            run.on_external_change(changes);
        }
        Ok(changes)
    }

    /// Whether a run is still on its way to another moment.
    pub fn is_seeking(&self) -> bool {
        Side::BOTH.iter().any(|side| self.side(*side).player.is_seeking())
    }

    /// Finishes the seeks of both runs, however long that takes.
    pub fn finish_seek(&mut self) {
        for side in Side::BOTH {
            self.side_mut(side).player.finish_seek();
        }
    }

    /// Takes newly opened runs to their first moment, however long that takes.
    pub fn finish_opening(&mut self) -> Result<Changes, CommandError> {
        let mut changes = Changes::RUN;
        for side in Side::BOTH {
            changes = changes.and(self.side_mut(side).finish_opening()?);
        }
        Ok(changes)
    }

    /// Returns how far each run has come.
    pub fn strides(&self) -> [Stride; 2] {
        Side::BOTH.map(|side| {
            let player = &self.side(side).player;
            let playing = player.followed().filter(|followed| followed.round().is_some());
            Stride {
                steps: player.progress(),
                round: playing.map(|followed| followed.round_index),
            }
        })
    }

    /// Whether a run needs another frame.
    pub fn is_moving(&self) -> bool {
        (self.first.player.is_playing() || self.is_seeking()) && !self.first.is_seek_suspended()
    }

    /// Returns how long all pictures will stay still, like [`GuidedPlayer::idle_ms`].
    pub fn idle_ms(&mut self) -> Option<f64> {
        match self.pair(Side::First) {
            Some([first, second]) => Some(first.idle_ms()?.min(second.idle_ms()?)),
            None => self.first.idle_ms(),
        }
    }

    /// Returns the inputs that the other side would get if the reader gave these on `side`.
    pub fn counterparts(&self, side: Side, inputs: &[Input]) -> Vec<Input> {
        mirror::counterparts(inputs, &self.side(side).player, &self.side(side.other()).player)
    }

    /// Returns a sentence if the latest action has had no counterpart. It is only returned once.
    pub fn take_remark(&mut self) -> Option<String> {
        self.comparison.as_mut()?.remark.take()
    }

    /// Returns a short name for each side that tells it from the other, such as `Raft`, or `5 replicas`.
    pub fn titles(&self) -> [String; 2] {
        titles(
            Side::BOTH.map(|side| self.side(side).player.config()),
            self.first.catalog(),
        )
    }

    /// Returns the words above the stage or the stages, as Markdown.
    pub fn caption(&self) -> Caption {
        let Some(comparison) = &self.comparison else {
            return self.first.caption();
        };
        comparison.introduction.clone().unwrap_or_else(|| {
            let players = [&self.first.player, &comparison.second.player];
            caption::describe(players, &self.titles(), comparison.unequal_fault.as_ref())
        })
    }

    /// Returns what a screen reader says in place of the event log: the caption of each round, and then the lesson.
    pub fn spoken_caption(&self) -> Option<String> {
        self.first.player.episode()?;
        let Caption { headline, reason, .. } = self.caption();
        Some(without_markup(format!("{headline} {reason}").trim_end()))
    }

    /// Returns what the reader may want to do next.
    pub fn suggestion(&self) -> Suggestion {
        if self.side(Side::Second).player.round().is_some() {
            return Suggestion::Watch;
        }
        self.first.suggestion()
    }

    /// Returns the URL fragment, without `#`, that opens the runs at their current moment.
    pub fn link(&self) -> String {
        match &self.comparison {
            Some(comparison) => link::join(&self.first.link(), &comparison.second.player),
            None => self.first.link(),
        }
    }

    /// Like [`link`](Self::link), but fails if the link wouldn't open.
    pub fn checked_link(&self) -> Result<String, Oversize> {
        for side in Side::BOTH {
            let player = &self.side(side).player;
            share::check_size(player.recording(), player.now())?;
        }
        Ok(self.link())
    }

    /// Returns a warning if a link has led to another run than its sender has seen. It is only returned once.
    pub fn take_link_warning(&mut self) -> Option<&'static str> {
        let has_diverged = Side::BOTH.map(|side| self.side_mut(side).take_divergence());
        has_diverged.contains(&true).then_some(
            "This run has changed since its link was made: this version of the playground plays it differently.",
        )
    }
}
