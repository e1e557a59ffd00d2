//! Sets words and small shapes in lines.
//!
//! Lines break where Unicode allows it (UAX #14), so also in scripts without spaces. Only a word that is wider than a
//! whole line breaks between its letters.

use kurbo::{Point, Rect, Size};
use unicode_linebreak::{BreakOpportunity, linebreaks};

use crate::{Block, Item, Style, Text, TypeScale, font, longest, printable};

/// The height of a line above and below its baseline, in ems.
const ASCENT_EMS: f64 = 0.98;
const DESCENT_EMS: f64 = 0.3;
/// A longer word, such as an ID, may break, so that it doesn't decide about a whole picture.
const WORD_EMS_MAX: f64 = 8.0;
/// The room between two parts of a paragraph.
const GAP: f64 = 5.0;
/// The room between two lines if one has a shape with an outline.
const LEADING: f64 = 3.0;
/// Sums of widths are rounded, so a text that has been measured before must still fit that width.
const TOLERANCE: f64 = 0.01;

/// Where the lines of a paragraph stand if they differ in width.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Align {
    /// At the left edge.
    Start,
    /// In the middle.
    Center,
}

/// A row of words and shapes that can be wrapped to any width.
#[derive(Clone, Debug)]
pub struct Paragraph {
    scale: TypeScale,
    atoms: Vec<Atom>,
}

/// A word or a shape. A line can break after it.
#[derive(Clone, Debug)]
struct Atom {
    content: Content,
    width: f64,
    ascent: f64,
    descent: f64,
    after: After,
}

#[derive(Clone, Debug)]
enum Content {
    Word(String, Style),
    Shape(Block),
}

/// The thing that follows an atom.
#[derive(Clone, Copy, Debug, PartialEq)]
enum After {
    /// The rest of the same text, without a space.
    Letters,
    /// A space of this width, and the rest of the same text.
    Space(f64),
    /// Another part of the paragraph.
    Gap,
    NewLine,
}

impl Paragraph {
    /// Creates an empty paragraph, which has no height.
    pub fn new(scale: TypeScale) -> Self {
        Self {
            scale,
            atoms: Vec::new(),
        }
    }

    /// Appends a text. Its control characters are shown as escapes, apart from tabs and line breaks.
    #[must_use]
    pub fn words(mut self, text: &str, style: Style) -> Self {
        let text = normalized(text);
        let space = self.word(" ", style).width;
        let mut start = 0;
        for (end, opportunity) in linebreaks(&text) {
            if opportunity == BreakOpportunity::Allowed && is_bad_break(&text[..end], &text[end..]) {
                continue;
            }
            let part = &text[start..end];
            start = end;
            let word = part.trim_end();
            let after = match opportunity {
                _ if end == text.len() => After::Gap,
                BreakOpportunity::Mandatory => After::NewLine,
                BreakOpportunity::Allowed if word.len() < part.len() => After::Space(space),
                BreakOpportunity::Allowed => After::Letters,
            };
            self.atoms.push(Atom {
                after,
                ..self.word(word, style)
            });
        }
        self
    }

    /// Appends a shape, whose bottom lies this far below the baseline.
    #[must_use]
    pub fn shape(mut self, block: Block, descent: f64) -> Self {
        self.atoms.push(Atom {
            width: block.size.width,
            ascent: block.size.height - descent,
            descent,
            content: Content::Shape(block),
            after: After::Gap,
        });
        self
    }

    /// Sets the paragraph in lines of at most this width. Only a single letter or shape can be wider.
    pub fn wrap(&self, width: f64, align: Align) -> Block {
        let mut lines: Vec<SetLine> = Vec::new();
        for text in self.atoms.split_inclusive(|atom| atom.after == After::Gap) {
            // A text that fits a line isn't torn apart to fill the one before.
            let text_width = width_in_one_line(text);
            let is_torn = |line: &SetLine| line.next() + text_width > width + TOLERANCE;
            let mut needs_line = text_width <= width + TOLERANCE && lines.last().is_some_and(is_torn);
            for atom in text {
                let parts = self.broken_to_fit(atom, width);
                // A word that has to break gets a whole line first.
                needs_line |= parts.len() > 1;
                for part in parts {
                    match lines.last_mut() {
                        Some(line) if !needs_line && line.has_room_for(&part, width) => line.push(part),
                        _ => lines.push(SetLine::new(part)),
                    }
                    needs_line = false;
                }
            }
        }

        let mut block = Block {
            size: Size::new(longest(lines.iter().map(SetLine::width)), 0.0),
            least_width: longest(self.atoms.iter().map(|atom| self.least_width_of(atom))),
            items: Vec::new(),
        };
        for line in lines {
            if line.has_panel() && !block.items.is_empty() {
                block.size.height += LEADING;
            }
            let left = match align {
                Align::Start => 0.0,
                Align::Center => (block.size.width - line.width()) / 2.0,
            };
            let baseline = block.size.height + longest(line.atoms.iter().map(|(_, atom)| atom.ascent));
            block.size.height = baseline + longest(line.atoms.iter().map(|(_, atom)| atom.descent));
            let items = line.atoms.into_iter();
            let items = items.flat_map(|(x, atom)| self.place(atom, Point::new(left + x, baseline), align));
            block.items.extend(items);
        }
        block
    }

    /// Returns the paragraph in one line, apart from its own line breaks.
    pub fn unwrapped(&self) -> Block {
        self.wrap(f64::INFINITY, Align::Start)
    }

