//! Parses the header of a scene, and the lines that belong to a question or a task.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::store::{GivenNames, Guarantee};

use super::super::{
    AllowedMove, ChapterRole, Excerpt, Figure, Hole, OrderTask, QuizAnswer, SceneHeader, ShownCode, Statement,
    Suggestion,
};
use super::ParseProblem;
use super::cursor::{Cursor, Parsed};
use crate::{AutoDelivery, Sim};

/// The first words of header lines.
pub(super) const HEAD: [&str; 29] = [
    "zoo",
    "seed",
    "names",
    "title",
    "rule",
    "figure",
    "hide",
    "show",
    "speed",
    "button",
    "setting",
    "dial",
    "listing",
    "hole",
    "fold",
    "suggestion",
    "also",
    "attack",
    "carry",
    "order",
    "card",
    "allow",
    "auto",
    "lattice",
    "replica",
    "check",
    "break",
    "finish",
    "servers",
];

/// A line that belongs to the statement above it.
pub(super) enum Detail {
    Answer(QuizAnswer),
    Goal(Statement),
    Done(String),
}

impl Detail {
    pub(super) fn add_to(self, statement: Option<&mut Statement>) -> Result<(), ParseProblem> {
        match (self, statement) {
            (Self::Answer(answer), Some(Statement::Ask { answers, .. })) => answers.push(answer),
            (Self::Answer(_), _) => return Err(ParseProblem::StrayAnswer),
            (Self::Goal(goal), Some(Statement::Task(task))) => task.goals.push(goal),
            (Self::Done(text), Some(Statement::Task(task))) => {
                if task.done.replace(text).is_some() {
                    return Err(ParseProblem::Twice("done".into()));
                }
            }
            (Self::Goal(_) | Self::Done(_), _) => return Err(ParseProblem::StrayGoal),
        }
        Ok(())
    }
}

fn hole_of(front: &mut SceneHeader) -> Option<&mut Hole> {
    front.listing.as_mut()?.hole.as_mut()
}

/// Adds a line that begins with `|` to the last suggestion, or else to the hole. Returns false if the line is something else.
pub(super) fn add_code(front: &mut SceneHeader, line: &str) -> bool {
    let (Some(code), Some(hole)) = (line.trim_start().strip_prefix('|'), hole_of(front)) else { return false };
    let lines = hole.suggestions.last_mut().map_or(&mut hole.code, |suggestion| &mut suggestion.code);
    lines.push(code.strip_prefix(' ').unwrap_or(code).trim_end().into());
    true
}

