//! [`Run`], the class through which scripts control a simulation.
//!
//! A run needs no document, so it also works in Node.js. Once it is mounted, it shares its player with an app, and
//! both the script and the user can change it. Subscribed listeners are notified of the changes from either side.

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use js_sys::{Function, Object};
use kvs_player::{Changes, Command, CommandError, Player, statements};
use kvs_process::time::Time;
use wasm_bindgen::prelude::*;
use web_sys::Element;
use yew::Callback;

use super::convert::{US_PER_MS, js_error, parse_start, to_js, to_ms};
use super::pictures::{self, check_size};
use super::view;
use crate::model::compare::{Runs, Side};
use crate::model::embed::with_options;
use crate::model::guide::GuidedPlayer;
use crate::model::start::Start;
use crate::ui::app::{Embedding, Msg};
use crate::ui::element::MountedApp;
use crate::ui::frame::prefers_reduced_motion;
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;

/// The latest instant that a script may seek to: one day.
const SEEK_MAX_MS: f64 = 24.0 * 3_600_000.0;
const TOO_LONG: &str = "the run is so long that its first operations are no longer kept";

/// A run of a store.
#[wasm_bindgen]
pub struct Run {
    inner: Rc<Inner>,
}

/// The state of a [`Run`]. The mounted app has a weak reference to it, in order to notify the listeners.
struct Inner {
    player: SharedPlayer,
    app: RefCell<Option<MountedApp>>,
    /// The subscribed functions, each with the number that `subscribe` returned for it.
    listeners: RefCell<Vec<(u32, Function)>>,
    next_listener: Cell<u32>,
    /// The number of trace entries already passed to listeners.
    reported: Cell<usize>,
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "JavaScript hands objects and texts over; there is nothing to borrow from"
)]
#[wasm_bindgen]
impl Run {
    /// Starts a run. Takes the attributes of a `<kvs-zoo>` element as an object.
    #[wasm_bindgen(constructor)]
    pub fn new(
        #[wasm_bindgen(unchecked_optional_param_type = "Start")] start: Option<Object>,
    ) -> Result<Self, JsError> {
        let run = Self::for_element(start)?;
        run.finish_opening()?;
        Ok(run)
    }

    /// Like the constructor, but leaves a long seek to the frames of the mounted run.
    #[wasm_bindgen(js_name = forElement, skip_typescript)]
    pub fn for_element(start: Option<Object>) -> Result<Self, JsError> {
        let start = parse_start(start.as_ref())?;
        let inner = Inner {
            player: SharedPlayer::new(GuidedPlayer::for_page(&start, library().catalog())),
            app: RefCell::new(None),
            listeners: RefCell::default(),
            next_listener: Cell::new(1),
            reported: Cell::new(0),
        };
        let run = Self { inner: Rc::new(inner) };
        run.open(start)?;
        Ok(run)
    }

    /// Replaces the run by another one.
    pub fn load(
        &self,
        #[wasm_bindgen(unchecked_optional_param_type = "Start")] start: Option<Object>,
    ) -> Result<(), JsError> {
        self.load_for_element(start)?;
        self.finish_opening()
    }

    /// Like `load`, but leaves a long seek to the frames of the mounted run.
    #[wasm_bindgen(js_name = loadForElement, skip_typescript)]
    pub fn load_for_element(&self, start: Option<Object>) -> Result<(), JsError> {
        self.open(parse_start(start.as_ref())?)
    }

    // ---- commands

    /// Executes statements of a schedule at the current time, such as `put k=x -> R1; run 200ms`.
    pub fn input(&self, statements: &str) -> Result<(), JsError> {
        let command = self
            .inner
            .read(|player| statements::parse_command(player, statements))
            .map_err(js_error)?;
        self.apply(command)
    }

    /// Repeats the requests and faults of the run with other options, such as `replicas=5 loss=10%`. If the run is a
    /// scene and the reader hasn't acted in it yet, this first skips to the end of the author's run.
    #[wasm_bindgen(js_name = setOptions)]
    pub fn set_options(&self, options: &str) -> Result<(), JsError> {
        let config = self
            .inner
            .read(|player| with_options(player.config().clone(), options))
            .map_err(js_error)?;
        self.change(|runs| match runs.side_mut(Side::First).scene_mut() {
            Some((playthrough, player)) => playthrough.skip_to_end(player),
            None => Ok(Changes::default()),
        })?;
        self.apply(Command::Reconfigure(Box::new(config)))
    }

