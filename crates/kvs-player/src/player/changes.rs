//! What a command has changed in a [`Player`](super::Player).

/// The parts of a player's state that a command changed. The playground renders only the affected panels again.
#[must_use]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// The player moved to another moment.
    pub time: bool,
    /// Playback started or stopped, or its speed or its round changed.
    pub playback: bool,
    /// The recording changed, so a link to the run must be updated.
    pub recording: bool,
    /// The run was replaced; the new one may have different nodes.
    pub run: bool,
    /// The player paused because a guarantee was violated.
    pub violation: bool,
}

impl Changes {
    const NONE: Self = Self {
        time: false,
        playback: false,
        recording: false,
        run: false,
        violation: false,
    };
    /// Playback started or stopped, or its speed changed, and nothing else did.
    pub const PLAYBACK: Self = Self {
        playback: true,
        ..Self::NONE
    };
    /// The run is at another moment, and nothing else has changed.
    pub const TIME: Self = Self {
        time: true,
        ..Self::NONE
    };
    pub(super) const TIME_AND_PLAYBACK: Self = Self {
        playback: true,
        ..Self::TIME
    };
    /// The run continues with different inputs.
    pub(super) const BRANCH: Self = Self {
        recording: true,
        ..Self::TIME
    };
    /// The whole run was replaced.
    pub const RUN: Self = Self {
        playback: true,
        run: true,
        ..Self::BRANCH
    };

    /// Combines the changes of two consecutive commands.
    pub fn and(self, next: Self) -> Self {
        Self {
            time: self.time | next.time,
            playback: self.playback | next.playback,
            recording: self.recording | next.recording,
            run: self.run | next.run,
            violation: self.violation | next.violation,
        }
    }

    /// Whether anything changed.
    pub fn any(self) -> bool {
        self != Self::NONE
    }
}
