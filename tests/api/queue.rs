//! A state machine for other tests, with a choice of bugs.

use std::sync::atomic::{AtomicU32, Ordering};

use kvs_zoo::prelude::*;

pub(crate) const RIGHT: u8 = 0;
pub(crate) const PANICS: u8 = 1;
pub(crate) const FORGETS: u8 = 2;
pub(crate) const USES_A_GLOBAL: u8 = 3;
pub(crate) const READ_WRITES: u8 = 4;
/// No bug: a single queue.
pub(crate) const ONE: u8 = 5;

/// A queue for each key.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Queue<const BUG: u8> {
    items: Vec<u32>,
    #[serde(skip)]
    cache: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Command {
    Push(u32),
    Pop,
    Peek,
}

impl<const BUG: u8> StateMachine for Queue<BUG> {
    type Command = (char, Command);
    type Response = Option<u32>;

    fn apply_command(&mut self, (_, command): &(char, Command)) -> Option<u32> {
        static GLOBAL: AtomicU32 = AtomicU32::new(0);
        self.cache = u32::from(BUG == FORGETS && self.items.len() > 1);
        match command {
            Command::Push(_) if BUG == USES_A_GLOBAL => return Some(GLOBAL.fetch_add(1, Ordering::Relaxed)),
            Command::Push(item) => self.items.push(*item),
            Command::Pop if BUG == PANICS || !self.items.is_empty() => return Some(self.items.remove(0)),
            Command::Peek if BUG == READ_WRITES => return self.items.pop(),
            Command::Pop | Command::Peek => {}
        }
        self.items.first().copied()
    }

    fn random_command(random: &mut Random<'_>) -> (char, Command) {
        let push = Command::Push(random.unique());
        (
            random.pick(&['a', 'b']),
            random.pick(&[push.clone(), push, Command::Pop, Command::Peek]),
        )
    }

    fn is_read((_, command): &(char, Command)) -> bool {
        *command == Command::Peek
    }

    fn key((key, _): &(char, Command)) -> String {
        if BUG == ONE { String::new() } else { key.to_string() }
    }
}
