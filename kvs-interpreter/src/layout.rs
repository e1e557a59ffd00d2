//! The shape of a type's values, and their encoding.
//!
//! The bytes are those that `postcard` gives for the compiled type (<https://postcard.jamesmunns.com/wire-format>). So
//! a disk has the same content as under the compiled store, and a value can be decoded as its compiled counterpart.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use serde::de::DeserializeOwned;

use crate::error::{Position, Result, Trap, Trapping};
use crate::integer::Integer;
use crate::value::{Fuel, Tag, Value};

#[derive(Clone, Debug)]
pub(crate) enum Layout {
    Integer(Integer),
    Char,
    Text,
    /// The items, and their number if the type says it.
    List(Box<Layout>, Option<u32>),
    /// A struct or a tuple.
    Struct(Variant),
    Enum(Vec<Variant>),
    /// A `&mut`, which has no encoding.
    Mutable(Box<Layout>),
    /// A closure or an iterator, which has none either.
    Opaque,
    /// A type with an `impl` of the trait that the layout is made for. The function with this index calls it.
    Own(usize),
}

#[derive(Clone, Debug)]
pub(crate) struct Variant {
    pub(crate) name: String,
    pub(crate) at: Position,
    /// The tag of its values.
    pub(crate) tag: Tag,
    /// The tag in their encoding. It differs if it is written out, and in a [projection](Layout::project).
    pub(crate) encoded_tag: Tag,
    pub(crate) is_default: bool,
    /// Whether the store defines its type without deriving `Debug`.
    pub(crate) has_own_debug: bool,
    /// Whether all of its fields are [plain](Layout::is_plain). Finding that out could take longer than a step may.
    pub(crate) is_plain: bool,
    pub(crate) fields: Vec<Field>,
}

#[derive(Clone, Debug)]
pub(crate) struct Field {
    pub(crate) name: String,
    /// Its index among the parts of a value.
    pub(crate) index: usize,
    pub(crate) layout: Layout,
}

impl Layout {
    pub(crate) fn encode(&self, value: &Value, fuel: &mut Fuel) -> Trapping<Vec<u8>> {
        let mut bytes = Vec::new();
        self.write(value, &mut bytes, fuel)?;
        Ok(bytes)
    }

    /// Returns the compiled counterpart of a value of the library.
    pub(crate) fn to_compiled<T: DeserializeOwned>(&self, value: &Value, fuel: &mut Fuel) -> Trapping<T> {
        postcard::from_bytes(&self.encode(value, fuel)?).map_err(|_| Trap::invalid())
    }

    fn write(&self, value: &Value, bytes: &mut Vec<u8>, fuel: &mut Fuel) -> Trapping<()> {
        fuel.burn(1)?;
        match self {
            Self::Integer(integer) => write_integer(*integer, value.number()?, bytes),
            Self::Char => write_text(value.char()?.encode_utf8(&mut [0; 4]), bytes),
            Self::Text => {
                fuel.burn(value.text()?.len())?;
                write_text(value.text()?, bytes);
            }
            Self::List(layout, length) => {
                // The fuel measures the memory of a value, and a short list can keep that of a long one.
                fuel.burn(value.spare_capacity() / 4)?;
                if length.is_none() {
                    write_integer(Integer::Usize, value.parts().len() as i128, bytes);
                }
                for item in value.parts() {
                    layout.write(item, bytes, fuel)?;
                }
            }
            Self::Struct(variant) => variant.write(value, bytes, fuel)?,
            Self::Enum(variants) => {
                let variant = with_tag(variants, value.number()?).ok_or_else(Trap::invalid)?;
                write_integer(Integer::U32, variant.encoded_tag.into(), bytes);
                variant.write(value, bytes, fuel)?;
            }
            Self::Mutable(_) | Self::Opaque | Self::Own(_) => {
                return Err(Trap::not_covered("keeping a `&mut`, a closure or an iterator after a step"));
            }
        }
        Ok(())
    }

    /// Decodes a value from the first bytes, and leaves the others. None if they are no value of this type.
    pub(crate) fn decode(&self, bytes: &mut dyn Iterator<Item = u8>, fuel: &mut Fuel) -> Option<Value> {
        fuel.burn(1).ok()?;
        let variant = match self {
            Self::Integer(integer) => return read_integer(*integer, bytes).map(Value::Number),
            Self::Char => return Some(read_text(bytes)?.parse::<char>().ok()?.into()),
            Self::Text => return Some(Value::Text(read_text(bytes)?.into())),
            Self::List(layout, length) => {
                let length =
                    length.map_or_else(|| read_integer(Integer::Usize, bytes), |length| Some(length.into()))?;
                let items = (0..length).map(|_| layout.decode(bytes, fuel));
                return items.collect::<Option<Vec<_>>>().map(Value::from);
            }
            Self::Struct(variant) => variant,
            Self::Enum(variants) => {
                let tag = read_integer(Integer::U32, bytes)?;
                variants.iter().find(|variant| i128::from(variant.encoded_tag) == tag)?
            }
            Self::Mutable(_) | Self::Opaque | Self::Own(_) => return None,
        };
        let fields = variant.fields.iter().map(|field| field.layout.decode(bytes, fuel));
        Some(Value::data(variant.tag, fields.collect::<Option<_>>()?))
    }

