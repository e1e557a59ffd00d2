//! Run-time descriptions of types, and the binary encoding of values.
//!
//! A [`Value`] doesn't know its type, so code that encodes or prints it walks a [`Layout`] alongside. The encoding is
//! the one that `postcard` produces for the compiled type (<https://postcard.jamesmunns.com/wire-format>). An
//! interpreted store therefore writes the same bytes to disk as its compiled version, and a value can be decoded as its
//! compiled counterpart.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use serde::de::DeserializeOwned;

use crate::error::{Result, SourcePosition, Trap, TrapResult};
use crate::fuel::Fuel;
use crate::integer::Integer;
use crate::value::{Discriminant, Value};

/// The number of payload bits in each byte of a variable-length integer.
const VARINT_BITS: usize = 7;
/// The bit that is set in each byte of a variable-length integer except the last.
const CONTINUATION_BIT: u8 = 0x80;
/// Encoding a list costs one unit of fuel for this many unused slots in its allocation.
const SPARE_ITEMS_PER_FUEL: usize = 4;

/// The structure of a type.
#[derive(Clone, Debug)]
pub(crate) enum Layout {
    Integer(Integer),
    Char,
    Text,
    /// The layout of the items, and the length if the type is an array.
    List(Box<Layout>, Option<u32>),
    /// A struct or a tuple.
    Struct(Variant),
    Enum(Vec<Variant>),
    /// A `&mut`, which has no encoding.
    Mutable(Box<Layout>),
    /// A closure or an iterator, which has no encoding.
    Opaque,
    /// In a layout built for a trait such as `Ord`: a type with a handwritten `impl` of that trait. Holds the ID of the
    /// function that calls the `impl`.
    Override(usize),
}

/// An enum variant, or the only variant of a struct or a tuple.
#[derive(Clone, Debug)]
pub(crate) struct Variant {
    pub(crate) name: String,
    pub(crate) at: SourcePosition,
    /// The tag that a [`Value`] of this variant has.
    pub(crate) tag: Discriminant,
    /// The tag in the encoding. It can differ from `tag` with explicit discriminants, and in a
    /// [projection](Layout::project).
    pub(crate) encoded_tag: Discriminant,
    pub(crate) is_default: bool,
    /// Whether this is a user-defined type that doesn't derive `Debug`.
    pub(crate) has_own_debug: bool,
    /// Whether all fields are [plain](Layout::is_plain). This is cached because walking a large type is slow.
    pub(crate) is_plain: bool,
    pub(crate) fields: Vec<Field>,
}

#[derive(Clone, Debug)]
pub(crate) struct Field {
    pub(crate) name: String,
    /// The field's index in [`Value::parts`].
    pub(crate) index: usize,
    pub(crate) layout: Layout,
}

/// What [`Layout::project`] does with an enum variant that doesn't fit the original type.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Projection {
    /// The projection fails.
    Total,
    /// The variant is left out, so its values can't be encoded.
    Partial,
}

impl Layout {
    pub(crate) fn encode(&self, value: &Value, fuel: &mut Fuel) -> TrapResult<Vec<u8>> {
        let mut bytes = Vec::new();
        self.write(value, &mut bytes, fuel)?;
        Ok(bytes)
    }

    /// Converts a value to the compiled type `T`, which must have the same encoding.
    pub(crate) fn to_compiled<T: DeserializeOwned>(&self, value: &Value, fuel: &mut Fuel) -> TrapResult<T> {
        postcard::from_bytes(&self.encode(value, fuel)?).map_err(|_| Trap::invalid())
    }

    fn write(&self, value: &Value, bytes: &mut Vec<u8>, fuel: &mut Fuel) -> TrapResult<()> {
        fuel.burn(1)?;
        match self {
            Self::Integer(integer) => write_integer(*integer, value.number()?, bytes),
            Self::Char => write_text(value.char()?.encode_utf8(&mut [0; 4]), bytes),
            Self::Text => {
                fuel.burn(value.text()?.len())?;
                write_text(value.text()?, bytes);
            }
            Self::List(layout, length) => {
                // Callers use the fuel to limit the memory of a value, and a short list can keep a large allocation
                // alive.
                fuel.burn(value.spare_capacity() / SPARE_ITEMS_PER_FUEL)?;
                if length.is_none() {
                    write_integer(Integer::Usize, value.parts().len() as i128, bytes);
                }
                for item in value.parts() {
                    layout.write(item, bytes, fuel)?;
                }
            }
            Self::Struct(variant) => variant.write(value, bytes, fuel)?,
            Self::Enum(variants) => {
                let variant = find_variant(variants, value.number()?).ok_or_else(Trap::invalid)?;
                write_integer(Integer::U32, variant.encoded_tag.into(), bytes);
                variant.write(value, bytes, fuel)?;
            }
            Self::Mutable(_) | Self::Opaque | Self::Override(_) => {
                return Err(Trap::not_covered(
                    "keeping a `&mut`, a closure or an iterator after a step",
                ));
            }
        }
        Ok(())
    }

