//! Looks up a line in the source files of the stores.

use std::fs;

use kvs_process::process::SourceLine;

/// A line of source code, and the function that it is in.
#[derive(Debug)]
pub(super) struct Code {
    file: String,
    pub(super) function: String,
    pub(super) text: String,
}

pub(super) fn read(line: SourceLine) -> Code {
    let SourceLine::Compiled(place) = line else {
        panic!("the line is unknown")
    };
    let source = fs::read_to_string(format!("{}/../{}", env!("CARGO_MANIFEST_DIR"), place.file())).unwrap();
    let lines: Vec<&str> = source.lines().take(place.line() as usize).collect();
    let (_, signature) = lines.iter().rev().find_map(|line| line.split_once("fn ")).unwrap();
    Code {
        file: place.file().into(),
        function: signature.split(['(', '<']).next().unwrap().into(),
        text: lines.last().unwrap().trim().into(),
    }
}

/// The calls that send a message.
const SENDING_CALLS: [&str; 14] = [
    ".transmit(",
    ".send(",
    ".send_common(",
    ".send_to_all(",
    ".send_durably(",
    ".send_append_reply(",
    ".broadcast(",
    "ask(",
    ".execute(",
    ".read(",
    ".answer(",
    ".reply(",
    ".redirect(",
    ".refuse(",
];

impl Code {
    pub(super) fn sends(&self, kind: &str) -> bool {
        let has_call = SENDING_CALLS.iter().any(|call| self.text.contains(call));
        match self.text.split_once(" Message::") {
            // Some messages have only the generic kind `Message` on the page.
            Some((_, variant)) if kind != "Message" => has_call && variant.starts_with(kind),
            _ => has_call,
        }
    }

    /// Whether the line is in a helper that only passes on its caller's message.
    pub(super) fn only_forwards(&self) -> bool {
        self.file.contains("context") || ["send_to_all", "reply", "redirect"].contains(&self.function.as_str())
    }
}
