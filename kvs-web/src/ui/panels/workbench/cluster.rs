//! Shows the [cluster](kvs_lesson::workbench::live) that a worker holds. It asks for one picture at a time, and
//! clicks wait for the next request, so none is lost.

use std::mem;

use gloo_events::EventListener;
use kvs_draw::colors::hue;
use kvs_interpreter::LineValues;
use kvs_lesson::words::sentence;
use kvs_lesson::work::JobReport;
use kvs_lesson::workbench::live::{Click, FrameRequest, LiveFrame, LiveMode, LiveStatus};
use kvs_lesson::workbench::{Submission, TaskReply, TestVerdict, WorkerTask};
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use super::assistant::Assistant;
use super::tools::{Head, button};
use crate::ui::canvas::DomCanvas;
use crate::ui::focus::focus_on;
use crate::ui::frame::{FrameLoop, prefers_reduced_motion};
use crate::ui::gesture::{Gesture, key_on_stage, part_of};
use crate::ui::panels::board::{button_of, is_on_handle, keep_focus, target};
use crate::ui::panels::emphasis::with_people;

#[derive(PartialEq, Properties)]
pub struct ClusterProps {
    pub code: Submission,
    /// None while it is hidden.
    pub mode: Option<LiveMode>,
    /// Whether the code is that in the editor.
    pub is_current: bool,
    pub people: Vec<String>,
    pub on_news: Callback<News>,
}

pub enum News {
    /// See [`LiveStatus::values`].
    Values(Option<(String, Vec<LineValues>)>),
    /// The reader wants to step through a failure.
    Explained(TestVerdict),
}

pub enum Msg {
    Click(Click),
    /// A key has pressed a button of the diagram, which may vanish with the focus.
    Press(Click),
    /// A person was clicked, whose request the reader can now type.
    Address(String),
    Resized,
    /// The browser is ready for a picture, at this time in milliseconds.
    Frame(f64),
    Report(JobReport),
}

pub struct Cluster {
    worker: Assistant,
    canvas: DomCanvas,
    field: NodeRef,
    frames: FrameLoop,
    clicks: Vec<Click>,
    /// The last request, without its clicks and its time.
    asked: Option<FrameRequest>,
    is_waiting: bool,
    needs_focus: bool,
    status: LiveStatus,
    /// Why the worker has ended. A click or a new text starts another.
    trouble: Option<String>,
    _on_resize: Option<EventListener>,
}

impl Component for Cluster {
    type Message = Msg;
    type Properties = ClusterProps;

    fn create(ctx: &Context<Self>) -> Self {
        let link = ctx.link().clone();
        Self {
            worker: Assistant::new(link.callback(Msg::Report)),
            canvas: DomCanvas::default(),
            field: NodeRef::default(),
            frames: FrameLoop::default(),
            clicks: Vec::new(),
            asked: None,
            is_waiting: false,
            needs_focus: false,
            status: LiveStatus::default(),
            trouble: None,
            _on_resize: web_sys::window()
                .map(|it| EventListener::new(&it, "resize", move |_| link.send_message(Msg::Resized))),
        }
    }

    fn changed(&mut self, ctx: &Context<Self>, old: &ClusterProps) -> bool {
        if ctx.props().mode != old.mode {
            (self.asked, self.status, self.clicks) = Default::default();
        }
        if ctx.props().code != old.code {
            self.trouble = None;
        }
        true
    }

