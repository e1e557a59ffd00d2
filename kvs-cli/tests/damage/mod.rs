//! Files are damaged while a server is off. The server must not begin as if it had never had their data.

mod cluster;
mod single_server;

use std::fs;
use std::path::Path;

use crate::servers::{Result, place_of};

/// Changes the content of a file. None: the file is removed.
type Damage = fn(Vec<u8>) -> Option<Vec<u8>>;

fn damage_file(path: &Path, damage: Damage) -> Result<()> {
    match damage(fs::read(path)?) {
        Some(content) => fs::write(path, content)?,
        None => fs::remove_file(path)?,
    }
    Ok(())
}

fn zero_last_block(mut content: Vec<u8>) -> Option<Vec<u8>> {
    let last_block = content.len().saturating_sub(1) / 4_096 * 4_096;
    content[last_block..].fill(0);
    Some(content)
}

/// Flips one bit of a text in a server's files: `2222` becomes `3222`, and the other way around.
fn flip_bit(folder: &Path, text: &str) -> Result<()> {
    let (path, place) = place_of(folder, text)?.ok_or("the text is in no file")?;
    let mut content = fs::read(&path)?;
    content[place] ^= 1;
    Ok(fs::write(path, content)?)
}
