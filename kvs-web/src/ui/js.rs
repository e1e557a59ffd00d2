//! The playground's JavaScript API: create, change, read and observe a run, with or without a picture of it.
//!
//! Times are milliseconds of simulated time. Errors are thrown as an `Error` with a one-sentence message and leave the
//! run unchanged.

pub mod authoring;
mod view;

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use js_sys::{Function, Object, Reflect};
use kvs_draw::command::{Command, Speed};
use kvs_draw::figure::{FigureOptions, to_svg};
use kvs_draw::player::{Changes, CommandError, Player, statements};
use kvs_draw::stage;
use kvs_lesson::author;
use kvs_lesson::puzzle::Attempt;
use kvs_lesson::scene::{Moments, Still};
use kvs_lesson::words::sentence;
use kvs_process::time::{Span, Time};
use serde::Serialize;
use wasm_bindgen::prelude::*;
use web_sys::Element;
use yew::Callback;

use crate::model::embed::{ATTRIBUTES, with_options};
use crate::model::first_picture::first_picture;
use crate::model::guide::GuidedPlayer;
use crate::model::start::Start;
use crate::ui::app::{Embedded, Msg};
use crate::ui::element::Mounted;
use crate::ui::frame::prefers_reduced_motion;
use crate::ui::library;
use crate::ui::shared_player::SharedPlayer;

#[wasm_bindgen(typescript_custom_section)]
const TYPES: &str = include_str!("js/types.d.ts");

/// The latest instant that a script may seek to.
const SEEK_MAX_MS: f64 = 24.0 * 3_600_000.0;
/// The allowed width and height of a picture, in pixels.
const PICTURE: std::ops::RangeInclusive<f64> = 100.0..=10_000.0;

/// A run of a store.
#[wasm_bindgen]
pub struct Run {
    inner: Rc<Inner>,
}

