//! The known runs that several tests replay: the files in `tests/schedules`, and those directly in
//! `book/src/scenes`. The scenes in its subfolders can use the book's own stores, so `kvs-book` tests them.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// Returns the text of each schedule, by its file name without the extension.
pub(crate) fn schedules() -> BTreeMap<String, String> {
    let mut schedules = BTreeMap::new();
    for folder in ["../../book/src/scenes", "tests/schedules"] {
        let entries = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)).expect("a folder");
        let paths = entries.map(|entry| entry.expect("a file").path());
        for path in paths.filter(|path| path.extension().is_some_and(|extension| extension == "kvs")) {
            let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
            let other = schedules.insert(name, fs::read_to_string(&path).expect("text"));
            assert!(
                other.is_none(),
                "{}: another schedule has the same name",
                path.display()
            );
        }
    }
    assert!(schedules.len() > 100, "too few schedules: {}", schedules.len());
    schedules
}
