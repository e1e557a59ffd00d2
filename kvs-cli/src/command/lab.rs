//! `kvs lab`: grades the solutions that students have handed in.
//!
//! Solutions are untrusted. Their code is interpreted on a separate thread, which is abandoned at the time limit. Any
//! text that they control is escaped before it is printed, so that it can't imitate the grader's output.

use std::io::{self, Read};
use std::process::Command;
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};
use std::{env, iter, thread};

use clap::Args;
use kvs_lesson::lab::{LABS, Lab, Test};
use kvs_process::store::ClusterConfig;
use serde::Serialize;
use serde_json::json;

use super::input;
use super::output::{BAD, GOOD, OutputFormat, Status, paint, say};
use crate::{Error, Result, error};

/// The size limit for a solution, which is about ten times the size of a complete Raft.
const FILE_BYTES_MAX: u64 = 200_000;
/// The stack size of the grader's thread, which matches that of a main thread on Linux and macOS.
const STACK_BYTES: usize = 8 * 1024 * 1024;

const AFTER_HELP: &str = "\
The files are interpreted, so they can't access anything on this machine.

Examples:
  kvs lab raft raft.rs --only 3
  kvs lab raft submissions/*.rs --seed 4711 --runs 300 --json";

/// Grade solutions to the book's Paxos or Raft lab
#[derive(Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Arguments {
    /// The lab: paxos or raft
    #[arg(value_parser = find_lab)]
    lab: &'static Lab,
    /// The solutions, each one Rust file
    #[arg(required = true)]
    files: Vec<String>,
    /// Run only the part with this number, or the test with this name
    #[arg(long, value_name = "PART|TEST")]
    only: Option<String>,
    /// The seed for random runs, latencies and timeouts. The playground uses 1
    #[arg(long, default_value_t = 1)]
    seed: u32,
    /// The number of runs in each random test. The playground uses 15 or 30
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    runs: Option<u32>,
    /// The time limit for each file. Tests that haven't finished by then fail
    #[arg(long, value_name = "SECONDS", default_value_t = 300, value_parser = clap::value_parser!(u32).range(1..))]
    timeout: u32,
}

/// The number of a part of the lab, and one of that part's tests.
type NumberedTest = (usize, &'static Test);

/// The result of one test, as the grader's thread reports it. See [`TestGrade`] for the fields.
enum GraderVerdict {
    Passed { coverage: Option<String> },
    Failed { report: String },
}

/// The result of one test, as it appears in the JSON output.
#[derive(Serialize)]
struct TestGrade {
    part: usize,
    name: &'static str,
    /// What the test requires of a solution, as a sentence.
    #[serde(rename = "demands")]
    requirement: &'static str,
    /// The section that explains the requirement, as a path within the book.
    link: &'static str,
    passed: bool,
    /// A description of the random runs that the solution passed. `None` if the test failed or has no random runs.
    #[serde(rename = "tested")]
    coverage: Option<String>,
    /// If the test has failed, what went wrong.
    report: Option<String>,
}

impl Arguments {
    pub(super) fn execute(self, format: OutputFormat) -> Result<Status> {
        let tests = self.tests()?;
        let mut worst = Status::Success;
        for file in &self.files {
            let result = if self.files.len() == 1 {
                self.grade(file, &tests, format)
            } else {
                self.grade_in_own_process(file, format)
            };
            let status = match result {
                // A problem with one file must not keep the others from being graded.
                Err(Error::Message(why)) => format.fail(Some(&escaped(file)), escaped(&why)),
                other => other?,
            };
            worst = worst.max(status);
        }
        Ok(worst)
    }

    /// Returns the tests that `--only` selects, or else all tests of the lab.
    fn tests(&self) -> Result<Vec<NumberedTest>> {
        let mut tests: Vec<_> = self.lab.tests().collect();
        if let Some(only) = &self.only {
            tests.retain(|(part, test)| *only == part.to_string() || only == test.name);
        }
        if tests.is_empty() {
            let names = self
                .lab
                .tests()
                .map(|(_, test)| test.name)
                .collect::<Vec<_>>()
                .join(", ");
            return Err(error(format!(
                "--only takes a part from 1 to {}, or a test: {names}",
                self.lab.parts.len()
            )));
        }
        Ok(tests)
    }

    /// Grades a file in a child process, so that it can't affect the grades of later files. Ending the process is the
    /// only way to stop a grader that has timed out, and to free the interpreter's table of names.
    fn grade_in_own_process(&self, file: &str, format: OutputFormat) -> Result<Status> {
        let spawn_error = |why| error(format!("{file}: can't start its grader: {why}"));
        let mut command = Command::new(env::current_exe().map_err(spawn_error)?);
        command.args([
            "lab",
            self.lab.name,
            "--seed",
            &self.seed.to_string(),
            "--timeout",
            &self.timeout.to_string(),
        ]);
        if let Some(only) = &self.only {
            command.args(["--only", only]);
        }
        if let Some(runs) = self.runs {
            command.args(["--runs", &runs.to_string()]);
        }
        if format == OutputFormat::Json {
            command.arg("--json");
        }

        let status = command.args(["--", file]).status().map_err(spawn_error)?;
        match status.code() {
            Some(0) => Ok(Status::Success),
            Some(1) => Ok(Status::Failure),
            Some(2) => Ok(Status::Error),
            _ => Err(error(format!("{file}: its grader exited with {status}"))),
        }
    }

    fn grade(&self, file: &str, tests: &[NumberedTest], format: OutputFormat) -> Result<Status> {
        let receiver = self.start_grader(file.into(), tests.to_vec())?;
        let deadline = Instant::now() + Duration::from_secs(self.timeout.into());
        // After the first timeout, stop receiving for good: a late verdict would be credited to the wrong test.
        let mut verdicts = iter::from_fn(|| {
            receiver
                .recv_timeout(deadline.saturating_duration_since(Instant::now()))
                .ok()
        })
        .fuse();

        let mut results = Vec::new();
        for &test in tests {
            let verdict = match verdicts.next() {
                Some(verdict) => verdict?,
                None => GraderVerdict::Failed {
                    report: format!("not graded: the file used up its {} s", self.timeout),
                },
            };
            let result = TestGrade::new(test, verdict);
            if format == OutputFormat::Text {
                // Print the heading only once the first verdict has arrived, so that a file that can't be loaded
                // produces just an error.
                if results.is_empty() {
                    say!("== {}", escaped(file))?;
                }
                say!("{}", result.line())?;
            }
            results.push(result);
        }

        self.print_total(&escaped(file), &results, format)?;
        Ok(Status::success_if(results.iter().all(|result| result.passed)))
    }

    /// Starts a thread that sends the verdict of each test in turn, or a single error if the file can't be loaded.
    fn start_grader(&self, file: String, tests: Vec<NumberedTest>) -> Result<Receiver<Result<GraderVerdict>>> {
        let (sender, receiver) = mpsc::channel();
        let Self { lab, seed, runs, .. } = *self;
        let grader = move || {
            let config = match load(&file) {
                Ok(config) => config,
                Err(why) => return sender.send(Err(why)),
            };
            for (_, test) in tests {
                let verdict = match lab.grade(test, &config, seed, runs) {
                    Ok(summary) => GraderVerdict::Passed {
                        coverage: summary.as_ref().map(kvs_lesson::lab::describe_runs),
                    },
                    Err(failure) => GraderVerdict::Failed {
                        report: failure.to_string(),
                    },
                };
                sender.send(Ok(verdict))?;
            }
            Ok(())
        };

        thread::Builder::new()
            .stack_size(STACK_BYTES)
            .spawn(grader)
            .map_err(|why| error(format!("can't start the grader: {why}")))?;
        Ok(receiver)
    }

    /// Prints a file's score. The text format explains only the first failure, since later tests build on earlier ones.
    fn print_total(&self, file: &str, results: &[TestGrade], format: OutputFormat) -> Result<()> {
        let seed = self.seed;
        let passed = results.iter().filter(|result| result.passed).count();
        if format == OutputFormat::Json {
            let total = json!({
                "file": file,
                "lab": self.lab.name,
                "seed": seed,
                "passed": passed,
                "failed": results.len() - passed,
                "tests": results,
            });
            return say!("{total}");
        }

        let first_failure = results.iter().find(|result| !result.passed);
        if let Some(TestGrade {
            name,
            requirement,
            link,
            report: Some(report),
            ..
        }) = first_failure
        {
            say!("\nThe first failure is {name}. {requirement} See {link} in the book.\n")?;
            // The report may quote text from the student's solution. Prefix each line, so that such text can't be
            // mistaken for the grader's own output.
            report.lines().try_for_each(|line| say!("| {line}"))?;
        }
        say!("\n{file}: {passed} of {} tests pass, with seed {seed}", results.len())
    }
}

impl TestGrade {
    fn new((part, test): NumberedTest, verdict: GraderVerdict) -> Self {
        let (coverage, report) = match verdict {
            GraderVerdict::Passed { coverage } => (coverage, None),
            GraderVerdict::Failed { report } => {
                (None, Some(report.lines().map(escaped).collect::<Vec<_>>().join("\n")))
            }
        };
        Self {
            part,
            name: test.name,
            requirement: test.requirement,
            link: test.section,
            passed: report.is_none(),
            coverage,
            report,
        }
    }

    fn line(&self) -> String {
        let word = if self.passed {
            paint(GOOD, "pass")
        } else {
            paint(BAD, "FAIL")
        };
        let remark = self
            .report
            .as_ref()
            .or(self.coverage.as_ref())
            .and_then(|text| text.lines().next());
        let line = format!(
            "{word}  {}  {:22}  {}",
            self.part,
            self.name,
            remark.unwrap_or_default()
        );
        line.trim_end().into()
    }
}

fn find_lab(name: &str) -> Result<&'static Lab> {
    kvs_lesson::lab::find(name).ok_or_else(|| error(format!("the labs are {}", LABS.map(|lab| lab.name).join(" and "))))
}

fn load(file: &str) -> Result<ClusterConfig> {
    let text = input::open(file)
        .and_then(|source| io::read_to_string(source.take(FILE_BYTES_MAX + 1)))
        .map_err(|why| error(format!("{file}: {why}")))?;
    if text.len() as u64 > FILE_BYTES_MAX {
        return Err(error(format!(
            "{file}: a solution may have at most {FILE_BYTES_MAX} bytes"
        )));
    }
    match kvs_interpreter::load(file, &text) {
        Ok(store) => Ok(store.config()),
        Err(why) => Err(error(format!("{file}:{}:{}: {}", why.line, why.column, why.message))),
    }
}

/// Replaces control characters and other unprintable characters with Rust escapes, such as `\n` and `\u{1b}`.
fn escaped(text: &str) -> String {
    let mut plain = String::new();
    for character in text.chars() {
        match character {
            '"' | '\'' | '\\' => plain.push(character),
            _ => plain.extend(character.escape_debug()),
        }
    }
    plain
}
