//! A [live cluster](kvs_lesson::workbench::live) that runs the reader's code.
//!
//! In [`LiveMode::Stage`], time passes on an animated stage, and the reader injects faults. In [`LiveMode::Puzzle`],
//! time stands still, and the reader delivers each message by hand in a diagram.
//!
//! The simulation runs on a worker. This component requests one frame at a time, and paints the reply. Clicks that
//! happen while a request is pending are collected and sent with the next request.

use std::mem;

use gloo_events::EventListener;
use kvs_draw::colors::hue;
use kvs_interpreter::LineValues;
use kvs_lesson::words::sentence;
use kvs_lesson::work::JobReport;
use kvs_lesson::workbench::live::{Click, ClientControls, FrameRequest, LiveFrame, LiveMode, LiveStatus};
use kvs_lesson::workbench::{Submission, TaskReply, TestVerdict, WorkerTask};
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use super::banner::{Banner, BannerKind};
use super::task_queue::TaskQueue;
use super::widgets::{button, caption};
use crate::ui::canvas::DomCanvas;
use crate::ui::focus::focus_on;
use crate::ui::frame::{FrameLoop, prefers_reduced_motion};
use crate::ui::gesture::{Gesture, key_on_stage, part_of};
use crate::ui::panels::board::{diagram_button, is_on_handle, keep_focus, target};

#[derive(PartialEq, Properties)]
pub struct LiveClusterProps {
    pub code: Submission,
    /// `None` hides the cluster, but keeps the state of its simulation.
    pub mode: Option<LiveMode>,
    /// Whether `code` is the editor's current text, rather than an earlier version.
    pub is_current: bool,
    /// The names of the clients.
    pub clients: Vec<String>,
    pub on_event: Callback<ClusterEvent>,
}

/// An event that the cluster reports to its parent component.
pub enum ClusterEvent {
    /// The name of the server that took the last step, and the values to show next to its code.
    Values(Option<(String, Vec<LineValues>)>),
    /// The reader wants to step through a failure.
    Explained(TestVerdict),
}

pub enum Msg {
    Click(Click),
    /// Like `Click`, but from the keyboard. The next frame may remove the focused button, so focus must be restored.
    Press(Click),
    /// The reader has clicked the client with this name. Fills the input field with a sample request from that client.
    SelectClient(String),
    Resized,
    /// The browser is ready for an animation frame. Contains the timestamp in milliseconds.
    Frame(f64),
    Report(JobReport),
}

pub struct LiveCluster {
    worker: TaskQueue,
    canvas: DomCanvas,
    /// The input field in which the reader types a request or a fault.
    field: NodeRef,
    frames: FrameLoop,
    /// The clicks that haven't been sent to the worker yet.
    clicks: Vec<Click>,
    /// The last request without its clicks and its time, kept to detect a change of the code, the mode or the size.
    last_request: Option<FrameRequest>,
    /// Whether the worker has yet to answer the last request.
    is_waiting: bool,
    needs_focus: bool,
    status: LiveStatus,
    /// Why the worker was stopped. The next click or change of the code clears this, and starts a new worker.
    worker_error: Option<String>,
    _on_resize: Option<EventListener>,
}

impl Component for LiveCluster {
    type Message = Msg;
    type Properties = LiveClusterProps;

    fn create(ctx: &Context<Self>) -> Self {
        let link = ctx.link().clone();
        Self {
            worker: TaskQueue::new(link.callback(Msg::Report)),
            canvas: DomCanvas::default(),
            field: NodeRef::default(),
            frames: FrameLoop::default(),
            clicks: Vec::new(),
            last_request: None,
            is_waiting: false,
            needs_focus: false,
            status: LiveStatus::default(),
            worker_error: None,
            _on_resize: web_sys::window()
                .map(|window| EventListener::new(&window, "resize", move |_| link.send_message(Msg::Resized))),
        }
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &LiveClusterProps) -> bool {
        if ctx.props().mode != old.mode {
            self.last_request = None;
            self.status = LiveStatus::default();
            self.clicks.clear();
        }
        if ctx.props().code != old.code {
            self.worker_error = None;
        }
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        match msg {
            Msg::Click(click) => self.queue_click(click),
            Msg::Press(click) => {
                self.needs_focus = true;
                self.queue_click(click);
            }
            Msg::SelectClient(client) => {
                if let Some(field) = self.field.cast::<HtmlInputElement>() {
                    field.set_value(&format!("{client}: put y=1"));
                    focus_on(&field);
                }
            }
            Msg::Frame(now_ms) => {
                self.request_frame(ctx.props(), now_ms);
                return false;
            }
            Msg::Report(JobReport::Workbench(TaskReply::Played(frame))) => return self.show_frame(ctx, *frame),
            Msg::Report(JobReport::Refused(reason)) => {
                self.worker.stop();
                self.is_waiting = false;
                self.worker_error = Some(sentence(&reason));
            }
            Msg::Report(_) | Msg::Resized => {}
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let LiveClusterProps {
            mode: Some(mode),
            clients,
            ..
        } = ctx.props()
        else {
            return Html::default();
        };
        let (picture, controls) = match mode {
            LiveMode::Stage => (self.stage(ctx), self.statement_form(ctx)),
            LiveMode::Puzzle => (self.diagram(ctx), self.client_controls(ctx)),
        };

        html! { <>
            { self.banner(*mode, ctx.props()).view(clients) }
            { picture }
            { caption(&self.status.caption, clients) }
            { controls }
            { self.footer(ctx, *mode) }
        </> }
    }

    fn rendered(&mut self, ctx: &Context<Self>, _first_render: bool) {
        self.frames.request(ctx.link().callback(Msg::Frame));
    }
}

impl LiveCluster {
    fn queue_click(&mut self, click: Click) {
        // During a drag, only the latest position matters.
        if matches!(click, Click::Point(..)) {
            self.clicks.retain(|earlier| !matches!(earlier, Click::Point(..)));
        }
        self.clicks.push(click);
        self.worker_error = None;
    }

