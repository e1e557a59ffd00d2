//! The fault scenarios under which stores are compared.

/// A pattern of faults that can be applied to any store.
///
/// Faults hit *sites*, among which the servers and clients are divided, so a scenario works for any cluster size.
/// [`ScenarioInputs`](super::ScenarioInputs) turns a scenario into the inputs of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultScenario {
    /// No faults.
    Calm,
    /// Links lose and duplicate messages.
    Lossy,
    /// One of three sites is cut off, with its servers and its client.
    #[default]
    Cut,
    /// The servers of one site become slow, so that messages pile up in front of them.
    Slow,
    /// The servers of one site crash and restart later.
    OneDown,
    /// The servers of two sites crash and restart later.
    MostDown,
    /// One of two data centers, which has at least half of the servers, crashes and restarts later.
    DataCenterDown,
    /// A random mix of partitions, crashes, pauses and lossy links.
    All,
}

impl FaultScenario {
    /// All scenarios.
    pub const ALL: [Self; 8] = [
        Self::Calm,
        Self::Lossy,
        Self::Slow,
        Self::Cut,
        Self::OneDown,
        Self::MostDown,
        Self::DataCenterDown,
        Self::All,
    ];

    /// Returns the name that identifies the scenario in URLs.
    pub fn name(self) -> &'static str {
        match self {
            Self::Calm => "calm",
            Self::Lossy => "lossy",
            Self::Slow => "slow",
            Self::Cut => "partition",
            Self::OneDown => "crash",
            Self::MostDown => "crashes",
            Self::DataCenterDown => "data-center",
            Self::All => "all",
        }
    }

    /// Returns the title that the playground shows.
    pub fn title(self) -> &'static str {
        match self {
            Self::Calm => "Calm",
            Self::Lossy => "Lossy links",
            Self::Slow => "Slow server",
            Self::Cut => "Partition",
            Self::OneDown => "One server down",
            Self::MostDown => "Most servers down",
            Self::DataCenterDown => "One of two data centers down",
            Self::All => "All faults",
        }
    }

    /// Returns the number of sites among which servers and clients are divided.
    pub(super) fn sites(self) -> u32 {
        if self == Self::DataCenterDown { 2 } else { 3 }
    }

    /// Returns the scenario with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|scenario| scenario.name() == name)
    }
}
