//! The test harness: serves the built page, starts a browser, and acts like a user.
//!
//! The browser is Chromium, or Firefox if `KVS_ZOO_BROWSER` is `firefox`.

use std::future::Future;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use fantoccini::actions::{
    ActionSequence, InputSource, KeyAction, KeyActions, MOUSE_BUTTON_LEFT, MouseActions, PointerAction, TouchActions,
};
use fantoccini::elements::Element;
use fantoccini::key::Key;
use fantoccini::wd::{WebDriverCompatibleCommand, WindowHandle};
use fantoccini::{Client, ClientBuilder, Locator};
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::{Value, json};
use tokio::io::AsyncBufReadExt;
use tokio::process::{Child, Command};

/// The longest wait for the page before a test fails.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The size of the browser window, and a setting of the system.
#[derive(Clone, Copy)]
pub(crate) struct Screen {
    pub(crate) width: u32,
    pub(crate) height: u32,
    /// Whether the user prefers reduced motion.
    pub(crate) is_still: bool,
}

/// A desktop.
pub(crate) const WIDE: Screen = Screen { width: 1280, height: 900, is_still: false };

/// A window in which the page is about 1366 × 768 pixels: the browser's own bars take the rest.
pub(crate) const LAPTOP: Screen = Screen { width: 1366, height: 910, ..WIDE };

/// A small phone.
pub(crate) const NARROW: Screen = Screen { width: 360, height: 740, is_still: false };

/// A page in a browser.
pub(crate) struct Page {
    client: Client,
}

pub(crate) type Story = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Opens the page at an address fragment, runs `story`, and closes the browser even if `story` fails.
pub(crate) async fn read(screen: Screen, fragment: &str, story: impl FnOnce(Page) -> Story + Send + 'static) {
    let fragment = fragment.to_owned();
    browse(screen, |page| {
        Box::pin(async move {
            page.open(&fragment).await;
            story(page).await;
        })
    })
    .await;
}

/// Like [`read`], but with an empty cluster whose time is stopped: see [`Page::open_empty`].
pub(crate) async fn read_empty(screen: Screen, link: &'static str, story: impl FnOnce(Page) -> Story + Send + 'static) {
    browse(screen, |page| {
        Box::pin(async move {
            page.open_empty(link).await;
            story(page).await;
        })
    })
    .await;
}

/// Opens a browser, runs `story`, and closes the browser even if `story` fails.
pub(crate) async fn browse(screen: Screen, story: impl FnOnce(Page) -> Story) {
    let (mut driver, port) = start_driver().await;
    let client = connect(port, screen).await;
    let page = Page { client: client.clone() };
    let outcome = tokio::spawn(story(page)).await;
    let _session_may_be_gone = client.close().await;
    let _driver_may_be_gone = driver.kill().await;
    if let Err(failure) = outcome {
        std::panic::resume_unwind(failure.into_panic());
    }
}

/// Whether the tests can control the browser through its developer tools.
pub(crate) fn has_devtools() -> bool {
    !is_firefox()
}

fn is_firefox() -> bool {
    std::env::var_os("KVS_ZOO_BROWSER").is_some_and(|browser| browser == "firefox")
}

/// Starts a WebDriver server on a free port.
async fn start_driver() -> (Child, u16) {
    let (program, before_port) = if is_firefox() {
        ("geckodriver".into(), "Listening on 127.0.0.1:")
    } else {
        (std::env::var("CHROMEDRIVER").unwrap_or_else(|_| "chromedriver".into()), "successfully on port ")
    };
    // Chromedriver takes a port that is free in IPv6, and ends if another program has the same one in IPv4.
    for _ in 0..5 {
        if let Some(started) = try_driver(&program, before_port).await {
            return started;
        }
    }
    panic!("{program} finds no free port");
}