struct Inner {
    store: RefCell<SharedPlayer>,
    app: RefCell<Option<Mounted>>,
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
        let start = parse(start.as_ref())?;
        let inner = Inner {
            store: RefCell::new(SharedPlayer::new(GuidedPlayer::new(
                Player::new(start.recording.clone()),
                library().catalog(),
            ))),
            app: RefCell::new(None),
            listeners: RefCell::default(),
            next_listener: Cell::new(1),
            reported: Cell::new(0),
        };
        let run = Self { inner: Rc::new(inner) };
        run.begin(start)?;
        Ok(run)
    }

    /// Replaces the run by another one.
    pub fn load(
        &self,
        #[wasm_bindgen(unchecked_optional_param_type = "Start")] start: Option<Object>,
    ) -> Result<(), JsError> {
        self.begin(parse(start.as_ref())?)
    }

    // ---- commands

    /// Executes statements of a schedule at the present, such as `put k=x -> R1; run 200ms`.
    pub fn input(&self, statements: &str) -> Result<(), JsError> {
        let command =
            self.inner.read(|player| statements::command(player, statements)).map_err(|error| wrong(&error))?;
        self.apply(command)
    }

    /// Repeats the requests and faults of the run with other options, such as `replicas=5 loss=10%`. A scene in which
    /// the reader has not acted goes to the end of the author's run first.
    #[wasm_bindgen(js_name = setOptions)]
    pub fn set_options(&self, options: &str) -> Result<(), JsError> {
        let changed = |player: &Player| with_options(player.config().clone(), options);
        let store = self.inner.read(changed).map_err(|error| wrong(&error.to_string()))?;
        self.change(|run| match &mut run.playthrough {
            Some(scene) => scene.skip_to_end(&mut run.player),
            None => Ok(Changes::default()),
        })?;
        self.apply(Command::Compose(Box::new(store)))
    }

    /// Goes to an instant, in milliseconds from 0 to a day. One call goes at most 10 minutes beyond `horizon`.
    pub fn seek(&self, ms: f64) -> Result<(), JsError> {
        if !(0.0..=SEEK_MAX_MS).contains(&ms) {
            return Err(wrong("a moment is a number of milliseconds, from 0 to a day"));
        }
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "no less than 0, no more than a day"
        )]
        let time = Time::from_us((ms * 1_000.0).round() as u64);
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
        let lit = self.inner.read(|player| statements::lit(player, name.as_deref().unwrap_or_default()));
        self.inner.send(Msg::Light(lit.map_err(|error| wrong(&error))?));
        Ok(())
    }

    // ---- queries

    /// The present, in milliseconds.
    #[wasm_bindgen(getter)]
    pub fn now(&self) -> f64 {
        self.inner.read(|player| ms(player.now()))
    }

    /// The latest instant simulated, in milliseconds.
    #[wasm_bindgen(getter)]
    pub fn horizon(&self) -> f64 {
        self.inner.read(|player| ms(player.horizon()))
    }

    /// Whether the run is playing.
    #[wasm_bindgen(getter, js_name = isPlaying)]
    pub fn is_playing(&self) -> bool {
        self.inner.read(Player::is_playing)
    }

    /// The run at its present, as accepted by the `run` attribute of a `<kvs-zoo>` and as the fragment of a link.
    #[wasm_bindgen(getter)]
    pub fn link(&self) -> String {
        self.inner.store.borrow().guided(GuidedPlayer::link)
    }

    /// The run as a schedule.
    #[wasm_bindgen(getter)]
    pub fn schedule(&self) -> String {
        self.inner.read(|player| kvs_sim::schedule::Schedule::from_recording(player.recording()).to_string())
    }

    /// The state of all nodes, and the messages in flight.
    #[wasm_bindgen(unchecked_return_type = "State")]
    pub fn state(&self) -> Result<JsValue, JsError> {
        js(&self.inner.read(view::state))
    }

    /// The guarantees, whether the store claims them, and whether the run up to the present violates them.
    #[wasm_bindgen(unchecked_return_type = "Judgement[]")]
    pub fn verdicts(&self) -> Result<JsValue, JsError> {
        js(&self.inner.read(view::verdicts))
    }

    /// The events up to the present, in words.
    #[wasm_bindgen(unchecked_return_type = "Entry[]")]
    pub fn trace(&self) -> Result<JsValue, JsError> {
        js(&self.inner.read(|player| view::entries(player, 0)))
    }

    /// The client operations up to the present, with their outcomes.
    #[wasm_bindgen(unchecked_return_type = "Operation[]")]
    pub fn history(&self) -> Result<JsValue, JsError> {
        js(&self.inner.read(view::operations))
    }

    /// The picture of the present as an SVG image, with its colors. A figure may be higher than `height`. A puzzle is
    /// drawn with its solution.
    pub fn svg(&self, width: f64, height: f64) -> Result<String, JsError> {
        check_size(width, height)?;
        Ok(self.inner.store.borrow().guided(|run| match run.figure.filter(|_| run.playthrough.is_none()) {
            Some(figure) => to_svg(
                figure,
                &run.player,
                &FigureOptions { hidden: run.hidden(), ..FigureOptions::new(width, height) },
            ),
            None if let Some(puzzle) = run.playthrough.as_ref().and_then(|reading| reading.scene().puzzle.clone()) => {
                Attempt::solved(puzzle).board().draw_still(width, height).into_svg()
            }
            None => stage::to_svg(&run.player, &run.stage_options(), width, height),
        }))
    }

    /// The second figure of a scene or its solved game, like [`svg`](Self::svg). Undefined if there is none.
    #[wasm_bindgen(js_name = figureSvg)]
    pub fn figure_svg(&self, width: f64, height: f64) -> Result<Option<String>, JsError> {
        check_size(width, height)?;
        Ok(self.inner.store.borrow().guided(|run| {
            let card = &run.playthrough.as_ref()?.scene().header.card;
            let view = FigureOptions { hidden: run.hidden(), card, ..FigureOptions::new(width, height) };
            match run.playthrough.as_ref()?.scene().solved_game(width) {
                Some(game) => Some(game.into_svg()),
                None if run.playthrough.as_ref()?.scene().puzzle.is_some() => None,
                None => run.figure.map(|figure| to_svg(figure, &run.player, &view)),
            }
        }))
    }

    /// The picture with which a scene begins, as SVG for the styles of the element. Undefined if the run is no scene.
    #[wasm_bindgen(js_name = firstSvg)]
    pub fn first_svg(&self, width: u32, height: u32) -> Result<Option<String>, JsError> {
        check_size(width.into(), height.into())?;
        Ok(self.inner.store.borrow().guided(|run| first_picture(run.playthrough.as_ref()?.scene(), width, height)))
    }

    /// The author's story as an SVG file of this width, as `kvs draw` writes it. With `moments`, it shows each step, or
    /// all pictures of the scene at its end. Undefined if the run is no scene.
    #[wasm_bindgen(js_name = storySvg)]
    pub fn story_svg(
        &self,
        width: f64,
        #[wasm_bindgen(unchecked_optional_param_type = "\"steps\" | \"end\"")] moments: Option<String>,
    ) -> Result<Option<String>, JsError> {
        check_size(width, width)?;
        let moments = match moments.as_deref() {
            None => Moments::Story,
            Some("steps") => Moments::Steps,
            Some("end") => Moments::End,
            Some(_) => return Err(wrong("the moments of a story are `steps` or `end`")),
        };
        Ok(self.inner.store.borrow().guided(|run| {
            let scene = run.playthrough.as_ref()?.scene();
            let pictures = if moments == Moments::End { scene.pictures() } else { vec![scene.main_picture()] };
            Some(Still { width, ..Still::new(&pictures) }.of_scene(scene, &scene.parts[0], moments))
        }))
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
    pub fn mount(&self, root: Element, page: String) {
        self.unmount();
        // Weak, to avoid a reference cycle: the app keeps this callback, and `inner` keeps the app.
        let inner = Rc::downgrade(&self.inner);
        let on_change = Callback::from(move |changes| {
            if let Some(inner) = Weak::upgrade(&inner) {
                inner.notify_listeners(changes);
            }
        });
        let store = self.inner.store.borrow().clone();
        let mounted = Mounted::new(Embedded { store, page: page.into(), root, on_change });
        self.inner.app.replace(Some(mounted));
    }

    /// Removes the run from its element.
    pub fn unmount(&self) {
        if let Some(mounted) = self.inner.app.take() {
            mounted.unmount();
        }
    }

    /// Reports whether the picture is in the viewport. Playback is suspended while it is not.
    #[wasm_bindgen(js_name = inSight)]
    pub fn in_sight(&self, is_in_sight: bool) {
        self.inner.send(Msg::InSight(is_in_sight));
    }

    /// Reports that the element's size has changed.
    pub fn resized(&self) {
        self.inner.send(Msg::Resized);
    }

    fn begin(&self, start: Start) -> Result<(), JsError> {
        if start.is_zoo {
            return self.change(|run| {
                run.reduces_motion = prefers_reduced_motion();
                let changes = run.visit(&start)?;
                run.player.finish_seek();
                Ok(changes)
            });
        }
        self.inner.store.borrow().guided_mut(|run| run.configure(&start));
        let Start { recording, at, steps_back, scene, speed, autoplay, .. } = start;
        self.apply(Command::Load(Box::new(recording), at))?;
        self.apply(Command::StepsBack(steps_back))?;
        self.set_speed(speed)?;
        // Until it is mounted, a scene stays at the end of the author's run.
        match scene {
            Some(_) if self.inner.app.borrow().is_some() => self.change(|run| run.arrive([])),
            None if autoplay => self.play(),
            _ => Ok(()),
        }
    }

    fn set_speed(&self, speed: Speed) -> Result<(), JsError> {
        self.apply(Command::SetSpeed(speed))
    }

    fn apply(&self, command: Command) -> Result<(), JsError> {
        self.change(|run| {
            let changes = run.player.apply(command)?;
            // Scripts expect `seek` to be finished when it returns.
            run.player.finish_seek();
            if let Some(reading) = &mut run.playthrough {
                reading.follow(changes, &run.player);
            }
            Ok(changes)
        })
    }

    fn change(&self, change: impl FnOnce(&mut GuidedPlayer) -> Result<Changes, CommandError>) -> Result<(), JsError> {
        let changes = self.inner.store.borrow().guided_mut(change);
        let changes = changes.map_err(|error| wrong(&error.to_string()))?;
        // A mounted app reports the change itself.
        if !self.inner.send(Msg::Changed(changes)) {
            self.inner.notify_listeners(changes);
        }
        Ok(())
    }
}

