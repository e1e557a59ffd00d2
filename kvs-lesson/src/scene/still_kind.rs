//! The pictures that a still can show.

use std::str::FromStr;

use kvs_process::store::Figure;

/// The kind of picture to draw in a `Still`: the stage or a figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StillKind {
    /// The clients, servers and messages.
    Stage,
    /// A figure that shows one aspect of the run, such as the logs.
    Figure(Figure),
}

/// A name that refers to neither the stage nor a figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("choose among stage, {}", Figure::ALL.map(Figure::name).join(", "))]
pub struct UnknownStillKind;

impl FromStr for StillKind {
    type Err = UnknownStillKind;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        match Figure::named(name) {
            Some(figure) => Ok(Self::Figure(figure)),
            // Also accept `network`, which is the name for the stage in the HTML attribute `figure`.
            None if name == "stage" || name == "network" => Ok(Self::Stage),
            None => Err(UnknownStillKind),
        }
    }
}

impl StillKind {
    /// Whether the picture shows the history of the run rather than a single moment.
    pub fn shows_history(self) -> bool {
        !matches!(
            self,
            Self::Stage | Self::Figure(Figure::Logs | Figure::Ring | Figure::Disk)
        )
    }
}
