//! Reads histories that other tools recorded, and judges them.
//!
//! A [`Reader`] takes a file piece by piece, detects its format, and pairs its calls and returns into the operations of
//! a [`ForeignHistory`]. [`ForeignHistory::report`] translates these into the operations of a model, and checks whether
//! they are linearizable, or which isolation level they have if they are transactions.
//!
//! # Formats
//!
//! | format | example |
//! |---|---|
//! | Jepsen's operation maps in EDN (`history.edn`) | `{:process 0, :type :invoke, :f :write, :value 3}` |
//! | the same maps in JSON | `{"process":0,"type":"invoke","f":"put","key":"x","value":"1"}` |
//! | Jepsen's console output or `jepsen.log` | `INFO [jepsen worker 4] jepsen.util: 4 :invoke :cas [1 3]` |
//! | Jepsen's `history.txt` | `4 :invoke :cas [1 3]` |
//! | Porcupine's key-value histories | `{:process 0, :type :ok, :f :append, :key "0", :value "x 0 0 y"}` |
//!
//! Maps may follow one another, or be in a list. That list may be the field `history`, `operations`, `ops` or `events`
//! of an outer map.
//!
//! # Ignored input
//!
//! Input that can't be parsed is an error with a line number. Only the following is ignored:
//!
//! - The **nemesis**, which injects faults: every operation whose process is called `nemesis`, in upper or lower case.
//! - Fields of a map other than `process`, `type`, `f`, `key`, `value`, `error`, `time` and `timestamp`. The
//!   [`Coverage`] lists them, except for `index`. They are an error if they may stand for a missing `value` or `key`.
//! - Tags such as `#jepsen.history.Op`.
//! - In a log: color codes, and all lines other than the operations that `jepsen.util` or `jepsen.print` logged. Any
//!   text after the value of an operation is taken as its `error`.
//! - The return value of a write, provided that it is missing, `true`, `ok` or the argument of the call. Any other
//!   return value is an error.
//!
//! # Semantics
//!
//! - The format of a file never changes a verdict.
//! - The order of the lines is the order in time. If a `time` goes back, the history is also judged in the
//!   order of its times, and it is an error if the two verdicts differ.
//! - The call of a write must have a `value`.
//! - A **process** is a number or a name, and runs one operation at a time.
//! - A call has the `type` `invoke`, and a return has the `type` `ok`, `fail` or `info`. An operation that ends with
//!   `info`, or never returns, is *open*: it may take effect at any later time, or never.
//! - A return must **match its call**: another function, key, written value or number of requests is an error. A `fail`
//!   or `info` may have an explanation in place of its value, so outside of transactions, only its numbers must match.
//! - A **`fail`** means that the operation did not happen. An `info` with the `error` `maybe-closed` means that the
//!   operation either took effect before its return or never will. Transactions don't support `maybe-closed`.
//! - **Values** are equal if they are written alike: the number 1 differs from the string `"1"`. The keyword `:x`
//!   equals the symbol `x`. Numbers may have any length, and both 1.0 and 1e0 are 1.
//!
//! # Models
//!
//! | model | `f` and `value` |
//! |---|---|
//! | `register` | `read` returns the value; `write` is called with the new value |
//! | `cas-register` | also `cas`: `[from to]` |
//! | `kv` | `get`, `put`, `append`, `delete` under a `key`; a missing key reads as `""`; `append` needs strings |
//! | `map` | `get`, `put`, `delete` of values under a `key`; a missing key reads as `nil`; `mget`, `getall` |
//! | `counter` | `add` of a whole number; `read` returns the sum |
//! | `set` | `add` (or `broadcast`) of an element; `read` returns all elements |
//! | `versioned` | `get` returns `[value version]`; `put` is called with `[value expected-version]` |
//! | `store` | the operations of `map`, and `set` (like `put`), `put-for`, `exists`, `size`, `list`, `clear`, `batch` |
//! | `cache` | the same as `store`, but the store may evict values to make room |
//! | `list-append` | `txn`: transactions such as `[[:r 3 [1 2]] [:append 3 4]]` |
//! | `rw-register` | `txn`: transactions such as `[[:r 3 1] [:w 3 4]]` |
//!
//! - If any operation has a `key` field, every single-key operation must have one.
//! - `mget` returns a map `{key value}`, and a key that is missing from the map has no value. JSON allows only strings
//!   as map keys, so in a history with `mget` or `getall`, `1` and `"1"` count as the same key.
//! - `map`: `mget` reads each key at a separate instant. `getall` is not judged: it returns the data of one server,
//!   which may be stale.
//! - `versioned`: a `put` may return the version that it created. If a `put` fails with the `error` `version` (or
//!   `[version 3]`), the key didn't have the expected version. If it fails with `no-key`, the key didn't exist.
//! - `store`: every operation is atomic. A `put-for` writes a value that may expire. A `batch` is a list
//!   such as `[[:put "a" 1] [:get "b" nil]]`. Writing `nil` deletes the key.
//! - `list-append` and `rw-register`: as in Jepsen's checker Elle, any operation whose value looks like a transaction
//!   counts as a transaction, unless its `f` is `batch`. The `process` is optional. So is the call: without it, the
//!   transaction may have begun at any time. Writing `nil` deletes the key.
//!
//! The first of these rules that applies chooses the model:
//!
//! 1. [`CheckOptions::model`], if it is set.
//! 2. The model that the file names in a [comment](MODEL_COMMENT), as the exports of this project do.
//! 3. `counter`, if the history has an `add`.
//! 4. `list-append` or `rw-register`, if the history has transactions.
//! 5. The first of `cas-register`, `kv`, `map` and `store` that supports every operation in the history.
//!
//! It is an error if the history uses an operation that the model doesn't support. A guessed model is also rejected if
//! reads return sets or maps although none were written.
//!
//! A read of `nil` means that there was no value. But if the register has an initial value ([`CheckOptions::initial`]),
//! it means that the result is unknown, as in Jepsen's checker Knossos. This exception doesn't apply to transactions.
//!
//! # Independent keys
//!
//! Jepsen's independent generator and Maelstrom's `lin-kv` write `[key value]` in place of a value. Each key is then a
//! register of its own. If no operation has a field `key`, this form is detected from the arguments of the calls:
//!
//! - A `read` of `[3 nil]` and a `cas` of `[3 [1 2]]` name a key. A `read` of `nil`, a `write` of `5` and a `cas` of
//!   `[1 2]` do not. A history that mixes both forms is an error.
//! - A `write` of `[3 5]` fits both forms, so the other operations decide. If none of them does, 3 is taken as a key.
//! - If all reads are called with `[3 5]`, as in histories in which a tool has filled in the answers, the form can't be
//!   detected. That is an error, and [`CheckOptions::keys`] must be set.

// Parsing a file into events.
mod fields;
mod literal;
mod log;
mod maps;
mod number;
mod operation_map;
mod reader;
mod requests;
mod scanner;
mod syntax;
mod time_order;

// The history, and the types that parsing and judging share.
mod datum_table;
mod error;
mod event;
mod found_texts;
mod history;
mod model;
mod timeline;
mod transactions;
mod unread_fields;

// Judging a history by a model.
mod by_key;
mod call;
mod initial_values;
mod judge;
mod keys;
mod model_choice;
mod report;
mod store;

pub use error::{CheckOptionError, Error};
pub use event::Function;
pub use history::{ForeignHistory, ForeignOperation, OperationEnd};
pub use judge::CheckOptions;
pub use keys::KeySource;
pub use maps::MODEL_COMMENT;
pub use model::ModelName;
pub use reader::Reader;
pub use report::{Coverage, HistoryReport, Paragraph};

pub use crate::Datum;
