//! Which requests a client sends, and to which server.

mod redirects;
mod retries;
mod shard_maps;
mod split_reads;
mod traffic;
