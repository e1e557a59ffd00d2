//! A user's own protocols. Most of these tests share [`Central`], which has a choice of bugs.

mod convergence;
mod floods;
mod invariants;
mod mistakes;
mod progress;

use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

const RIGHT: u8 = 0;
const NO_SYNC: u8 = 1;
const NO_DEDUPE: u8 = 2;
const SILENT: u8 = 3;
const FRAGILE_BOOT: u8 = 4;
const BUSY: u8 = 5;
const ECHOES: u8 = 6;
const RETIRES: u8 = 7;
const TWO_LEADERS: u8 = 8;
const FORGETS_IDS: u8 = 9;
const READS_EARLY: u8 = 10;

/// The first server executes all commands of any machine. The others forward them.
#[derive(Clone, Debug)]
struct Central<M, const BUG: u8> {
    machine: M,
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
        if BUG == BUSY {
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
    fn invariant(servers: &[&Self]) -> Result<(), String> {
        if servers.iter().filter(|server| server.leads).count() > 1 {
            Err("two leaders".into())
        } else {
            Ok(())
        }
    }
}

fn central<M: StateMachine, const BUG: u8>() -> Hunt {
    hunt(&Servers::<Central<M, BUG>, M>::new(3).invariant("one leader", Central::invariant))
}

fn surviving<M: StateMachine, const BUG: u8>(survives: Survives) -> Hunt {
    hunt(&Servers::<Central<M, BUG>, M>::new(3).surviving(survives)).runs(100)
}
