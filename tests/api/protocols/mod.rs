//! A user's own protocols. Most of these tests share [`Central`], which has a choice of bugs.

mod convergence;
mod floods;
mod invariants;
mod mistakes;
mod progress;

use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

const RIGHT: u8 = 0;
/// Replies before its data is on disk.
const NO_SYNC: u8 = 1;
/// Executes a repeated request again.
const NO_DEDUPE: u8 = 2;
/// Never replies.
const SILENT: u8 = 3;
/// Panics if it finds saved data.
const FRAGILE_BOOT: u8 = 4;
/// Sets a timer without a delay, again and again.
const ZERO_DELAY_TIMER: u8 = 5;
/// Broadcasts each request or message that it gets.
const ECHOES: u8 = 6;
/// Stops leading after a restart.
const RETIRES: u8 = 7;
/// Each server leads once it gets a request.
const TWO_LEADERS: u8 = 8;
/// Forgets in a restart which requests it has executed.
const FORGETS_IDS: u8 = 9;
/// Answers a read before earlier writes are on disk.
const READS_EARLY: u8 = 10;

/// The first server executes all commands of any machine. The others forward them.
#[derive(Clone, Debug)]
struct Central<M, const BUG: u8> {
    machine: M,
    /// The last executed request of each client.
    last: BTreeMap<NodeId, RequestId>,
    leads: bool,
}

impl<M: StateMachine, const BUG: u8> Process<M> for Central<M, BUG> {
    type Message = Request<M::Command>;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self, M>) -> Self {
        let saved = cx.load();
        assert!(BUG != FRAGILE_BOOT || saved.is_none(), "can't recover");
        if BUG == ZERO_DELAY_TIMER {
            cx.set_timer((), Duration::ZERO);
        }
        let leads = cx.me() == NodeId(0) && (BUG != RETIRES || saved.is_none());
        let (machine, last) = saved.unwrap_or_default();
        Self {
            machine,
            last: if BUG == FORGETS_IDS { BTreeMap::new() } else { last },
            leads,
        }
    }

    fn on_request(&mut self, request: Request<M::Command>, cx: &mut Context<'_, Self, M>) {
        let id = request.id;
        let command = request.op.clone();
        self.leads |= BUG == TWO_LEADERS;
        if BUG == ECHOES {
            return cx.broadcast(request);
        }
        if !self.leads {
            return if cx.me() == NodeId(0) {
                cx.refuse(id);
            } else {
                cx.send(NodeId(0), request);
            };
        }
        if BUG == SILENT || (BUG != NO_DEDUPE && self.last.get(&id.client.node) >= Some(&id)) {
            return;
        }
        self.last.insert(id.client.node, id);
        let response = self.machine.apply_command(&command);
        cx.save(&(&self.machine, &self.last));
        let is_early = BUG == NO_SYNC || (BUG == READS_EARLY && M::is_read(&command));
        if is_early {
            cx.reply(id, response);
        } else {
            cx.durably().reply(id, response);
        }
    }

    fn on_message(&mut self, _from: NodeId, request: Self::Message, cx: &mut Context<'_, Self, M>) {
        self.on_request(request, cx);
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self, M>) {
        cx.set_timer((), Duration::ZERO);
    }
}

impl<M: StateMachine, const BUG: u8> Central<M, BUG> {
    fn one_leader(servers: &[&Self]) -> Result<(), String> {
        if servers.iter().filter(|server| server.leads).count() > 1 {
            Err("two leaders".into())
        } else {
            Ok(())
        }
    }
}

fn hunt_central<M: StateMachine, const BUG: u8>() -> Hunt {
    hunt(&Servers::<Central<M, BUG>, M>::new(3).invariant("one leader", Central::one_leader))
}

fn hunt_surviving<M: StateMachine, const BUG: u8>(survives: Survives) -> Hunt {
    hunt(&Servers::<Central<M, BUG>, M>::new(3).surviving(survives)).runs(100)
}
