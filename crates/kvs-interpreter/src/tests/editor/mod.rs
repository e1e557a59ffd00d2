//! The editor's help, on the book's listings.

mod advice;
mod completion;
mod hostile;
mod switches;

use alloc::string::String;
use alloc::vec::Vec;

use crate::assist::{complete, with_advice};
use crate::check::{TypeChecker, library};
use crate::error::Error;
use crate::syntax::{File, SourceOrigin};
use crate::{Completion, without_switches};

fn read(file: &str) -> String {
    std::fs::read_to_string(format!("{}/../../book/code/src/{file}.rs", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

/// A listing as the reader sees it, with the files that it uses.
struct Store {
    files: Vec<File>,
    text: String,
}

impl Store {
    fn new(name: &str) -> Self {
        let mut files = library().unwrap();
        for module in [&format!("{name}/rules"), "lsm/files", "shards/ring"] {
            if module.starts_with(name) {
                files.push(File::parse(&read(module), SourceOrigin::Module).unwrap());
            }
        }
        Self {
            files,
            text: without_switches(&read(name)),
        }
    }

    /// Returns Raft's text with code in `on_ask_vote`.
    fn with(&self, code: &str) -> String {
        let indented = format!("{code}\n").replace('\n', "\n        ");
        let mut text = self.text.clone();
        text.insert_str(self.insertion_point(), &indented);
        text
    }

    /// Returns the line in which the code of [`Self::with`] begins.
    fn insertion_line(&self) -> usize {
        self.text[..self.insertion_point()].lines().count()
    }

    fn insertion_point(&self) -> usize {
        self.text.find("let is_behind").unwrap()
    }

    fn error(&self, text: &str) -> Option<Error> {
        let check = |file| TypeChecker::new(&self.files.iter().chain([&file]).collect::<Vec<_>>())?.finish();
        let error = File::parse(text, SourceOrigin::Reader).and_then(check).err()?;
        Some(with_advice(&self.files, text, error))
    }

    /// Completes at the `$`.
    fn complete(&self, text: &str) -> Vec<Completion> {
        complete(&self.files, &text.replace('$', ""), text.find('$').unwrap()).unwrap_or_default()
    }
}
