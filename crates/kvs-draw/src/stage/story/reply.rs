//! Words what has come of a request. It is the largest text on its card. If the client is mistaken about it, the truth is.

use std::fmt;

use kvs_layout::cluster::{Piece, Row};
use kvs_layout::{Icon, Style};
use kvs_player::is_open_traffic;
use kvs_process::client::ClientNode;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, KVSResponse, Outcome, Value};
use kvs_sim::Operation;
use kvs_sim::check::{AnomalyKind, all_lost_writes};

use crate::colors::{BAD_HUE, GOOD_HUE, Hue, MUTED_HUE};
use crate::stage::view::ClusterView;
use crate::vocabulary::{plain, values_words};

/// How many operations are searched for a person's previous one.
const OPERATIONS_MAX: usize = 5_000;

#[derive(Default)]
pub(super) struct Reply {
    /// A small word in front.
    verb: Option<&'static str>,
    words: String,
    hue: Hue,
    has_check: bool,
    remark: Option<(String, Hue)>,
    /// How many of her later requests wait for this one.
    queued: usize,
}

impl Reply {
    /// `number` is that of the operation in the history.
    pub(super) fn to(view: &ClusterView<'_>, number: usize, operation: &Operation) -> Self {
        let Some(ended) = &operation.ended else {
            return Self {
                queued: view.player.waiting_calls(operation.client()),
                ..Self::new("waits…", MUTED_HUE)
            };
        };
        let response = match &ended.outcome {
            Outcome::Ok(response) => response,
            Outcome::Unavailable => return Self::new("no reply", BAD_HUE),
            Outcome::Maybe | Outcome::MaybeClosed => return Self::unknown(),
        };

        let anomaly = anomaly_of(view, number);
        let is_wrong = anomaly == Some(AnomalyKind::WrongAnswer);
        let client = view.world.node(operation.client()).as_client();
        let is_uncommitted = client.is_some_and(ClientNode::is_in_transaction) && !operation.op().puts().is_empty();
        if response.refusal().is_some() {
            Self::new("refused", Hue::None)
        } else if anomaly == Some(AnomalyKind::LostWrite) || is_lost(view, operation) {
            Self::new("lost", BAD_HUE).with_remark("although confirmed", BAD_HUE)
        } else if *operation.op() == KVSOperation::Transaction(TransactionOp::Abort) {
            Self::new("aborted", Hue::None)
        } else if is_uncommitted {
            Self::new("not committed", MUTED_HUE)
        } else if response.is_confirmation() && is_wrong {
            // A check mark would suggest that all is well.
            Self::new("went through", BAD_HUE)
        } else if response.is_confirmation() {
            Self::confirmed()
        } else {
            Self::with_data(view, number, operation, response, is_wrong)
        }
    }

    pub(super) fn unknown() -> Self {
        Self::new("no reply", BAD_HUE).with_remark("outcome unknown", MUTED_HUE)
    }

    pub(super) fn confirmed() -> Self {
        Self {
            has_check: true,
            ..Self::new("confirmed", GOOD_HUE)
        }
    }

    /// A `tight` row has smaller type, and no remark.
    pub(super) fn into_row(self, is_tight: bool) -> Row {
        let style = if is_tight || self.hue == MUTED_HUE {
            Style::BODY.bold()
        } else {
            Style::VALUE
        };
        let queue = self.queue();
        let mut row = Row::from_iter(self.verb.map(|verb| Piece::Words(verb.into(), Style::BODY)));
        row.push(Piece::Words(self.words, style.in_hue(self.hue)));
        row.extend(self.has_check.then_some(Piece::Icon(Icon::Check, self.hue)));
        if let Some((remark, hue)) = self.remark
            && !is_tight
        {
            row.push(Piece::Words(remark, Style::LABEL.in_hue(hue)));
        }
        row.extend(queue.map(|words| Piece::Words(words, Style::LABEL.in_hue(MUTED_HUE))));
        row
    }

    fn queue(&self) -> Option<String> {
        (self.queued > 0).then(|| format!("+{} queued", self.queued))
    }

    fn new(words: &str, hue: Hue) -> Self {
        Self {
            words: words.into(),
            hue,
            ..Self::default()
        }
    }

    fn with_remark(self, remark: &str, hue: Hue) -> Self {
        Self {
            remark: Some((remark.into(), hue)),
            ..self
        }
    }

