//! The built-in functions on characters and strings, which `library/std/text.rs` declares.
//!
//! Each function burns fuel in proportion to the bytes that it reads.

use alloc::string::String;
use alloc::vec::Vec;

use crate::builtin::TextNative;
use crate::error::TrapResult;
use crate::fuel::Fuel;
use crate::value::Value;

/// Calls a built-in function. If it takes fewer than three arguments, the rest are ignored.
pub(super) fn call(native: TextNative, [first, second, third]: [&Value; 3], fuel: &mut Fuel) -> TrapResult<Value> {
    // Charge for the length of the input, except for `Substring`, which pays only for the length of its result.
    // Otherwise, splitting a string would take quadratic fuel.
    if !matches!(native, TextNative::Substring) {
        fuel.burn(first.len())?;
    }

    Ok(match native {
        TextNative::IsAlphabetic => first.char()?.is_alphabetic().into(),
        TextNative::IsNumeric => first.char()?.is_numeric().into(),
        TextNative::IsWhitespace => first.char()?.is_whitespace().into(),
        TextNative::IsUppercase => first.char()?.is_uppercase().into(),
        TextNative::IsLowercase => first.char()?.is_lowercase().into(),
        TextNative::Concat => concat(first.parts(), fuel)?,
        TextNative::AsBytes => Value::from_bytes(first.text()?.as_bytes()),
        TextNative::CheckedUtf8 => str::from_utf8(&first.bytes()?).ok().map(Value::from).into(),
        TextNative::CharList => first.text()?.chars().map(Value::from).collect::<Vec<_>>().into(),
        TextNative::Substring => {
            let part = first.text()?.get(second.index()?..third.index()?);
            fuel.burn(part.map_or(0, str::len))?;
            part.map(Value::from).into()
        }
        TextNative::MatchRanges => {
            fuel.burn(second.text()?.len())?;
            match_ranges(first.text()?, second.text()?, third.is_true())
        }
        TextNative::ToUppercase => first.text()?.to_uppercase().as_str().into(),
        TextNative::ToLowercase => first.text()?.to_lowercase().as_str().into(),
    })
}

fn concat(pieces: &[Value], fuel: &mut Fuel) -> TrapResult<Value> {
    let mut text = String::new();
    for piece in pieces {
        fuel.burn(piece.text()?.len())?;
        text += piece.text()?;
    }
    Ok(text.as_str().into())
}

/// Returns the byte offsets `(start, end)` of each non-overlapping occurrence of `part` in `text`.
fn match_ranges(text: &str, part: &str, is_backward: bool) -> Value {
    let range = |(start, _): (usize, &str)| Value::pair(start.into(), (start + part.len()).into());
    let ranges: Vec<Value> = if is_backward {
        text.rmatch_indices(part).map(range).collect()
    } else {
        text.match_indices(part).map(range).collect()
    };
    ranges.into()
}
