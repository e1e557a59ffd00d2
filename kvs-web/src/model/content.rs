//! Serializes any state into a tree of values, for the inspector.
//!
//! The compiler generates code for each type that is serialized, and a server's state has hundreds of types. To keep
//! that code small, this serializer keeps all its state on a stack: the generated code has nothing to move or to drop.

use std::fmt::{self, Display};

use serde::Serialize;
use serde::ser::{
    Error, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple, SerializeTupleStruct,
    SerializeTupleVariant, Serializer,
};

/// A serialized value.
pub(crate) enum Content {
    /// `()`, `None`, or a struct without fields.
    Nothing,
    Bool(bool),
    Number(i128),
    Text(String),
    /// The number of bytes.
    Bytes(usize),
    List(Vec<Content>),
    Map(Vec<(Content, Content)>),
    Struct {
        name: &'static str,
        fields: Fields,
    },
    Variant {
        name: &'static str,
        fields: Fields,
    },
}

/// The content of a struct or an enum's variant.
pub(crate) enum Fields {
    None,
    One(Box<Content>),
    Unnamed(Vec<Content>),
    Named(Vec<(&'static str, Content)>),
}

/// Serializes a value. None if its `Serialize` implementation returns an error, which derived ones don't.
pub(crate) fn content(value: &impl Serialize) -> Option<Content> {
    let mut stack = Stack::default();
    value.serialize(&mut stack).ok()?;
    stack.values.pop()
}

#[derive(Default)]
struct Stack {
    /// The values that are complete but not part of another one yet. Serializing a value adds it.
    values: Vec<Content>,
    /// The values whose parts are being serialized, the innermost last.
    open: Vec<Open>,
}

#[expect(clippy::unnecessary_wraps, reason = "the results of the methods of a serializer")]
impl Stack {
    fn add(&mut self, content: Content) -> Result<(), Refused> {
        self.values.push(content);
        Ok(())
    }

    /// Puts the last value into a struct or variant.
    fn wrap(&mut self, whole: Whole, name: &'static str) -> Result<(), Refused> {
        let fields = self.values.pop().map_or(Fields::None, |content| Fields::One(content.into()));
        self.add(whole.with_fields(name, fields))
    }

    /// Begins a value of several parts.
    fn begin(&mut self, whole: Whole, name: &'static str) -> Result<&mut Self, Refused> {
        self.open.push(Open { from: self.values.len(), whole, name, names: Vec::new() });
        Ok(self)
    }

    /// Names the next part.
    fn name(&mut self, name: &'static str) {
        if let Some(open) = self.open.last_mut() {
            open.names.push(name);
        }
    }

    /// Builds the value that was begun last from its parts.
    fn finish(&mut self) -> Result<(), Refused> {
        let Some(Open { from, whole, name, names }) = self.open.pop() else { return Ok(()) };
        let mut parts = self.values.split_off(from);
        self.add(match whole {
            Whole::List => Content::List(parts),
            Whole::Map => {
                let mut entries = Vec::with_capacity(parts.len() / 2);
                while let (Some(value), Some(key)) = (parts.pop(), parts.pop()) {
                    entries.push((key, value));
                }
                entries.reverse();
                Content::Map(entries)
            }
            _ if names.is_empty() => whole.with_fields(name, Fields::Unnamed(parts)),
            _ => whole.with_fields(name, Fields::Named(names.into_iter().zip(parts).collect())),
        })
    }
}

/// The error of a type that can't be serialized.
#[derive(Debug)]
struct Refused;

impl Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("this value can't be shown")
    }
}

impl std::error::Error for Refused {}

impl Error for Refused {
    fn custom<T: Display>(_: T) -> Self {
        Self
    }
}

/// The kind of value that is built from its parts when all of them are on the stack.
#[derive(Clone, Copy, PartialEq)]
enum Whole {
    List,
    Map,
    Struct,
    Variant,
}

impl Whole {
    fn with_fields(self, name: &'static str, fields: Fields) -> Content {
        if self == Self::Variant { Content::Variant { name, fields } } else { Content::Struct { name, fields } }
    }
}

/// A value of several parts, which are on the stack from `from` on.
struct Open {
    from: usize,
    whole: Whole,
    /// The name of the struct or variant.
    name: &'static str,
    /// The names of the fields, if they have any.
    names: Vec<&'static str>,
}

