//! The program of the page, of `<kvs-zoo>` and of their workers.

use kvs_web::model::workshop::Programs;

fn main() {
    kvs_web::model::workbench::lattice::install(&kvs_book::lattices::LISTINGS);
    kvs_web::model::workshop::install(Programs { all: kvs_book::programs, with_listing: kvs_book::program_with });
    kvs_web::ui::start(kvs_book::stores());
}
