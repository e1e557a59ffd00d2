//! Compares the captions of a report's moves with the events in a replay of its run.

use std::collections::BTreeSet;

use kvs_process::message::Message;
use kvs_process::process::{Mark, NodeId};
use kvs_process::store::{ClusterConfig, Names};
use kvs_search::Report;
use kvs_sim::{Runner, Trace, TraceEvent};

/// Asserts that each caption mentions the requests, deliveries, reboots and elections of its move, and no others.
pub(super) fn assert_captions_match_a_replay(report: &Report) {
    let recording = &report.counterexample.recording;
    let names = Names::new(&recording.config);
    let mut runner = Runner::new(recording.clone(), &mut ());
    for step in &report.story.as_ref().expect("steps").steps {
        let leaders_before = leaders(&runner);
        let mut trace = Trace::default();
        runner.advance_to(step.at.time, &mut trace);
        let entries = trace.entries().iter().filter(|entry| entry.time == step.at.time);
        let caption = Caption {
            text: &step.text,
            events: entries.map(|entry| &entry.event).collect(),
            names: &names,
        };

        caption.assert_mentions_requests(&recording.config);
        caption.assert_mentions_deliveries();
        caption.assert_mentions_reboots();
        caption.assert_blames_a_rule_only_with_a_mark();
        caption.assert_count(
            "becomes the leader",
            leaders(&runner).difference(&leaders_before).count(),
        );
    }
}

fn leaders(runner: &Runner) -> BTreeSet<NodeId> {
    let servers = runner.config().server_ids();
    servers
        .filter(|server| runner.world().node(*server).status().leads)
        .collect()
}

/// The caption of a move, with the events that it should describe.
struct Caption<'a> {
    text: &'a str,
    events: Vec<&'a TraceEvent>,
    names: &'a Names,
}

impl Caption<'_> {
    fn assert_mentions_requests(&self, config: &ClusterConfig) {
        let mut requests = 0;
        for event in &self.events {
            if let TraceEvent::ToOutside {
                node,
                message: Message::Called(request),
            } = event
            {
                self.assert_starts_with(&format!("{} sends `{}`", self.names.name(*node), request.op));
                requests += 1;
            }
        }

        let is_named_as_sender =
            |client: &NodeId| self.text.starts_with(&format!("{} sends `", self.names.name(*client)));
        let senders = config.client_ids().filter(is_named_as_sender).count();
        assert_eq!(senders, requests, "{}", self.text);
    }

    fn assert_mentions_deliveries(&self) {
        let text = self.text;
        for event in &self.events {
            if let TraceEvent::Delivered { from, to, message, .. } = event
                && matches!(message, Message::Peer(_))
                && from != to
            {
                let sender = self.names.name(*from);
                let late = text.split_once(&format!(", which {sender} sent"));
                let (arrival, _) = late.or(text.split_once(&format!(" from {sender}"))).expect(text);
                assert!(
                    arrival.starts_with(&format!("{} gets ", self.names.name(*to))),
                    "{text}"
                );
                assert!(arrival.contains(&message.to_string()), "{message}: {text}");
            }
        }
    }

    fn assert_mentions_reboots(&self) {
        let mut reboots = 0;
        for event in &self.events {
            if let TraceEvent::Crashed { node } = event {
                self.assert_starts_with(&format!("{} reboots", self.names.name(*node)));
                reboots += 1;
            }
        }
        self.assert_count(" reboots", reboots);
    }

    /// A mark is a node's own note on what it does. The sentence about a disabled rule must quote one.
    fn assert_blames_a_rule_only_with_a_mark(&self) {
        let quotes_a_mark = self.events.iter().any(|event| match event {
            TraceEvent::Marked {
                node,
                mark: Mark(words),
                ..
            } => self.text.ends_with(&format!("`, {} {words}.", self.names.name(*node))),
            _ => false,
        });
        self.assert_count("Without the rule", usize::from(quotes_a_mark));
    }

    #[track_caller]
    fn assert_starts_with(&self, words: &str) {
        assert!(self.text.starts_with(words), "{words:?} in {:?}", self.text);
    }

    #[track_caller]
    fn assert_count(&self, words: &str, expected: usize) {
        assert_eq!(
            self.text.matches(words).count(),
            expected,
            "{words:?} in {:?}",
            self.text
        );
    }
}
