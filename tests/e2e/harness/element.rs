//! Operates the `<kvs-zoo>` elements of a page, whose contents are in a shadow DOM.

use serde_json::{Value, json};

use super::page::Page;
use super::server::site;

/// Opens `pages/chapter.html`, and returns its first element once that is running.
pub(crate) fn open_test_chapter(page: &Page) -> Element<'_> {
    page.go(&format!("{}a/chapter/chapter.html", site()));
    page.live_element("first")
}

/// Opens a page beside the test chapter that doesn't load the playground.
pub(crate) fn open_blank_page(page: &Page) {
    page.go(&format!("{}a/chapter/stranger.html", site()));
}

/// Returns the violations of its content security policy that the test chapter has recorded.
pub(crate) fn csp_violations(page: &Page) -> Value {
    page.script("return window.violations")
}

/// Waits until the first element of a document shows its cluster. `document` is a JavaScript expression.
pub(crate) fn wait_for_cluster_in(page: &Page, document: &str) {
    let node = format!("{document}.querySelector('kvs-zoo')?.shadowRoot?.querySelector('[data-node]')");
    page.wait_until("the cluster is shown", &format!("return {node} != null"));
}

impl Page {
    pub(crate) fn element(&self, id: &str) -> Element<'_> {
        Element {
            page: self,
            id: id.to_owned(),
        }
    }

    /// Returns an element once it is running.
    pub(crate) fn live_element(&self, id: &str) -> Element<'_> {
        let element = self.element(id);
        element.wait_until_live();
        element
    }

    /// Gives an ID to the first element that a selector matches, and returns that element.
    pub(crate) fn assign_id(&self, selector: &str, id: &str) -> Element<'_> {
        self.script(&format!("document.querySelector({}).id = '{id}'", json!(selector)));
        self.element(id)
    }
}

/// A `<kvs-zoo>` element. The selectors that its methods take apply to its shadow DOM.
pub(crate) struct Element<'a> {
    page: &'a Page,
    id: String,
}

impl Element<'_> {
    /// Evaluates a JavaScript expression, which can use `element`, its `run`, and `find(selector)`.
    pub(crate) fn eval(&self, expression: &str) -> Value {
        self.page.script(&self.script_for(expression))
    }

    /// Like [`Self::eval`], for a number.
    pub(crate) fn number(&self, expression: &str) -> f64 {
        self.page.number(&self.script_for(expression))
    }

    fn script_for(&self, expression: &str) -> String {
        format!(
            "const element = document.getElementById('{}');
             const run = element.run;
             const find = (selector) => element.shadowRoot.querySelector(selector);
             return {expression}",
            self.id
        )
    }

    pub(crate) fn height(&self) -> f64 {
        self.number("element.offsetHeight")
    }

    /// Returns the middle of a part in the window.
    pub(crate) fn middle(&self, selector: &str) -> [f64; 2] {
        let bounds = format!("find({}).getBoundingClientRect()", json!(selector));
        [
            self.number(&format!("{bounds}.x + {bounds}.width / 2")),
            self.number(&format!("{bounds}.y + {bounds}.height / 2")),
        ]
    }

    pub(crate) fn has_run(&self) -> bool {
        self.eval("run !== undefined") == true
    }

    pub(crate) fn is_visible(&self, selector: &str) -> bool {
        self.eval(&format!("find({}).checkVisibility()", json!(selector))) == true
    }

    pub(crate) fn is_up(&self, server: &str) -> bool {
        self.eval(&format!("{}.isUp", node_named(server))) == true
    }

    /// Assigns the properties of a JavaScript object, in their order.
    pub(crate) fn set(&self, properties: &str) {
        self.eval(&format!("void Object.assign(element, {properties})"));
    }

    /// Executes statements of a schedule. Fails if one of their expectations does.
    pub(crate) fn input(&self, statements: &str) {
        self.eval(&format!("run.input({})", json!(statements)));
    }

    pub(crate) fn click(&self, selector: &str) {
        self.eval(&format!("find({}).click()", json!(selector)));
    }

    pub(crate) fn focus(&self, selector: &str) {
        self.eval(&format!("find({}).focus()", json!(selector)));
    }

    pub(crate) fn scroll_into_view(&self) {
        self.eval("void element.scrollIntoView()");
    }

    /// Waits until an expression is true: see [`Self::eval`].
    pub(crate) fn wait_until(&self, what: &str, expression: &str) {
        self.page
            .wait_until(&format!("{what} in #{}", self.id), &self.script_for(expression));
    }

    /// Waits until the program has drawn the element's run.
    pub(crate) fn wait_until_live(&self) {
        let is_drawn = "element.shadowRoot?.querySelector('[data-node], .figure-box svg') != null";
        self.wait_until("the run is drawn", is_drawn);
    }

    pub(crate) fn wait_for(&self, selector: &str) {
        self.wait_until(selector, &format!("find({}) !== null", json!(selector)));
    }

    pub(crate) fn wait_until_gone(&self, selector: &str) {
        let is_gone = format!("find({}) === null", json!(selector));
        self.wait_until(&format!("{selector} is gone"), &is_gone);
    }

    pub(crate) fn wait_for_text(&self, selector: &str, words: &str) {
        let has_words = format!("find({})?.textContent.includes({})", json!(selector), json!(words));
        self.wait_until(&format!("{selector} says `{words}`"), &has_words);
    }

    pub(crate) fn wait_for_error(&self, words: &str) {
        let has_words = format!("find('[data-testid=trouble]').innerText.includes({})", json!(words));
        self.wait_until(&format!("the error says `{words}`"), &has_words);
    }

    pub(crate) fn wait_for_store(&self, store: &str) {
        self.wait_until(&format!("{store} runs"), &format!("run?.state().store === '{store}'"));
    }

    pub(crate) fn wait_until_down(&self, server: &str) {
        let is_down = format!("{}.isUp === false", node_named(server));
        self.wait_until(&format!("{server} is down"), &is_down);
    }

    pub(crate) fn wait_for_cut_links(&self, count: usize) {
        // Each direction of a link is listed separately.
        let are_cut = format!("run.state().cuts.length === {}", 2 * count);
        self.wait_until(&format!("{count} links are cut"), &are_cut);
    }
}

/// Returns an expression for the state of a node.
fn node_named(name: &str) -> String {
    format!("run.state().nodes.find((node) => node.name === '{name}')")
}
