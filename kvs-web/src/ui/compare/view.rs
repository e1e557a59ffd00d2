//! Shows a comparison: pictures side by side, common time controls, and charts above one time bar.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::{EventListener, EventListenerOptions};
use gloo_timers::callback::Timeout;
use kvs_lesson::share;
use kvs_process::time::Time;
use kvs_sim::explore::{FaultPeriod, Measure};
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use super::chart::Chart;
use super::lane::{LaneActions, LanePicture, card};
use crate::model::compare::Comparison;
use crate::model::keymap;
use crate::model::keymap::KeyAction;
use crate::ui::frame::FrameLoop;
use crate::ui::panels::time_controls::{TimeAction, TimeControls, clock};

/// Minimum time between two updates of figures and charts while the runs play. The pictures are redrawn in every frame.
const PANELS_EVERY_MS: f64 = 120.0;

/// A comparison that is shared by its page and the component. Two are equal if they are the same object.
#[derive(Clone)]
pub struct SharedComparison(Rc<RefCell<Comparison>>);

impl PartialEq for SharedComparison {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl SharedComparison {
    /// Wraps a comparison to share it.
    pub fn new(comparison: Comparison) -> Self {
        Self(Rc::new(RefCell::new(comparison)))
    }

    /// Reads the comparison.
    pub fn read<T>(&self, look: impl FnOnce(&Comparison) -> T) -> T {
        look(&self.0.borrow())
    }

    /// Changes the comparison.
    pub fn write<T>(&self, change: impl FnOnce(&mut Comparison) -> T) -> T {
        change(&mut self.0.borrow_mut())
    }
}

/// Properties of [`Compare`]. A new comparison needs a new component, so give each its own key.
#[derive(Clone, PartialEq, Properties)]
pub struct CompareProps {
    /// The runs.
    pub comparison: SharedComparison,
    /// The faults in all runs, with their times.
    #[prop_or_default]
    pub periods: Vec<FaultPeriod>,
    /// When a guarantee broke in one of the runs, to mark it on the time bar.
    #[prop_or_default]
    pub divergence: Option<Time>,
    /// Whether a run can be opened on its own page. That leaves this page.
    #[prop_or_default]
    pub may_open: bool,
    /// Removes a lane, by its position.
    #[prop_or_default]
    pub on_remove: Option<Callback<usize>>,
    /// Called when all runs are computed, and when the current time has changed while they are paused.
    #[prop_or_default]
    pub on_change: Callback<()>,
}

/// A message to [`Compare`].
pub enum Msg {
    /// Compute the next run to its end.
    Live,
    /// A frame of the animation, at the page's time in milliseconds.
    Frame(f64),
    /// Move through time in all runs.
    Time(TimeAction),
    /// Highlight an interval in the charts, or none.
    Point(Option<usize>),
    /// Open a lane's run on its own page.
    Open(usize),
    /// The window was resized.
    Resized,
}

/// Shows a comparison.
pub struct Compare {
    pictures: Vec<LanePicture>,
    root: NodeRef,
    frames: FrameLoop,
    drawn_ms: f64,
    pointed: Option<usize>,
    living: Option<Timeout>,
    trouble: Option<String>,
    _listeners: Vec<EventListener>,
}

impl Component for Compare {
    type Message = Msg;
    type Properties = CompareProps;

