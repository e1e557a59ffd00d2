//! Reads histories that other tools recorded, and judges them.
//!
//! A [`Reader`] takes a text piece by piece, detects its format, and returns a [`ForeignHistory`].
//! [`ForeignHistory::report`] checks whether it is linearizable, or which isolation level its transactions have. The
//! text becomes calls and returns, then operations, then operations of a model.
//!
//! | format | looks like |
//! |---|---|
//! | Jepsen's operation maps in EDN (`history.edn`) | `{:process 0, :type :invoke, :f :write, :value 3}` |
//! | the same maps in JSON | `{"process":0,"type":"invoke","f":"put","key":"x","value":"1"}` |
//! | Jepsen's log, as on the console or in `jepsen.log`, of any version | `INFO [jepsen worker 4] jepsen.util: 4 :invoke :cas [1 3]` |
//! | Jepsen's `history.txt` | `4 :invoke :cas [1 3]` |
//! | Porcupine's key-value histories, which are EDN maps | `{:process 0, :type :ok, :f :append, :key "0", :value "x 0 0 y"}` |
//!
//! Maps follow one another, or are in a list, or in a list that is the field `history`, `operations`, `ops` or `events`
//! of another map.
//!
//! # Ignored input
//!
//! Input that can't be parsed is an error with a line number. Only the following is ignored:
//!
//! - The **nemesis**, which injects faults: every operation whose process is called `nemesis`, in any spelling.
//! - Fields of a map other than `process`, `type`, `f`, `key`, `value` and `error` (`time`, `index`, …). The order of
//!   lines is the order in time. Tags such as `#jepsen.history.Op` are skipped.
//! - In a log, colors, all lines that are not operations of `jepsen.util` or `jepsen.print`. A remark after a
//!   value is the `error`.
//! - The return value of a write, if it is nothing, `true`, `ok` or the argument of the call. Any other value is an
//!   error.
//!
//! # Semantics
//!
//! - The form of a file never changes a verdict.
//! - A **process** is a number or a name, and runs one operation at a time.
//! - `type` is `invoke`, then `ok`, `fail` or `info`. An operation with an `info` or without a return is open: it may
//!   take effect at any later time, or never.
//! - A **`fail`** means that the operation did not happen. An `info` with the `error` `maybe-closed` took effect
//!   before its return or never, unless it is a transaction.
//! - **Values** are equal if they are written alike: the number 1 differs from the text `"1"`. Keywords and symbols are
//!   words. Numbers may have any length, and 1.0 is 1.
//!
//! # Models
//!
//! | model | `f` and `value` |
//! |---|---|
//! | `register` | `read` returns the value; `write` is called with the new value |
//! | `cas-register` | also `cas`: `[from to]` |
//! | `kv` | `get`, `put`, `append`, `delete` under a `key`; a missing key reads as the empty text; `append` needs texts |
//! | `map` | `get`, `put`, `delete` of values under a `key`; a missing key reads as `nil`; `mget`, `getall` |
//! | `counter` | `add` of a whole number; `read` returns the sum |
//! | `set` | `add` (or `broadcast`) of an element; `read` returns all elements |
//! | `versioned` | `get` returns `[value version]`; `put` is called with `[value version]`, the version that it replaces |
//! | `store` | `get`, `put` (or `set`), `delete`, `exists` under a `key`; `put-for`, `mget`, `getall`, `size`, `list`, `clear`, `batch` |
//! | `cache` | the same as `store`, but the store may evict values to make room |
//! | `list-append` | `txn`: transactions such as `[[:r 3 [1 2]] [:append 3 4]]` |
//! | `rw-register` | `txn`: transactions such as `[[:r 3 1] [:w 3 4]]` |
//!
//! - If one operation has a `key`, all operations on a single key need one.
//! - `mget` returns `{key value}`. A key that it omits has no value. JSON can't write the key 1 in a map, so in a
//!   history with `mget` or `getall`, it is the same key as `"1"`.
//! - `map`: `mget` reads each key at an instant of its own. `getall` is not judged: it returns the data of one server,
//!   which may be stale.
//! - `versioned`: a `put` may return the version that it made. A `fail` with the `error` `version`, or `[version 3]`,
//!   found another version; one with `no-key` found no key.
//! - `store`: every operation is atomic. A `put-for` writes a value that may expire. A `batch` is a list
//!   such as `[[:put "a" 1] [:get "b" nil]]`. Writing `nil` deletes the key.
//! - `list-append` and `rw-register`: as for Elle, an operation is a transaction if its value is one, whatever its `f`.
//!   It needs no `process` and no call: without a call, it may have begun at any time. Writing `nil` deletes the key.
//!
//! The model is [`CheckOptions::model`], or else the one that the history names in a comment, as exports of this
//! project do, or else `counter` if the history has an `add`, or else `list-append` or `rw-register` if the history
//! has transactions with `append` or `w`, or else the first of `cas-register`, `kv`, `map` and `store`
//! that has all operations of the history. If none has them, or if reads return sets or maps that were never written,
//! the error says that the workload is not supported.
//!
//! A read of `nil` found no value. One exception: if the register has an initial value ([`CheckOptions::initial`]),
//! the result of such a read is unknown, as for Knossos. That doesn't apply to transactions.
//!
//! # Independent keys
//!
//! Jepsen's independent generator and Maelstrom's `lin-kv` write `[key value]` in place of a value. Each key is then a
//! register of its own. If no operation has a field `key`, the reader detects this form by the arguments of the calls:
//!
//! - A `read` of `[3 nil]` and a `cas` of `[3 [1 2]]` name a key. A `read` of `nil`, a `write` of `5` and a `cas` of
//!   `[1 2]` do not. A history that mixes both forms is an error.
//! - A `write` of `[3 5]` can be either, and follows the other operations. If none of them tells, it names a key.
//! - If all reads are called with `[3 5]`, as in histories in which a tool has filled in the answers, the form can't be
//!   detected. That is an error, and [`CheckOptions::keys`] must be set.

mod by_key;
mod call;
mod error;
mod event;
mod forms;
mod history;
mod judge;
mod log;
mod model;
mod operation_map;
mod reader;
mod report;
mod store;
mod syntax;
mod transactions;

pub use call::KeySource;
pub use error::Error;
pub use event::{Datum, Function};
pub use forms::MODEL_COMMENT;
pub use history::{End, ForeignHistory, ForeignOperation};
pub use judge::CheckOptions;
pub use model::ModelName;
pub use reader::Reader;
pub use report::{HistoryReport, Paragraph};
