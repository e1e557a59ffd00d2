//! Collects the texts of the page in one file: the lessons and challenges with their order, and what the front page
//! shows. Each text follows a line with its name. The file's name contains a hash of the contents. The program gets
//! this name from `KVS_TEXTS`.

use std::error::Error;
use std::fmt::Write;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{env, fs};

fn main() -> Result<(), Box<dyn Error>> {
    if env::var("CARGO_CFG_TARGET_FAMILY")? == "wasm" {
        // Browsers ignore debug information, and it slows down every tool that runs after the linker.
        println!("cargo::rustc-link-arg-bins=--strip-debug");
    }
    let crate_folder = PathBuf::from(env::var("CARGO_MANIFEST_DIR")?);
    let (lessons, front) = (crate_folder.join("../book/lessons").canonicalize()?, crate_folder.join("src/ui/front"));
    let mut files = vec![("order".to_owned(), lessons.join("order.txt"))];
    files.extend(["surveyed", "uses"].map(|name| (name.to_owned(), front.join(name).with_extension("txt"))));
    for (shelf, folder) in [("lessons", lessons.clone()), ("levels", lessons.join("levels"))] {
        files.extend(in_order(&folder)?.into_iter().map(|(file, path)| (format!("{shelf}/{file}"), path)));
    }
    let mut texts = String::new();
    for (name, path) in files {
        write!(texts, "\n=== {name}\n{}", fs::read_to_string(path)?.trim_end())?;
    }
    let mut hash = DefaultHasher::new();
    texts.hash(&mut hash);
    let name = format!("texts-{:016x}.txt", hash.finish());
    let out = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(out.join(&name), texts)?;
    println!("cargo::rustc-env=KVS_TEXTS={name}");
    println!("cargo::rerun-if-changed={}", lessons.display());
    println!("cargo::rerun-if-changed={}", front.display());
    Ok(())
}

/// The lessons of a folder, by their file names without the extension. Fails unless `order.txt` lists exactly
/// these files.
fn in_order(folder: &Path) -> Result<Vec<(String, PathBuf)>, Box<dyn Error>> {
    let list = fs::read_to_string(folder.join("order.txt"))?;
    let names: Vec<&str> =
        list.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|ending| ending == "kvs") {
            let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            files.push((name, path));
        }
    }
    if let Some(name) = names.iter().find(|name| files.iter().all(|(file, _)| file != *name)) {
        return Err(format!("{}/order.txt lists `{name}`, but there is no {name}.kvs", folder.display()).into());
    }
    if let Some((file, _)) = files.iter().find(|(file, _)| !names.contains(&file.as_str())) {
        return Err(format!("add `{file}` to {}/order.txt", folder.display()).into());
    }
    files.sort_by_key(|(file, _)| names.iter().position(|name| name == file));
    Ok(files)
}