    /// Decodes a value, consuming only the bytes that it needs. Returns `None` if they are invalid or the fuel runs
    /// out.
    pub(crate) fn decode(&self, bytes: &mut dyn Iterator<Item = u8>, fuel: &mut Fuel) -> Option<Value> {
        fuel.burn(1).ok()?;
        let variant = match self {
            Self::Integer(integer) => return read_integer(*integer, bytes).map(Value::Number),
            Self::Char => return Some(read_text(bytes)?.parse::<char>().ok()?.into()),
            Self::Text => return Some(Value::Text(read_text(bytes)?.into())),
            Self::List(layout, length) => {
                let length = match length {
                    Some(length) => i128::from(*length),
                    None => read_integer(Integer::Usize, bytes)?,
                };
                let items = (0..length).map(|_| layout.decode(bytes, fuel));
                return items.collect::<Option<Vec<_>>>().map(Value::from);
            }
            Self::Struct(variant) => variant,
            Self::Enum(variants) => {
                let tag = read_integer(Integer::U32, bytes)?;
                variants.iter().find(|variant| i128::from(variant.encoded_tag) == tag)?
            }
            Self::Mutable(_) | Self::Opaque | Self::Override(_) => return None,
        };
        let fields = variant.fields.iter().map(|field| field.layout.decode(bytes, fuel));
        Some(Value::data(variant.tag, fields.collect::<Option<_>>()?))
    }

    /// Returns the variant name of an enum value. For a struct, uses the first enum found in its fields.
    pub(crate) fn variant_name(&self, value: &Value) -> Option<&str> {
        match self {
            Self::Enum(variants) => Some(&find_variant(variants, value.number().ok()?)?.name),
            Self::Struct(Variant { fields, .. }) => fields
                .iter()
                .zip(value.parts())
                .find_map(|(field, part)| field.layout.variant_name(part)),
            _ => None,
        }
    }

    fn variants(&self) -> &[Variant] {
        match self {
            Self::Struct(variant) => core::slice::from_ref(variant),
            Self::Enum(variants) => variants,
            _ => &[],
        }
    }

    /// Whether values of this type can be read without the machine, because they contain no `&mut` and no
    /// [`Self::Override`].
    pub(crate) fn is_plain(&self) -> bool {
        match self {
            Self::Mutable(_) | Self::Override(_) => false,
            Self::List(item, _) => item.is_plain(),
            _ => self.variants().iter().all(|variant| variant.is_plain),
        }
    }

    /// Returns the struct or the variant of a value.
    pub(crate) fn variant_of(&self, value: &Value) -> Option<&Variant> {
        match self {
            Self::Struct(variant) => Some(variant),
            Self::Enum(variants) => find_variant(variants, value.number().ok()?),
            _ => None,
        }
    }

    /// Whether a type from another program has the same structure, names and encoding.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Integer(own), Self::Integer(theirs)) => own == theirs,
            (Self::Char, Self::Char) | (Self::Text, Self::Text) => true,
            (Self::List(own, own_length), Self::List(theirs, length)) => own_length == length && own.is_same(theirs),
            (Self::Struct(own), Self::Struct(theirs)) => own.is_same(theirs),
            (Self::Enum(own), Self::Enum(theirs)) => {
                own.len() == theirs.len() && own.iter().zip(theirs).all(|(own, theirs)| own.is_same(theirs))
            }
            _ => false,
        }
    }

    /// Returns a layout that encodes values of this type as if they had the type `original`.
    ///
    /// This lets compiled code read a type that the reader has edited. Fields and variants are matched by name, and
    /// added fields are left out.
    pub(crate) fn project(&self, original: &Self, projection: Projection) -> Result<Self> {
        match (self, original) {
            (Self::Integer(own), Self::Integer(theirs)) if own == theirs => Ok(self.clone()),
            (Self::Char, Self::Char) | (Self::Text, Self::Text) => Ok(self.clone()),
            (Self::List(own, own_length), Self::List(theirs, length)) if length.is_none() || own_length == length => {
                Ok(Self::List(own.project(theirs, projection)?.into(), *length))
            }
            (Self::Struct(own), Self::Struct(theirs)) => Ok(Self::Struct(own.project(theirs, projection)?)),
            (Self::Enum(variants), Self::Enum(originals)) => {
                let mut projected = Vec::new();
                for own in variants {
                    let result = match originals.iter().find(|theirs| theirs.name == own.name) {
                        Some(theirs) => own.project(theirs, projection),
                        None => Err(own
                            .at
                            .not_covered("a new variant in the state that it draws: add a field")),
                    };
                    match result {
                        Ok(variant) => projected.push(variant),
                        Err(error) if projection == Projection::Total => return Err(error),
                        Err(_) => {}
                    }
                }
                Ok(Self::Enum(projected))
            }
            _ => Err(SourcePosition::HIDDEN.not_covered("another type for the state that it draws")),
        }
    }
}

