//! A stacked bar that shows what a leader spends its time on: clients, the other servers, or nothing.
//!
//! All lengths are in pixels, and offsets are measured from the top of this part of the load figure.

use kvs_player::LoadSample;
use kvs_process::process::NodeId;
use kvs_sim::words::counted;

use super::{busy_percent, percent_of_second, rate};
use crate::colors::{Hue, MUTED_HUE};
use crate::figure::RunView;
use crate::figure::canvas::{Canvas, MARGIN, START, text_width};
use crate::figure::look::{DASHED, Look, MUTED, PLAIN, STROKE, STRONG, TINT};
use crate::geometry::point;

/// The height of the bar together with its title.
pub(super) const HEIGHT: f64 = 48.0;
const TITLE_OFFSET: f64 = 14.0;
const BAR_OFFSET: f64 = 24.0;
const BAR_HEIGHT: f64 = 22.0;
const LABEL_OFFSET: f64 = BAR_OFFSET + BAR_HEIGHT / 2.0;
const SEGMENT_GAP: f64 = 2.0;

/// Draws a bar below `top` that shows how `leader` divides its time, averaged over `samples`.
pub(super) fn draw(run: RunView<'_>, canvas: &mut Canvas, leader: NodeId, samples: &[LoadSample], top: f64) {
    let title = format!("What the leader {} spends its time on", run.name(leader));
    canvas.text(MUTED, point(MARGIN, top + TITLE_OFFSET), START, &title);

    // The samples only say how long the leader was busy in total. Each request takes a known time, which gives the
    // clients' share. The rest is attributed to messages from the other servers.
    let busy = busy_percent(samples, leader);
    let requests_per_second = rate(samples, |sample| sample.requests.handled[leader.index()]);
    let request_us = run.config.load.request_time.as_us() as f64;
    let for_clients = percent_of_second(requests_per_second * request_us).min(busy);
    let peers = run
        .config
        .groups()
        .find(|group| group.contains(&leader.0))
        .map_or(0, |group| group.len() - 1);

    let shares = [
        TimeShare {
            percent: for_clients,
            name: "requests of clients",
            short_name: "clients",
            shape: TINT,
            hue: Hue::Hue0,
        },
        TimeShare {
            percent: busy - for_clients,
            name: &format!("messages of {}", counted(peers, "other server")),
            short_name: &counted(peers, "server"),
            shape: TINT,
            hue: Hue::Hue3,
        },
        TimeShare {
            percent: 100 - busy,
            name: "nothing",
            short_name: "idle",
            shape: STROKE + DASHED,
            hue: MUTED_HUE,
        },
    ];
    let mut left = MARGIN;
    for share in shares.iter().filter(|share| share.percent > 0) {
        let width = (canvas.width - 2.0 * MARGIN) * share.percent as f64 / 100.0;
        share.draw(canvas, left, top, width);
        left += width;
    }
}

/// One segment of the bar.
struct TimeShare<'a> {
    percent: usize,
    name: &'a str,
    /// Replaces `name` if that doesn't fit.
    short_name: &'a str,
    /// The CSS classes that set the fill and the border.
    shape: Look,
    hue: Hue,
}

impl TimeShare<'_> {
    fn draw(&self, canvas: &mut Canvas, left: f64, top: f64, width: f64) {
        let Self {
            percent,
            name,
            short_name,
            shape,
            hue,
        } = self;
        let top_left = point(left + SEGMENT_GAP / 2.0, top + BAR_OFFSET);
        canvas.rect(*shape + *hue, top_left, point(width - SEGMENT_GAP, BAR_HEIGHT));

        let long = format!("{name}: {percent}%");
        let short = format!("{short_name}: {percent}%");
        canvas.describe(&long);
        if let Some(label) = [long, short]
            .iter()
            .find(|label| text_width(PLAIN, label) < width - MARGIN)
        {
            canvas.text_in(
                STRONG + *hue,
                point(left + width / 2.0, top + LABEL_OFFSET),
                width,
                label,
            );
        }
    }
}