/// Starts a WebDriver server, and reads its port from its output. Returns None if it ends without naming one.
async fn try_driver(program: &str, before_port: &str) -> Option<(Child, u16)> {
    let mut driver = Command::new(program)
        .arg("--port=0")
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .unwrap_or_else(|error| panic!("{program} does not start ({error}); scripts/setup installs it"));
    let mut lines = tokio::io::BufReader::new(driver.stdout.take().expect("its output is piped")).lines();
    while let Some(line) = lines.next_line().await.expect("the driver prints text") {
        let port = line.rsplit_once(before_port).map(|(_, port)| port.trim_end_matches('.').parse());
        if let Some(Ok(port)) = port {
            // Keep reading its output, or the server blocks when the pipe is full.
            tokio::spawn(async move { while let Ok(Some(_)) = lines.next_line().await {} });
            return Some((driver, port));
        }
    }
    None
}

async fn connect(port: u16, screen: Screen) -> Client {
    let capabilities = if is_firefox() { firefox(screen) } else { chromium(screen) };
    let Value::Object(capabilities) = capabilities else { unreachable!("both are written as objects") };
    ClientBuilder::new(HttpConnector::new())
        .capabilities(capabilities)
        .connect(&format!("http://127.0.0.1:{port}"))
        .await
        .unwrap_or_else(|error| panic!("the browser does not start: {error}"))
}

fn firefox(screen: Screen) -> Value {
    let args = ["-headless".into(), format!("-width={}", screen.width), format!("-height={}", screen.height)];
    // A page that is kept for the Back button would count as an open page, and keep its release.
    let preferences =
        json!({ "ui.prefersReducedMotion": i32::from(screen.is_still), "browser.sessionhistory.max_total_viewers": 0 });
    json!({ "browserName": "firefox", "moz:firefoxOptions": { "args": args, "prefs": preferences } })
}

