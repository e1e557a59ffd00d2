//! The reader's files: their menu, saving, and the ways in and out of the page.

use std::cell::RefCell;

use js_sys::{Date, Object};
use kvs_lesson::workshop::{BrowserStorage, FileOrigin, OpenFile, SavedFile, SavedFiles, WorkshopFile, templates};
use wasm_bindgen::JsValue;
use yew::prelude::*;

use super::{Msg, Workshop};
use crate::ui::library;
use crate::ui::panels::file::{FileInput, download, read_text};
use crate::ui::panels::menu::menu;
use crate::ui::panels::workbench::address;
use crate::ui::panels::workbench::tools::{ShareButton, button, download_crate};
use crate::ui::panels::{open_list, value_of};
use crate::ui::saved::local_storage;

/// A larger file isn't even read.
const BYTES_MAX: f64 = 1e6;

thread_local! {
    /// It outlasts the component, because it has the files that the storage has refused.
    static SHELF: RefCell<SavedFiles> = RefCell::new(SavedFiles::new(Box::new(LocalStorage), library()));
}

pub(super) fn with_shelf<T>(work: impl FnOnce(&mut SavedFiles) -> T) -> T {
    SHELF.with_borrow_mut(work)
}

struct LocalStorage;

impl BrowserStorage for LocalStorage {
    fn keys(&self) -> Vec<String> {
        local_storage()
            .map(|memory| Object::keys(&memory).iter().filter_map(|key| key.as_string()).collect())
            .unwrap_or_default()
    }

    fn get(&self, key: &str) -> Option<String> {
        local_storage()?.get_item(key).ok()?
    }

    fn set(&self, key: &str, value: Option<&str>) -> bool {
        let Some(memory) = local_storage() else { return false };
        value.map_or_else(|| memory.remove_item(key), |value| memory.set_item(key, value)).is_ok()
    }
}

#[derive(Clone)]
pub enum Change {
    Rename(String),
    /// The lab with this name judges the file. With any other name, none does.
    Judge(String),
    Duplicate,
    Delete,
    Restore,
    Download,
    DownloadCrate,
    /// A file of the reader's disk has been read.
    Import(Result<WorkshopFile, &'static str>),
}

impl Workshop {
    pub(super) fn change(&mut self, change: Change) {
        let mut file = self.open.file.clone();
        match change {
            Change::Rename(name) => self.save(file.named(&name)),
            Change::Judge(lab) => {
                file.lab = kvs_lesson::lab::find(&lab).map(|lab| lab.name.into());
                self.show(self.open.clone());
                self.save(file);
                self.side = self.first_side();
            }
            Change::Duplicate => self.add(file.named(&format!("copy_of_{}", self.open.file.name()))),
            Change::Delete => {
                with_shelf(|shelf| shelf.delete(&mut self.open));
                self.show(self.open.clone());
            }
            Change::Restore => self.save(file),
            Change::Download => download(file.name(), &file.text),
            Change::DownloadCrate => download_crate(&file),
            Change::Import(Ok(mut imported)) => {
                imported.lab = file.lab;
                self.add(imported);
            }
            Change::Import(Err(why)) => (self.tools.notice, self.shows_more) = (Some(why.into()), false),
        }
    }

    fn add(&mut self, file: WorkshopFile) {
        self.show(OpenFile { file: file.clone(), origin: FileOrigin::Outside });
        self.save(file);
    }

    /// Saves a change, and lets the address name the file, so that a reload comes back to it.
    pub(super) fn save(&mut self, file: WorkshopFile) {
        #[expect(clippy::cast_possible_truncation, reason = "a date has whole milliseconds")]
        let (before, now_ms) = (self.open.origin, Date::now() as u64);
        self.tools.notice = with_shelf(|shelf| shelf.save(&mut self.open, file, now_ms)).map(String::from);
        if let FileOrigin::Shelf(id) = self.open.origin
            && self.open.origin != before
            && let Some(history) = web_sys::window().and_then(|window| window.history().ok())
        {
            // A page may forbid changes of its address. The menu still has the file.
            let _refused = history.replace_state_with_url(&JsValue::TRUE, "", Some(&address_of(id)));
        }
    }

    fn file_button(&self, label: &str, testid: &'static str, change: Change) -> Html {
        button(label, testid, Some(self.on(move || Msg::File(change.clone()))))
    }