    /// Goes to the given time in milliseconds, which must be between 0 and 24 hours. One call goes at most 10 minutes
    /// past `horizon`, the latest time simulated so far.
    pub fn seek(&self, ms: f64) -> Result<(), JsError> {
        if !(0.0..=SEEK_MAX_MS).contains(&ms) {
            return Err(js_error("a moment is a number of milliseconds, from 0 to a day"));
        }
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "no less than 0, no more than a day"
        )]
        let time = Time::from_us((ms * US_PER_MS).round() as u64);
        self.apply(Command::Seek(time))
    }

    /// Executes the next event.
    pub fn step(&self) -> Result<(), JsError> {
        self.apply(Command::StepForward)
    }

    /// Goes back by one event.
    #[wasm_bindgen(js_name = stepBack)]
    pub fn step_back(&self) -> Result<(), JsError> {
        self.apply(Command::StepBack)
    }

    /// Starts playing. Time passes only while the run's picture is mounted and in the viewport.
    pub fn play(&self) -> Result<(), JsError> {
        self.apply(Command::Play)
    }

    /// Stops playing.
    pub fn pause(&self) -> Result<(), JsError> {
        self.apply(Command::Pause)
    }

    /// Undoes the last input.
    pub fn undo(&self) -> Result<(), JsError> {
        self.apply(Command::Undo)
    }

    /// Redoes the input undone last.
    pub fn redo(&self) -> Result<(), JsError> {
        self.apply(Command::Redo)
    }

    /// Starts again with the same store and seed, without inputs.
    pub fn restart(&self) -> Result<(), JsError> {
        self.apply(Command::Restart)
    }

    /// Highlights a node (`R1`), a link (`R1-R2`) or messages (`Rumor R1->R2`) in the mounted picture. Without a name,
    /// ends the highlight.
    pub fn light(&self, name: Option<String>) -> Result<(), JsError> {
        let name = name.unwrap_or_default();
        let highlight = self
            .inner
            .read(|player| statements::parse_highlight(player, &name))
            .map_err(js_error)?;
        self.inner.send(Msg::Highlight(highlight));
        Ok(())
    }

    // ---- queries

    /// The current time, in milliseconds.
    #[wasm_bindgen(getter)]
    pub fn now(&self) -> f64 {
        self.inner.read(|player| to_ms(player.now()))
    }

    /// The latest instant simulated, in milliseconds.
    #[wasm_bindgen(getter)]
    pub fn horizon(&self) -> f64 {
        self.inner.read(|player| to_ms(player.horizon()))
    }

    /// Whether the run is playing.
    #[wasm_bindgen(getter, js_name = isPlaying)]
    pub fn is_playing(&self) -> bool {
        self.inner.read(Player::is_playing)
    }

    /// The run and its current time, encoded for the `run` attribute of a `<kvs-zoo>` or for the fragment of a link.
    #[wasm_bindgen(getter)]
    pub fn link(&self) -> String {
        self.inner.player.runs(Runs::link)
    }

    /// The run as a schedule.
    #[wasm_bindgen(getter)]
    pub fn schedule(&self) -> String {
        self.inner
            .read(|player| kvs_sim::schedule::Schedule::from_recording(player.recording()).to_string())
    }

    /// The state of all nodes, and the messages in flight.
    #[wasm_bindgen(unchecked_return_type = "State")]
    pub fn state(&self) -> Result<JsValue, JsError> {
        to_js(&self.inner.read(view::state))
    }

    /// The guarantees, whether the store claims them, and whether the run has violated them so far. Throws if the run
    /// is so long that its first operations are no longer kept.
    #[wasm_bindgen(unchecked_return_type = "Judgment[]")]
    pub fn verdicts(&self) -> Result<JsValue, JsError> {
        to_js(&self.inner.read(view::verdicts).ok_or_else(|| js_error(TOO_LONG))?)
    }

    /// The events up to the current time, in words. Of a very long run, only the latest ones are kept.
    #[wasm_bindgen(unchecked_return_type = "Entry[]")]
    pub fn trace(&self) -> Result<JsValue, JsError> {
        to_js(&self.inner.read(|player| view::entries(player, 0)))
    }

    /// The client operations up to the current time, with their outcomes. Of a very long run, only the latest ones are
    /// kept, and the first `number` is then above 0.
    #[wasm_bindgen(unchecked_return_type = "Operation[]")]
    pub fn history(&self) -> Result<JsValue, JsError> {
        to_js(&self.inner.read(view::operations))
    }

    /// The current picture as a standalone SVG image. A figure may be taller than `height`. A puzzle is drawn with its
    /// solution.
    pub fn svg(&self, width: f64, height: f64) -> Result<String, JsError> {
        check_size(width, height)?;
        Ok(self.inner.player.guided(|run| pictures::current(run, width, height)))
    }

    /// Draws the run that the scene's author wrote as an SVG image of the given width, like the command `kvs draw`.
    /// Returns undefined if the run is not a scene.
    #[wasm_bindgen(js_name = storySvg)]
    pub fn story_svg(&self, width: f64) -> Result<Option<String>, JsError> {
        check_size(width, width)?;
        Ok(self.inner.player.guided(|run| pictures::story(run, width)))
    }

    /// The HTML that stands in for the run inside its `<kvs-zoo>`: while the program loads, in print, and without
    /// scripts. With `kind`, returns a block `kvs still` or `kvs steps` instead. The page needs `poster.css`.
    pub fn poster(
        &self,
        #[wasm_bindgen(unchecked_optional_param_type = "\"still\" | \"steps\"")] kind: Option<String>,
    ) -> Result<String, JsError> {
        let kind = kind.unwrap_or_default().parse().map_err(js_error)?;
        Ok(self.inner.player.guided(|run| pictures::poster(run, kind)))
    }

    // ---- listeners

    /// Calls a function after every change. Returns the number that `unsubscribe` takes.
    pub fn subscribe(
        &self,
        #[wasm_bindgen(unchecked_param_type = "(change: Change) => void")] listener: Function,
    ) -> u32 {
        let number = self.inner.next_listener.get();
        self.inner.next_listener.set(number.wrapping_add(1));
        self.inner.listeners.borrow_mut().push((number, listener));
        number
    }

    /// Removes a listener.
    pub fn unsubscribe(&self, number: u32) {
        self.inner.listeners.borrow_mut().retain(|(each, _)| *each != number);
    }

    // ---- the picture

    /// Shows the run in an element, with controls. `page` is the address of the playground's own page.
    pub fn mount(&self, root: Element, page: String) -> Result<(), JsValue> {
        self.unmount();
        // Weak, to avoid a reference cycle: the app keeps this callback, and `inner` keeps the app.
        let inner = Rc::downgrade(&self.inner);
        let on_change = Callback::from(move |changes| {
            if let Some(inner) = Weak::upgrade(&inner) {
                inner.notify_listeners(changes);
            }
        });
        let player = self.inner.player.clone();
        let mounted = MountedApp::new(Embedding {
            player,
            page: page.into(),
            root,
            on_change,
        })?;
        self.inner.app.replace(Some(mounted));
        Ok(())
    }

    /// Removes the run from its element.
    pub fn unmount(&self) {
        if let Some(mounted) = self.inner.app.take() {
            mounted.unmount();
        }
    }

    /// Tells the mounted run that its element has been put into the document, or taken out of it.
    #[wasm_bindgen(js_name = inDocument, skip_typescript)]
    pub fn in_document(&self, is_in_document: bool) {
        self.inner.send(Msg::InDocument(is_in_document));
    }

    /// Shows a message in the mounted run, until the reader dismisses it.
    #[wasm_bindgen(js_name = showNotice, skip_typescript)]
    pub fn show_notice(&self, text: String) {
        self.inner.send(Msg::Notice(Some(text.into())));
    }

    /// Tells the run whether its picture is in the viewport. Playback is suspended while the picture is out of view.
    #[wasm_bindgen(js_name = inSight)]
    pub fn in_sight(&self, is_in_sight: bool) {
        self.inner.send(Msg::InSight(is_in_sight));
    }

    /// Tells the run that the element in which it is mounted has changed size.
    pub fn resized(&self) {
        self.inner.send(Msg::DisplayChanged);
    }

    /// Finishes the seek that [`open`](Self::open) has begun, however long that takes.
    fn finish_opening(&self) -> Result<(), JsError> {
        if !self.inner.player.runs(Runs::is_seeking) {
            return Ok(());
        }
        self.change(Runs::finish_opening)
    }

    /// Loads the recording of `start`, and begins to seek to the instant that `start` specifies.
    fn open(&self, start: Start) -> Result<(), JsError> {
        if start.is_zoo {
            return self.change(|runs| {
                runs.side_mut(Side::First).preferences.reduces_motion = prefers_reduced_motion();
                runs.open(&start)
            });
        }

        self.inner.player.runs_mut(|runs| {
            runs.close(Side::Second);
            runs.side_mut(Side::First).configure(&start);
        });
        let Start {
            recording,
            at,
            steps_back,
            scene,
            speed,
            autoplay,
            ..
        } = start;
        self.change(|runs| {
            let loaded = runs.apply_directly(Command::Load(Box::new(recording), at))?;
            let changes = loaded.and(runs.apply_directly(Command::StepsBack(steps_back))?);
            sync_scene(runs, changes);
            Ok(changes)
        })?;
        self.apply(Command::SetSpeed(speed))?;

        // Only rewind a scene to its beginning if it is mounted. An unmounted scene stays at the end of the author's
        // run, so that a script can inspect or draw the final state.
        match scene {
            Some(_) if self.inner.is_mounted() => self.change(|runs| runs.side_mut(Side::First).begin([])),
            None if autoplay => self.play(),
            _ => Ok(()),
        }
    }

    /// Applies a command directly to the player. Unlike [`GuidedPlayer::apply`], this doesn't start the clock after an
    /// action.
    fn apply(&self, command: Command) -> Result<(), JsError> {
        self.change(|runs| {
            let changes = runs.apply_directly(command)?;
            // Scripts expect `seek` to be finished when it returns. But `play` must not wait for a run that is opening.
            if changes.time {
                runs.finish_seek();
            }
            sync_scene(runs, changes);
            Ok(changes)
        })
    }

    /// Changes the run, and notifies the mounted app and the listeners.
    fn change(&self, change: impl FnOnce(&mut Runs) -> Result<Changes, CommandError>) -> Result<(), JsError> {
        let changes = self.inner.player.runs_mut(change).map_err(js_error)?;
        // A mounted app notifies the listeners itself, through its `on_change` callback.
        if self.inner.is_mounted() {
            self.inner.send(Msg::ChangedByScript(changes));
        } else {
            self.inner.notify_listeners(changes);
        }
        Ok(())
    }
}

