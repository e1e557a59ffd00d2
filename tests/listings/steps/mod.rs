//! Single steps of a listing that a reader has edited.

mod differences;
mod limits;
mod values;

use std::ops::Range;

use kvs_interpreter::{Aspect, Program, StepRecord, last_step, listing};
use kvs_process::store::{ClusterConfig, Names};
use kvs_search::explore::RandomRun;
use kvs_sim::check::Violation;
use kvs_zoo::prelude::NodeId;

use crate::runs_with_invariants;

const VOTE: &str = "self.send(candidate, Message::Vote, cx);";

/// How a random run of an [`Edit`] ends.
struct Ending {
    violation: Option<Violation>,
    /// The last step of a server, if it differs from the listing's.
    difference: Option<StepRecord>,
}

fn line_count(text: &str) -> u32 {
    text.split('\n').count().try_into().unwrap()
}

/// A text that is compared with its listing.
struct Edit {
    config: ClusterConfig,
    program: Program,
    /// The numbers of the reader's lines.
    own: Range<u32>,
}

impl Edit {
    /// Replaces `old` with the reader's lines, after some other changes.
    fn new(config: &str, old: &str, own: &str, changes: &[(&str, &str)]) -> Self {
        let config = kvs_book::library().catalog().get(config).config();
        let listing = listing(&config).unwrap();
        let text = changes
            .iter()
            .fold(listing.text.to_owned(), |text, (old, new)| text.replacen(old, new, 1));
        let (before, after) = text.split_once(old).unwrap();
        let first = line_count(before);
        let lines = first..first + line_count(own);

        let program = Program::new(listing, &[before, own, after].concat(), std::slice::from_ref(&lines)).unwrap();
        let reference = Program::new(listing, listing.text, &[]).unwrap();
        Self {
            config,
            program: program.compared_with(&reference).recording_steps(),
            own: lines,
        }
    }

    /// Replaces the line with which a Raft server votes. `VOTE` stands for that line.
    fn of_vote(own: &str) -> Self {
        Self::new("small-raft", VOTE, &own.replace("VOTE", VOTE), &[])
    }

    fn run(&self, program: &Program) -> Ending {
        let runs = runs_with_invariants(program.install(&self.config));
        let mut observer = ();
        let mut run = RandomRun::new(&runs, 1, &mut observer);
        let violation = run.play_fault_phase().err();

        let world = run.runner().world();
        let mut steps = (0..self.config.servers).filter_map(|node| last_step(world.node(NodeId(node)).as_server()?));
        let difference = steps.find(|step| step.differs()).cloned();
        Ending { violation, difference }
    }

    fn first_difference(&self) -> Option<StepRecord> {
        self.run(&self.program.failing_at_difference()).difference
    }

    /// Describes the first difference as "what the text does / what the listing does".
    fn sentence(&self) -> String {
        let difference = self
            .first_difference()
            .unwrap()
            .difference(&Aspect::ALL, &Names::new(&self.config))
            .unwrap();
        format!("{} / {}", difference.own, difference.reference)
    }
}
