//! The program of the page, of `<kvs-zoo>` and of their workers.

fn main() {
    kvs_web::ui::start(kvs_book::library());
}
