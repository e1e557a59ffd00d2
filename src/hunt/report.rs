//! Makes a [`Failure`] of a run that fails, and writes its files.

use std::path::{Path, PathBuf};
use std::{fs, io, thread};

use kvs_sim::Runner;
use kvs_sim::explore::{Breach, Finding};
use kvs_sim::export::mermaid;

use super::story::{FAILS, Story};
use crate::blueprint::{Blueprint, UNNAMED};
use crate::violation::operations_text;
use crate::{Error, Failure, NodeId, Seed};

const FOLDER: &str = "target/kvs-zoo";

impl Failure {
    pub(crate) fn found(finding: &Finding, seed: Seed, store: &Blueprint) -> Error {
        Error::Failed(Box::new(Self { is_shrunk: true, ..Self::new(finding, seed, store) }))
    }

    pub(crate) fn happened(finding: &Finding, store: &Blueprint) -> Error {
        Error::Failed(Box::new(Self::new(finding, Seed(finding.recording.seed), store)))
    }

    fn new(finding: &Finding, seed: Seed, store: &Blueprint) -> Self {
        let recording = &finding.recording;
        let story = Story::of(finding);
        let reason = story.naming.apply(&reason(finding, store));
        let mut diagram = String::new();
        // Writing to a string does not fail.
        let _ = mermaid(&mut diagram, &recording.architecture, &story.trace, 300);
        if let Some((node, time)) = story.failed {
            let note = format!("Note over {}: {time}", story.naming.names.name(node));
            diagram = diagram.replace(&format!("{note} crashes"), &format!("{note} {FAILS}"));
        }
        let (diagram, events) = (story.naming.apply_to_diagram(&diagram), story.in_detail().join("\n"));
        let page = format!(
            "# {}\n\n```text\n{reason}\n```\n\n```mermaid\n{diagram}```\n\n```text\n{events}\n```\n",
            store.name
        );
        let is_listed = store.is_built_in() && recording.architecture.name() != UNNAMED;
        let schedule = is_listed.then(|| ("kvs", finding.schedule().to_string()));
        let name = format!("{}{}-{}", test_name().unwrap_or_default(), store.name, seed.0);
        let files = [("md", page)].into_iter().chain(schedule).map(|(ending, text)| write(&name, ending, &text));
        Self {
            files: files.collect::<Result<_, _>>().map_err(|why| format!("can't write to {FOLDER}: {why}")),
            reason,
            seed,
            inputs: recording.inputs().len(),
            is_shrunk: false,
            story: story.in_short(),
            servers: story.servers,
        }
    }
}

fn reason(finding: &Finding, store: &Blueprint) -> String {
    match &finding.breach {
        Breach::Invariant(violation) if violation.node == NodeId::OUTSIDE => violation.what.clone(),
        Breach::Invariant(violation) => format!("{:?}: {}", violation.node, violation.what),
        Breach::Claim(..) | Breach::Goal(..) if store.is_built_in() => finding.describe(),
        // The commands of a user's type need not be reads and writes, so the report lists those of the proof.
        Breach::Claim(guarantee, proof) | Breach::Goal(guarantee, proof) => {
            let runner = Runner::until(finding.recording.clone(), finding.at);
            let operations = operations_text(proof.operations.iter().copied(), &runner);
            let mut why = String::new();
            if let Some(explanation) = finding.explanation() {
                for fact in &explanation.facts {
                    why += &format!("\n{}", explanation.tell(fact));
                }
            }
            format!("not {}: {}{operations}{why}", guarantee.title().to_lowercase(), proof.what)
        }
    }
}

/// Returns the beginning of a file name with the name of the running test, so that tests don't share a file.
fn test_name() -> Option<String> {
    let thread = thread::current();
    let test = thread.name().filter(|name| *name != "main")?.replace("::", "-");
    Some(test.replace(|sign: char| !sign.is_alphanumeric() && sign != '-', "_") + "-")
}

fn write(name: &str, ending: &str, text: &str) -> io::Result<PathBuf> {
    let path = Path::new(FOLDER).join(format!("{name}.{ending}"));
    fs::create_dir_all(FOLDER)?;
    fs::write(&path, text)?;
    Ok(path)
}
