//! Which options of primary-backup replication are valid, and which servers they call for.

use crate::helpers::config;

#[test]
fn two_to_five_replicas_get_one_more_server_as_their_view_service() {
    for (replicas, servers) in [("2", 3), ("5", 6)] {
        let config = config("primary-backup", &[("replicas", replicas)]);

        assert_eq!(config.servers, servers, "{replicas} replicas");
        assert_eq!(config.validate(), Ok(()), "{replicas} replicas");
    }
}

#[test]
fn external_views_need_no_view_service() {
    let config = config("primary-backup", &[("replicas", "5"), ("views", "external")]);

    assert_eq!(config.servers, 5);
    assert!(!config.has_view_service());
}

#[test]
fn six_replicas_are_too_many() {
    let config = config("primary-backup", &[("views", "external"), ("replicas", "6")]);

    assert_eq!(
        config.validate().unwrap_err().to_string(),
        "a primary-backup store needs 2 to 5 replicas besides the view service, not 6"
    );
}
