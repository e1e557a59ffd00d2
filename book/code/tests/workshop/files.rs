//! `SavedFiles` opens and saves the Workshop's files without ever losing a reader's text.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use kvs_lesson::share::{Unreadable, encode_data};
use kvs_lesson::workshop::{BrowserStorage, OpenFile, OpenFileError, SavedFiles};

use super::template;

/// A browser's local storage and clock, which all its tabs share.
#[derive(Clone, Default)]
struct Browser {
    items: Rc<RefCell<BTreeMap<String, String>>>,
    is_full: bool,
    now_ms: Rc<Cell<u64>>,
}

impl Browser {
    /// Opens a tab with the latest file.
    fn tab(&self) -> Tab {
        let files = SavedFiles::new(Box::new(self.clone()), crate::library());
        let open = files.latest();
        Tab { files, open, now_ms: Rc::clone(&self.now_ms) }
    }
}

impl BrowserStorage for Browser {
    fn keys(&self) -> Vec<String> {
        self.items.borrow().keys().cloned().collect()
    }

    fn get(&self, key: &str) -> Option<String> {
        self.items.borrow().get(key).cloned()
    }

    fn set(&self, key: &str, value: Option<&str>) -> bool {
        match value {
            Some(_) if self.is_full => return false,
            Some(value) => self.items.borrow_mut().insert(key.into(), value.into()),
            None => self.items.borrow_mut().remove(key),
        };
        true
    }
}

struct Tab {
    files: SavedFiles,
    open: OpenFile,
    now_ms: Rc<Cell<u64>>,
}

impl Tab {
    /// Saves a new text of the open file. Returns the warning that the reader gets.
    fn write(&mut self, text: &str) -> Option<&'static str> {
        self.now_ms.set(self.now_ms.get() + 1);
        let edited = self.open.file.clone().with_text(text.into());
        self.files.save(&mut self.open, edited, self.now_ms.get())
    }

    /// Returns the texts of all files, newest first.
    fn texts(&self) -> Vec<String> {
        self.files.files().into_iter().map(|saved| saved.file.text).collect()
    }
}

#[test]
fn file_that_cannot_be_read_is_named_and_never_overwritten() {
    let browser = Browser::default();
    let later = encode_data(&(1_u64, "a.rs", "text", None::<String>, "a further field"));
    // The next file would get this ID.
    browser.set("kvs-zoo/file/1", Some(&later));
    let mut tab = browser.tab();

    tab.write("new");

    assert_eq!(browser.get("kvs-zoo/file/1"), Some(later));
    assert_eq!(tab.texts(), ["new"]);
    assert_eq!(tab.files.problem(), Some(OpenFileError::Saved(Unreadable::LaterVersion)));
    assert_eq!(tab.files.open("file/1").err(), tab.files.problem());
}

/// Returns two tabs that have the same saved file open.
fn two_tabs() -> [Tab; 2] {
    let browser = Browser::default();
    let mut first = browser.tab();
    first.write("original");
    [first, browser.tab()]
}

#[test]
fn conflicting_edit_in_another_tab_is_saved_as_a_new_file() {
    let [mut first, mut second] = two_tabs();
    assert_eq!(first.write("first"), None);

    let warning = second.write("second").expect("a warning");

    assert!(warning.contains("Another tab"), "{warning}");
    assert_eq!(second.texts(), ["second", "first"]);
}

#[test]
fn edit_of_a_link_or_template_is_saved_as_a_new_file() {
    let [mut tab, other_tab] = two_tabs();
    let link = tab.open.file.address();

    tab.open = tab.files.open(&link).unwrap();
    tab.write("edited link");
    tab.open = tab.files.open("store").unwrap();
    tab.write("edited template");

    assert_eq!(other_tab.texts(), ["edited template", "edited link", "original"]);
}

#[test]
fn deleting_a_conflicting_copy_keeps_the_file_of_the_other_tab() {
    let [mut first, mut second] = two_tabs();
    first.write("first");
    second.write("second");

    second.files.delete(&mut second.open);

    assert_eq!(first.texts(), ["first"]);
}

#[test]
fn tab_keeps_its_text_when_the_storage_is_full() {
    let browser = Browser::default();
    browser.tab().write("stored");
    let mut tab = Browser { is_full: true, ..browser }.tab();

    tab.write("new");
    let warning = tab.write("newer").expect("a warning");

    assert!(warning.contains("can't save"), "{warning}");
    assert_eq!(tab.texts(), ["newer", "stored"]);
}

#[test]
fn link_to_a_lab_opens_the_same_file() {
    let files = Browser::default().tab().files;
    let file = template("raft-lab");

    assert_eq!(files.open(&file.address()).unwrap().file, file);
}

#[test]
fn invalid_address_is_refused_with_its_reason() {
    let files = Browser::default().tab().files;
    let truncated = &template("raft-lab").address()[..99];
    let too_many_lines = template("raft-lab").with_text("\r".repeat(9_000)).address();

    assert_eq!(files.open(truncated).err(), Some(OpenFileError::Link(Unreadable::Damaged)));
    assert_eq!(files.open(&too_many_lines).err(), Some(OpenFileError::TooLong));
    assert_eq!(files.open("file/7").err(), Some(OpenFileError::NotFound));
    assert_eq!(files.open("elephant").err(), Some(OpenFileError::UnknownTemplate));
}