impl Inner {
    fn read<T>(&self, look: impl FnOnce(&Player) -> T) -> T {
        self.store.borrow().read(look)
    }

    /// Sends a message to the mounted app. Returns false if there is none.
    fn send(&self, msg: Msg) -> bool {
        let app = self.app.borrow();
        if let Some(Mounted { app, .. }) = &*app {
            app.send_message(msg);
        }
        app.is_some()
    }

    fn notify_listeners(&self, changes: Changes) {
        let reported = if changes.run { usize::MAX } else { self.reported.get() };
        let length = self.read(Player::entries);
        self.reported.set(length);
        let listeners = self.listeners.borrow().clone();
        if listeners.is_empty() || !changes.any() {
            return;
        }
        let change = self.read(|player| view::change(player, changes, reported));
        match js(&change) {
            Ok(change) => listeners.iter().for_each(|(_, listener)| {
                if let Err(thrown) = listener.call1(&JsValue::NULL, &change) {
                    web_sys::console::error_2(&JsValue::from_str("A listener of a run failed."), &thrown);
                }
            }),
            Err(error) => web_sys::console::error_1(&error.into()),
        }
    }
}

/// Converts an object to attributes. Numbers and booleans become text; null and undefined are skipped.
fn parse(start: Option<&Object>) -> Result<Start, JsError> {
    let (mut pairs, mut files) = (Vec::new(), JsValue::UNDEFINED);
    for entry in start.map(Object::entries).unwrap_or_default().iter() {
        let part = |index: u32| Reflect::get_u32(&entry, index).unwrap_or_default();
        let (name, value) = (part(0).as_string().unwrap_or_default(), part(1));
        let words = value.as_string().or_else(|| value.as_f64().map(|number| number.to_string()));
        let words = words.or_else(|| value.as_bool().map(|is_so| is_so.to_string()));
        match words {
            _ if name == "files" => files = value,
            Some(words) => pairs.push((name, words)),
            None if value.is_undefined() || value.is_null() => {}
            None => return Err(wrong(&format!("`{name}` must be a string, a number or a boolean"))),
        }
    }
    let pairs: Vec<_> = pairs.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    Start::with_files(&pairs, &|path| read_file(&files, path), library()).map_err(|error| wrong(&error.to_string()))
}

