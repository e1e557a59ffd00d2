//! The methods of [`Cursor`] that parse what clients do: single operations such as `put k=x -> R1 expect ok`,
//! transactions, and subscriptions.
//!
//! An operation consists of a verb, its arguments, an optional server to send it to, and an optional expected outcome.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::{Call, Watch};
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{BatchOperation, KVSOperation, Key, Keyless, Value, Version};
use kvs_process::process::NodeId;
use kvs_process::time::Span;

use super::cursor::{Cursor, Parsed};
use crate::Input;
use crate::schedule::Statement;
use crate::schedule::tokens::Token;

/// The verbs of the operations that can be parsed for every store.
const COMMON_VERBS: [&str; 18] = [
    "put", "get", "delete", "exists", "mget", "getall", "keys", "size", "clear", "batch", "cas", "add", "read",
    "begin", "commit", "abort", "transfer", "txn",
];

struct PutArguments {
    key: Key,
    value: Value,
    ttl: Option<Span>,
}

impl Cursor<'_> {
    /// Returns the common verbs, followed by any verbs that the store's data type defines for its own updates.
    pub(super) fn operation_verbs(&self) -> impl Iterator<Item = &'static str> {
        let updates = self
            .config()
            .workload()
            .object()
            .into_iter()
            .flat_map(|object| object.updates);
        let own = updates
            .map(|update| update.verb)
            .filter(|verb| !COMMON_VERBS.contains(verb));
        COMMON_VERBS.into_iter().chain(own)
    }

    /// Parses everything after the verb of an operation: its arguments, its server and its expected outcome.
    pub(super) fn call(&mut self, client: NodeId, verb: &str) -> Parsed<Statement> {
        if verb == "transfer" {
            return self.transfer(client);
        }

        let op = self.operation(verb)?;
        let to = if self.take_sign("->") {
            Some(self.server()?)
        } else {
            None
        };
        let expect = if self.take_word("expect") {
            Some(self.expected_outcome()?)
        } else {
            None
        };
        Ok(Statement::Call {
            client,
            call: Arc::new(Call { op, to }),
            expect,
        })
    }

    /// Parses one operation with its verb, but without a client or a server.
    pub(super) fn single_request(&mut self, expected: &str) -> Parsed<KVSOperation> {
        let is_next = |verb: &&str| self.peek_word() == Some(*verb) && !matches!(*verb, "transfer" | "txn");
        let Some(verb) = self.operation_verbs().find(is_next) else {
            return self.expected(expected);
        };
        self.advance();
        self.operation(verb)
    }

    fn operation(&mut self, verb: &str) -> Parsed<KVSOperation> {
        Ok(match verb {
            "put" => self.put()?,
            "get" => KVSOperation::Get(self.key()?),
            "exists" => KVSOperation::Exists(self.key()?),
            "mget" => self.mget()?,
            "getall" => KVSOperation::GetAll,
            "keys" => KVSOperation::ListKeys,
            "size" => KVSOperation::Size,
            "clear" => KVSOperation::Clear,
            "batch" => self.batch()?,
            "cas" => self.cas()?,
            "read" => KVSOperation::Keyless(Keyless::Read),
            "begin" => KVSOperation::Transaction(TransactionOp::Begin),
            "commit" => KVSOperation::Transaction(TransactionOp::Commit),
            "abort" => KVSOperation::Transaction(TransactionOp::Abort),
            "delete" => KVSOperation::Delete(self.key()?),
            _ => KVSOperation::Keyless(Keyless::update(verb, self.value()?)),
        })
    }

    /// Parses the rest of `transfer 5 x y`. A transfer consists of several requests, so it takes neither a server nor
    /// an expected outcome.
    fn transfer(&mut self, client: NodeId) -> Parsed<Statement> {
        let amount = self.number("an amount")?;
        let accounts = [self.key()?, self.key()?];
        let op = KVSOperation::Transaction(TransactionOp::Transfer { amount, accounts });
        Ok(Statement::Call {
            client,
            call: Arc::new(Call { op, to: None }),
            expect: None,
        })
    }

    /// Parses a line such as `txn get x, put y=1 expect ok` into a `begin`, the listed operations and a `commit`.
    pub(super) fn transaction(&mut self, client: NodeId) -> Parsed<Vec<Statement>> {
        // Transactions can't be nested: the new `begin` would be refused, and `commit` would end the outer transaction.
        if self.has_open_transaction(client) {
            return self.expected("`commit` or `abort` first, because this client has a transaction open");
        }
        self.expect_word("txn")?;

        let mut statements = vec![self.call(client, "begin")?];
        loop {
            let Some(verb @ ("get" | "put" | "delete")) = self.peek_word() else {
                return self.expected("get, put or delete");
            };
            self.advance();
            statements.push(self.call(client, verb)?);
            if !self.take_sign(",") {
                break;
            }
        }

        // A write inside a transaction always succeeds. So if the last operation is a write with an `expect`, move that
        // expectation to the commit.
        let mut commit = self.call(client, "commit")?;
        if let Some(Statement::Call {
            call: last_call,
            expect: last_expect,
            ..
        }) = statements.last_mut()
            && last_call.op.is_write()
            && let Statement::Call { expect, .. } = &mut commit
        {
            *expect = last_expect.take();
        }
        statements.push(commit);
        Ok(statements)
    }

    /// Whether an earlier line has begun a transaction for `client` that is neither committed nor aborted.
    fn has_open_transaction(&self, client: NodeId) -> bool {
        for line in self.schedule.lines.iter().rev() {
            if let Statement::Call {
                client: caller, call, ..
            } = &line.statement
                && *caller == client
            {
                match call.op {
                    KVSOperation::Transaction(TransactionOp::Begin) => return true,
                    KVSOperation::Transaction(TransactionOp::Commit | TransactionOp::Abort) => return false,
                    _ => {}
                }
            }
        }
        false
    }

    /// Parses the rest of a line such as `subscribe k -> N1`, where `k` is a key prefix. Without a prefix, the
    /// subscription covers all keys. `verb` is `subscribe` or `unsubscribe`.
    pub(super) fn watch(&mut self, client: NodeId, verb: &str) -> Parsed<Statement> {
        let covers_all_keys = matches!(self.peek(), Some(Token::Sign("->")));
        let prefix = if covers_all_keys {
            Key::new("").or_else(|error| self.fail(error))?
        } else {
            self.key()?
        };
        self.expect_sign("->")?;
        let server = self.server()?;

        let watch = Arc::new(Watch {
            server,
            prefix,
            is_on: verb == "subscribe",
        });
        Ok(Statement::Act(Input::Watch { client, watch }))
    }

    /// Parses the rest of `put k=x`, which may have either a time to live (`ttl=2s`) or a required version (`@3`).
    fn put(&mut self) -> Parsed<KVSOperation> {
        let PutArguments { key, value, ttl } = self.put_arguments()?;
        if let Some(ttl) = ttl {
            return Ok(KVSOperation::PutFor(key, value, ttl));
        }
        Ok(match self.version()? {
            Some(version) => KVSOperation::PutIf(key, value, version),
            None => KVSOperation::Put(key, value),
        })
    }

    fn put_arguments(&mut self) -> Parsed<PutArguments> {
        let key = self.key()?;
        self.expect_sign("=")?;
        let value = self.value()?;

        let mut ttl = None;
        if self.is_followed_by("=") && self.take_word("ttl") {
            self.expect_sign("=")?;
            ttl = Some(self.span()?);
        }
        Ok(PutArguments { key, value, ttl })
    }

    /// Parses the rest of a compare-and-set, such as `cas k=x to y`.
    fn cas(&mut self) -> Parsed<KVSOperation> {
        let key = self.key()?;
        self.expect_sign("=")?;
        let expected = self.value()?;
        if !self.take_word("to") {
            return self.expected("`to` and the new value");
        }
        Ok(KVSOperation::Cas(key, expected, self.value()?))
    }

    /// Parses an optional version, such as `@3`.
    pub(super) fn version(&mut self) -> Parsed<Option<Version>> {
        let Some(text) = self.peek_word().and_then(|word| word.strip_prefix('@')) else {
            return Ok(None);
        };
        match Version::parse(text) {
            Some(version) => {
                self.advance();
                Ok(Some(version))
            }
            None => self.expected("a version, such as @3"),
        }
    }

    /// Parses the commands of a batch, such as `{ put a=1, delete b }`.
    fn batch(&mut self) -> Parsed<KVSOperation> {
        self.expect_sign("{")?;
        let mut commands = Vec::new();
        while !self.take_sign("}") {
            if commands.len() >= KVSOperation::BATCH_MAX {
                return self.expected(format!("`}}` after at most {} commands", KVSOperation::BATCH_MAX));
            }
            if !commands.is_empty() {
                self.expect_sign(",")?;
            }
            commands.push(self.batch_command()?);
        }
        Ok(KVSOperation::Batch(commands.into()))
    }

    fn batch_command(&mut self) -> Parsed<BatchOperation> {
        let verb = self.peek_word().unwrap_or_default();
        self.advance();
        Ok(match verb {
            "put" => {
                let PutArguments { key, value, ttl } = self.put_arguments()?;
                BatchOperation::put(key, value, ttl)
            }
            "get" => BatchOperation::Get(self.key()?),
            "delete" => BatchOperation::Delete(self.key()?),
            "exists" => BatchOperation::Exists(self.key()?),
            "keys" => BatchOperation::ListKeys,
            "size" => BatchOperation::Size,
            "clear" => BatchOperation::Clear,
            _ => {
                self.step_back();
                return self.expected("a command: put, get, delete, exists, keys, size or clear");
            }
        })
    }

    /// Parses the keys of `mget x y`, with or without commas between them.
    fn mget(&mut self) -> Parsed<KVSOperation> {
        let mut keys = vec![self.key()?];
        loop {
            let has_comma = self.take_sign(",");
            let has_key = match self.peek() {
                Some(Token::Word(word)) => word != "expect",
                Some(Token::Quoted(_)) => true,
                _ => false,
            };
            if !has_comma && !has_key {
                break;
            }
            if keys.len() >= KVSOperation::KEYS_MAX {
                return self.expected(format!("at most {} keys", KVSOperation::KEYS_MAX));
            }
            keys.push(self.key()?);
        }

        keys.sort();
        keys.dedup();
        Ok(KVSOperation::MGet(keys.into()))
    }
}
