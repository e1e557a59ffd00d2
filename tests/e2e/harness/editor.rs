//! Operates the code editor of a workbench.

use serde_json::json;

use super::page::Page;

pub(crate) const EDITOR: &str = "document.querySelector('kvs-editor')?.shadowRoot";

impl Page {
    /// Waits until some parts of the editor have these words.
    pub(crate) fn editor_says(&self, selector: &str, words: &str) {
        let parts = format!("[...{EDITOR}?.querySelectorAll({}) ?? []]", json!(selector));
        let has_words = format!(
            "return {parts}.some((part) => part.textContent.includes({}))",
            json!(words)
        );
        self.until(&format!("{selector} of the editor says `{words}`"), &has_words);
    }

    /// Replaces the text of the hole.
    pub(crate) fn write(&self, code: &str) {
        self.editor_says(".hole", "");
        self.script(&format!("{EDITOR}.querySelector('.cm-content').focus()"));
        self.press_with_control('a');
        self.type_in(code);
        self.editor_says(".hole", code);
    }

    /// Replaces all that can be edited: the whole file, or the text of a hole.
    pub(crate) fn paste(&self, text: &str) {
        self.editor_says(".cm-line", "");
        let content = format!("{EDITOR}.querySelector('.cm-content')");
        self.script(&format!("{content}.focus()"));
        self.press_with_control('a');
        let input = json!({ "inputType": "insertText", "data": text });
        self.script(&format!(
            "{content}.dispatchEvent(new InputEvent('beforeinput', {input}))"
        ));
    }

    pub(crate) fn verdict_is(&self, kind: &str) {
        self.shows(&format!("[data-verdict={kind}]:not(.stale)"));
        self.until(
            "the run is small",
            "return !document.querySelector('[data-verdict]').innerText.includes('…')",
        );
    }

    pub(crate) fn copy_link(&self) -> String {
        let clipboard = "{ value: { writeText: async (text) => { window.link = text; } } }";
        self.script(&format!("Object.defineProperty(navigator, 'clipboard', {clipboard})"));
        self.click("[data-testid=more]");
        self.click("[data-testid=share-code]");
        self.says(".bench-drawer", "copied");
        self.click("[data-testid=more]");
        self.script("return window.link").as_str().expect("a link").into()
    }
}
