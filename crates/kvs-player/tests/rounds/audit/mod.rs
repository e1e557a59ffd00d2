//! Reads each sentence with which an action ends, as a reader would, and compares it with the world.
//!
//! The audit shares no code with the explanations, and doesn't look at their facts. Each kind of sentence has a
//! template with its check. A sentence without a template fails, so a new one can't go unchecked. `omissions` checks
//! what the sentences leave out.

mod choices;
mod evidence;
mod faults;
mod moves;
mod omissions;
mod past;
mod reach;
mod requests;
mod rounds;
mod stretch;
mod values;

use std::collections::BTreeSet;

use kvs_explain::lesson::Ending;
use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_sim::schedule::Schedule;

use self::evidence::Evidence;
use super::random_play::{after_rounds, open, play, play_with_many_keys, stores};
use crate::effort::effort;

/// Some kinds of sentences only come up with more seeds.
const UNUSED_MAX: usize = 15;

/// A sentence, in which `*` stands for any text, and the check that gets those texts. It returns `None` or `false` if
/// the sentence is false.
type Template = (&'static str, fn(&mut Audit<'_>, &[&str]) -> Option<bool>);

/// The first template that matches counts.
fn templates() -> impl Iterator<Item = &'static Template> {
    [
        values::TEMPLATES,
        requests::TEMPLATES,
        faults::TEMPLATES,
        reach::TEMPLATES,
    ]
    .into_iter()
    .flatten()
}

struct Audit<'a> {
    /// The run at the moment at which the reader gets the sentences.
    player: &'a Player,
    /// All of the sentences.
    text: &'a str,
    evidence: Evidence,
    /// The node from whose point of view the next sentence may call a server absent.
    asker: Option<NodeId>,
    /// The templates that have matched.
    used: &'a mut BTreeSet<&'static str>,
}

impl Audit<'_> {
    fn holds(&mut self, sentence: &str) -> bool {
        let matched = templates().find_map(|(template, check)| Some((template, check, parts(template, sentence)?)));
        let Some((template, check, parts)) = matched else {
            return false;
        };
        self.used.insert(template);
        check(self, &parts) == Some(true)
    }

    /// Checks a part of a sentence that could stand alone.
    fn clause_holds(&mut self, clause: &str) -> bool {
        self.holds(&format!("{}{}.", clause[..1].to_uppercase(), &clause[1..]))
    }

    fn node(&self, name: &str) -> Option<NodeId> {
        self.player.names().node(name)
    }

    /// Parses a list such as `Berlin, Tokyo and Lima`.
    fn nodes(&self, names: &str) -> Option<Vec<NodeId>> {
        items(names).map(|name| self.node(name)).collect()
    }
}

fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split(", ").flat_map(|part| part.split(" and "))
}

/// A list such as "a, b or c", which may end with a count such as "5 more keys".
struct Listing {
    named: Vec<String>,
    counted: usize,
}

impl Listing {
    fn parse(list: &str) -> Self {
        let mut named: Vec<String> = items(list)
            .flat_map(|item| item.split(" or "))
            .map(String::from)
            .collect();
        let count = named.last().and_then(|last| last.split_once(" more ")?.0.parse().ok());
        named.truncate(named.len() - usize::from(count.is_some()));
        Self {
            named,
            counted: count.unwrap_or(0),
        }
    }

    fn is_exactly(&self, all: &[String]) -> bool {
        self.named.iter().all(|item| all.contains(item)) && self.named.len() + self.counted == all.len()
    }
}

/// Returns the texts for the stars of a template, each as short as possible.
fn parts<'a>(template: &str, text: &'a str) -> Option<Vec<&'a str>> {
    let Some((start, rest)) = template.split_once('*') else {
        return (template == text).then(Vec::new);
    };
    let text = text.strip_prefix(start)?;
    let mut ends = text.char_indices().map(|(end, _)| end).chain([text.len()]);
    ends.find_map(|end| {
        let later = parts(rest, &text[end..])?;
        Some([vec![&text[..end]], later].concat())
    })
}

/// Returns the false sentences at the end of a player's latest action, and what they leave out.
fn false_sentences(player: &Player, used: &mut BTreeSet<&'static str>) -> Vec<String> {
    let Some(lesson) = player.lesson() else {
        return Vec::new();
    };
    let evidence = match lesson.ending {
        Ending::Request(_) => Evidence::of_request(player),
        Ending::Fault(_) => Evidence::of_trials(player),
        Ending::Open => return Vec::new(),
    };
    let text = lesson.narrate(player.recording(), player.world()).to_string();
    let mut audit = Audit {
        player,
        text: &text,
        asker: evidence.request.as_ref().map(|request| request.client),
        evidence,
        used,
    };

    let sentences = text.split_inclusive(". ").map(str::trim);
    let wrong = sentences.filter(|sentence| !audit.holds(sentence));
    let mut faults: Vec<String> = wrong.map(|sentence| format!("FALSE: {sentence}")).collect();
    faults.extend(audit.omissions().iter().map(|fact| format!("LEFT OUT: {fact}")));

    let schedule = Schedule::from_recording(player.recording());
    faults
        .iter()
        .map(|fault| format!("{fault}\nin: {text}\n{schedule}"))
        .collect()
}

/// Returns the runs in `cases.txt`, each with a sentence that it must end with.
fn cases() -> impl Iterator<Item = (&'static str, Player)> {
    let cases = include_str!("cases.txt").split("== ").skip(1);
    cases.map(|case| {
        let (sentence, schedule) = case.split_once('\n').unwrap();
        (sentence, after_rounds(&open(schedule)))
    })
}

#[test]
fn each_sentence_after_an_action_is_true() {
    let mut used = BTreeSet::new();
    let mut wrong = Vec::new();
    for (_, player) in cases() {
        wrong.extend(false_sentences(&player, &mut used));
    }
    for store in stores() {
        for seed in 0..effort(3, 20) {
            play(store, seed, |player| wrong.extend(false_sentences(player, &mut used)));
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let unused: Vec<_> = templates()
        .map(|(text, _)| text)
        .filter(|text| !used.contains(*text))
        .collect();
    assert!(
        unused.len() <= UNUSED_MAX,
        "too many kinds of sentences never came up: {unused:#?}"
    );
}

#[test]
fn an_ending_accounts_for_all_of_many_keys() {
    let stores = ["local", "sharded", "replicated values=lww", "sharded-replicated"];
    let mut wrong = Vec::new();
    for store in stores.into_iter().chain(effort(None, Some("sharded-raft"))) {
        for seed in 0..effort(2, 10) {
            play_with_many_keys(store, seed, |player| {
                wrong.extend(false_sentences(player, &mut BTreeSet::new()));
            });
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn known_runs_end_with_the_right_sentence() {
    let mut wrong = Vec::new();
    for (sentence, player) in cases() {
        let text = player.narration().unwrap().to_string();
        if !text.contains(sentence) {
            wrong.push(format!("no “{sentence}” in: {text}"));
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
