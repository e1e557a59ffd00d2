//! Serializes any state into a tree of values, for the inspector.
//!
//! The compiler generates code for each type that is serialized, and a server's state has hundreds of types. To keep
//! that code small, all intermediate values live in one shared [`Stack`], and every method returns only `()` or a
//! reference. That way, the generated code never has to move or drop a value.

use std::fmt::Display;

use serde::Serialize;
use serde::ser::{
    Error, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple, SerializeTupleStruct,
    SerializeTupleVariant, Serializer,
};

/// A serialized value.
pub(crate) enum SerdeValue {
    /// `()`, `None`, or a struct without fields.
    Nothing,
    Bool(bool),
    Number(i128),
    Text(String),
    /// A byte string, of which only the length is kept.
    Bytes(usize),
    List(Vec<SerdeValue>),
    Map(Vec<(SerdeValue, SerdeValue)>),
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
    One(Box<SerdeValue>),
    Unnamed(Vec<SerdeValue>),
    Named(Vec<(&'static str, SerdeValue)>),
}

impl Fields {
    /// Pairs the values with their names. `names` is empty for a tuple struct or a tuple variant.
    fn new(names: Vec<&'static str>, values: Vec<SerdeValue>) -> Self {
        if names.is_empty() {
            Self::Unnamed(values)
        } else {
            Self::Named(names.into_iter().zip(values).collect())
        }
    }
}

/// Serializes a value. `None` if its `Serialize` implementation returns an error, which derived ones don't.
pub(crate) fn serialize(value: &impl Serialize) -> Option<SerdeValue> {
    let mut stack = Stack::default();
    value.serialize(&mut stack).ok()?;
    stack.values.pop()
}

/// A serializer that builds values on a stack. A primitive is simply pushed. For a list, map or struct, the elements
/// are pushed first, and then replaced by one value that contains them.
#[derive(Default)]
struct Stack {
    /// Finished values that have not been moved into their parent yet.
    values: Vec<SerdeValue>,
    /// The compound values whose parts are still being serialized, the innermost last.
    open: Vec<Compound>,
}

#[expect(
    clippy::unnecessary_wraps,
    reason = "the methods of `Serializer` return these results directly"
)]
impl Stack {
    fn push(&mut self, value: SerdeValue) -> Result<(), Unserializable> {
        self.values.push(value);
        Ok(())
    }

    /// Wraps the top value in a newtype struct.
    fn wrap_in_struct(&mut self, name: &'static str) -> Result<(), Unserializable> {
        let fields = self.pop_as_only_field();
        self.push(SerdeValue::Struct { name, fields })
    }

    /// Wraps the top value in a newtype variant.
    fn wrap_in_variant(&mut self, name: &'static str) -> Result<(), Unserializable> {
        let fields = self.pop_as_only_field();
        self.push(SerdeValue::Variant { name, fields })
    }

    fn pop_as_only_field(&mut self) -> Fields {
        self.values
            .pop()
            .map_or(Fields::None, |value| Fields::One(value.into()))
    }

    /// Begins a compound value. Everything that is pushed until [`Self::finish`] becomes a part of it.
    fn begin(&mut self, kind: CompoundKind) -> Result<&mut Self, Unserializable> {
        self.open.push(Compound {
            first_part: self.values.len(),
            kind,
            field_names: Vec::new(),
        });
        Ok(self)
    }

    /// Records the name of the field that is about to be serialized.
    fn name_next_field(&mut self, name: &'static str) {
        if let Some(open) = self.open.last_mut() {
            open.field_names.push(name);
        }
    }

    /// Ends the innermost compound value: pops its elements or fields, and pushes one value that contains them.
    fn finish(&mut self) -> Result<(), Unserializable> {
        let Some(Compound {
            first_part,
            kind,
            field_names,
        }) = self.open.pop()
        else {
            return Ok(());
        };
        let mut parts = self.values.split_off(first_part);
        self.push(match kind {
            CompoundKind::List => SerdeValue::List(parts),
            CompoundKind::Map => {
                // Keys and values alternate on the stack.
                let mut entries = Vec::with_capacity(parts.len() / 2);
                while let Some(value) = parts.pop()
                    && let Some(key) = parts.pop()
                {
                    entries.push((key, value));
                }
                entries.reverse();
                SerdeValue::Map(entries)
            }
            CompoundKind::Struct(name) => SerdeValue::Struct {
                name,
                fields: Fields::new(field_names, parts),
            },
            CompoundKind::Variant(name) => SerdeValue::Variant {
                name,
                fields: Fields::new(field_names, parts),
            },
        })
    }
}

/// The error of a type that can't be serialized.
#[derive(Debug, thiserror::Error)]
#[error("this value can't be shown")]
struct Unserializable;

impl Error for Unserializable {
    fn custom<T: Display>(_: T) -> Self {
        Self
    }
}

