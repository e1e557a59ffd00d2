//! A leader numbers its writes, and sends each one until both followers have confirmed it.

use kvs_zoo::prelude::*;

use crate::support::{Verdict, code, hunt_in_code, submit};

/// Handles the leader's write with this number. Returns up to which number the follower has all writes.
pub type OnWrite = fn(&mut Follower, usize, KVSOperation) -> usize;

const LEADER: NodeId = NodeId(0);
const RESEND: Span = Span::from_ms(500);

/// A follower.
#[derive(Clone, Debug, Default)]
pub struct Follower {
    /// Its copy of the keys and values, from which it answers reads.
    pub data: KeyValue,
    /// The number of the last write that it has executed.
    pub executed: usize,
    /// Writes that it has put aside, by their numbers.
    pub early: BTreeMap<usize, KVSOperation>,
}

#[derive(Clone, Debug, Default)]
struct Server {
    copy: Follower,
    /// All writes that this server has made or received, by their numbers.
    writes: BTreeMap<usize, KVSOperation>,
    confirmed: BTreeMap<NodeId, usize>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Message {
    Write(usize, KVSOperation),
    Confirm(usize),
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(_cx: &mut Context<'_, Self>) -> Self {
        Self::default()
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        if op.is_write() {
            if cx.me() != LEADER {
                return cx.redirect(id, Some(LEADER));
            }
            let number = self.writes.len() + 1;
            self.writes.insert(number, op.clone());
            cx.broadcast(Message::Write(number, op.clone()));
            cx.set_timer((), RESEND);
        }
        cx.reply(id, self.copy.data.apply_command(&op));
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Write(number, write) => {
                self.writes.insert(number, write.clone());
                let confirmed = code::<OnWrite>()(&mut self.copy, number, write);
                self.check(number, confirmed);
                cx.send(from, Message::Confirm(confirmed));
            }
            Message::Confirm(number) => {
                let confirmed = self.confirmed.entry(from).or_default();
                *confirmed = number.max(*confirmed);
            }
        }
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        for &follower in &cx.servers()[1..] {
            let confirmed = self.confirmed.get(&follower).copied().unwrap_or(0);
            for (&number, write) in self.writes.range(confirmed + 1..) {
                cx.send(follower, Message::Write(number, write.clone()));
                cx.set_timer((), RESEND);
            }
        }
    }

    fn values(&self) -> ServerValues<'_> {
        self.copy.data.iter().collect()
    }
}

impl Server {
    /// Checks a follower that has just handled the write `number`.
    fn check(&self, number: usize, confirmed: usize) {
        let (mut expected, mut complete) = (KeyValue::default(), 0);
        while let Some(write) = self.writes.get(&(complete + 1)) {
            expected.apply_command(write);
            complete += 1;
        }
        let situation = || format!("write {number} arrives, so the follower has received {:?}", self.writes.keys());
        let data = &self.copy.data;
        assert!(*data == expected, "{}. Its copy should be {expected:?}, but is {data:?}", situation());
        assert!(confirmed == complete, "{}. It confirms all writes up to {confirmed}", situation());
        let is_executed = |number: &usize| *number <= complete;
        assert!(!self.copy.early.keys().any(is_executed), "{}. It keeps a write that it has executed", situation());
    }
}

/// Judges the exercise `follower`.
pub fn judge(on_write: OnWrite) -> Verdict {
    submit(on_write);
    let store = KVSServer::<KeyValue, _, _>::new(Servers::<Server>::new(), Sticky);
    hunt_in_code(&store).runs(100).without(Fault::Crash).check(Guarantee::Convergence)?;
    Ok(())
}
