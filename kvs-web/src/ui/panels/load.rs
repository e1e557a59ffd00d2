//! The chart of load curves, which shows how a store's latency grows with the rate of requests.
//!
//! A worker measures the curves when the user asks for them. Each store gets one line for the median latency and one
//! for the 99th percentile. Every point on the median links to the run in which it was measured.

use std::cell::RefCell;
use std::rc::Rc;

use kvs_draw::colors::hue;
use kvs_lesson::share;
use kvs_process::store::ClusterConfig;
use kvs_process::time::Time;
use kvs_sim::Recording;
use yew::prelude::*;

use super::term::term;
use crate::model::compare::link::title;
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
pub struct LoadCurvesProps {
    /// The stores to compare in one chart.
    pub stores: Vec<ClusterConfig>,
}

/// Measures the load curves of stores in the background, and draws them.
#[component]
pub fn LoadCurves(props: &LoadCurvesProps) -> Html {
    let measurement = use_mut_ref(MeasurementProgress::default);
    let worker = use_mut_ref(|| None::<Worker>);
    let render = use_force_update();
    let onclick = {
        let stores = props.stores.clone();
        let measurement = measurement.clone();
        let worker = worker.clone();
        Callback::from(move |_: MouseEvent| {
            *worker.borrow_mut() = start_measuring(&stores, &measurement, render.clone());
            render.force_update();
        })
    };

    let measurement = measurement.borrow();
    let MeasurementProgress { stores, curves, error } = &*measurement;
    let is_current = *stores == props.stores;
    let is_done = curves.len() == stores.len() || error.is_some();
    // Dropping the worker terminates it.
    if is_done {
        *worker.borrow_mut() = None;
    }

    html! {
        <div class="load-curves" data-testid="load-curves">
            <button {onclick} disabled={is_current && !is_done}
                data-testid="measure-load">{ "Measure the load curve" }</button>
            if is_current {
                if let Some(error) = error { <p class="hint" role="alert">{ error.clone() }</p> }
                if !is_done { <p class="hint" role="status">{ "Running the store at increasing request rates…" }</p> }
                if !curves.is_empty() {
                    { curve_chart(curves) }
                    <ul>{ for curves.iter().map(|curve| legend(curve, stores)) }</ul>
                }
            }
        </div>
    }
}

/// The progress of the latest measurement.
#[derive(Default)]
struct MeasurementProgress {
    stores: Vec<ClusterConfig>,
    /// The curves that the worker has reported so far.
    curves: Vec<LoadCurve>,
    error: Option<String>,
}

/// Resets `measurement`, and starts a worker that fills it in.
fn start_measuring(
    stores: &[ClusterConfig],
    measurement: &Rc<RefCell<MeasurementProgress>>,
    render: UseForceUpdateHandle,
) -> Option<Worker> {
    *measurement.borrow_mut() = MeasurementProgress {
        stores: stores.to_vec(),
        ..MeasurementProgress::default()
    };
    let on_report = {
        let measurement = measurement.clone();
        move |report| {
            match report {
                WorkerReport::Load(curve) => measurement.borrow_mut().curves.push(curve),
                WorkerReport::Refused(reason) => measurement.borrow_mut().error = Some(reason),
                _ => {}
            }
            render.force_update();
        }
    };

    // Jobs carry runs in the encoding of shared links, so wrap each configuration in an empty run. The worker ignores
    // the run's seed.
    let links = stores
        .iter()
        .map(|config| share::encode(&Recording::new(config.clone(), 1), Time::ZERO))
        .collect();
    match Worker::start(WorkerJob::Load(links), on_report) {
        Ok(worker) => Some(worker),
        Err(error) => {
            measurement.borrow_mut().error = Some(error.to_string());
            None
        }
    }
}

fn curve_chart(curves: &[LoadCurve]) -> Html {
    let rate_max = curves
        .iter()
        .flat_map(|curve| &curve.points)
        .map(|point| point.rate)
        .max()
        .unwrap_or(1);
    let title = "Reply time versus requests per second";
    let scale = format!("up to {rate_max}/s");
    html! {
        <figure class="load-chart">
            <figcaption>{ title }<small>{ &scale }</small></figcaption>
            <svg viewBox={format!("0 0 {WIDTH} {HEIGHT}")} role="img" aria-label={format!("{title}, {scale}")}>
                { for GRID_LINES_MS.map(grid_line) }
                { for curves.iter().map(|curve| plot(curve, rate_max)) }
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

/// Draws the lines and dots of one store. Rates at which no request was answered are left out.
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
        <g class={color_class(curve)}>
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
fn legend(curve: &LoadCurve, stores: &[ClusterConfig]) -> Html {
    let store = stores.get(curve.store as usize);
    let name = store.map(|store| title(store, stores)).unwrap_or_default();
    let clients_retry = store.is_some_and(|store| store.client.retries > 0);
    let limit = format!(
        "at most {} requests a second, limited by {}",
        curve.limit, curve.limited_by
    );
    let collapse = curve.points.iter().find(|point| point.is_overloaded());
    html! {
        <li class={color_class(curve)}>
            <b>{ name }</b>{ ": " }{ term(limit, LIMIT_HELP) }
            if let Some(collapse) = collapse {
                { format!(" At {}/s it answers only {}/s.", collapse.rate, collapse.answered) }
                if collapse.rate <= curve.limit && clients_retry {
                    { " Its clients retry too early, and overload it." }
                }
            }
        </li>
    }
}

fn color_class(curve: &LoadCurve) -> String {
    format!("f-{}", hue(curve.store.into()))
}
