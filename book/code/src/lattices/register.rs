//! A register whose merge comes from its type, as in Wu et al., *Anna: A KVS For Any Scale*, ICDE 2018, §VI.

use kvs_zoo::lattice::{MapUnion, Max, Pair, ReplicaId};
use kvs_zoo::prelude::*;

// ANCHOR: register
/// Each replica's last write, and the replaced ones.
type Register = Pair<Writes, VectorClock>;
type Writes = MapUnion<ReplicaId, Max<(u64, String)>>;

fn write(new: &mut Register, me: ReplicaId, text: String) {
    let Pair(MapUnion(writes), replaced) = new;
    for (id, Max((count, _))) in writes.iter() {
        replaced.raise(*id, *count);
    }
    writes.insert(me, Max((replaced.get(me) + 1, text)));
}

fn read(register: &Register) -> Vec<String> {
    let Pair(MapUnion(writes), replaced) = register;
    let mut texts = Vec::new();
    for (id, Max((count, text))) in writes {
        if *count > replaced.get(*id) {
            texts.push(text.clone());
        }
    }
    texts
}
// ANCHOR_END: register

// ANCHOR: server
/// The value of one key at one replica.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Stored(Register);

impl Merge for Stored {
    fn merge(&mut self, other: &Self) -> bool {
        self.0.merge(&other.0)
    }
}

impl Crdt for Stored {
    type Update = String;

    /// A put is a merge, too. So it can't move the value down.
    fn update(&mut self, text: &String, replica: Replica<'_>) {
        let mut new = self.0.clone();
        write(&mut new, replica.id, text.clone());
        self.0.merge(&new);
    }

    fn random_update(random: &mut Random<'_>) -> String {
        random.pick(&Self::updates()).1
    }
}
// ANCHOR_END: server

impl Stored {
    /// Returns the texts that a client can put.
    pub fn updates() -> Vec<(String, String)> {
        ["tea", "milk", "eggs"].into_iter().map(|text| (format!("put {text}"), text.into())).collect()
    }

    /// Returns the result of a get.
    pub fn label(&self) -> String {
        listed(read(&self.0), " and ")
    }

    /// Checks that a get returns one put, which no other has replaced.
    pub fn has_one_latest(&self, _: &[String], latest: &[String]) -> Result<(), String> {
        match &read(&self.0)[..] {
            [text] if latest.contains(text) => Ok(()),
            _ => Err(format!("reads {}, but should read just {}", self.label(), listed(latest.to_vec(), " or "))),
        }
    }

    /// Checks that a get returns exactly the puts that no other has replaced.
    pub fn has_all_latest(&self, _: &[String], latest: &[String]) -> Result<(), String> {
        let found = self.label();
        let expected = listed(latest.to_vec(), " and ");
        if found == expected { Ok(()) } else { Err(format!("reads {found}, but should read {expected}")) }
    }
}

fn listed(mut texts: Vec<String>, between: &str) -> String {
    texts.retain(|text| !text.is_empty());
    texts.sort();
    texts.dedup();
    if texts.is_empty() { "nothing".into() } else { texts.join(between) }
}
