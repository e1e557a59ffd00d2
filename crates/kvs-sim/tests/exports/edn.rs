//! A strict parser for EDN that shares no code with the export.

use std::collections::BTreeMap;

use kvs_process::model::Value;

/// The subset of EDN that histories need.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Edn {
    Nil,
    Flag(bool),
    Number(u128),
    Word(String),
    Text(String),
    Vector(Vec<Edn>),
    Map(BTreeMap<Edn, Edn>),
}

impl Edn {
    /// Parses one form and returns the rest of the text. Commas count as whitespace.
    pub(super) fn read(text: &str) -> (Self, &str) {
        let text = text.trim_start_matches([' ', ',']);
        let end = |text: &str| text.find([' ', ',', '}', ']']).unwrap_or(text.len());
        match text.chars().next().expect("a form") {
            '{' => {
                let (forms, rest) = Self::read_all(&text[1..], '}');
                assert_eq!(forms.len() % 2, 0, "keys and values");
                let map: BTreeMap<_, _> = forms.chunks(2).map(|pair| (pair[0].clone(), pair[1].clone())).collect();
                assert_eq!(map.len() * 2, forms.len(), "each key once");
                (Self::Map(map), rest)
            }
            '[' => {
                let (forms, rest) = Self::read_all(&text[1..], ']');
                (Self::Vector(forms), rest)
            }
            '"' => Self::read_text(&text[1..]),
            ':' => {
                let (word, rest) = text[1..].split_at(end(&text[1..]));
                assert!(
                    word.bytes().all(|letter| letter.is_ascii_lowercase() || letter == b'-'),
                    "{word}"
                );
                (Self::Word(word.to_owned()), rest)
            }
            _ => {
                let (word, rest) = text.split_at(end(text));
                let form = match word {
                    "nil" => Self::Nil,
                    "true" | "false" => Self::Flag(word == "true"),
                    number => Self::Number(number.parse().expect("a number")),
                };
                (form, rest)
            }
        }
    }

    fn read_all(mut text: &str, close: char) -> (Vec<Self>, &str) {
        let mut forms = Vec::new();
        loop {
            text = text.trim_start_matches([' ', ',']);
            if let Some(rest) = text.strip_prefix(close) {
                return (forms, rest);
            }
            let (form, rest) = Self::read(text);
            forms.push(form);
            text = rest;
        }
    }

    fn read_text(text: &str) -> (Self, &str) {
        let mut plain = String::new();
        let mut rest = text.chars();
        loop {
            let c = match rest.next().expect("a string ends") {
                '"' => return (Self::Text(plain), rest.as_str()),
                '\\' => match rest.next().expect("something is escaped") {
                    'n' => '\n',
                    'r' => '\r',
                    't' => '\t',
                    c @ ('"' | '\\') => c,
                    'u' => {
                        let code: String = rest.by_ref().take(4).collect();
                        assert_eq!(code.len(), 4);
                        char::from_u32(u32::from_str_radix(&code, 16).expect("a number")).expect("a character")
                    }
                    other => panic!("\\{other} is no escape"),
                },
                c => {
                    assert!(!c.is_control(), "{text}");
                    c
                }
            };
            plain.push(c);
        }
    }

    pub(super) fn word(word: &str) -> Self {
        Self::Word(word.to_owned())
    }

    pub(super) fn values(values: &[Value]) -> Self {
        let texts: Vec<_> = values
            .iter()
            .map(|value| Self::Text(value.as_str().to_owned()))
            .collect();
        match &texts[..] {
            [] => Self::Nil,
            [text] => text.clone(),
            _ => Self::Vector(texts),
        }
    }
}
