//! Which views are valid. A view lists the shards of a store, each with its name and its servers.

use kvs_process::routing::view::{Shard, ShardName, ViewError};

use super::{shard, view};

#[test]
fn one_bad_shard_makes_a_view_invalid() {
    for (third, error) in [
        (shard("A", &[2]), ViewError::SameName),
        (shard("C", &[0]), ViewError::DuplicateNode),
        (shard("C", &[]), ViewError::EmptyShard),
    ] {
        let view = view(1, &[shard("A", &[0]), shard("B", &[1]), third]);

        assert_eq!(view.validate(), Err(error));
    }
}

#[test]
fn view_has_at_most_64_shards() {
    let shards: Vec<Shard> = (0..65).map(|node| shard(&format!("S{node}"), &[node])).collect();

    assert_eq!(view(1, &shards[..64]).validate(), Ok(()));
    assert_eq!(view(1, &shards).validate(), Err(ViewError::TooManyShards));
}

#[test]
fn shard_name_may_have_digits_hyphens_and_underscores() {
    let name = ShardName::new("eu-west_1");

    assert_eq!(name.as_ref().map(ShardName::as_str), Some("eu-west_1"));
}

#[test]
fn shard_name_must_be_one_short_word() {
    for name in ["", "eu west", &"a".repeat(ShardName::CHARS_MAX + 1)] {
        assert_eq!(ShardName::new(name), None, "{name:?}");
    }
}
