//! Plays a scene as a reader does, frame by frame.

use std::rc::Rc;
use std::slice;

use kvs_draw::command::Command;
use kvs_draw::player::Player;
use kvs_process::process::NodeId;
use kvs_sim::schedule::{Control, Line, SceneButton, Statement, Task};
use kvs_sim::{Input, Links};

use crate::playthrough::{GoalChecker, PassageState, Playthrough, RunDiagram, SceneStep, Success};
use crate::puzzle::Attempt;
use crate::scene::Scene;
use crate::work::JobReport;

/// The real time between two frames.
pub const FRAME_MS: u32 = 40;
/// The real time for which a reader waits at most.
pub(super) const PATIENCE_MS: u32 = 60_000;

pub(super) type Checked<T = ()> = Result<T, String>;

/// A reader in front of a scene. Each action fails with a sentence if the page would refuse it.
pub struct SimulatedReader {
    /// The run.
    pub player: Player,
    /// Whether the reader has asked the browser for less motion, so that each action takes one frame.
    pub wants_reduced_motion: bool,
    reading: Playthrough,
}

impl SimulatedReader {
    /// Begins a scene.
    pub fn new(scene: Rc<Scene>) -> Checked<Self> {
        let (recording, end) = scene.first_run();
        let mut player = Player::at(recording.clone(), end);
        // In a scene, an anomaly is no reason to stop.
        player.set_stops(false);
        let mut reading = Playthrough::new(scene);
        let _changes = reading.begin(&mut player).map_err(|error| error.to_string())?;
        Ok(Self { player, wants_reduced_motion: false, reading })
    }

    /// The reader's place in the scene.
    pub fn reading(&self) -> &Playthrough {
        &self.reading
    }

    /// Clicks on the stage.
    pub fn act(&mut self, input: Input) -> Checked {
        self.reading.apply(Command::Input(input), &mut self.player).map(drop).map_err(|error| error.to_string())
    }

    /// Goes to a step of the request that is followed, as the arrows beside its sentence do.
    pub fn show_step(&mut self, position: usize) -> Checked {
        self.reading.apply(Command::ShowStep(position), &mut self.player).map(drop).map_err(|error| error.to_string())
    }

    /// Takes a report of the search that the scene has begun.
    pub fn report(&mut self, report: JobReport) {
        self.reading.report(report);
    }

    /// Returns the scene.
    pub fn scene(&self) -> Rc<Scene> {
        self.reading().scene().clone()
    }

    /// Returns the moves in the puzzle.
    pub fn attempt(&self) -> Checked<&Attempt> {
        self.reading().sheet().and_then(RunDiagram::attempt).ok_or_else(|| "this scene has no puzzle".into())
    }

    /// Whether the reader has done the task.
    pub fn has_won(&self) -> bool {
        self.reading().success() == Some(Success::Reader)
    }

    /// Acts in the frame.
    pub fn step(&mut self, step: SceneStep) -> Checked {
        self.reading.step(step, &mut self.player).map(drop).map_err(|error| error.to_string())
    }

    /// Watches until something is so, but at most for this real time. Returns whether it is so.
    pub fn watch(&mut self, most_ms: u32, is_so: &mut dyn FnMut(&Self) -> bool) -> Checked<bool> {
        for _ in 0..most_ms / FRAME_MS {
            if is_so(self) {
                return Ok(true);
            }
            let advanced =
                self.reading.advance(FRAME_MS.into(), self.wants_reduced_motion, &mut self.player, &mut || true);
            let _changes = advanced.map_err(|error| error.to_string())?;
        }
        Ok(is_so(self))
    }

    /// Watches for this real time.
    pub fn wait(&mut self, ms: u32) -> Checked {
        self.watch(ms, &mut |_| false).map(drop)
    }

    /// Watches the passages that play. Returns the phase in which the scene stops.
    pub fn watch_passages(&mut self) -> Checked<PassageState> {
        self.watch(PATIENCE_MS, &mut |reader| reader.reading().phase() != PassageState::Playing)?;
        Ok(self.reading().phase())
    }

    /// Gives an answer, and checks that its reason is shown in the end.
    pub(super) fn answer(&mut self) -> Checked {
        self.step(SceneStep::Answer(0))?;
        self.watch_passages()?;
        let foot = self.reading().foot();
        if foot.has_reasons {
            Ok(())
        } else {
            Err(format!("no outcome follows the question “{}”", foot.question.map_or("", |it| &it.text)))
        }
    }

    /// Reads a part up to its task or its end.
    pub(super) fn read(scene: &Rc<Scene>, part: usize) -> Checked<Self> {
        let mut reader = Self::new(scene.clone())?;
        while let Some(game) = reader.reading().game() {
            if game.is_legal() {
                return Err(format!("doing nothing solves this puzzle: {}", game.task().text));
            }
            reader.step(SceneStep::Next)?;
        }
        loop {
            match reader.watch_passages()? {
                PassageState::Playing => return Err("a passage plays for more than a minute of real time".into()),
                PassageState::Asking => reader.answer()?,
                PassageState::Turn | PassageState::End if usize::from(reader.reading().head().is_fixed) == part => {
                    return Ok(reader);
                }
                PassageState::Waiting | PassageState::Turn | PassageState::End => reader.step(SceneStep::Next)?,
            }
        }
    }

