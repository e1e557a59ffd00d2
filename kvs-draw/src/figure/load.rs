//! The load over time: new requests, retries and replies above, and the queue of each server below.

use kvs_process::model::Key;
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::Input;

use super::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, Pair, START, breadth};
use super::faults::{Place, faults};
use super::{Run, count, duration};
use crate::colors::QUEUE_HUE;
use crate::player::{LoadSample, queue_length};

/// The most samples shown: a minute.
const SAMPLES_MAX: usize = 120;
/// The most servers shown.
const ROWS_MAX: usize = 8;
/// The height of the headings.
const HEAD: f64 = 58.0;
/// The width right of the curves, which has their names and last values.
const GUTTER: f64 = 128.0;
/// The height of the bar that divides a leader's time, with its heading.
const LEADER: f64 = 48.0;
/// A phase is good if this share of its requests is answered. Some are still under way at its end.
const GOOD_PERCENT: usize = 85;
/// Fewer requests without open traffic get no heading.
const BURST_MIN: u64 = 100;

/// A time in which neither the traffic nor a fault changes.
struct Phase<'a> {
    samples: &'a [LoadSample],
    /// The rate of open traffic, and the percentage of it that asks for one key.
    traffic: Option<(u32, u32)>,
}

/// Returns by how much a counter grows in a second, from the first to the last of these samples.
fn rate(samples: &[LoadSample], counter: &dyn Fn(&LoadSample) -> u64) -> f64 {
    let [first, .., last] = samples else { return 0.0 };
    counter(last).saturating_sub(counter(first)) as f64 * 1e6 / last.time.since(first.time).as_us().max(1) as f64
}

fn whole(number: f64) -> usize {
    count(number + 0.5)
}

fn phases<'a>(run: Run<'_>, samples: &'a [LoadSample]) -> Vec<Phase<'a>> {
    let (mut phases, mut start, mut traffic) = (Vec::new(), 0, None);
    for (at, input) in &run.player.recording().inputs()[..run.player.inputs_done()] {
        if matches!(input, Input::OpenTraffic(_) | Input::Slow { .. } | Input::Crash(_) | Input::Restart(_)) {
            let end = samples.partition_point(|sample| sample.time.as_us() < at.time.as_us().saturating_sub(250_000));
            let end = end.clamp(start, samples.len() - 1);
            phases.push(Phase { samples: &samples[start..=end], traffic });
            start = end;
        }
        if let Input::OpenTraffic(open) = input {
            traffic = open.as_ref().map(|open| (open.rate, open.popular_percent));
        }
    }
    phases.push(Phase { samples: &samples[start..], traffic });
    phases.retain(|phase| phase.samples.len() > 1);
    phases
}

/// Fills the area between a curve and a horizontal line.
fn area(canvas: &mut Canvas, look: &str, curve: &[Pair], bottom: f64) {
    if let [(left, _), .., (right, _)] = *curve {
        canvas.line(look, &[curve, &[(right, bottom), (left, bottom)]].concat());
    }
}

pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas) -> f64 {
    let samples = run.player.load_samples();
    let idle = samples.partition_point(|sample| sample.requests.called == 0).min(samples.len().saturating_sub(3) + 1);
    let samples = &samples[samples.len().saturating_sub(SAMPLES_MAX).max(idle.saturating_sub(1))..];
    let [first, _, .., last] = samples else { return canvas.empty("The chart begins after a second of traffic.") };
    let servers = run.config.server_ids().take(last.servers.len()).filter(|node| !run.hides(*node));
    let rows: Vec<NodeId> = servers.take(ROWS_MAX).collect();
    let names = rows.iter().map(|node| breadth("strong", run.name(*node)) + 2.0 * MARGIN);
    let (left, right) = (names.fold(38.0, f64::max), canvas.width - if canvas.is_narrow() { MARGIN } else { GUTTER });
    let span = last.time.since(first.time).as_us().max(5_000_000) as f64;
    let x = |time: Time| (left + (right - left) * time.since(first.time).as_us() as f64 / span).min(right);
    let leader = rows.iter().find(|node| last.servers[node.index()].leads);
    let leader = leader.filter(|_| run.config.load.message_time.as_us() > 0);
    let height = run.view.height - if leader.is_some() { LEADER } else { 0.0 };
    let pitch = (height * 0.38 / rows.len().max(1) as f64).clamp(19.0, 76.0);
    // Below the chart are its times, and on a phone the names of its curves.
    let below = if canvas.is_narrow() { 38.0 } else { 22.0 };
    let base = (height - pitch * rows.len() as f64 - below - MARGIN).max(HEAD + 76.0);
    let bottom = base + below + pitch * rows.len() as f64;
    let phases = phases(run, samples);
    for phase in phases.iter().rev() {
        heading(run, canvas, phase, &x, base);
        let start = x(phase.samples[0].time);
        canvas.line("stroke rule", &[(start, base + below), (start, bottom)]);
    }

    // Each point is the mean of a second, so that chance doesn't hide the trend.
    let curve = |counter: &dyn Fn(&LoadSample) -> u64| -> Vec<Pair> {
        let point = |index: usize| {
            let start = index.saturating_sub(1).min(samples.len() - 3);
            (x(samples[index].time), rate(&samples[start..start + 3], counter))
        };
        (0..samples.len()).map(point).collect()
    };
    let called = curve(&|sample| sample.requests.called);
    let sent = curve(&|sample| sample.requests.called + sample.requests.retried);
    let answered = curve(&|sample| sample.requests.answered);
    let request_us = run.config.load.request_time.as_us();
    // Servers that also work for each other have no limit that is this simple.
    let has_peers = run.config.shard_size().unwrap_or(run.config.servers) > 1;
    let shares = if run.config.is_ordered() || has_peers { 0 } else { run.config.asked_ids().count() as u64 };
    let capacity = (shares * 1_000_000).checked_div(request_us).filter(|capacity| *capacity > 0);
    let top = sent.iter().chain(&answered).map(|point| point.1).fold(capacity.unwrap_or(0).max(10) as f64, f64::max);
    let top = rounded_up(top);
    let y = |rate: f64| base - (base - HEAD - 6.0) * rate / top;
    let scaled = |curve: &[Pair]| -> Vec<Pair> { curve.iter().map(|(x, rate)| (*x, y(*rate))).collect() };
    let mut retries = scaled(&sent);
    retries.extend(scaled(&called).into_iter().rev());
    canvas.line("area hue1", &retries);
    area(canvas, "area hue0", &scaled(&called), base);
    canvas.line("stroke hue0", &scaled(&called));
    canvas.line("stroke thick good", &scaled(&answered));
    canvas.text("muted", (left - 5.0, y(top)), END, &whole(top).to_string());
    canvas.text("muted", (left - 5.0, y(top) + LINE), END, "/s");
    canvas.text("muted", (left - 5.0, base - 4.0), END, "0");
    let end = x(last.time);
    let [new, all, good] = [&called, &sent, &answered].map(|curve| curve[curve.len() - 1].1);
    let mut ends = [
        ("good", ["answered in time", "answered"], good, y(good), (right, END)),
        ("hue0", ["new requests", "new"], new, y(new), (left, START)),
        ("hue1", ["retries", "retries"], all - new, y((new + all) / 2.0), (left + (right - left) * 0.42, MIDDLE)),
    ];
    // From the bottom up, each label is at the end of its curve or above the label before.
    if good > new {
        ends.swap(0, 1);
    }
    let mut lowest = base - 4.0;
    for (look, [name, short], rate, height, (x, anchor)) in ends {
        if name == "retries" && last.requests.retried == first.requests.retried {
            continue;
        }
        lowest = height.min(lowest);
        match canvas.is_narrow() {
            true => canvas.text(look, (x, base + 26.0), anchor, &format!("{short}: {}", whole(rate))),
            false => canvas.text(look, (end + 6.0, lowest), START, &format!("{name}: {}", whole(rate))),
        }
        canvas.say(&format!("{name}: {} a second", whole(rate)));
        lowest -= LINE;
    }
    if let Some(capacity) = capacity {
        let (height, who) = (y(capacity as f64), if shares == 1 { "the server" } else { "all servers" });
        canvas.line("stroke dashed", &[(left, height), (end, height)]);
        [&called, &answered].into_iter().for_each(|curve| canvas.avoid(&scaled(curve)));
        let above = height - 8.0;
        let places = [(left + 4.0, above, START), ((left + end) / 2.0, above, MIDDLE), (end - 4.0, above, END)];
        canvas.label("", &format!("{who} can do {capacity}"), &places);
    }
    let recent = phases.last().map_or(samples, |phase| &phase.samples[phase.samples.len().saturating_sub(7)..]);

    let longest = samples.iter().flat_map(|sample| &sample.servers).map(|server| server.queue).max().unwrap_or(0);
    let faults = faults(run);
    for (index, node) in rows.iter().enumerate() {
        let floor = base + below + pitch * (index as f64 + 1.0) - 2.0;
        let of = |sample: &LoadSample| sample.servers[node.index()];
        canvas.text("strong", (MARGIN, floor - pitch / 2.0), START, run.name(*node));
        canvas.line("stroke rule", &[(left, floor), (right, floor)]);
        for fault in faults.iter().filter(|fault| matches!(fault.place, Place::Node(hit) if hit == *node)) {
            let (from, until) = (x(fault.from.time), x(fault.until.time));
            canvas.rect("band bad", (from, floor - pitch + 3.0), (until - from, pitch - 3.0));
            let words = if breadth("strong", &fault.words) < until - from { &fault.words } else { fault.gist() };
            canvas.label("strong bad", words, &[(from + 4.0, floor - pitch + 11.0, START)]);
        }
        let height = |sample: &LoadSample| floor - (pitch - 4.0) * of(sample).queue as f64 / longest.max(5) as f64;
        area(
            canvas,
            &format!("area {QUEUE_HUE}"),
            &samples.iter().map(|sample| (x(sample.time), height(sample))).collect::<Vec<_>>(),
            floor,
        );
        // The stage has this number, too. That of the last sample would differ from it.
        let waiting = queue_length(run.world, *node);
        let peak = samples.iter().max_by_key(|sample| of(sample).queue).unwrap_or(last);
        if of(peak).queue > 2 {
            let place = if canvas.is_narrow() { (end, floor - 8.0, END) } else { (end + 6.0, floor - 8.0, START) };
            canvas.label(&format!("{QUEUE_HUE} strong"), &format!("queue: {waiting}"), &[place]);
            // The rows have no scale. A server whose work is measured gets one with its load, below.
            if of(peak).queue == longest && longest > 2 * waiting && of(last).worked.as_us() == 0 {
                let places = [MIDDLE, END].map(|anchor| (x(peak.time), floor - pitch / 2.0, anchor));
                canvas.label("strong", &format!("peak: {longest}"), &places);
            }
        }
        for led in samples.chunk_by(|one, next| of(one).leads == of(next).leads).filter(|part| of(&part[0]).leads) {
            let (from, until) = (x(led[0].time), x(led[led.len() - 1].time));
            canvas.line("stroke thick", &[(from, floor), (until, floor)]);
            canvas.label("", "★ leader", &[(from, floor - 9.0, START)]);
        }
        let busy = |samples: &[LoadSample]| whole(rate(samples, &|sample| of(sample).worked.as_us()) / 1e4).min(100);
        canvas.say(&format!("{} is busy {}% of the time, and {waiting} messages wait", run.name(*node), busy(recent)));
        for phase in phases.iter().rev().filter(|phase| busy(phase.samples) > 0) {
            let (Some(first), Some(last)) = (phase.samples.first(), phase.samples.last()) else { continue };
            let (middle, load) = ((x(first.time) + x(last.time)) / 2.0, busy(phase.samples));
            let queue = phase.samples.iter().map(|sample| of(sample).queue).max().unwrap_or(0);
            let mut words = vec![format!("{load}% busy")];
            let is_popular = phase.traffic.is_some_and(|(_, popular)| popular > 0) && run.config.sharding.is_some();
            if is_popular && Key::new("k1").is_ok_and(|key| run.config.first_map().owns(*node, &key)) {
                words.push("has the popular key".into());
            }
            words.extend((queue > of(last).queue.max(2)).then(|| format!("queue up to {queue}")));
            let look = if load > 98 { "strong" } else { "" };
            let places = [floor - pitch / 2.0, floor - 8.0, floor - pitch + 10.0].map(|y| (middle, y, MIDDLE));
            let room = x(last.time) - x(first.time) + 60.0;
            let mut texts = (1..=words.len()).rev().map(|parts| words[..parts].join(", "));
            texts.any(|text| breadth(look, &text) < room && canvas.label(look, &text, &places));
        }
    }
    let Some(leader) = leader else { return bottom + MARGIN };
    divide_time(run, canvas, *leader, recent, bottom);
    bottom + LEADER + MARGIN
}

