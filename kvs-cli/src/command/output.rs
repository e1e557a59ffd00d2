//! The output that all subcommands share: exit codes, colors, errors and progress bars.
//!
//! Results go to standard output. Warnings and progress go to standard error, so that results can be piped.

use std::fmt::Display;
use std::io;
use std::process::ExitCode;
use std::time::Duration;

use anstream::{AutoStream, ColorChoice};
use anstyle::{AnsiColor, Style};
use clap::builder::Styles;
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::json;

use crate::log;

/// How often a progress bar is redrawn even without progress, to keep its spinner and clock moving.
const REDRAW_INTERVAL: Duration = Duration::from_millis(100);

pub(super) const GOOD: Style = AnsiColor::Green.on_default().bold();
pub(super) const BAD: Style = AnsiColor::Red.on_default().bold();
pub(super) const UNSURE: Style = AnsiColor::Yellow.on_default().bold();
pub(super) const BOLD: Style = Style::new().bold();
pub(super) const DIM: Style = Style::new().dimmed();
pub(super) const HELP_STYLES: Styles = Styles::styled()
    .header(GOOD)
    .usage(GOOD)
    .literal(AnsiColor::Cyan.on_default());

/// Prints a line to standard output. Unlike `println!`, returns an error if that fails.
macro_rules! say {
    ($($arguments:tt)*) => {
        crate::print(format_args!("{}\n", format_args!($($arguments)*)))
    };
}
pub(super) use say;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OutputFormat {
    Text,
    /// One JSON object per line.
    Json,
}

impl OutputFormat {
    /// Prints an error, and returns `Status::Error`. `file` is the input that caused it, if any.
    ///
    /// In JSON format, the error goes to standard output like any other result. In text format, or if standard output
    /// can't be written, it goes to standard error.
    pub(super) fn fail(self, file: Option<&str>, why: impl Display) -> Status {
        if self == Self::Json {
            let printed = say!("{}", json!({ "file": file, "error": why.to_string() }));
            if printed.is_ok() {
                return Status::Error;
            }
        }
        print_error(why);
        Status::Error
    }
}

/// The exit code. A command that handles several files exits with the highest of their codes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Status {
    Success = 0,
    /// A guarantee or an expectation is broken, or a request has failed.
    Failure = 1,
    /// The command couldn't produce a result, for example because of invalid input or an undecided check.
    Error = 2,
    KeyNotFound = 3,
}

impl Status {
    pub(super) fn success_if(is_success: bool) -> Self {
        if is_success { Self::Success } else { Self::Failure }
    }
}

impl From<Status> for ExitCode {
    fn from(status: Status) -> Self {
        Self::from(status as u8)
    }
}

/// Applies `style` to text that will be printed to standard output. The text stays plain if standard output is not a
/// terminal or `NO_COLOR` is set.
pub(super) fn paint(style: Style, text: impl Display) -> String {
    paint_if(AutoStream::choice(&io::stdout()), style, text)
}

fn paint_if(choice: ColorChoice, style: Style, text: impl Display) -> String {
    if choice == ColorChoice::Never {
        text.to_string()
    } else {
        format!("{style}{text}{style:#}")
    }
}

/// Prints an error to standard error.
pub(super) fn print_error(why: impl Display) {
    log(format_args!(
        "{} {why}",
        paint_if(AutoStream::choice(&io::stderr()), BAD, "error:")
    ));
}

/// Prints a warning to standard error.
pub(super) fn warn(text: impl Display) {
    log(format_args!(
        "{} {text}",
        paint_if(AutoStream::choice(&io::stderr()), UNSURE, "warning:")
    ));
}

/// Shows a progress bar on standard error, if that is a terminal. The bar disappears when dropped.
pub(super) fn progress(length: u64, template: &str) -> ProgressBar {
    let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
    let bar = ProgressBar::new(length).with_style(style);
    bar.enable_steady_tick(REDRAW_INTERVAL);
    bar
}
