//! The methods of `str` and `String`.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::str::FromStr;

use crate::tests::same_as_rustc;

same_as_rustc! { positions_count_bytes:
    {
        let s = "aé b";
        (s.len(), s.chars().rev().collect::<String>(), s.char_indices().collect::<Vec<_>>(), s.is_ascii())
    }
    {
        let s = String::from("aéb");
        (s[1..].to_owned(), s.get(..2).is_none(), s.split_at(3).1.len(), s.bytes().count())
    }
    {
        let mut s = String::new();
        s.push_str("äb");
        (s.len(), s.as_str().starts_with("ä"), s.bytes().last(), s)
    }
}

same_as_rustc! { slicing_inside_a_character_panics:
    { "aéb"[..2].len() }
}

same_as_rustc! { case_is_converted:
    { ("Straße".to_uppercase(), "ÉA".to_lowercase(), "éa".to_ascii_uppercase(), "Ab".eq_ignore_ascii_case("aB")) }
}

same_as_rustc! { strings_are_split:
    {
        let s = "a,,b,";
        (s.split(',').collect::<Vec<_>>(), s.rsplit(",").collect::<Vec<_>>(), s.matches(',').count())
    }
    { [0, 1, 2, 9].map(|count| "a=b=c".splitn(count, '=').collect::<Vec<_>>()) }
    { ("ab".split("").collect::<Vec<_>>(), "".split(',').count(), "a1b;c".split(['1', ';']).collect::<Vec<_>>()) }
    {
        (
            " a \t b\n".split_whitespace().collect::<Vec<_>>(),
            ["a\r\n\nb\r", "a\n", ""].map(|s| s.lines().collect::<Vec<_>>()),
        )
    }
    {
        let s = "k=v=w";
        (s.split_once('='), s.rsplit_once("="), s.strip_prefix("k"), s.strip_suffix('='), s.contains(""))
    }
}

same_as_rustc! { patterns_are_found:
    {
        let s = "aaa";
        (s.find("aa"), s.rfind("aa"), s.rfind(|c: char| c < 'b'), s.find('b'), s.ends_with("aa"))
    }
    {
        let part = String::from("a");
        ("ab".starts_with(&part), "".starts_with(""), "ba".starts_with(char::is_numeric))
    }
    { ("seat".contains("ea"), "seat".contains("x"), "".contains(""), "seat".ends_with("at")) }
}

same_as_rustc! { patterns_are_trimmed_or_replaced:
    {
        let s = " xax  ";
        (s.trim(), s.trim_start(), s.trim_end(), s.trim().trim_matches('x'), "   ".trim())
    }
    {
        (
            "ababa".trim_start_matches("ab"),
            "ababa".trim_end_matches("ba"),
            "a-b-".replace('-', "+="),
            "ab".replace("", "-"),
        )
    }
}

same_as_rustc! { string_is_edited_in_place:
    {
        let mut s = String::with_capacity(1) + "a" + &"b".to_string();
        s += "é";
        s.push('d');
        s.insert(0, 'x');
        s.insert_str(1, "y");
        s.extend(['e', 'f']);
        (
            s.pop(),
            s.remove(4),
            {
                s.truncate(3);
                s.clone()
            },
            {
                s.clear();
                s
            },
        )
    }
    {
        let mut s = String::from("a, b");
        s.retain(|c| !c.is_ascii_punctuation() && !c.is_ascii_whitespace());
        s
    }
}

same_as_rustc! { strings_are_joined:
    {
        (
            ["a", "b"].concat(),
            ["a", "b"].iter().map(ToString::to_string).collect::<Vec<_>>().join("-"),
            String::from('c'),
        )
    }
    { (["a", "", "b"].join(", "), Vec::<String>::new().join("-")) }
    { ("ab".repeat(3).len(), "ab".repeat(0).is_empty()) }
}

same_as_rustc! { strings_convert_to_and_from_bytes:
    {
        (
            String::from_utf8(vec![255]).is_err(),
            std::str::from_utf8("é".as_bytes()).ok(),
            String::from("a").into_bytes(),
        )
    }
    { String::from_utf8_lossy(b"ab").into_owned() }
    {
        let bytes: Vec<u8> = "ab".into();
        (bytes, ["a"].into_iter().map(ToOwned::to_owned).collect::<String>())
    }
}

same_as_rustc! { numbers_are_parsed:
    { ["", "+", "-", "-0", "+7", "255", "256", "2x", "999x", " 1"].map(|s| s.parse::<u8>().map_err(|e| e.to_string())) }
    { ["-128", "-129", "--1", "128"].map(|s| i8::from_str(s).map_err(|e| format!("{e:?} {:?}", e.kind()))) }
    { u32::from_str_radix("fF", 16).ok() }
}

/// The Rust Reference, "Input format": each CR that an LF follows is dropped before the text is split into tokens.
#[test]
fn line_endings_of_windows_become_line_feeds_in_a_literal() {
    let found = crate::tests::interpret("(\"a\r\nb\", r\"c\r\nd\", \"e\\r\r\n\")").unwrap();

    assert_eq!(found, postcard::to_allocvec(&("a\nb", "c\nd", "e\r\n")).unwrap());
}
