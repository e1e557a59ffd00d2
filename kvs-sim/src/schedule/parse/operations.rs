//! Parses client operations.

use alloc::borrow::ToOwned;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::message::Call;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{BatchOperation, KVSOperation, Key, Keyless, Value, Version};
use kvs_process::process::NodeId;
use kvs_process::time::Span;

use super::super::Statement;
use super::super::tokens::Token;
use super::cursor::{Cursor, Parsed};

/// The first words of the operations that all schedules know. An object can have more.
const OPERATIONS: [&str; 18] = [
    "put", "get", "delete", "exists", "mget", "getall", "keys", "size", "clear", "batch", "cas", "add", "read",
    "begin", "commit", "abort", "transfer", "txn",
];

impl Cursor<'_> {
    /// Returns the first words of all operations, with those of the store's object.
    pub(super) fn operations(&self) -> impl Iterator<Item = &'static str> {
        let updates = self.schedule.config.workload().object().into_iter().flat_map(|object| object.updates);
        let own = updates.map(|update| update.verb).filter(|verb| !OPERATIONS.contains(verb));
        OPERATIONS.into_iter().chain(own)
    }

    pub(super) fn call(&mut self, client: NodeId, verb: &str) -> Parsed<Statement> {
        if verb == "transfer" {
            // It stands for several operations, so it has no server and no outcome of its own.
            let (amount, accounts) = (self.number("an amount")?, [self.key()?, self.key()?]);
            let op = KVSOperation::Transaction(TransactionOp::Transfer { amount, accounts });
            return Ok(Statement::Call { client, call: Call { op, to: None }.into(), expect: None });
        }
        let op = match verb {
            "put" => match self.put()? {
                (key, value, None) => match self.version()? {
                    None => KVSOperation::Put(key, value),
                    Some(version) => KVSOperation::PutIf(key, value, version),
                },
                (key, value, Some(ttl)) => KVSOperation::PutFor(key, value, ttl),
            },
            "get" => KVSOperation::Get(self.key()?),
            "exists" => KVSOperation::Exists(self.key()?),
            "mget" => self.many_keys()?,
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
        };
        let to = if self.take_sign("->") { Some(self.server()?) } else { None };
        let expect = if self.take_word("expect") { Some(self.expected_outcome()?) } else { None };
        Ok(Statement::Call { client, call: Arc::new(Call { op, to }), expect })
    }

    /// Parses a statement. A line such as `txn get x, put y=1 expect ok` stands for several: the beginning, the
    /// operations and the commit.
    pub(super) fn statements(&mut self) -> Parsed<Vec<Statement>> {
        if let Some(messages) = self.messages()? {
            return Ok(messages);
        }
        if let Some(pair) = self.pair()? {
            return Ok(pair.into());
        }
        let verb =
            self.index + if matches!(self.tokens.get(self.index + 1), Some((_, Token::Sign(":")))) { 2 } else { 0 };
        if !matches!(self.tokens.get(verb), Some((_, Token::Word(word))) if word == "txn") {
            return Ok([self.statement()?].into());
        }
        let client = if verb > self.index { self.client_prefix()? } else { NodeId(self.schedule.config.servers) };
        // Its begin would be refused, and its commit would end the transaction that is open.
        if self.has_begun(client) {
            return self.expected("`commit` or `abort` first, because this client has a transaction open");
        }
        self.index += 1;
        let mut all = vec![self.call(client, "begin")?];
        loop {
            let verb = self.meaning("get, put or delete", |word| {
                ["get", "put", "delete"].into_iter().find(|verb| *verb == word)
            })?;
            all.push(self.call(client, verb)?);
            if !self.take_sign(",") {
                break;
            }
        }
        let mut commit = self.call(client, "commit")?;
        // A write always succeeds, so what the line expects of the last one is about the commit.
        if let (Some(Statement::Call { call, expect: last, .. }), Statement::Call { expect, .. }) =
            (all.last_mut(), &mut commit)
            && call.op.is_write()
        {
            *expect = last.take();
        }
        all.push(commit);
        Ok(all)
    }

    /// Whether the lines so far leave a transaction of this client open.
    fn has_begun(&self, client: NodeId) -> bool {
        let last = self.schedule.lines.iter().rev().find_map(|line| match &line.statement {
            Statement::Call { client: caller, call, .. } if *caller == client => match call.op {
                KVSOperation::Transaction(TransactionOp::Begin) => Some(true),
                KVSOperation::Transaction(TransactionOp::Commit | TransactionOp::Abort) => Some(false),
                _ => None,
            },
            _ => None,
        });
        last == Some(true)
    }

    /// Parses `k=x` or `k=x ttl=2s`.
    pub(super) fn put(&mut self) -> Parsed<(Key, Value, Option<Span>)> {
        let key = self.key()?;
        self.sign("=")?;
        let value = self.value()?;
        let has_ttl = matches!(self.tokens.get(self.index + 1), Some((_, Token::Sign("="))));
        if !has_ttl || !self.take_word("ttl") {
            return Ok((key, value, None));
        }
        self.sign("=")?;
        Ok((key, value, Some(self.span()?)))
    }

    /// Parses `k=x to y`.
    fn cas(&mut self) -> Parsed<KVSOperation> {
        let key = self.key()?;
        self.sign("=")?;
        let expected = self.value()?;
        if !self.take_word("to") {
            return self.expected("`to` and the new value");
        }
        Ok(KVSOperation::Cas(key, expected, self.value()?))
    }

    /// Parses an optional version, such as `@3`.
    pub(super) fn version(&mut self) -> Parsed<Option<Version>> {
        let Some(text) = self.word().and_then(|word| word.strip_prefix('@')) else { return Ok(None) };
        match Version::parse(text) {
            Some(version) => {
                self.index += 1;
                Ok(Some(version))
            }
            None => self.expected("a version, such as @3"),
        }
    }

    /// Parses `{ put a=1, delete b }`.
    pub(super) fn batch(&mut self) -> Parsed<KVSOperation> {
        const COMMANDS: &str = "a command: put, get, delete, exists, keys, size or clear";
        self.sign("{")?;
        let mut commands = Vec::new();
        while !self.take_sign("}") {
            if commands.len() >= KVSOperation::BATCH_MAX {
                return self.expected(format!("`}}` after at most {} commands", KVSOperation::BATCH_MAX));
            }
            if !commands.is_empty() {
                self.sign(",")?;
            }
            let Some(word) = self.word().map(str::to_owned) else { return self.expected(COMMANDS) };
            self.index += 1;
            commands.push(match word.as_str() {
                "put" => {
                    let (key, value, ttl) = self.put()?;
                    BatchOperation::put(key, value, ttl)
                }
                "get" => BatchOperation::Get(self.key()?),
                "delete" => BatchOperation::Delete(self.key()?),
                "exists" => BatchOperation::Exists(self.key()?),
                "keys" => BatchOperation::ListKeys,
                "size" => BatchOperation::Size,
                "clear" => BatchOperation::Clear,
                _ => {
                    self.index -= 1;
                    return self.expected(COMMANDS);
                }
            });
        }
        Ok(KVSOperation::Batch(commands.into()))
    }

    pub(super) fn many_keys(&mut self) -> Parsed<KVSOperation> {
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