    fn word(&self, word: &str, style: Style) -> Atom {
        let font_size = self.scale.font_size(style.emphasis);
        Atom {
            content: Content::Word(word.into(), style),
            width: font::ems(word, style.is_bold) * font_size,
            ascent: (ASCENT_EMS * font_size).round(),
            descent: (DESCENT_EMS * font_size).round(),
            after: After::Letters,
        }
    }

    /// Returns the atom itself, or else its words or letters, if it is wider than a line.
    fn broken_to_fit(&self, atom: &Atom, width: f64) -> Vec<Atom> {
        let Content::Word(word, style) = &atom.content else {
            return vec![atom.clone()];
        };
        if atom.width <= width + TOLERANCE {
            return vec![atom.clone()];
        }

        if let Some((head, stub)) = word.rsplit_once(' ') {
            let head = Atom {
                after: After::Space(self.word(" ", *style).width),
                ..self.word(head, *style)
            };
            let stub = Atom {
                after: atom.after,
                ..self.word(stub, *style)
            };
            return [self.broken_to_fit(&head, width), self.broken_to_fit(&stub, width)].concat();
        }

        let mut letters: Vec<String> = Vec::new();
        for character in word.chars() {
            match letters.last_mut() {
                Some(letter) if font::is_attached(character) || letter.ends_with('\u{200d}') => letter.push(character),
                _ => letters.push(character.into()),
            }
        }
        let mut atoms: Vec<Atom> = letters.iter().map(|letter| self.word(letter, *style)).collect();
        if let Some(last) = atoms.last_mut() {
            last.after = atom.after;
        }
        atoms
    }

    fn least_width_of(&self, atom: &Atom) -> f64 {
        match &atom.content {
            Content::Word(words, style) => {
                let ems = longest(words.split(' ').map(|word| font::ems(word, style.is_bold)));
                ems.min(WORD_EMS_MAX) * self.scale.font_size(style.emphasis)
            }
            Content::Shape(block) => block.least_width,
        }
    }

    fn place(&self, atom: Atom, start: Point, align: Align) -> Vec<Item> {
        let corner = Point::new(start.x, start.y - atom.ascent);
        match atom.content {
            Content::Shape(block) => block.at(corner),
            Content::Word(words, style) => vec![Item::Text(Text {
                words,
                area: Rect::from_origin_size(corner, (atom.width, atom.ascent + atom.descent)),
                ascent: atom.ascent,
                font_size: self.scale.font_size(style.emphasis),
                is_bold: style.is_bold,
                hue: style.hue,
                is_centered: align == Align::Center,
                is_marked: style.is_marked,
            })],
        }
    }
}

/// The atoms of one line, each with its distance from the start. Words of the same text are joined into one.
struct SetLine {
    atoms: Vec<(f64, Atom)>,
}

impl SetLine {
    fn new(first: Atom) -> Self {
        Self {
            atoms: vec![(0.0, first)],
        }
    }

    fn width(&self) -> f64 {
        self.atoms.last().map_or(0.0, |(x, last)| x + last.width)
    }

    /// Returns where the next atom would begin.
    fn next(&self) -> f64 {
        let gap = match self.atoms.last().map(|(_, last)| last.after) {
            None | Some(After::Letters | After::NewLine) => 0.0,
            Some(After::Space(width)) => width,
            Some(After::Gap) => GAP,
        };
        self.width() + gap
    }

    fn has_room_for(&self, atom: &Atom, width: f64) -> bool {
        let has_ended = self.atoms.last().is_some_and(|(_, last)| last.after == After::NewLine);
        !has_ended && self.next() + atom.width <= width + TOLERANCE
    }

    fn has_panel(&self) -> bool {
        let is_panel = |block: &Block| matches!(block.items.first(), Some(Item::Panel(_)));
        let mut contents = self.atoms.iter().map(|(_, atom)| &atom.content);
        contents.any(|content| matches!(content, Content::Shape(block) if is_panel(block)))
    }

    fn push(&mut self, atom: Atom) {
        let x = self.next();
        if let Some((start, last)) = self.atoms.last_mut()
            && last.after != After::Gap
            && let (Content::Word(words, _), Content::Word(word, _)) = (&mut last.content, &atom.content)
        {
            if last.after != After::Letters {
                words.push(' ');
            }
            words.push_str(word);
            last.width = x + atom.width - *start;
            last.after = atom.after;
        } else {
            self.atoms.push((x, atom));
        }
    }
}

fn width_in_one_line(text: &[Atom]) -> f64 {
    let with_space = |atom: &Atom| match atom.after {
        After::Space(space) => atom.width + space,
        After::Letters | After::Gap | After::NewLine => atom.width,
    };
    text.iter().map(with_space).sum()
}

/// Whether the parts of a text on both sides of a space belong together, as those of an equation do.
fn is_bad_break(before: &str, after: &str) -> bool {
    before.ends_with(' ') && (before.ends_with(" = ") || after.starts_with("= ") || is_stub(after))
}

/// Whether the end of a text would look lost on a line of its own, as a unit or a short number does.
fn is_stub(rest: &str) -> bool {
    rest.len() <= 4 && rest.chars().filter(|character| character.is_alphabetic()).count() <= 1
}

/// Returns a text as it is measured and shown: without space at its ends, without tabs, and [`printable`].
pub(crate) fn normalized(text: &str) -> String {
    printable(text.trim().replace('\t', " "))
}