    /// Asks the worker for the next frame, unless it would look the same as the last frame.
    fn request_frame(&mut self, props: &LiveClusterProps, now_ms: f64) {
        #[expect(clippy::cast_possible_truncation, reason = "the player limits the time of a frame")]
        let elapsed_ms = self.frames.begin_frame(now_ms).round() as u32;
        let Some(mode) = props.mode else { return };
        let Some(canvas) = self.canvas.node.cast::<Element>() else {
            return;
        };

        let width = canvas.client_width().unsigned_abs();
        let height = canvas.client_height().unsigned_abs();
        let mut request = FrameRequest {
            code: props.code.clone(),
            mode,
            clicks: Vec::new(),
            elapsed_ms: None,
            size: (width, height),
        };

        let may_differ =
            self.status.is_moving || !self.clicks.is_empty() || self.last_request.as_ref() != Some(&request);
        let is_worker_ready = !self.is_waiting && self.worker_error.is_none();
        let is_visible = width > 0;
        if !(may_differ && is_worker_ready && is_visible) {
            self.frames.pause();
            return;
        }

        self.last_request = Some(request.clone());
        self.is_waiting = true;

        request.clicks = mem::take(&mut self.clicks);
        if !prefers_reduced_motion() {
            request.elapsed_ms = Some(elapsed_ms);
        }
        self.worker.push(WorkerTask::Play(request));
    }

    /// Paints a frame. Returns true if the texts and buttons around the picture need to be rendered again.
    fn show_frame(
        &mut self,
        ctx: &Context<Self>,
        LiveFrame {
            picture,
            status,
            verdict,
        }: LiveFrame,
    ) -> bool {
        self.worker.start_next();
        self.is_waiting = false;
        self.frames.request(ctx.link().callback(Msg::Frame));

        // Discard a frame that was requested before the reader switched modes.
        if self.last_request.is_none() {
            return false;
        }

        let painted = self.canvas.paint(|_, _| picture);
        debug_assert!(painted.is_ok(), "a picture has only valid names");
        if self.clicks.is_empty() && self.needs_focus {
            self.needs_focus = false;
            keep_focus(&self.canvas);
        }

        if ctx.props().mode == Some(LiveMode::Puzzle) {
            ctx.props().on_event.emit(ClusterEvent::Values(status.values.clone()));
        }
        if let Some(verdict) = verdict {
            ctx.props().on_event.emit(ClusterEvent::Explained(verdict));
        }

        let has_changed = status != self.status;
        self.status = status;
        has_changed
    }

    fn banner(&self, mode: LiveMode, props: &LiveClusterProps) -> Banner {
        if let Some(error) = &self.worker_error {
            return Banner::new(BannerKind::Error, error, "");
        }
        if let Some(failure) = &self.status.failure {
            let remark = if props.is_current {
                ""
            } else {
                "This run was before your last change."
            };
            return Banner::new(BannerKind::Fails, failure, remark);
        }

        let task = match mode {
            LiveMode::Stage => "**The servers run your code.** Can you break it?",
            LiveMode::Puzzle => "**You are the network.** Send a request, and deliver messages in any order.",
        };
        let hint = match mode {
            LiveMode::Stage => "Click a link to cut it, or a server to crash it.",
            LiveMode::Puzzle if props.code.scene.is_some() => "You can also fire timers, and reboot servers.",
            LiveMode::Puzzle => "You can also fire a timer early, though your store may not be designed for that.",
        };
        let remark = if props.is_current {
            hint
        } else {
            "The servers are still running your last version without errors."
        };
        Banner::new(BannerKind::Task, task, remark)
    }

