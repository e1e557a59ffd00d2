// Characters, strings, and formatting.

impl char {
    pub fn is_alphabetic(self) -> bool;
    pub fn is_numeric(self) -> bool;
    pub fn is_whitespace(self) -> bool;
    pub fn is_uppercase(self) -> bool;
    pub fn is_lowercase(self) -> bool;
    pub fn is_alphanumeric(self) -> bool { self.is_alphabetic() || self.is_numeric() }
    pub fn is_digit(self, radix: u32) -> bool { self.to_digit(radix).is_some() }
    pub fn len_utf8(self) -> usize { display(&self).len() }
    pub fn to_digit(self, radix: u32) -> Option<u32> {
        match self.to_ascii_lowercase() {
            digit @ '0'..='9' => Some(digit as u32 - '0' as u32),
            letter @ 'a'..='z' => Some(letter as u32 - 'a' as u32 + 10),
            _ => None,
        }.filter(|digit| *digit < radix)
    }
    pub fn from_digit(digit: u32, radix: u32) -> Option<char> {
        (digit < radix).then(|| (digit as u8 + if digit < 10 { b'0' } else { b'a' - 10 }) as char)
    }
    pub fn from_u32(code: u32) -> Option<char> { matches!(code, ..0xD800 | 0xE000..0x110000).then(|| identity(code)) }
}

impl char | u8 {
    pub fn is_ascii(&self) -> bool { (*self as u32) < 128 }
    pub fn is_ascii_digit(&self) -> bool { matches!(identity(self), '0'..='9') }
    pub fn is_ascii_hexdigit(&self) -> bool { char::is_digit(identity(self), 16) }
    pub fn is_ascii_lowercase(&self) -> bool { matches!(identity(self), 'a'..='z') }
    pub fn is_ascii_uppercase(&self) -> bool { matches!(identity(self), 'A'..='Z') }
    pub fn is_ascii_alphabetic(&self) -> bool { self.is_ascii_lowercase() || self.is_ascii_uppercase() }
    pub fn is_ascii_alphanumeric(&self) -> bool { self.is_ascii_alphabetic() || self.is_ascii_digit() }
    pub fn is_ascii_whitespace(&self) -> bool { matches!(identity(self), ' ' | '\t' | '\n' | '\x0C' | '\r') }
    pub fn is_ascii_punctuation(&self) -> bool { matches!(identity(self), '!'..='~') && !self.is_ascii_alphanumeric() }
    pub fn to_ascii_lowercase(&self) -> Self { identity(*self as u32 + 32 * self.is_ascii_uppercase() as u32) }
    pub fn to_ascii_uppercase(&self) -> Self { identity(*self as u32 - 32 * self.is_ascii_lowercase() as u32) }
}

impl From<u8> for char { fn from(byte: u8) -> char { byte as char } }
impl From<char> for u32 | u64 { fn from(sign: char) -> Self { sign as Self } }

// What a string can be searched for. It returns the ranges of all matches, from the start or from the end.
trait Pattern { fn ranges_in(&self, text: &str, is_backward: bool) -> Vec<(usize, usize)>; }

fn match_ranges(text: &str, part: &str, is_backward: bool) -> Vec<(usize, usize)>;
impl Pattern for &str | &String | &&str | char {
    fn ranges_in(&self, text: &str, is_backward: bool) -> Vec<(usize, usize)> {
        match_ranges(text, &display(self), is_backward)
    }
}
impl Pattern for fn(char) -> bool {
    fn ranges_in(&self, text: &str, is_backward: bool) -> Vec<(usize, usize)> {
        let signs = if is_backward { text.char_indices().rev() } else { text.char_indices() };
        signs.filter(|pair| self(pair.1)).map(|(start, sign)| (start, start + sign.len_utf8())).collect()
    }
}
impl<N> Pattern for Array<char, N> {
    fn ranges_in(&self, text: &str, is_backward: bool) -> Vec<(usize, usize)> {
        (|sign: char| self.contains(&sign)).ranges_in(text, is_backward)
    }
}

