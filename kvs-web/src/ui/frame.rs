//! The animation loop. Runs only while something is animated, and stops when its owner is dropped.

use std::cell::Cell;
use std::rc::Rc;

use gloo_render::{AnimationFrame, request_animation_frame};
use gloo_timers::callback::Timeout;
use wasm_bindgen::JsCast;
use yew::Callback;

pub(crate) fn reduced_motion_query() -> Option<web_sys::MediaQueryList> {
    web_sys::window().and_then(|window| window.match_media("(prefers-reduced-motion: reduce)").ok().flatten())
}

pub(crate) fn prefers_reduced_motion() -> bool {
    reduced_motion_query().is_some_and(|query| query.matches())
}

/// Milliseconds since this page or worker started. Unlike the date, this clock is monotonic.
pub fn elapsed_ms() -> f64 {
    let performance = js_sys::Reflect::get(&js_sys::global(), &"performance".into()).ok();
    performance.and_then(|it| it.dyn_into::<web_sys::Performance>().ok()).map_or(0.0, |it| it.now())
}

/// A rest that is shorter than this many milliseconds isn't worth a timer.
const REST_MIN_MS: f64 = 40.0;
/// The longest rest. The clock of the run is redrawn after it, and a frame counts for at most 250 ms.
const REST_MAX_MS: f64 = 220.0;

/// A request for a frame. Dropping its handles cancels it.
enum Request {
    Frame {
        _handle: AnimationFrame,
    },
    /// The timer requests the frame, so that a hidden tab gets none.
    AfterRest {
        _timer: Timeout,
        _frame: Rc<Cell<Option<AnimationFrame>>>,
    },
}

/// Requests one animation frame at a time. Dropping it cancels the request.
#[derive(Default)]
pub struct FrameLoop {
    requested: Option<Request>,
    last_ms: Option<f64>,
}

impl FrameLoop {
    /// Requests a frame unless one is already requested. `on_frame` gets the page's time in milliseconds.
    pub fn request(&mut self, on_frame: Callback<f64>) {
        match self.requested {
            Some(Request::Frame { .. }) => return,
            // Something has begun to move, and must not jump ahead by the time of the rest.
            Some(Request::AfterRest { .. }) => self.last_ms = None,
            None => {}
        }
        let handle = request_animation_frame(move |now_ms| on_frame.emit(now_ms));
        self.requested = Some(Request::Frame { _handle: handle });
    }

    /// Like [`request`](Self::request), if nothing will move for `rest_ms`. Then the browser draws no frames meanwhile.
    pub fn request_after(&mut self, rest_ms: f64, on_frame: Callback<f64>) {
        if rest_ms < REST_MIN_MS {
            return self.request(on_frame);
        }
        if self.requested.is_some() {
            return;
        }
        let frame = Rc::new(Cell::new(None));
        let slot = frame.clone();
        let request = move || slot.set(Some(request_animation_frame(move |now_ms| on_frame.emit(now_ms))));
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "between the two limits")]
        let timer = Timeout::new(rest_ms.min(REST_MAX_MS) as u32, request);
        self.requested = Some(Request::AfterRest { _timer: timer, _frame: frame });
    }

    /// Handles an arrived frame. Returns the milliseconds since the previous frame, or 0 if the animation has just
    /// started.
    pub fn arrived(&mut self, now_ms: f64) -> f64 {
        self.requested = None;
        let elapsed_ms = self.last_ms.map_or(0.0, |last_ms| now_ms - last_ms);
        self.last_ms = Some(now_ms);
        elapsed_ms
    }

    /// Takes back the request for the next frame. A component calls this before it renders, and requests the frame
    /// again in `rendered`.
    ///
    /// After 16 ms of work, Yew pauses before it calls `rendered` and effects, and then handles new messages first. If
    /// every frame took that long and requested the next one, it would never call them.
    pub fn wait_for_render(&mut self) {
        self.requested = None;
    }

    /// Cancels the requested frame.
    pub fn stop(&mut self) {
        *self = Self::default();
    }

    /// Pauses the animation: the time until the next frame doesn't count.
    pub fn rest(&mut self) {
        self.last_ms = None;
    }
}
