//! The chart of a load curve, which shows how a store's latency grows with the rate of requests.
//!
//! A worker measures the curve when the user asks for it. There is one line for the median latency and one for the 99th
//! percentile. Every point on the median links to the run in which it was measured.

use kvs_draw::colors::hue;
use kvs_lesson::share;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::Recording;
use yew::prelude::*;

use super::term::term;
use crate::model::start::REPLAY;
use crate::model::work::load::{CurvePoint, LIMIT_HELP, LatencyMs, LoadCurve};
use crate::model::work::{WorkerJob, WorkerReport};
use crate::ui::worker::Worker;

// The dimensions of the chart, in SVG units.
const WIDTH: f64 = 600.0;
const HEIGHT: f64 = 160.0;
const RIGHT_MARGIN: f64 = 20.0;

// The latency axis, which is logarithmic.
const LATENCY_MIN_MS: f64 = 10.0;
const LATENCY_MAX_MS: f64 = 10_000.0;
const GRID_LINES_MS: [f64; 2] = [100.0, 1_000.0];

#[derive(Properties, PartialEq)]
pub struct LoadChartProps {
    pub store: ClusterConfig,
}

/// Measures the load curve of a store in the background, and draws it.
#[component]
pub fn LoadChart(LoadChartProps { store }: &LoadChartProps) -> Html {
    // The store that has been measured last, with the worker's report once it is there.
    let measurement = use_state(|| None::<(ClusterConfig, Option<WorkerReport>)>);
    let worker = use_mut_ref(|| None::<Worker>);
    let onclick = {
        let store = store.clone();
        let setter = measurement.setter();
        let worker = worker.clone();
        move |_: MouseEvent| *worker.borrow_mut() = start_measuring(store.clone(), setter.clone())
    };

    let current = measurement.as_ref().filter(|(measured, _)| measured == store);
    let result = match current {
        None => Html::default(),
        Some((_, None)) => {
            html! { <p class="hint" role="status">{ "Running the store at increasing request rates…" }</p> }
        }
        Some((_, Some(report))) => {
            // Dropping the worker terminates it.
            *worker.borrow_mut() = None;
            match report {
                WorkerReport::Load(curve) => html! { <>{ curve_chart(curve) }{ legend(curve, store) }</> },
                WorkerReport::Refused(reason) => html! { <p class="hint" role="alert">{ reason }</p> },
                _ => Html::default(),
            }
        }
    };
    html! {
        <div class="load-curves" data-testid="load-curves">
            <button {onclick} disabled={matches!(current, Some((_, None)))} data-testid="measure-load">
                { "Measure the load curve" }
            </button>
            { result }
        </div>
    }
}

fn start_measuring(
    store: ClusterConfig,
    setter: UseStateSetter<Option<(ClusterConfig, Option<WorkerReport>)>>,
) -> Option<Worker> {
    // Jobs carry runs in the encoding of shared links, so wrap the store in an empty run. The worker ignores its seed.
    let link = share::encode(&Recording::new(store.clone(), 1), Time::ZERO);
    setter.set(Some((store.clone(), None)));
    let on_report = move |report| setter.set(Some((store.clone(), Some(report))));
    match Worker::start(WorkerJob::Load(link), on_report.clone()) {
        Ok(worker) => Some(worker),
        Err(error) => {
            on_report(error.into());
            None
        }
    }
}

fn curve_chart(curve: &LoadCurve) -> Html {
    let rate_max = curve.points.iter().map(|point| point.rate).max().unwrap_or(1);
    let title = "Reply time versus requests per second";
    let scale = format!("up to {rate_max}/s");
    html! {
        <figure class="load-chart">
            <figcaption>{ title }<small>{ &scale }</small></figcaption>
            <svg viewBox={format!("0 0 {WIDTH} {HEIGHT}")} role="img" aria-label={format!("{title}, {scale}")}>
                { for GRID_LINES_MS.map(grid_line) }
                { plot(curve, rate_max) }
            </svg>
        </figure>
    }
}

fn grid_line(ms: f64) -> Html {
    let y = format!("{:.1}", latency_to_y(ms));
    html! { <>
        <line x1="0" x2={WIDTH.to_string()} y1={y.clone()} y2={y.clone()} />
        <text x={WIDTH.to_string()} {y}>{ format!("{ms} ms") }</text>
    </> }
}

/// Draws the lines and dots. Rates at which no request was answered are left out.
fn plot(curve: &LoadCurve, rate_max: u32) -> Html {
    let mut p50_points = String::new();
    let mut p99_points = String::new();
    let mut dots = Vec::new();
    for point in &curve.points {
        let Some(latency) = point.latency_ms else { continue };
        let x = f64::from(point.rate) / f64::from(rate_max) * (WIDTH - RIGHT_MARGIN);
        let p50_y = latency_to_y(latency.p50.into());
        let p99_y = latency_to_y(latency.p99.into());
        p50_points += &format!("{x:.1},{p50_y:.1} ");
        p99_points += &format!("{x:.1},{p99_y:.1} ");
        dots.push(dot(point, latency, x, p50_y));
    }

    html! {
        <g class={format!("f-{}", hue(0))}>
            <polyline points={p50_points} />
            <polyline class="slow" points={p99_points} />
            { for dots }
        </g>
    }
}

fn dot(point: &CurvePoint, LatencyMs { p50, p99 }: LatencyMs, x: f64, y: f64) -> Html {
    let label = format!(
        "{}/s: {} answered, half within {p50} ms, 99% within {p99} ms",
        point.rate, point.answered
    );
    let class = point.is_overloaded().then_some("failed");
    html! {
        <a href={format!("#{}{REPLAY}", point.run)} aria-label={label.clone()}>
            <circle {class} cx={format!("{x:.1}")} cy={format!("{y:.1}")} r="5"><title>{ label }</title></circle>
        </a>
    }
}

fn latency_to_y(ms: f64) -> f64 {
    let decades = (ms.max(LATENCY_MIN_MS) / LATENCY_MIN_MS).log10();
    let axis_decades = (LATENCY_MAX_MS / LATENCY_MIN_MS).log10();
    HEIGHT * (1.0 - decades / axis_decades)
}

/// Describes a store's capacity, and the lowest rate at which it was overloaded.
fn legend(curve: &LoadCurve, store: &ClusterConfig) -> Html {
    let clients_retry = store.client.retries > 0;
    let limit = format!(
        "At most {} requests a second, limited by {}",
        curve.limit, curve.limited_by
    );
    let collapse = curve.points.iter().find(|point| point.is_overloaded());
    html! {
        <div>
            { term(limit, LIMIT_HELP) }
            if let Some(collapse) = collapse {
                { format!(" At {}/s it answers only {}/s.", collapse.rate, collapse.answered) }
                if collapse.rate <= curve.limit && clients_retry {
                    { " Its clients retry too early, and overload it." }
                }
            }
        </div>
    }
}