impl str {
    pub fn len(&self) -> usize;
    pub fn as_bytes(&self) -> &[u8];
    pub fn to_uppercase(&self) -> String;
    pub fn to_lowercase(&self) -> String;
    fn char_list(&self) -> Vec<char>;
    fn substring(&self, start: usize, end: usize) -> Option<&str>;

    pub fn is_empty(&self) -> bool { self == "" }
    pub fn is_ascii(&self) -> bool { self.bytes().all(|byte| byte.is_ascii()) }
    pub fn bytes(&self) -> Iterator<u8> { self.as_bytes().iter().copied() }
    pub fn chars(&self) -> Iterator<char> { self.char_list().into_iter() }
    pub fn char_indices(&self) -> Iterator<(usize, char)> {
        match_ranges(self, "", false).iter().map(|at| at.0).zip(self.chars())
    }
    pub fn get(&self, range: Range<usize>) -> Option<&str> {
        let (start, end) = range.limits(self.len());
        self.substring(start, end)
    }
    pub fn index(&self, range: Range<usize>) -> &str {
        self.get(range).expect("this range is out of bounds, or splits a character")
    }
    pub fn split_at(&self, index: usize) -> (&str, &str) { (&self[..index], &self[index..]) }
    pub fn repeat(&self, count: usize) -> String { concat(&repeated(self.to_owned(), count)) }
    pub fn parse<F: FromStr>(&self) -> Result<F, F::Err> { F::from_str(self) }
    pub fn to_ascii_uppercase(&self) -> String { self.chars().map(|sign| sign.to_ascii_uppercase()).collect() }
    pub fn to_ascii_lowercase(&self) -> String { self.chars().map(|sign| sign.to_ascii_lowercase()).collect() }
    pub fn eq_ignore_ascii_case(&self, other: &str) -> bool { self.to_ascii_lowercase() == other.to_ascii_lowercase() }
    pub fn from_utf8(bytes: &[u8]) -> Result<&str, Utf8Error> { identity(String::from_utf8(bytes.to_vec())) }

    fn first_match(&self, pattern: impl Pattern) -> Option<(usize, usize)> {
        pattern.ranges_in(self, false).first().copied()
    }
    fn last_match(&self, pattern: impl Pattern) -> Option<(usize, usize)> {
        pattern.ranges_in(self, true).first().copied()
    }
    pub fn find(&self, pattern: impl Pattern) -> Option<usize> { Some(self.first_match(pattern)?.0) }
    pub fn rfind(&self, pattern: impl Pattern) -> Option<usize> { Some(self.last_match(pattern)?.0) }
    pub fn contains(&self, pattern: impl Pattern) -> bool { self.first_match(pattern).is_some() }
    pub fn starts_with(&self, pattern: impl Pattern) -> bool { self.find(pattern) == Some(0) }
    pub fn ends_with(&self, pattern: impl Pattern) -> bool { self.strip_suffix(pattern).is_some() }
    pub fn strip_prefix(&self, pattern: impl Pattern) -> Option<&str> {
        self.split_once(pattern).filter(|(before, _)| before.is_empty()).map(|(_, after)| after)
    }
    pub fn strip_suffix(&self, pattern: impl Pattern) -> Option<&str> {
        self.rsplit_once(pattern).filter(|(_, after)| after.is_empty()).map(|(before, _)| before)
    }
    pub fn split_once(&self, pattern: impl Pattern) -> Option<(&str, &str)> {
        Some(self.around(self.first_match(pattern)?))
    }
    pub fn rsplit_once(&self, pattern: impl Pattern) -> Option<(&str, &str)> {
        Some(self.around(self.last_match(pattern)?))
    }
    fn around(&self, (start, end): (usize, usize)) -> (&str, &str) { (&self[..start], &self[end..]) }
    pub fn matches(&self, pattern: impl Pattern) -> Iterator<&str> {
        pattern.ranges_in(self, false).iter().map(|at| &self[at.0..at.1])
    }
    pub fn split(&self, pattern: impl Pattern) -> Iterator<&str> { self.splitn(usize::MAX, pattern) }
    pub fn splitn(&self, count: usize, pattern: impl Pattern) -> Iterator<&str> {
        self.between_all(pattern.ranges_in(self, false).into_iter().take(count.saturating_sub(1)).collect()).take(count)
    }
    pub fn rsplit(&self, pattern: impl Pattern) -> Iterator<&str> {
        self.between_all(pattern.ranges_in(self, true).into_iter().rev().collect()).rev()
    }
    fn between_all(&self, ranges: Vec<(usize, usize)>) -> Iterator<&str> {
        let ranges = [vec![(0, 0)], ranges, vec![(self.len(), 0)]].concat();
        ranges.windows(2).map(|pair| &self[pair[0].1..pair[1].0])
    }
    pub fn split_whitespace(&self) -> Iterator<&str> { self.split(char::is_whitespace).filter(|word| *word != "") }
    pub fn lines(&self) -> Iterator<&str> {
        let mut lines: Vec<&str> = self.split('\n').collect();
        let last = lines.pop().filter(|last| *last != "");
        lines.into_iter().map(|line| line.strip_suffix('\r').unwrap_or(line)).chain(last)
    }
    pub fn replace(&self, pattern: impl Pattern, new: &str) -> String { Vec::from_iter(self.split(pattern)).join(new) }
    pub fn trim(&self) -> &str { self.trim_matches(char::is_whitespace) }
    pub fn trim_start(&self) -> &str { self.trim_start_matches(char::is_whitespace) }
    pub fn trim_end(&self) -> &str { self.trim_end_matches(char::is_whitespace) }
    pub fn trim_matches(&self, pattern: impl Pattern) -> &str {
        self.trim_start_matches(pattern).trim_end_matches(pattern)
    }
    pub fn trim_start_matches(&self, pattern: impl Pattern) -> &str {
        &self[pattern.ranges_in(self, false).iter().fold(0, |start, at| if at.0 == start { at.1 } else { start })..]
    }
    pub fn trim_end_matches(&self, pattern: impl Pattern) -> &str {
        &self[..pattern.ranges_in(self, true).iter().fold(self.len(), |end, at| if at.1 == end { at.0 } else { end })]
    }
}

