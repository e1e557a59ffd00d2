//! The test harness: serves the built page, starts a browser, and acts like a user.
//!
//! The browser is Chromium, unless `KVS_ZOO_BROWSER` is `firefox` or `webkit`.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::webdriver::{Driver, Session, key};

/// The longest wait for the page before a test fails.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The time between two looks at a page that a test waits for.
const POLL: Duration = Duration::from_millis(30);

/// The size of the browser window, and a setting of the system.
#[derive(Clone, Copy)]
pub(crate) struct Screen {
    pub(crate) width: u32,
    pub(crate) height: u32,
    /// Whether the user prefers reduced motion.
    pub(crate) is_still: bool,
}

/// A desktop.
pub(crate) const WIDE: Screen = Screen {
    width: 1280,
    height: 900,
    is_still: false,
};

/// A window in which the page is about 1366 × 768 pixels: the browser's own bars take the rest.
pub(crate) const LAPTOP: Screen = Screen {
    width: 1366,
    height: 910,
    ..WIDE
};

/// A small phone.
pub(crate) const NARROW: Screen = Screen {
    width: 360,
    height: 740,
    is_still: false,
};

/// A page in a browser. Dropping it closes the browser.
pub(crate) struct Page {
    session: Session,
}

/// A tab of the browser.
pub(crate) struct Tab(Value);

/// Opens a browser at an address fragment of the playground.
pub(crate) fn read(screen: Screen, fragment: &str) -> Page {
    let page = browse(screen);
    page.open(fragment);
    page
}

/// Like [`read`], but with an empty cluster whose time is stopped: see [`Page::open_empty`].
pub(crate) fn read_empty(screen: Screen, link: &str) -> Page {
    let page = browse(screen);
    page.open_empty(link);
    page
}

/// Opens a browser.
pub(crate) fn browse(screen: Screen) -> Page {
    let session = match Browser::chosen() {
        Browser::Chromium => {
            let program = std::env::var("CHROMEDRIVER").unwrap_or_else(|_| "chromedriver".into());
            Session::start(Driver::start(&program), &chromium(screen))
        }
        Browser::Firefox => Session::start(Driver::start("geckodriver"), &firefox(screen)),
        Browser::WebKit => {
            let session = Session::start(Driver::start_silent("WebKitWebDriver"), &json!({}));
            session.post(
                "window/rect",
                &json!({ "width": screen.width, "height": screen.height }),
            );
            session
        }
    };
    Page { session }
}

/// Whether the tests can control the browser through its developer tools.
pub(crate) fn has_devtools() -> bool {
    Browser::chosen() == Browser::Chromium
}

#[derive(PartialEq)]
enum Browser {
    Chromium,
    Firefox,
    WebKit,
}

impl Browser {
    fn chosen() -> Self {
        match std::env::var("KVS_ZOO_BROWSER").as_deref() {
            Ok("firefox") => Self::Firefox,
            Ok("webkit") => Self::WebKit,
            _ => Self::Chromium,
        }
    }
}

fn firefox(screen: Screen) -> Value {
    let args = [
        "-headless".into(),
        format!("-width={}", screen.width),
        format!("-height={}", screen.height),
    ];
    // A page that is kept for the Back button would count as an open page, and keep its release.
    let preferences =
        json!({ "ui.prefersReducedMotion": i32::from(screen.is_still), "browser.sessionhistory.max_total_viewers": 0 });
    json!({ "browserName": "firefox", "moz:firefoxOptions": { "args": args, "prefs": preferences } })
}

fn chromium(screen: Screen) -> Value {
    let size = format!("--window-size={},{}", screen.width, screen.height);
    let mut args = vec![
        "--headless=new",
        "--no-sandbox",
        "--disable-gpu",
        "--disable-dev-shm-usage",
        &size,
    ];
    args.extend([
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--no-first-run",
    ]);
    if screen.is_still {
        args.push("--force-prefers-reduced-motion");
    }
    let mut options = json!({ "args": args });
    // A desktop window can't be as narrow as a phone, so emulate one.
    if screen.width < 500 {
        options["mobileEmulation"] =
            json!({ "deviceMetrics": { "width": screen.width, "height": screen.height, "pixelRatio": 2.0 } });
    }
    json!({ "browserName": "chrome", "timeouts": { "script": TIMEOUT.as_millis() }, "goog:chromeOptions": options })
}

