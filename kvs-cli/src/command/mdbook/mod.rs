//! `kvs mdbook`: an mdBook preprocessor that embeds scenes in a book.
//!
//! mdBook passes the book as JSON on standard input, and reads the changed book from standard output. Each fenced `kvs`
//! block becomes a `<kvs-zoo>` element, with a poster as its fallback. These scenes, and those of handwritten
//! `<kvs-zoo>` tags, are checked as in `kvs scenes`. Any mistake fails the build.

mod chapter;
mod html;
mod include;
mod markdown;
mod settings;
mod tag;
mod written_blocks;

use std::fmt::Display;

use kvs_lesson::author::Mistake;
use kvs_lesson::library::Library;
use serde_json::Value;

use self::chapter::Preprocessor;
use self::settings::{SETUP, Settings};
use super::input;
use super::output::{Status, print_error, say};
use super::passed_scenes::PassedScenes;
use super::scenes::SceneChecks;
use crate::{Result, error, log};

/// The field of a book that has its chapters, in mdBook 0.5 and 0.4.
const CHAPTER_FIELDS: [&str; 2] = ["items", "sections"];

/// Turn an mdBook's `kvs` code blocks into scenes, and check them; mdBook calls this
#[derive(clap::Args)]
#[command(after_help = format!("Example, in book.toml:{SETUP}"))]
pub(super) struct Arguments {
    #[command(subcommand)]
    query: Option<MdbookQuery>,
    #[command(flatten)]
    checks: SceneChecks,
}

#[derive(clap::Subcommand)]
enum MdbookQuery {
    /// Exit with 0 if the output of this renderer can have scenes
    Supports {
        /// The renderer, such as html
        renderer: String,
    },
}

impl Arguments {
    pub(super) fn execute(self, library: &Library) -> Result<Status> {
        if let Some(MdbookQuery::Supports { renderer }) = self.query {
            return Ok(Status::success_if(renderer == "html"));
        }

        let (context, mut book): (Value, Value) = serde_json::from_str(&input::read("-")?).map_err(|why| {
            error(format!(
                "expected a book from mdBook ({why}); put this into book.toml:{SETUP}"
            ))
        })?;
        let settings = Settings::from_context(&context)?;
        let Some(field) = CHAPTER_FIELDS.into_iter().find(|field| book[field].is_array()) else {
            return Err(error("this book has no list of chapters; use mdBook 0.4 or 0.5"));
        };

        let mut preprocessor = Preprocessor::new(library, &settings);
        preprocessor.visit(&mut book[field])?;
        let mut findings = preprocessor.into_findings();
        let mut passed = settings.root.as_deref().map(PassedScenes::of_book).unwrap_or_default();
        let mistakes = self.checks.mistakes(&findings.scenes, library, &mut passed);
        findings.mistakes.extend(mistakes);
        findings.mistakes.dedup();
        if !findings.mistakes.is_empty() {
            passed.keep_earlier();
        }
        passed.save();

        if !findings.mistakes.is_empty() {
            findings.mistakes.iter().for_each(print_error);
            return Ok(Status::Error);
        }
        log(format_args!("kvs: {}", findings.coverage));
        say!("{book}")?;
        Ok(Status::Success)
    }
}

/// Creates an error about a whole code block or `<kvs-zoo>` tag, located at its first line.
fn at_first_line(message: impl Display) -> Mistake {
    Mistake::new(1, message)
}

fn line_breaks(text: &str) -> u32 {
    u32::try_from(text.matches('\n').count()).unwrap_or(u32::MAX)
}
