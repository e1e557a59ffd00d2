//! The reader's files in the [`Workshop`]: the menu that opens them, and the drawer that manages the open file.
//!
//! Every change is saved to the browser's local storage at once. A template or a file from a link becomes one of the
//! reader's saved files with the first change.

use std::cell::RefCell;

use js_sys::Date;
use kvs_lesson::workshop::{BrowserStorage, FileOrigin, OpenFile, SavedFile, SavedFiles, WorkshopFile, templates};
use wasm_bindgen::JsValue;
use yew::prelude::*;

use super::{Msg, Workshop};
use crate::ui::address::{page_url, replace_url};
use crate::ui::library;
use crate::ui::panels::file::{download, on_file_picked, read_text};
use crate::ui::panels::menu::menu;
use crate::ui::panels::workbench::widgets::{ShareButton, button, download_crate};
use crate::ui::panels::{field_value, open_list};
use crate::ui::saved::Area;

/// An imported file that is larger than this is rejected without being read.
const IMPORT_BYTES_MAX: f64 = 1e6;

thread_local! {
    /// The reader's files. They outlive the component, so that a file that couldn't be written to the storage is still
    /// there when the reader leaves the Workshop and comes back.
    static SAVED_FILES: RefCell<SavedFiles> = RefCell::new(SavedFiles::new(Box::new(LocalStorage), library()));
}

pub(super) fn with_saved_files<T>(work: impl FnOnce(&mut SavedFiles) -> T) -> T {
    SAVED_FILES.with_borrow_mut(work)
}

struct LocalStorage;

impl BrowserStorage for LocalStorage {
    fn keys(&self) -> Vec<String> {
        Area::Local.keys()
    }

    fn get(&self, key: &str) -> Option<String> {
        Area::Local.get(key)
    }

    fn set(&self, key: &str, value: Option<&str>) -> bool {
        let Some(storage) = Area::Local.storage() else {
            return false;
        };
        match value {
            Some(value) => storage.set_item(key, value).is_ok(),
            None => storage.remove_item(key).is_ok(),
        }
    }
}

/// Something that the reader does with the open file as a whole.
#[derive(Clone)]
pub enum FileCommand {
    Rename(String),
    /// Selects, by name, the lab whose tests the file must pass. If no lab has this name, the file is tested against
    /// the guarantees that its own code claims.
    SetLab(String),
    Duplicate,
    Delete,
    /// Undoes `Delete`.
    Restore,
    Download,
    DownloadCrate,
    /// Opens and saves a file that has been read from the reader's disk.
    Import(WorkshopFile),
    /// Tells the reader why a file from the disk can't be opened.
    RejectImport(String),
}

impl Workshop {
    pub(super) fn run_file_command(&mut self, command: FileCommand) {
        let mut file = self.open.file.clone();
        match command {
            FileCommand::Rename(name) => self.save(file.with_name(&name)),
            FileCommand::SetLab(lab) => {
                file.lab = kvs_lesson::lab::find(&lab).map(|lab| lab.name.into());
                // Reopen the file to discard the results of the previous tests.
                self.open_file(self.open.clone());
                self.save(file);
                self.tab = self.default_tab();
            }
            FileCommand::Duplicate => self.add_file(file.with_name(&format!("copy_of_{}", self.open.file.name()))),
            FileCommand::Delete => {
                with_saved_files(|saved| saved.delete(&mut self.open));
                self.open_file(self.open.clone());
            }
            FileCommand::Restore => self.save(file),
            FileCommand::Download => download(file.name(), &file.text),
            FileCommand::DownloadCrate => download_crate(&file),
            FileCommand::Import(mut imported) => {
                imported.lab = file.lab;
                self.add_file(imported);
            }
            FileCommand::RejectImport(reason) => {
                self.tools.notice = Some(reason);
                self.is_drawer_open = false;
            }
        }
    }

    fn add_file(&mut self, file: WorkshopFile) {
        self.open_file(OpenFile {
            file: file.clone(),
            origin: FileOrigin::Imported,
        });
        self.save(file);
    }

    /// Saves `file` as the new state of the open file.
    pub(super) fn save(&mut self, file: WorkshopFile) {
        #[expect(clippy::cast_possible_truncation, reason = "a date has whole milliseconds")]
        let now_ms = Date::now() as u64;
        let old_origin = self.open.origin;
        self.tools.notice = with_saved_files(|saved| saved.save(&mut self.open, file, now_ms)).map(String::from);

        // If the file has been given a new ID, put that ID into the URL, so that a reload opens the same file.
        if let FileOrigin::Saved(id) = self.open.origin
            && self.open.origin != old_origin
        {
            replace_url(&saved_file_url(id));
        }
    }

    fn file_button(&self, label: &str, testid: &'static str, command: FileCommand) -> Html {
        button(label, testid, Some(self.on_click(move || Msg::File(command.clone()))))
    }

