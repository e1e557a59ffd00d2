//! Charts that show a measure over time, with one strip per run.

use kvs_process::time::{Span, Time};
use kvs_sim::explore::Measure;
use yew::prelude::*;

use crate::model::compare::chart::{HEIGHT, format_sample, interval_at, name, outline, scale, seek_target, title};
use crate::model::compare::summary::format_span;
use crate::model::compare::{Comparison, Lane};

/// The data and callbacks of the charts.
pub struct Chart<'a> {
    /// The comparison.
    pub comparison: &'a Comparison,
    /// The interval under the pointer.
    pub pointed: Option<usize>,
    /// Highlights an interval, or none.
    pub on_point: Callback<Option<usize>>,
    /// Seeks to a time.
    pub on_seek: Callback<Time>,
}

impl Chart<'_> {
    /// Shows the chart of one measure.
    pub fn view(&self, measure: Measure) -> Html {
        let lanes = self.comparison.lanes();
        let scale = scale(measure, lanes);
        let greatest = match measure {
            Measure::Availability => String::new(),
            Measure::Convergence => format!("up to {scale}"),
            Measure::Latency | Measure::Staleness if scale <= 1 => String::new(),
            Measure::Latency | Measure::Staleness => format!("up to {}", format_span(Span::from_us(scale))),
        };
        html! {
            <section class={classes!("chart", name(measure))} aria-label={title(measure)} data-chart={name(measure)}>
                <h3>{ title(measure) }<small>{ greatest }</small></h3>
                { for lanes.iter().enumerate().map(|(index, lane)| self.strip(measure, scale, index, lane)) }
            </section>
        }
    }

    fn strip(&self, measure: Measure, scale: u64, index: usize, lane: &Lane) -> Html {
        let Some(figures) = lane.measurements() else {
            return html! {
                <div class="lane-strip">
                    <span class="of">{ lane.name().to_owned() }</span><span class="hint">{ "…" }</span>
                </div>
            };
        };
        let points = figures.series(measure);
        let length = points.len().max(1);
        let shown = self.pointed.unwrap_or_else(|| interval_at(self.comparison, self.comparison.now())).min(length - 1);
        let point = points.get(shown).copied().flatten();
        let says = format_sample(measure, point);
        let when = format_span(self.comparison.interval().saturating_mul(shown as u64));
        let across = |time: Time| time.as_us() as f64 / self.comparison.horizon().as_us().max(1) as f64 * length as f64;
        let line = |class: &'static str, x: f64| {
            let x = format!("{x:.2}");
            html! { <line {class} x1={x.clone()} x2={x} y1="0" y2={HEIGHT.to_string()} /> }
        };
        let go = {
            let targets: Vec<Time> =
                (0..length).map(|stretch| seek_target(self.comparison, index, measure, stretch)).collect();
            let on_seek = self.on_seek.clone();
            move |stretch: usize| on_seek.emit(targets.get(stretch).copied().unwrap_or_default())
        };
        let onclick = {
            let go = go.clone();
            Callback::from(move |event: MouseEvent| {
                if let Some(stretch) = stretch_at(&event, length) {
                    go(stretch);
                }
            })
        };
        let onmousemove = self.on_point.reform(move |event: MouseEvent| stretch_at(&event, length));
        let onmouseleave = self.on_point.reform(|_: MouseEvent| None);
        let onblur = self.on_point.reform(|_: FocusEvent| None);
        let onkeydown = {
            let on_point = self.on_point.clone();
            Callback::from(move |event: KeyboardEvent| {
                match event.key().as_str() {
                    "ArrowRight" => on_point.emit(Some((shown + 1).min(length - 1))),
                    "ArrowLeft" => on_point.emit(Some(shown.saturating_sub(1))),
                    "Home" => on_point.emit(Some(0)),
                    "End" => on_point.emit(Some(length - 1)),
                    "Enter" | " " => go(shown),
                    _ => return,
                }
                event.prevent_default();
                event.stop_propagation();
            })
        };
        html! {
            <div class="lane-strip">
                <span class="of" title={lane.title().to_owned()}>{ lane.name().to_owned() }</span>
                <div class="series" role="slider" tabindex="0"
                    aria-label={format!("{}: {}", title(measure), lane.title())} aria-valuemin="0"
                    aria-valuemax={(length - 1).to_string()} aria-valuenow={shown.to_string()}
                    aria-valuetext={format!("{when}: {says}")}
                    title="Click to go there" data-strip={index.to_string()} {onclick} {onmousemove} {onmouseleave}
                    {onblur} {onkeydown}>
                    <svg viewBox={format!("0 0 {length} {HEIGHT}")} preserveAspectRatio="none" aria-hidden="true">
                        <path d={outline(measure, points, scale)} />
                        if let Some(pointed) = self.pointed { { line("pointed", pointed as f64 + 0.5) } }
                        { line("now", across(self.comparison.now())) }
                    </svg>
                </div>
                <output class="says" aria-live="off">{ if point.is_some() { says } else { "–".into() } }</output>
            </div>
        }
    }
}

/// Returns the interval under the pointer.
fn stretch_at(event: &MouseEvent, length: usize) -> Option<usize> {
    // Measures the SVG, because the strip around it is a little wider.
    let drawn = event.target_dyn_into::<web_sys::Element>()?.query_selector("svg").ok()??;
    let area = drawn.get_bounding_client_rect();
    let part = (f64::from(event.client_x()) - area.left()) / area.width().max(1.0);
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "clamped to the length of a series")]
    let stretch = (part * length as f64).clamp(0.0, length as f64 - 1.0) as usize;
    Some(stretch)
}
