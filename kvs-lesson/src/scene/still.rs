//! Draws a scene or a run as a static, self-contained SVG file.
//!
//! A file consists of panels, like a comic strip. Each panel shows one moment of the run, as a stack of pictures with
//! an optional caption on top. A [`Still`] chooses the pictures and their size, and [`Moments`] chooses the panels.

use kvs_draw::figure::{self, Drawing};
use kvs_draw::markup::{Element, element, number};
use kvs_draw::{STYLES, floor_to_usize};
use kvs_process::time::Time;

use super::still_kind::StillKind;
use super::{FIRST_PASSAGE, FreezeFrame, Passage, PassageText, Scene, ScenePart};
use crate::emphasis::without_markup;

/// The minimum width of a panel, in pixels, when several moments are laid out like a comic strip. A row holds as many
/// panels as fit.
const PANEL_WIDTH_MIN: f64 = 340.0;
/// The distance between panels, in pixels.
const GAP: f64 = 16.0;
/// The text that stands in for the pictures of a scene about a lattice.
const LATTICE_NOTICE: &str = "This lattice is computed from its code, so only the playground can draw it.";

/// The moments of a run that a still picture shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moments {
    /// The end of the author's run.
    End,
    /// The given simulated time.
    At(Time),
    /// One panel for the end of each passage, captioned with that passage's text. If the scene has an alternative
    /// ending, its passages come last.
    Steps,
    /// Chooses automatically. This acts like [`Steps`](Self::Steps) if the scene has several passages and each picture
    /// shows only a single moment. Otherwise, and for a puzzle, it acts like [`End`](Self::End).
    Story,
}

/// The content and the size of a still picture.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Still<'a> {
    /// The pictures to draw for each moment, from top to bottom.
    pub pictures: &'a [StillKind],
    /// The width of the file, in pixels.
    pub width: f64,
    /// The height of each figure, in pixels. One with many rows can be taller. The stage is as high as its content.
    pub height: f64,
}

/// A vertical stack of pictures and captions.
struct StillPanel {
    elements: Vec<Element>,
    width: f64,
    height: f64,
    /// What a screen reader says for the elements.
    description: Vec<String>,
    /// Whether `description` is complete, so that further elements add nothing to it.
    is_described: bool,
}

impl<'a> Still<'a> {
    /// The width of the book's text column, in pixels.
    pub const DEFAULT_WIDTH: u16 = 720;
    /// The height of a picture in the book, in pixels.
    pub const DEFAULT_HEIGHT: u16 = 280;

    /// Returns a still of the default size.
    pub fn new(pictures: &'a [StillKind]) -> Self {
        Self {
            pictures,
            width: Self::DEFAULT_WIDTH.into(),
            height: Self::DEFAULT_HEIGHT.into(),
        }
    }

    /// Draws the given moments of `part`, which is one of the scene's runs, as an SVG file.
    pub fn draw_scene(&self, scene: &Scene, part: &ScenePart, moments: Moments) -> String {
        let title = scene.title();
        let mut panel = StillPanel::new(self.width);
        if scene.header.lattice.is_some() {
            panel.add_caption(LATTICE_NOTICE);
            return self.render_single(title.as_deref(), panel);
        }

        let is_first_part = std::ptr::eq(part, &raw const scene.parts[0]);
        let mut passages: Vec<&Passage> = part.passages[FIRST_PASSAGE..].iter().collect();
        if is_first_part && scene.has_other_ending() {
            passages.extend(&scene.parts[1].passages[FIRST_PASSAGE..]);
        }
        let shows_history = self.pictures.iter().any(|picture| picture.shows_history());
        let needs_strip = passages.len() > 1 && !shows_history && scene.puzzle.is_none();

        match moments {
            Moments::Steps => return self.draw_strip(scene, &passages),
            Moments::Story if needs_strip => return self.draw_strip(scene, &passages),
            Moments::End | Moments::Story => {
                self.add_moment(&mut panel, scene, part, part.last().to);
                if is_first_part && let Some(game) = scene.solved_game(self.width) {
                    panel.add(game);
                }
            }
            Moments::At(time) => self.add_moment(&mut panel, scene, part, time),
        }
        self.render_single(title.as_deref(), panel)
    }

