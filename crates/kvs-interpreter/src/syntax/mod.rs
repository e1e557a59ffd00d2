//! Turns source code into a syntax tree.
//!
//! `lexer` splits the text into tokens, and a recursive-descent parser builds the tree that `ast` defines. `parser` has
//! the parser's state and its basic operations. Most other modules add one part of the grammar to it. `cloning` and
//! `standalone` analyze a parsed file.
//!
//! We don't use `syn`, because this parser adds only a tenth as much to the download, limits its recursion depth, and
//! words its errors for beginners. It also simplifies as it goes: it drops lifetimes, expands macros, and desugars
//! ranges and `while`.

mod ast;
mod attribute;
mod cloning;
mod control;
mod cursor;
mod definition;
mod expression;
mod format;
mod function;
mod impls;
mod item;
mod lexer;
mod literal;
mod macros;
mod parser;
mod pattern;
mod settings;
mod standalone;
mod types;

pub(crate) use self::ast::*;
pub(crate) use self::cursor::CURSOR;
pub(crate) use self::lexer::position_after;
use self::parser::Parser;
use crate::error::Result;

impl File {
    /// Parses the items that `cargo build` compiles.
    pub(crate) fn parse(text: &str, origin: SourceOrigin) -> Result<Self> {
        let tokens = lexer::tokenize(text, origin)?;
        Parser::new(tokens, origin).parse_file()
    }

    /// Parses the items that `cargo test` compiles.
    pub(crate) fn parse_with_tests(text: &str) -> Result<Self> {
        let tokens = lexer::tokenize(text, SourceOrigin::Reader)?;
        let mut parser = Parser::new(tokens, SourceOrigin::Reader);
        parser.includes_tests = true;
        parser.parse_file()
    }
}
