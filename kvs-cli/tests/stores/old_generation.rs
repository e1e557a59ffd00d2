//! Servers that gossip their own writes. A restart erases these, but the other servers keep their copies.

use kvs_zoo::prelude::*;

/// The writes that each server has taken.
type Writes = BTreeMap<NodeId, BTreeMap<Key, (u32, Value)>>;

const ROUND: Span = Span::from_ms(500);

#[derive(Clone, Debug)]
pub struct Server {
    writes: Writes,
    version: u32,
}

impl Process for Server {
    type Message = Writes;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.set_timer((), ROUND);
        Self {
            writes: BTreeMap::new(),
            version: 0,
        }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        match op {
            KVSOperation::Put(key, value) => {
                self.version += 1;
                let own = self.writes.entry(cx.me()).or_default();
                own.insert(key, (self.version, value));
                cx.reply(id, KVSResponse::PutOk);
            }
            KVSOperation::Get(key) => {
                let winner = self.writes.values().filter_map(|writes| writes.get(&key)).last();
                cx.reply(id, KVSResponse::found(winner.map(|(_, value)| value.clone())));
            }
            _ => cx.refuse(id),
        }
    }

    fn on_timer(&mut self, _: (), cx: &mut Context<'_, Self>) {
        cx.broadcast(self.writes.clone());
        cx.set_timer((), ROUND);
    }

    fn on_message(&mut self, _: NodeId, mut writes: Writes, cx: &mut Context<'_, Self>) {
        writes.remove(&cx.me());
        for (server, theirs) in writes {
            let known = self.writes.entry(server).or_default();
            for (key, (version, value)) in theirs {
                if known.get(&key).is_none_or(|(old, _)| *old < version) {
                    known.insert(key, (version, value));
                }
            }
        }
    }
}

pub fn server() -> Servers<Server> {
    Servers::new(3).claiming(Claim::new(Guarantee::Convergence, &[Fault::Wipe]))
}
