//! Reading and judging the history files of other tools, such as Jepsen. This module has the helpers of the tests.

mod examples;
mod large_input;
mod model_errors;
mod operation_errors;
mod options;
mod proofs;
mod reader;
mod returns;
mod syntax_errors;
mod verdicts;
mod versioned;

use kvs_check::foreign::{CheckOptions, Error, ForeignHistory, ModelName, Reader};
use kvs_check::{Budget, Verdict};

fn read(text: &[u8]) -> Result<ForeignHistory, Error> {
    let mut reader = Reader::default();
    reader.read(text)?;
    reader.finish()
}

fn verdict(text: &str, options: &CheckOptions) -> Result<&'static str, Error> {
    let (_model, verdict) = read(text.as_bytes())?.judge(options, Budget::PATIENT)?;
    Ok(match verdict {
        Verdict::Holds => "linearizable",
        Verdict::Broken(_) => "not linearizable",
        Verdict::Undecided(_) => "undecided",
    })
}

fn with_model(model: ModelName) -> CheckOptions {
    CheckOptions {
        model: Some(model),
        ..CheckOptions::default()
    }
}

fn with_initial(initial: &str) -> CheckOptions {
    CheckOptions {
        initial: Some(CheckOptions::parse_initial(initial).expect("a value")),
        ..CheckOptions::default()
    }
}

/// Judges operations that follow one another. Each is written as `f key argument → answer`; `→ fail …` gives an error.
fn in_sequence(model: ModelName, operations: &[&str]) -> Result<&'static str, Error> {
    let mut text = String::new();
    for operation in operations {
        let (call, answer) = operation.split_once(" → ").expect("an answer");
        let [f, key, argument] = call.splitn(3, ' ').collect::<Vec<_>>().try_into().expect("three parts");
        let end = match answer.strip_prefix("fail ") {
            Some(error) => format!(":type :fail :error {error}"),
            None => format!(":type :ok :value {answer}"),
        };
        text += &format!("{{:process 0 :f :{f} :key {key} :type :invoke :value {argument}}}\n");
        text += &format!("{{:process 0 :f :{f} :key {key} {end}}}\n");
    }
    verdict(&text, &with_model(model))
}

/// Returns a write and its return, as two lines of EDN.
fn write_lines(process: u32, value: u32) -> String {
    format!(
        "{{:process {process}, :type :invoke, :f :write, :value {value}}}\n\
         {{:process {process}, :type :ok, :f :write, :value {value}}}\n"
    )
}

/// Returns a read that finds `value`, as two lines of EDN.
fn read_lines(process: u32, value: u32) -> String {
    format!(
        "{{:process {process}, :type :invoke, :f :read}}\n\
         {{:process {process}, :type :ok, :f :read, :value {value}}}\n"
    )
}

const CALL_OF_WRITE: &str = "{:process 0 :type :invoke :f :write :value 1}";

/// Returns the error for a file with these lines.
#[track_caller]
fn error_for(lines: &[&str]) -> Error {
    verdict(&lines.join("\n"), &CheckOptions::default()).unwrap_err()
}

/// The line that an error must name, counting from 1.
#[derive(Clone, Copy)]
struct Line(u64);

#[track_caller]
fn assert_error(error: &Error, Line(line): Line, cause: &str) {
    assert!(error.cause.contains(cause), "expected {cause:?} in: {error}");
    assert_eq!(error.line, line, "{error}");
}