/// Rounds up to a number with at most two digits before its zeros.
fn rounded_up(number: f64) -> f64 {
    let mut unit = 1.0;
    while number > 30.0 * unit {
        unit *= 10.0;
    }
    (number / unit).ceil() * unit
}

/// Draws a bar that divides a leader's time between clients and the other servers.
fn divide_time(run: Run<'_>, canvas: &mut Canvas, leader: NodeId, samples: &[LoadSample], top: f64) {
    let busy = whole(rate(samples, &|sample| sample.servers[leader.index()].worked.as_us()) / 1e4).min(100);
    let requests = rate(samples, &|sample| sample.requests.handled[leader.index()]);
    let asked = whole(requests * run.config.load.request_time.as_us() as f64 / 1e4).min(busy);
    let others = run.config.groups().find(|group| group.contains(&leader.0)).map_or(0, |group| group.len() - 1);
    canvas.text(
        "muted",
        (MARGIN, top + 14.0),
        START,
        &format!("What the leader {} spends its time on", run.name(leader)),
    );
    let mut left = MARGIN;
    for (look, percent, [name, short]) in [
        ("hue0", asked, ["requests of clients".into(), "clients".into()]),
        ("hue3", busy - asked, [format!("messages of {others} other servers"), format!("{others} servers")]),
        ("muted", 100 - busy, [String::from("nothing"), "idle".into()]),
    ] {
        let width = (canvas.width - 2.0 * MARGIN) * percent as f64 / 100.0;
        let words = [name, short].map(|name| format!("{name}: {percent}%"));
        if percent > 0 {
            let shape = if look == "muted" { "stroke dashed" } else { "tint" };
            canvas.rect(&format!("{shape} {look}"), (left + 1.0, top + 24.0), (width - 2.0, 22.0));
            canvas.say(&words[0]);
        }
        if let Some(words) = words.iter().find(|words| breadth("", words) < width - 4.0) {
            canvas.text_in(&format!("strong {look}"), (left + width / 2.0, top + 35.0), width, words);
        }
        left += width;
    }
}

