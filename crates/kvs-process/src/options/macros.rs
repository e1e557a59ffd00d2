//! The macros that declare structs and enums of options, and the helpers that their expansions call.

use alloc::vec::Vec;

use super::{OptionSpec, Options};

/// Declares a struct of options, which the playground, URLs, schedules and `KVSServer::option` can set by name.
///
/// A field with `#[option(…)]` is an option: a `u32`, a `bool`, a [`Span`](crate::time::Span), or an enum declared with
/// [`choices!`](crate::options::choices). Its doc comment is the help that users see, and its default follows the type.
/// A field with `#[options(Type)]` is a nested struct of options, which are flattened into the outer struct's options.
///
/// ```
/// use kvs_process::options::{option, options};
///
/// options! {
///     /// Options of my store.
///     pub struct Quorums {
///         /// How many servers must store a write before it is confirmed.
///         #[option(option("w", "Write quorum").between(1, 9))]
///         pub w: u32 = 2,
///     }
/// }
/// ```
#[macro_export]
macro_rules! options {
    (
        $(#[$meta:meta])*
        $vis:vis struct $Name:ident {
            $(
                $(#[doc = $doc:literal])*
                $(#[option($option:expr)])?
                $(#[options($Nested:ty)])?
                pub $field:ident: $Type:ty = $default:expr,
            )*
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        $vis struct $Name {
            $($(#[doc = $doc])* pub $field: $Type,)*
        }

        impl Default for $Name {
            fn default() -> Self {
                Self { $($field: $default,)* }
            }
        }

        impl $crate::options::Options for $Name {
            fn specs(&self) -> $crate::options::Specs {
                const FIELDS: &[Option<$crate::options::OptionSpec>] =
                    $crate::options!(@table $([$($doc)*] $Type, [$($option)?] [$($Nested)?];)*);
                $crate::options::specs_of_fields(FIELDS, &[$($(&self.$field as &$Nested,)?)*])
            }

            fn get(&self, option: &str) -> Option<$crate::options::OptionValue> {
                $($(if option == const { $option.name } {
                    return Some($crate::options::OptionType::to_value(self.$field));
                })?)*
                // Not a field of this struct, so try each nested struct in turn.
                None$($(.or_else(|| <$Nested as $crate::options::Options>::get(&self.$field, option)))?)*
            }

            fn set(&mut self, option: &str, value: $crate::options::OptionValue) {
                $($(if option == const { $option.name } {
                    self.$field = $crate::options::OptionType::from_value(value).unwrap_or(self.$field);
                })?)*
                $($(<$Nested as $crate::options::Options>::set(&mut self.$field, option, value);)?)*
            }
        }
    };

    // Builds the table for `specs_of_fields`: `Some(spec)` for each option, and `None` for each nested struct.
    (@table $($docs:tt $Type:ty, [$($option:expr)?] [$($Nested:ty)?];)*) => {
        &[$(
            $(Some($option.of_field::<$Type>($crate::options!(@text $docs))),)?
            $($crate::options!(@none $Nested),)?
        )*]
    };

    // Expands to `None`. `$Nested` is only passed because the `$(…)?` repetition around the call has to mention it.
    (@none $Nested:ty) => { None };

    // Joins the lines of a doc comment.
    (@text [$($doc:literal)*]) => { concat!($($doc),*) };
}

/// An alias for use in macro expansions, because `Vec` is not in the prelude of `no_std` crates.
#[doc(hidden)]
pub type Specs = Vec<&'static OptionSpec>;

/// Returns the options of a struct in the order of its fields. Each `None` in `fields` is replaced by the options of
/// the next struct in `nested`.
#[doc(hidden)]
pub fn specs_of_fields(fields: &'static [Option<OptionSpec>], nested: &[&dyn Options]) -> Specs {
    let mut specs = Vec::with_capacity(fields.len());
    let mut nested = nested.iter();
    for field in fields {
        if let Some(option) = field {
            specs.push(option);
        } else if let Some(options) = nested.next() {
            specs.extend(options.specs());
        }
    }
    specs
}

/// Declares an enum whose variants are the values of an option.
///
/// A variant is written as `Variant = ("name", "Label")`, with its name in URLs and its label in the playground. A
/// variant that has options of its own is written as `Variant(Type = default) = ("name", "Label")`.
#[macro_export]
macro_rules! choices {
    (
        $(#[$meta:meta])*
        $vis:vis enum $Name:ident {
            $($(#[$about:meta])* $Variant:ident $(($Inner:ty = $inner:expr))? = ($name:literal, $label:literal),)*
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        $vis enum $Name {
            $($(#[$about])* $Variant $(($Inner))?,)*
        }

        impl $crate::options::OptionType for $Name {
            const KIND: $crate::options::OptionKind = $crate::options::OptionKind::Choice(&[$(($name, $label)),*]);

            fn to_value(self) -> $crate::options::OptionValue {
                $crate::options::OptionValue::Choice(match self { $(Self::$Variant { .. } => $name,)* })
            }

            fn from_value(value: $crate::options::OptionValue) -> Option<Self> {
                match value {
                    $($crate::options::OptionValue::Choice($name) => Some(Self::$Variant $(($inner))?),)*
                    _ => None,
                }
            }
        }
    };
}

#[doc(no_inline)]
pub use choices;
#[doc(no_inline)]
pub use options;