fn chromium(screen: Screen) -> Value {
    let size = format!("--window-size={},{}", screen.width, screen.height);
    let mut args = vec!["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", &size];
    args.extend(["--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run"]);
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
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten().filter(|_| !closed.load(Ordering::SeqCst)) {
                let dist = dist.clone();
                std::thread::spawn(move || answer(&dist, &stream));
            }
        });
        Self { address: format!("http://{address}/"), is_gone }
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
    assert!(dist.join("index.html").exists(), "there is no built page; `scripts/test e2e` builds one");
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
        let path = if path.is_empty() || path.ends_with('/') { format!("{path}index.html") } else { path.to_owned() };
        folder.join(path)
    };
    if let Some(page) = path.strip_prefix("/a/chapter/") {
        return match page.strip_prefix("kvs/") {
            Some(path) => (file(dist.into(), path), Some(STRICT)),
            None => (file(Path::new(env!("CARGO_MANIFEST_DIR")).join("pages"), page), Some(STRICT)),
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
    let (_, rest) = include_str!("../../README.md").split_once("```html").expect("the README has a tag");
    format!("<!doctype html>{}", rest.split_once("```").expect("its block ends").0)
}

/// Answers one request for a file.
fn answer(dist: &Path, mut stream: &TcpStream) -> std::io::Result<()> {
    let head = BufReader::new(stream).lines().take_while(|line| line.as_ref().is_ok_and(|line| !line.is_empty()));
    let head = head.collect::<std::io::Result<Vec<String>>>()?;
    let request = head.first().map(String::as_str).unwrap_or_default();
    let path = request.split(' ').nth(1).unwrap_or_default().split(['?', '#']).next().unwrap_or_default();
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
    let content = if path == README_PAGE { Ok(readme_page().into_bytes()) } else { std::fs::read(file) };
    let (status, body) = content.map_or(("404 Not Found", Vec::new()), |body| ("200 OK", body));
    let tag = {
        let mut hasher = DefaultHasher::new();
        body.hash(&mut hasher);
        format!("\"{:x}\"", hasher.finish())
    };
    let is_known = head.iter().any(|line| line.to_lowercase() == format!("if-none-match: {tag}"));
    let status = if is_known { "304 Not Modified" } else { status };
    let cached = if status.starts_with("404") { "no-store" } else { "max-age=31536000" };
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
    pub(crate) async fn open(&self, fragment: &str) {
        self.visit(fragment).await;
        self.open_drawers().await;
    }

    /// Opens a store without its first write, and stops time. So a request has the same moment in each run.
    pub(crate) async fn open_empty(&self, link: &str) {
        self.open(&format!("{link}{}at=1us", if link.contains('?') { '&' } else { '?' })).await;
        self.stop_time().await;
    }

    /// Gives all frames the same time until [`Self::resume_time`]. A run that plays then moves only by steps and seeks.
    pub(crate) async fn stop_time(&self) {
        // In Firefox, a script of the driver has globals of its own, so it must name `window`.
        let stop = "window.isTimeStopped = true;
            window.realFrame ??= window.requestAnimationFrame;
            let last, lost = 0;
            window.requestAnimationFrame = (draw) => window.realFrame((now) => {
                if (window.isTimeStopped) lost += now - (last ?? now);
                last = now;
                draw(now - lost);
            })";
        self.script(stop).await;
    }

    /// Ends [`Self::stop_time`].
    pub(crate) async fn resume_time(&self) {
        self.script("window.isTimeStopped = false").await;
    }

    /// Opens a store by its address fragment, and waits until its pictures are shown.
    pub(crate) async fn visit(&self, fragment: &str) {
        // Changing only the fragment wouldn't reload the page.
        self.client.goto("about:blank").await.expect("a blank page");
        let address = format!("{}#{fragment}", site());
        self.client.goto(&address).await.expect("the page loads");
        self.until("the cluster is shown", "return document.querySelector('[data-node], .sheet svg') !== null").await;
    }

    /// Opens the drawers that show a run's requests, state and events, and its figure, if the page has them.
    pub(crate) async fn open_drawers(&self) {
        let open = "const closed = ['share', 'search', 'events', 'servers', 'guarantees', 'requests']
                .map((name) => document.querySelector(`[data-testid=open-${name}][aria-expanded=false]`))
                .filter((button) => button);
            const pause = document.querySelector('[data-testid=play][aria-label^=Pause]');
            document.querySelector('[data-testid=show-figure]')?.click();
            closed.forEach((button) => button.click());
            // Share has paused the run.
            if (closed[0]?.dataset.testid === 'open-share') pause?.click();
            return closed.length === 0";
        if self.script(open).await == Value::Bool(false) {
            self.until("the drawers are open", "return document.activeElement.matches('[data-drawer=requests]')").await;
        }
    }

    /// Opens an address.
    pub(crate) async fn go(&self, address: &str) {
        self.client.goto(address).await.unwrap_or_else(|error| panic!("{address}: {error}"));
    }

    /// Goes back one page. A script must not do that: the driver runs it again if its page is gone before it replies.
    pub(crate) async fn back(&self) {
        self.client.back().await.expect("the browser goes back");
    }

    /// Loads the page again.
    pub(crate) async fn reload(&self) {
        self.client.refresh().await.expect("the page is loaded again");
    }

    /// Opens an address in a new tab, and returns the tab that was shown before.
    pub(crate) async fn go_in_new_tab(&self, address: &str) -> WindowHandle {
        let before = self.client.window().await.expect("a tab is shown");
        let tab = self.client.new_window(true).await.expect("a new tab");
        self.show_tab(tab.handle).await;
        self.go(address).await;
        before
    }

    /// Shows a tab that is already open.
    pub(crate) async fn show_tab(&self, tab: WindowHandle) {
        self.client.switch_to_window(tab).await.expect("the tab is open");
    }

    /// Switches between print and screen styles. Only Chromium can: see [`has_devtools`].
    pub(crate) async fn on_paper(&self, is_paper: bool) {
        let media = if is_paper { "print" } else { "" };
        let command = DevTools { command: "Emulation.setEmulatedMedia", parameters: json!({ "media": media }) };
        self.client.issue_cmd(command).await.expect("the browser shows what is printed");
    }

    /// Gives the page exactly this size. Only Chromium can.
    pub(crate) async fn resize(&self, width: u32, height: u32) {
        let parameters = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 500 });
        let command = DevTools { command: "Emulation.setDeviceMetricsOverride", parameters };
        self.client.issue_cmd(command).await.expect("the page is resized");
    }

    /// Gives the page a touch screen, on which buttons are larger. Only Chromium can.
    pub(crate) async fn with_touch(&self) {
        let command =
            DevTools { command: "Emulation.setTouchEmulationEnabled", parameters: json!({ "enabled": true }) };
        self.client.issue_cmd(command).await.expect("the page has a touch screen");
    }

    /// Runs a script in each page that is opened from now on, before the page's own. Only Chromium can.
    pub(crate) async fn prepare_pages(&self, source: &str) {
        let parameters = json!({ "source": source });
        let command = DevTools { command: "Page.addScriptToEvaluateOnNewDocument", parameters };
        self.client.issue_cmd(command).await.expect("the browser takes the script");
    }

    /// Switches to dark mode.
    pub(crate) async fn in_the_dark(&self) {
        let features = json!([{ "name": "prefers-color-scheme", "value": "dark" }]);
        let command = DevTools { command: "Emulation.setEmulatedMedia", parameters: json!({ "features": features }) };
        self.client.issue_cmd(command).await.expect("the browser shows it in the dark");
    }

    /// Frees all objects that nothing refers to.
    pub(crate) async fn collect_garbage(&self) {
        let command = DevTools { command: "HeapProfiler.collectGarbage", parameters: json!({}) };
        self.client.issue_cmd(command).await.expect("the browser collects garbage");
    }

    /// Presses a key in the focused element.
    pub(crate) async fn press(&self, key: impl Into<char>) {
        let value = key.into();
        let keys = KeyActions::new("keyboard".into()).then(KeyAction::Down { value }).then(KeyAction::Up { value });
        self.client.perform_actions(keys).await.expect("the key is pressed");
    }

    /// Presses a key while Ctrl is down.
    pub(crate) async fn press_with_control(&self, key: impl Into<char>) {
        let (control, key) = (Key::Control.into(), key.into());
        let down = [control, key].map(|value| KeyAction::Down { value });
        let up = [key, control].map(|value| KeyAction::Up { value });
        let keys = down.into_iter().chain(up).fold(KeyActions::new("keyboard".into()), KeyActions::then);
        self.client.perform_actions(keys).await.expect("the keys are pressed");
    }

    /// Runs a script in the page.
    pub(crate) async fn script(&self, script: &str) -> Value {
        self.client.execute(script, vec![]).await.unwrap_or_else(|error| panic!("{script}: {error}"))
    }

    /// Waits until a script returns true.
    pub(crate) async fn until(&self, what: &str, script: &str) {
        let began = Instant::now();
        while self.script(script).await != Value::Bool(true) {
            assert!(began.elapsed() < TIMEOUT, "waited {TIMEOUT:?} until {what}");
            tokio::time::sleep(Duration::from_millis(30)).await;
        }
    }

    /// Waits until the page has an element.
    pub(crate) async fn shows(&self, selector: &str) {
        self.until(selector, &format!("return document.querySelector({}) !== null", json!(selector))).await;
    }

    /// Waits until the text of an element contains some words.
    pub(crate) async fn says(&self, selector: &str, words: &str) {
        let text = format!("document.querySelector({})?.textContent", json!(selector));
        self.until(&format!("{selector} says `{words}`"), &format!("return {text}.includes({})", json!(words))).await;
    }

    /// Starts a search for a wrong reply, and waits until a script returns true. The search begins with the same seed
    /// in every test and ends after a fixed number of runs. So this fails only if no run ends within the timeout,
    /// however slow the machine is.
    pub(crate) async fn search_until(&self, what: &str, script: &str) {
        // Without internal invariants.
        self.click("[data-testid=search-panel] [role=switch]").await;
        self.click("[data-testid=search]").await;
        let progress = "return document.querySelector('[data-testid=search-panel]')?.textContent";
        let (mut last, mut since) = (Value::Null, Instant::now());
        while self.script(script).await != Value::Bool(true) {
            let now = self.script(progress).await;
            if now != last {
                (last, since) = (now, Instant::now());
            }
            assert!(since.elapsed() < TIMEOUT, "no progress for {TIMEOUT:?}, waiting until {what}: {last}");
            tokio::time::sleep(Duration::from_millis(30)).await;
        }
    }

    /// Finds an element. Waits until it is there, because parts of the page are fetched when they are needed.
    async fn find(&self, selector: &str) -> Element {
        let element = self.client.wait().at_most(TIMEOUT).for_element(Locator::Css(selector)).await;
        element.unwrap_or_else(|error| panic!("{selector}: {error}"))
    }

    /// Clicks an element. Fails if it is missing or not visible.
    pub(crate) async fn click(&self, selector: &str) {
        let element = self.find(selector).await;
        // Open the menu that contains the element, and scroll to it.
        let show = "element.closest('[popover]:not(:popover-open)')?.showPopover(); element.scrollIntoView({ block: \
                    'center' })";
        self.script(&format!("const element = document.querySelector({}); {show}", json!(selector))).await;
        // Firefox can't scroll to a part of a picture, and to Chromium a horizontal link has no height. So their
        // `click` refuses.
        if is_firefox() || selector.starts_with("[data-link") {
            return self.drag(&[self.middle(selector).await]).await;
        }
        element.click().await.unwrap_or_else(|error| panic!("click on {selector}: {error}"));
    }

    /// Returns the middle of an element in the window.
    pub(crate) async fn middle(&self, selector: &str) -> [f64; 2] {
        self.find(selector).await;
        let middle = "const { x, y, width, height } = element.getBoundingClientRect();
            return [x + width / 2, y + height / 2]";
        let script = format!("const element = document.querySelector({}); {middle}", json!(selector));
        serde_json::from_value(self.script(&script).await).expect("two numbers")
    }

    /// Presses the mouse at the first point, moves it to the others, and releases it.
    pub(crate) async fn drag(&self, points: &[[f64; 2]]) {
        self.drag_by(MouseActions::new("mouse".into()), points).await;
    }

    /// Like [`Self::drag`], with a finger.
    pub(crate) async fn swipe(&self, points: &[[f64; 2]]) {
        self.drag_by(TouchActions::new("finger".into()), points).await;
    }

    async fn drag_by(&self, mut pointer: impl InputSource<Action = PointerAction>, points: &[[f64; 2]]) {
        for (index, [x, y]) in points.iter().enumerate() {
            pointer =
                pointer.then(PointerAction::MoveTo { duration: Some(Duration::ZERO), x: x.round(), y: y.round() });
            if index == 0 {
                pointer = pointer.then(PointerAction::Down { button: MOUSE_BUTTON_LEFT });
            }
        }
        let actions: ActionSequence = pointer.then(PointerAction::Up { button: MOUSE_BUTTON_LEFT }).into();
        self.client.perform_actions(actions).await.unwrap_or_else(|error| panic!("drag along {points:?}: {error}"));
    }

    /// Replaces the text in a field.
    pub(crate) async fn fill(&self, selector: &str, text: &str) {
        let element = self.find(selector).await;
        element.clear().await.unwrap_or_else(|error| panic!("clear {selector}: {error}"));
        element.send_keys(text).await.unwrap_or_else(|error| panic!("type into {selector}: {error}"));
    }

    /// Selects an option by its value.
    pub(crate) async fn choose(&self, selector: &str, value: &str) {
        let element = self.find(selector).await;
        element.select_by_value(value).await.unwrap_or_else(|error| panic!("{selector} = {value}: {error}"));
    }

    /// The visible text of an element; empty if there is none.
    pub(crate) async fn text(&self, selector: &str) -> String {
        let script = format!("return document.querySelector({})?.innerText ?? ''", json!(selector));
        self.script(&script).await.as_str().unwrap_or_default().to_owned()
    }

    /// The current address.
    pub(crate) async fn address(&self) -> String {
        self.client.current_url().await.expect("the page has an address").to_string()
    }
}

/// A Chrome DevTools command, sent through the WebDriver server.
#[derive(Debug)]
struct DevTools {
    command: &'static str,
    parameters: Value,
}

impl WebDriverCompatibleCommand for DevTools {
    fn endpoint(&self, base: &url::Url, session: Option<&str>) -> Result<url::Url, url::ParseError> {
        base.join(&format!("session/{}/goog/cdp/execute", session.unwrap_or_default()))
    }

    fn method_and_body(&self, _request: &url::Url) -> (http::Method, Option<String>) {
        let body = json!({ "cmd": self.command, "params": self.parameters });
        (http::Method::POST, Some(body.to_string()))
    }
}