/// Says what clients sent and got in a phase, and when it began.
fn heading(run: Run<'_>, canvas: &mut Canvas, phase: &Phase<'_>, x: &dyn Fn(Time) -> f64, base: f64) {
    let [first, .., last] = phase.samples else { return };
    let (left, middle) = (x(first.time), (x(first.time) + x(last.time)) / 2.0);
    canvas.line("stroke rule", &[(left, 4.0), (left, base)]);
    canvas.label("muted", &duration(last.time.as_us()), &[(x(last.time), base + 10.0, MIDDLE)]);
    let Some((sent, popular)) = phase.traffic else {
        // A burst is too short for a phase of its own, and has no rate.
        let called = last.requests.called - first.requests.called;
        let answered = last.requests.answered - first.requests.answered;
        if called >= BURST_MIN && answered <= called {
            let look = if 100 * answered >= GOOD_PERCENT as u64 * called { "strong good" } else { "strong bad" };
            canvas.label(look, &format!("{answered} of {called} answered"), &[(middle, 10.0 + LINE, MIDDLE)]);
        }
        return;
    };
    let called = run.player.history().latest(last.time).take_while(|operation| operation.called >= first.time);
    let waits = called.filter_map(|operation| {
        let ended =
            operation.ended.as_ref().filter(|ended| ended.at <= run.world.now() && ended.outcome.is_success())?;
        Some(ended.at.since(operation.called).as_us())
    });
    let (replies, waited) = waits.fold((0, 0), |(replies, waited), wait| (replies + 1, waited + wait));
    let (good, all) = (rate(phase.samples, &|it| it.requests.answered), rate(phase.samples, &|it| it.requests.called));
    let share = whole(100.0 * good / all.max(0.001)).min(100);
    let tone = if share >= GOOD_PERCENT { "good" } else { "strong bad" };
    let is_roomy = x(last.time) - left > 150.0;
    let lines = [
        match (popular, is_roomy) {
            (0, true) => ("strong hue0", format!("{sent} requests a second")),
            (0, false) => ("hue0", format!("{sent}/s")),
            _ => ("strong hue0", format!("{sent}/s, {popular}% for one key")),
        },
        (
            "",
            waited
                .checked_div(replies)
                .filter(|_| x(last.time) - left > 100.0)
                .map(|us| format!("replies take {}", duration(us)))
                .unwrap_or_default(),
        ),
        (tone, format!("{share}%{}", if x(last.time) - left > 100.0 { " answered" } else { " ok" })),
    ];
    for (line, (look, words)) in lines.iter().enumerate() {
        canvas.label(look, words, &[(middle, 10.0 + line as f64 * LINE, MIDDLE)]);
    }
}
