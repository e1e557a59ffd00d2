//! The figures in which a run can be shown. `kvs-draw` draws them.

use alloc::vec::Vec;

use strum::IntoStaticStr;

use super::ClusterConfig;

/// A way to draw a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Figure {
    /// The space-time diagram: requests as bars, messages as arrows, faults as bands.
    Time,
    /// The replicated logs, aligned by index.
    Logs,
    /// The replies to each round of Paxos or ABD, and the majority among them.
    Votes,
    /// The versions that each replica has held, with their vector clocks.
    #[default]
    Versions,
    /// The owner of each key, and the keys that move.
    Ring,
    /// Transactions side by side, with their locks and dependencies.
    Lanes,
    /// Requests, retries, replies and queues over time.
    Load,
    /// A server's memory and files, and the data that it lost in a crash.
    Disk,
}

impl Figure {
    /// All figures.
    pub const ALL: [Self; 8] = [
        Self::Time,
        Self::Logs,
        Self::Votes,
        Self::Versions,
        Self::Ring,
        Self::Lanes,
        Self::Load,
        Self::Disk,
    ];

    /// Returns the name that selects this figure in schedules and HTML attributes.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Finds the figure with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|figure| figure.name() == name)
    }

    /// Returns the word on the switch that brings the figure up.
    pub fn label(self) -> &'static str {
        match self {
            Self::Time => "Timeline",
            Self::Logs => "Logs",
            Self::Votes => "Votes",
            Self::Versions => "Versions",
            Self::Ring => "Ring",
            Self::Lanes => "Transactions",
            Self::Load => "Load",
            Self::Disk => "Disk",
        }
    }

    /// Returns the figure's heading.
    pub fn title(self) -> &'static str {
        match self {
            Self::Time => "Space and time",
            Self::Logs => "The logs",
            Self::Votes => "The votes",
            Self::Versions => "The versions",
            Self::Ring => "Where the keys live",
            Self::Lanes => "The transactions",
            Self::Load => "The load",
            Self::Disk => "Memory and disk",
        }
    }

    /// Returns the figures that suit a store.
    pub fn offered_for(config: &ClusterConfig) -> Vec<Self> {
        let default = Self::default_for(config);
        let suits = |figure: &Self| match figure {
            Self::Ring => config.sharding.is_some(),
            Self::Time | Self::Disk | Self::Load => true,
            _ => *figure == default,
        };
        Self::ALL.into_iter().filter(suits).collect()
    }

    /// Returns the figure that best illustrates how the given store works.
    pub fn default_for(config: &ClusterConfig) -> Self {
        if config.has_transactions() {
            return Self::Lanes;
        }
        match config.info().figure {
            Some(figure) => figure,
            None if config.sharding.is_some() => Self::Ring,
            None => config.protocol.vocabulary().figure,
        }
    }
}
