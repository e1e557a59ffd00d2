//! The still picture of a scene, as one SVG file.

use std::slice;
use std::str::FromStr;

use kvs_draw::board::Board;
use kvs_draw::command::Command;
use kvs_draw::figure::{self, FigureOptions};
use kvs_draw::markup::{Element, element, number};
use kvs_draw::player::Player;
use kvs_draw::stage::{self, Interaction, Stage, StageOptions};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_process::time::Time;

use super::{CueEffect, Passage, PassageText, Scene, ScenePart};
use crate::puzzle::{Attempt, Turn};

/// The least width of a step, in pixels. A wider file has several columns of them.
const STEP_WIDTH_MIN: f64 = 340.0;
/// The distance between steps, in pixels.
const GAP: f64 = 16.0;

/// The stage or a figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StillKind {
    /// The people, servers and messages.
    Stage,
    /// One idea of the run.
    Figure(Figure),
}

impl FromStr for StillKind {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        match Figure::named(name) {
            Some(figure) => Ok(Self::Figure(figure)),
            // The element's attribute `figure` calls it `network`.
            None if name == "stage" || name == "network" => Ok(Self::Stage),
            None => Err(format!("choose among stage, {}", Figure::ALL.map(Figure::name).join(", "))),
        }
    }
}

impl StillKind {
    /// Whether it shows what has happened before its moment, too.
    fn has_past(self) -> bool {
        !matches!(self, Self::Stage | Self::Figure(Figure::Logs | Figure::Ring | Figure::Disk))
    }
}

/// The moments of a run that a still picture shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moments {
    /// The end of the author's run.
    End,
    /// This time.
    At(Time),
    /// The end of each passage, below its text. Another ending follows the first.
    Steps,
    /// The steps if there are several and the pictures show only the present, or else the end. A puzzle is solved.
    Story,
}

/// The content and the size of a still picture.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Still<'a> {
    /// The pictures of a moment, from top to bottom.
    pub pictures: &'a [StillKind],
    /// The width of the file, in pixels.
    pub width: f64,
    /// The height of each picture, in pixels. A figure with many rows exceeds it.
    pub height: f64,
}

/// Elements below each other.
struct Column {
    elements: Vec<Element>,
    width: f64,
    height: f64,
    description: Vec<String>,
}

impl<'a> Still<'a> {
    /// The width of a book's column, and the height of a picture in it, in pixels.
    pub const SIZE: (u16, u16) = (720, 280);

    /// Returns a still of the usual [size](Self::SIZE).
    pub fn new(pictures: &'a [StillKind]) -> Self {
        Self { pictures, width: Self::SIZE.0.into(), height: Self::SIZE.1.into() }
    }

