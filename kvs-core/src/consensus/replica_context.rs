//! The context through which a consensus protocol executes requests and answers clients.
//!
//! The protocol doesn't send replies itself. The context collects them during a step, and the hosting server then
//! decides where each [`Reply`] goes. A reply records the source line that created it, so that the playground can show
//! that line of the protocol.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::{Deref, DerefMut};

use kvs_process::disk::StorageFault;
use kvs_process::model::{Request, RequestId, Response};
use kvs_process::process::{Context, Mark, NodeId, Protocol, SourceLine, StoreContext};
use kvs_process::replication::LogCommand;
use kvs_process::time::Time;

use crate::storage::{Machine, MachineSnapshot};

/// Logged when a snapshot, from another server or from disk, belongs to a different type of state machine.
pub const FOREIGN_SNAPSHOT: Mark = Mark("can't decode a snapshot");

/// The context of a replica: everything that a [`Context`] offers, and the machine that executes the requests.
pub struct ReplicaContext<'a, R: Protocol> {
    node: Context<'a, R>,
    /// The state machine, which holds the stored values and the last response to each client.
    pub machine: &'a mut Machine,
    replies: Vec<Reply>,
}

impl<'a, R: Protocol> Deref for ReplicaContext<'a, R> {
    type Target = Context<'a, R>;

    fn deref(&self) -> &Context<'a, R> {
        &self.node
    }
}

impl<'a, R: Protocol> DerefMut for ReplicaContext<'a, R> {
    fn deref_mut(&mut self) -> &mut Context<'a, R> {
        &mut self.node
    }
}

impl<'a, R: Protocol> ReplicaContext<'a, R> {
    /// Calls `act` with a new context, and returns the replies to clients that it has produced.
    pub fn run(node: Context<'a, R>, machine: &'a mut Machine, act: impl FnOnce(&mut Self)) -> Vec<Reply> {
        let mut cx = Self {
            node,
            machine,
            replies: Vec::new(),
        };
        act(&mut cx);
        cx.replies
    }

    /// Calls `act` with a context for the role `Q`. This is for nodes that combine several roles, such as proposer and
    /// replica. Returns the IDs of the requests that were answered during the call.
    pub(crate) fn as_role<Q: Protocol<Message = R::Message, Timer = R::Timer>>(
        &mut self,
        act: impl FnOnce(&mut ReplicaContext<'_, Q>),
    ) -> impl Iterator<Item = RequestId> {
        let before = self.replies.len();
        let replies = ReplicaContext::run(self.node.role(), self.machine, act);
        self.replies.extend(replies);

        self.replies[before..].iter().filter_map(|reply| match reply {
            Reply::Answer(response, _) => Some(response.id),
            Reply::Redirect { .. } => None,
        })
    }

    /// Executes the command of the next slot and replies to the clients.
    #[track_caller]
    pub fn execute(&mut self, command: &LogCommand) {
        self.changed(!command.requests().is_empty());
        self.begin_slot(command.requests());
        for request in command.requests() {
            if let Some(response) = self.machine.execute(request) {
                self.answer(response);
            }
        }
    }

    /// Begins the machine's next log slot, which contains `requests`. The slot gets the timestamp of its newest
    /// request, so all replicas agree on it.
    pub fn begin_slot(&mut self, requests: &[Arc<Request>]) {
        let slot_time = requests
            .iter()
            .map(|request| request.called)
            .max()
            .unwrap_or(Time::ZERO);
        self.machine.begin_slot(slot_time, self.node.wall_clock());
    }

    /// Installs a snapshot from another server. Returns false if the state machine can't decode the snapshot, in which
    /// case the caller must ignore the message that carried it.
    #[must_use]
    #[track_caller]
    pub fn install(&mut self, snapshot: &MachineSnapshot) -> bool {
        let is_installed = self.machine.install(snapshot);
        if !is_installed {
            self.mark(FOREIGN_SNAPSHOT, 0);
        }
        is_installed
    }

    /// Installs a snapshot from the replica's own disk. If the state machine can't decode the snapshot, the node
    /// refuses to start and this returns false. The caller must then leave the disk untouched.
    #[must_use]
    #[track_caller]
    pub fn restore(&mut self, snapshot: &MachineSnapshot) -> bool {
        let is_installed = self.install(snapshot);
        if !is_installed {
            let why = "the snapshot is from a different type of state machine".into();
            self.refuse_to_start(StorageFault::Io {
                file: "journal-*".into(),
                why,
            });
        }
        is_installed
    }

    /// Answers a read from the machine's current state.
    #[track_caller]
    pub fn read(&mut self, request: &Request) {
        let response = self.machine.read(request);
        self.answer(response);
    }

    /// Replies to a client.
    #[track_caller]
    pub fn answer(&mut self, response: Arc<Response>) {
        self.replies.push(Reply::Answer(response, SourceLine::caller()));
    }

    /// Tells a client to send its request elsewhere. `to` is the server to try, if one is known.
    #[track_caller]
    pub fn redirect(&mut self, id: RequestId, to: Option<NodeId>) {
        self.replies.push(Reply::Redirect {
            id,
            to,
            line: SourceLine::caller(),
        });
    }
}

/// A protocol's answer to a client, sent by the host process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The response to an executed request, and the source line that produced it.
    Answer(Arc<Response>, SourceLine),
    /// This server does not take requests now; another one may.
    Redirect {
        /// The request.
        id: RequestId,
        /// The server to try next, if known.
        to: Option<NodeId>,
        /// The source line that produced the redirect.
        line: SourceLine,
    },
}