/// Returns the text of a file, from an object that has the texts by their paths.
fn read_file(files: &JsValue, path: &str) -> Result<String, String> {
    let text = Reflect::get(files, &path.into()).ok().and_then(|text| text.as_string());
    text.ok_or_else(|| format!("`files` lacks the text of {path}"))
}

/// The paths of the files that a schedule names, or else a store. A `Start` needs their texts in `files`.
#[wasm_bindgen(js_name = namedFiles)]
pub fn named_files(schedule: Option<String>, store: Option<String>) -> Vec<String> {
    match schedule {
        Some(schedule) => author::named_files(&schedule, library()),
        None => Vec::from_iter(store.filter(|name| author::is_rust(name))),
    }
}

/// The attributes that a `<kvs-zoo>` element accepts.
#[wasm_bindgen(js_name = attributes)]
pub fn attributes() -> Vec<String> {
    ATTRIBUTES.map(String::from).to_vec()
}

/// The stores that the playground was started with.
#[wasm_bindgen(unchecked_return_type = "{ name: string, title: string, summary: string }[]")]
pub fn stores() -> Result<JsValue, JsError> {
    js(&view::stores(library().catalog()))
}

fn check_size(width: f64, height: f64) -> Result<(), JsError> {
    if PICTURE.contains(&width) && PICTURE.contains(&height) {
        return Ok(());
    }
    Err(wrong("a picture must be 100 to 10000 pixels wide and high"))
}

/// Returns an error with these words as a sentence.
fn wrong(words: &str) -> JsError {
    JsError::new(&sentence(words))
}

/// Converts a value to plain JavaScript: maps become objects, None becomes null. Integers beyond
/// `Number.MAX_SAFE_INTEGER` are an error.
fn js(value: &impl Serialize) -> Result<JsValue, JsError> {
    let serializer = serde_wasm_bindgen::Serializer::json_compatible();
    value.serialize(&serializer).map_err(|error| wrong(&error.to_string()))
}

fn ms(time: Time) -> f64 {
    time.since(Time::ZERO).as_us() as f64 / Span::from_ms(1).as_us() as f64
}