    /// Draws moments of a part of a scene as an SVG file with its styles.
    pub fn of_scene(&self, scene: &Scene, part: &ScenePart, moments: Moments) -> String {
        if scene.header.lattice.is_some() {
            let words =
                PassageText::Say("This lattice is computed from its code, so only the playground can draw it.".into());
            return self.file(scene.header.title.as_deref(), vec![Column::with_caption(&words, self.width)], 1);
        }
        let is_first = std::ptr::eq(part, &raw const scene.parts[0]);
        let mut passages: Vec<&Passage> = part.passages[1..].iter().collect();
        if is_first && scene.has_other_ending() {
            passages.extend(&scene.parts[1].passages[1..]);
        }
        let has_past = self.pictures.iter().any(|picture| picture.has_past());
        let needs_steps = moments == Moments::Story && passages.len() > 1 && !has_past && scene.puzzle.is_none();
        let mut columns = 1;
        let mut panels = Vec::new();
        match if needs_steps { Moments::Steps } else { moments } {
            Moments::End | Moments::Story => {
                let mut panel = self.panel(scene, &part.passages, part.last().to, Column::new(self.width));
                if let Some(game) = scene.solved_game(self.width)
                    && is_first
                {
                    panel.add(game.root, game.height, game.description);
                }
                panels.push(panel);
            }
            Moments::At(time) => {
                let begun = part.passages.partition_point(|passage| passage.from <= time).max(1);
                panels.push(self.panel(scene, &part.passages[..begun], time, Column::new(self.width)));
            }
            Moments::Steps => {
                columns = figure::count((self.width + GAP) / (STEP_WIDTH_MIN + GAP)).clamp(1, passages.len());
                let width = (self.width + GAP) / columns as f64 - GAP;
                for row in passages.chunks(columns) {
                    let captions: Vec<_> = row.iter().map(|it| Column::with_caption(&it.text, width)).collect();
                    let height = captions.iter().map(|caption| caption.height).fold(0.0, f64::max);
                    for (passage, caption) in row.iter().zip(captions) {
                        let words = caption.description.clone();
                        let column = Column { height, ..caption };
                        let panel = self.panel(scene, slice::from_ref(passage), passage.to, column);
                        // The captions tell the story. With the details of each step, it would be too long to hear.
                        panels.push(if words.is_empty() { panel } else { Column { description: words, ..panel } });
                    }
                }
            }
        }
        self.file(scene.header.title.as_deref(), panels, columns)
    }

    /// Draws the present of a player as an SVG file with its styles.
    pub fn of_player(&self, player: &Player, direction: &StageOptions) -> String {
        let mut column = Column::new(self.width);
        self.add_pictures(&mut column, player, direction, &[], None);
        self.file(None, vec![column], 1)
    }

    /// Draws the whole path of the request that a player follows, with the sentence of each step below it, as an SVG
    /// file with its styles. None if it follows none.
    pub fn of_path(player: &Player, direction: &StageOptions) -> Option<String> {
        // Arrows need more room than the servers alone.
        let still = Still { pictures: &[StillKind::Stage], width: 960.0, height: 480.0 };
        let path = player.followed()?.path;
        let mut at_end = Player::at(player.recording().clone(), path.called);
        at_end.set_follows(true);
        at_end.finish_seek();
        at_end.follow_last_call(path.called);
        let _is_drawn_anew = at_end.apply(Command::ShowStep(path.steps.len())).ok()?;
        at_end.finish_seek();

        let direction = StageOptions { buttons: Vec::new(), is_locked: true, ..direction.clone() };
        let stage = Stage::new(&at_end, &direction, still.width, still.height);
        let mut column = Column::new(still.width);
        column.add(stage.draw_path(), stage.height(), "The path of the request.".into());
        let steps = (1..).zip(&path.steps).map(|(number, step)| format!("{number}. {}", step.sentence));
        for sentence in steps.chain([path.conclusion.clone()]) {
            let drawing = figure::draw_caption(&sentence.replace(['*', '`'], ""), still.width);
            column.add(drawing.root, drawing.height, drawing.description);
        }
        Some(still.file(None, vec![column], 1))
    }

    /// Arranges panels in rows.
    fn file(&self, title: Option<&str>, mut panels: Vec<Column>, columns: usize) -> String {
        let mut description: Vec<String> = title.iter().map(|title| format!("{title}.")).collect();
        let (mut groups, mut top) = (Vec::new(), 0.0);
        for row in panels.chunks_mut(columns) {
            for (index, panel) in row.iter_mut().enumerate() {
                let left = index as f64 * (self.width + GAP) / columns as f64;
                groups.push(moved(left, top).children(panel.elements.drain(..)));
                description.append(&mut panel.description);
            }
            top += row.iter().map(|panel| panel.height).fold(0.0, f64::max) + GAP;
        }
        let height = (top - GAP).ceil();
        let has_stage = self.pictures.contains(&StillKind::Stage);
        let styles = if has_stage { stage::STYLES.concat() } else { figure::STYLES.into() };
        let mut text = String::new();
        element("svg")
            .with("xmlns", "http://www.w3.org/2000/svg")
            .with("viewBox", format!("0 0 {} {}", number(self.width), number(height)))
            .at("width", self.width)
            .at("height", height)
            .with("role", "img")
            .with("aria-label", description.join(" "))
            .children(title.map(|title| element("title").text(title)))
            .child(element("style").text(styles))
            // The colors are made for white paper, also in a dark page.
            .child(element("rect").at("width", self.width).at("height", height).with("fill", "#fff"))
            .children(groups)
            .print(&mut text);
        text
    }

