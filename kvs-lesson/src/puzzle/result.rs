//! Chooses the words for a puzzle that is won, so that they are true of the reader's own moves.
//!
//! Servers are alike, so a reader often wins with other servers in the author's roles, or by a longer way. A `done`
//! text is then still true up to the first sentence that names a server or a number, such as a term.

use std::slice;

use kvs_process::process::NodeId;
use kvs_process::store::Names;
use kvs_search::moves::{Move, MoveInput, Play};
use kvs_sim::schedule::Statement;

use super::offers::{same_client_and_operation, same_link_and_kind};
use super::{Puzzle, all_hold};
use crate::sentences::sentences;
use crate::task::{DoneText, done_text};

/// The author's words for a win.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PuzzleResult {
    /// The sentences that are true of the reader's moves. There may be none.
    pub text: String,
    /// Whether other sentences are left out, so that the narrator has to say where the run went wrong.
    pub is_partial: bool,
}

impl Puzzle {
    /// Returns the words for a run that has won. `culprit` is the server that is to blame in it.
    pub(super) fn result(&self, play: &Play, setup_len: usize, culprit: Option<NodeId>) -> PuzzleResult {
        let start = self.start(&self.config);
        let mut holds = |condition: &Statement| all_hold(slice::from_ref(condition), play);
        let whole = |text: &str| PuzzleResult {
            text: text.into(),
            is_partial: false,
        };
        let config = play.runner().config();
        let text = match done_text(&self.task, config, Some(start.runner().config()), &mut holds) {
            DoneText::Conditional(text) | DoneText::Neutral(text) => return whole(text),
            DoneText::OfSolution(text) => text,
        };
        let moves: Vec<&Move> = play.moves().skip(setup_len).collect();
        let actions = moves.iter().map(|made| &made.action);
        if text.is_empty() || actions.eq(self.solution.iter().map(|step| &step.action)) {
            return whole(text);
        }

        let start = play.restarted().after(&self.setup);
        let authors_story = self.story(&start.clone().after(&self.solution), setup_len, true);
        let has_same_culprit = culprit == authors_story.culprit.map(|culprit| culprit.node);
        let is_authors = |made: &&Move| self.solution.iter().any(|step| is_same_move(made, step));
        if has_same_culprit && self.is_decided(&start.after(moves.iter().copied().filter(is_authors))) {
            return whole(text);
        }

        let is_reboot = |made: &Move| matches!(made.action, MoveInput::Reboot(_));
        let lacks_reboot = self.solution.iter().any(is_reboot) && !moves.iter().copied().any(is_reboot);
        let names = Names::new(config);
        let other_servers = config
            .server_ids()
            .filter(|server| !has_same_culprit || culprit != Some(*server));
        let other_servers: Vec<&str> = other_servers.map(|server| names.name(server)).collect();
        let is_general = |sentence: &&str| {
            !lacks_reboot && !self.has_new_number(sentence) && !other_servers.iter().any(|name| sentence.contains(name))
        };
        let kept: Vec<&str> = sentences(text).take_while(is_general).collect();
        PuzzleResult {
            is_partial: kept.len() < sentences(text).count(),
            text: kept.join(" "),
        }
    }

    /// Whether a sentence has a number that the task doesn't ask for.
    fn has_new_number(&self, sentence: &str) -> bool {
        let words = sentence.split(' ');
        let mut numbers = words.filter(|word| word.contains(char::is_numeric));
        numbers.any(|number| !self.task.text.contains(number.trim_matches(['.', ',', ':', '*'])))
    }
}

fn is_same_move(made: &Move, step: &Move) -> bool {
    match (&made.action, &step.action) {
        (MoveInput::Message(_, name), MoveInput::Message(_, wanted)) => same_link_and_kind(name, wanted),
        (action, wanted) => action == wanted || same_client_and_operation(action, wanted),
    }
}
