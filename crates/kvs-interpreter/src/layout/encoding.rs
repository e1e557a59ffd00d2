//! The methods of [`Layout`] that encode and decode values.
//!
//! The encoding is the one that `postcard` produces for the compiled type
//! (<https://postcard.jamesmunns.com/wire-format>). An interpreted store therefore writes the same bytes to disk as its
//! compiled version, and a value can be decoded as its compiled counterpart.

use alloc::string::String;
use alloc::vec::Vec;

use serde::de::DeserializeOwned;

use super::{Layout, Variant, find_variant};
use crate::error::{Trap, TrapResult};
use crate::fuel::Fuel;
use crate::integer::Integer;
use crate::value::Value;

/// The number of payload bits in each byte of a variable-length integer.
const VARINT_BITS: usize = 7;
/// The bit that is set in each byte of a variable-length integer except the last.
const CONTINUATION_BIT: u8 = 0x80;
/// How many unused slots in a list's allocation cost one unit of fuel when the list is encoded.
const SPARE_ITEMS_PER_FUEL: usize = 4;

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
                // Callers limit the memory of a value by limiting the fuel to encode it. A short list can keep a large
                // allocation alive, so its unused capacity has to cost fuel, too.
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
}

impl Variant {
    fn write(&self, value: &Value, bytes: &mut Vec<u8>, fuel: &mut Fuel) -> TrapResult<()> {
        for field in &self.fields {
            field.layout.write(value.part(field.index)?, bytes, fuel)?;
        }
        Ok(())
    }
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
