//! `kvs copy`: copies keys from one running cluster to another.

mod reader;

use std::collections::BTreeSet;
use std::path::PathBuf;

use kvs_lesson::library::Library;
use kvs_process::model::{KVSOperation, Key, Value};
use serde_json::json;

use self::reader::{Entries, ReadFrom, Reader};
use super::output::{OutputFormat, Status, say};
use super::request::ConnectionOptions;
use crate::secret::Secret;
use crate::session::ClientSession;
use crate::store::parse_server;
use crate::{Error, Result, error};

const AFTER_HELP: &str = "\
It copies nothing if it can't be sure to see every confirmed write, or if a key has another value in the target.
After a failure, run it again to copy the rest. The copies get new versions, and never expire.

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
    /// The file with the secret of the target [default: that of your local clusters]
    #[arg(long, value_name = "FILE")]
    to_secret: Option<PathBuf>,
    /// Replicas of the source that are lost for good, separated by commas. Gives up the writes that only they have
    #[arg(long, value_name = "NODES", value_delimiter = ',')]
    without: Vec<String>,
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
        let source = ClientSession::open(&servers, secret, library.catalog())?;
        let target_secret = Secret::read_or_personal(self.to_secret.as_deref())?;
        let target = ClientSession::open(&self.to, target_secret, library.catalog())
            .map_err(|why| error(format!("--to: {why}")))?;
        if source.has_same_cluster(&target) {
            return Err(error(
                "--to names the same cluster as --server: start a new one, with a new --data",
            ));
        }
        let mut source = source_reader(source, &self.without)?;
        let mut target = target_reader(target);

        let entries = read_source(&mut source, &self.keys).map_err(refusal("source"))?;
        if let Some(key) = self.keys.iter().find(|key| !entries.contains_key(key)) {
            return Err(key_refusal(key, "doesn't exist"));
        }
        let present = target.read_keys(entries.keys()).map_err(refusal("target"))?;
        let missing = missing_entries(&entries, &present)?;
        let copied = missing.len();
        for (key, value) in missing {
            put(&mut target.session, key, value)?;
        }

        check_source_unchanged(&mut source, &self.keys, &entries)?;
        check_nothing_evicted(&mut target, &entries)?;

        let present = present.len();
        match format {
            OutputFormat::Text => say!("keys copied: {copied}; already there: {present}")?,
            OutputFormat::Json => say!("{}", json!({ "copied": copied, "already_there": present }))?,
        }
        Ok(Status::Success)
    }
}

fn source_reader(session: ClientSession, without: &[String]) -> Result<Reader> {
    let read_from = ReadFrom::choose(session.config()).map_err(refusal("source"))?;
    if !without.is_empty() && read_from != ReadFrom::EveryReplica {
        return Err(error(
            "--without is for stores whose replicas confirm writes alone, and this one doesn't: leave it out",
        ));
    }
    let lost_replicas = without
        .iter()
        .map(|name| parse_server(session.config(), "--without", name))
        .collect::<Result<_>>()?;
    Ok(Reader {
        session,
        read_from,
        lost_replicas,
    })
}

fn target_reader(session: ClientSession) -> Reader {
    Reader {
        // A store whose reads may be stale can still take a copy.
        read_from: ReadFrom::choose(session.config()).unwrap_or(ReadFrom::AnyServer),
        session,
        lost_replicas: BTreeSet::new(),
    }
}

/// Reads the named keys, or all if none is named.
fn read_source(source: &mut Reader, keys: &[Key]) -> Result<Entries> {
    if !keys.is_empty() {
        return source.read_keys(keys);
    }
    let can_list = source.session.check_call(&KVSOperation::GetAll);
    can_list.map_err(|why| error(format!("it can't list its keys ({why}), so name those to copy")))?;
    source.read_all()
}

/// Returns the entries that the target lacks. Fails unless each key has one value, and the target has no other.
fn missing_entries(source: &Entries, target: &Entries) -> Result<Vec<(Key, Value)>> {
    let mut missing = Vec::new();
    for (key, values) in source {
        if values.len() > 1 {
            return Err(key_refusal(key, "has conflicting values: choose one with `kvs put`"));
        }
        match target.get(key) {
            None => missing.extend(values.iter().map(|value| (key.clone(), value.clone()))),
            Some(found) if found == values => {}
            Some(_) => return Err(key_refusal(key, "has another value in the target")),
        }
    }
    Ok(missing)
}

/// Writes a key. Fails unless that is known to have succeeded.
fn put(target: &mut ClientSession, key: Key, value: Value) -> Result<()> {
    let op = KVSOperation::Put(key, value);
    let outcome = target.call(op.clone())?;
    if !outcome.is_success() {
        return Err(error(format!("the copy is incomplete: {op}: {outcome}")));
    }
    Ok(())
}

/// Fails if the source has confirmed a change since `copied` was read from it.
fn check_source_unchanged(source: &mut Reader, keys: &[Key], copied: &Entries) -> Result<()> {
    let current = read_source(source, keys)
        .map_err(|why| error(format!("the copy may be incomplete. Reading the source again: {why}")))?;
    let mut all_keys = current.keys().chain(copied.keys());
    match all_keys.find(|key| current.get(key) != copied.get(key)) {
        Some(key) => Err(error(format!(
            "the copy is out of date, because the key {key} has changed meanwhile: stop the source's other clients"
        ))),
        None => Ok(()),
    }
}

/// Fails if the target has made room for some of the `copied` keys by dropping others.
fn check_nothing_evicted(target: &mut Reader, copied: &Entries) -> Result<()> {
    if !target.session.config().values.evicts() {
        return Ok(());
    }
    let kept = target.read_keys(copied.keys())?;
    match copied.keys().find(|key| !kept.contains_key(key)) {
        Some(key) => Err(error(format!(
            "the copy is incomplete, because the target has evicted the key {key}: start one with higher limits"
        ))),
        None => Ok(()),
    }
}

/// Returns a function that words a problem with the source or the target.
fn refusal(cluster: &str) -> impl Fn(Error) -> Error {
    move |why| error(format!("nothing was copied. In the {cluster}: {why}"))
}

fn key_refusal(key: &Key, why: &str) -> Error {
    error(format!("nothing was copied, because the key {key} {why}"))
}
