//! The state of a challenge: whether the user has broken the guarantee, with how many faults, and which missing rule
//! was guessed.

use std::rc::Rc;

use kvs_check::Budget;
use kvs_core::fault::Fault;
use kvs_core::time::Time;
use kvs_core::zoo::Architecture;
use kvs_sim::Recording;
use kvs_sim::check::{Attempt, Judge, Standing};
use kvs_sim::schedule::{ChallengeSpec, Schedule};

use crate::model::progress::LevelMark;
use crate::model::share;
use crate::model::work::Verdicts;
use crate::model::work::check::AT_ONCE_MAX;
use kvs_draw::player::Player;

/// The task of a challenge.
#[derive(Clone, Debug, PartialEq)]
pub struct ChallengeTask {
    /// The name of its file, if it comes with the playground.
    pub file: Option<&'static str>,
    /// Its title.
    pub title: String,
    /// Its subject, in a sentence.
    pub about: String,
    /// The goal: the guarantee to break, the fewest faults known to break it, and the rules to choose from.
    pub level: ChallengeSpec,
    text: Rc<str>,
    broken: Architecture,
    seed: u64,
}

impl ChallengeTask {
    /// Takes the task from a schedule and its text. Returns None if the schedule has no `level`.
    pub fn new(schedule: &Schedule, text: &str, file: Option<&'static str>) -> Option<Self> {
        let Schedule { front, architecture, seed, .. } = schedule;
        Some(Self {
            level: front.level.clone()?,
            file,
            title: front.title.clone().unwrap_or_else(|| "Challenge".into()),
            about: front.about.clone().unwrap_or_default(),
            text: text.into(),
            broken: architecture.clone(),
            seed: *seed,
        })
    }

    /// The run that the user starts with: the store without the rule, and no inputs.
    pub fn beginning(&self) -> Recording {
        Recording::new(self.broken.clone(), self.seed)
    }

    /// The store without the rule.
    pub fn store(&self) -> &Architecture {
        &self.broken
    }

    /// The address of the challenge. That of an author's own contains its schedule.
    pub fn address(&self) -> String {
        self.file.map_or_else(|| share::encode_schedule(&self.text), |file| format!("level/{file}"))
    }
}

/// A challenge and the user's progress in it.
pub struct Challenge {
    /// The user's task.
    pub task: ChallengeTask,
    whole: Architecture,
    judge: Judge,
    /// Whether `judge` is for the store with the rule on.
    judges_whole: bool,
    attempt: Attempt,
    won: Option<Won>,
    guesses: Vec<usize>,
}

/// A run in which the user broke the guarantee.
#[derive(Clone, Debug, PartialEq)]
pub struct Won {
    /// The run.
    pub recording: Recording,
    /// The instant at which the violation was found.
    pub at: Time,
    /// The faults that the user injected.
    pub faults: Vec<Fault>,
    /// Why the guarantee is broken, in a sentence.
    pub why: String,
}

/// An action in a challenge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChallengeStep {
    /// Guess which rule is missing, by its position.
    Guess(usize),
    /// Replay the run with the rule on.
    Whole,
    /// Go back to the run without the rule.
    Broken,
    /// Start again with a new run.
    Again,
    /// Close the challenge.
    Leave,
}

/// The store that the user is looking at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scene {
    /// The store without the rule.
    Broken,
    /// The same store with the rule on.
    Whole,
    /// Another store.
    Elsewhere,
}

impl Challenge {
    /// Starts a challenge.
    pub fn new(task: ChallengeTask) -> Self {
        let (whole, judge) = (task.level.with_rule(&task.broken), Judge::new(&task.broken));
        let attempt = Attempt { faults: Vec::new(), standing: Standing::Kept };
        Self { task, whole, judge, judges_whole: false, attempt, won: None, guesses: Vec::new() }
    }

    /// Which store the player runs.
    pub fn scene(&self, player: &Player) -> Scene {
        match player.architecture() {
            played if *played == self.task.broken => Scene::Broken,
            played if *played == self.whole => Scene::Whole,
            _ => Scene::Elsewhere,
        }
    }

    /// Judges the run up to its present, if it has at most [`AT_ONCE_MAX`] operations. Returns true if it has just
    /// broken the guarantee.
    pub fn judge_present(&mut self, player: &Player) -> bool {
        let scene = self.scene(player);
        // Before the first input, a new attempt begins.
        if player.inputs_done() == 0 && scene == Scene::Broken {
            self.won = None;
        }
        let Some(run) = player.run().filter(|run| run.operations().len() <= AT_ONCE_MAX) else { return false };
        if scene == Scene::Elsewhere {
            return false;
        }
        if self.judges_whole != (scene == Scene::Whole) {
            self.judges_whole = scene == Scene::Whole;
            self.judge = Judge::new(player.architecture());
        }
        self.attempt = Attempt::new(&self.task.level, &mut self.judge, &run, Budget::GLANCE);
        let mut recording = player.recording().clone();
        recording.swap_tail(player.inputs_done(), Vec::new());
        scene == Scene::Broken && self.record_win(&recording, player.now())
    }

    /// Uses the web worker's verdict on a run that is too long for [`judge_present`](Self::judge_present). Returns true
    /// if the run has just broken the guarantee.
    pub fn apply_judgement(&mut self, player: &Player, judgement: &Verdicts) -> bool {
        let scene = self.scene(player);
        let standing = judgement.checked.of(self.task.level.goal).filter(|_| judgement.is_about(player));
        let (Some(standing), Scene::Broken | Scene::Whole) = (standing, scene) else { return false };
        let recording = judgement.recording();
        self.attempt = Attempt {
            faults: recording.inputs().iter().filter_map(|(_, input)| input.fault()).collect(),
            standing: match standing.holds {
                _ if !standing.ended_by.is_empty() => Standing::Over(standing.ended_by.clone()),
                Some(true) => Standing::Kept,
                Some(false) => Standing::Broken(standing.why.clone().unwrap_or_default()),
                None => Standing::Open,
            },
        };
        scene == Scene::Broken && self.record_win(recording, judgement.at)
    }

