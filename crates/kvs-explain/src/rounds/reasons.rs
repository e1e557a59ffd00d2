//! Puts the facts that decide a round into words.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::{Need, Wait};
use kvs_sim::words::term_words;

use super::facts::{Fact, Facts};
use crate::events::{Absence, Shortfall};
use crate::narrator::{Narrator, changes, join, waits};

/// Words the facts of a round. There is more than one only if messages are lost, or a leader steps down.
pub(super) fn reason(facts: &Facts, narrator: &Narrator<'_>) -> String {
    // Each node that is out of reach, with the node that can't reach it.
    let mut absent: Vec<(NodeId, (NodeId, Absence))> = Vec::new();
    let mut unlucky: Vec<NodeId> = Vec::new();
    let mut rest = String::new();
    for (_, fact) in facts {
        match fact {
            Fact::Lost { to, why: None, .. } => unlucky.push(*to),
            Fact::Lost { to, why: Some(why), .. } if absent.iter().any(|(_, known)| *known == (*to, *why)) => {}
            Fact::Lost {
                from,
                to,
                why: Some(why),
            } => absent.push((*from, (*to, *why))),
            Fact::Lacks(Shortfall {
                server, wait, absent, ..
            }) if !unlucky.is_empty() => {
                // Lost messages may be sent again, so they neither doom a wait, nor leave it with enough answers.
                let is_out = |node: &&NodeId| unlucky.contains(node) || absent.iter().any(|(other, _)| other == *node);
                let left = wait.among.len() - wait.among.iter().filter(is_out).count();
                rest = match wait.need {
                    Need::Answers(needed) if left < needed => {
                        format!(
                            "{} needs {}.",
                            narrator.name(*server),
                            waits::awaited(wait, *server, narrator)
                        )
                    }
                    _ => sentence(fact, narrator),
                };
            }
            Fact::Lacks(lack) if lack.is_hopeless() => {
                // The loss of an answer is told from the side of the server that waits for it.
                absent.retain(|(_, (node, _))| *node != lack.server);
                // "So" follows from all servers that are out of reach, also from those whose answers are lost later.
                for (node, why) in &lack.absent {
                    if absent.iter().all(|(_, (other, _))| other != node) {
                        absent.push((lack.server, (*node, *why)));
                    }
                }
                rest = join([rest, sentence(fact, narrator)]);
            }
            other => rest = join([rest, sentence(other, narrator)]),
        }
    }

    let mut text = String::new();
    for of_sender in absent.chunk_by(|(one, _), (other, _)| one == other) {
        let receivers: Vec<(NodeId, Absence)> = of_sender.iter().map(|(_, receiver)| *receiver).collect();
        text += &waits::absences(&receivers, of_sender[0].0, narrator);
    }
    match unlucky[..] {
        [] => {}
        [only] => text += &format!(" A message to {} is lost.", narrator.name(only)),
        _ => text += &format!(" Messages to {} are lost.", narrator.name_nodes(&unlucky)),
    }
    format!("{text} {rest}").trim().to_string()
}

fn sentence(fact: &Fact, narrator: &Narrator<'_>) -> String {
    let needs = |server: &NodeId, wait: &Wait| waits::awaited(wait, *server, narrator);
    match fact {
        Fact::Lacks(lack @ Shortfall { server, wait, .. }) => match wait.need {
            _ if lack.is_hopeless() => format!("So {} can't get {}.", narrator.name(*server), needs(server, wait)),
            Need::Answers(needed) if needed < wait.among.len() => format!("But {} are enough.", needs(server, wait)),
            _ => format!("{} needs {}.", narrator.name(*server), needs(server, wait)),
        },
        Fact::Waits(server, wait) => waits::need(wait, *server, narrator) + ".",
        Fact::Completes(server, wait) => waits::needed(wait, *server, narrator),
        Fact::Decides(server, mark) => narrator
            .unguarded(*server, *mark)
            .unwrap_or_else(|| format!("{} {}.", narrator.name(*server), mark.0)),
        Fact::Leads(server, role) => format!("{} is {}.", narrator.name(*server), changes::with_article(*role)),
        Fact::IsReplaced(server, role, successor) => changes::replaced(*server, *role, *successor, narrator.names()),
        Fact::StepsDown(server, term) => format!(
            "{} steps down, because it hears of {}, which is later than its own.",
            narrator.name(*server),
            term_words(*term)
        ),
        Fact::DoesNotLead(server) => format!("{} doesn't lead.", narrator.name(*server)),
        Fact::AnswersAlone(_) if narrator.config.servers == 1 => "There is no other server to ask.".into(),
        Fact::AnswersAlone(_) if narrator.config.shard_size() == Some(1) => {
            "The other shards have no say in it.".into()
        }
        // Such a store answers at once only if its view has no backup, or by an option.
        Fact::AnswersAlone(_) if narrator.config.replication().waits_for_all() => String::new(),
        Fact::AnswersAlone(_) => "It answers at once, without waiting for another server.".into(),
        Fact::Owns(_, key) => format!("The hash of “{key}” picks this server's shard."),
        Fact::Lost { .. } => String::new(),
    }
}
