//! Changes the code in the workbench's editor, saves it, and shares it through links.
//!
//! The reader's own edits are saved at once. A suggestion, the book's answer or code from a link replaces the text in
//! the editor without overwriting those edits, so the reader can always go back to them.
//!
//! These are methods of [`WorkbenchPanel`]. They also keep track of the *attack*: the moves that won the scene's
//! puzzle, which each test replays against the new code.

use kvs_lesson::workbench::{Answer, AnswerLink, Draft, TextOrigin};
use kvs_lesson::workshop::WorkshopFile;
use kvs_search::moves::Move;

use super::{WorkbenchPanel, WorkbenchTab};
use crate::ui::address::current_url;

impl WorkbenchPanel {
    /// Handles an edit by the reader. A test that is still running on the old code is canceled.
    pub(super) fn edit(&mut self, draft: Draft) {
        self.bench.edit(draft);
        self.test.is_reader_waiting = false;
        self.tab = WorkbenchTab::Code;
        self.tools.check_soon();
        if self.test.is_running() {
            self.test.stop();
        }
        self.save_code();
    }

    pub(super) fn try_suggestion(&mut self, index: usize) {
        let exercise = self.bench.exercise();
        let draft = exercise.with_suggestion(&exercise.hole.suggestions[index]);
        self.replace_code(draft, TextOrigin::Suggestion(index));
        self.test_and_show();
    }

    pub(super) fn show_solution(&mut self) {
        self.replace_code(self.bench.exercise().with_solution(), TextOrigin::Book);
        self.test_and_show();
    }

    /// Puts a saved version back into the editor, and makes it the latest version.
    pub(super) fn restore(&mut self, answer: &Answer) {
        self.replace_code(self.bench.exercise().with_answer(answer), TextOrigin::Reader);
        self.save_code();
    }

    /// Goes back to the starting code. The reader's earlier code stays in the list of saved versions.
    pub(super) fn start_over(&mut self) {
        // If later exercises build on the reader's answer to this one, make them use the book's answer again.
        let rule = self.bench.chapter().open_rule();
        if rule.is_some_and(|rule| rule.answer.is_some()) {
            self.keep_rule(None);
        }
        self.replace_code(self.bench.exercise().start.clone(), TextOrigin::Start);

        // Save the starting code as the latest version, so that the next visit begins with it, too.
        self.save_code();
        self.saved_work.finish_version();
    }

    /// Saves the moves with which the reader has won the puzzle, so that tests can replay them.
    pub(super) fn save_attack(&mut self, moves: &[Move]) {
        self.saved_work.save_attack(moves);
        // Don't replace the current attack if the code came from a shared link. That code is tested against the attack
        // from the same link.
        if self.bench.origin() != TextOrigin::Link {
            self.attack = moves.to_vec();
        }
    }

    /// Returns a URL that opens this workbench with the current code and attack.
    pub(super) fn link_to_answer(&self) -> String {
        let answer_link = AnswerLink {
            answer: self.bench.answer(),
            attack: self.attack.clone(),
        };
        answer_link.to_url(&current_url(), &self.scene)
    }

    /// If the page's URL contains an answer for this scene, opens and tests that answer.
    pub(super) fn follow_link(&mut self) {
        match AnswerLink::from_url(&current_url(), &self.scene) {
            Ok(Some(AnswerLink { answer, attack })) => {
                self.replace_code(self.bench.exercise().with_answer(&answer), TextOrigin::Link);
                self.attack = attack;
                self.start_test();
            }
            Err(error) => {
                self.tab = WorkbenchTab::Code;
                self.tools.notice = Some(error.to_string());
            }
            Ok(None) => {}
        }
    }

    /// Opens the whole file in the Workshop, in a new browser tab.
    pub(super) fn open_workshop(&mut self) {
        let file = WorkshopFile::from_workbench(&self.bench);
        let url = format!("{}#workshop/{}", self.playground_url, file.address());
        let new_window = web_sys::window().and_then(|window| window.open_with_url(&url).ok()?);
        if new_window.is_none() {
            self.tools.notice =
                Some("This browser blocked the Workshop from opening. Allow pop-ups, and try again.".into());
        }
    }

    fn replace_code(&mut self, draft: Draft, origin: TextOrigin) {
        // A shared link brings its own attack. Since the link's code is being replaced, switch back to the attack that
        // the reader saved.
        if self.bench.origin() == TextOrigin::Link {
            self.attack = self.saved_work.attack().unwrap_or_default();
        }

        self.bench.replace(draft, origin);
        self.saved_work.finish_version();
        self.tools.replace_text();

        self.test.stop();
        self.tab = WorkbenchTab::Code;
        self.drawer = None;
        self.tools.notice = None;
    }

    fn save_code(&mut self) {
        let is_saved = self.saved_work.save_edit(self.bench.answer());
        self.tools.notice = (!is_saved).then(|| "This browser can't save your code. To keep it, copy a link.".into());
    }
}
