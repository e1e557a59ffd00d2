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
    /// Stops the program because it uses a feature that the interpreter doesn't support.
    NotCovered,
    Encode,
    Decode,
    /// Returns the `N` of an array type `[T; N]`.
    LengthOf,

    // Derived traits, formatting and hashing.
    Default,
    Eq,
    PartialCmp,
    Cmp,
    Display,
    Debug,
    DebugPretty,
    /// Like `Debug`, but needn't match the output of compiled code. It is only used in panic messages.
    DebugLenient,
    /// Returns the bytes that `Hash` would feed to a hasher.
    HashedBytes,
    SipHash,

    #[strum(disabled)]
    Integer(IntegerNative),
    #[strum(disabled)]
    Text(TextNative),

    // Lists and maps.
    Len,
    /// `&list[start..end]`.
    Between,
    Push,
    /// Replaces a range of a list, like `Vec::splice`.
    ReplaceBetween,
    /// Finds a key in a `BTreeMap`.
    Locate,
    /// Finds a key in a `HashMap`.
    LocateEqual,
    /// Returns the order in which a `HashMap` iterates over its entries.
    Shuffled,

    // Iterators.
    Iter,
    /// Iterates over a range of integers.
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
    /// Returns the number of items that an iterator has left.
    Remaining,
    /// Clones an iterator.
    Duplicate,
}

/// A native function of `library/std/number.rs`.
#[derive(Clone, Copy, EnumString)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum IntegerNative {
    MinValue,
    MaxValue,
    /// Returns the number of bits of a type.
    WidthOf,
    CountSetBits,
    /// Converts a number to another integer type, or returns `None` if it is out of range.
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

/// A trait, such as `PartialEq`, that a native function implements the way `derive` would. A type can override that
/// behavior with a handwritten `impl`.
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

    /// Returns the trait that this function implements, if a type can override the function with a handwritten `impl`
    /// of that trait.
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

    /// Whether the function compares values. A comparison can save time by ignoring the type of the values, unless they
    /// contain a `&mut` or a type with a handwritten `impl` of the comparison.
    pub(crate) fn compares(self) -> bool {
        matches!(
            self,
            Self::Eq | Self::PartialCmp | Self::Cmp | Self::Locate | Self::LocateEqual
        )
    }

    /// Whether the function needs to know the [`Layout`](crate::layout::Layout) of its type argument at run time.
    /// [Overridable](Self::overridable) functions get a layout anyway, and aren't listed here.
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
    Explain,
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