/// Tells the scene, if there is one, that a script has changed its player.
fn sync_scene(runs: &mut Runs, changes: Changes) {
    if let Some((playthrough, player)) = runs.side_mut(Side::First).scene_mut() {
        playthrough.sync_with_player(changes, player);
    }
}

impl Inner {
    fn read<T>(&self, look: impl FnOnce(&Player) -> T) -> T {
        self.player.read(look)
    }

    fn is_mounted(&self) -> bool {
        self.app.borrow().is_some()
    }

    /// Sends a message to the mounted app, if there is one.
    fn send(&self, msg: Msg) {
        if let Some(MountedApp { app, .. }) = &*self.app.borrow() {
            app.send_message(msg);
        }
    }

    fn notify_listeners(&self, changes: Changes) {
        // When another run is loaded, its existing trace is not reported as new events.
        let entry_count = self.read(Player::entry_count);
        let reported = if changes.run { entry_count } else { self.reported.get() };
        // Neither are the events that a long seek skips, which are too many to describe in one frame.
        let is_seeking = self.read(Player::is_seeking);
        self.reported.set(if is_seeking { usize::MAX } else { entry_count });

        // Copy the list, because a listener may subscribe or unsubscribe while it is being called.
        let listeners = self.listeners.borrow().clone();
        if listeners.is_empty() || !changes.any() {
            return;
        }

        let change = match to_js(&self.read(|player| view::change(player, changes, reported))) {
            Ok(change) => change,
            Err(error) => {
                web_sys::console::error_1(&error.into());
                return;
            }
        };
        for (_, listener) in &listeners {
            if let Err(thrown) = listener.call1(&JsValue::NULL, &change) {
                web_sys::console::error_2(&JsValue::from_str("A listener of a run failed."), &thrown);
            }
        }
    }
}
