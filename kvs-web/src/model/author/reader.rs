//! Plays a scene as a reader does, frame by frame. The tests in `book/code` include this file, too.

use std::path::Path;
use std::rc::Rc;
use std::{env, fs, slice};

use kvs_core::process::NodeId;
use kvs_draw::command::Command;
use kvs_sim::explore::verify;
use kvs_sim::puzzle::{Attempt, Hint, Turn};
use kvs_sim::schedule::{Button, Control, Line, Schedule, Statement, Task};
use kvs_sim::{Input, Links};
use kvs_web::model::embed::Start;
use kvs_web::model::guide::{GuideStep, GuidedPlayer};
use kvs_web::model::scene::{Phase, Referee, Scene, SceneStep, Script, Sheet, Success};

pub(crate) const FRAME_MS: u32 = 40;
/// The real time between two clicks.
const PAUSE_MS: u32 = 2_000;
/// The real time for which a reader waits at most.
const PATIENCE_MS: u32 = 60_000;

pub(crate) type Checked<T = ()> = Result<T, String>;

/// A reader in front of a scene.
pub(crate) struct Reader {
    pub(crate) run: GuidedPlayer,
}

impl Reader {
    pub(crate) fn new(start: &Start) -> Self {
        let mut run = GuidedPlayer::of(start);
        let _changes = run.arrive([]).expect("it begins");
        Self { run }
    }

    pub(crate) fn scene(&self) -> &Scene {
        self.run.scene.as_ref().expect("a scene")
    }

    pub(crate) fn script(&self) -> Rc<Script> {
        self.scene().script().clone()
    }

    /// Returns the puzzle.
    pub(crate) fn attempt(&self) -> &Attempt {
        self.scene().sheet().and_then(Sheet::attempt).expect("a run of moves")
    }

    pub(crate) fn has_won(&self) -> bool {
        self.scene().success() == Some(Success::Reader)
    }

    pub(crate) fn step(&mut self, step: SceneStep) {
        let _changes = self.run.step(GuideStep::Scene(step)).expect("it is offered");
    }

    /// Watches until something is so, but at most for this real time. Returns whether it is so.
    pub(crate) fn watch(&mut self, most_ms: u32, is_so: &mut dyn FnMut(&Self) -> bool) -> bool {
        for _ in 0..most_ms / FRAME_MS {
            if is_so(self) {
                return true;
            }
            let _changes = self.run.advance(FRAME_MS.into(), || true).expect("a frame");
        }
        is_so(self)
    }

    pub(crate) fn wait(&mut self, ms: u32) {
        self.watch(ms, &mut |_| false);
    }

    /// Watches the passages that play. Returns the phase in which the scene stops.
    pub(crate) fn watch_passages(&mut self) -> Phase {
        self.watch(PATIENCE_MS, &mut |reader| reader.scene().phase() != Phase::Playing);
        self.scene().phase()
    }

    /// Gives an answer, and checks that its reason is shown in the end.
    fn answer(&mut self) -> Checked {
        self.step(SceneStep::Answer(0));
        self.watch_passages();
        let foot = self.scene().foot();
        if foot.has_reasons { Ok(()) } else { Err(format!("no outcome follows the question {:?}", foot.question)) }
    }

    /// Reads a part up to its task or its end.
    fn read(start: &Start, part: usize) -> Checked<Self> {
        let mut reader = Self::new(start);
        while let Some((game, _)) = reader.scene().game() {
            if game.is_legal() {
                return Err(format!("doing nothing solves this puzzle: {}", game.task().text));
            }
            reader.step(SceneStep::Next);
        }
        loop {
            match reader.watch_passages() {
                Phase::Playing => return Err(format!("this passage doesn't end: {:?}", reader.scene().head())),
                Phase::Asking => reader.answer()?,
                Phase::Turn | Phase::End if usize::from(reader.scene().head().is_fixed) == part => return Ok(reader),
                Phase::Waiting | Phase::Turn | Phase::End => reader.step(SceneStep::Next),
            }
        }
    }

    /// Waits as a statement says. Returns false if it is no statement that waits.
    fn wait_for(&mut self, statement: &Statement) -> Checked<bool> {
        let until = match statement {
            Statement::Run(span) => self.run.player.now() + *span,
            Statement::Settle => {
                self.wait_for_goal(&Statement::ExpectAgree(true));
                return Ok(true);
            }
            Statement::Call { .. } => return Ok(false),
            Statement::Note { .. } | Statement::Highlight(_) => return Ok(true),
            _ if statement.expects() => {
                self.wait_for_goal(statement);
                return Ok(true);
            }
            _ => return Ok(false),
        };
        if !self.run.player.is_playing() {
            return Err("time stands still until the reader acts, so the solution can't begin with `run`".into());
        }
        if self.watch(PATIENCE_MS, &mut |reader| reader.run.player.now() >= until) {
            return Ok(true);
        }
        Err("this takes more than a minute of real time: shorten it, or add `speed 1` to the header".into())
    }

