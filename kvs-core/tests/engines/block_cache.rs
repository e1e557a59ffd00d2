//! A real directory caches blocks, but never returns those of a file that it has replaced.

use kvs_core::storage::engine::{Directory, Files};
use kvs_process::disk::frame::framed;

fn first_block(directory: &Directory) -> Option<Vec<u8>> {
    let length = u32::try_from(framed(b"old").len()).unwrap();
    let block = directory.read_block("table", 0, length).unwrap();
    block.map(|body| body.to_vec())
}

/// Returns the first block of a file that was read once, and then changed.
fn first_block_after(change: impl FnOnce(&mut Directory)) -> Option<Vec<u8>> {
    let temp = tempfile::tempdir().unwrap();
    let mut directory = Directory::open(temp.path()).unwrap();
    directory.append("table", &framed(b"old")).unwrap();
    assert_eq!(first_block(&directory), Some(b"old".into()));

    change(&mut directory);

    first_block(&directory)
}

#[test]
fn rewritten_file_has_its_new_block() {
    let block = first_block_after(|directory| {
        directory.truncate("table").unwrap();
        directory.append("table", &framed(b"new")).unwrap();
    });

    assert_eq!(block, Some(b"new".into()));
}

#[test]
fn file_that_another_has_replaced_has_the_others_block() {
    let block = first_block_after(|directory| {
        directory.append("other", &framed(b"new")).unwrap();
        directory.rename("other", "table").unwrap();
    });

    assert_eq!(block, Some(b"new".into()));
}

#[test]
fn removed_file_has_no_block() {
    assert_eq!(first_block_after(|directory| directory.remove("table").unwrap()), None);
}
