//! The animation loop.
//!
//! A component asks its [`FrameLoop`] for one frame at a time, so the loop runs only while something is animated. If
//! the component knows that nothing will move for a while, the loop *sleeps*: it waits on a timer instead of drawing.

use std::cell::Cell;
use std::rc::Rc;

use gloo_render::{AnimationFrame, request_animation_frame};
use gloo_timers::callback::Timeout;
use wasm_bindgen::JsCast;
use web_sys::Performance;
use yew::Callback;

/// The shortest idle time that is worth sleeping on a timer. For anything shorter, the loop keeps requesting frames.
const SLEEP_MIN_MS: f64 = 40.0;
/// The longest time for which the loop sleeps, so that the displayed clock keeps ticking. It must stay below 250 ms,
/// because the player advances by at most that much per frame, and would otherwise fall behind.
const SLEEP_MAX_MS: f64 = 220.0;

/// A request for a frame. Dropping its handles cancels it.
enum PendingFrame {
    Frame {
        _handle: AnimationFrame,
    },
    /// A timer that requests a frame when it fires. The timer doesn't advance the animation itself, because timers also
    /// fire in a hidden tab. Frames don't, so the animation is suspended while the tab is hidden.
    AfterSleep {
        _timer: Timeout,
        _frame: Rc<Cell<Option<AnimationFrame>>>,
    },
}

/// Requests one animation frame at a time. Dropping it cancels the request.
#[derive(Default)]
pub struct FrameLoop {
    requested: Option<PendingFrame>,
    /// The timestamp of the previous frame. `None` if the time since then should not advance the animation.
    last_ms: Option<f64>,
}

impl FrameLoop {
    /// Requests a frame unless one is already requested. `on_frame` gets the frame's timestamp in milliseconds.
    pub fn request(&mut self, on_frame: Callback<f64>) {
        match self.requested {
            Some(PendingFrame::Frame { .. }) => return,
            // Something has begun to move while the loop was sleeping. Forget the previous frame, so that the animation
            // doesn't jump ahead by the time spent asleep.
            Some(PendingFrame::AfterSleep { .. }) => self.last_ms = None,
            None => {}
        }
        let handle = request_animation_frame(move |now_ms| on_frame.emit(now_ms));
        self.requested = Some(PendingFrame::Frame { _handle: handle });
    }

    /// Like [`request`](Self::request), but skips the frames of the next `idle_ms`, during which nothing will move.
    pub fn request_after(&mut self, idle_ms: f64, on_frame: Callback<f64>) {
        if idle_ms < SLEEP_MIN_MS {
            return self.request(on_frame);
        }
        if self.requested.is_some() {
            return;
        }

        let frame = Rc::new(Cell::new(None));
        let slot = frame.clone();
        let request = move || slot.set(Some(request_animation_frame(move |now_ms| on_frame.emit(now_ms))));
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "between the two limits"
        )]
        let timer = Timeout::new(idle_ms.min(SLEEP_MAX_MS) as u32, request);
        self.requested = Some(PendingFrame::AfterSleep {
            _timer: timer,
            _frame: frame,
        });
    }

    /// Records that the requested frame has arrived. Returns the milliseconds since the previous frame, or 0 if the
    /// animation has just started.
    pub fn begin_frame(&mut self, now_ms: f64) -> f64 {
        self.requested = None;
        let elapsed_ms = self.last_ms.map_or(0.0, |last_ms| now_ms - last_ms);
        self.last_ms = Some(now_ms);
        elapsed_ms
    }

    /// Takes back the request for the next frame. A component calls this before it renders, and requests the frame
    /// again in `rendered`.
    ///
    /// This keeps slow frames from starving `rendered`. After 16 ms of work, Yew yields to the browser, and when it
    /// resumes, it handles new messages first. If the next frame were always waiting by then, Yew would never get to
    /// call `rendered`.
    pub fn wait_for_render(&mut self) {
        self.requested = None;
    }

    /// Cancels the requested frame.
    pub fn stop(&mut self) {
        *self = Self::default();
    }

    /// Forgets when the previous frame was, so that the next frame doesn't advance the animation by the time spent
    /// paused.
    pub fn pause(&mut self) {
        self.last_ms = None;
    }
}

/// Milliseconds since this page or worker started. Unlike the date, this clock is monotonic.
pub fn elapsed_ms() -> f64 {
    thread_local! {
        // A worker has no `window`, so go through the global object.
        static CLOCK: Option<Performance> = js_sys::Reflect::get(&js_sys::global(), &"performance".into())
            .and_then(JsCast::dyn_into)
            .ok();
    }
    CLOCK.with(|clock| clock.as_ref().map_or(0.0, Performance::now))
}

pub(crate) fn prefers_reduced_motion() -> bool {
    reduced_motion_query().is_some_and(|query| query.matches())
}

pub(crate) fn reduced_motion_query() -> Option<web_sys::MediaQueryList> {
    web_sys::window()?
        .match_media("(prefers-reduced-motion: reduce)")
        .ok()?
}
