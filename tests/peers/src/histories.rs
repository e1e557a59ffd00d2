//! Generates histories of a simulated register that are linearizable, or almost.

use kvs_process::random::{Choose, Stream, StreamPurpose};

/// An operation of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Op {
    Write(u32),
    /// A read with its returned value.
    Read(u32),
}

/// A call or a return. A history lists them in the order in which they happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Event {
    pub client: u32,
    pub op: Op,
    pub is_call: bool,
}

/// The parameters of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Recipe {
    pub clients: u32,
    pub operations: u32,
    /// Whether all reads return a correct value. If not, one read in the last quarter returns a value that was
    /// overwritten several writes ago.
    pub is_legal: bool,
    pub seed: u64,
}

/// The state of a client.
#[derive(Clone, Copy)]
enum Doing {
    Nothing,
    /// The client has called an operation, at this index of the history.
    Called(usize),
    /// The operation has taken effect but has not returned. The index is that of its call.
    Served(usize),
}

impl Recipe {
    /// Generates the history. At random times, each client calls an operation, which takes effect and then returns.
    /// With `is_legal` off, concurrent operations may still make the history linearizable, so checkers must find out.
    pub fn history(&self) -> Vec<Event> {
        let mut choices = Stream::new(self.seed, StreamPurpose::Workload);
        let mut clients = vec![Doing::Nothing; self.clients as usize];
        // All values that the register has had. The first is the initial value 0.
        let mut kept = vec![0_u32];
        let mut events: Vec<Event> = Vec::new();
        let (mut calls, mut returns) = (0, 0);
        let mut stale_from = if self.is_legal {
            u32::MAX
        } else {
            self.operations - self.operations / 4
        };
        while returns < self.operations {
            let client = choices.choose(self.clients);
            let doing = &mut clients[client as usize];
            match *doing {
                Doing::Nothing if calls < self.operations => {
                    calls += 1;
                    let op = if choices.choose(2) == 0 {
                        Op::Write(calls)
                    } else {
                        Op::Read(0)
                    };
                    *doing = Doing::Called(events.len());
                    events.push(Event {
                        client,
                        op,
                        is_call: true,
                    });
                }
                Doing::Nothing => {}
                Doing::Called(at) => {
                    match &mut events[at].op {
                        Op::Write(value) => kept.push(*value),
                        // Far enough back that even the writes of slow clients had ended long before.
                        Op::Read(seen) => {
                            let back = if calls >= stale_from {
                                4 * self.clients as usize + 4
                            } else {
                                0
                            };
                            if back > 0 && kept.len() > back {
                                stale_from = u32::MAX;
                                *seen = kept[kept.len() - 1 - back];
                            } else {
                                *seen = kept[kept.len() - 1];
                            }
                        }
                    }
                    *doing = Doing::Served(at);
                }
                Doing::Served(at) => {
                    returns += 1;
                    events.push(Event {
                        is_call: false,
                        ..events[at]
                    });
                    *doing = Doing::Nothing;
                }
            }
        }
        events
    }
}