    /// Waits as a statement says. Returns false if it is no statement that waits.
    pub(super) fn wait_for(&mut self, statement: &Statement) -> Checked<bool> {
        let until = match statement {
            Statement::Run(span) => self.player.now() + *span,
            Statement::Settle => {
                self.wait_for_goal(&Statement::ExpectAgree(true))?;
                return Ok(true);
            }
            Statement::Call { .. } => return Ok(false),
            Statement::Note { .. } | Statement::Highlight(_) => return Ok(true),
            _ if statement.expects() => {
                self.wait_for_goal(statement)?;
                return Ok(true);
            }
            _ => return Ok(false),
        };
        if !self.player.is_playing() {
            return Err("time stands still until the reader acts, so the solution can't begin with `run`".into());
        }
        if self.watch(PATIENCE_MS, &mut |reader| reader.player.now() >= until)? {
            return Ok(true);
        }
        Err("this takes more than a minute of real time: shorten it, or add `speed 1` to the header".into())
    }

    fn wait_for_goal(&mut self, goal: &Statement) -> Checked {
        let mut referee = GoalChecker::default();
        let mut holds = |reader: &Self| referee.unmet_goal(slice::from_ref(goal), &reader.player).is_none();
        self.watch(PATIENCE_MS / 2, &mut |reader| reader.has_won() || holds(reader)).map(drop)
    }

    /// Does by one click what the first lines say. Returns how many lines that covers.
    pub(super) fn click(&mut self, lines: &[Line]) -> Checked<usize> {
        let scene = self.scene();
        let statement = &lines[0].statement;
        // A request by itself is a button on the stage, which may derive its value.
        let is_in_row = |button: &SceneButton| !matches!(button.statements[..], [Statement::Call { .. }]);
        let in_row = scene.header.buttons.iter().position(|button| is_in_row(button) && is_offered(button, lines));
        let (count, done) = match statement {
            _ if let Some(index) = in_row => {
                (scene.header.buttons[index].statements.len(), self.step(SceneStep::Press(index)))
            }
            _ if let Some(step) = move_for(&scene, statement) => (1, self.step(step)),
            Statement::Call { client, call, .. } => {
                let input = Input::Call { client: *client, call: call.clone() };
                if self.reading.direction(&self.player).buttons.iter().all(|button| button.input(&self.player) != input)
                {
                    return Err("a reader can't click this: no `button` sends this request now, with this value and \
                                to this server"
                        .into());
                }
                (1, self.act(input))
            }
            Statement::Act(input) if is_on_stage(input) => (1, self.act(input.clone())),
            _ => return Err("a reader can't click this: add a `button` for it, or move it before the `task`".into()),
        };
        done.map_err(|error| format!("the click is refused: {error}"))?;
        if let Statement::Call { client, expect: Some(_), .. } = lines[count - 1].statement {
            self.wait(FRAME_MS)?;
            self.watch(PATIENCE_MS, &mut |reader| is_idle(reader, client))?;
        }
        Ok(count)
    }

    /// Describes the last operation of each client.
    pub(super) fn outcomes(&self) -> String {
        let player = &self.player;
        let last = player.config().client_ids().filter_map(|client| player.last_operation_of(client));
        let words = last.map(|operation| {
            let outcome = operation.ended.as_ref().map_or("pending".into(), |ended| ended.outcome.to_string());
            format!("{}: {} → {outcome}", player.names().name(operation.client()), operation.op())
        });
        format!("at {}, the last requests are [{}]", player.now(), words.collect::<Vec<_>>().join("; "))
    }

    pub(super) fn missed_goal(&self, task: &Task) -> String {
        let goal = GoalChecker::default().unmet_goal(&task.goals, &self.player);
        let goal = goal.map(|goal| goal.text(self.player.names()).replacen("expect", "goal", 1));
        format!("`{}` doesn't hold: {}", goal.unwrap_or_default(), self.outcomes())
    }
}

fn is_idle(reader: &SimulatedReader, client: NodeId) -> bool {
    reader.player.world().node(client).as_client().is_some_and(kvs_process::client::ClientNode::is_idle)
}

fn is_on_stage(input: &Input) -> bool {
    use Input::{Crash, Cut, Heal, HealAll, Pause, Restart, Resume};
    matches!(input, Cut(Links::Between(_)) | Heal(_) | HealAll | Crash(_) | Restart(_) | Pause(_) | Resume(_))
}

/// Whether a button executes the first lines.
fn is_offered(button: &SceneButton, lines: &[Line]) -> bool {
    let is_same = |(own, line): (&Statement, &Line)| match (own, &line.statement) {
        (Statement::Call { client, call, .. }, Statement::Call { client: same, call: other, .. }) => {
            client == same && call == other
        }
        (own, other) => own == other,
    };
    button.statements.len() <= lines.len() && button.statements.iter().zip(lines).all(is_same)
}

/// Finds the move of a setting or a dial that has the effect of a statement.
fn move_for(scene: &Scene, statement: &Statement) -> Option<SceneStep> {
    scene.header.controls.iter().enumerate().find_map(|(control, each)| {
        let position = match (each, statement) {
            (Control::Setting(setting), Statement::Set { option, value }) if setting.option == option => {
                setting.values.iter().position(|own| own == value)
            }
            (Control::Dial(dial), _) => dial.positions.iter().position(|(_, own)| own == statement),
            _ => None,
        };
        Some(SceneStep::Move { control, position: position? })
    })
}
