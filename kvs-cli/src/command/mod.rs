//! The command `kvs`. `book/src/reference/cli.md` describes it for users.
//!
//! Each subcommand has a module with its `Arguments` and their `execute` method, except that `put`, `get` and the other
//! requests share `request`. The doc comments on the arguments are the help text. The modules `input`, `output`,
//! `outcome`, `schedules`, `source` and `steps` are helpers for the subcommands.

mod check;
mod copy;
mod draw;
mod hunt;
mod input;
mod lab;
mod load;
mod mdbook;
mod outcome;
mod output;
mod passed_scenes;
mod request;
mod run;
mod scenes;
mod schedules;
mod serve;
mod source;
mod steps;
mod stores;
mod stress;

use std::io::ErrorKind;
use std::process::ExitCode;

use clap::{CommandFactory, Parser, Subcommand};
use clap_complete::Shell;
use kvs_lesson::library::Library;

use self::output::{OutputFormat, Status};
use self::request::ConnectionOptions;
use crate::{Error, Result, error, exit_on_panic, print};

/// The exit code that a shell reports for a program whose output pipe was closed.
const CLOSED_PIPE: u8 = 141;

const AFTER_HELP: &str = "\
Examples:
  kvs run raft                                  watch a simulated Raft at work
  kvs draw story.kvs >story.svg                 draw a schedule
  kvs hunt replicated --guarantee linearizable  find a stale read, and learn its cause
  kvs hunt mine.rs                              search a store of your own, without a compiler
  kvs serve raft                                start three real processes
  kvs put x 1 && kvs get x                      use them, in another terminal

Exit codes:
  0  success
  1  a guarantee or an expectation is broken, or a request failed
  2  wrong arguments, unreadable input, no server, or an undecided check
  3  the key doesn't exist";

/// Simulate, break and check distributed key-value stores, or run them as real processes.
#[derive(Parser)]
#[command(name = "kvs", version, after_help = AFTER_HELP, styles = output::HELP_STYLES, max_term_width = 120)]
struct Arguments {
    #[command(subcommand)]
    command: KvsCommand,
    /// Print results as JSON, one object per line
    #[arg(long, global = true, display_order = 100)]
    json: bool,
    #[command(flatten)]
    connection: ConnectionOptions,
}

#[derive(Subcommand)]
enum KvsCommand {
    Stores(stores::Arguments),
    Run(run::Arguments),
    Draw(draw::Arguments),
    Scenes(scenes::Arguments),
    Mdbook(mdbook::Arguments),
    Hunt(hunt::Arguments),
    Check(check::Arguments),
    Lab(lab::Arguments),
    Stress(stress::Arguments),
    Serve(serve::Arguments),
    #[command(flatten)]
    Request(request::RequestCommand),
    Copy(copy::Arguments),
    Load(load::Arguments),
    /// Print the script that completes `kvs` in a shell
    #[command(after_help = "Example:\n  source <(kvs completions bash)")]
    Completions {
        /// The shell
        shell: Shell,
    },
}

/// Runs the `kvs` command with this process's command-line arguments. `library` provides the available stores.
///
/// Call it first in `main`: `kvs serve` starts the same executable again for each process of a cluster. The example
/// `my_kvs` adds a store of its own to the built-in ones.
pub fn main(library: impl Into<Library>) -> ExitCode {
    exit_on_panic();
    let library = library.into();
    let arguments = Arguments::try_parse();
    let format = if arguments.as_ref().is_ok_and(|arguments| arguments.json) {
        OutputFormat::Json
    } else {
        OutputFormat::Text
    };

    let result = match arguments {
        Ok(arguments) => execute(arguments, format, &library),
        Err(usage) => print_usage(&usage),
    };
    match result {
        Ok(status) => status.into(),
        // A closed pipe is normal in `kvs … | head`, so exit without a message.
        Err(Error::Output(why)) if why.kind() == ErrorKind::BrokenPipe => ExitCode::from(CLOSED_PIPE),
        Err(why) => format.fail(None, why).into(),
    }
}

/// Prints the help, the version, or what is wrong with the arguments.
fn print_usage(usage: &clap::Error) -> Result<Status> {
    usage.print().map_err(Error::Output)?;
    Ok(if usage.use_stderr() {
        Status::Error
    } else {
        Status::Success
    })
}

fn execute(arguments: Arguments, format: OutputFormat, library: &Library) -> Result<Status> {
    let Arguments {
        command, connection, ..
    } = arguments;
    let sends_requests = matches!(
        command,
        KvsCommand::Request(_) | KvsCommand::Copy(_) | KvsCommand::Load(_)
    );
    if connection.is_given() && !sends_requests {
        return Err(error(
            "--server and --secret before a command are for requests, such as put and get: leave them out",
        ));
    }

    match command {
        KvsCommand::Request(command) => command.execute(connection, format, library),
        KvsCommand::Copy(arguments) => arguments.execute(connection, format, library),
        KvsCommand::Load(arguments) => arguments.execute(connection, format, library),
        KvsCommand::Stores(arguments) => arguments.execute(format, library),
        KvsCommand::Run(arguments) => arguments.execute(format, library),
        KvsCommand::Draw(arguments) => arguments.execute(format, library),
        KvsCommand::Scenes(arguments) => arguments.execute(format, library),
        KvsCommand::Mdbook(arguments) => arguments.execute(library),
        KvsCommand::Hunt(arguments) => arguments.execute(format, library),
        KvsCommand::Check(arguments) => arguments.execute(format),
        KvsCommand::Lab(arguments) => arguments.execute(format),
        KvsCommand::Stress(arguments) => arguments.execute(format),
        KvsCommand::Serve(arguments) => arguments.execute(format, library),
        KvsCommand::Completions { shell } => {
            // Generate into a buffer, because the generator panics if it can't write.
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Arguments::command(), "kvs", &mut script);
            print(String::from_utf8_lossy(&script)).map(|()| Status::Success)
        }
    }
}
