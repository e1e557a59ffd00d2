//! Plays the runs from which scenes are drafted.

use kvs_draw::stage::{Intent, StagePart};
use kvs_player::statements::parse_command;
use kvs_player::{Command, Player};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream};
use kvs_process::time::Span;
use kvs_web::model::guide::GuidedPlayer;
use kvs_web::model::scene_draft::SceneDraft;
use kvs_web::model::start::preset_start;

use crate::page::published_library;

// A person doesn't act at round times.
const FIRST_PAUSE: Span = Span::from_us(1_234_567);
const PAUSE: Span = Span::from_us(2_718_281);
const BUTTONS: u32 = 4;

/// Plays in the zoo, at the pace of a person.
pub(crate) struct Author {
    pub(crate) run: GuidedPlayer,
}

impl Author {
    pub(crate) fn open(store: &str) -> Self {
        let catalog = published_library().catalog();
        let start = preset_start(&catalog.get(store), catalog);
        let mut run = GuidedPlayer::new(Player::new(start.recording.clone()), catalog);
        let _changes = run.open(&start).unwrap();
        run.player.finish_seek();
        let mut author = Self { run };
        author.wait(FIRST_PAUSE);
        author
    }

    pub(crate) fn apply(&mut self, command: Command) {
        let _changes = self.run.apply(command).unwrap();
        self.run.player.finish_seek();
    }

    pub(crate) fn wait(&mut self, span: Span) {
        self.apply(Command::Seek(self.run.player.now() + span));
    }

    /// Does what each of the statements says, with a while between them.
    pub(crate) fn play(&mut self, statements: &str) {
        for statement in statements.split("; ") {
            self.apply(parse_command(&self.run.player, statement).unwrap());
            self.wait(PAUSE);
        }
    }

    /// Does what a statement says, and pauses at once.
    pub(crate) fn start(&mut self, statement: &str) {
        let Ok(Command::Continue(recording, _)) = parse_command(&self.run.player, statement) else {
            panic!("`{statement}` is no action");
        };
        let inputs = recording.inputs()[self.run.player.inputs_done()..].iter();
        self.apply(Command::Pause);
        self.apply(Command::Inputs(inputs.map(|(_, input)| input.clone()).collect()));
    }

    /// Presses Next, and waits for the end of its round, this many times.
    pub(crate) fn play_rounds(&mut self, count: u32) {
        for _ in 0..count {
            self.apply(Command::StepForward);
            while self.run.player.is_playing() {
                let _changes = self.run.advance(100.0, || true).unwrap();
            }
        }
    }

    /// Clicks a server's power button, or sends a request.
    fn click_at_random(&mut self, random: &mut Stream) {
        let part = match random.choose(4) {
            0 => StagePart::Power(NodeId(random.choose(self.run.player.config().servers))),
            _ => StagePart::Button(random.choose(BUTTONS) as usize),
        };
        if let Some(Intent::Apply(inputs)) = part.intent(&self.run.player, &self.run.stage_options()) {
            self.apply(Command::Inputs(inputs));
        }
    }

    /// Clicks something, and then waits for a short or a long time.
    pub(crate) fn act_at_random(&mut self, random: &mut Stream) {
        self.click_at_random(random);
        let longest_us = [100_000, 3_000_000][random.choose(2) as usize];
        self.wait(Span::from_us((1 + random.choose(longest_us)).into()));
    }

    /// Clicks something during a pause, and then plays a few rounds.
    pub(crate) fn act_between_rounds(&mut self, random: &mut Stream) {
        let began = self.run.player.now();
        self.apply(Command::Pause);
        self.click_at_random(random);
        self.play_rounds(1 + random.choose(3));
        if self.run.player.now() == began {
            // Actions of one instant would be one step.
            self.wait(FIRST_PAUSE);
        }
    }

    /// Makes a move as the network.
    pub(crate) fn move_at_random(&mut self, random: &mut Stream) {
        self.apply(Command::BeTheNetwork);
        match random.choose(3) {
            0 => self.click_at_random(random),
            _ => self.apply(Command::StepForward),
        }
    }

    pub(crate) fn draft(&self) -> SceneDraft {
        SceneDraft::new(&self.run).expect("the run can be told in steps")
    }
}