#[derive(Clone, Copy, PartialEq, Eq)] struct Utf8Error;

fn concat(pieces: &[String]) -> String;
fn checked_utf8(bytes: &[u8]) -> Option<String>;

impl String {
    // A path such as `String::len` doesn't reach the methods of `str`.
    pub fn len(&self) -> usize;
    pub fn is_empty(&self) -> bool { self == "" }
    pub fn as_bytes(&self) -> &[u8];
    pub fn new() -> Self { identity("") }
    pub fn with_capacity(capacity: usize) -> Self { Self::new() }
    pub fn from_utf8(bytes: Vec<u8>) -> Result<Self, Utf8Error> { checked_utf8(&bytes).ok_or(Utf8Error) }
    pub fn from_iter<A: Piece>(pieces: impl IntoIterator<Item = A>) -> Self {
        concat(&Vec::from_iter(pieces.into_iter().map(|piece| display(&piece))))
    }
    // In `std`, this returns a `Cow`.
    pub fn from_utf8_lossy(bytes: &[u8]) -> Self {
        checked_utf8(bytes).unwrap_or_else(|| not_covered("bytes that aren't UTF-8"))
    }
    pub fn into_owned(self) -> Self { self }
    pub fn as_str(&self) -> &str { self }
    pub fn into_bytes(self) -> Vec<u8> { self.as_bytes().to_vec() }
    pub fn push_str(&mut self, text: &str) { *self = concat(&[*self, identity(text)]); }
    pub fn push(&mut self, sign: char) { self.push_str(&display(&sign)) }
    pub fn extend<A: Piece>(&mut self, pieces: impl IntoIterator<Item = A>) { self.push_str(&Self::from_iter(pieces)) }
    pub fn insert_str(&mut self, index: usize, text: &str) {
        *self = format!("{}{text}{}", &self[..index], &self[index..]);
    }
    pub fn insert(&mut self, index: usize, sign: char) { self.insert_str(index, &display(&sign)) }
    pub fn pop(&mut self) -> Option<char> { Some(self.remove(self.char_indices().next_back()?.0)) }
    pub fn remove(&mut self, index: usize) -> char {
        let sign = self[index..].chars().next().expect("cannot remove a char from the end of a string");
        *self = format!("{}{}", &self[..index], &self[index + sign.len_utf8()..]);
        sign
    }
    pub fn truncate(&mut self, length: usize) { *self = self[..length.min(self.len())].to_owned(); }
    pub fn clear(&mut self) { *self = Self::new(); }
    pub fn retain(&mut self, f: fn(char) -> bool) { *self = self.chars().filter(|sign| f(*sign)).collect(); }
    pub fn write_str(&mut self, text: &str) -> fmt_Result { Ok(self.push_str(text)) }
}

