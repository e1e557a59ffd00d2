//! Classifies inputs as faults.

use kvs_process::message::PacketLoss;
use kvs_process::store::Fault;
use kvs_process::time::Span;

use crate::world::NORMAL_CLOCK_SPEED;
use crate::{Fate, Input};

impl Input {
    /// Returns the kind of fault that this input injects, or `None` for requests, repairs and view changes. An input
    /// counts as one fault, however many links or messages it affects.
    pub fn fault(&self) -> Option<Fault> {
        Some(match self {
            // A single link has two directions. Cutting more than that counts as a partition.
            Self::Cut(links) if links.directions().len() <= 2 => Fault::CutLink,
            Self::Cut(_) => Fault::Partition,
            Self::Crash(_) => Fault::Crash,
            Self::Wipe(_) => Fault::Wipe,
            Self::FlipBit { .. } => Fault::FlippedBit,
            Self::DamageFile { .. } => Fault::DamagedFile,
            Self::Pause(_) => Fault::Pause,
            Self::Slow { by, .. } if *by > Span::ZERO => Fault::Overload,
            Self::Clock { offset_us, .. } if *offset_us != 0 => Fault::Skew,
            Self::ClockSpeed { percent, .. } if *percent != NORMAL_CLOCK_SPEED => Fault::Drift,
            Self::DropNext(_) | Self::Message { fate: Fate::Drop, .. } => Fault::Loss,
            Self::Message {
                fate: Fate::Duplicate, ..
            } => Fault::Duplicate,
            Self::Hold(_)
            | Self::ByHand(true)
            | Self::Message {
                fate: Fate::Hold | Fate::Deliver,
                ..
            } => Fault::Delay,
            Self::PacketLoss(loss) if *loss == PacketLoss::default() => return None,
            Self::LinksEverywhere(_) | Self::LinksBetween(..) | Self::PacketLoss(_) => Fault::BadLinks,
            Self::Fire { .. } => Fault::EarlyTimer,
            Self::Lost(_) => Fault::LostShard,
            Self::Slow { .. }
            | Self::Clock { .. }
            | Self::ClockSpeed { .. }
            | Self::Call { .. }
            | Self::Connect { .. }
            | Self::Watch { .. }
            | Self::Traffic(_)
            | Self::Fill(_)
            | Self::OpenTraffic(_)
            | Self::View { .. }
            | Self::Heal(_)
            | Self::HealAll
            | Self::ByHand(false)
            | Self::Restart(_)
            | Self::Resume(_)
            | Self::Release(_)
            | Self::Message {
                fate: Fate::Release, ..
            } => return None,
        })
    }
}
