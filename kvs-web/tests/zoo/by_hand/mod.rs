//! The reader is the network: she makes one move at a time, and each is answered.

mod controls;
mod questions;
mod random;

use kvs_draw::stage::{Intent, StagePart};
use kvs_explain::rounds::pill_of;
use kvs_player::{Command, Position, statements};
use kvs_sim::{Fate, Input};

use crate::page::Page;

/// A reader who is the network, and who writes down what the screen tells her.
struct Student {
    page: Page,
    transcript: String,
}

impl Student {
    /// Opens an address, lets its opening play out, and stops time.
    fn open(fragment: &str) -> Self {
        let mut page = Page::open_published(fragment);
        page.apply(Command::SkipRounds);
        page.apply(Command::BeTheNetwork);
        Self {
            page,
            transcript: String::new(),
        }
    }

    /// Like [`open`](Self::open), with servers that have no past.
    fn start_empty(fragment: &str) -> Self {
        let mut student = Self::open(fragment);
        student.page.apply(Command::Restart);
        student
    }

    fn insight(&self) -> String {
        let narration = self.page.run.player.narration().unwrap();
        narration.insight().unwrap_or_default().0.into()
    }

    fn position(&self) -> &Position {
        self.page.run.player.position().expect("the reader is the network")
    }

    fn headline(&self) -> String {
        self.page.run.caption().headline
    }

    /// Returns each waiting message as `vote for me? Tokyo->Lima`.
    fn waiting(&self) -> Vec<String> {
        let player = &self.page.run.player;
        let name = |node| player.names().name(node);
        let messages = player.sim().waiting_messages();
        let envelopes = messages.iter().map(|message| message.envelope);
        envelopes
            .map(|sent| format!("{} {}->{}", pill_of(&sent.message).text, name(sent.from), name(sent.to)))
            .collect()
    }

    /// Makes the moves in `script`, which are separated by semicolons.
    fn play(&mut self, script: &str) {
        for words in script.split(';').map(str::trim) {
            let command = self.command(words);
            self.page.apply(command);
            self.note(words);
        }
    }

    /// Translates a move. `tap`, `drop` and `copy` take the oldest message whose description contains their argument.
    fn command(&self, words: &str) -> Command {
        let player = &self.page.run.player;
        let message = |text: &str| {
            let index = self.waiting().iter().position(|message| message.contains(text));
            let index = index.unwrap_or_else(|| panic!("no `{text}` is waiting after:\n{}", self.transcript));
            player.sim().waiting_messages()[index].id
        };
        let click = |part: StagePart| match part.intent(player, &self.page.run.stage_options()) {
            Some(Intent::Apply(inputs)) => Command::Inputs(inputs),
            other => panic!("`{words}` leads to {other:?} after:\n{}", self.transcript),
        };
        let fate = |text, fate| {
            Command::input(Input::Message {
                id: message(text),
                fate,
            })
        };

        match words.split_once(' ').unwrap_or((words, "")) {
            ("round", _) => Command::StepForward,
            ("wait", _) => Command::Wait,
            ("tap", text) => click(StagePart::Message(message(text))),
            ("timeout", name) => click(StagePart::Timeout(self.page.node(name))),
            ("drop", text) => fate(text, Fate::Drop),
            ("copy", text) => fate(text, Fate::Duplicate),
            _ => match statements::parse_command(player, words) {
                Ok(Command::Continue(recording, _)) => {
                    let new_inputs = recording.inputs()[player.inputs_done()..].iter();
                    Command::Inputs(new_inputs.map(|(_, input)| input.clone()).collect())
                }
                other => panic!("`{words}` is no move: {other:?}"),
            },
        }
    }

    fn note(&mut self, words: &str) {
        let caption = self.page.run.caption();
        let names = self.page.run.player.names();
        let timeouts = self.position().timeouts.iter();
        let timeouts: Vec<String> = timeouts
            .map(|timeout| format!("{} {}", names.name(timeout.node), timeout.timer))
            .collect();
        let lines = [
            ("", caption.headline),
            ("", caption.reason),
            ("insight: ", self.insight()),
            ("waiting: ", self.waiting().join(", ")),
            ("timeouts: ", timeouts.join(", ")),
        ];
        self.transcript += &format!("> {words}\n");
        for (label, text) in lines.iter().filter(|(_, text)| !text.is_empty()) {
            self.transcript += &format!("  {label}{text}\n");
        }
    }
}