    /// Draws a captioned panel for the end of each passage.
    fn draw_strip(&self, scene: &Scene, passages: &[&Passage]) -> String {
        let columns = floor_to_usize((self.width + GAP) / (PANEL_WIDTH_MIN + GAP)).clamp(1, passages.len());
        let width = (self.width + GAP) / columns as f64 - GAP;

        let mut panels: Vec<_> = passages
            .iter()
            .map(|passage| StillPanel::with_caption(&passage.text, width))
            .collect();
        // Align the pictures of a row below its tallest caption.
        for row in panels.chunks_mut(columns) {
            let caption_height = max_height(row);
            for panel in row {
                panel.height = caption_height;
            }
        }

        let moments = FreezeFrame::draw_passages(scene, passages, self.pictures, width, self.height);
        for (panel, drawings) in panels.iter_mut().zip(moments) {
            // A screen reader gets only the captions. Describing every picture would take too long to listen to.
            panel.is_described = !panel.description.is_empty();
            for drawing in drawings {
                panel.add(drawing);
            }
        }
        self.render(scene.title().as_deref(), panels, columns)
    }

    fn render_single(&self, title: Option<&str>, panel: StillPanel) -> String {
        self.render(title, vec![panel], 1)
    }

    /// Arranges panels in rows of `columns`, and returns the text of the SVG file.
    fn render(&self, title: Option<&str>, mut panels: Vec<StillPanel>, columns: usize) -> String {
        let mut description: Vec<String> = title.iter().map(|title| format!("{title}.")).collect();
        let mut groups = Vec::new();
        let mut top = 0.0;
        for row in panels.chunks_mut(columns) {
            for (index, panel) in row.iter_mut().enumerate() {
                let left = index as f64 * (self.width + GAP) / columns as f64;
                groups.push(translated_group(left, top).children(panel.elements.drain(..)));
                description.append(&mut panel.description);
            }
            top += max_height(row) + GAP;
        }

        let height = (top - GAP).ceil();
        self.svg_file(title, description.join(" "), groups, height)
    }

    /// Wraps `groups` in an `svg` element with the styles, and returns its text.
    fn svg_file(&self, title: Option<&str>, description: String, groups: Vec<Element>, height: f64) -> String {
        element("svg")
            .with("viewBox", format!("0 0 {} {}", number(self.width), number(height)))
            .at("width", self.width)
            .at("height", height)
            .with("role", "img")
            .with("aria-label", description)
            .children(title.map(|title| element("title").text(title)))
            // The colors are designed for a white background, so the file brings its own in case the page is dark.
            .child(
                element("rect")
                    .at("width", self.width)
                    .at("height", height)
                    .with("fill", "#fff"),
            )
            .children(groups)
            .into_svg_file(STYLES)
    }

    /// Adds the pictures of the time `at` to `panel`.
    fn add_moment(&self, panel: &mut StillPanel, scene: &Scene, part: &ScenePart, at: Time) {
        let frame = FreezeFrame::of_scene(scene, part, at, self.pictures);
        for picture in self.pictures {
            panel.add(frame.draw(*picture, panel.width, self.height));
        }
    }
}

impl StillPanel {
    fn new(width: f64) -> Self {
        Self {
            elements: Vec::new(),
            width,
            height: 0.0,
            description: Vec::new(),
            is_described: false,
        }
    }

    fn with_caption(text: &PassageText, width: f64) -> Self {
        let mut panel = Self::new(width);
        if let Some(caption) = text.as_str() {
            panel.add_caption(&without_markup(caption));
        }
        panel
    }

    fn add_caption(&mut self, text: &str) {
        self.add(figure::draw_caption(text, self.width));
    }

    fn add(&mut self, drawing: Drawing) {
        // A picture's styles are written for a web page, and librsvg would stretch the picture over the whole file. A
        // nested `svg` element keeps it at its size.
        let frame = element("svg").at("width", self.width).at("height", drawing.height);
        self.elements
            .push(translated_group(0.0, self.height).child(frame.child(drawing.root)));
        self.height += drawing.height;
        if !self.is_described {
            self.description.push(drawing.description);
        }
    }
}

fn max_height(panels: &[StillPanel]) -> f64 {
    panels.iter().map(|panel| panel.height).fold(0.0, f64::max)
}

fn translated_group(left: f64, top: f64) -> Element {
    element("g").with("transform", format!("translate({} {})", number(left), number(top)))
}
