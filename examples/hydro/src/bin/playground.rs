//! Starts the playground in the browser, with the Hydro store added at the address `#hydro`.

use kvs_zoo::Error;
use kvs_zoo::catalog::{self, StoreInfo};

fn main() -> Result<(), Error> {
    let info = StoreInfo {
        title: "Gossip, written with Hydro",
        ..StoreInfo::named("hydro")
    };
    let store = kvs_hydro::store().into_store(info)?;
    kvs_web::ui::start(catalog::built_in().with([store])?);
    Ok(())
}