/// The address of the built page. This process serves it until it ends.
pub(crate) fn site() -> &'static str {
    static SITE: OnceLock<Site> = OnceLock::new();
    &SITE.get_or_init(|| Site::open(built())).address
}

/// A server for a built page, with an address of its own. Browsers may cache all its files for a year.
pub(crate) struct Site {
    pub(crate) address: String,
    is_gone: Arc<AtomicBool>,
}

impl Site {
    pub(crate) fn open(dist: PathBuf) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address = listener.local_addr().expect("an address");
        let is_gone = Arc::new(AtomicBool::new(false));
        let closed = is_gone.clone();
        // One thread per connection and one connection per request, so that no request blocks another.
        thread::spawn(move || {
            for stream in listener.incoming().flatten().filter(|_| !closed.load(Ordering::SeqCst)) {
                let dist = dist.clone();
                thread::spawn(move || answer(&dist, &stream));
            }
        });
        Self {
            address: format!("http://{address}/"),
            is_gone,
        }
    }

    /// Stops answering requests.
    pub(crate) fn close(&self) {
        self.is_gone.store(true, Ordering::SeqCst);
    }
}

/// The folder of the built page.
pub(crate) fn built() -> PathBuf {
    let usual = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../dist");
    let dist = std::env::var_os("KVS_ZOO_DIST").map_or(usual, PathBuf::from);
    assert!(
        dist.join("index.html").exists(),
        "there is no built page; `scripts/test e2e` builds one"
    );
    dist
}

/// The content security policy of a strict book.
const STRICT: &str = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; img-src 'self'; \
                      connect-src 'self'; frame-src 'self'; base-uri 'none'; form-action 'none'";

/// A policy that blocks WebAssembly, as some companies do.
const NO_WASM: &str = "script-src 'self'";

/// Maps a request path to a file and its content security policy. `/no-wasm/` has the built page without WebAssembly.
/// `/a/chapter/` has the test pages, with the built page in `kvs/` below. `/other/` is the book of another author in
/// `KVS_ZOO_BOOK`. All other paths are in the built page.
fn find(dist: &Path, path: &str) -> (PathBuf, Option<&'static str>) {
    let file = |folder: PathBuf, path: &str| {
        let path = if path.is_empty() || path.ends_with('/') {
            format!("{path}index.html")
        } else {
            path.to_owned()
        };
        folder.join(path)
    };
    if let Some(page) = path.strip_prefix("/a/chapter/") {
        return match page.strip_prefix("kvs/") {
            Some(path) => (file(dist.into(), path), Some(STRICT)),
            None => (
                file(Path::new(env!("CARGO_MANIFEST_DIR")).join("pages"), page),
                Some(STRICT),
            ),
        };
    }
    if let Some(path) = path.strip_prefix("/no-wasm/") {
        return (file(dist.into(), path), Some(NO_WASM));
    }
    if let (Some(page), Ok(book)) = (path.strip_prefix("/other/"), std::env::var("KVS_ZOO_BOOK")) {
        return (file(book.into(), page), None);
    }
    (file(dist.into(), path.trim_start_matches('/')), None)
}

/// The address of a page that consists of the README's HTML.
pub(crate) const README_PAGE: &str = "/a/chapter/readme.html";

fn readme_page() -> String {
    let (_, rest) = include_str!("../../README.md")
        .split_once("```html")
        .expect("the README has a tag");
    format!("<!doctype html>{}", rest.split_once("```").expect("its block ends").0)
}