// What a string can be collected from.
trait Piece {}
impl Piece for char | &char | &str | String {}

impl Add<&str> for String { type Output = String; fn add(mut self, text: &str) -> String { self.push_str(text); self } }
impl AddAssign<&str> for String { fn add_assign(&mut self, text: &str) { self.push_str(text) } }
impl From<char> for String { fn from(sign: char) -> String { display(&sign) } }
impl From<&str> for Vec<u8> { fn from(text: &str) -> Self { text.as_bytes().to_vec() } }
impl From<String> for Vec<u8> { fn from(text: String) -> Self { text.into_bytes() } }
impl AsRef<str> for str | String { fn as_ref(&self) -> &str { self } }
impl AsRef<[u8]> for str | String { fn as_ref(&self) -> &[u8] { self.as_bytes() } }

impl [String] | [&str] {
    pub fn concat(&self) -> String { concat(identity(self)) }
    pub fn join(&self, between: &str) -> String {
        self.iter().map(|piece| display(piece)).reduce(|all, next| all + between + &next).unwrap_or_default()
    }
}

pub trait FromStr { type Err; pub fn from_str(text: &str) -> Result<Self, Self::Err>; }

trait ToString { pub fn to_string(&self) -> String { display(self) } }
impl<T: Display> ToString for T {}

pub trait Display { pub fn fmt(&self, f: &mut Formatter) -> fmt_Result { f.write_str(&display(self)) } }
pub trait Debug { pub fn fmt(&self, f: &mut Formatter) -> fmt_Result { f.write_str(&f.debug(self)) } }
trait fmt_Write {}

fn display<T: Display>(value: &T) -> String;
fn debug<T: Debug>(value: &T) -> String;
fn debug_pretty<T: Debug>(value: &T) -> String;
// The same as `debug`, but it writes something for each value. It is only for the message of a panic.
fn debug_lenient<T: Debug>(value: &T) -> String;
fn failed_comparison<A: Debug, B: Debug>(left: &A, right: &B) -> String {
    format!("the assertion fails, with {} on the left and {} on the right", debug_lenient(left), debug_lenient(right))
}
fn own_display<T>(value: &T) -> String { Formatter::run(false, |f| Display::fmt(value, f)) }
fn own_debug<T>(value: &T) -> String { Formatter::run(false, |f| Debug::fmt(value, f)) }
fn own_debug_pretty<T>(value: &T) -> String { Formatter::run(true, |f| Debug::fmt(value, f)) }

type fmt_Result = Result<(), fmt_Error>;
#[derive(Clone, Copy, Default, PartialEq, Eq)] struct fmt_Error;
struct Formatter { text: String, is_pretty: bool }

impl Formatter {
    fn run(is_pretty: bool, write: fn(&mut Self) -> fmt_Result) -> String {
        let mut f = Self { text: String::new(), is_pretty };
        write(&mut f).expect("a formatting trait implementation returned an error");
        f.text
    }
    fn debug<T>(&self, value: &T) -> String { if self.is_pretty { debug_pretty(value) } else { debug(value) } }
    pub fn write_str(&mut self, text: &str) -> fmt_Result { self.text.write_str(text) }
    pub fn pad(&mut self, text: &str) -> fmt_Result { self.write_str(text) }
    pub fn alternate(&self) -> bool { self.is_pretty }
    pub fn debug_struct(&mut self, name: &str) -> DebugStruct { DebugStruct(self, name, vec![]) }
    pub fn debug_tuple(&mut self, name: &str) -> DebugTuple { DebugTuple(self, name, vec![]) }
    pub fn debug_list(&mut self) -> DebugList { DebugList(self, "[", vec![], "]") }
    pub fn debug_set(&mut self) -> DebugList { DebugList(self, "{", vec![], "}") }
    pub fn debug_map(&mut self) -> DebugMap { DebugMap(self, "{", vec![], "}") }
    fn write_fields(&mut self, name: &str, open: &str, fields: &[String], close: &str) -> fmt_Result {
        if fields.is_empty() { return self.write_str(name); }
        if !self.is_pretty { return write!(self, "{name}{open}{}{close}", fields.join(", ")); }
        let indented = fields.join(",\n").replace('\n', "\n    ");
        write!(self, "{name}{}\n    {indented},\n{}", open.trim_end(), close.trim())
    }
}