    fn with_data(
        view: &ClusterView<'_>,
        number: usize,
        read: &Operation,
        response: &KVSResponse,
        is_wrong: bool,
    ) -> Self {
        let gets = |words: &str, hue| Self {
            verb: Some("gets"),
            ..Self::new(words, hue)
        };
        let (KVSOperation::Get(key), Some(values)) = (read.op(), response.values()) else {
            return gets(
                &plain(&response.to_string()),
                if is_wrong { BAD_HUE } else { Hue::None },
            );
        };
        let mut words = values_words(values);
        if let KVSResponse::GetAt(found) = response {
            words += &view.version_suffix(found.version);
        }
        // A single server would never give several values, but a store that keeps them does so on purpose.
        match values {
            [_] if !is_wrong && is_plain_read(view, response) && is_out_of_date(view, read, values) => {
                return gets(&words, BAD_HUE).with_remark("out of date", BAD_HUE);
            }
            [only] if !is_wrong => return gets(&words, view.strong_hue_of_value(key, only)),
            _ if !is_wrong || values.len() > 1 => return gets(&words, Hue::None),
            _ => {}
        }

        // If a read goes back in time, the difference is the point.
        let wrong = gets(&words, BAD_HUE);
        match earlier_answer(view, number, read).filter(|earlier| *earlier != values) {
            Some(earlier) => wrong.with_remark(&format!("had seen {}", values_words(earlier)), BAD_HUE),
            None if is_out_of_date(view, read, values) => wrong.with_remark("out of date", BAD_HUE),
            None => wrong,
        }
    }
}

impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.verb.iter().try_for_each(|verb| write!(f, "{verb} "))?;
        f.write_str(&self.words)?;
        self.queue().iter().try_for_each(|queue| write!(f, ", {queue}"))?;
        self.remark.iter().try_for_each(|(remark, _)| write!(f, ", {remark}"))
    }
}

/// Returns the kind of the run's latest anomaly, if that is about the operation with this number.
pub(super) fn anomaly_of(view: &ClusterView<'_>, number: usize) -> Option<AnomalyKind> {
    let anomaly = view.player.anomaly()?;
    (anomaly.subject == number).then_some(anomaly.kind)
}

/// Whether a confirmed write is gone. A later anomaly, such as the read that misses it, doesn't bring it back.
fn is_lost(view: &ClusterView<'_>, write: &Operation) -> bool {
    // The search reads the whole history, which traffic makes long.
    if !write.op().is_write() || view.player.anomaly().is_none() || view.has_traffic() {
        return false;
    }
    let Some(run) = view.player.checked_run() else {
        return false;
    };
    let lost = all_lost_writes(&run, &|key| write.op().writes(key), &|_, _| false);
    lost.iter().any(|operation| operation.id == write.id)
}

/// Returns what a person's previous request has found, if that was the same read, and has found something.
fn earlier_answer<'a>(view: &ClusterView<'a>, number: usize, read: &Operation) -> Option<&'a [Value]> {
    let history = view.player.history();
    let mut earlier = (0..number)
        .rev()
        .take(OPERATIONS_MAX)
        .map_while(|number| history.operation(number));
    let previous = earlier.find(|other| other.client() == read.client() && !is_open_traffic(other.id))?;
    match &previous.ended.as_ref()?.outcome {
        Outcome::Ok(response) if previous.op() == read.op() => response.values().filter(|values| !values.is_empty()),
        _ => None,
    }
}

/// Whether a read asks for the latest value, and not for a version or a snapshot. Under traffic, nobody follows a key.
fn is_plain_read(view: &ClusterView<'_>, response: &KVSResponse) -> bool {
    !matches!(response, KVSResponse::GetAt(_)) && !view.config.clients_run_transactions() && !view.has_traffic()
}

/// Whether a read has found a value that another had replaced, with a confirmation, before the read began.
fn is_out_of_date(view: &ClusterView<'_>, read: &Operation, found: &[Value]) -> bool {
    let (Some(key), [value]) = (read.op().key(), found) else {
        return false;
    };
    let earlier = || view.player.history().latest(read.called);
    let Some(write) = earlier().find(|write| write.op().puts().contains(&(key, value))) else {
        return false;
    };
    earlier()
        .take_while(|later| later.id != write.id)
        .any(|later| later.op().writes(key) && later.is_answered_by(read.called) && write.is_answered_by(later.called))
}