    /// Returns the name of the first variant of an enum in a value.
    pub(crate) fn variant_name(&self, value: &Value) -> Option<&str> {
        match self {
            Self::Enum(variants) => Some(&with_tag(variants, value.number().ok()?)?.name),
            Self::Struct(Variant { fields, .. }) => {
                fields.iter().zip(value.parts()).find_map(|(field, part)| field.layout.variant_name(part))
            }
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

    /// Whether its values can be read as they are, because no part is a `&mut` or has [its own](Self::Own) code.
    pub(crate) fn is_plain(&self) -> bool {
        match self {
            Self::Mutable(_) | Self::Own(_) => false,
            Self::List(item, _) => item.is_plain(),
            _ => self.variants().iter().all(|variant| variant.is_plain),
        }
    }

    /// Returns the struct or the variant of a value.
    pub(crate) fn variant_of(&self, value: &Value) -> Option<&Variant> {
        match self {
            Self::Struct(variant) => Some(variant),
            Self::Enum(variants) => with_tag(variants, value.number().ok()?),
            _ => None,
        }
    }

    /// Whether a type of another text has the same values, with the same names and encodings.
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

    /// Returns a layout that encodes values of this type as values of the `original`, from which the reader has made
    /// it. Fields and variants are matched by name, and the added fields are left out.
    ///
    /// A variant that doesn't fit the original is an error if the projection `is_total`. Otherwise its values just have
    /// no encoding.
    pub(crate) fn project(&self, original: &Self, is_total: bool) -> Result<Self> {
        match (self, original) {
            (Self::Integer(own), Self::Integer(theirs)) if own == theirs => Ok(self.clone()),
            (Self::Char, Self::Char) | (Self::Text, Self::Text) => Ok(self.clone()),
            (Self::List(own, own_length), Self::List(theirs, length)) if length.is_none() || own_length == length => {
                Ok(Self::List(own.project(theirs, is_total)?.into(), *length))
            }
            (Self::Struct(own), Self::Struct(theirs)) => Ok(Self::Struct(own.project(theirs, is_total)?)),
            (Self::Enum(variants), Self::Enum(originals)) => {
                let mut projected = Vec::new();
                for own in variants {
                    let result = match originals.iter().find(|theirs| theirs.name == own.name) {
                        Some(theirs) => own.project(theirs, is_total),
                        None => Err(own.at.not_covered("a new variant in the state that it draws: add a field")),
                    };
                    if is_total || result.is_ok() {
                        projected.push(result?);
                    }
                }
                Ok(Self::Enum(projected))
            }
            _ => Err(Position::HIDDEN.not_covered("another type for the state that it draws")),
        }
    }
}

impl Variant {
    fn is_same(&self, other: &Self) -> bool {
        let mut fields = self.fields.iter().zip(&other.fields);
        (&self.name, self.tag, self.encoded_tag) == (&other.name, other.tag, other.encoded_tag)
            && self.fields.len() == other.fields.len()
            && fields.all(|(own, theirs)| own.name == theirs.name && own.layout.is_same(&theirs.layout))
    }

    fn write(&self, value: &Value, bytes: &mut Vec<u8>, fuel: &mut Fuel) -> Trapping<()> {
        for field in &self.fields {
            field.layout.write(value.part(field.index)?, bytes, fuel)?;
        }
        Ok(())
    }

    fn project(&self, original: &Self, is_total: bool) -> Result<Self> {
        let mut fields = Vec::new();
        for Field { name, layout, .. } in &original.fields {
            let changed = || self.at.error(format!("the pictures and checks read `{name}`: keep its name and type"));
            let own = self.fields.iter().find(|own| own.name == *name).ok_or_else(changed)?;
            match own.layout.project(layout, is_total) {
                Ok(layout) => fields.push(Field { name: name.clone(), index: own.index, layout }),
                Err(error) if error.line == Position::HIDDEN.line => return Err(changed()),
                Err(error) => return Err(error),
            }
        }
        Ok(Self { name: self.name.clone(), encoded_tag: original.encoded_tag, fields, ..*self })
    }
}

fn with_tag(variants: &[Variant], tag: i128) -> Option<&Variant> {
    let has_tag = |variant: &&Variant| i128::from(variant.tag) == tag;
    // A tag is the index of its variant, unless the enum writes it out.
    let at_index = usize::try_from(tag).ok().and_then(|index| variants.get(index));
    at_index.filter(has_tag).or_else(|| variants.iter().find(has_tag))
}

/// The bit of a byte that says that the number goes on.
const MORE: u8 = 0x80;

fn write_text(text: &str, bytes: &mut Vec<u8>) {
    write_integer(Integer::Usize, text.len() as i128, bytes);
    bytes.extend_from_slice(text.as_bytes());
}

fn read_text(bytes: &mut dyn Iterator<Item = u8>) -> Option<String> {
    let text = (0..read_integer(Integer::Usize, bytes)?).map(|_| bytes.next()).collect::<Option<_>>()?;
    String::from_utf8(text).ok()
}

/// Writes one byte as it is, and a wider number in groups of seven bits. A sign becomes the lowest bit.
fn write_integer(integer: Integer, number: i128, bytes: &mut Vec<u8>) {
    let mut bits = number.cast_unsigned();
    if integer.bits() > 8 {
        if integer.is_signed() {
            bits = ((number << 1) ^ (number >> 127)).cast_unsigned();
        }
        while bits >= MORE.into() {
            bytes.push(bits.to_le_bytes()[0] | MORE);
            bits >>= 7;
        }
    }
    bytes.push(bits.to_le_bytes()[0]);
}

fn read_integer(integer: Integer, bytes: &mut dyn Iterator<Item = u8>) -> Option<i128> {
    if integer.bits() == 8 {
        return integer.wrap(bytes.next()?.into());
    }
    let mut bits = 0;
    for shift in (0..integer.bits()).step_by(7) {
        let byte = bytes.next()?;
        bits |= u128::from(byte & !MORE) << shift;
        if byte & MORE == 0 {
            let mut number = bits.cast_signed();
            if integer.is_signed() {
                number = (bits >> 1).cast_signed() ^ -(number & 1);
            }
            return integer.contains(number).then_some(number);
        }
    }
    None
}
