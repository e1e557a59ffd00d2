//! The entry point of the playground, of the `<kvs-zoo>` element, and of their web workers.

fn main() {
    kvs_web::ui::start(kvs_book::library());
}
