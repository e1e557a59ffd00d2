//! Characters and their literals.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use crate::tests::same_as_rustc;

same_as_rustc! { escapes_in_literals_are_decoded:
    { ('a', '\'', '\u{e9}', '\x41', b'\n', "a\
        b\0\r", r"\n", r#"a"b"#, br"\", 0xE_u8, 1_usize) }
}

same_as_rustc! { characters_match_ranges:
    { ['7', 'f', 'G', 'é', ' '].map(|c| match c { '0'..='9' => 1, 'a'..='z' | 'A'..='Z' => 2, ' ' => 3, _ => 4 }) }
}

same_as_rustc! { characters_convert_to_and_from_numbers:
    { ((b'a' + 1) as char, 'é' as u32, 'é' as u8, char::from(66), u32::from('a'), 'a' < 'b', char::default()) }
    { ['a', 'Z', '7', 'é'].map(|c| (c.to_digit(16), c.is_digit(10), c.to_ascii_lowercase(), c.to_ascii_uppercase())) }
    { (char::from_digit(11, 16), char::from_digit(11, 10), char::from_u32(0xD800), char::from_u32(0xE9)) }
}

same_as_rustc! { characters_are_classified:
    { ['a', 'Z', '7', 'é', '\t', '½'].map(|c| (c.is_alphabetic(), c.is_numeric(), c.is_alphanumeric(), c.len_utf8())) }
    { ['a', 'Z', 'É', '\t'].map(|c| (c.is_whitespace(), c.is_uppercase(), c.is_lowercase(), c.is_ascii())) }
    { ['a', 'Z', '7', 'é'].map(|c| (c.is_ascii_digit(), c.is_ascii_hexdigit(), c.is_ascii_alphanumeric())) }
    {
        b"aZ7"
            .map(|b| (b.is_ascii_alphabetic(), b.is_ascii_lowercase(), b.is_ascii_uppercase(), b.to_ascii_uppercase()))
    }
}
