//! The lines of people: each request is a bar from its call to its reply.

use super::events::Bar;
use super::{BAR, BESIDE, Diagram, Tone};
use crate::figure::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, START, breadth};
use crate::figure::labels::spot;
use crate::figure::{culprit, outcome_words};
use crate::geometry::{Area, Point, point};

/// The length of the shortest bar.
const LENGTH_MIN: f64 = 4.0;
/// The distance between the end of a bar and a label beyond it.
const GAP: f64 = 3.0;

impl Diagram<'_> {
    /// Draws the requests. That of an anomaly comes first, and so gets the best spots for its labels.
    pub(super) fn requests(&self, canvas: &mut Canvas, bars: &[Bar<'_>]) {
        let subject = self.run.player.anomaly().map(|anomaly| anomaly.subject);
        if let Some(bar) = bars.iter().find(|bar| Some(bar.number) == subject) {
            self.bar(canvas, bar);
            if !self.axis.runs_down {
                self.verdict(canvas, bar, bars);
            }
        }
        for bar in bars.iter().rev().filter(|bar| Some(bar.number) != subject) {
            self.bar(canvas, bar);
        }
    }

    /// Returns the color and the words of what a person has got by now.
    pub(super) fn outcome(&self, bar: &Bar<'_>) -> (&'static str, String) {
        let has_ended = bar.ended.is_some_and(|ended| ended <= self.now);
        let (tone, words) =
            outcome_words(bar.operation, if has_ended { self.run.outcome(bar.operation) } else { None });
        // A store may allow a stale read. Among moves, one is wrong only if the attack succeeds.
        let is_judged = self.run.view.moves.is_none() || self.run.view.circle.is_some_and(|it| it.tone == Tone::Bad);
        (if is_judged && culprit::is_wrong(self.run, bar.number) { "bad" } else { tone }, words)
    }

    /// None if the person has no line.
    fn area_of(&self, bar: &Bar<'_>) -> Option<Area> {
        let start = self.axis.x(bar.called);
        let end = match bar.ended {
            Some(ended) if ended <= self.now || bar.called > self.now => self.axis.x(ended),
            _ => self.now_at,
        };
        Some(self.strip(self.y(bar.operation.client())?, start, end.max(start + LENGTH_MIN)))
    }

    /// Returns the direction away from the servers, for the line at this height: -1 is up, and 1 is down.
    fn outwards(&self, y: f64) -> f64 {
        if y < self.top + BAR { -1.0 } else { 1.0 }
    }

    fn bar(&self, canvas: &mut Canvas, bar: &Bar<'_>) {
        let Some(area) = self.area_of(bar) else { return };
        let ((tone, outcome), is_ahead) = (self.outcome(bar), bar.called > self.now);
        if is_ahead && self.run.view.moves.is_some() {
            return;
        }
        let fill = if tone.is_empty() { self.run.hue_of(bar.operation.client()) } else { tone };
        let look = if is_ahead {
            "muted ahead".into()
        } else if tone == "bad" || culprit::is_evidence(self.run, bar.number) {
            format!("{fill} thick")
        } else {
            fill.into()
        };
        canvas.rounded("paper", area, BAR / 2.0);
        canvas.rounded(&format!("request tint {look}"), area, BAR / 2.0);
        canvas.tag("data-go", bar.ended.unwrap_or(bar.called).0.as_us());
        canvas.tag("data-operation", bar.number as u64);
        if is_ahead {
            return;
        }
        canvas.tooltip(format!("{} → {outcome}", bar.operation.op()));
        if self.axis.runs_down { self.label_upright(canvas, bar, area) } else { self.label_bar(canvas, bar, area) }
    }

    /// Writes the request at the top of its bar, and the outcome at the bottom.
    fn label_upright(&self, canvas: &mut Canvas, bar: &Bar<'_>, area: Area) {
        let ((tone, outcome), x) = (self.outcome(bar), area.middle().x);
        let around = |y: f64, off: f64| {
            let sides = [spot(area.right + GAP, y, START), spot(area.left - GAP, y, END)];
            [[spot(x, y + off, MIDDLE), spot(x, y - off, MIDDLE)], sides].concat()
        };
        canvas.label(&format!("bold {tone}"), &outcome, &around(area.bottom, LINE / 2.0));
        let hue = self.run.hue_of(bar.operation.client());
        canvas.label(hue, &bar.operation.op().brief(), &around(area.top, -LINE / 2.0));
    }

    /// Writes the request and its outcome into their bar. If they don't fit, the request moves out, or both do.
    fn label_bar(&self, canvas: &mut Canvas, bar: &Bar<'_>, area: Area) {
        let ((tone, outcome), request) = (self.outcome(bar), bar.operation.op().to_string());
        let (both, strong) = (format!("{request} → {outcome}"), format!("strong {tone}"));
        let Point { x, y } = area.middle();
        let off = self.outwards(y) * BESIDE;
        let (inside, outside) = (spot(x, y, MIDDLE), spot(x, y + off, MIDDLE));
        let fits = |look: &str, text: &str| breadth(look, text) < area.width() - 2.0;
        for look in [&strong, tone] {
            if fits(look, &both) && canvas.label(look, &both, &[inside]) {
                return;
            }
        }
        if !canvas.is_narrow() && !fits(tone, &outcome) && canvas.label(tone, &both, &[outside]) {
            return;
        }
        if canvas.label(tone, &request, &[outside, spot(area.right, y + off, END), spot(x, y - off, MIDDLE)])
            && !canvas.label(if fits(&strong, &outcome) { &strong } else { tone }, &outcome, &[inside])
        {
            canvas.label(tone, &outcome, &[spot(area.right + GAP, y, START), spot(area.left - GAP, y, END)]);
        }
    }

    /// Says what is wrong beside the operation of the anomaly, and links a stale read to what it contradicts.
    fn verdict(&self, canvas: &mut Canvas, subject: &Bar<'_>, bars: &[Bar<'_>]) {
        let Some((area, words)) = self.area_of(subject).zip(culprit::verdict(self.run)) else { return };
        let y = area.middle().y;
        let offsets = [BESIDE, BESIDE + LINE, -BESIDE, -BESIDE - LINE];
        let mut spots = offsets.map(|off| spot(area.right - MARGIN, y + self.outwards(y) * off, END)).to_vec();
        let before = Area { left: area.left - 4.0 * GAP - breadth("strong", &words), right: area.left, ..area };
        if !bars.iter().filter_map(|bar| self.area_of(bar)).any(|other| other.overlaps(before)) {
            spots.insert(2, spot(area.left - 2.0 * GAP, y, END));
        }
        canvas.label("bad strong", &words, &spots);

        if let Some((number, _)) = culprit::missed_write(self.run).or_else(|| culprit::earlier_read(self.run))
            && let Some(other) = bars.iter().find(|bar| bar.number == number).and_then(|bar| self.area_of(bar))
            && other.top != area.top
        {
            let (from, to) = if other.top < area.top { (other.bottom, area.top) } else { (other.top, area.bottom) };
            let line = [point(other.right, from), point(area.left, to)];
            canvas.line("stroke dashed bad", &line);
            canvas.avoid(&line);
        }
    }
}
