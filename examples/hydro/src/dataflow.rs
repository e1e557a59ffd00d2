//! Runs the code that Hydro generates for one server, one input at a time.
//!
//! The generated code reads from async streams and writes to callbacks, but the simulator works in synchronous steps.
//! [`Dataflow::run`] bridges the two: it puts an [`Input`] into a channel, polls the program once, and returns each
//! [`Output`] that the callbacks have collected.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use futures::channel::mpsc::{UnboundedSender, unbounded};
use futures::future::LocalBoxFuture;
use futures::{FutureExt, stream};
use hydro_lang::location::MembershipEvent;
use hydro_lang::location::member_id::TaglessMemberId as MemberId;
use kvs_zoo::NodeId;
use store::{Entry, Request};

use self::generated::server::{EmbeddedMembershipStreams, EmbeddedNetworkIn, EmbeddedNetworkOut, EmbeddedOutputs};

#[allow(warnings, reason = "Hydro writes this code")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/server.rs"));
}

/// An item for one of the program's input streams.
pub(crate) enum Input {
    Request(Request),
    Gossip(NodeId, Entry),
    Tick,
}

/// An item from one of the program's output streams.
pub(crate) enum Output {
    Reply(Request, Option<String>),
    Gossip(NodeId, Entry),
    Contents(BTreeMap<String, String>),
}

/// The running program of one server.
pub(crate) struct Dataflow {
    /// Each poll runs the program until it is idle. This is a future because the program borrows its ID and callbacks:
    /// an async block can hold both a value and a reference to it, which a struct can't.
    program: LocalBoxFuture<'static, ()>,
    requests: UnboundedSender<Request>,
    gossip: UnboundedSender<(MemberId, Entry)>,
    ticks: UnboundedSender<()>,
    outputs: Rc<RefCell<Vec<Output>>>,
}

impl Dataflow {
    /// Starts the program of the server `me`. Its broadcasts go to the other servers.
    pub(crate) fn new(me: NodeId, servers: &[NodeId]) -> Self {
        let others = servers.iter().filter(|server| **server != me);
        let members: Vec<_> = others
            .map(|server| (member_id(*server), MembershipEvent::Joined))
            .collect();

        let (requests, request_stream) = unbounded();
        let (gossip, gossip_stream) = unbounded();
        let (ticks, tick_stream) = unbounded();
        let outputs = Rc::new(RefCell::new(Vec::new()));

        let emitted = Rc::clone(&outputs);
        let program = async move {
            let me = member_id(me);
            let emit = |output| emitted.borrow_mut().push(output);
            let mut callbacks = EmbeddedOutputs {
                contents: |contents| emit(Output::Contents(contents)),
                replies: |(request, value)| emit(Output::Reply(request, value)),
            };
            let mut network = EmbeddedNetworkOut {
                gossip: |(to, entry)| emit(Output::Gossip(node_id(&to), entry)),
            };
            let mut flow = generated::server(
                &me,
                EmbeddedMembershipStreams {
                    server: stream::iter(members),
                },
                request_stream,
                tick_stream,
                &mut callbacks,
                EmbeddedNetworkIn { gossip: gossip_stream },
                &mut network,
            );
            loop {
                flow.run_available_sync();
                // Yield until `run` polls again with the next input.
                futures::pending!();
            }
        };

        Self {
            program: program.boxed_local(),
            requests,
            gossip,
            ticks,
            outputs,
        }
    }

    /// Runs the program on one input until it is idle. Returns its outputs in order.
    pub(crate) fn run(&mut self, input: Input) -> Vec<Output> {
        // Sending fails only if the program has dropped that stream, and so has no use for the item.
        match input {
            Input::Request(request) => _ = self.requests.unbounded_send(request),
            Input::Gossip(from, entry) => _ = self.gossip.unbounded_send((member_id(from), entry)),
            Input::Tick => _ = self.ticks.unbounded_send(()),
        }
        self.program.as_mut().now_or_never();
        self.outputs.take()
    }
}

fn member_id(node: NodeId) -> MemberId {
    MemberId::from_raw_id(node.0)
}

fn node_id(member: &MemberId) -> NodeId {
    NodeId(member.get_raw_id())
}
