//! The program of the page, which shows the store at `#hydro`.

use kvs_zoo::Error;
use kvs_zoo::catalog::{self, StoreInfo};

fn main() -> Result<(), Error> {
    let info = StoreInfo { title: "Gossip, written with Hydro", ..StoreInfo::named("hydro") };
    let store = kvs_hydro::store().into_store(info)?;
    kvs_web::ui::start(catalog::built_in().with([store])?);
    Ok(())
}