/// Implements the methods that only convert a value and add it to the stack.
macro_rules! add {
    ($($method:ident($value:ident: $type:ty) => $content:expr;)*) => {
        $(fn $method(self, $value: $type) -> Result<(), Refused> {
            self.add($content)
        })*
    };
}

impl Serializer for &mut Stack {
    type Ok = ();
    type Error = Refused;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    add! {
        serialize_bool(value: bool) => Content::Bool(value);
        serialize_i8(value: i8) => Content::Number(value.into());
        serialize_i16(value: i16) => Content::Number(value.into());
        serialize_i32(value: i32) => Content::Number(value.into());
        serialize_i64(value: i64) => Content::Number(value.into());
        serialize_u8(value: u8) => Content::Number(value.into());
        serialize_u16(value: u16) => Content::Number(value.into());
        serialize_u32(value: u32) => Content::Number(value.into());
        serialize_u64(value: u64) => Content::Number(value.into());
        serialize_f32(_value: f32) => Content::Text("a number".into());
        serialize_f64(_value: f64) => Content::Text("a number".into());
        serialize_char(value: char) => Content::Text(value.into());
        serialize_str(value: &str) => Content::Text(value.into());
        serialize_bytes(value: &[u8]) => Content::Bytes(value.len());
        serialize_unit_struct(_name: &'static str) => Content::Nothing;
    }

    fn serialize_none(self) -> Result<(), Refused> {
        self.add(Content::Nothing)
    }

    fn serialize_unit(self) -> Result<(), Refused> {
        self.add(Content::Nothing)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<(), Refused> {
        value.serialize(self)
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, name: &'static str) -> Result<(), Refused> {
        self.add(Content::Variant { name, fields: Fields::None })
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: &'static str, value: &T) -> Result<(), Refused> {
        value.serialize(&mut *self)?;
        self.wrap(Whole::Struct, name)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        name: &'static str,
        value: &T,
    ) -> Result<(), Refused> {
        value.serialize(&mut *self)?;
        self.wrap(Whole::Variant, name)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, Refused> {
        self.begin(Whole::List, "")
    }

    fn serialize_tuple(self, _: usize) -> Result<Self, Refused> {
        self.begin(Whole::List, "")
    }

    fn serialize_tuple_struct(self, name: &'static str, _: usize) -> Result<Self, Refused> {
        self.begin(Whole::Struct, name)
    }

    fn serialize_tuple_variant(self, _: &'static str, _: u32, name: &'static str, _: usize) -> Result<Self, Refused> {
        self.begin(Whole::Variant, name)
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, Refused> {
        self.begin(Whole::Map, "")
    }

    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Self, Refused> {
        self.begin(Whole::Struct, name)
    }

    fn serialize_struct_variant(self, _: &'static str, _: u32, name: &'static str, _: usize) -> Result<Self, Refused> {
        self.begin(Whole::Variant, name)
    }
}

/// Implements the traits for values whose parts have no names.
macro_rules! parts {
    ($($kind:ident::$method:ident)*) => {
        $(impl $kind for &mut Stack {
            type Ok = ();
            type Error = Refused;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Refused> {
                value.serialize(&mut **self)
            }

            fn end(self) -> Result<(), Refused> {
                self.finish()
            }
        })*
    };
}
parts!(SerializeSeq::serialize_element SerializeTuple::serialize_element);
parts!(SerializeTupleStruct::serialize_field SerializeTupleVariant::serialize_field);

/// Implements the traits for values whose parts have names.
macro_rules! named_parts {
    ($($kind:ident)*) => {
        $(impl $kind for &mut Stack {
            type Ok = ();
            type Error = Refused;

            fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Result<(), Refused> {
                self.name(name);
                value.serialize(&mut **self)
            }

            fn end(self) -> Result<(), Refused> {
                self.finish()
            }
        })*
    };
}
named_parts!(SerializeStruct SerializeStructVariant);

impl SerializeMap for &mut Stack {
    type Ok = ();
    type Error = Refused;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Refused> {
        key.serialize(&mut **self)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Refused> {
        value.serialize(&mut **self)
    }

    fn end(self) -> Result<(), Refused> {
        self.finish()
    }
}
