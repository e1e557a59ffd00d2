//! How one request ends: with which result, after what wait, and why.
//!
//! Whatever a node does has exactly one trigger, so the way of a request can be found by walking back from its reply.
//! This takes no knowledge of the protocol, and works for a user's own store, too. What a server needs, and why, comes
//! from the [waits](kvs_process::status::Wait) that the store states.
//!
//! `watch` follows the request through a replay, and `progress` notes how far it has come at each server. Then `reply`
//! finds the facts about its reply, or `blocker` finds out why it has none.

mod blocker;
mod progress;
mod reply;
mod watch;

use alloc::boxed::Box;

use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};
use kvs_sim::{Recording, Replay, WorkMeter};

pub(super) use self::blocker::view_service;
pub use self::blocker::{Blocker, Circumstance, Principle};
pub use self::reply::{Basis, Cost, Delay, Reply, Spread};
pub(super) use self::watch::RequestWatch;
use super::stakes::Stakes;
use crate::events::Recorder;

/// How a request ends, if the run gets no inputs other than the recorded ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestEnding {
    /// The client that makes the request.
    pub client: NodeId,
    /// The requested operation.
    pub op: KVSOperation,
    /// When the user asks for it.
    pub called: Time,
    /// When the client sends it. That is later than the call if the client first has to finish other requests.
    pub began: Time,
    /// The outcome for the client.
    pub end: RequestEnd,
    /// What the faults during the request may have cost.
    pub(crate) stakes: Stakes,
}

/// The outcome of a request for its client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestEnd {
    /// A reply, which may be a refusal.
    Reply(Box<Reply>),
    /// Nothing.
    Silence {
        /// When the client gives up, and what it then reports. `None` if it is still waiting when the look ahead ends.
        timeout: Option<(Time, Outcome)>,
        /// Why there is no reply, if that is known.
        blocker: Option<Box<Blocker>>,
    },
}

impl RequestEnding {
    /// Simulates the call that is the next input of `replay`, up to its reply. Returns `None` if the next step is no
    /// call, or if that takes too much work.
    pub fn find(replay: Replay, recording: &Recording) -> Option<Self> {
        let mut recorder = Recorder::new(replay, recording);
        let watch = RequestWatch::run_to_end(&mut recorder, recording, &mut WorkMeter::default())?;
        watch.finish(&recorder, Some(recorder.world().now()), Stakes::default())
    }

    /// Returns the reply, if there is one.
    pub fn reply(&self) -> Option<&Reply> {
        match &self.end {
            RequestEnd::Reply(reply) => Some(reply),
            RequestEnd::Silence { .. } => None,
        }
    }

    /// Returns the time from sending the request to its reply.
    pub fn latency(&self) -> Option<Span> {
        Some(self.reply()?.at.since(self.began))
    }

    /// Whether the client has given up by this time.
    pub fn has_timed_out_by(&self, time: Time) -> bool {
        matches!(self.end, RequestEnd::Silence { timeout: Some((at, _)), .. } if at <= time)
    }
}
