//! Carries openraft's three RPCs (vote, append and snapshot) over the simulated network.
//!
//! On the sending side, a [`Connection`] wraps each request in a [`Call`] and unwraps the [`Reply`]. On the receiving
//! side, [`serve`] passes the call to the local Raft node.

use kvs_zoo::prelude::*;
use kvs_zoo::status::Label;
use openraft::error::{Fatal, NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError};
use openraft::network::RPCOption;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse};
use openraft::{EmptyNode, RaftNetwork, RaftNetworkFactory, Snapshot};

use super::storage::Machine;
use super::{Cx, Types, Vote};

type RpcResult<T> = Result<T, RPCError<u32, EmptyNode, RaftError<u32>>>;

/// A request from one server to another.
#[derive(Clone, Debug)]
pub enum Call {
    AskVote(VoteRequest<u32>),
    Append(AppendEntriesRequest<Types>),
    Snapshot(Vote, Machine),
}

/// The response to a [`Call`]. Messages must be `Clone`, and the library's responses to `Append` and `Snapshot` aren't,
/// so this enum repeats their cases.
#[derive(Clone, Debug)]
pub enum Reply {
    Vote(VoteResponse<u32>),
    Stored,
    Conflict,
    HigherVote(Vote),
    Installed(Vote),
}

impl Call {
    pub(super) fn label(&self) -> Label<'_> {
        match self {
            Self::AskVote(call) => Label::new("AskVote", format!("term {}", call.vote.leader_id.term)),
            Self::Append(call) => match &call.entries[..] {
                [] => Label::named("Heartbeat").idle(),
                [only] => Label::new("Append", format!("entry {}", only.log_id.index)),
                [first, .., last] => Label::new(
                    "Append",
                    format!("entries {} to {}", first.log_id.index, last.log_id.index),
                ),
            },
            Self::Snapshot(_, machine) => Label::new("Snapshot", format!("up to {}", machine.last_index())),
        }
    }
}

impl Reply {
    pub(super) fn label(&self) -> Label<'_> {
        match self {
            Self::Vote(reply) => Label::new("Vote", if reply.vote_granted { "yes" } else { "no" }),
            Self::Stored => Label::named("Stored"),
            Self::Conflict => Label::named("Conflict"),
            Self::HigherVote(_) => Label::named("HigherVote"),
            Self::Installed(_) => Label::named("Installed"),
        }
    }
}

/// Passes an incoming call to the library. Any error from the library is fatal, so this panics to fail the run.
pub(super) async fn serve(raft: &openraft::Raft<Types>, call: Call) -> Reply {
    match call {
        Call::AskVote(call) => Reply::Vote(raft.vote(call).await.unwrap()),
        Call::Append(call) => match raft.append_entries(call).await.unwrap() {
            AppendEntriesResponse::Success => Reply::Stored,
            AppendEntriesResponse::Conflict => Reply::Conflict,
            AppendEntriesResponse::HigherVote(vote) => Reply::HigherVote(vote),
            AppendEntriesResponse::PartialSuccess(_) => unreachable!("only a transport splits a call"),
        },
        Call::Snapshot(vote, machine) => Reply::Installed(
            raft.install_full_snapshot(vote, machine.into_snapshot())
                .await
                .unwrap()
                .vote,
        ),
    }
}

/// Creates a [`Connection`] for each peer that the library wants to reach.
pub(super) struct Network(pub(super) Cx);

pub(super) struct Connection {
    cx: Cx,
    to: NodeId,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, to: u32, _: &EmptyNode) -> Connection {
        Connection {
            cx: self.0.clone(),
            to: NodeId(to),
        }
    }
}

impl RaftNetwork<Types> for Connection {
    async fn vote(&mut self, call: VoteRequest<u32>, _: RPCOption) -> RpcResult<VoteResponse<u32>> {
        match self.cx.call(self.to, Call::AskVote(call)).await {
            Reply::Vote(reply) => Ok(reply),
            other => unreachable!("{other:?} answers another call"),
        }
    }

    async fn append_entries(
        &mut self,
        call: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> RpcResult<AppendEntriesResponse<u32>> {
        match self.cx.call(self.to, Call::Append(call)).await {
            Reply::Stored => Ok(AppendEntriesResponse::Success),
            Reply::Conflict => Ok(AppendEntriesResponse::Conflict),
            Reply::HigherVote(vote) => Ok(AppendEntriesResponse::HigherVote(vote)),
            other => unreachable!("{other:?} answers another call"),
        }
    }

    /// Sends a snapshot in one message. Unlike for the other two calls, the library leaves the timeout to the
    /// transport.
    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot<Types>,
        _cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<u32>, StreamingError<Types, Fatal<u32>>> {
        let call = Call::Snapshot(
            vote,
            Machine {
                meta: snapshot.meta,
                data: *snapshot.snapshot,
            },
        );
        match tokio::time::timeout(option.hard_ttl(), self.cx.call(self.to, call)).await {
            Ok(Reply::Installed(vote)) => Ok(SnapshotResponse::new(vote)),
            Ok(other) => unreachable!("{other:?} answers another call"),
            Err(elapsed) => Err(NetworkError::new(&elapsed).into()),
        }
    }
}
