//! The program of the page, of `<kvs-zoo>` and of their workers.

fn main() {
    kvs_web::model::workbench::lattice::install(&kvs_book::lattices::LISTINGS);
    kvs_web::model::workshop::install(kvs_book::programs);
    kvs_web::ui::start(kvs_book::stores());
}