impl Variant {
    fn is_same(&self, other: &Self) -> bool {
        let mut fields = self.fields.iter().zip(&other.fields);
        self.name == other.name
            && self.tag == other.tag
            && self.encoded_tag == other.encoded_tag
            && self.fields.len() == other.fields.len()
            && fields.all(|(own, theirs)| own.name == theirs.name && own.layout.is_same(&theirs.layout))
    }

    fn write(&self, value: &Value, bytes: &mut Vec<u8>, fuel: &mut Fuel) -> TrapResult<()> {
        for field in &self.fields {
            field.layout.write(value.part(field.index)?, bytes, fuel)?;
        }
        Ok(())
    }

    fn project(&self, original: &Self, projection: Projection) -> Result<Self> {
        let mut fields = Vec::new();
        for Field { name, layout, .. } in &original.fields {
            let changed = || {
                self.at
                    .error(format!("the pictures and checks read `{name}`: keep its name and type"))
            };
            let own = self.fields.iter().find(|own| own.name == *name).ok_or_else(changed)?;
            match own.layout.project(layout, projection) {
                Ok(layout) => fields.push(Field {
                    name: name.clone(),
                    index: own.index,
                    layout,
                }),
                Err(error) if error.line == SourcePosition::HIDDEN.line => return Err(changed()),
                Err(error) => return Err(error),
            }
        }
        Ok(Self {
            name: self.name.clone(),
            encoded_tag: original.encoded_tag,
            fields,
            ..*self
        })
    }
}

fn find_variant(variants: &[Variant], tag: i128) -> Option<&Variant> {
    let has_tag = |variant: &&Variant| i128::from(variant.tag) == tag;
    // Try the common case first: without explicit discriminants, a tag is the index of its variant.
    let at_index = usize::try_from(tag).ok().and_then(|index| variants.get(index));
    at_index.filter(has_tag).or_else(|| variants.iter().find(has_tag))
}

fn write_text(text: &str, bytes: &mut Vec<u8>) {
    write_integer(Integer::Usize, text.len() as i128, bytes);
    bytes.extend_from_slice(text.as_bytes());
}

fn read_text(bytes: &mut dyn Iterator<Item = u8>) -> Option<String> {
    let length = read_integer(Integer::Usize, bytes)?;
    let text = (0..length).map(|_| bytes.next()).collect::<Option<_>>()?;
    String::from_utf8(text).ok()
}

/// Writes an 8-bit integer as a single byte, and any wider type as a variable-length integer, low bits first.
fn write_integer(integer: Integer, number: i128, bytes: &mut Vec<u8>) {
    let mut bits = number.cast_unsigned();
    if integer.bits() > 8 {
        if integer.is_signed() {
            // Zigzag encoding moves the sign to the lowest bit, which keeps small negative numbers short.
            bits = ((number << 1) ^ (number >> 127)).cast_unsigned();
        }
        while bits >= CONTINUATION_BIT.into() {
            bytes.push(bits.to_le_bytes()[0] | CONTINUATION_BIT);
            bits >>= VARINT_BITS;
        }
    }
    bytes.push(bits.to_le_bytes()[0]);
}

fn read_integer(integer: Integer, bytes: &mut dyn Iterator<Item = u8>) -> Option<i128> {
    if integer.bits() == 8 {
        return integer.wrap(bytes.next()?.into());
    }

    let mut bits = 0;
    for shift in (0..integer.bits()).step_by(VARINT_BITS) {
        let byte = bytes.next()?;
        bits |= u128::from(byte & !CONTINUATION_BIT) << shift;
        if byte & CONTINUATION_BIT == 0 {
            let mut number = bits.cast_signed();
            if integer.is_signed() {
                // Undo the zigzag encoding.
                number = (bits >> 1).cast_signed() ^ -(number & 1);
            }
            return integer.contains(number).then_some(number);
        }
    }
    None
}
