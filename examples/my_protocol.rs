//! A protocol of your own: a primary numbers the writes, and a backup confirms them and answers reads. The search finds
//! its bug and shrinks the run. One line fixes it.

use std::collections::BTreeMap;

use kvs_zoo::prelude::*;

// ANCHOR: process
const PRIMARY: NodeId = NodeId(0);
const BACKUP: NodeId = NodeId(1);

#[derive(Clone, Debug)]
struct Server<const IS_FIXED: bool> {
    /// The version and the value of each key.
    data: BTreeMap<Key, (u64, Value)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Message {
    Forward(Request),
    Replicate {
        id: RequestId,
        key: Key,
        version: u64,
        value: Value,
    },
}

impl<const IS_FIXED: bool> Server<IS_FIXED> {
    fn version(&self, key: &Key) -> u64 {
        self.data.get(key).map_or(0, |(version, _)| *version)
    }
}

impl<const IS_FIXED: bool> Process for Server<IS_FIXED> {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        Self {
            data: cx.load().unwrap_or_default(),
        }
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        let id = request.id;
        match (cx.me(), request.op.clone()) {
            (PRIMARY, KVSOperation::Put(key, value)) => {
                let version = self.version(&key) + 1;
                self.data.insert(key.clone(), (version, value.clone()));
                cx.save(&self.data);
                cx.durably().send(
                    BACKUP,
                    Message::Replicate {
                        id,
                        key,
                        version,
                        value,
                    },
                );
            }
            (BACKUP, KVSOperation::Get(key)) => {
                let value = self.data.get(&key).map(|(_, value)| value.clone());
                cx.durably().reply(id, KVSResponse::found(value));
            }
            (_, KVSOperation::Get(_)) => cx.send(BACKUP, Message::Forward(request)),
            // A forwarded write could arrive twice, and would then get two versions.
            _ => cx.refuse(id),
        }
    }

    fn on_message(&mut self, _from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Forward(request) => self.on_request(request, cx),
            Message::Replicate {
                id,
                key,
                version,
                value,
            } => {
                // The bug: without this comparison, a late message replaces a newer value.
                if !IS_FIXED || version > self.version(&key) {
                    self.data.insert(key, (version, value));
                    cx.save(&self.data);
                }
                cx.durably().reply(id, KVSResponse::PutOk);
            }
        }
    }
}
// ANCHOR_END: process

// ANCHOR: hunt
fn main() -> Result<(), Error> {
    let store = Servers::<Server<false>>::new(2).routing(RoundRobin);
    if let Err(error) = hunt(&store).check(Guarantee::Linearizability) {
        println!("With the bug: {error}\n");
    }

    let fixed = Servers::<Server<true>>::new(2).routing(RoundRobin);
    println!("Fixed: {}", hunt(&fixed).check(Guarantee::Linearizability)?);
    Ok(())
}
// ANCHOR_END: hunt