    fn wait_for_goal(&mut self, goal: &Statement) {
        let mut referee = Referee::default();
        let mut holds = |reader: &Self| referee.missed(slice::from_ref(goal), &reader.run.player).is_none();
        self.watch(PATIENCE_MS / 2, &mut |reader| reader.has_won() || holds(reader));
    }

    /// Does by one click what the first lines say. Returns how many lines that covers.
    fn click(&mut self, lines: &[Line]) -> Checked<usize> {
        let (script, statement) = (self.script(), &lines[0].statement);
        // A request by itself is a button on the stage, which may derive its value.
        let is_in_row = |button: &Button| !matches!(button.statements[..], [Statement::Call { .. }]);
        let in_row = script.front.buttons.iter().position(|button| is_in_row(button) && is_offered(button, lines));
        let (count, done) = match statement {
            _ if let Some(index) = in_row => {
                (script.front.buttons[index].statements.len(), self.run.step(GuideStep::Scene(SceneStep::Press(index))))
            }
            _ if let Some(step) = move_for(&script, statement) => (1, self.run.step(GuideStep::Scene(step))),
            Statement::Call { client, call, .. } => {
                let input = Input::Call { client: *client, call: call.clone() };
                if self.run.direction().buttons.iter().all(|button| button.input(&self.run.player) != input) {
                    return Err("a reader can't click this: no `button` sends this request now, with this value and \
                                to this server"
                        .into());
                }
                (1, self.run.apply(Command::Input(input)))
            }
            Statement::Act(input) if is_on_stage(input) => (1, self.run.apply(Command::Input(input.clone()))),
            _ => return Err("a reader can't click this: add a `button` for it, or move it before the `task`".into()),
        };
        let _changes = done.map_err(|error| format!("the click is refused: {error}"))?;
        if let Statement::Call { client, expect: Some(_), .. } = lines[count - 1].statement {
            self.wait(FRAME_MS);
            self.watch(PATIENCE_MS, &mut |reader| is_idle(reader, client));
        }
        Ok(count)
    }

    /// Describes the last operation of each client.
    fn outcomes(&self) -> String {
        let player = &self.run.player;
        let last = player.architecture().client_ids().filter_map(|client| player.last_operation_of(client));
        let words = last.map(|operation| {
            let outcome = operation.ended.as_ref().map_or("pending".into(), |ended| ended.outcome.to_string());
            format!("{}: {} → {outcome}", player.names().name(operation.client()), operation.op())
        });
        format!("at {}, the last requests are [{}]", player.now(), words.collect::<Vec<_>>().join("; "))
    }

    fn missed_goal(&self, task: &Task) -> String {
        let goal = Referee::default().missed(&task.goals, &self.run.player);
        let goal = goal.map(|goal| goal.text(self.run.player.names()).replacen("expect", "goal", 1));
        format!("`{}` doesn't hold: {}", goal.unwrap_or_default(), self.outcomes())
    }
}

fn is_idle(reader: &Reader, client: NodeId) -> bool {
    reader.run.player.world().node(client).as_client().is_some_and(kvs_core::client::Client::is_idle)
}

fn is_on_stage(input: &Input) -> bool {
    use Input::{Crash, Cut, Heal, HealAll, Pause, Restart, Resume};
    matches!(input, Cut(Links::Between(_)) | Heal(_) | HealAll | Crash(_) | Restart(_) | Pause(_) | Resume(_))
}

/// Whether a button executes the first lines.
fn is_offered(button: &Button, lines: &[Line]) -> bool {
    let is_same = |(own, line): (&Statement, &Line)| match (own, &line.statement) {
        (Statement::Call { client, call, .. }, Statement::Call { client: same, call: other, .. }) => {
            client == same && call == other
        }
        (own, other) => own == other,
    };
    button.statements.len() <= lines.len() && button.statements.iter().zip(lines).all(is_same)
}