/// Answers one request for a file.
fn answer(dist: &Path, mut stream: &TcpStream) -> std::io::Result<()> {
    let head = BufReader::new(stream)
        .lines()
        .take_while(|line| line.as_ref().is_ok_and(|line| !line.is_empty()));
    let head = head.collect::<std::io::Result<Vec<String>>>()?;
    let request = head.first().map(String::as_str).unwrap_or_default();
    let path = request
        .split(' ')
        .nth(1)
        .unwrap_or_default()
        .split(['?', '#'])
        .next()
        .unwrap_or_default();
    let (file, policy) = find(dist, path);
    let kind = match file.extension().and_then(std::ffi::OsStr::to_str) {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript",
        Some("css") => "text/css",
        Some("svg") => "image/svg+xml",
        Some("wasm") => "application/wasm",
        _ => "application/octet-stream",
    };
    let policy = policy.map_or_else(String::new, |policy| format!("Content-Security-Policy: {policy}\r\n"));
    let content = if path == README_PAGE {
        Ok(readme_page().into_bytes())
    } else {
        std::fs::read(file)
    };
    let (status, body) = content.map_or(("404 Not Found", Vec::new()), |body| ("200 OK", body));
    let tag = {
        let mut hasher = DefaultHasher::new();
        body.hash(&mut hasher);
        format!("\"{:x}\"", hasher.finish())
    };
    let is_known = head
        .iter()
        .any(|line| line.to_lowercase() == format!("if-none-match: {tag}"));
    let status = if is_known { "304 Not Modified" } else { status };
    let cached = if status.starts_with("404") {
        "no-store"
    } else {
        "max-age=31536000"
    };
    write!(
        stream,
        "HTTP/1.1 {status}\r\n{policy}Content-Type: {kind}\r\nContent-Length: {}\r\nCache-Control: {cached}\r\nETag: \
         {tag}\r\n\
         Connection: close\r\n\r\n",
        body.len()
    )?;
    if !is_known {
        stream.write_all(&body)?;
    }
    stream.flush()
}

impl Page {
    /// Opens a store by its address fragment, and its usual drawers.
    pub(crate) fn open(&self, fragment: &str) {
        self.visit(fragment);
        self.open_drawers();
    }

    /// Opens a store without its first write, and stops time. So a request has the same moment in each run.
    pub(crate) fn open_empty(&self, link: &str) {
        self.open(&format!("{link}{}at=1us", if link.contains('?') { '&' } else { '?' }));
        self.stop_time();
    }

    /// Gives all frames the same time until [`Self::resume_time`]. A run that plays then moves only by steps and seeks.
    pub(crate) fn stop_time(&self) {
        // In Firefox, a script of the driver has globals of its own, so it must name `window`.
        let stop = "window.isTimeStopped = true;
            window.realFrame ??= window.requestAnimationFrame;
            let last, lost = 0;
            window.requestAnimationFrame = (draw) => window.realFrame((now) => {
                if (window.isTimeStopped) lost += now - (last ?? now);
                last = now;
                draw(now - lost);
            })";
        self.script(stop);
    }

    /// Ends [`Self::stop_time`].
    pub(crate) fn resume_time(&self) {
        self.script("window.isTimeStopped = false");
    }

    /// Opens a store by its address fragment, and waits until its pictures are shown.
    pub(crate) fn visit(&self, fragment: &str) {
        // Changing only the fragment wouldn't reload the page.
        self.go("about:blank");
        self.go(&format!("{}#{fragment}", site()));
        self.until(
            "the cluster is shown",
            "return document.querySelector('[data-node], .figure-box svg') !== null",
        );
    }

    /// Opens the drawers that show a run's requests, state and events, and its figure, if the page has them.
    pub(crate) fn open_drawers(&self) {
        let open = "const closed = ['share', 'search', 'events', 'servers', 'guarantees', 'requests']
                .map((name) => document.querySelector(`[data-testid=open-${name}][aria-expanded=false]`))
                .filter((button) => button);
            const pause = document.querySelector('[data-testid=play][aria-label^=Pause]');
            document.querySelector('[data-testid=show-figure]')?.click();
            closed.forEach((button) => button.click());
            // Share has paused the run.
            if (closed[0]?.dataset.testid === 'open-share') pause?.click();
            return closed.length === 0";
        if self.script(open) == Value::Bool(false) {
            self.until(
                "the drawers are open",
                "return document.activeElement.matches('[data-drawer=requests]')",
            );
        }
    }

    /// Opens an address.
    pub(crate) fn go(&self, address: &str) {
        self.session.post("url", &json!({ "url": address }));
    }

    /// Goes back one page. A script must not do that: the driver runs it again if its page is gone before it replies.
    pub(crate) fn back(&self) {
        self.session.post("back", &json!({}));
    }

    /// Loads the page again.
    pub(crate) fn reload(&self) {
        self.session.post("refresh", &json!({}));
    }