impl Cursor<'_> {
    /// Parses `C1=Alice R1=Berlin`. With `is_for_other_store`, the nodes need not exist.
    pub(super) fn given_names(&mut self, is_for_other_store: bool) -> Parsed<GivenNames> {
        let mut names = GivenNames::default();
        while names.is_empty() || self.peek().is_some() {
            let node = self.word().unwrap_or_default().to_string();
            if is_for_other_store {
                self.index += 1;
            } else {
                self.node()?;
            }
            self.sign("=")?;
            let name = self.text("a name, such as Alice")?;
            if let Err(error) = names.give(&node, &name) {
                self.index -= 1;
                return self.fail(error);
            }
        }
        Ok(names)
    }

    /// Parses `VS Ping`: nodes and kinds of messages.
    fn hidden(&mut self) -> Parsed<Vec<String>> {
        let (names, mut hidden) = (self.names, Vec::new());
        while hidden.is_empty() || self.peek().is_some() {
            let is_kind = self.word().is_some_and(|word| self.kind_of(word).as_deref() == Some(word));
            let known =
                |word: &str| (is_kind || word == SceneHeader::NO_OP || names.node(word).is_some()).then(|| word.into());
            hidden.push(self.meaning("a node or a kind of message", known)?);
        }
        Ok(hidden)
    }

    /// Parses `quorums clocks`.
    fn extras(&mut self, front: &mut SceneHeader) -> Parsed<()> {
        loop {
            if self.take_word("quorums") {
                front.shows_quorums = true;
            } else if self.take_word("clocks") {
                front.shows_clocks = true;
            } else if self.take_word("people") {
                front.shows_people = true;
            } else if self.take_word("path") {
                front.shows_path = true;
            } else {
                return self.expected("`quorums`, `clocks`, `people` or `path`");
            }
            if self.peek().is_none() {
                return Ok(());
            }
        }
    }

    /// Parses `term voted-for log`.
    fn card(&mut self) -> Parsed<Vec<String>> {
        let sim = Sim::new(&self.schedule.config, self.schedule.seed, &mut ());
        let mut known: Vec<String> = SceneHeader::CARD.map(String::from).into();
        for server in self.schedule.config.server_ids() {
            for field in sim.world().node(server).status().into_fields() {
                let word = field.name.replace(' ', "-");
                known.extend((!known.contains(&word)).then_some(word));
            }
        }
        let (expected, mut card) = (format!("a field of this store ({})", known.join(", ")), Vec::new());
        while card.is_empty() || self.peek().is_some() {
            card.push(self.meaning(&expected, |word| known.iter().find(|known| *known == word).cloned())?);
        }
        Ok(card)
    }

    /// Parses `fire Election "time out" Berlin`, `reboot Lima` or `deliver Response`.
    fn allow(&mut self, front: &mut SceneHeader) -> Parsed<()> {
        if self.take_word("deliver") {
            front.network.manual.push(self.pattern()?);
            return Ok(());
        }
        let timer = if self.take_word("fire") {
            Some((self.timer()?, self.words("the label of its button")?))
        } else if self.take_word("reboot") {
            None
        } else {
            return self.expected("`fire`, `reboot` or `deliver`");
        };
        let mut nodes = Vec::new();
        while self.peek().is_some() {
            nodes.push(if timer.is_some() { self.node()? } else { self.server()? });
        }
        front.allowed.push(AllowedMove { timer, nodes });
        Ok(())
    }

    /// Parses `Stored`, or `Mismatch: fire Heartbeat`.
    fn automatic(&mut self) -> Parsed<AutoDelivery> {
        let pattern = self.pattern()?;
        if !self.take_sign(":") {
            return Ok(AutoDelivery { pattern, timer: None });
        }
        self.meaning("`fire`", |word| (word == "fire").then_some(()))?;
        Ok(AutoDelivery { pattern, timer: Some(self.timer()?) })
    }

    /// Parses `"raft.rs" on_vote on_append`.
    fn listing(&mut self) -> Parsed<ShownCode> {
        let (file, mut functions) = (self.words("the path of a file")?, Vec::new());
        while functions.is_empty() || self.peek().is_some() {
            functions.push(self.meaning("the name of a function", |word| Some(word.to_string()))?);
        }
        Ok(ShownCode { file, functions, hole: None })
    }

    /// Parses `on_vote from "let votes" until "self.role":`. The function must be a listed one.
    fn excerpt(&mut self, listed: &[String]) -> Parsed<Excerpt> {
        let function = self.meaning("a function of the listing", |word| listed.iter().find(|name| *name == word))?;
        let from = if self.take_word("from") { Some(self.text("the beginning of a line")?) } else { None };
        let until = if self.take_word("until") { Some(self.text("the beginning of a line")?) } else { None };
        self.sign(":")?;
        Ok(Excerpt { function: function.clone(), from, until })
    }

    /// Parses `on_vote: "Write the rule."`.
    fn hole(&mut self, listed: &[String]) -> Parsed<Hole> {
        let (lines, text) = (self.excerpt(listed)?, self.words("an instruction")?);
        let (folds, code, suggestions, attacks, sizes) = Default::default();
        Ok(Hole { lines, folds, text, code, suggestions, attacks, sizes })
    }

    /// Reads the numbers of servers in a line such as `servers 4 5`.
    fn sizes(&mut self) -> Parsed<Vec<u32>> {
        let mut sizes = Vec::new();
        while sizes.is_empty() || self.peek().is_some() {
            let is_possible = |size: &u32| (1..=Hole::SERVERS_MAX).contains(size);
            let expected = format!("a number of servers, from 1 to {}", Hole::SERVERS_MAX);
            sizes.push(self.meaning(&expected, |word| word.parse().ok().filter(is_possible))?);
        }
        Ok(sizes)
    }

    /// Parses `wrong "count the votes": "Why."`.
    fn suggestion(&mut self) -> Parsed<Suggestion> {
        match self.quiz_answer()? {
            Some(answer) => Ok(Suggestion { answer, code: Vec::new(), changes: Vec::new() }),
            None => self.expected("`right` or `wrong`"),
        }
    }

    /// Parses `"old code" -> "new code"`.
    fn change_of_code(&mut self) -> Parsed<(String, String)> {
        let old = self.text("the code to replace")?;
        self.sign("->")?;
        Ok((old, self.text("the new code")?))
    }

    /// Parses `right "No value": "Why."`, or the same with `wrong`. Returns None if neither word follows.
    fn quiz_answer(&mut self) -> Parsed<Option<QuizAnswer>> {
        let is_right = self.take_word("right");
        if !is_right && !self.take_word("wrong") {
            return Ok(None);
        }
        let text = self.words("an answer")?;
        self.sign(":")?;
        Ok(Some(QuizAnswer { text, why: self.words("an explanation")?, is_right }))
    }

    /// Parses `linearizable "Find an order.": "Why."`.
    fn order(&mut self) -> Parsed<OrderTask> {
        let known = |word: &str| Guarantee::named(word).filter(|guarantee| OrderTask::GUARANTEES.contains(guarantee));
        let guarantee = self.meaning("linearizable, sequentially-consistent or causal-memory", known)?;
        let text = self.words("an instruction")?;
        self.sign(":")?;
        Ok(OrderTask { guarantee, text, done: self.words("an explanation")? })
    }

    /// Parses a line with `right`, `wrong`, `goal` or `done`. Returns None if the line is something else.
    pub(super) fn detail(&mut self) -> Parsed<Option<Detail>> {
        let detail = if let Some(answer) = self.quiz_answer()? {
            Detail::Answer(answer)
        } else if self.take_word("goal") {
            if self.word() == Some("invariant") && self.schedule.puzzle().is_none() {
                return self.expected("a goal that the reader can see, such as `linearizable broken`");
            }
            Detail::Goal(self.expectation()?)
        } else if self.take_word("done") {
            Detail::Done(self.words("what the reader has shown")?)
        } else {
            return Ok(None);
        };
        self.end_of_line()?;
        Ok(Some(detail))
    }

    /// Parses a header line, whose text is `line`. Returns false if the line is something else.
    pub(super) fn front(&mut self, front: &mut SceneHeader, line: &str) -> Parsed<bool> {
        let Some(word) = self.word().map(ToString::to_string) else { return Ok(false) };
        let is_there = match word.as_str() {
            "title" => front.title.is_some(),
            "rule" => front.rule.is_some(),
            "figure" => front.figure.is_some(),
            "hide" => !front.hidden.is_empty(),
            "speed" => front.speed.is_some(),
            "listing" => front.listing.is_some(),
            "hole" => hole_of(front).is_some(),
            "servers" => hole_of(front).is_some_and(|hole| !hole.sizes.is_empty()),
            "carry" => front.carry.is_some(),
            "lattice" => front.lattice.is_some(),
            "break" => front.lattice.as_ref().is_some_and(|scene| scene.goal.is_some()),
            "finish" => front.finish.is_some(),
            "card" => !front.card.is_empty(),
            "setting" | "dial" if front.controls.len() == SceneHeader::CONTROLS_MAX => {
                return self.fail(ParseProblem::TooManyControls);
            }
            "show" | "button" | "setting" | "dial" | "fold" | "suggestion" | "also" | "order" | "allow" | "auto"
            | "attack" | "replica" | "check" => false,
            _ => return Ok(false),
        };
        if is_there {
            return self.fail(ParseProblem::Twice(word));
        }
        self.index += 1;
        match word.as_str() {
            "title" => front.title = Some(self.words("the title")?),
            "rule" => front.rule = Some(self.words("the rule")?),
            "figure" => {
                let expected = format!("a figure ({})", Figure::ALL.map(Figure::name).join(", "));
                front.figure = Some(self.meaning(&expected, Figure::named)?);
            }
            "hide" => front.hidden = self.hidden()?,
            "speed" => {
                let expected = format!("a speed ({})", SceneHeader::SPEEDS.join(", "));
                let known = |word: &str| SceneHeader::SPEEDS.into_iter().find(|speed| *speed == word);
                front.speed = Some(self.meaning(&expected, known)?);
            }
            "listing" => front.listing = Some(self.listing()?),
            "hole" => match &mut front.listing {
                Some(listing) => listing.hole = Some(self.hole(&listing.functions)?),
                None => return self.expected("a `listing` above this line"),
            },
            "fold" => match &mut front.listing {
                Some(ShownCode { functions, hole: Some(hole), .. }) => {
                    hole.folds.push((self.excerpt(functions)?, self.words("a label")?));
                }
                _ => return self.expected("a `hole` above this line"),
            },
            "suggestion" => match hole_of(front) {
                Some(hole) => hole.suggestions.push(self.suggestion()?),
                None => return self.expected("a `hole` above this line"),
            },
            "also" => match hole_of(front).and_then(|hole| hole.suggestions.last_mut()) {
                Some(suggestion) => suggestion.changes.push(self.change_of_code()?),
                None => return self.expected("a `suggestion` above this line"),
            },
            "attack" => match hole_of(front) {
                Some(hole) => hole.attacks.push(self.words("the path of a scene")?),
                None => return self.expected("a `hole` above this line"),
            },
            "servers" => match hole_of(front) {
                Some(hole) => hole.sizes = self.sizes()?,
                None => return self.expected("a `hole` above this line"),
            },
            "carry" if self.take_word("all") => front.carry = Some(ChapterRole::All),
            "carry" | "lattice" if front.hole().is_none() => return self.expected("a `hole` above this line"),
            "carry" => {
                let number = self.number("the number of the rule, or `all`")?;
                front.carry = Some(ChapterRole::Rule { number, topic: self.words("the topic of the rule")? });
            }
            "lattice" => front.lattice = Some(self.lattice()?),
            "replica" | "check" | "break" => match &mut front.lattice {
                Some(scene) => self.lattice_line(&word, scene)?,
                None => return self.expected("a `lattice` above this line"),
            },
            "order" => front.orders.push(self.order()?),
            "card" => front.card = self.card()?,
            "allow" => self.allow(front)?,
            "auto" => front.network.automatic.push(self.automatic()?),
            "finish" => front.finish = Some(self.finish()?),
            "show" => self.extras(front)?,
            "button" => front.buttons.push(self.button()?),
            "setting" => front.controls.push(self.setting_control()?),
            _ => front.controls.push(self.dial(line)?),
        }
        self.end_of_line()?;
        Ok(true)
    }
}
