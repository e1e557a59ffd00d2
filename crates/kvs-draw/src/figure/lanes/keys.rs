//! Extends [`LanesFigure`] with a strip for each key next to the lanes, to show what the store holds over time.
//!
//! A strip is divided into periods. A committed value is a filled box in the color of the client that wrote it, and a
//! lock is a dashed frame. All lengths are in pixels.

use kvs_process::model::Key;
use kvs_process::model::transaction::Mutation;

use super::LanesFigure;
use super::layout::NAMES_Y;
use super::steps::{self, LaneStepKind};
use crate::colors::{Hue, MUTED_HUE};
use crate::figure::canvas::{Canvas, LINE, MARGIN, MIDDLE, START, text_width};
use crate::figure::look::{AREA, DASHED, Look, MUTED, PLAIN, STROKE, STRONG};
use crate::geometry::{Extent, point};

/// The distance between the strips of neighboring keys.
pub(super) const STRIP_GAP: f64 = 4.0;
/// Half the gap between consecutive periods.
const PERIOD_INSET: f64 = 1.0;
/// The distance from the first key's strip up to the heading "What the store holds".
const HEADING_OFFSET: f64 = 10.0;
const LABEL_PADDING: f64 = 2.0;

/// A period in which a key doesn't change. It lasts until the next period starts.
#[derive(Clone)]
struct KeyPeriod {
    /// The position along the time axis at which the period starts.
    start: f64,
    hue: Hue,
    /// The committed value or, while the key is locked, the value that it is about to get.
    value: String,
    is_locked: bool,
}

impl LanesFigure<'_> {
    pub(super) fn draw_keys(&self, canvas: &mut Canvas) {
        let layout = &self.layout;
        if !layout.axis.runs_down && !layout.keys.is_empty() {
            canvas.text(
                MUTED,
                point(MARGIN, layout.keys_start - HEADING_OFFSET),
                START,
                "What the store holds",
            );
        }

        for (index, key) in layout.keys.iter().enumerate() {
            let across = layout.key_start(index) + layout.key_pitch / 2.0;
            if layout.axis.runs_down {
                canvas.text(PLAIN, point(across, NAMES_Y), MIDDLE, key.as_str());
            } else {
                canvas.text(PLAIN, point(MARGIN, across), START, key.as_str());
            }

            let mut end = layout.axis.extent.end;
            for period in self.key_periods(key).iter().rev() {
                if period.start < end {
                    self.draw_period(canvas, period, end, across);
                }
                end = period.start;
            }
        }
    }

    /// Splits a key's history into periods in which its value and its lock don't change, oldest first.
    fn key_periods(&self, key: &Key) -> Vec<KeyPeriod> {
        let axis = &self.layout.axis;
        // The key is only known to start out empty if the steps go back to the beginning of the run.
        let value = if steps::are_complete(self.run) { "nothing" } else { "" };
        let mut committed = KeyPeriod {
            start: axis.extent.start,
            hue: MUTED_HUE,
            value: value.into(),
            is_locked: false,
        };
        let mut periods = vec![committed.clone()];

        for (index, step) in self.steps.iter().enumerate() {
            // Steps that are too old to be shown still count. They take effect at the start of the axis.
            let position = axis.position(index);
            let start = position.unwrap_or(axis.extent.start);
            match step.kind {
                LaneStepKind::Lock { key: locked, change } if locked == key => {
                    let hue = if position.is_some() {
                        self.run.hue_of(step.client)
                    } else {
                        MUTED_HUE
                    };
                    let value = match change {
                        Mutation::Put(value) => value.to_string(),
                        Mutation::Delete => "deleted".into(),
                        Mutation::None => committed.value.clone(),
                    };
                    periods.push(KeyPeriod {
                        start,
                        hue,
                        value,
                        is_locked: true,
                    });
                }
                LaneStepKind::Unlock {
                    key: unlocked,
                    is_committed,
                } if unlocked == key => {
                    if is_committed && let Some(lock) = periods.last() {
                        committed = KeyPeriod {
                            is_locked: false,
                            ..lock.clone()
                        };
                    }
                    periods.push(KeyPeriod {
                        start,
                        ..committed.clone()
                    });
                }
                _ => {}
            }
        }
        periods
    }

    fn draw_period(&self, canvas: &mut Canvas, period: &KeyPeriod, end: f64, across: f64) {
        let axis = &self.layout.axis;
        let thickness = self.layout.key_pitch - STRIP_GAP;
        let fill = if period.is_locked { STROKE + DASHED } else { AREA };
        let along = Extent {
            start: period.start + PERIOD_INSET,
            end: end - PERIOD_INSET,
        };
        axis.draw_strip(canvas, fill + period.hue, along, across, thickness);

        let length = end - period.start;
        if axis.runs_down && length <= LINE {
            return;
        }
        let room = if axis.runs_down { thickness } else { length };
        let fits = |text: &str| text_width(PLAIN, text) < room;
        let label = if period.is_locked {
            [format!("locked, to become {}", period.value), "locked".into()]
                .into_iter()
                .find(|text| fits(text))
        } else {
            // The current value is always shown, even if it overflows its box.
            let is_current = end == axis.extent.end;
            (is_current || fits(&period.value)).then(|| period.value.clone())
        };

        if let Some(label) = label {
            let look = if period.is_locked {
                Look::from(period.hue)
            } else {
                STRONG
            };
            let center = axis.point_at((period.start + end) / 2.0, across);
            canvas.text_in(
                look,
                center,
                room.max(text_width(PLAIN, &label) + LABEL_PADDING),
                &label,
            );
        }
    }
}
