//! Operates the code editor of a workbench.

use serde_json::json;

use super::page::Page;

pub(crate) const EDITOR: &str = "document.querySelector('kvs-editor')?.shadowRoot";

impl Page {
    /// Waits until some parts of the editor have these words.
    pub(crate) fn wait_for_editor_text(&self, selector: &str, words: &str) {
        let parts = format!("[...{EDITOR}?.querySelectorAll({}) ?? []]", json!(selector));
        let has_words = format!(
            "return {parts}.some((part) => part.textContent.includes({}))",
            json!(words)
        );
        self.wait_until(&format!("{selector} of the editor says `{words}`"), &has_words);
    }

    /// Replaces the text of the hole, which is the editable part of a listing.
    pub(crate) fn type_code(&self, code: &str) {
        self.wait_for_editor_text(".hole", "");
        self.script(&format!("{EDITOR}.querySelector('.cm-content').focus()"));
        self.press_with_control('a');
        self.type_in(code);
        self.wait_for_editor_text(".hole", code);
    }

    /// Replaces all that can be edited: the whole file, or the text of a hole.
    pub(crate) fn paste_code(&self, text: &str) {
        self.wait_for_editor_text(".cm-line", "");
        let content = format!("{EDITOR}.querySelector('.cm-content')");
        self.script(&format!("{content}.focus()"));
        self.press_with_control('a');
        let input = json!({ "inputType": "insertText", "data": text });
        self.script(&format!(
            "{content}.dispatchEvent(new InputEvent('beforeinput', {input}))"
        ));
    }

    /// Waits for a verdict on the current code, and until a failing run has been shrunk.
    pub(crate) fn wait_for_verdict(&self, kind: &str) {
        self.wait_for(&format!("[data-verdict={kind}]:not(.stale)"));
        self.wait_until(
            "the verdict is final",
            "return !document.querySelector('[data-verdict]').innerText.includes('…')",
        );
    }

    pub(crate) fn copy_link(&self) -> String {
        let clipboard = "{ value: { writeText: async (text) => { window.link = text; } } }";
        self.script(&format!("Object.defineProperty(navigator, 'clipboard', {clipboard})"));
        self.click("[data-testid=more]");
        self.click("[data-testid=share-code]");
        self.wait_for_text(".bench-drawer", "copied");
        self.click("[data-testid=more]");
        self.script("return window.link").as_str().expect("a link").into()
    }
}