    /// Opens an address in a new tab, and returns the tab that was shown before.
    pub(crate) fn go_in_new_tab(&self, address: &str) -> Tab {
        let before = Tab(self.session.get("window"));
        let mut new = self.session.post("window/new", &json!({ "type": "tab" }));
        self.show_tab(&Tab(new["handle"].take()));
        self.go(address);
        before
    }

    /// Shows a tab that is already open.
    pub(crate) fn show_tab(&self, Tab(handle): &Tab) {
        self.session.post("window", &json!({ "handle": handle }));
    }

    /// Switches between print and screen styles. Only Chromium can: see [`has_devtools`].
    pub(crate) fn on_paper(&self, is_paper: bool) {
        let media = if is_paper { "print" } else { "" };
        self.devtools("Emulation.setEmulatedMedia", &json!({ "media": media }));
    }

    /// Gives the page exactly this size. Only Chromium can.
    pub(crate) fn resize(&self, width: u32, height: u32) {
        let parameters = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 500 });
        self.devtools("Emulation.setDeviceMetricsOverride", &parameters);
    }

    /// Gives the page a touch screen, on which buttons are larger. Only Chromium can.
    pub(crate) fn with_touch(&self) {
        self.devtools("Emulation.setTouchEmulationEnabled", &json!({ "enabled": true }));
    }

    /// Runs a script in each page that is opened from now on, before the page's own. Only Chromium can.
    pub(crate) fn prepare_pages(&self, source: &str) {
        self.devtools("Page.addScriptToEvaluateOnNewDocument", &json!({ "source": source }));
    }

    /// Switches to dark mode.
    pub(crate) fn in_the_dark(&self) {
        let features = json!([{ "name": "prefers-color-scheme", "value": "dark" }]);
        self.devtools("Emulation.setEmulatedMedia", &json!({ "features": features }));
    }

    /// Frees all objects that nothing refers to.
    pub(crate) fn collect_garbage(&self) {
        self.devtools("HeapProfiler.collectGarbage", &json!({}));
    }

    /// Sends a command of Chrome's developer tools.
    fn devtools(&self, command: &str, parameters: &Value) {
        self.session
            .post("goog/cdp/execute", &json!({ "cmd": command, "params": parameters }));
    }

    /// Presses a key in the focused element.
    pub(crate) fn press(&self, key: char) {
        self.press_together(&[key]);
    }

    /// Presses a key while Ctrl is down.
    pub(crate) fn press_with_control(&self, key: char) {
        self.press_together(&[key::CONTROL, key]);
    }

    fn press_together(&self, keys: &[char]) {
        let down = keys.iter().map(|key| json!({ "type": "keyDown", "value": key }));
        let up = keys.iter().rev().map(|key| json!({ "type": "keyUp", "value": key }));
        let keyboard = json!({ "type": "key", "id": "keyboard", "actions": Vec::from_iter(down.chain(up)) });
        self.session.post("actions", &json!({ "actions": [keyboard] }));
    }

    /// Runs a script in the page.
    pub(crate) fn script(&self, script: &str) -> Value {
        self.session
            .post("execute/sync", &json!({ "script": script, "args": [] }))
    }

    /// Waits until a script returns true.
    pub(crate) fn until(&self, what: &str, script: &str) {
        let began = Instant::now();
        while self.script(script) != Value::Bool(true) {
            assert!(began.elapsed() < TIMEOUT, "waited {TIMEOUT:?} until {what}");
            thread::sleep(POLL);
        }
    }

    /// Waits until the page has an element.
    pub(crate) fn shows(&self, selector: &str) {
        self.until(
            selector,
            &format!("return document.querySelector({}) !== null", json!(selector)),
        );
    }

    /// Waits until the text of an element contains some words.
    pub(crate) fn says(&self, selector: &str, words: &str) {
        let text = format!("document.querySelector({})?.textContent", json!(selector));
        self.until(
            &format!("{selector} says `{words}`"),
            &format!("return {text}.includes({})", json!(words)),
        );
    }

    /// Starts a search for a wrong reply, and waits until a script returns true. The search begins with the same seed
    /// in every test and ends after a fixed number of runs. So this fails only if no run ends within the timeout,
    /// however slow the machine is.
    pub(crate) fn search_until(&self, what: &str, script: &str) {
        // Without internal invariants.
        self.click("[data-testid=search-panel] [role=switch]");
        self.click("[data-testid=search]");
        let progress = "return document.querySelector('[data-testid=search-panel]')?.textContent";
        let mut last = Value::Null;
        let mut since = Instant::now();
        while self.script(script) != Value::Bool(true) {
            // On a slow machine, the search may run out of time.
            self.script("document.querySelector('[data-testid=found-nothing] + .verbs button')?.click()");
            let now = self.script(progress);
            if now != last {
                last = now;
                since = Instant::now();
            }
            assert!(
                since.elapsed() < TIMEOUT,
                "no progress for {TIMEOUT:?}, waiting until {what}: {last}"
            );
            thread::sleep(POLL);
        }
    }

    /// Finds an element. Waits until it is there, because parts of the page are fetched when they are needed.
    fn find(&self, selector: &str) -> String {
        self.shows(selector);
        self.session.element(selector)
    }

    /// Clicks an element. Fails if it is missing or not visible.
    pub(crate) fn click(&self, selector: &str) {
        let element = self.find(selector);
        // Open the menu that contains the element, and scroll to it.
        let show = "element.closest('[popover]:not(:popover-open)')?.showPopover(); element.scrollIntoView({ block: \
                    'center' })";
        self.script(&format!(
            "const element = document.querySelector({}); {show}",
            json!(selector)
        ));
        // Other browsers can't scroll to a part of a picture, and to Chromium a horizontal link has no height. So their
        // `click` refuses.
        if Browser::chosen() != Browser::Chromium || selector.starts_with("[data-link") {
            return self.drag(&[self.middle(selector)]);
        }
        self.session.post(&format!("{element}/click"), &json!({}));
    }

    /// Cuts or heals a link in the zoo, where a click opens its menu.
    pub(crate) fn toggle_link(&self, link: &str) {
        self.click(&format!("[data-link={link}]"));
        self.click(".popover .actions button");
    }

    /// Returns the middle of an element in the window.
    pub(crate) fn middle(&self, selector: &str) -> [f64; 2] {
        self.shows(selector);
        let middle = "const { x, y, width, height } = element.getBoundingClientRect();
            return [x + width / 2, y + height / 2]";
        let script = format!("const element = document.querySelector({}); {middle}", json!(selector));
        serde_json::from_value(self.script(&script)).expect("two numbers")
    }

    /// Presses the mouse at the first point, moves it to the others, and releases it.
    pub(crate) fn drag(&self, points: &[[f64; 2]]) {
        self.drag_by("mouse", points);
    }

    /// Like [`Self::drag`], with a finger.
    pub(crate) fn swipe(&self, points: &[[f64; 2]]) {
        self.drag_by("touch", points);
    }

    fn drag_by(&self, pointer_type: &str, points: &[[f64; 2]]) {
        let move_to =
            |[x, y]: &[f64; 2]| json!({ "type": "pointerMove", "duration": 0, "x": x.round(), "y": y.round() });
        let mut actions: Vec<Value> = points.iter().map(move_to).collect();
        actions.insert(1, json!({ "type": "pointerDown", "button": 0 }));
        actions.push(json!({ "type": "pointerUp", "button": 0 }));
        let parameters = json!({ "pointerType": pointer_type });
        let pointer = json!({ "type": "pointer", "id": pointer_type, "parameters": parameters, "actions": actions });
        self.session.post("actions", &json!({ "actions": [pointer] }));
    }

    /// Replaces the text in a field.
    pub(crate) fn fill(&self, selector: &str, text: &str) {
        let element = self.find(selector);
        self.session.post(&format!("{element}/clear"), &json!({}));
        self.session.post(&format!("{element}/value"), &json!({ "text": text }));
    }

    /// Selects an option by its value.
    pub(crate) fn choose(&self, selector: &str, value: &str) {
        let option = self.find(&format!("{selector} option[value={}]", json!(value)));
        self.session.post(&format!("{option}/click"), &json!({}));
    }

    /// The visible text of an element; empty if there is none.
    pub(crate) fn text(&self, selector: &str) -> String {
        let script = format!("return document.querySelector({})?.innerText ?? ''", json!(selector));
        self.script(&script).as_str().unwrap_or_default().to_owned()
    }

    /// The current address.
    pub(crate) fn address(&self) -> String {
        self.session
            .get("url")
            .as_str()
            .expect("the page has an address")
            .to_owned()
    }
}
