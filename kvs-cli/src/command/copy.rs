//! `kvs copy`: copies keys from one running cluster to another.

use std::collections::BTreeMap;
use std::path::PathBuf;

use kvs_lesson::library::Library;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Value};
use serde_json::json;

use super::output::{OutputFormat, Status, say};
use super::request::ConnectionOptions;
use crate::client::discover;
use crate::encryption::Secret;
use crate::session::ClientSession;
use crate::{Result, error};

const AFTER_HELP: &str = "\
It copies nothing if a key has another value in the target. After a failure, run it again to copy the rest.
The copies get new versions, and never expire.

Examples:
  kvs copy --to 127.0.0.1:8001
  kvs copy apple pear --server a:7001 --secret old --to b:7001 --to-secret new";

/// Copy keys and their values to another cluster
#[derive(clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Arguments {
    /// The keys [default: all, if the store can list them]
    #[arg(value_name = "KEY", value_parser = Key::new)]
    keys: Vec<Key>,
    /// Addresses of the target's servers, separated by commas
    #[arg(long, value_name = "HOST:PORT", required = true, value_delimiter = ',')]
    to: Vec<String>,
    /// The file with the secret of the target, if it has one
    #[arg(long, value_name = "FILE")]
    to_secret: Option<PathBuf>,
    #[command(flatten)]
    connection: ConnectionOptions,
}

impl Arguments {
    pub(super) fn execute(
        self,
        global_options: ConnectionOptions,
        format: OutputFormat,
        library: &Library,
    ) -> Result<Status> {
        let (servers, secret) = self.connection.resolve(global_options)?;
        let mut source = ClientSession::open(&servers, secret, library.catalog())?;
        let target_secret = self.to_secret.as_deref().map(Secret::read).transpose()?;
        check_one_cluster(&self.to, target_secret.as_ref(), library)?;
        let mut target = ClientSession::open(&self.to, target_secret, library.catalog())?;
        if source.has_same_cluster(&target) {
            return Err(error(
                "--to names the same cluster as --server: start a new one, with a new --data",
            ));
        }

        let entries = if self.keys.is_empty() {
            read_all(&mut source)?
        } else {
            read_keys(&mut source, self.keys)?
        };
        let total = entries.len();
        let missing = missing_entries(&mut target, entries)?;
        let copied = missing.len();
        for (key, value) in missing {
            call(&mut target, &KVSOperation::Put(key, value))?;
        }

        let present = total - copied;
        match format {
            OutputFormat::Text => say!("keys copied: {copied}; already there: {present}")?,
            OutputFormat::Json => say!("{}", json!({ "copied": copied, "already_there": present }))?,
        }
        Ok(Status::Success)
    }
}

/// Fails if the servers that answer at these addresses are of different clusters, of which only one would get the keys.
fn check_one_cluster(addresses: &[String], secret: Option<&Secret>, library: &Library) -> Result<()> {
    let replies = addresses
        .chunks(1)
        .map(|address| discover(address, secret, library.catalog()));
    let mut clusters: Vec<_> = replies.flatten().map(|(_, peer)| peer.state).collect();
    clusters.dedup();
    if clusters.len() > 1 {
        return Err(error("--to names servers of different clusters: copy to one at a time"));
    }
    Ok(())
}

/// The values of each key. A key has several after conflicting writes.
type Entries = BTreeMap<Key, Vec<Value>>;

fn read_all(source: &mut ClientSession) -> Result<Entries> {
    let response = call(source, &KVSOperation::GetAll)
        .map_err(|why| error(format!("can't list the keys, so name those to copy: {why}")))?;
    let (KVSResponse::All { items, .. } | KVSResponse::Items(items)) = &response else {
        return Err(error(format!("expected a list of keys, but got: {response}")));
    };
    let live_items = items.iter().filter(|item| !item.values.is_empty());
    Ok(live_items.map(|item| (item.key.clone(), item.values.clone())).collect())
}

fn read_keys(source: &mut ClientSession, keys: Vec<Key>) -> Result<Entries> {
    let mut entries = Entries::new();
    for key in keys {
        let values = read(source, &key)?;
        entries.insert(key, values);
    }
    Ok(entries)
}

/// Returns the entries that the target lacks. Fails unless each key has one value, and the target has no other.
fn missing_entries(target: &mut ClientSession, entries: Entries) -> Result<Vec<(Key, Value)>> {
    let mut missing = Vec::new();
    for (key, mut values) in entries {
        let refusal = |why: &str| error(format!("nothing was copied, because the key {key} {why}"));
        values.dedup();
        let value = match &values[..] {
            [value] => value,
            [] => return Err(refusal("doesn't exist")),
            _ => return Err(refusal("has conflicting values: choose one with `kvs put`")),
        };

        let found = read(target, &key)?;
        if found.iter().any(|other| other != value) {
            return Err(refusal("has another value in the target"));
        }
        if found.is_empty() {
            missing.push((key, value.clone()));
        }
    }
    Ok(missing)
}

fn read(session: &mut ClientSession, key: &Key) -> Result<Vec<Value>> {
    let response = call(session, &KVSOperation::Get(key.clone()))?;
    let values = response.values().map(<[Value]>::to_vec);
    values.ok_or_else(|| error(format!("expected the value of {key}, but got: {response}")))
}

/// Runs an operation. Fails unless it is known to have succeeded.
fn call(session: &mut ClientSession, op: &KVSOperation) -> Result<KVSResponse> {
    match session.call(op.clone())? {
        Outcome::Ok(response) if response.refusal().is_none() => Ok(response),
        outcome => Err(error(format!("{op}: {outcome}"))),
    }
}