    /// Stores the run if it is the first one that breaks the guarantee. Returns true if it is.
    fn record_win(&mut self, recording: &Recording, at: Time) -> bool {
        let Standing::Broken(why) = &self.attempt.standing else { return false };
        if self.won.is_some() {
            return false;
        }
        let (faults, why) = (self.attempt.faults.clone(), why.clone());
        self.won = Some(Won { recording: recording.clone(), at, faults, why });
        true
    }

    /// The state of the current run: its faults, and whether the guarantee holds.
    pub fn attempt(&self) -> &Attempt {
        &self.attempt
    }

    /// The run that broke the guarantee.
    pub fn won(&self) -> Option<&Won> {
        self.won.as_ref()
    }

    /// Returns the run that broke the guarantee, replayed with the rule on, and the instant of the violation in the
    /// original.
    pub fn with_rule(&self) -> Option<(Recording, Time)> {
        let won = self.won.as_ref()?;
        let mut recording = Recording::new(self.whole.clone(), won.recording.seed);
        recording.swap_tail(0, won.recording.inputs().to_vec());
        Some((recording, won.at))
    }

    /// Guesses the missing rule, by its index.
    pub fn guess(&mut self, index: usize) {
        if index < self.task.level.rules.len() && !self.is_named() && !self.guesses.contains(&index) {
            self.guesses.push(index);
        }
    }

    /// The indices guessed so far.
    pub fn guesses(&self) -> &[usize] {
        &self.guesses
    }

    /// Whether the missing rule has been guessed.
    pub fn is_named(&self) -> bool {
        self.guesses.iter().any(|guess| self.task.level.rules[*guess].is_right)
    }

    /// The result that is saved; None until the guarantee is broken.
    pub fn mark(&self) -> Option<LevelMark> {
        let faults = self.won.as_ref()?.faults.len();
        Some(LevelMark { faults: u32::try_from(faults).unwrap_or(u32::MAX), named: self.is_named() })
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::model::embed::Start;
    use crate::model::lessons::levels;
    use kvs_draw::command::Command;
    use kvs_draw::player::script;

    fn start(name: &str) -> (Challenge, Player) {
        let challenge = Challenge::new(Start::level(name).and_then(|start| start.level).expect("a level"));
        let player = Player::new(challenge.task.beginning());
        (challenge, player)
    }

    fn run(player: &mut Player, text: &str) {
        let command = script::command(player, text).expect("it is valid");
        let _changes = player.apply(command).expect("it is done");
    }

    #[test]
    fn breaking_the_guarantee_and_naming_the_rule_solves_a_challenge() {
        let (mut challenge, mut player) = start("said_and_forgotten");
        assert!(!challenge.judge_present(&player) && challenge.won().is_none() && challenge.with_rule().is_none());
        run(&mut player, "C1: put x=1 expect ok");
        assert!(!challenge.judge_present(&player));
        assert_eq!(challenge.attempt().standing, Standing::Kept);
        run(&mut player, "crash S1; restart S1; run 1s; C2: get x expect none");
        assert!(challenge.judge_present(&player), "{:?}", challenge.attempt());
        assert!(!challenge.judge_present(&player), "it is won once");
        assert_eq!(challenge.won().expect("won").faults, [Fault::Crash]);
        let position_of = |is_right: bool| {
            challenge.task.level.rules.iter().position(|rule| rule.is_right == is_right).expect("both kinds")
        };
        let (right, wrong) = (position_of(true), position_of(false));
        challenge.guess(wrong);
        challenge.guess(9);
        assert!(!challenge.is_named());
        challenge.guess(right);
        challenge.guess(3 - right - wrong);
        assert_eq!(challenge.guesses(), [wrong, right], "after the right one there is nothing to guess");
        assert_eq!(challenge.mark(), Some(LevelMark { faults: 1, named: true }));
        let (recording, at) = challenge.with_rule().expect("the same run");
        let mut player = Player::new(recording);
        let _changes = player.apply(Command::Seek(at)).expect("an instant");
        assert_eq!(challenge.scene(&player), Scene::Whole);
        assert!(!challenge.judge_present(&player));
        assert_eq!(challenge.attempt().standing, Standing::Kept);
        assert!(challenge.won().is_some(), "what was won stays won");
    }

    #[test]
    fn a_restart_begins_a_new_attempt_and_another_store_suspends_the_challenge() {
        let (mut challenge, mut player) = start("said_and_forgotten");
        run(&mut player, "put x=1 expect ok; crash S1; restart S1; run 1s; get x expect none");
        assert!(challenge.judge_present(&player));
        let _changes = player.apply(Command::Restart).expect("a restart");
        assert!(!challenge.judge_present(&player));
        assert!(challenge.won().is_none() && challenge.attempt().faults.is_empty());
        let _changes = player.apply(Command::Choose("raft")).expect("another store");
        assert_eq!(challenge.scene(&player), Scene::Elsewhere);
        assert!(!challenge.judge_present(&player));
    }

    #[test]
    fn every_challenge_starts_with_its_guarantee_intact() {
        for text in levels() {
            let (mut challenge, player) = start(text.file);
            assert!(!challenge.judge_present(&player) && challenge.scene(&player) == Scene::Broken, "{}", text.file);
        }
    }
}