    fn create(ctx: &Context<Self>) -> Self {
        let lanes = ctx.props().comparison.read(|comparison| comparison.lanes().len());
        let listeners = web_sys::window().map_or_else(Vec::new, |window| listeners(ctx, &window));
        Self {
            pictures: (0..lanes).map(|_| LanePicture::default()).collect(),
            root: NodeRef::default(),
            frames: FrameLoop::default(),
            drawn_ms: 0.0,
            pointed: None,
            living: None,
            trouble: None,
            _listeners: listeners,
        }
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        let CompareProps { comparison, on_change, .. } = ctx.props();
        match msg {
            Msg::Live => {
                if comparison.write(Comparison::compute_next) {
                    self.schedule_next_run(ctx);
                }
                if comparison.read(Comparison::is_ready) {
                    on_change.emit(());
                }
            }
            Msg::Frame(now_ms) => return self.frame(ctx, now_ms),
            Msg::Time(action) => {
                comparison.write(|comparison| match action {
                    TimeAction::TogglePlay => comparison.toggle_play(),
                    TimeAction::StepBack => comparison.step_back(),
                    TimeAction::StepForward => comparison.step_forward(),
                    TimeAction::Seek(time) => comparison.seek(time),
                    TimeAction::SetSpeed(speed) => comparison.set_speed(speed),
                });
                self.follow(ctx);
            }
            Msg::Point(pointed) => {
                let is_new = self.pointed != pointed;
                self.pointed = pointed;
                return is_new;
            }
            Msg::Open(lane) => open(comparison, lane),
            Msg::Resized => {}
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let props = ctx.props();
        let onkeydown = on_key(ctx);
        props.comparison.read(|comparison| {
            let chart = Chart {
                comparison,
                pointed: self.pointed,
                on_point: ctx.link().callback(Msg::Point),
                on_seek: ctx.link().callback(|time| Msg::Time(TimeAction::Seek(time))),
            };
            let lanes = comparison.lanes().iter().zip(&self.pictures).enumerate().map(|(index, (lane, picture))| {
                let on_open = props.may_open.then(|| ctx.link().callback(move |_: MouseEvent| Msg::Open(index)));
                let on_remove = props.on_remove.as_ref().map(|on_remove| on_remove.reform(move |_: MouseEvent| index));
                card(lane, picture, comparison.now(), LaneActions { on_open, on_remove })
            });
            html! {
                <div class="compare" ref={self.root.clone()} tabindex="-1" {onkeydown} data-testid="compare"
                    data-ready={comparison.is_ready().to_string()}>
                    if let Some(trouble) = &self.trouble { <p class="trouble">{ trouble }</p> }
                    <div class="lanes" data-lanes={comparison.lanes().len().to_string()}>{ for lanes }</div>
                    <section class="panel charts" aria-label="Charts">
                        { scenario(&props.periods, comparison) }
                        { for Measure::ALL.into_iter().map(|measure| chart.view(measure)) }
                    </section>
                    <TimeControls now={comparison.now()} end={comparison.horizon()} speed={comparison.speed()}
                        is_playing={comparison.is_playing()} can_step_back={comparison.now() > Time::ZERO}
                        failure={props.divergence} id_prefix="all-" on_action={ctx.link().callback(Msg::Time)} />
                </div>
            }
        })
    }

    fn rendered(&mut self, ctx: &Context<Self>, first_render: bool) {
        if first_render {
            self.schedule_next_run(ctx);
        }
        if ctx.props().comparison.read(Comparison::is_playing) {
            self.follow(ctx);
        }
        self.paint(ctx);
    }
}

impl Compare {
    /// Schedules the computation of the next run. One at a time, so that the page can render in between.
    fn schedule_next_run(&mut self, ctx: &Context<Self>) {
        let link = ctx.link().clone();
        self.living = Some(Timeout::new(0, move || link.send_message(Msg::Live)));
    }

    /// Requests a frame while the runs play. Reports the change when they are paused.
    fn follow(&mut self, ctx: &Context<Self>) {
        if ctx.props().comparison.read(Comparison::is_playing) {
            self.frames.request(ctx.link().callback(Msg::Frame));
        } else {
            self.frames.rest();
            ctx.props().on_change.emit(());
        }
    }

    fn frame(&mut self, ctx: &Context<Self>, now_ms: f64) -> bool {
        let elapsed_ms = self.frames.arrived(now_ms);
        let has_moved = ctx.props().comparison.write(|comparison| comparison.advance(elapsed_ms));
        let is_playing = ctx.props().comparison.read(Comparison::is_playing);
        self.follow(ctx);
        let is_time = !is_playing || now_ms - self.drawn_ms >= PANELS_EVERY_MS;
        if is_time {
            self.drawn_ms = now_ms;
            self.frames.wait_for_render();
        } else if has_moved {
            self.paint(ctx);
        }
        is_time
    }

