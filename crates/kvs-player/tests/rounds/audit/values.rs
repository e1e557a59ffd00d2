//! The sentences about the values on the replicas, and about writes that are missed or lost.

use std::collections::BTreeSet;

use kvs_process::model::{Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::world::World;
use kvs_sim::{Input, Operation};

use super::{Audit, Listing, Template, items, parts};
use crate::rounds::facts::absence;

pub(super) const TEMPLATES: &[Template] = &[
    ("*: a stale read.", |audit, parts| {
        Some(audit.clause_holds(parts[0]) && audit.has_missed_write()?)
    }),
    ("*: a confirmed write is lost.", |audit, parts| {
        Some(audit.clause_holds(parts[0]))
    }),
    ("*: confirmed writes are lost.", |audit, parts| {
        Some(audit.clause_holds(parts[0]))
    }),
    ("*: reads have gone back in time.", |audit, parts| {
        Some(audit.clause_holds(parts[0]))
    }),
    ("*, but no replica keeps it.", |audit, parts| {
        let write = audit.operations().rfind(|write| write.op().is_write())?;
        Some(audit.holders(write).is_empty() && audit.clause_holds(parts[0]))
    }),
    ("*, but the replicas disagree.", |audit, parts| {
        Some(audit.clause_holds(parts[0]) && audit.holds("The replicas disagree."))
    }),
    ("*, and the replicas agree that *.", |audit, parts| {
        Some(audit.clause_holds(parts[0]) && audit.holds(&format!("The replicas agree that {}.", parts[1])))
    }),
    ("*, and it resolves the conflict.", |audit, parts| {
        let key = audit.request()?.op.key()?.to_string();
        Some(matches!(&audit.distinct_values(&key)[..], [only] if only.len() == 1) && audit.clause_holds(parts[0]))
    }),
    // The next sentence names the writes.
    ("A confirmed write is lost.", |_, _| Some(true)),
    ("Confirmed writes are lost.", |_, _| Some(true)),
    ("A write without a reply has taken effect.", |_, _| Some(true)),
    ("The replicas disagree.", |audit, _| {
        let key = audit.key()?.to_string();
        Some(audit.distinct_values(&key).len() > 1)
    }),
    ("The replicas agree that `*` is deleted.", |audit, parts| {
        Some(audit.distinct_values(parts[0]) == [[""; 0]])
    }),
    ("The replicas agree that `*` is *.", |audit, parts| {
        Some(audit.distinct_values(parts[0]) == [unquote(parts[1])])
    }),
    ("For `*`, *.", |audit, parts| audit.has_holdings(parts[0], parts[1])),
    (
        "* crashed, and no server has * in memory or on disk.",
        |audit, parts| {
            let lost = audit.are_gone(parts[1])?;
            audit.have_crashed(parts[0], lost.iter().map(|write| write.called).min()?)
        },
    ),
    ("Nor does any have *.", |audit, parts| {
        Some(!audit.are_gone(parts[0])?.is_empty())
    }),
    (
        "* were confirmed, but each has lost against a concurrent write.",
        |audit, parts| Some(audit.are_gone(parts[0])?.len() > 1),
    ),
    ("Replicas also disagree on *.", |audit, parts| {
        let keys = audit.operations().filter_map(|operation| operation.op().key());
        let keys: BTreeSet<&Key> = keys.filter(|key| Some(*key) != audit.key()).collect();
        let disputed = keys.iter().filter(|key| audit.distinct_values(key.as_str()).len() > 1);
        Some(Listing::parse(parts[0]).is_exactly(&disputed.map(|key| format!("`{key}`")).collect::<Vec<_>>()))
    }),
    ("* crashed after the last write.", |audit, parts| {
        let key = audit.key()?;
        audit.have_crashed(
            parts[0],
            audit.operations().rfind(|write| write.op().writes(key))?.called,
        )
    }),
    ("*, but * can't get it, because *.", |audit, parts| {
        let server = audit.ask_as(parts[1])?;
        let holders = audit.holders(audit.missed(parts[0])?);
        let is_cut_off = holders
            .iter()
            .all(|holder| absence(audit.player.world(), server, *holder).is_some());
        Some(is_cut_off && audit.has_answered_without(parts)? && audit.clause_holds(parts[2]))
    }),
    (
        "*, but * has crashed since, and answered without it.",
        |audit, parts| {
            Some(audit.has_answered_without(parts)? && audit.have_crashed(parts[1], audit.missed(parts[0])?.called)?)
        },
    ),
    ("*, but * holds its newest value back.", |audit, parts| {
        let server = audit.player.world().node(audit.node(parts[1])?).as_server()?;
        let mut keys = audit.operations().filter_map(|operation| operation.op().key());
        Some(keys.any(|key| parts[0].contains(key.as_str()) && server.held_back(key).is_some()))
    }),
    ("*, but * answered without waiting for it.", |audit, parts| {
        audit.has_answered_without(parts)
    }),
    (
        "* was confirmed, but no running replica returns it after the crash of *.",
        |audit, parts| {
            let write = audit.confirmed(parts[0])?;
            Some(audit.holders(write).is_empty() && audit.have_crashed(parts[1], write.called)?)
        },
    ),
    // The rest is about the merge, which `kvs-web/tests/zoo/conflicts.rs` checks.
    ("* was confirmed, but *.", |audit, parts| {
        Some(audit.holders(audit.confirmed(parts[0])?).is_empty())
    }),
    (
        "No writer had seen the other values, so the store keeps them all as siblings.",
        |audit, _| {
            let key = audit.key()?.to_string();
            Some(audit.distinct_values(&key).iter().all(|values| values.len() > 1))
        },
    ),
    (
        "The writer had read *, so the new value replaces them*.",
        |audit, parts| {
            let client = audit.request()?.client;
            let mut own = audit.operations().filter(|operation| operation.client() == client);
            let Outcome::Ok(response) = &own.nth_back(1)?.ended.as_ref()?.outcome else {
                return None;
            };
            Some(response.values()?.iter().map(ToString::to_string).eq(unquote(parts[0])))
        },
    ),
    (
        "* has given up, but all running replicas have *'s `*` for `*`.",
        |audit, parts| {
            let put = audit
                .operations()
                .find(|put| is_write_of(put, parts[3], Some(parts[2])))?;
            let has_given_up =
                Some(put.client()) == audit.node(parts[0]) && put.ended.as_ref()?.outcome == Outcome::Maybe;
            Some(has_given_up && parts[0] == parts[1] && audit.distinct_values(parts[3]) == [[parts[2]]])
        },
    ),
    ("* is overwritten.", |audit, parts| {
        Some(audit.holders(audit.confirmed(parts[0])?).is_empty())
    }),
    (
        "A newer write is stored on *, but hidden from other clients until its causes arrive.",
        |audit, parts| {
            let key = audit.key()?;
            let servers = audit.nodes(parts[0])?;
            let mut servers = servers
                .iter()
                .filter_map(|server| audit.player.world().node(*server).as_server());
            Some(servers.all(|server| server.held_back(key).is_some()))
        },
    ),
    ("Not every write has reached every replica.", |audit, _| {
        Some(audit.holds("The replicas disagree."))
    }),
    ("The rumor has died: no replica spreads it anymore.", |audit, _| {
        let mut servers = audit.player.config().server_ids();
        Some(servers.all(|server| audit.player.world().node(server).status().spreading == 0))
    }),
];

/// Returns what a read of a key would find at a server, in alphabetical order. `None` if it keeps no values.
pub(super) fn values_on(server: NodeId, key: &Key, world: &World) -> Option<Vec<String>> {
    let server = world.node(server).as_server().filter(|server| !server.hides_values())?;
    let mut values: Vec<String> = server
        .read(key)
        .values()
        .unwrap_or_default()
        .iter()
        .map(ToString::to_string)
        .collect();
    values.sort();
    Some(values)
}

/// Returns the value of a put, or `None` for a delete.
fn value_of(write: &Operation) -> Option<String> {
    write.op().puts().first().map(|(_, value)| value.to_string())
}

fn is_write_of(write: &Operation, key: &str, value: Option<&str>) -> bool {
    write.op().writes(&Key::abridged(key)) && value_of(write).as_deref() == value
}

/// Parses "`eggs` and `milk`", or "no value".
fn unquote(list: &str) -> Vec<String> {
    let quoted = items(list).filter(|item| *item != "no value");
    quoted.map(|item| item.trim_matches('`').into()).collect()
}

impl<'a> Audit<'a> {
    /// Iterates over the operations that have been called by now.
    pub(super) fn operations(&self) -> impl DoubleEndedIterator<Item = &'a Operation> + use<'a> {
        let now = self.player.now();
        let all = self.player.history().numbered().map(|(_, operation)| operation);
        all.filter(move |operation| operation.called <= now)
    }

    /// Returns the key that the text lists values for, or that of the request, or else that of the latest operation.
    fn key(&self) -> Option<&Key> {
        if let Some(listed) = parts("*For `*`, *", self.text).or(parts("*agree that `*`*", self.text)) {
            let mut keys = self.operations().filter_map(|operation| operation.op().key());
            return keys.find(|key| key.as_str() == listed[1]);
        }
        let latest = self.operations().next_back().map(Operation::op);
        self.request().map(|request| &request.op).or(latest)?.key()
    }

    /// Finds the confirmed write with a name such as "Bob's `cart = eggs`".
    fn confirmed(&self, name: &str) -> Option<&'a Operation> {
        let (client, key, value) = match (parts("*'s `* = *`", name), parts("*'s delete of `*`", name)) {
            (Some(put), _) => (put[0], put[1], Some(put[2])),
            (None, delete) => delete.map(|delete| (delete[0], delete[1], None))?,
        };
        let is_it = |write: &&Operation| Some(write.client()) == self.node(client) && is_write_of(write, key, value);
        self.operations().filter(is_it).rfind(|write| write.is_answered())
    }

    /// Checks that no running replica has the confirmed writes in a list. Returns those that the list may stand for.
    fn are_gone(&self, list: &str) -> Option<Vec<&'a Operation>> {
        // A replica that has restarted without any data doesn't have a delete.
        let is_gone = |write: &&Operation| match value_of(write) {
            Some(_) => self.holders(write).is_empty(),
            None => self
                .replicas(write.op().key().unwrap())
                .iter()
                .any(|(_, values)| !values.is_empty()),
        };
        let Listing { named, counted } = Listing::parse(list);
        let lost = named
            .iter()
            .map(|name| self.confirmed(name).filter(is_gone))
            .collect::<Option<Vec<_>>>()?;
        if counted == 0 {
            return Some(lost);
        }
        let confirmed = self
            .operations()
            .filter(|write| write.op().is_write() && write.is_answered());
        let all: Vec<&Operation> = confirmed.filter(is_gone).collect();
        (lost.len() + counted <= all.len()).then_some(all)
    }

    /// Returns the running replicas of a key with their values.
    fn replicas(&self, key: &Key) -> Vec<(NodeId, Vec<String>)> {
        let world = self.player.world();
        let servers = self.player.sim().servers_of_key(key, self.player.config()).into_iter();
        let running = servers.filter(|server| world.is_up(*server));
        running
            .filter_map(|server| Some((server, values_on(server, key, world)?)))
            .collect()
    }

    fn distinct_values(&self, key: &str) -> Vec<Vec<String>> {
        let mut all: Vec<_> = self
            .replicas(&Key::abridged(key))
            .into_iter()
            .map(|(_, values)| values)
            .collect();
        all.sort();
        all.dedup();
        all
    }

    /// Returns the running replicas that show the result of a put or a delete.
    fn holders(&self, write: &Operation) -> Vec<NodeId> {
        let mut replicas = self.replicas(write.op().key().unwrap());
        replicas.retain(|(_, values)| value_of(write).map_or(values.is_empty(), |value| values.contains(&value)));
        replicas.into_iter().map(|(server, _)| server).collect()
    }

    /// Whether the read lacks the result of a write.
    fn read_lacks(&self, write: &Operation) -> Option<bool> {
        let found: Vec<String> = self.request()?.found()?.iter().map(ToString::to_string).collect();
        Some(value_of(write).map_or(!found.is_empty(), |value| !found.contains(&value)))
    }

    /// Whether the read lacks the result of the last write that was confirmed before it began.
    fn has_missed_write(&self) -> Option<bool> {
        let read = self.request()?;
        let mut writes = self
            .operations()
            .filter(|write| write.op().writes(read.op.key().unwrap()));
        self.read_lacks(writes.rfind(|write| write.is_answered_by(read.began))?)
    }

    /// Finds the write in "Bob's `cart = eggs` was confirmed" or in "Bob had already read `eggs`", if that was before
    /// the read, and if the read has found nothing newer.
    fn missed(&self, clause: &str) -> Option<&'a Operation> {
        let (read, key) = (self.request()?, self.key()?);
        let write = if let Some(name) = clause.strip_suffix(" was confirmed") {
            self.confirmed(name).filter(|write| write.is_answered_by(read.began))?
        } else {
            let (reader, value) = clause.trim_end_matches('`').split_once(" had already read `")?;
            let has_found_it = |get: &Operation| {
                let outcome = get.ended.as_ref().map(|ended| &ended.outcome);
                matches!(outcome, Some(Outcome::Ok(response)) if response.values() == Some(&[Value::abridged(value)]))
            };
            let mut earlier = self.operations().filter(|get| get.is_answered_by(read.began));
            earlier.find(|get| Some(get.client()) == self.node(reader) && has_found_it(get))?;
            self.operations()
                .find(|put| is_write_of(put, key.as_str(), Some(value)))?
        };

        let mut newer = self
            .operations()
            .filter(|other| other.op().writes(key) && other.called >= write.called);
        newer.all(|other| self.read_lacks(other) == Some(true)).then_some(write)
    }

    /// Checks that the read has missed the write in the first part, and that the second part has answered it.
    fn has_answered_without(&self, parts: &[&str]) -> Option<bool> {
        self.missed(parts[0])?;
        Some(self.request()?.replier() == self.node(parts[1]))
    }

    fn have_crashed(&self, servers: &str, since: Time) -> Option<bool> {
        let crashes = self.player.past_inputs().iter().filter(|(at, _)| at.time >= since);
        let has_crashed = |server| crashes.clone().any(|(_, input)| *input == Input::Crash(server));
        Some(self.nodes(servers)?.into_iter().all(has_crashed))
    }

    /// Checks "Berlin and Lima have `milk`, and Tokyo has no value".
    fn has_holdings(&mut self, key: &str, text: &str) -> Option<bool> {
        let replicas = self.replicas(&Key::abridged(key));
        let text = text.replace(", and ", "; ").replace("value, ", "value; ");
        let text = text.replace("`, ", "`; ").replace("`; `", "`, `");
        self.asker = None;
        let mut listed = 0;
        for holding in text.split("; ") {
            if let Some(count) = holding.strip_suffix(" more replicas differ from these") {
                return Some(listed + count.parse::<usize>().ok()? == replicas.len());
            }
            let (names, values) = holding.split_once(" has ").or(holding.split_once(" have "))?;
            let named = self.nodes(names)?;
            self.asker.get_or_insert(named[0]);
            listed += named.len();
            let have_them = replicas.iter().filter(|(_, own)| *own == unquote(values));
            if !have_them.map(|(server, _)| *server).eq(named) {
                return Some(false);
            }
        }
        Some(listed == replicas.len())
    }
}
