//! The load curve: how long replies take at rising rates.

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

/// The size of a chart in SVG units.
const WIDTH: f64 = 600.0;
const HEIGHT: f64 = 160.0;
/// The shortest and the longest time in the chart of the load curve, in milliseconds. The scale is logarithmic.
const SHORTEST: f64 = 10.0;
const LONGEST: f64 = 10_000.0;

fn chart(title: &str, scale: &str, lines: Html) -> Html {
    html! {
        <figure class="load-chart">
            <figcaption>{ title }<small>{ scale }</small></figcaption>
            <svg viewBox={format!("0 0 {WIDTH} {HEIGHT}")} role="img" aria-label={format!("{title}, {scale}")}>
                { lines }
            </svg>
        </figure>
    }
}

fn points(positions: impl Iterator<Item = (f64, f64)>) -> String {
    positions.map(|(x, y)| format!("{x:.1},{y:.1} ")).collect()
}

#[derive(Properties, PartialEq)]
pub struct LoadCurvesProps {
    /// The stores, which share a chart.
    pub stores: Vec<ClusterConfig>,
}

/// Measures the load curves of stores in the background, and draws them.
#[component]
pub fn LoadCurves(props: &LoadCurvesProps) -> Html {
    let measured = use_mut_ref(|| (Vec::<ClusterConfig>::new(), Vec::<LoadCurve>::new(), None::<String>));
    let worker = use_mut_ref(|| None::<Worker>);
    let changed = use_force_update();
    let onclick = {
        let (stores, measured, worker) = (props.stores.clone(), measured.clone(), worker.clone());
        Callback::from(move |_: MouseEvent| {
            let link = |config: &ClusterConfig| share::encode(&Recording::new(config.clone(), 1), Time::ZERO);
            let order = WorkerJob::Load(stores.iter().map(link).collect());
            *measured.borrow_mut() = (stores.clone(), Vec::new(), None);
            let on_report = {
                let (measured, changed) = (measured.clone(), changed.clone());
                move |report| {
                    match report {
                        WorkerReport::Load(curve) => measured.borrow_mut().1.push(curve),
                        WorkerReport::Refused(why) => measured.borrow_mut().2 = Some(why),
                        _ => {}
                    }
                    changed.force_update();
                }
            };
            let started = Worker::start(order, on_report);
            let mut worker = worker.borrow_mut();
            *worker = match started {
                Ok(started) => Some(started),
                Err(error) => {
                    measured.borrow_mut().2 = Some(error.to_string());
                    None
                }
            };
            changed.force_update();
        })
    };
    let measured = measured.borrow();
    let (stores, curves, trouble) = &*measured;
    let is_current = *stores == props.stores;
    let is_done = curves.len() == stores.len() || trouble.is_some();
    if is_done {
        *worker.borrow_mut() = None;
    }
    html! {
        <div class="load-curves" data-testid="load-curves">
            <button {onclick} disabled={is_current && !is_done}
                data-testid="measure-load">{ "Measure the load curve" }</button>
            if is_current {
                if let Some(why) = trouble { <p class="hint" role="alert">{ why.clone() }</p> }
                if !is_done { <p class="hint" role="status">{ "Running the store at increasing request rates…" }</p> }
                if !curves.is_empty() {
                    { curve_chart(curves) }
                    <ul>{ for curves.iter().map(|curve| legend(curve, stores)) }</ul>
                }
            }
        </div>
    }
}

fn curve_chart(curves: &[LoadCurve]) -> Html {
    let most = curves.iter().flat_map(|curve| &curve.points).map(|point| point.rate).max().unwrap_or(1);
    let x = |point: &CurvePoint| f64::from(point.rate) / f64::from(most) * (WIDTH - 20.0);
    let height = |ms: f64| HEIGHT * (1.0 - (ms.max(SHORTEST) / SHORTEST).log10() / (LONGEST / SHORTEST).log10());
    let curve = |curve: &LoadCurve| {
        let position = |point: &CurvePoint, pick: fn(LatencyMs) -> u32| {
            Some((x(point), height(f64::from(pick(point.latency_ms?)))))
        };
        let line = |pick: fn(LatencyMs) -> u32| points(curve.points.iter().filter_map(|point| position(point, pick)));
        let dots = curve.points.iter().filter_map(|point| {
            let (x, y) = position(point, |latency| latency.p50)?;
            let LatencyMs { p50: median, p99: slow } = point.latency_ms?;
            let says =
                format!("{}/s: {} answered, half within {median} ms, 99% within {slow} ms", point.rate, point.answered);
            let class = point.is_overloaded().then_some("failed");
            Some(html! {
                <a href={format!("#{}{REPLAY}", point.run)} aria-label={says.clone()}>
                    <circle {class} cx={format!("{x:.1}")} cy={format!("{y:.1}")} r="5"><title>{ says }</title></circle>
                </a>
            })
        });
        html! { <g class={format!("f-{}", hue(curve.store.into()))}>
            <polyline points={line(|latency| latency.p50)} />
            <polyline class="slow" points={line(|latency| latency.p99)} />
            { for dots }
        </g> }
    };
    let marks = [100.0, 1_000.0].map(|ms| {
        let y = format!("{:.1}", height(ms));
        html! {
            <>
                <line x1="0" x2={WIDTH.to_string()} y1={y.clone()} y2={y.clone()} /><text x={WIDTH.to_string()} {y}>
                { format!("{ms} ms") }</text>
            </>
        }
    });
    chart(
        "Reply time versus requests per second",
        &format!("up to {most}/s"),
        html! { <>{ for marks }{ for curves.iter().map(curve) }</> },
    )
}

/// Says what the curve of a store shows.
fn legend(curve: &LoadCurve, stores: &[ClusterConfig]) -> Html {
    let name = stores.get(curve.store as usize).map(|store| title(store, stores)).unwrap_or_default();
    let retries = stores.get(curve.store as usize).is_some_and(|store| store.client.retries > 0);
    let collapse = curve.points.iter().find(|point| point.is_overloaded());
    html! {
        <li class={format!("f-{}", hue(curve.store.into()))}>
            <b>{ name }</b>
            { ": " }{ term(format!("at most {} requests a second, limited by {}", curve.limit, curve.limited_by),
            LIMIT_HELP) }
            if let Some(collapse) = collapse {
                { format!(" At {}/s it answers only {}/s.", collapse.rate, collapse.answered) }
                if collapse.rate <= curve.limit && retries { { " Its clients retry too early, and overload it." } }
            }
        </li>
    }
}