    fn paint(&mut self, ctx: &Context<Self>) {
        let painted = ctx.props().comparison.read(|comparison| {
            let mut lanes = comparison.lanes().iter().zip(&mut self.pictures);
            lanes.try_for_each(|(lane, picture)| picture.paint(lane))
        });
        if let Err(error) = painted {
            self.trouble = Some(format!("A picture cannot be drawn: {error:?}."));
        }
    }
}

fn on_key(ctx: &Context<Compare>) -> Callback<KeyboardEvent> {
    let comparison = ctx.props().comparison.clone();
    ctx.link().batch_callback(move |event: KeyboardEvent| {
        let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
        let is_in = |what: &str| target.as_ref().is_some_and(|target| target.closest(what).ok().flatten().is_some());
        let wants_it = is_in("input, select, a") || (event.key() == " " && is_in("button"));
        if wants_it || event.ctrl_key() || event.meta_key() || event.alt_key() {
            return None;
        }
        let (horizon, speed) = comparison.read(|comparison| (comparison.horizon(), comparison.speed()));
        let action = match keymap::lookup(&event.key())? {
            KeyAction::TogglePlay => TimeAction::TogglePlay,
            KeyAction::StepForward => TimeAction::StepForward,
            KeyAction::StepBack => TimeAction::StepBack,
            KeyAction::ToStart => TimeAction::Seek(Time::ZERO),
            KeyAction::ToHorizon => TimeAction::Seek(horizon),
            KeyAction::Faster => TimeAction::SetSpeed(speed.faster()),
            KeyAction::Slower => TimeAction::SetSpeed(speed.slower()),
            _ => return None,
        };
        event.prevent_default();
        event.stop_propagation();
        Some(Msg::Time(action))
    })
}

/// Listens for resizes, and for keys while no element has the focus. Keys inside the component have their own handler.
fn listeners(ctx: &Context<Compare>, window: &web_sys::Window) -> Vec<EventListener> {
    let (resized, pressed) = (ctx.link().clone(), on_key(ctx));
    let on_key = move |event: &Event| {
        let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
        if let Some(event) = event.dyn_ref::<KeyboardEvent>()
            && target.is_some_and(|target| target.tag_name() == "BODY")
        {
            pressed.emit(event.clone());
        }
    };
    // Not passive: keys that have a function here must not scroll the page.
    let options = EventListenerOptions::enable_prevent_default();
    vec![
        EventListener::new(window, "resize", move |_| resized.send_message(Msg::Resized)),
        EventListener::new_with_options(window, "keydown", options, on_key),
    ]
}

/// Returns a button that shows a time and seeks to it in all runs.
pub(super) fn moment(
    time: Time,
    testid: &'static str,
    comparison: &SharedComparison,
    on_change: &Callback<()>,
) -> Html {
    let (comparison, on_change) = (comparison.clone(), on_change.clone());
    let onclick = Callback::from(move |_: MouseEvent| {
        comparison.write(|comparison| comparison.seek(time));
        on_change.emit(());
    });
    html! { <button class="quiet when" data-testid={testid} {onclick}>{ clock(time) }</button> }
}

/// Opens a run on its own page, at the current time.
fn open(comparison: &SharedComparison, lane: usize) {
    let fragment = comparison.read(|comparison| {
        let player = comparison.lanes().get(lane)?.player();
        Some(share::encode(player.recording(), player.now()))
    });
    if let (Some(window), Some(fragment)) = (web_sys::window(), fragment) {
        // If the page may not navigate, it stays.
        let _refused = window.location().set_hash(&fragment);
    }
}

/// Shows when each fault starts and ends, one row per fault.
fn scenario(periods: &[FaultPeriod], comparison: &Comparison) -> Html {
    const ROW: usize = 20;
    if periods.is_empty() {
        return html! {};
    }
    let part = |time: Time| time.as_us() as f64 / comparison.horizon().as_us().max(1) as f64 * 100.0;
    let bars = periods.iter().enumerate().map(|(row, period)| {
        let (from, until) = (part(period.from), part(period.until));
        let (x, y) = (format!("{from:.2}%"), row * ROW);
        let text_y = (y + 14).to_string();
        html! {
            <g>
                <rect x={x.clone()} y={(y + 2).to_string()} width={format!("{:.2}%", until - from)} height="16"
                    rx="3" />
                // The label is after the bar if there is room, otherwise before it.
                if from < 55.0 {
                    <text x={format!("{until:.2}%")} dx="6" y={text_y}>{ period.words() }</text>
                } else {
                    <text x={x} dx="-6" y={text_y} text-anchor="end">{ period.words() }</text>
                }
            </g>
        }
    });
    let told: Vec<String> =
        periods.iter().map(|period| format!("{} from {} to {}", period.words(), period.from, period.until)).collect();
    html! {
        <div class="lane-strip faults">
            <span class="of">{ "Faults" }</span>
            <div class="series" role="img" aria-label={told.join("; ")} data-testid="faults">
                <svg height={(periods.len() * ROW).to_string()} width="100%" aria-hidden="true">{ for bars }</svg>
            </div>
            <span class="says"></span>
        </div>
    }
}