    fn update(&mut self, ctx: &Context<Self>, msg: Msg) -> bool {
        self.needs_focus |= matches!(msg, Msg::Press(_));
        match msg {
            Msg::Click(click) | Msg::Press(click) => {
                self.clicks.retain(|earlier| !matches!((earlier, &click), (Click::Point(..), Click::Point(..))));
                self.clicks.push(click);
                self.trouble = None;
            }
            Msg::Address(person) => {
                if let Some(field) = self.field.cast::<HtmlInputElement>() {
                    field.set_value(&format!("{person}: put y=1"));
                    focus_on(&field);
                }
            }
            Msg::Frame(now_ms) => {
                self.ask(ctx.props(), now_ms);
                return false;
            }
            Msg::Report(JobReport::Workbench(TaskReply::Played(frame))) => return self.show(ctx, *frame),
            Msg::Report(JobReport::Refused(why)) => {
                self.worker.stop();
                (self.is_waiting, self.trouble) = (false, Some(sentence(&why)));
            }
            Msg::Report(_) | Msg::Resized => {}
        }
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let ClusterProps { mode: Some(mode), is_current, people, .. } = ctx.props() else { return Html::default() };
        let (picture, controls, first) = match mode {
            LiveMode::Running => {
                let label = if self.status.is_playing { "Pause" } else { "Play" };
                let onclick = self.status.failure.is_none().then(|| on(ctx, Click::TogglePlay));
                (self.stage(ctx), self.statements(ctx), button(label, "toggle-play", onclick))
            }
            LiveMode::Network => {
                (self.board(ctx), self.people(ctx), button("Undo", "scene-undo", Some(on(ctx, Click::Undo))))
            }
        };
        let explain = (self.status.failure.is_some() && *is_current).then(|| on(ctx, Click::Explain));
        html! { <>
            { self.head(*mode, ctx.props()).view(false, people) }
            { picture }
            <p class="bench-caption" role="status" tabindex="0" data-testid="caption">
                { with_people(&self.status.caption, people) }
            </p>
            { controls }
            <footer>
                { first }
                { button("Restart", "scene-again", Some(on(ctx, Click::Restart))) }
                if explain.is_some() { { button("Step through it", "explain", explain) } }
            </footer>
        </> }
    }

    fn rendered(&mut self, ctx: &Context<Self>, _first_render: bool) {
        self.frames.request(ctx.link().callback(Msg::Frame));
    }
}

impl Cluster {
    /// Asks for a picture, if it can differ from the last one.
    fn ask(&mut self, props: &ClusterProps, now_ms: f64) {
        #[expect(clippy::cast_possible_truncation, reason = "the player limits the time of a frame")]
        let elapsed_ms = self.frames.begin_frame(now_ms).round() as u32;
        let (Some(mode), Some(room)) = (props.mode, self.canvas.node.cast::<Element>()) else { return };
        let size = (room.client_width().unsigned_abs(), room.client_height().unsigned_abs());
        let order = FrameRequest { code: props.code.clone(), mode, clicks: Vec::new(), elapsed_ms: None, size };
        let is_due = self.status.is_moving || !self.clicks.is_empty() || self.asked.as_ref() != Some(&order);
        if !is_due || self.is_waiting || self.trouble.is_some() || size.0 == 0 {
            return self.frames.pause();
        }
        (self.asked, self.is_waiting) = (Some(order.clone()), true);
        let elapsed_ms = (!prefers_reduced_motion()).then_some(elapsed_ms);
        self.worker.ask(WorkerTask::Play(FrameRequest { clicks: mem::take(&mut self.clicks), elapsed_ms, ..order }));
    }

    /// Paints a picture. Returns whether the parts around it have changed.
    fn show(&mut self, ctx: &Context<Self>, LiveFrame { picture, status, verdict }: LiveFrame) -> bool {
        self.worker.next();
        self.is_waiting = false;
        self.frames.request(ctx.link().callback(Msg::Frame));
        // The mode has changed meanwhile.
        if self.asked.is_none() {
            return false;
        }
        let painted = self.canvas.paint(|_, _| picture);
        debug_assert!(painted.is_ok(), "a picture has only valid names");
        if self.clicks.is_empty() && mem::take(&mut self.needs_focus) {
            keep_focus(&self.canvas);
        }
        if ctx.props().mode == Some(LiveMode::Network) {
            ctx.props().on_news.emit(News::Values(status.values.clone()));
        }
        if let Some(verdict) = verdict {
            ctx.props().on_news.emit(News::Explained(verdict));
        }
        mem::replace(&mut self.status, status) != self.status
    }

