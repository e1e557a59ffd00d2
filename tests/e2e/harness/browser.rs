//! Starts a browser: Chromium, unless `KVS_ZOO_BROWSER` is `firefox` or `webkit`.

use serde_json::{Value, json};

use super::page::Page;
use super::wait::TIMEOUT;
use crate::webdriver::{Driver, Session};

/// The size of the browser window, and a setting of the system.
#[derive(Clone, Copy)]
pub(crate) struct Screen {
    pub(crate) width: u32,
    pub(crate) height: u32,
    /// Whether the user prefers reduced motion.
    pub(crate) reduces_motion: bool,
}

/// A desktop.
pub(crate) const WIDE: Screen = Screen {
    width: 1280,
    height: 900,
    reduces_motion: false,
};

/// A desktop whose user prefers reduced motion.
pub(crate) const REDUCED_MOTION: Screen = Screen {
    reduces_motion: true,
    ..WIDE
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
    reduces_motion: false,
};

/// Opens a browser at an address fragment of the playground.
pub(crate) fn open_store(screen: Screen, fragment: &str) -> Page {
    let page = browse(screen);
    page.open(fragment);
    page
}

/// Like [`open_store`], but with an empty cluster whose time is stopped: see [`Page::open_empty`].
pub(crate) fn open_empty_store(screen: Screen, link: &str) -> Page {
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

#[derive(PartialEq)]
pub(super) enum Browser {
    Chromium,
    Firefox,
    WebKit,
}

impl Browser {
    pub(super) fn chosen() -> Self {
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
    let preferences = json!({
        "ui.prefersReducedMotion": i32::from(screen.reduces_motion),
        "browser.sessionhistory.max_total_viewers": 0,
    });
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
        // Even a headless Chromium renders the popups of its address bar, which doubles the time to start it.
        "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI",
    ]);
    if screen.reduces_motion {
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
