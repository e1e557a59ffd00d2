//! A page in a browser, on which a test acts like a user.

use serde_json::{Value, json};

use super::browser::Browser;
use super::server::site;
use crate::webdriver::{Session, key};

/// A tab of the browser.
pub(crate) struct Tab(Value);

/// A page in a browser. Dropping it closes the browser.
pub(crate) struct Page {
    pub(super) session: Session,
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
        self.wait_until(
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
            self.wait_until(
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

    /// Shows the page as it would be printed. Only Chromium can.
    pub(crate) fn use_print_styles(&self) {
        self.devtools("Emulation.setEmulatedMedia", &json!({ "media": "print" }));
    }

    /// Ends [`Self::use_print_styles`].
    pub(crate) fn use_screen_styles(&self) {
        self.devtools("Emulation.setEmulatedMedia", &json!({ "media": "" }));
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
    pub(crate) fn use_dark_mode(&self) {
        let features = json!([{ "name": "prefers-color-scheme", "value": "dark" }]);
        self.devtools("Emulation.setEmulatedMedia", &json!({ "features": features }));
    }

    /// Frees all objects that nothing refers to.
    pub(crate) fn collect_garbage(&self) {
        self.devtools("HeapProfiler.collectGarbage", &json!({}));
    }

    /// Counts the event listeners that haven't been freed. Only Chromium can.
    pub(crate) fn listener_count(&self) -> u64 {
        let counters = self.devtools("Memory.getDOMCounters", &json!({}));
        counters["jsEventListeners"].as_u64().expect("a number")
    }

    /// Leaves the page's origin no room for caches and databases. Only Chromium can.
    pub(crate) fn fill_storage(&self) {
        let parameters = json!({ "origin": self.script("return origin"), "quotaSize": 1 });
        self.devtools("Storage.overrideQuotaForOrigin", &parameters);
    }

    /// Sends a command of Chrome's developer tools.
    fn devtools(&self, command: &str, parameters: &Value) -> Value {
        self.session
            .post("goog/cdp/execute", &json!({ "cmd": command, "params": parameters }))
    }

    pub(crate) fn focus(&self, selector: &str) {
        self.script(&format!("document.querySelector({}).focus()", json!(selector)));
    }

    /// Waits for a control, focuses it, and presses Enter.
    pub(crate) fn press_enter_on(&self, selector: &str) {
        self.wait_for(selector);
        self.focus(selector);
        self.press(key::ENTER);
    }

    /// Presses a key in the focused element.
    pub(crate) fn press(&self, key: char) {
        self.press_together(&[key]);
    }

    pub(crate) fn type_in(&self, text: &str) {
        for key in text.chars() {
            self.press(key);
        }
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

    /// Runs a script that returns a number.
    pub(crate) fn number(&self, script: &str) -> f64 {
        serde_json::from_value(self.script(script)).expect(script)
    }

    /// Runs a script that returns a string.
    pub(crate) fn string(&self, script: &str) -> String {
        serde_json::from_value(self.script(script)).expect(script)
    }

    /// Runs a script that returns a list of strings.
    pub(crate) fn strings(&self, script: &str) -> Vec<String> {
        serde_json::from_value(self.script(script)).expect(script)
    }

    /// Replaces the inline styles of the page's body, such as `zoom: 2`.
    pub(crate) fn style_body(&self, css: &str) {
        self.script(&format!("document.body.style.cssText = {}", json!(css)));
        // Pictures adapt to their new size in the next frame.
        self.script("dispatchEvent(new Event('resize')); return new Promise(requestAnimationFrame)");
    }

    /// Adds HTML at the top of the page.
    pub(crate) fn prepend_html(&self, html: &str) {
        self.script(&format!(
            "document.body.insertAdjacentHTML('afterbegin', {})",
            json!(html)
        ));
    }

    /// Finds an element. Waits until it is there, because parts of the page are fetched when they are needed.
    fn find(&self, selector: &str) -> String {
        self.wait_for(selector);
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

    /// Clicks whatever is at the middle of an element, without scrolling.
    pub(crate) fn click_in_place(&self, selector: &str) {
        self.drag(&[self.middle(selector)]);
    }

    /// Cuts or heals a link in the zoo, where a click opens its menu.
    pub(crate) fn toggle_link(&self, link: &str) {
        self.click(&format!("[data-link={link}]"));
        self.click(".popover .actions button");
    }

    /// Returns the middle of an element in the window. That of a link is on its wire, which may go around corners.
    pub(crate) fn middle(&self, selector: &str) -> [f64; 2] {
        self.wait_for(selector);
        let middle = "const wire = element.querySelector(':scope > .wire');
            const onWire = wire?.getPointAtLength(wire.getTotalLength() / 2).matrixTransform(wire.getScreenCTM());
            if (onWire) return [onWire.x, onWire.y];
            const { x, y, width, height } = element.getBoundingClientRect();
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

    /// The number of elements that a selector matches.
    pub(crate) fn count(&self, selector: &str) -> u64 {
        let script = format!("return document.querySelectorAll({}).length", json!(selector));
        self.script(&script).as_u64().expect("a number")
    }

    /// By how many pixels the page is wider than the window.
    pub(crate) fn horizontal_overflow(&self) -> u64 {
        let overflow = self.script("return Math.max(0, document.documentElement.scrollWidth - innerWidth)");
        overflow.as_u64().expect("a number")
    }

    /// By how many pixels the page is higher than the window.
    pub(crate) fn vertical_overflow(&self) -> u64 {
        let overflow = self.script("return Math.max(0, document.documentElement.scrollHeight - innerHeight)");
        overflow.as_u64().expect("a number")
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
