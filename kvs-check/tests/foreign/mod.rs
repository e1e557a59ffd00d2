//! Histories written by other tools: their verdicts, their errors, and robustness against damaged input.

mod errors;
mod histories;
mod proofs;
mod reader;
mod returns;
mod verdicts;

use kvs_check::foreign::{CheckOptions, Error, ForeignHistory, ModelName, Reader};
use kvs_check::{Budget, Verdict};

fn read(text: &[u8]) -> Result<ForeignHistory, Error> {
    let mut reader = Reader::default();
    reader.read(text)?;
    reader.finish()
}

fn verdict(text: &str, options: &CheckOptions) -> Result<&'static str, Error> {
    Ok(match read(text.as_bytes())?.judge(options, Budget::PATIENT)?.1 {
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
