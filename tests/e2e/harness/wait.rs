//! Waits until a page is in some state, and fails the test if it never is.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::page::Page;

/// The longest wait for the page before a test fails.
pub(super) const TIMEOUT: Duration = Duration::from_secs(120);
/// The time between two looks at a page that a test waits for.
const POLL: Duration = Duration::from_millis(30);

impl Page {
    /// Waits until a script returns true.
    pub(crate) fn wait_until(&self, what: &str, script: &str) {
        let began = Instant::now();
        while self.script(script) != Value::Bool(true) {
            assert!(began.elapsed() < TIMEOUT, "waited {TIMEOUT:?} until {what}");
            thread::sleep(POLL);
        }
    }

    /// Waits until the page has an element.
    pub(crate) fn wait_for(&self, selector: &str) {
        self.wait_until(
            selector,
            &format!("return document.querySelector({}) !== null", json!(selector)),
        );
    }

    /// Waits until the page has no such element.
    pub(crate) fn wait_until_gone(&self, selector: &str) {
        let script = format!("return document.querySelector({}) === null", json!(selector));
        self.wait_until(&format!("{selector} is gone"), &script);
    }

    /// Waits until the text of an element contains some words.
    pub(crate) fn wait_for_text(&self, selector: &str, words: &str) {
        let script = format!(
            "return document.querySelector({})?.textContent ?? null",
            json!(selector)
        );
        let began = Instant::now();
        loop {
            let text = self.script(&script);
            if text.as_str().is_some_and(|text| text.contains(words)) {
                return;
            }
            assert!(
                began.elapsed() < TIMEOUT,
                "waited {TIMEOUT:?} until {selector} says `{words}`, but it says {text}"
            );
            thread::sleep(POLL);
        }
    }

    /// Waits until a selector matches exactly this many elements.
    pub(crate) fn wait_for_count(&self, selector: &str, count: u64) {
        let script = format!(
            "return document.querySelectorAll({}).length === {count}",
            json!(selector)
        );
        self.wait_until(&format!("there are {count} of {selector}"), &script);
    }

    pub(crate) fn wait_for_focus(&self, selector: &str) {
        let script = format!("return document.activeElement.matches({})", json!(selector));
        self.wait_until(&format!("{selector} has the focus"), &script);
    }

    /// Waits until the fragment of the address contains a text.
    pub(crate) fn wait_for_fragment(&self, text: &str) {
        let script = format!("return location.hash.includes({})", json!(text));
        self.wait_until(&format!("the address has `{text}`"), &script);
    }

    pub(crate) fn wait_for_service_worker(&self) {
        let script = "return navigator.serviceWorker.controller !== null";
        self.wait_until("a service worker controls the page", script);
    }

    /// Lets real time pass in the page.
    pub(crate) fn sleep_ms(&self, ms: u32) {
        self.script(&format!("return new Promise((done) => setTimeout(done, {ms}))"));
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
}
