//! The program of the page, which shows the store at `#hydro`.

use kvs_zoo::prelude::*;

fn main() -> Result<(), Error> {
    let info = StoreInfo { title: "Gossip, written with Hydro", ..StoreInfo::named("hydro") };
    let mut stores = kvs_zoo::catalog::built_in();
    stores.push(kvs_hydro::store().into_store(info)?);
    kvs_web::ui::start(stores);
    Ok(())
}
