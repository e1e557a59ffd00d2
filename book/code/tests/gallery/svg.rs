//! Reads the texts and arrows of a figure back from its SVG.

pub(super) fn attribute<'a>(tag: &'a str, name: &str) -> &'a str {
    tag.split_once(&format!(" {name}=\"")).and_then(|(_, rest)| rest.split('"').next()).unwrap_or_default()
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Point {
    x: f64,
    y: f64,
}

/// A text in a figure. All measures are in pixels.
pub(super) struct Label<'a> {
    pub(super) text: &'a str,
    /// Whether the text is on a card, a cell or a pill.
    pub(super) is_on_piece: bool,
    left: f64,
    width: f64,
    baseline: f64,
}

impl<'a> Label<'a> {
    // Most letters are narrower than these estimates.
    const NARROW_LETTER: f64 = 3.4;
    const WIDE_LETTER: f64 = 6.7;
    const ASCENT: f64 = 9.0;
    const DESCENT: f64 = 1.0;

    fn parse(element: &'a str) -> Self {
        let (tag, rest) = element.split_once('>').unwrap();
        let text = rest.split('<').next().unwrap();
        let letter_width =
            |letter: char| if " ,:.iltfr".contains(letter) { Self::NARROW_LETTER } else { Self::WIDE_LETTER };
        let width: f64 = text.chars().map(letter_width).sum();

        let x: f64 = attribute(tag, "x").parse().unwrap();
        let left = match attribute(tag, "text-anchor") {
            "start" => x,
            "end" => x - width,
            _ => x - width / 2.0,
        };
        let is_on_piece = !attribute(tag, "font-size").is_empty();
        Self { text, is_on_piece, left, width, baseline: attribute(tag, "y").parse().unwrap() }
    }

    pub(super) fn covers(&self, Point { x, y }: Point) -> bool {
        (self.left..self.left + self.width).contains(&x)
            && (self.baseline - Self::ASCENT..self.baseline + Self::DESCENT).contains(&y)
    }
}

pub(super) fn labels(svg: &str) -> Vec<Label<'_>> {
    svg.split("<text").skip(1).map(Label::parse).collect()
}

/// Returns the height of the middle of a server's card, if it has one.
fn middle_of_card(svg: &str, server: &str) -> Option<f64> {
    let mut cards = svg.split("class=\"node server").skip(1);
    let card = cards.find(|card| card.contains(&format!(">{server}<")))?;
    let [top, height] = ["y", "height"].map(|name| attribute(card, name).parse::<f64>().unwrap());
    Some(top + height / 2.0)
}

/// Returns the texts within `reach` pixels of the height of a server's card or name, from left to right.
fn row<'a>(svg: &'a str, server: &str, reach: f64) -> Vec<&'a str> {
    let mut labels = labels(svg);
    labels.retain(|label| !label.is_on_piece);
    let name = labels.iter().find(|label| label.text == server).map(|label| label.baseline);
    let height = name.or_else(|| middle_of_card(svg, server)).expect(server);
    labels.retain(|label| (label.baseline - height).abs() < reach);
    labels.sort_by(|one, other| one.left.total_cmp(&other.left));
    labels.into_iter().map(|label| label.text).collect()
}

/// Returns the term of each entry in a server's log.
pub(super) fn log_of(svg: &str, server: &str) -> String {
    let texts = row(svg, server, 10.0);
    let (_name, terms) = texts.split_first().unwrap();
    terms.concat()
}

/// Returns the values that a server's vector clock takes after its start.
pub(super) fn clocks_of<'a>(svg: &'a str, server: &str) -> Vec<&'a str> {
    let mut clocks: Vec<_> = row(svg, server, 20.0).into_iter().map(|text| text.trim_start_matches("clock ")).collect();
    clocks.retain(|text| text.starts_with('[') && *text != "[0,0,0]");
    clocks.dedup();
    clocks
}

/// Returns evenly spaced points on the shaft of an arrow.
pub(super) fn points_along(arrow: &str) -> Vec<Point> {
    const STEPS: u32 = 500;
    let numbers: Vec<f64> = attribute(arrow, "d").split(['M', 'L', ' ']).flat_map(str::parse).collect();
    let [from_x, from_y, to_x, to_y] = *numbers.first_chunk().unwrap();

    let fractions = (0..=STEPS).map(|step| f64::from(step) / f64::from(STEPS));
    fractions.map(|part| Point { x: from_x + (to_x - from_x) * part, y: from_y + (to_y - from_y) * part }).collect()
}