    fn head(&self, mode: LiveMode, props: &ClusterProps) -> Head {
        let is_current = props.is_current;
        let (task, hint) = match mode {
            LiveMode::Running => {
                ("**The servers run your code.** Can you break it?", "Click a link to cut it, or a server to crash it.")
            }
            LiveMode::Network => (
                "**You are the network.** Send a request, and deliver messages in any order.",
                match props.code.scene {
                    Some(_) => "You can also fire timers, and reboot servers.",
                    None => "You can also fire a timer early, though your store may not be designed for that.",
                },
            ),
        };
        let remark = if is_current { hint } else { "The servers are still running your last version without errors." };
        match (&self.trouble, &self.status.failure) {
            (Some(why), _) => Head::new("error", why, ""),
            (None, Some(failure)) => {
                Head::new("fails", failure, if is_current { "" } else { "This run was before your last change." })
            }
            (None, None) => Head::new("task", task, remark),
        }
    }

    fn stage(&self, ctx: &Context<Self>) -> Html {
        let click = |event: &Event| match target(event)?.closest(".person").ok()? {
            Some(person) => person.get_attribute("data-node").map(Msg::Address),
            None => Some(Msg::Click(Click::Stage(part_of(event)?))),
        };
        let onclick = ctx.link().batch_callback(move |event: MouseEvent| click(&event));
        let onkeydown = ctx.link().batch_callback(move |event: KeyboardEvent| match key_on_stage(&event)? {
            Gesture::Click(..) => click(&event),
            _ => None,
        });
        html! {
            <div key="stage" class="canvas" data-testid="stage" ref={self.canvas.node.clone()}
                {onclick} {onkeydown}></div>
        }
    }

    fn statements(&self, ctx: &Context<Self>) -> Html {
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

    fn board(&self, ctx: &Context<Self>) -> Html {
        let press = |event: &Event| button_of(&target(event)?).map(|(name, index)| Click::Board(name.into(), index));
        let onclick = ctx.link().batch_callback(move |event: MouseEvent| press(&event).map(Msg::Click));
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
        let onpointerdown = |event: PointerEvent| {
            if is_on_handle(&event)
                && let Some(picture) = picture_of(&event)
            {
                // This fails only if the pointer is up again.
                let _is_dragging = picture.set_pointer_capture(event.pointer_id());
            }
        };
        let onpointermove = ctx.link().batch_callback(|event: PointerEvent| {
            let is_dragging = picture_of(&event)?.has_pointer_capture(event.pointer_id());
            is_dragging.then(|| Msg::Click(Click::Point(event.offset_x(), event.offset_y())))
        });
        html! {
            <div key="board" class="board" data-testid="board" ref={self.canvas.node.clone()} {onclick} {onkeydown}
                {onpointerdown} {onpointermove}></div>
        }
    }

    fn people(&self, ctx: &Context<Self>) -> Html {
        let LiveStatus { people, outcomes, .. } = &self.status;
        let people = (0..).zip(people).zip(outcomes).map(|((index, (name, offers)), outcome)| {
            let buttons = offers
                .iter()
                .map(|(label, action)| button(label, "board-offer", Some(on(ctx, Click::Move(action.clone())))));
            html! {
                <span class="board-person" role="group" aria-label={name.clone()}>
                    <b class={format!("f-{}", hue(index))}>{ name }</b><span>{ outcome.clone() }</span>{ for buttons }
                </span>
            }
        });
        html! { <div class="cluster-controls">{ for people }</div> }
    }
}

fn on(ctx: &Context<Cluster>, click: Click) -> Callback<MouseEvent> {
    ctx.link().callback(move |_| Msg::Click(click.clone()))
}

fn picture_of(event: &Event) -> Option<Element> {
    target(event)?.closest("svg").ok()?
}