    /// Says where the file comes from, and links to a saved file with the same name or lab, if there is one.
    pub(super) fn origin_note(&self) -> Html {
        let text = match self.open.origin {
            FileOrigin::Saved(_) => return "Your file. Ctrl+Space shows completions.".into(),
            FileOrigin::Deleted => {
                let undo = self.file_button("Undo", "restore-file", FileCommand::Restore);
                return html! { <>{ "This file was deleted. " }{ undo }</> };
            }
            FileOrigin::Template => "Change anything, and this becomes a file of your own. ",
            FileOrigin::Imported => "The Workshop saves this file once you change it. ",
        };

        let is_related = |SavedFile { file, .. }: &SavedFile| {
            file.name() == self.open.file.name() || (file.lab.is_some() && file.lab == self.open.file.lab)
        };
        let related = with_saved_files(|saved| saved.files()).into_iter().find(is_related);
        let back = related.map(|SavedFile { id, file, .. }| {
            html! { <a href={saved_file_url(id)} data-testid="own-file">{ format!("Back to my {}", file.name()) }</a> }
        });
        html! { <>{ text }{ back }</> }
    }

    /// Renders a menu of the saved files and the templates, with a heading above each group.
    pub(super) fn file_menu(&self) -> Html {
        let mut items = Vec::new();
        let mut current_group = "";
        let mut add = |group: &'static str, href: String, file: &WorkshopFile, detail: &str| {
            if group != current_group {
                current_group = group;
                items.push(html! { <p>{ group }</p> });
            }
            items.push(html! { <a class="button" {href}><code>{ file.name() }</code><small>{ detail }</small></a> });
        };

        for SavedFile { id, edited_ms, file } in with_saved_files(|saved| saved.files()) {
            let date = Date::new(&(edited_ms as f64).into()).to_locale_string("default", &JsValue::UNDEFINED);
            add("Your files", saved_file_url(id), &file, &String::from(date));
        }
        for template in templates(library()) {
            add(
                template.group,
                format!("#workshop/{}", template.address()),
                &template.file,
                template.title,
            );
        }
        menu(
            "files",
            "opens",
            self.open.file.name().into(),
            items.into_iter().collect(),
        )
    }

    pub(super) fn file_drawer(&self) -> Html {
        let file = &self.open.file;
        let link = format!("{}#workshop/{}", page_url(), file.address());

        let on_command = self.link.callback(Msg::File);
        let on_rename = on_command.reform(|event: Event| FileCommand::Rename(field_value(&event)));
        let on_import = on_file_picked(move |chosen| import(&chosen, on_command.clone()));

        let mut buttons = vec![
            self.file_button("Download the file", "download-code", FileCommand::Download),
            self.file_button("Download as a crate", "download-crate", FileCommand::DownloadCrate),
            self.file_button("Duplicate", "duplicate-file", FileCommand::Duplicate),
        ];
        if matches!(self.open.origin, FileOrigin::Saved(_)) {
            buttons.push(self.file_button("Delete", "delete-file", FileCommand::Delete));
        }

        html! {
            <div class="bench-drawer">
                <ShareButton {link} />
                { for buttons }
                <label>{ "Name" }<input type="text" value={file.name().to_owned()} onchange={on_rename} /></label>
                <label>{ "Tests" }{ self.lab_select() }</label>
                <label>{ "Open" }<input type="file" accept=".rs" onchange={on_import} /></label>
            </div>
        }
    }

    fn lab_select(&self) -> Html {
        let current_lab = self.open.file.lab.as_deref().unwrap_or_default();
        let option = |value: &'static str, label: &str| {
            html! { <option {value} selected={value == current_lab}>{ label }</option> }
        };
        let lab_options = kvs_lesson::lab::LABS.map(|lab| option(lab.name, &format!("The {} lab", lab.title)));
        let onchange = self
            .link
            .callback(|event: Event| Msg::File(FileCommand::SetLab(field_value(&event))));

        html! {
            <select {onchange} onkeydown={open_list}>
                { option("", "The file's own claims") }
                { for lab_options }
            </select>
        }
    }
}

fn saved_file_url(id: u64) -> String {
    format!("#workshop/file/{id}")
}

/// Reads a file from the reader's disk in the background, and sends the result to `on_command`.
fn import(chosen: &web_sys::File, on_command: Callback<FileCommand>) {
    if chosen.size() > IMPORT_BYTES_MAX {
        on_command.emit(FileCommand::RejectImport(
            "That file is too long for this editor.".into(),
        ));
        return;
    }

    let name = chosen.name();
    read_text(chosen, move |text| {
        let command = match text.map(|text| WorkshopFile::new(&name, &text)) {
            Some(Ok(file)) => FileCommand::Import(file),
            Some(Err(error)) => FileCommand::RejectImport(error.to_string()),
            None => FileCommand::RejectImport("That file can't be read.".into()),
        };
        on_command.emit(command);
    });
}
