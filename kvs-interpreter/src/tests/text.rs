//! Characters, strings and formats.

use std::fmt::{self, Debug, Display, Write};
use std::str::FromStr;

use super::same;

same! { literals:
    { ('a', '\'', '\u{e9}', '\x41', b'\n', "a\
        b\0\r", r"\n", r#"a"b"#, br"\", 0xE_u8, 1_usize) }
    { ['7', 'f', 'G', 'é', ' '].map(|c| match c { '0'..='9' => 1, 'a'..='z' | 'A'..='Z' => 2, ' ' => 3, _ => 4 }) }
    { ((b'a' + 1) as char, 'é' as u32, 'é' as u8, char::from(66), u32::from('a'), 'a' < 'b', char::default()) }
    { struct A { r#type: u8 } A { r#type: 1 }.r#type }
}

same! { characters:
    { ['a', 'Z', '7', 'é', '\t', '½'].map(|c| (c.is_alphabetic(), c.is_numeric(), c.is_alphanumeric(), c.len_utf8())) }
    { ['a', 'Z', 'É', '\t'].map(|c| (c.is_whitespace(), c.is_uppercase(), c.is_lowercase(), c.is_ascii())) }
    { ['a', 'Z', '7', 'é'].map(|c| (c.is_ascii_digit(), c.is_ascii_hexdigit(), c.is_ascii_alphanumeric())) }
    {
        b"aZ7"
            .map(|b| (b.is_ascii_alphabetic(), b.is_ascii_lowercase(), b.is_ascii_uppercase(), b.to_ascii_uppercase()))
    }
    { ['a', 'Z', '7', 'é'].map(|c| (c.to_digit(16), c.is_digit(10), c.to_ascii_lowercase(), c.to_ascii_uppercase())) }
    { (char::from_digit(11, 16), char::from_digit(11, 10), char::from_u32(0xD800), char::from_u32(0xE9)) }
}

same! { strings:
    {
        let s = "aé b";
        (s.len(), s.chars().rev().collect::<String>(), s.char_indices().collect::<Vec<_>>(), s.is_ascii())
    }
    { let s = String::from("aéb"); (s[1..].to_owned(), s.get(..2).is_none(), s.split_at(3).1.len(), s.bytes().count()) }
    { "aéb"[..2].len() }
    { ("Straße".to_uppercase(), "ÉA".to_lowercase(), "éa".to_ascii_uppercase(), "Ab".eq_ignore_ascii_case("aB")) }
    { let s = "a,,b,"; (s.split(',').collect::<Vec<_>>(), s.rsplit(",").collect::<Vec<_>>(), s.matches(',').count()) }
    { [0, 1, 2, 9].map(|count| "a=b=c".splitn(count, '=').collect::<Vec<_>>()) }
    { ("ab".split("").collect::<Vec<_>>(), "".split(',').count(), "a1b;c".split(['1', ';']).collect::<Vec<_>>()) }
    {
        (
            " a \t b\n".split_whitespace().collect::<Vec<_>>(),
            ["a\r\n\nb\r", "a\n", ""].map(|s| s.lines().collect::<Vec<_>>()),
        )
    }
    { let s = "aaa"; (s.find("aa"), s.rfind("aa"), s.rfind(|c: char| c < 'b'), s.find('b'), s.ends_with("aa")) }
    {
        let s = "k=v=w";
        (s.split_once('='), s.rsplit_once("="), s.strip_prefix("k"), s.strip_suffix('='), s.contains(""))
    }
    { let part = String::from("a"); ("ab".starts_with(&part), "".starts_with(""), "ba".starts_with(char::is_numeric)) }
    { let s = " xax  "; (s.trim(), s.trim_start(), s.trim_end(), s.trim().trim_matches('x'), "   ".trim()) }
    {
        (
            "ababa".trim_start_matches("ab"),
            "ababa".trim_end_matches("ba"),
            "a-b-".replace('-', "+="),
            "ab".replace("", "-"),
        )
    }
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
        (
            ["a", "b"].concat(),
            ["a", "b"].iter().map(ToString::to_string).collect::<Vec<_>>().join("-"),
            String::from('c'),
        )
    }
    {
        (
            String::from_utf8(vec![255]).is_err(),
            std::str::from_utf8("é".as_bytes()).ok(),
            String::from("a").into_bytes(),
        )
    }
    { String::from_utf8_lossy(b"ab").into_owned() }
    { let bytes: Vec<u8> = "ab".into(); (bytes, ["a"].into_iter().map(ToOwned::to_owned).collect::<String>()) }
}

same! { numbers_are_parsed:
    { ["", "+", "-", "-0", "+7", "255", "256", "2x", "999x", " 1"].map(|s| s.parse::<u8>().map_err(|e| e.to_string())) }
    { ["-128", "-129", "--1", "128"].map(|s| i8::from_str(s).map_err(|e| format!("{e:?} {:?}", e.kind()))) }
    { u32::from_str_radix("fF", 16).ok() }
}

same! { formats:
    { let (a, mut n) = (1, 0); format!("{1} {0} {1} {a} {b} {}", { n += 1; n }, 'x', b = { n += 1; n }) }
    { format!("[{:4}|{:<4}|{:^4}|{:*>4}|{:04}|{:03}|{:1}]", 12, 12, 1, "a", -5, 7u8, 123) }
    { format!("[{:4}|{:3}|{:6}|{:>3}]", "é", 'c', true, &&String::from("a")) }
    { format!("{:x} {:X} {:08b} {:02x} {:x}", 255, 171, 5u8, 0, -1i8) }
    {
        let mut s = String::new();
        write!(s, "{}", 1).unwrap();
        writeln!(&mut s, "{:?}", 'a').unwrap();
        writeln!(s).unwrap();
        s
    }
    { let mut n = 1; let r = &mut n; println!("{:>5.2}", "a"); format!("{r} {}", &mut true) }
    {
        enum Role {
            Leader(u8),
            Follower,
        }
        impl Display for Role {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    Role::Leader(term) => {
                        f.write_str("L")?;
                        fmt::Display::fmt(term, f)
                    }
                    _ => f.pad("F"),
                }
            }
        }
        (Role::Follower.to_string(), format!("{}", &&Role::Leader(3)), Box::new(Role::Follower).to_string())
    }
    {
        struct Id(u8, Vec<u8>);
        impl Debug for Id {
            fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
                match self.0 {
                    0 => {
                        let is_pretty = f.alternate();
                        write!(f, "#{is_pretty}")
                    }
                    1 => f.debug_tuple("T").field(&self.0).field(&self.1).finish(),
                    2 => f.debug_struct("S").field("a", &self.0).field("b", &self.1).finish(),
                    3 => f.debug_list().entries(&self.1).finish(),
                    4 => f.debug_set().entries(0..0).finish(),
                    5 => f.debug_map().entries([("a", &self.1)]).finish(),
                    _ => f.debug_struct("Empty").finish(),
                }
            }
        }
        #[derive(Debug)]
        struct Outer {
            ids: Vec<Option<Id>>,
        }
        let outer = Outer { ids: (0..7).map(|n| Some(Id(n, vec![n]))).collect() };
        format!("{outer:?} {outer:#?}")
    }
}
