//! The fault scenarios under which stores are compared.

/// A pattern of faults that can be applied to any store.
///
/// Faults hit *sites*, among which the servers and clients are divided, so a scenario works for any cluster size.
/// [`ScenarioInputs`](super::ScenarioInputs) turns a scenario into the inputs of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultScenario {
    /// No faults.
    Calm,
    /// Links lose and duplicate messages.
    Lossy,
    /// One of three sites is cut off, with its servers and its client.
    Cut,
    /// The servers of one site become slow, so that messages pile up in front of them.
    Slow,
    /// The servers of one site crash and restart later.
    OneDown,
    /// The servers of two sites crash and restart later.
    MostDown,
}

impl FaultScenario {
    /// All scenarios.
    pub const ALL: [Self; 6] = [
        Self::Calm,
        Self::Lossy,
        Self::Slow,
        Self::Cut,
        Self::OneDown,
        Self::MostDown,
    ];

    /// Returns the title that tables show.
    pub fn title(self) -> &'static str {
        match self {
            Self::Calm => "Calm",
            Self::Lossy => "Lossy links",
            Self::Slow => "Slow server",
            Self::Cut => "Partition",
            Self::OneDown => "One server down",
            Self::MostDown => "Most servers down",
        }
    }
}
