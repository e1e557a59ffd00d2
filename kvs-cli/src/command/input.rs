//! Reads the text files that are named on the command line, where `-` stands for standard input.

use std::fs::File;
use std::io::{self, Read};

use crate::{Result, error, text};

/// Opens a text file for streaming. The reader yields UTF-8, even if the file is in UTF-16.
pub(super) fn open(file: &str) -> io::Result<impl Read> {
    open_bytes(file).map(text::decode)
}

/// Reads a whole text file. The error message includes the file's name.
pub(super) fn read(file: &str) -> Result<String> {
    open_bytes(file)
        .and_then(text::read)
        .map_err(|why| error(format!("{file}: {why}")))
}

fn open_bytes(file: &str) -> io::Result<Box<dyn Read>> {
    if file == "-" {
        Ok(Box::new(io::stdin()))
    } else {
        Ok(Box::new(File::open(file)?))
    }
}