/// Finds the move of a setting or a dial that has the effect of a statement.
fn move_for(script: &Script, statement: &Statement) -> Option<SceneStep> {
    script.front.controls.iter().enumerate().find_map(|(control, each)| {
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

/// Checks that Show me reaches the goals, and that the question after it has its reasons.
fn check_show_me(mut reader: Reader, task: &Task) -> Checked {
    reader.step(SceneStep::ShowMe);
    let (mut referee, mut has_reached) = (Referee::default(), false);
    reader.watch(PATIENCE_MS, &mut |reader| {
        has_reached |= referee.missed(&task.goals, &reader.run.player).is_none();
        reader.scene().phase() != Phase::Playing
    });
    if !has_reached {
        return Err(format!("the author's solution never meets all goals at once. {}", reader.missed_goal(task)));
    }
    if reader.scene().foot().question.is_some() { reader.answer() } else { Ok(()) }
}

/// Checks that the solution wins by clicks that are two seconds apart.
fn check_clicks(mut reader: Reader, task: &Task, solution: &[Line]) -> Checked {
    let mut index = 0;
    while let Some(line) = solution.get(index) {
        let text = line.statement.text(reader.run.player.names());
        let at_line = |problem: String| format!("line {} (`{text}`): {problem}", line.number);
        if matches!(line.statement, Statement::Ask { .. }) || reader.wait_for(&line.statement).map_err(at_line)? {
            index += 1;
            continue;
        }
        reader.wait(PAUSE_MS);
        index += reader.click(&solution[index..]).map_err(at_line)?;
    }
    if reader.watch(PATIENCE_MS, &mut Reader::has_won) {
        return Ok(());
    }
    Err(format!("the solution is a race: with two seconds between the clicks, {}", reader.missed_goal(task)))
}

/// Checks that a puzzle is won by the moves that it offers, and by its hints, and that each fix stops the attack.
fn check_puzzle(start: &Start) -> Checked {
    let mut reader = Reader::new(start);
    while reader.scene().phase() == Phase::Waiting {
        reader.step(SceneStep::Turn(Turn::Next));
    }
    for _ in 0..reader.attempt().puzzle().solution.len() {
        reader.step(SceneStep::Turn(Turn::Hint));
        if let Some(Hint::Move(action, _)) = reader.attempt().hint().cloned() {
            reader.step(SceneStep::Turn(Turn::Move(action)));
        }
    }
    if !reader.has_won() {
        return Err("the hints don't win, or the set-up does".into());
    }
    reader.step(SceneStep::Turn(Turn::Reset));
    for (number, wanted) in (1..).zip(&reader.attempt().puzzle().clone().solution) {
        let offered = reader.attempt().offered_like(&wanted.action);
        let offered = offered.ok_or(format!("move {number} of the solution isn't offered, or comes after the win"))?;
        reader.step(SceneStep::Turn(Turn::Move(offered)));
    }
    if !reader.attempt().is_won() {
        return Err("the solution doesn't meet all goals".into());
    }
    let flipped = |control| {
        Some(SceneStep::Move { control, position: 1 - reader.scene().position(control, &reader.run.player)? })
    };
    match flipped(0) {
        Some(fix) => reader.step(fix),
        // The tests of the workbench try the ideas.
        None if reader.attempt().culprit().is_none() || reader.script().front.hole().is_some() => return Ok(()),
        None => return Err("a puzzle that breaks its store needs a `setting` or an `idea` that repairs it".into()),
    }
    if reader.attempt().is_repelled() { Ok(()) } else { Err("the attack also wins with the fix".into()) }
}

/// Checks that a scene plays to its end with its expectations, and that a reader can win each of its tasks.
pub(crate) fn check_scene(text: &str) -> Checked {
    kvs_core::catalog::default_to_built_in();
    let schedule = Schedule::parse(text).map_err(|error| error.to_string())?;
    let start = Start::parse([("schedule", text)]).map_err(|error| error.to_string())?;
    if schedule.front.title.is_none() {
        return Err("it needs a `title`".into());
    }
    if schedule.puzzle().is_some() {
        return verify(&schedule, &mut ())
            .failure
            .map_or_else(|| check_puzzle(&start), |failure| Err(failure.to_string()));
    }
    for (index, part) in schedule.halves().enumerate() {
        if let Some(failure) = verify(part, &mut ()).failure {
            return Err(failure.to_string());
        }
        let mut idle = Reader::read(&start, index)?;
        for (before, line) in part.lines.iter().enumerate() {
            let Statement::Task(task) = &line.statement else { continue };
            check_show_me(Reader::read(&start, index)?, task)?;
            if idle.watch(PATIENCE_MS, &mut Reader::has_won) {
                return Err(format!("line {}: doing nothing wins this task: {}", line.number, idle.outcomes()));
            }
            check_clicks(Reader::read(&start, index)?, task, &part.lines[before + 1..])?;
        }
    }
    Ok(())
}

/// Returns the name and the text of each scene in a folder. `KVS_SCENES=two_quorums,raft` selects those whose paths
/// below `scenes` contain one of these words.
pub(crate) fn scenes_in(folder: &Path) -> Vec<(String, String)> {
    let selection = env::var("KVS_SCENES").unwrap_or_default();
    let mut scenes = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("a file").path();
        let whole = path.to_string_lossy();
        let name = whole.rsplit("scenes/").next().expect("a name");
        if name.ends_with(".kvs") && selection.split(',').any(|word| name.contains(word)) {
            scenes.push((name.to_owned(), fs::read_to_string(&path).expect("text")));
        }
    }
    scenes.sort();
    scenes
}

/// Checks all scenes, and then panics with the problems of all that fail.
pub(crate) fn check_all(scenes: &[(String, String)], check: &dyn Fn(&str, &str) -> Checked) {
    assert!(!scenes.is_empty(), "no scene matches `KVS_SCENES`");
    let mut failures = Vec::new();
    for (name, text) in scenes {
        failures.extend(check(name, text).err().map(|problem| format!("{name}: {problem}")));
    }
    assert!(failures.is_empty(), "{} of {} scenes fail:\n{}", failures.len(), scenes.len(), failures.join("\n"));
}
