//! Names two stores by what sets them apart.

use kvs_process::store::{Catalog, ClusterConfig};

use crate::model::zoo::parts::StoreType;

/// Returns the stores' own titles if these differ. Otherwise, returns a part or an option in which the stores do.
pub(super) fn titles([first, second]: [&ClusterConfig; 2], catalog: &Catalog) -> [String; 2] {
    let title = |config: &ClusterConfig, other: &ClusterConfig| {
        if config.name() != other.name() {
            return Some(config.info().title.to_owned());
        }
        let types = StoreType::from_config(config, catalog).zip(StoreType::from_config(other, catalog));
        let part = types.and_then(|(own, other)| own.difference_from(&other));
        part.or_else(|| {
            let mut differing = config.changes_since(other);
            let (option, value) = differing.next()?;
            Some(match differing.count() {
                0 => format!("{}={value}", option.name),
                more => format!("{}={value} and {more} more", option.name),
            })
        })
    };
    match title(first, second).zip(title(second, first)) {
        Some((first, second)) => [first, second],
        None => ["store 1".into(), "store 2".into()],
    }
}
