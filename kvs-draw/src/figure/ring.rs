//! The hash ring with its keys, and the keys of each shard in the color of their last owner.

use std::f64::consts::TAU;

use kvs_process::process::NodeId;
use kvs_process::routing::map::{Placement, ShardMap};
use kvs_process::routing::ring::RingOptions;
use kvs_process::routing::view::{Shard, ShardName};

use super::canvas::{Canvas, END, LINE, MARGIN, MIDDLE, Pair, START, extend};
use super::{Run, count, hue};
use crate::keyspace::{Keyspace, standing_by};
use crate::markup::number;

/// With more arcs than this, they have no names at their ends.
const TOKENS_MAX: usize = 20;
/// With more keys than this, they have no names.
const NAMED_MAX: usize = 12;
/// The least height of the row of a shard.
const PITCH_MIN: f64 = 30.0;

fn color(run: Run<'_>, shard: &Shard) -> &'static str {
    hue(shard.nodes.first().and_then(|node| run.config.shard_index(*node)).unwrap_or(0).into())
}

/// Draws dots as one path: a line of length 0 with round ends is a dot.
fn dots(canvas: &mut Canvas, look: &str, size: u64, points: &mut dyn Iterator<Item = Pair>) {
    let mut path = String::new();
    for point in points {
        extend(&mut path, 'M', point);
        path.push_str("h0");
    }
    canvas.path(&format!("dots {look}"), path);
    canvas.tag("stroke-width", size);
}

pub(super) fn draw(run: Run<'_>, canvas: &mut Canvas) -> f64 {
    let views = run.player.sim().views();
    let (Some(keys), Some(view)) = (Keyspace::new(run.player), views.last()) else {
        return canvas.empty("This store has no shards: each server keeps all keys.");
    };
    let before = if keys.is_compared { views.iter().rev().nth(1) } else { None };
    let has_ring = !keys.arcs.is_empty();
    // A ring without names can give up room, so that the rows of all shards fit below it.
    let is_squeezed = canvas.is_narrow() && keys.arcs.len() > TOKENS_MAX && keys.dots.len() > NAMED_MAX;
    let side = if is_squeezed {
        (run.view.height - 104.0 - PITCH_MIN * view.shards.len() as f64).clamp(180.0, 250.0)
    } else if canvas.is_narrow() {
        250.0
    } else {
        run.view.height.clamp(200.0, canvas.width * 0.45)
    };
    let (left, top) = match (has_ring, canvas.is_narrow()) {
        (false, _) => (MARGIN, 0.0),
        (true, true) => (MARGIN, side),
        (true, false) => (side + 16.0, 0.0),
    };
    if has_ring {
        let middle = (if canvas.is_narrow() { canvas.width } else { side } / 2.0, side / 2.0);
        ring(run, canvas, &keys, &view.shards, middle, side / 2.0 - 16.0);
        spare(run, canvas, middle, keys.moved > 0);
    }

    let shards = view.shards.len();
    let rule =
        if has_ring { "the next server clockwise".into() } else { format!("server number hash(key) mod {shards}") };
    canvas.text("muted", (left, top + 10.0), START, &format!("A key belongs to {rule}"));
    let room_for_rows = run.view.height - 104.0 - if is_squeezed { side } else { 0.0 };
    let pitch = (room_for_rows / shards as f64).clamp(PITCH_MIN, 48.0);
    let start = left + 88.0;
    let most = keys.shards.iter().map(|share| share.keys).max().unwrap_or(0).max(1);
    let room = canvas.width - start - 84.0;
    let gap = (room * (pitch - 8.0) / f64::from(most) * 0.75).sqrt().clamp(2.0, 11.0);
    let lines = count((pitch - 8.0) / gap).min(most as usize / 12).max(1);
    let gap = gap.min(room / (most as usize).div_ceil(lines) as f64);
    let mut y = top + 24.0;
    for (index, (shard, share)) in view.shards.iter().zip(&keys.shards).enumerate() {
        let is_new = before.is_some_and(|before| before.shards.iter().all(|old| old.name != shard.name));
        let is_down = !shard.nodes.iter().any(|node| run.world.is_up(*node));
        let (name, middle) = (shard_name(run, &shard.name, &shard.nodes), y + pitch / 2.0 - 3.0);
        canvas.text(&format!("strong {}", color(run, shard)), (left, middle), START, name);
        let (look, state) = if is_down { ("bad", "down") } else { ("", if is_new { "new" } else { "" }) };
        canvas.text(look, (start - 8.0, middle), END, state);
        // First the keys that stay, then those from each other shard.
        let mut place = 0_usize;
        let olds = before.iter().flat_map(|before| before.shards.iter().enumerate());
        for old in [None].into_iter().chain(olds.map(Some)) {
            let from = old.map(|(index, _)| index);
            let own =
                keys.dots.iter().filter(|key| key.shard == index && key.owner_before.filter(|_| key.has_moved) == from);
            let mut points = own.map(|_| {
                place += 1;
                let (column, line) = (((place - 1) / lines) as f64, ((place - 1) % lines) as f64);
                (start + gap * (column + 0.5), middle + gap * (line - (lines as f64 - 1.0) / 2.0))
            });
            let look = match old {
                Some((_, old)) => format!("moved {}", color(run, old)),
                None => format!("{} {}", color(run, shard), if before.is_some() { "ahead" } else { "" }),
            };
            dots(canvas, &look, count(gap * 0.8).max(1) as u64, &mut points);
        }
        let (x, stay) = (start + gap * place.div_ceil(lines) as f64 + 8.0, share.keys - share.gained);
        y += pitch;
        // The keys on the disk of a server that is down are not known.
        if is_down {
            canvas.say(&format!("{name} is down"));
            continue;
        }
        if before.is_some() {
            canvas.text("muted", (x, middle - LINE / 2.0), START, &format!("{stay} stay"));
            canvas.text("", (x, middle + LINE / 2.0), START, &format!("{} move in", share.gained));
        } else {
            canvas.text("", (x, middle), START, &format!("{stay} {}", if stay == 1 { "key" } else { "keys" }));
        }
        canvas.say(&format!("{name} owns {} keys, of which {} have moved there", share.keys, share.gained));
    }

    if let Some(before) = before.filter(|_| !keys.dots.is_empty()) {
        let other = if has_ring { Placement::Modulo } else { Placement::Ring(RingOptions::default()) };
        let old = ShardMap::new(other, before.clone());
        let new = old.of(view.clone());
        let would = keys.dots.iter().filter(|dot| old.shard_of(&dot.key).name != new.shard_of(&dot.key).name).count();
        let (all, width) = (keys.dots.len(), canvas.width - left - MARGIN);
        let [this, that] = if has_ring { ["On the ring", "With hash mod n"] } else { ["With hash mod n", "On a ring"] };
        for (look, moved, words) in [
            ("strong", keys.moved as usize, format!("{this}, {} of {all} keys move", keys.moved)),
            ("muted", would, format!("{that}, {would} would")),
        ] {
            canvas.text(look, (left, y + 12.0), START, &words);
            canvas.rect("solid rule", (left, y + 22.0), (width, 9.0));
            canvas.rect(&format!("solid {look}"), (left, y + 22.0), (width * moved as f64 / all as f64, 9.0));
            canvas.say(&words);
            y += 36.0;
        }
    }
    (y + MARGIN).max(if has_ring { side } else { 0.0 })
}

/// Draws the first spare shard inside the ring, for the reader to drag onto it. It has the attribute `data-spare`.
fn spare(run: Run<'_>, canvas: &mut Canvas, middle: Pair, is_middle_taken: bool) {
    let (Some((right, down)), Some((name, nodes))) = (run.view.spare, standing_by(run.player).into_iter().next())
    else {
        return;
    };
    let y = middle.1 + if is_middle_taken { 30.0 } else { -8.0 };
    let (at, color) = ((middle.0 + right, y + down), hue(run.config.shard_index(nodes[0]).unwrap_or(0).into()));
    canvas.dot(&format!("outline thick grip {color}"), at, 20.0);
    canvas.tag("data-spare", nodes[0].0.into());
    canvas.text(&format!("strong {color}"), at, MIDDLE, shard_name(run, &name, &nodes));
    if (right, down) == (0.0, 0.0) && !is_middle_taken {
        canvas.text("muted", (middle.0, y + 32.0), MIDDLE, "drag it to the ring");
    }
}

/// Returns the name of a shard, or that of its server if it has only one.
fn shard_name<'a>(run: Run<'a>, name: &'a ShardName, nodes: &[NodeId]) -> &'a str {
    match nodes {
        [server] if run.config.shard_size() == Some(1) => run.name(*server),
        _ => name.as_str(),
    }
}

fn ring(run: Run<'_>, canvas: &mut Canvas, keys: &Keyspace, shards: &[Shard], middle: Pair, radius: f64) {
    let at = |turn: f64, radius: f64| (middle.0 + radius * (turn * TAU).sin(), middle.1 - radius * (turn * TAU).cos());
    let size = if keys.dots.len() > 40 { 5 } else { 9 };
    for (index, shard) in shards.iter().enumerate() {
        let mut path = String::new();
        for arc in keys.arcs.iter().filter(|arc| arc.shard == index) {
            extend(&mut path, 'M', at(arc.from, radius));
            // In two halves, because an arc that ends where it begins is not drawn.
            for turn in [(arc.from + arc.to) / 2.0, arc.to] {
                path.push_str(&format!("A{0} {0} 0 0 1", number(radius)));
                extend(&mut path, ' ', at(turn, radius));
            }
        }
        canvas.path(&format!("stroke wide arc {}", color(run, shard)), path);
        // Keys that have moved stand out towards the middle.
        for has_moved in [false, true] {
            let own = keys.dots.iter().enumerate().filter(|(_, key)| key.shard == index && key.has_moved == has_moved);
            let depth = |place: usize| if size > 5 { 22.0 } else { 19.0 + (place % 4) as f64 * 6.0 };
            let is_faint = !has_moved && keys.moved > 0;
            let look = format!("{} {}", color(run, shard), if is_faint { "ahead" } else { "" });
            dots(canvas, &look, size, &mut own.map(|(place, key)| at(key.at, radius - depth(place))));
        }
    }
    let wraps = keys.arcs.first().map(|arc| arc.shard) == keys.arcs.last().map(|arc| arc.shard);
    let mut named: Vec<_> =
        keys.arcs.iter().filter(|arc| keys.arcs.len() <= TOKENS_MAX && !(wraps && arc.to >= 1.0)).collect();
    // If only one of two names fits, the longer arc gets it. Otherwise its keys would seem to belong to the other.
    named.sort_by(|one, other| (other.to - other.from).total_cmp(&(one.to - one.from)));
    for arc in named {
        let (shard, (x, y)) = (&shards[arc.shard], at(arc.to, radius));
        let name = shard_name(run, &shard.name, &shard.nodes);
        let short: String = name.chars().take(3).collect();
        let has_room = canvas.label(color(run, shard), &short, &[(x, y, MIDDLE)]);
        canvas.dot(&format!("outline thick {}", color(run, shard)), (x, y), if has_room { 14.0 } else { 3.0 });
    }
    for key in keys.dots.iter().filter(|_| keys.dots.len() <= NAMED_MAX) {
        let (x, y) = at(key.at, radius - 42.0);
        canvas.label("", key.key.as_str(), &[(x, y, MIDDLE)]);
    }
    if keys.moved > 0 {
        canvas.text("strong", middle, MIDDLE, &format!("{} move", keys.moved));
    }
}