// The output, the name of the type, and the fields so far.
struct DebugStruct(&mut Formatter, &str, Vec<String>);
struct DebugTuple(&mut Formatter, &str, Vec<String>);

impl DebugStruct {
    pub fn field(&mut self, name: &str, value: &impl Debug) -> &mut Self {
        self.2.push(format!("{name}: {}", self.0.debug(value)));
        self
    }
    pub fn finish(&mut self) -> fmt_Result { self.0.write_fields(self.1, " { ", &self.2, " }") }
}

impl DebugTuple {
    pub fn field(&mut self, value: &impl Debug) -> &mut Self { self.2.push(self.0.debug(value)); self }
    pub fn finish(&mut self) -> fmt_Result { self.0.write_fields(self.1, "(", &self.2, ")") }
}

// The output, and the entries so far between their brackets.
struct DebugList(&mut Formatter, &str, Vec<String>, &str);
struct DebugMap(&mut Formatter, &str, Vec<String>, &str);

impl DebugList {
    pub fn entries<T>(&mut self, items: impl IntoIterator<Item = T>) -> &mut Self {
        self.2.extend(items.into_iter().map(|item| self.0.debug(&item)));
        self
    }
}

impl DebugMap {
    pub fn entries<K, V>(&mut self, pairs: impl IntoIterator<Item = (K, V)>) -> &mut Self {
        for (key, value) in pairs { self.2.push(format!("{}: {}", self.0.debug(&key), self.0.debug(&value))); }
        self
    }
}

impl DebugList | DebugMap {
    pub fn finish(&mut self) -> fmt_Result {
        if self.2.is_empty() { return write!(self.0, "{}{}", self.1, self.3); }
        self.0.write_fields("", self.1, &self.2, self.3)
    }
}

// A type that heeds a width. `src/syntax/format.rs` explains the arguments of `padded`.
trait Padded { const ALIGN: char = '<'; fn digits(&self, radix: char) -> String { display(self) } }
impl Padded for str | String | char | bool {}
impl<T: Padded> Padded for &T {
    const ALIGN: char = T::ALIGN;
    fn digits(&self, radix: char) -> String { T::digits(self, radix) }
}
impl<T: Integer> Padded for T {
    const ALIGN: char = '>';
    fn digits(&self, radix: char) -> String {
        let base = match radix { ' ' => return display(self), 'b' => 2, _ => 16 };
        let rests = successors(Some(*self as T::Unsigned), |rest| (*rest >= base).then(|| rest / base));
        let digits = Vec::from_iter(rests.filter_map(|rest| char::from_digit((rest % base) as u32, 16)));
        digits.into_iter().rev().map(|digit| if radix == 'X' { digit.to_ascii_uppercase() } else { digit }).collect()
    }
}

fn padded<T: Padded>(value: &T, width: usize, fill: char, align: char, radix: char) -> String {
    let text = T::digits(value, radix);
    let gap = width.saturating_sub(text.chars().count());
    let before = match if align == ' ' { T::ALIGN } else { align } {
        '0' if T::ALIGN == '<' => return not_covered("zeros before a text"),
        '0' if text.starts_with('-') => return format!("-{}{}", "0".repeat(gap), &text[1..]),
        '0' => return "0".repeat(gap) + &text,
        '<' => 0,
        '^' => gap / 2,
        _ => gap,
    };
    display(&fill).repeat(before) + &text + &display(&fill).repeat(gap - before)
}
