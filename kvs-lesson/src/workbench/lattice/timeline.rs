//! The timeline of a lattice's run: a lane for each replica, with its updates, and the gossip between the lanes.

use kvs_interpreter::Error;
use serde::{Deserialize, Serialize};

use super::cluster::{LatticeCluster, LatticeMove};
use super::model::LatticeModel;
use super::table::StateId;

/// A state of the lattice, in the words of the reader's code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownValue {
    /// The result of its `label` method, such as `2 likes`.
    pub label: String,
    /// All its fields, if the scene shows them.
    pub contents: Option<String>,
    /// The result of its `answer` method, if the scene checks that.
    pub answer: Option<String>,
}

impl ShownValue {
    /// Returns the words that say most about how the value merges.
    pub fn operand(&self) -> &str {
        self.contents.as_ref().unwrap_or(&self.label)
    }
}

/// Something that has changed a replica, or could have. Messages that cross are two events.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimelineEvent {
    /// The index of the replica.
    pub replica: usize,
    /// The update or the message.
    pub cause: EventCause,
    /// The replica's value afterward.
    pub result: ShownValue,
    /// Whether a check fails at this replica, and this is its latest event.
    pub is_wrong: bool,
}

/// The input of a [`TimelineEvent`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventCause {
    /// The replica's client has made the update with this name.
    Update(String),
    /// Another replica's value has arrived.
    Gossip {
        /// The index of the sender.
        from: usize,
        /// The value in the message.
        theirs: ShownValue,
        /// The value that it is merged into. `None` if the receiver had none, and takes the sender's.
        mine: Option<ShownValue>,
        /// Whether the message has left before the previous event, which is the message that it crosses.
        crosses: bool,
    },
}

impl LatticeModel {
    /// Returns the events of `moves`. `clusters` has the cluster before each move, and the one after the last.
    pub(super) fn timeline(
        &mut self,
        clusters: &[LatticeCluster],
        moves: &[LatticeMove],
    ) -> Result<Vec<TimelineEvent>, Error> {
        let mut events = Vec::new();
        for (&next, pair) in moves.iter().zip(clusters.windows(2)) {
            let (before, after) = (&pair[0], &pair[1]);
            let causes = match next {
                LatticeMove::Update { replica, update } => {
                    vec![(replica, EventCause::Update(self.update_name(update).into()))]
                }
                LatticeMove::Gossip { from, to } => vec![(to, self.gossip(before, (from, to), false)?)],
                LatticeMove::Exchange(one, other) => vec![
                    (other, self.gossip(before, (one, other), false)?),
                    (one, self.gossip(before, (other, one), true)?),
                ],
            };
            for (replica, cause) in causes {
                events.push(TimelineEvent {
                    replica,
                    cause,
                    result: self.shown_value(after.states[replica])?,
                    is_wrong: false,
                });
            }
        }
        Ok(events)
    }

    fn gossip(
        &mut self,
        before: &LatticeCluster,
        (from, to): (usize, usize),
        crosses: bool,
    ) -> Result<EventCause, Error> {
        let mine = self.shown_value(before.states[to])?;
        Ok(EventCause::Gossip {
            from,
            theirs: self.shown_value(before.states[from])?,
            mine: before.has_value(to).then_some(mine),
            crosses,
        })
    }

    pub(super) fn shown_value(&mut self, state: StateId) -> Result<ShownValue, Error> {
        let shows_contents = self.scene.shows_contents && state != StateId::BOTTOM;
        Ok(ShownValue {
            label: self.table.label(state)?,
            contents: shows_contents.then(|| self.table.contents(state, &self.names)),
            answer: self.answer(state)?.as_deref().map(String::from),
        })
    }
}