    fn stage(&self, ctx: &Context<Self>) -> Html {
        let click = |event: &Event| match target(event)?.closest(".person").ok()? {
            Some(client) => client.get_attribute("data-node").map(Msg::SelectClient),
            None => Some(Msg::Click(Click::Stage(part_of(event)?))),
        };
        let onclick = ctx.link().batch_callback(move |event: MouseEvent| click(&event));
        let onkeydown = ctx
            .link()
            .batch_callback(move |event: KeyboardEvent| match key_on_stage(&event)? {
                Gesture::Click(..) => click(&event),
                _ => None,
            });

        html! {
            <div key="stage" class="canvas" data-testid="stage" ref={self.canvas.node.clone()}
                {onclick} {onkeydown}></div>
        }
    }

    fn statement_form(&self, ctx: &Context<Self>) -> Html {
        let field = self.field.clone();
        let onsubmit = ctx.link().batch_callback(move |event: SubmitEvent| {
            event.prevent_default();
            Some(Msg::Click(Click::Statements(field.cast::<HtmlInputElement>()?.value())))
        });

        html! {
            <form class="cluster-controls" {onsubmit}>
                <input type="text" ref={self.field.clone()} aria-label="A request or a fault" data-testid="statements"
                    placeholder="Bob: get y -> Tokyo" spellcheck="false" />
                <button disabled={self.status.failure.is_some()}>{ "Send" }</button>
            </form>
        }
    }

    fn diagram(&self, ctx: &Context<Self>) -> Html {
        let press =
            |event: &Event| diagram_button(&target(event)?).map(|(name, index)| Click::Board(name.into(), index));
        let onclick = ctx
            .link()
            .batch_callback(move |event: MouseEvent| press(&event).map(Msg::Click));
        let onkeydown = ctx.link().batch_callback(move |event: KeyboardEvent| {
            let click = match event.key().as_str() {
                "Enter" | " " => press(&event)?,
                "ArrowLeft" | "ArrowUp" => Click::Step(-1),
                "ArrowRight" | "ArrowDown" => Click::Step(1),
                "Home" => Click::Step(isize::MIN),
                "End" => Click::Step(isize::MAX),
                _ => return None,
            };
            event.prevent_default();
            Some(Msg::Press(click))
        });

        // The reader moves through time by dragging a handle. The SVG captures the pointer during the drag.
        let onpointerdown = |event: PointerEvent| {
            if is_on_handle(&event)
                && let Some(picture) = enclosing_svg(&event)
            {
                // Capturing only fails if the pointer has already been released, and then there is no drag.
                let _is_dragging = picture.set_pointer_capture(event.pointer_id());
            }
        };
        let onpointermove = ctx.link().batch_callback(|event: PointerEvent| {
            let is_dragging = enclosing_svg(&event)?.has_pointer_capture(event.pointer_id());
            is_dragging.then(|| Msg::Click(Click::Point(event.offset_x(), event.offset_y())))
        });

        html! {
            <div key="board" class="board" data-testid="board" ref={self.canvas.node.clone()} {onclick} {onkeydown}
                {onpointerdown} {onpointermove}></div>
        }
    }

    /// Renders each client with the outcome of its last request, and buttons for its next move.
    fn client_controls(&self, ctx: &Context<Self>) -> Html {
        let rows = (0..)
            .zip(&self.status.clients)
            .map(|(index, ClientControls { name, buttons, outcome })| {
                let buttons = buttons.iter().map(|(label, action)| {
                    button(label, "board-offer", Some(on_click(ctx, Click::Move(action.clone()))))
                });
                html! {
                    <span class="board-person" role="group" aria-label={name.clone()}>
                        <b class={format!("f-{}", hue(index))}>{ name }</b>
                        <span>{ outcome.clone() }</span>
                        { for buttons }
                    </span>
                }
            });

        html! { <div class="cluster-controls">{ for rows }</div> }
    }

    fn footer(&self, ctx: &Context<Self>, mode: LiveMode) -> Html {
        let has_failed = self.status.failure.is_some();
        let mode_button = match mode {
            LiveMode::Stage => {
                let label = if self.status.is_playing { "Pause" } else { "Play" };
                let onclick = (!has_failed).then(|| on_click(ctx, Click::TogglePlay));
                button(label, "toggle-play", onclick)
            }
            LiveMode::Puzzle => button("Undo", "scene-undo", Some(on_click(ctx, Click::Undo))),
        };
        let can_explain = has_failed && ctx.props().is_current;

        html! {
            <footer>
                { mode_button }
                { button("Restart", "scene-again", Some(on_click(ctx, Click::Restart))) }
                if can_explain { { button("Step through it", "explain", Some(on_click(ctx, Click::Explain))) } }
            </footer>
        }
    }
}

fn on_click(ctx: &Context<LiveCluster>, click: Click) -> Callback<MouseEvent> {
    ctx.link().callback(move |_| Msg::Click(click.clone()))
}

fn enclosing_svg(event: &Event) -> Option<Element> {
    target(event)?.closest("svg").ok()?
}
