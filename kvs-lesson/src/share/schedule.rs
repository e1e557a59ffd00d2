//! Links that contain a whole schedule, such as a scene: `schedule/3.` is followed by a checksum and the packed text.

use kvs_process::routing::RoutingOptions;
use kvs_process::store::Catalog;

use super::payload::{self, CHECKSUM_CHARS, checksum};
use super::{FAILOVER_VERSION, LENGTH_MAX, ShareError, VERSION, parse_version};

/// The beginning of an address fragment that contains a schedule.
pub const SCHEDULE_PREFIX: &str = "schedule/";
/// The longest schedule in a link, in bytes.
const SCHEDULE_MAX: usize = 1_000_000;

/// Returns the address fragment for a scene.
pub fn encode_schedule(text: &str) -> String {
    let packed = payload::pack(text.as_bytes());
    format!("{SCHEDULE_PREFIX}{VERSION}.{}{packed}", checksum(text))
}

/// Reverses [`encode_schedule`]. `code` is the URL fragment without its `schedule/` prefix. Anything from the first `&`
/// on is ignored.
pub fn decode_schedule(code: &str, catalog: &Catalog) -> Result<String, ShareError> {
    let code = code.split('&').next().unwrap_or_default();
    // Until version 2, these links didn't name their version.
    let (version, code) = code.split_once('.').unwrap_or(("2", code));
    let version = parse_version(version).map_err(|error| match error {
        ShareError::LaterVersion => error,
        _ => ShareError::Damaged,
    })?;
    let (sum, packed) = code.split_at_checked(CHECKSUM_CHARS).ok_or(ShareError::Damaged)?;
    if packed.len() > LENGTH_MAX {
        return Err(ShareError::TooLong);
    }

    let bytes = payload::unpack(packed, SCHEDULE_MAX)?;
    let text = String::from_utf8(bytes).map_err(|_| ShareError::Damaged)?;
    if checksum(&text) != sum {
        return Err(ShareError::Damaged);
    }
    if version >= FAILOVER_VERSION {
        return Ok(text);
    }
    let lines = text.split_inclusive('\n');
    Ok(lines.map(|line| with_sticky_routing(line, catalog)).collect())
}

/// Adds `routing=sticky` to a `zoo` line whose clients would otherwise fail over. Returns any other line as it is.
fn with_sticky_routing(line: &str, catalog: &Catalog) -> String {
    let statement = line.split('#').next().unwrap_or_default().trim_end();
    let mut words = statement.split_whitespace();
    let fails_over = words.next() == Some("zoo")
        && (words.next().and_then(|name| catalog.find(name)))
            .is_some_and(|store| store.config().routing == RoutingOptions::Failover)
        && !words.any(|option| option.to_ascii_lowercase().starts_with("routing="));
    if fails_over {
        format!("{statement} routing=sticky{}", &line[statement.len()..])
    } else {
        line.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decode(code: &str) -> Result<String, ShareError> {
        decode_schedule(code, &kvs_core::catalog::built_in())
    }

    #[test]
    fn a_link_contains_the_schedule_of_a_scene() {
        let text = "zoo replicated\nsay \"¿Qué pasa?\"";
        let link = encode_schedule(text);
        let code = link.strip_prefix("schedule/").expect("a schedule");

        assert_eq!(decode(code), Ok(text.into()));
        assert_eq!(decode(&code[..code.len() - 1]), Err(ShareError::Damaged));
        assert_eq!(decode(""), Err(ShareError::Damaged));
        assert_eq!(decode("99.anything"), Err(ShareError::LaterVersion));
    }

    #[test]
    fn a_link_without_a_version_keeps_the_routing_of_its_time() {
        for (text, expected) in [
            ("zoo abd # why\nrun 1s", "zoo abd routing=sticky # why\nrun 1s"),
            ("zoo abd routing=round-robin", "zoo abd routing=round-robin"),
            ("zoo raft", "zoo raft"),
        ] {
            let link = encode_schedule(text);
            let (_, code) = link.split_once('.').expect("a version");

            assert_eq!(decode(code), Ok(expected.into()));
        }
    }
}
