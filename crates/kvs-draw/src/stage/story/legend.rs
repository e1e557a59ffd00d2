//! Selects the legend of a cluster whose servers are only dots.

use kvs_layout::Style;
use kvs_layout::cluster::{Piece, Row};
use kvs_process::process::Server;

use crate::stage::rumor::RumorState;
use crate::stage::servers::rumor;
use crate::stage::view::ClusterView;
use crate::vocabulary::plain;

/// Returns the legend of a rumor, and says how many servers have the latest write.
pub(super) fn of_dots(view: &ClusterView<'_>) -> Vec<Row> {
    let entries = [
        (RumorState::Unheard, "hasn't heard", "haven't heard"),
        (RumorState::Spreading, "spreads it", "spread it"),
        (RumorState::Stopped, "has stopped", "have stopped"),
    ];
    let mut remarks = Vec::new();
    if let Some(news) = view.rumor() {
        for (state, singular, plural) in entries {
            let count = news.count(state);
            remarks.push(vec![
                rumor::sign(view, news, state),
                Piece::Words(count.to_string(), Style::LABEL),
                Piece::Words(if count == 1 { singular } else { plural }.into(), Style::SMALL),
            ]);
        }
    }
    if view.config.shard_size().is_none_or(|size| size == 1) {
        remarks.extend(count_copies(view).map(|words| vec![Piece::Words(words, Style::SMALL)]));
    }
    remarks
}

/// Says how many running servers have the value that was last put under the latest key, if any has.
fn count_copies(view: &ClusterView<'_>) -> Option<String> {
    let key = view.latest_key?;
    let value = view.recent_writes.latest_to(key)?.value.as_ref()?;
    let running = view.servers.iter().filter(|id| view.world.is_up(**id));
    let servers = running.filter_map(|id| view.world.node(*id).as_server());
    let has_value = |server: &&Server| server.read(key).values().is_some_and(|values| values.contains(value));
    let copies = servers.filter(has_value).count();
    let entry = format!("{} = {}", plain(key.as_str()), plain(value.as_str()));
    (copies > 0).then(|| format!("{copies} of {} have {entry}", view.servers.len()))
}
