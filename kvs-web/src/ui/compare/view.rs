//! Shows a comparison: pictures side by side, common time controls, and charts above one time bar.
//!
//! The statistics and charts cover whole runs, so after its first render, [`ComparisonView`] simulates each run to its
//! end. Independently of that, it plays all runs on a shared clock, and repaints their pictures in every frame.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::{EventListener, EventListenerOptions};
use gloo_timers::callback::Timeout;
use kvs_draw::player::Milestone;
use kvs_lesson::share;
use kvs_process::time::Time;
use kvs_sim::explore::{FaultPeriod, Measure};
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use super::chart::Chart;
use super::faults::fault_timeline;
use super::lane::{LaneActions, LanePicture, card};
use crate::model::compare::Comparison;
use crate::model::keymap;
use crate::model::keymap::KeyAction;
use crate::ui::frame::FrameLoop;
use crate::ui::gesture::is_inside;
use crate::ui::panels::time_controls::{TimeAction, TimeControls};

/// Minimum time between two updates of the charts and the time controls while the runs play.
const PANELS_EVERY_MS: f64 = 120.0;

/// A handle to a comparison, shared between a `ComparisonView` and its parent. Two handles are equal if they point to
/// the same comparison.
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

/// Properties of [`ComparisonView`]. The component can't switch to another comparison, so give it a new Yew `key`
/// whenever `comparison` is replaced.
#[derive(Clone, PartialEq, Properties)]
pub struct ComparisonViewProps {
    /// The runs.
    pub comparison: SharedComparison,
    /// The faults in all runs, with their times.
    #[prop_or_default]
    pub periods: Vec<FaultPeriod>,
    /// The time at which a guarantee broke in one of the runs. It is marked on the time bar.
    #[prop_or_default]
    pub failure: Option<Time>,
    /// Whether a run can be opened on its own page, which navigates away from the comparison.
    #[prop_or_default]
    pub may_open: bool,
    /// Called with the index of a run that the user wants to remove from the comparison.
    #[prop_or_default]
    pub on_remove: Option<Callback<usize>>,
    /// Called once all runs have been simulated to their end, and whenever the current time changes while playback is
    /// paused.
    #[prop_or_default]
    pub on_change: Callback<()>,
}

/// A message to [`ComparisonView`].
pub enum Msg {
    /// Compute the next run to its end.
    ComputeNext,
    /// An animation frame has arrived, with this timestamp in milliseconds.
    Frame(f64),
    /// Move through time in all runs.
    Time(TimeAction),
    /// Highlight this time interval in the charts. `None` clears the highlight.
    Point(Option<usize>),
    /// Open the run with this index on its own page.
    Open(usize),
    /// The window was resized.
    Resized,
}

/// Shows a comparison.
pub struct ComparisonView {
    pictures: Vec<LanePicture>,
    frames: FrameLoop,
    /// The timestamp of the last frame that caused a render.
    rendered_ms: f64,
    /// The interval of the charts that the user points at.
    pointed: Option<usize>,
    /// The timer that sends [`Msg::ComputeNext`].
    compute_timer: Option<Timeout>,
    /// The error to show if a picture could not be painted.
    error: Option<String>,
    _listeners: Vec<EventListener>,
}

impl Component for ComparisonView {
    type Message = Msg;
    type Properties = ComparisonViewProps;

    fn create(ctx: &Context<Self>) -> Self {
        let lanes = ctx.props().comparison.read(|comparison| comparison.lanes().len());
        let listeners = web_sys::window().map_or_else(Vec::new, |window| listeners(ctx, &window));
        Self {
            pictures: (0..lanes).map(|_| LanePicture::default()).collect(),
            frames: FrameLoop::default(),
            rendered_ms: 0.0,
            pointed: None,
            compute_timer: None,
            error: None,
            _listeners: listeners,
        }
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        let ComparisonViewProps {
            comparison, on_change, ..
        } = ctx.props();
        match msg {
            Msg::ComputeNext => {
                let has_computed = comparison.write(Comparison::compute_next);
                if has_computed {
                    self.schedule_next_run(ctx);
                }
                if comparison.read(Comparison::is_ready) {
                    on_change.emit(());
                }
            }
            Msg::Frame(now_ms) => return self.handle_frame(ctx, now_ms),
            Msg::Time(action) => {
                comparison.write(|comparison| match action {
                    TimeAction::TogglePlay => comparison.toggle_play(),
                    TimeAction::StepBack => comparison.step_back(),
                    TimeAction::StepForward => comparison.step_forward(),
                    TimeAction::Seek(time) => comparison.seek(time),
                    TimeAction::SetSpeed(speed) => comparison.set_speed(speed),
                });
                self.update_animation(ctx);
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
            let lanes = self.lane_cards(ctx, comparison);

            html! {
                <div class="compare" tabindex="-1" {onkeydown} data-testid="compare"
                    data-ready={comparison.is_ready().to_string()}>
                    if let Some(error) = &self.error { <p class="trouble">{ error }</p> }
                    <div class="lanes" data-lanes={comparison.lanes().len().to_string()}>{ for lanes }</div>
                    <section class="panel charts" aria-label="Charts">
                        { fault_timeline(&props.periods, comparison.horizon()) }
                        { for Measure::ALL.into_iter().map(|measure| chart.view(measure)) }
                    </section>
                    <TimeControls now={comparison.now()} end={comparison.horizon()} speed={comparison.speed()}
                        is_playing={comparison.is_playing()} can_step_back={comparison.now() > Time::ZERO}
                        milestones={Vec::from_iter(props.failure.map(Milestone::failure))}
                        id_prefix="all-" on_action={ctx.link().callback(Msg::Time)} />
                </div>
            }
        })
    }

