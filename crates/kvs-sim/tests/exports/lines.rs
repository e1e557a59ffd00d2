//! The lines of a history in Jepsen's format.

use kvs_check::foreign;

use super::edn::Edn;

/// A call or a return.
#[derive(Debug, PartialEq)]
pub(super) struct Line {
    pub(super) process: u128,
    /// The `:type`: `invoke` for a call, and `ok`, `fail` or `info` (an unknown outcome) for a return.
    pub(super) kind: String,
    pub(super) time_ns: u128,
    /// `:f`, `:key` and `:value`.
    pub(super) operation: [Edn; 3],
    pub(super) error: Option<Edn>,
}

/// Parses an exported history. Panics if it is malformed.
pub(super) fn parse_history(text: &str) -> Vec<Line> {
    let mut lines = text.strip_suffix('\n').expect("a final newline").split('\n');
    let header = lines.next().expect("a header");
    assert!(header.starts_with(foreign::MODEL_COMMENT), "{header}");
    lines.enumerate().map(|(index, line)| parse_line(index, line)).collect()
}

fn parse_line(index: usize, line: &str) -> Line {
    let (Edn::Map(mut map), "") = Edn::read(line) else {
        panic!("not a map: {line}")
    };
    let mut take = |key: &str| map.remove(&Edn::word(key)).expect(key);
    assert_eq!(take("index"), Edn::Number(index as u128), "{line}");
    let Edn::Number(process) = take("process") else {
        panic!("the process must be a number: {line}")
    };
    let Edn::Number(time_ns) = take("time") else {
        panic!("the time must be a number: {line}")
    };
    let Edn::Word(kind) = take("type") else {
        panic!("the type must be a keyword: {line}")
    };
    let operation = [take("f"), take("key"), take("value")];
    let error = map.remove(&Edn::word("error"));
    assert!(map.is_empty(), "unknown fields: {line}");
    Line {
        process,
        kind,
        time_ns,
        operation,
        error,
    }
}
