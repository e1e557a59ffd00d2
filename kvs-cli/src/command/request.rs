//! `kvs put`, `kvs get` and the other requests to a cluster of real processes.
//!
//! Each subcommand is translated into a [`SessionAction`], which a new [`ClientSession`] then carries out.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use kvs_lesson::library::Library;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Keyless, Outcome, Value, Version};
use kvs_process::time::Span;
use serde_json::json;

use super::outcome;
use super::output::{OutputFormat, Status, say, warn};
use super::steps::{self, parse_ttl};
use crate::secret::Secret;
use crate::session::ClientSession;
use crate::{Result, error};

/// The addresses at which `kvs serve` starts its processes by default.
const DEFAULT_SERVERS: &str = "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003";

/// The options for connecting to a cluster. They can be given before or after the subcommand.
#[derive(Args)]
#[command(about = None, long_about = None)]
pub(super) struct ConnectionOptions {
    /// For requests: addresses of servers, separated by commas; uses the first one that is up [default: $KVS_SERVER, or
    /// those of `kvs serve`]
    #[arg(long, value_name = "HOST:PORT")]
    server: Option<String>,
    /// For requests: the file with the secret of the cluster [default: that of your local clusters]
    #[arg(long, value_name = "FILE")]
    secret: Option<PathBuf>,
}

impl ConnectionOptions {
    pub(super) fn is_given(&self) -> bool {
        self.server.is_some() || self.secret.is_some()
    }

    /// Returns the server addresses and the secret to use. `self` holds the options that were given after the
    /// subcommand, and `before` holds those given before it.
    pub(super) fn resolve(self, before: Self) -> Result<(Vec<String>, Secret)> {
        let servers =
            at_most_once("--server", self.server, before.server)?.or_else(|| std::env::var("KVS_SERVER").ok());
        let servers = servers
            .as_deref()
            .unwrap_or(DEFAULT_SERVERS)
            .split(',')
            .map(str::to_owned)
            .collect();
        let secret = at_most_once("--secret", self.secret, before.secret)?;
        Ok((servers, Secret::read_or_personal(secret.as_deref())?))
    }
}

fn at_most_once<T>(option: &str, after: Option<T>, before: Option<T>) -> Result<Option<T>> {
    match (after, before) {
        (Some(_), Some(_)) => Err(error(format!("{option} is given twice: leave one out"))),
        (after, before) => Ok(after.or(before)),
    }
}

/// The arguments of a request, and where to send it.
#[derive(Args)]
#[command(about = None, long_about = None)]
pub(super) struct RequestArgs<T: Args> {
    #[command(flatten)]
    arguments: T,
    #[command(flatten)]
    connection: ConnectionOptions,
}

#[derive(Subcommand)]
pub(super) enum RequestCommand {
    /// Store a value in a running cluster
    Put(RequestArgs<Put>),
    /// Print the value of a key
    Get(RequestArgs<OneKey>),
    /// Delete a key
    Delete(RequestArgs<OneKey>),
    /// Print the values of several keys
    Mget(RequestArgs<Keys>),
    /// Print all keys with their values
    All(ConnectionOptions),
    /// Run a transaction, such as `get x, put y=2` (store: transactions)
    Txn(RequestArgs<StepArgs>),
    /// Run several commands atomically, such as `put a=1, delete b` (store: rabia)
    Batch(RequestArgs<StepArgs>),
    /// Print whether a key exists (store: rabia)
    Exists(RequestArgs<OneKey>),
    /// List the keys (store: rabia)
    Keys(ConnectionOptions),
    /// Count the keys (store: rabia)
    Size(ConnectionOptions),
    /// Delete all keys (store: rabia)
    Clear(ConnectionOptions),
    /// Print changes to keys, until Ctrl-C (store: rabia)
    Subscribe(RequestArgs<Prefix>),
    /// Add to the counter or the set (store: replicated values=counter, or values=set)
    Add(RequestArgs<Addend>),
    /// Print the counter or the set (store: replicated values=counter, or values=set)
    Read(ConnectionOptions),
}

#[derive(Args)]
pub(super) struct Put {
    /// The key; or KEY=VALUE, if no value follows
    key: String,
    /// The value
    #[arg(allow_negative_numbers = true)]
    value: Option<String>,
    /// Let the value expire after this time, such as 10s (store: rabia)
    #[arg(long, value_name = "TIME", value_parser = parse_ttl)]
    ttl: Option<Span>,
    /// Store it only if the key has this version; 0: only if the key doesn't exist (store: versioned)
    #[arg(long, value_name = "VERSION", value_parser = parse_version, conflicts_with = "ttl")]
    if_version: Option<Version>,
}

#[derive(Args)]
pub(super) struct OneKey {
    /// The key
    #[arg(value_parser = Key::new)]
    key: Key,
}

#[derive(Args)]
pub(super) struct Keys {
    /// The keys
    #[arg(required = true, value_name = "KEY", value_parser = Key::new)]
    keys: Vec<Key>,
}

#[derive(Args)]
pub(super) struct StepArgs {
    /// Steps such as `get x`, `put x=1` and `delete x`, separated by commas. Each key or value is one argument
    #[arg(required = true, value_name = "STEP", allow_negative_numbers = true)]
    words: Vec<String>,
}

#[derive(Args)]
pub(super) struct Prefix {
    /// Watch only the keys that begin with this
    #[arg(value_parser = Key::new)]
    prefix: Option<Key>,
}

#[derive(Args)]
pub(super) struct Addend {
    /// A whole number for the counter, or an element for the set
    #[arg(allow_negative_numbers = true, value_parser = Value::new)]
    value: Value,
}