/// Which kind of `SerdeValue` a `Compound` becomes when it is finished.
#[derive(Clone, Copy)]
enum CompoundKind {
    List,
    Map,
    Struct(&'static str),
    Variant(&'static str),
}

/// A compound value whose parts are being serialized.
struct Compound {
    /// The index of its first part in [`Stack::values`].
    first_part: usize,
    kind: CompoundKind,
    /// The names of the fields, if they have any.
    field_names: Vec<&'static str>,
}

/// Implements the methods that only convert a value and add it to the stack.
macro_rules! primitives {
    ($($method:ident($value:ident: $type:ty) => $converted:expr;)*) => {
        $(fn $method(self, $value: $type) -> Result<(), Unserializable> {
            self.push($converted)
        })*
    };
}

impl Serializer for &mut Stack {
    type Ok = ();
    type Error = Unserializable;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    primitives! {
        serialize_bool(value: bool) => SerdeValue::Bool(value);
        serialize_i8(value: i8) => SerdeValue::Number(value.into());
        serialize_i16(value: i16) => SerdeValue::Number(value.into());
        serialize_i32(value: i32) => SerdeValue::Number(value.into());
        serialize_i64(value: i64) => SerdeValue::Number(value.into());
        serialize_i128(value: i128) => SerdeValue::Number(value);
        serialize_u8(value: u8) => SerdeValue::Number(value.into());
        serialize_u16(value: u16) => SerdeValue::Number(value.into());
        serialize_u32(value: u32) => SerdeValue::Number(value.into());
        serialize_u64(value: u64) => SerdeValue::Number(value.into());
        serialize_u128(value: u128) => SerdeValue::Text(value.to_string());
        serialize_f32(_value: f32) => SerdeValue::Text("a number".into());
        serialize_f64(_value: f64) => SerdeValue::Text("a number".into());
        serialize_char(value: char) => SerdeValue::Text(value.into());
        serialize_str(value: &str) => SerdeValue::Text(value.into());
        serialize_bytes(value: &[u8]) => SerdeValue::Bytes(value.len());
        serialize_unit_struct(_name: &'static str) => SerdeValue::Nothing;
    }

    fn serialize_none(self) -> Result<(), Unserializable> {
        self.push(SerdeValue::Nothing)
    }

    fn serialize_unit(self) -> Result<(), Unserializable> {
        self.push(SerdeValue::Nothing)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<(), Unserializable> {
        value.serialize(self)
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, name: &'static str) -> Result<(), Unserializable> {
        self.push(SerdeValue::Variant {
            name,
            fields: Fields::None,
        })
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        value: &T,
    ) -> Result<(), Unserializable> {
        value.serialize(&mut *self)?;
        self.wrap_in_struct(name)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        name: &'static str,
        value: &T,
    ) -> Result<(), Unserializable> {
        value.serialize(&mut *self)?;
        self.wrap_in_variant(name)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, Unserializable> {
        self.begin(CompoundKind::List)
    }

    fn serialize_tuple(self, _: usize) -> Result<Self, Unserializable> {
        self.begin(CompoundKind::List)
    }

    fn serialize_tuple_struct(self, name: &'static str, _: usize) -> Result<Self, Unserializable> {
        self.begin(CompoundKind::Struct(name))
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        name: &'static str,
        _: usize,
    ) -> Result<Self, Unserializable> {
        self.begin(CompoundKind::Variant(name))
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, Unserializable> {
        self.begin(CompoundKind::Map)
    }

    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Self, Unserializable> {
        self.begin(CompoundKind::Struct(name))
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        name: &'static str,
        _: usize,
    ) -> Result<Self, Unserializable> {
        self.begin(CompoundKind::Variant(name))
    }
}

/// Implements serde's traits for sequences and tuples, whose elements have no names.
macro_rules! parts {
    ($($kind:ident::$method:ident)*) => {
        $(impl $kind for &mut Stack {
            type Ok = ();
            type Error = Unserializable;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Unserializable> {
                value.serialize(&mut **self)
            }

            fn end(self) -> Result<(), Unserializable> {
                self.finish()
            }
        })*
    };
}
parts!(SerializeSeq::serialize_element SerializeTuple::serialize_element);
parts!(SerializeTupleStruct::serialize_field SerializeTupleVariant::serialize_field);

/// Implements serde's traits for structs and struct variants, whose fields have names.
macro_rules! named_parts {
    ($($kind:ident)*) => {
        $(impl $kind for &mut Stack {
            type Ok = ();
            type Error = Unserializable;

            fn serialize_field<T: Serialize + ?Sized>(
                &mut self,
                name: &'static str,
                value: &T,
            ) -> Result<(), Unserializable> {
                self.name_next_field(name);
                value.serialize(&mut **self)
            }

            fn end(self) -> Result<(), Unserializable> {
                self.finish()
            }
        })*
    };
}
named_parts!(SerializeStruct SerializeStructVariant);

impl SerializeMap for &mut Stack {
    type Ok = ();
    type Error = Unserializable;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Unserializable> {
        key.serialize(&mut **self)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Unserializable> {
        value.serialize(&mut **self)
    }

    fn end(self) -> Result<(), Unserializable> {
        self.finish()
    }
}
