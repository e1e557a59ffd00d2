//! A mergeable map keeps a tombstone for each removed key, until it is told to forget it.

use kvs_core::lattice::{MapUnionWithTombstones, Max};

use super::assert_join;

#[test]
fn merge_removes_only_the_key_with_a_tombstone() {
    let mut written = MapUnionWithTombstones::default();
    written.insert('a', Max(1));
    written.insert('b', Max(1));
    let mut removed = MapUnionWithTombstones::default();
    removed.remove('a');
    let mut join = written.clone();
    join.remove('a');

    assert_join(&written, &removed, &join);
}

#[test]
fn map_can_forget_a_tombstone() {
    let mut map = MapUnionWithTombstones::<_, Max<u32>>::default();
    map.remove('a');

    map.forget(&'a');

    assert!(map.tombstones().is_empty(), "{map:?}");
}