    /// Says where the file comes from, and offers the way back to the reader's own.
    pub(super) fn origin(&self) -> Html {
        let words = match self.open.origin {
            FileOrigin::Shelf(_) => return "Your file. Ctrl+Space shows completions.".into(),
            FileOrigin::Deleted => {
                let undo = self.file_button("Undo", "restore-file", Change::Restore);
                return html! { <>{ "This file was deleted. " }{ undo }</> };
            }
            FileOrigin::Template => "Change anything, and this becomes a file of your own. ",
            FileOrigin::Outside => "The Workshop saves this file once you change it. ",
        };
        let is_related = |SavedFile { file, .. }: &SavedFile| {
            file.name() == self.open.file.name() || (file.lab.is_some() && file.lab == self.open.file.lab)
        };
        let own = with_shelf(|shelf| shelf.files()).into_iter().find(is_related);
        let back = own.map(|SavedFile { id, file, .. }| {
            html! { <a href={address_of(id)} data-testid="own-file">{ format!("Back to my {}", file.name()) }</a> }
        });
        html! { <>{ words }{ back }</> }
    }

    pub(super) fn file_menu(&self) -> Html {
        let (mut items, mut last_group) = (Vec::new(), "");
        let mut add = |group: &'static str, href: String, file: &WorkshopFile, words: &str| {
            if std::mem::replace(&mut last_group, group) != group {
                items.push(html! { <p>{ group }</p> });
            }
            items.push(html! { <a class="button" {href}><code>{ file.name() }</code><small>{ words }</small></a> });
        };
        for SavedFile { id, edited_ms, file } in with_shelf(|shelf| shelf.files()) {
            let date = Date::new(&(edited_ms as f64).into()).to_locale_string("default", &JsValue::UNDEFINED);
            add("Your files", address_of(id), &file, &String::from(date));
        }
        for template in templates(library()) {
            add(template.group, format!("#workshop/{}", template.address()), &template.file, template.title);
        }
        menu("files", "opens", self.open.file.name().into(), items.into_iter().collect())
    }

    pub(super) fn more(&self) -> Html {
        let (file, on_change) = (&self.open.file, self.link.callback(Msg::File));
        let link = format!("{}#workshop/{}", address().split('#').next().unwrap_or_default(), file.address());
        let rename = on_change.reform(|event: Event| Change::Rename(value_of(&event)));
        let judge = on_change.reform(|event: Event| Change::Judge(value_of(&event)));
        let FileInput { onchange, .. } = FileInput::new(move |chosen| import(&chosen, on_change.clone()));
        let option = |value: &'static str, label: &str| {
            html! { <option {value} selected={file.lab.as_deref().unwrap_or_default() == value}>{ label }</option> }
        };
        let mut buttons = vec![
            self.file_button("Download the file", "download-code", Change::Download),
            self.file_button("Download as a crate", "download-crate", Change::DownloadCrate),
            self.file_button("Duplicate", "duplicate-file", Change::Duplicate),
        ];
        if matches!(self.open.origin, FileOrigin::Shelf(_)) {
            buttons.push(self.file_button("Delete", "delete-file", Change::Delete));
        }
        html! {
            <div class="bench-drawer">
                <ShareButton {link} />
                { for buttons }
                <label>{ "Name" }<input type="text" value={file.name().to_owned()} onchange={rename} /></label>
                <label>{ "Tests" }
                    <select onchange={judge} onkeydown={open_list}>
                        { option("", "The file's own claims") }
                        { for kvs_lesson::lab::LABS.map(|lab| option(lab.name, &format!("The {} lab", lab.title))) }
                    </select>
                </label>
                <label>{ "Open" }<input type="file" accept=".rs" {onchange} /></label>
            </div>
        }
    }
}

fn address_of(id: u64) -> String {
    format!("#workshop/file/{id}")
}

fn import(chosen: &web_sys::File, on_change: Callback<Change>) {
    if chosen.size() > BYTES_MAX {
        return on_change.emit(Change::Import(Err("That file is too long for this editor.")));
    }
    let name = chosen.name();
    read_text(chosen, move |text| {
        on_change.emit(Change::Import(
            text.ok_or("That file can't be read.").and_then(|text| WorkshopFile::new(&name, &text)),
        ));
    });
}