/// The work that a subcommand gives to its [`ClientSession`].
enum SessionAction {
    Call(KVSOperation),
    /// All operations of a transaction, from its begin to its commit.
    Transaction(Vec<KVSOperation>),
    Subscribe(Key),
}

impl RequestCommand {
    pub(super) fn execute(
        self,
        global_options: ConnectionOptions,
        format: OutputFormat,
        library: &Library,
    ) -> Result<Status> {
        let (action, connection) = self.into_action()?;
        let (servers, secret) = connection.resolve(global_options)?;
        let mut session = ClientSession::open(&servers, secret, library.catalog())?;

        let outcomes = match action {
            SessionAction::Call(op) => vec![session.call(op)?],
            SessionAction::Transaction(_) if !session.config().has_transactions() => {
                return Err(error(
                    "this store has no transactions: start one with `kvs serve transactions`",
                ));
            }
            SessionAction::Transaction(operations) => session.call_all(operations)?,
            SessionAction::Subscribe(prefix) => {
                session.subscribe(prefix, move |notice| match format {
                    OutputFormat::Text => say!("{notice}"),
                    OutputFormat::Json => say!("{}", json!({ "change": notice })),
                })?;
                return Ok(Status::Success);
            }
        };

        for outcome in &outcomes {
            print_outcome(outcome, format)?;
        }
        Ok(match &outcomes[..] {
            [only] if outcome::is_missing(only) => Status::KeyNotFound,
            all => Status::success_if(all.iter().all(Outcome::is_success)),
        })
    }

    fn into_action(self) -> Result<(SessionAction, ConnectionOptions)> {
        use KVSOperation as Op;
        use SessionAction::{Call, Subscribe, Transaction};
        Ok(match self {
            Self::Put(RequestArgs { arguments, connection }) => (Call(arguments.operation()?), connection),
            Self::Get(RequestArgs { arguments, connection }) => (Call(Op::Get(arguments.key)), connection),
            Self::Delete(RequestArgs { arguments, connection }) => (Call(Op::Delete(arguments.key)), connection),
            Self::Exists(RequestArgs { arguments, connection }) => (Call(Op::Exists(arguments.key)), connection),
            Self::Mget(RequestArgs {
                arguments: Keys { mut keys },
                connection,
            }) => {
                keys.sort();
                keys.dedup();
                (Call(Op::MGet(keys.into())), connection)
            }
            Self::All(connection) => (Call(Op::GetAll), connection),
            Self::Keys(connection) => (Call(Op::ListKeys), connection),
            Self::Size(connection) => (Call(Op::Size), connection),
            Self::Clear(connection) => (Call(Op::Clear), connection),
            Self::Read(connection) => (Call(Op::Keyless(Keyless::Read)), connection),
            Self::Add(RequestArgs { arguments, connection }) => {
                (Call(Op::Keyless(Keyless::update("add", arguments.value))), connection)
            }
            Self::Txn(RequestArgs { arguments, connection }) => {
                (Transaction(steps::transaction(&arguments.words)?), connection)
            }
            Self::Batch(RequestArgs { arguments, connection }) => (Call(steps::batch(&arguments.words)?), connection),
            Self::Subscribe(RequestArgs { arguments, connection }) => {
                (Subscribe(arguments.prefix.unwrap_or_default()), connection)
            }
        })
    }
}

impl Put {
    fn operation(&self) -> Result<KVSOperation> {
        let (key, value) = match (self.key.split_once('='), &self.value) {
            (Some((key, _)), None) if key.ends_with(' ') => {
                return Err(error(format!(
                    "the key `{key}` would end with a space: leave out the spaces around `=`"
                )));
            }
            (Some(pair), None) => pair,
            (None, None) => return Err(error(format!("the value is missing: kvs put {} VALUE", self.key))),
            (Some(_), Some(extra)) if extra.starts_with("ttl=") => {
                return Err(error(format!(
                    "`{}` already has a value: write `--{extra}` to let it expire",
                    self.key
                )));
            }
            (pair, Some(value)) => {
                let has_stray_sign = self.key.ends_with('=') || value.starts_with('=');
                if has_stray_sign || (pair.is_some() && value.contains('=')) {
                    warn(format_args!(
                        "this puts one key, `{}`, with the value `{value}`",
                        self.key
                    ));
                }
                (self.key.as_str(), value.as_str())
            }
        };

        let key = Key::new(key).map_err(|why| error(why.to_string()))?;
        let value = Value::new(value).map_err(|why| error(why.to_string()))?;
        Ok(match (self.ttl, self.if_version) {
            (Some(ttl), _) => KVSOperation::PutFor(key, value, ttl),
            (None, Some(version)) => KVSOperation::PutIf(key, value, version),
            (None, None) => KVSOperation::Put(key, value),
        })
    }
}

fn parse_version(text: &str) -> Result<Version> {
    Version::parse(text.strip_prefix('v').unwrap_or(text))
        .ok_or_else(|| error("expected a version that `kvs get` has printed, such as v3"))
}

/// Prints the outcome of a request. A plain value is printed as it was put, without the quotes of a schedule.
fn print_outcome(outcome: &Outcome, format: OutputFormat) -> Result<()> {
    match (format, outcome) {
        (OutputFormat::Json, _) => say!("{}", outcome::to_json(outcome)),
        (OutputFormat::Text, Outcome::Ok(KVSResponse::GetResult { values, .. })) if values.len() == 1 => {
            say!("{}", values[0].as_str())
        }
        (OutputFormat::Text, _) => say!("{outcome}"),
    }
}
