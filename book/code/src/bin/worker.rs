//! The program of the page's background workers.

fn main() {
    kvs_worker::start(kvs_book::stores());
}