    /// Adds one moment of the last of these passages to a column.
    fn panel(&self, scene: &Scene, passages: &[Passage], at: Time, mut column: Column) -> Column {
        let passage = &passages[passages.len() - 1];
        let mut player = Player::at(passage.recording.clone(), at);
        player.finish_seek();
        let direction = scene.direction(&player, &mut passage.cues.iter().filter(|cue| cue.at <= at));
        // The stage shows the notes itself.
        let mut notes = Vec::new();
        for cue in passages.iter().flat_map(|passage| &passage.cues).filter(|cue| cue.at <= at) {
            if let CueEffect::Note(node, text) = &cue.effect
                && !self.pictures.contains(&StillKind::Stage)
            {
                notes.push((cue.at, *node, text.as_str()));
            }
        }
        let board = scene.puzzle.clone().map(|puzzle| {
            let mut attempt = Attempt::solved(puzzle);
            attempt.take(Turn::Show(attempt.board().steps_by(at)));
            attempt.board()
        });
        self.add_pictures(&mut column, &player, &direction, &notes, board.as_ref());
        column
    }

    fn add_pictures(
        &self,
        column: &mut Column,
        player: &Player,
        direction: &StageOptions,
        notes: &[(Time, NodeId, &str)],
        board: Option<&Board>,
    ) {
        let width = column.width;
        // A file has nothing to press.
        let direction = &StageOptions { buttons: Vec::new(), is_locked: true, ..direction.clone() };
        for picture in self.pictures {
            match picture {
                StillKind::Stage => {
                    let stage = Stage::new(player, direction, width, self.height);
                    let height = stage.height();
                    column.add(stage.draw(&Interaction::default()), height, "The cluster.".into());
                }
                StillKind::Figure(figure) => {
                    let StageOptions { hidden, card, .. } = direction;
                    let view =
                        FigureOptions { hidden, card, notes, is_file: true, ..FigureOptions::new(width, self.height) };
                    let drawing = match board.filter(|board| board.figure() == *figure) {
                        Some(board) => board.draw_still(width, self.height),
                        None => figure::draw(*figure, player, &view),
                    };
                    column.add(drawing.root, drawing.height, drawing.description);
                }
            }
        }
    }
}

impl Column {
    fn new(width: f64) -> Self {
        Self { elements: Vec::new(), width, height: 0.0, description: Vec::new() }
    }

    fn with_caption(text: &PassageText, width: f64) -> Self {
        let mut column = Self::new(width);
        let caption = match text {
            PassageText::None => return column,
            PassageText::Say(text) => text,
            PassageText::Ask(question) => &question.text,
            PassageText::Task(task) => &task.text,
        };
        let drawing = figure::draw_caption(&caption.replace("**", ""), width);
        column.add(drawing.root, drawing.height, drawing.description);
        column
    }

    fn add(&mut self, picture: Element, height: f64, description: String) {
        // The styles of a picture are made for a page. In a file, librsvg would stretch it to the size of the file.
        let frame = element("svg").at("width", self.width).at("height", height);
        self.elements.push(moved(0.0, self.height).child(frame.child(picture)));
        self.height += height;
        self.description.push(description);
    }
}

fn moved(left: f64, top: f64) -> Element {
    element("g").with("transform", format!("translate({} {})", number(left), number(top)))
}
