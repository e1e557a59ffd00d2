//! Every way to change the player, as one enum. Buttons, keys, links and scripts all send these commands.

use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::{Fate, Input, Recording};

/// A command to the player.
#[derive(Clone, Debug, PartialEq)]
pub enum Command {
    /// Apply inputs to the world now, as one action. This discards the rest of the run; [`Command::Undo`] restores it.
    Inputs(Vec<Input>),
    /// Stop time, and make the reader [the network](Input::ByHand). From then on, inputs are moves, a step delivers a
    /// round, and playing hands the run back to the clock.
    BeTheNetwork,
    /// Be the network from the moment at which this message leaves, so that the rest of its round waits, too. Then
    /// apply the fate to it, if there is one.
    Catch(Sequence, Option<Fate>),
    /// While the reader is the network, let time pass until something changes.
    Wait,
    /// Start playing.
    Play,
    /// Stop playing.
    Pause,
    /// Start playing if paused, else pause.
    TogglePlay,
    /// Pause, and jump to the next moment at which the network is quiet. This replaces playing for readers who prefer
    /// reduced motion.
    Skip,
    /// Execute the next event or input, and pause.
    StepForward,
    /// Go back to before the last event or input, and pause.
    StepBack,
    /// Play one round of the followed episode, and pause at its end. An index past the last round shows the ending.
    ShowRound(usize),
    /// Skip the remaining rounds of the followed episode, and go on from its ending.
    SkipRounds,
    /// Go back by this many events and inputs. If a seek is in progress, it finishes first.
    StepsBack(u32),
    /// Go to an instant, at most 10 minutes after the latest one simulated so far.
    Seek(Time),
    /// Set the playback speed.
    SetSpeed(Speed),
    /// Undo the last input. If there is none to undo, return to the run that was open before this one.
    Undo,
    /// Redo what was undone last.
    Redo,
    /// Start again with the same configuration and seed, without inputs.
    Restart,
    /// Start again with the same configuration and another seed, without inputs.
    Reseed(u64),
    /// Set one option, given as text, and replay the run's requests and faults with the new value.
    SetOption {
        /// The option's name.
        name: &'static str,
        /// The new value.
        value: String,
    },
    /// Repeat the run with another configuration. If that configuration is for a different store, keep the seed but
    /// drop the inputs.
    Reconfigure(Box<ClusterConfig>),
    /// Return to the previous run, at the instant where it was left. That is the run from before the last restart,
    /// change of the configuration or [`Command::Open`].
    RestoreReplaced,
    /// Switch to another recording of the same store and seed, which differs in its later inputs, and go to an instant
    /// in it. Can be undone.
    Continue(Box<Recording>, Time),
    /// Open another run at an instant. Can be undone.
    Open(Box<Recording>, Time),
    /// Open another run at an instant, and forget the runs before it. Can't be undone.
    Load(Box<Recording>, Time),
}

impl Command {
    /// Returns the command that applies a single input.
    pub fn input(input: Input) -> Self {
        Self::Inputs(vec![input])
    }

    /// Whether the command acts on the cluster, as opposed to controlling playback or switching between runs.
    pub fn is_action(&self) -> bool {
        use Command::{Inputs, Reconfigure, Reseed, Restart, SetOption};
        matches!(
            self,
            Inputs(_) | Restart | Reseed(_) | SetOption { .. } | Reconfigure(_)
        )
    }
}

/// The playback speed: one of eleven steps from 1/50× to 50×.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Speed(usize);

impl Speed {
    /// The factor and the label of each speed. A `Speed` is an index into this table.
    const STEPS: [(f64, &'static str); 11] = [
        (0.02, "1/50×"),
        (0.05, "1/20×"),
        (0.1, "1/10×"),
        (0.2, "1/5×"),
        (0.5, "1/2×"),
        (1.0, "1×"),
        (2.0, "2×"),
        (5.0, "5×"),
        (10.0, "10×"),
        (20.0, "20×"),
        (50.0, "50×"),
    ];

    /// The maximum real time that is simulated in one frame, in milliseconds. A longer frame is treated as if it were
    /// this long.
    const FRAME_MS_MAX: f64 = 250.0;

    /// 1×, which is real time.
    pub const REAL_TIME: Self = Self(5);

    /// All speeds, slowest first.
    pub fn all() -> impl DoubleEndedIterator<Item = Self> {
        (0..Self::STEPS.len()).map(Self)
    }

    /// The next faster speed, or this one if it is the fastest.
    pub fn faster(self) -> Self {
        Self((self.0 + 1).min(Self::STEPS.len() - 1))
    }

    /// The next slower speed, or this one if it is the slowest.
    pub fn slower(self) -> Self {
        Self(self.0.saturating_sub(1))
    }

    /// Simulated seconds per real second.
    pub fn factor(self) -> f64 {
        Self::STEPS[self.0].0
    }

    /// The simulated time that passes in `elapsed_ms` of real time. The real time is capped, so that a browser tab that
    /// was hidden for an hour doesn't simulate that hour at once.
    pub fn simulated_time(self, elapsed_ms: f64) -> Span {
        let elapsed_us = elapsed_ms.clamp(0.0, Self::FRAME_MS_MAX) * 1_000.0 * self.factor();
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "at most 12.5 million"
        )]
        Span::from_us(elapsed_us as u64)
    }

    /// The speed as text, such as `1/20×`.
    pub fn label(self) -> &'static str {
        Self::STEPS[self.0].1
    }
}

/// 1/20×: slow enough to follow a message by eye. Crossing a link takes 20 to 60 simulated milliseconds.
impl Default for Speed {
    fn default() -> Self {
        Self(1)
    }
}