    fn rendered(&mut self, ctx: &Context<Self>, first_render: bool) {
        if first_render {
            self.schedule_next_run(ctx);
        }
        if ctx.props().comparison.read(Comparison::is_playing) {
            self.update_animation(ctx);
        }
        self.paint(ctx);
    }
}

impl ComparisonView {
    fn lane_cards(&self, ctx: &Context<Self>, comparison: &Comparison) -> impl Iterator<Item = Html> {
        let lanes = comparison.lanes().iter().zip(&self.pictures).enumerate();
        lanes.map(|(index, (lane, picture))| card(lane, picture, comparison.now(), lane_actions(ctx, index)))
    }

    /// Sets a timer to simulate the next run. The runs are simulated one at a time, so that the page can render in
    /// between.
    fn schedule_next_run(&mut self, ctx: &Context<Self>) {
        let link = ctx.link().clone();
        self.compute_timer = Some(Timeout::new(0, move || link.send_message(Msg::ComputeNext)));
    }

    /// Requests the next frame if the runs are playing. If they are paused, tells the parent through `on_change`.
    fn update_animation(&mut self, ctx: &Context<Self>) {
        if ctx.props().comparison.read(Comparison::is_playing) {
            self.frames.request(ctx.link().callback(Msg::Frame));
        } else {
            self.frames.pause();
            ctx.props().on_change.emit(());
        }
    }

    /// Advances the runs by one frame. Returns whether the component must render again, which also paints the pictures.
    fn handle_frame(&mut self, ctx: &Context<Self>, now_ms: f64) -> bool {
        let elapsed_ms = self.frames.begin_frame(now_ms);
        let has_moved = ctx
            .props()
            .comparison
            .write(|comparison| comparison.advance(elapsed_ms));
        let is_playing = ctx.props().comparison.read(Comparison::is_playing);
        self.update_animation(ctx);

        let needs_render = !is_playing || now_ms - self.rendered_ms >= PANELS_EVERY_MS;
        if needs_render {
            self.rendered_ms = now_ms;
            self.frames.wait_for_render();
        } else if has_moved {
            self.paint(ctx);
        }
        needs_render
    }

    fn paint(&mut self, ctx: &Context<Self>) {
        let painted = ctx.props().comparison.read(|comparison| {
            let mut lanes = comparison.lanes().iter().zip(&mut self.pictures);
            lanes.try_for_each(|(lane, picture)| picture.paint(lane))
        });
        if let Err(error) = painted {
            self.error = Some(format!("A picture cannot be drawn: {error:?}."));
        }
    }
}

fn lane_actions(ctx: &Context<ComparisonView>, index: usize) -> LaneActions {
    let ComparisonViewProps {
        may_open, on_remove, ..
    } = ctx.props();
    LaneActions {
        on_open: may_open.then(|| ctx.link().callback(move |_| Msg::Open(index))),
        on_remove: on_remove.as_ref().map(|on_remove| on_remove.reform(move |_| index)),
    }
}

/// Returns the handler for the keyboard shortcuts that control time.
fn on_key(ctx: &Context<ComparisonView>) -> Callback<KeyboardEvent> {
    let comparison = ctx.props().comparison.clone();
    ctx.link().batch_callback(move |event: KeyboardEvent| {
        let is_for_control = event.target_dyn_into::<Element>().is_some_and(|target| {
            is_inside(&target, "input, select, a") || (event.key() == " " && is_inside(&target, "button"))
        });
        if is_for_control || event.ctrl_key() || event.meta_key() || event.alt_key() {
            return None;
        }

        let horizon = comparison.read(Comparison::horizon);
        let speed = comparison.read(Comparison::speed);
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
fn listeners(ctx: &Context<ComparisonView>, window: &web_sys::Window) -> Vec<EventListener> {
    let link = ctx.link().clone();
    let resize_listener = EventListener::new(window, "resize", move |_| link.send_message(Msg::Resized));

    let on_key = on_key(ctx);
    // Listeners are passive by default, and then can't stop a key such as Space from scrolling the page.
    let options = EventListenerOptions::enable_prevent_default();
    let key_listener = EventListener::new_with_options(window, "keydown", options, move |event| {
        if let Some(event) = event.dyn_ref::<KeyboardEvent>()
            && event
                .target_dyn_into::<Element>()
                .is_some_and(|target| target.tag_name() == "BODY")
        {
            on_key.emit(event.clone());
        }
    });
    vec![resize_listener, key_listener]
}

/// Opens a run on its own page, at the current time.
fn open(comparison: &SharedComparison, lane: usize) {
    let fragment = comparison.read(|comparison| {
        let player = comparison.lanes().get(lane)?.player();
        Some(share::encode(player.recording(), player.now()))
    });
    if let Some(fragment) = fragment
        && let Some(window) = web_sys::window()
    {
        // If the browser refuses to navigate, the comparison simply stays open.
        let _refused = window.location().set_hash(&fragment);
    }
}
