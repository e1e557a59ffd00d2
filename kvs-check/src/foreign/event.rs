use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::error::{short, unknown_workload};
pub use crate::Datum;
use crate::transactions::MicroOp;

pub(super) fn shown(datum: &Datum) -> String {
    short(&datum.to_string())
}

/// A call or a return, as it was read.
#[derive(Debug)]
pub(super) struct RawEvent {
    pub(super) process: Datum,
    pub(super) kind: EventType,
    pub(super) function: Function,
    pub(super) key: Option<Datum>,
    pub(super) value: Datum,
    /// The requests of a transaction, in place of the value.
    pub(super) requests: Option<Vec<MicroOp>>,
    pub(super) error: Option<Datum>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EventType {
    Invoke,
    Ok,
    /// The operation did not happen.
    Fail,
    Info,
}

impl EventType {
    pub(super) fn parse(word: &str) -> Result<Self, String> {
        match word {
            "invoke" => Ok(Self::Invoke),
            "ok" => Ok(Self::Ok),
            "fail" => Ok(Self::Fail),
            "info" => Ok(Self::Info),
            _ => Err(format!("unknown type `{}`: expected invoke, ok, fail or info", short(word))),
        }
    }
}

/// Returns the number or name of a client process. None for the nemesis, which injects faults.
pub(super) fn client(process: Datum) -> Result<Option<Datum>, String> {
    let is_fraction = |word: &str| word.contains('.') && word.parse::<f64>().is_ok();
    match process {
        Datum::Int(_) => Ok(Some(process)),
        Datum::Text(name) => Ok(named(&name)),
        Datum::Other(name) if !is_fraction(&name) => Ok(named(&name)),
        Datum::Nil => Err("`process` is missing".into()),
        other => Err(format!("`process` must be a whole number or a name, not {}", shown(&other))),
    }
}

fn named(name: &str) -> Option<Datum> {
    let name = name.strip_prefix(':').unwrap_or(name);
    (!name.eq_ignore_ascii_case("nemesis")).then(|| Datum::Other(name.into()))
}

macro_rules! functions {
    ($($function:ident $name:literal $([$alias:literal])?)*) => {
        /// The type of an operation.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Function { $(#[doc = concat!("`", $name, "`")] $function,)* }

        impl Function {
            pub(super) const ALL: &[Self] = &[$(Self::$function),*];

            /// Returns the name that is used in histories.
            pub fn name(self) -> &'static str {
                match self { $(Self::$function => $name),* }
            }

            fn named(word: &str) -> Option<Self> {
                match word { $($name $(| $alias)? => Some(Self::$function),)* _ => None }
            }
        }
    };
}

functions! {
    Read "read" ["r"]
    Write "write" ["w"]
    Cas "cas"
    Get "get"
    Put "put"
    Append "append"
    Delete "delete"
    Set "set"
    Exists "exists"
    Size "size"
    List "list" ["keys"]
    Clear "clear"
    Add "add" ["broadcast"]
    PutFor "put-for"
    GetMany "mget"
    GetAll "getall"
    Batch "batch"
    Txn "txn"
}

impl Function {
    pub(super) fn parse(word: &str) -> Result<Self, String> {
        Self::named(word).ok_or_else(|| {
            let all: Vec<&str> = Self::ALL.iter().map(|function| function.name()).collect();
            unknown_workload(&format!("`{}` is none of the operations {}", short(word), all.join(", ")))
        })
    }
    pub(super) fn has_key(self) -> bool {
        !matches!(self, Self::Size | Self::List | Self::Clear | Self::GetMany | Self::GetAll | Self::Batch | Self::Txn)
    }

    /// Whether an operation returns something about the data.
    pub(super) fn asks(self) -> bool {
        matches!(self, Self::Read | Self::Get | Self::Exists | Self::Delete | Self::Size | Self::List)
    }

    pub(super) fn expected(self, shape: &str, found: &Datum) -> String {
        format!("the value of `{}` must be {shape}, not {}", self.name(), shown(found))
    }
}
