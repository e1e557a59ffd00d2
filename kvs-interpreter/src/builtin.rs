//! The functions that the interpreter's library declares without a body.
//!
//! The machine implements each [`Native`] itself, and passes each [`HostCall`] on to the simulated server. The type
//! checker finds the variant by parsing the function's name, so the signature of [`Native::ReplaceBetween`], for
//! example, is that of `fn replace_between` in the folder `library`.

use strum::EnumString;

/// A function of `library/std` that is built into the machine.
#[derive(Clone, Copy, EnumString)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum Native {
    /// Returns its argument. Values are untyped and copied on write, so this also implements `clone` and conversions.
    #[strum(
        serialize = "identity",
        serialize = "clone",
        serialize = "from",
        serialize = "to_vec"
    )]
    Identity,
    Panic,
    NotCovered,
    Encode,
    Decode,
    LengthOf,

    // Derived traits, formatting and hashing.
    Default,
    Eq,
    PartialCmp,
    Cmp,
    Display,
    Debug,
    DebugPretty,
    DebugLenient,
    HashedBytes,
    SipHash,

    #[strum(disabled)]
    Integer(IntegerNative),
    #[strum(disabled)]
    Text(TextNative),

    // Lists and maps.
    Len,
    Between,
    Push,
    ReplaceBetween,
    Locate,
    LocateEqual,
    Shuffled,

    // Iterators.
    Iter,
    Numbers,
    FromFn,
    Map,
    Filter,
    Zipped,
    Chained,
    Rev,
    Skip,
    Next,
    NextBack,
    Peek,
    Remaining,
    Duplicate,
}

/// A native function of `library/std/number.rs`.
#[derive(Clone, Copy, EnumString)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum IntegerNative {
    MinValue,
    MaxValue,
    WidthOf,
    CountSetBits,
    Fit,
    CheckedAdd,
    CheckedSub,
    CheckedMul,
    WrappingAdd,
    WrappingSub,
    WrappingMul,
}

/// A native function of `library/std/text.rs`.
#[derive(Clone, Copy, EnumString)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum TextNative {
    IsAlphabetic,
    IsNumeric,
    IsWhitespace,
    IsUppercase,
    IsLowercase,
    Concat,
    AsBytes,
    #[strum(serialize = "checked_utf8")]
    CheckedUtf8,
    CharList,
    Substring,
    MatchRanges,
    ToUppercase,
    ToLowercase,
}

/// A trait that a native function implements as `derive` would, except for types that have a handwritten `impl`.
#[derive(Clone, Copy)]
pub(crate) struct Overridable {
    pub(crate) of_trait: &'static str,
    /// The name of the generic library function through which the machine calls a handwritten `impl`.
    pub(crate) adapter: &'static str,
}

impl Native {
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        name.parse()
            .or_else(|_| name.parse().map(Self::Integer))
            .or_else(|_| name.parse().map(Self::Text))
            .ok()
    }

    /// Returns the trait whose handwritten `impl`s this function has to respect, if any.
    pub(crate) fn overridable(self) -> Option<Overridable> {
        let (of_trait, adapter) = match self {
            Self::Default => ("Default", "own_default"),
            Self::Eq | Self::LocateEqual => ("PartialEq", "own_eq"),
            Self::PartialCmp => ("PartialOrd", "own_partial_cmp"),
            Self::Cmp | Self::Locate => ("Ord", "own_cmp"),
            Self::Display => ("Display", "own_display"),
            Self::Debug | Self::DebugLenient => ("Debug", "own_debug"),
            Self::DebugPretty => ("Debug", "own_debug_pretty"),
            Self::HashedBytes => ("Hash", "own_hash"),
            _ => return None,
        };
        Some(Overridable { of_trait, adapter })
    }

    /// Whether this is a comparison, which needs a layout only if the values contain a `&mut` or a handwritten `impl`.
    pub(crate) fn compares(self) -> bool {
        matches!(
            self,
            Self::Eq | Self::PartialCmp | Self::Cmp | Self::Locate | Self::LocateEqual
        )
    }

    /// Whether the function needs the layout of its type argument, even though it isn't
    /// [overridable](Self::overridable).
    pub(crate) fn needs_layout(self) -> bool {
        matches!(self, Self::Integer(_) | Self::Encode | Self::Decode | Self::LengthOf)
    }
}

/// A function through which a program reaches the outside world. Most are declared in `library/zoo.rs`.
#[derive(Clone, Copy, PartialEq, Eq, EnumString)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum HostCall {
    Me,
    Servers,
    Options,
    Incarnation,
    Now,
    WallClock,
    RandomBelow,
    HashSeed,
    Rule,
    SendMessage,
    SendReply,
    SendRedirect,
    #[strum(serialize = "start_timer")]
    SetTimer,
    CancelTimer,
    Save,
    Load,
    Read,
    Append,
    Remove,
    Truncate,
    Rename,
    Sync,
    SyncDirectory,
}

impl HostCall {
    pub(crate) fn writes_file(self) -> bool {
        matches!(
            self,
            Self::Append | Self::Remove | Self::Truncate | Self::Rename | Self::Sync | Self::SyncDirectory
        )
    }
}
