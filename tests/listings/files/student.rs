//! A store as a student would write it in an editor, with traits, generic types, hash maps, modules and tests.
//! This is input for the other tests, which interpret it and plant mistakes in its text.

#![allow(clippy::iter_over_hash_type, reason = "the order of a hash map is what this store is there to try")]

use std::collections::HashMap as Map;
use std::fmt;

use kvs_zoo::prelude::*;
use kvs_zoo::status::ServerValues;

use self::crdt::{Merge, Register};

mod crdt {
    use std::cmp::Ordering;
    use std::collections::HashMap;
    use std::collections::hash_map::Entry;
    use std::hash::Hash;

    use serde::{Deserialize, Serialize};

    pub(crate) trait Merge {
        fn merge(&mut self, other: Self);
    }

    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
    pub(crate) struct Register<T> {
        pub(crate) value: T,
        pub(crate) stamp: (u64, u32),
    }

    impl<T: Ord> Ord for Register<T> {
        fn cmp(&self, other: &Self) -> Ordering {
            self.stamp.cmp(&other.stamp).then_with(|| self.value.cmp(&other.value))
        }
    }

    impl<T: Ord> PartialOrd for Register<T> {
        fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
            Some(self.cmp(other))
        }
    }

    impl<K: Eq + Hash, V: Ord> Merge for HashMap<K, V> {
        fn merge(&mut self, other: Self) {
            for (key, theirs) in other {
                match self.entry(key) {
                    Entry::Occupied(own) if *own.get() >= theirs => {}
                    Entry::Occupied(mut own) => drop(own.insert(theirs)),
                    Entry::Vacant(own) => drop(own.insert(theirs)),
                }
            }
        }
    }
}

type Table = Map<Key, Register<Value>>;

const PERIOD: Span = Span::from_ms(400);

#[derive(Clone, Debug, Default)]
pub(crate) struct Node {
    table: Table,
}

impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:>2} keys", self.table.len())
    }
}

impl Process for Node {
    type Message = Table;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        cx.set_timer((), PERIOD / 2);
        Self::default()
    }

    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        match request.op {
            KVSOperation::Put(key, value) => {
                let count = self.table.get(&key).map_or(0, |old| old.stamp.0) + 1;
                self.table.insert(key, Register { value, stamp: (count, cx.me().0) });
                cx.reply(request.id, KVSResponse::PutOk);
            }
            KVSOperation::Get(key) => {
                let value = self.table.get(&key).map(|register| register.value.clone());
                cx.reply(request.id, KVSResponse::found(value));
            }
            _ => cx.refuse(request.id),
        }
    }

    fn on_message(&mut self, _: NodeId, table: Table, _: &mut Context<'_, Self>) {
        self.table.merge(table);
    }

    fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        cx.broadcast(self.table.clone());
        cx.set_timer((), PERIOD);
    }

    fn values(&self) -> ServerValues<'_> {
        self.table.iter().map(|(key, register)| (key, &register.value)).collect()
    }
}

pub(crate) fn server() -> Servers<Node> {
    Servers::new(3).claiming(Claim::new(Guarantee::Convergence, &[]))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(value: &str, count: u64) -> Table {
        Map::from([(Key::abridged("x"), Register { value: Value::abridged(value), stamp: (count, 0) })])
    }

    #[test]
    fn the_later_write_wins() {
        let mut node = Node { table: table("b", 1) };
        node.table.merge(table("a", 2));
        assert_eq!(node.table, table("a", 2));
        assert_eq!(node.to_string(), " 1 keys");
    }

    #[test]
    #[should_panic(expected = "no such value")]
    fn a_new_node_is_empty() {
        Node::default().table.into_values().next().expect("no such value");
    }

    #[test]
    fn the_compiled_store_converges() {
        hunt(&server()).runs(5).check_all().unwrap();
    }
}
