//! The program of the page.

fn main() {
    kvs_page::start(kvs_book::stores());
}
