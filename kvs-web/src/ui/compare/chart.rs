//! Charts that show a measure over time, with one strip per run.
//!
//! Time is divided into equal intervals, with at most one sample each. In a strip's SVG, an interval is one unit wide.
//! A strip also works as a slider: pointing at an interval shows its sample, and a click seeks to that time.

use kvs_process::time::{Span, Time};
use kvs_sim::explore::Measure;
use yew::prelude::*;

use crate::model::compare::chart::{HEIGHT, format_sample, interval_at, name, outline, scale, seek_target, title};
use crate::model::compare::summary::format_span;
use crate::model::compare::{Comparison, Lane};

/// The data and callbacks of the charts.
pub struct Chart<'a> {
    /// The runs whose measurements are shown.
    pub comparison: &'a Comparison,
    /// The interval under the pointer.
    pub pointed: Option<usize>,
    /// Called with the interval to highlight, or with `None` to clear the highlight.
    pub on_point: Callback<Option<usize>>,
    /// Seeks to a time.
    pub on_seek: Callback<Time>,
}

impl Chart<'_> {
    /// Shows the chart of one measure.
    pub fn view(&self, measure: Measure) -> Html {
        let lanes = self.comparison.lanes();
        let scale = scale(measure, lanes);
        let scale_label = match measure {
            Measure::Availability => String::new(),
            Measure::Convergence => format!("up to {scale}"),
            Measure::Latency | Measure::Staleness if scale <= 1 => String::new(),
            Measure::Latency | Measure::Staleness => format!("up to {}", format_span(Span::from_us(scale))),
        };
        html! {
            <section class={classes!("chart", name(measure))} aria-label={title(measure)} data-chart={name(measure)}>
                <h3>{ title(measure) }<small>{ scale_label }</small></h3>
                { for lanes.iter().enumerate().map(|(index, lane)| self.strip(measure, scale, index, lane)) }
            </section>
        }
    }

    /// Renders the row of the chart for the run `lane`, which is at `index` in the comparison. A value of `scale` fills
    /// the row's full height.
    fn strip(&self, measure: Measure, scale: u64, index: usize, lane: &Lane) -> Html {
        let Some(measurements) = lane.measurements() else {
            return html! {
                <div class="lane-strip">
                    <span class="of">{ lane.name().to_owned() }</span><span class="hint">{ "…" }</span>
                </div>
            };
        };

        let samples = measurements.series(measure);
        let intervals = samples.len().max(1);
        let current = interval_at(self.comparison, self.comparison.now());
        let shown = self.pointed.unwrap_or(current).min(intervals - 1);
        let shown_time = format_span(self.comparison.interval().saturating_mul(shown as u64));
        let sample = samples.get(shown).copied().flatten();
        let value = format_sample(measure, sample);

        let on_pick = self.seek_to_interval(measure, index, intervals);
        let onclick = Callback::from({
            let on_pick = on_pick.clone();
            move |event: MouseEvent| {
                if let Some(interval) = interval_under_pointer(&event, intervals) {
                    on_pick.emit(interval);
                }
            }
        });
        let onmousemove = self
            .on_point
            .reform(move |event: MouseEvent| interval_under_pointer(&event, intervals));
        let onmouseleave = self.on_point.reform(|_: MouseEvent| None);
        let onblur = self.on_point.reform(|_: FocusEvent| None);
        let onkeydown = self.on_key(shown, intervals, on_pick);

        html! {
            <div class="lane-strip">
                <span class="of" title={lane.title().to_owned()}>{ lane.name().to_owned() }</span>
                <div class="series" role="slider" tabindex="0"
                    aria-label={format!("{}: {}", title(measure), lane.title())} aria-valuemin="0"
                    aria-valuemax={(intervals - 1).to_string()} aria-valuenow={shown.to_string()}
                    aria-valuetext={format!("{shown_time}: {value}")}
                    title="Click to go there" data-strip={index.to_string()} {onclick} {onmousemove} {onmouseleave}
                    {onblur} {onkeydown}>
                    { self.plot(outline(measure, samples, scale), intervals) }
                </div>
                <output class="says" aria-live="off">{ if sample.is_some() { value } else { "–".into() } }</output>
            </div>
        }
    }

    /// Draws an SVG path that is `intervals` units wide, with lines at the highlighted interval and at the current
    /// time.
    fn plot(&self, path: String, intervals: usize) -> Html {
        let progress = self.comparison.now().as_us() as f64 / self.comparison.horizon().as_us().max(1) as f64;
        let pointed_center = self.pointed.map(|interval| interval as f64 + 0.5);
        html! {
            <svg viewBox={format!("0 0 {intervals} {HEIGHT}")} preserveAspectRatio="none" aria-hidden="true">
                <path d={path} />
                if let Some(x) = pointed_center { { vertical_line("pointed", x) } }
                { vertical_line("now", progress * intervals as f64) }
            </svg>
        }
    }

    /// Returns a callback that takes the index of a time interval, and seeks to the event behind that interval's
    /// sample.
    fn seek_to_interval(&self, measure: Measure, lane: usize, intervals: usize) -> Callback<usize> {
        // The callback can't borrow the comparison, so look up all times in advance.
        let targets: Vec<Time> = (0..intervals)
            .map(|interval| seek_target(self.comparison, lane, measure, interval))
            .collect();
        self.on_seek
            .reform(move |interval: usize| targets.get(interval).copied().unwrap_or_default())
    }

    /// Returns the key handler for one row of a chart. Arrow keys move the highlight from the interval `shown`, and
    /// Enter or Space calls `on_pick`.
    fn on_key(&self, shown: usize, intervals: usize, on_pick: Callback<usize>) -> Callback<KeyboardEvent> {
        let on_point = self.on_point.clone();
        Callback::from(move |event: KeyboardEvent| {
            match event.key().as_str() {
                "ArrowRight" => on_point.emit(Some((shown + 1).min(intervals - 1))),
                "ArrowLeft" => on_point.emit(Some(shown.saturating_sub(1))),
                "Home" => on_point.emit(Some(0)),
                "End" => on_point.emit(Some(intervals - 1)),
                "Enter" | " " => on_pick.emit(shown),
                _ => return,
            }
            event.prevent_default();
            event.stop_propagation();
        })
    }
}

fn vertical_line(class: &'static str, x: f64) -> Html {
    let x = format!("{x:.2}");
    html! { <line {class} x1={x.clone()} x2={x} y1="0" y2={HEIGHT.to_string()} /> }
}

fn interval_under_pointer(event: &MouseEvent, intervals: usize) -> Option<usize> {
    // Measures the SVG, because the strip around it is a little wider.
    let svg = event
        .target_dyn_into::<web_sys::Element>()?
        .query_selector("svg")
        .ok()??;
    let bounds = svg.get_bounding_client_rect();
    let fraction = (f64::from(event.client_x()) - bounds.left()) / bounds.width().max(1.0);
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "clamped to the length of a series"
    )]
    let interval = (fraction * intervals as f64).clamp(0.0, intervals as f64 - 1.0) as usize;
    Some(interval)
}
