//! Prints the header lines that describe a scene.
//!
//! Some lines add to an earlier line, as `hole` adds to `listing`, so they are written in an order that the parser
//! accepts.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

use kvs_process::data::quotes::in_quotes;
use kvs_process::store::Names;

use super::statement::{operation_text, pattern_text};
use crate::schedule::{
    AllowedMove, CardChoices, ChapterRole, CodeChoice, Control, Excerpt, FigurePlace, FoldedLines, Hole, OptionControl,
    OrderTask, SceneButton, SceneHeader, ShownCode, Slider, Suggestion, TimerButton,
};

/// Writes all of `header` except `title` and `rule`, which go at the very top of the schedule.
pub(super) fn write_scene_header(f: &mut fmt::Formatter<'_>, header: &SceneHeader, names: &Names) -> fmt::Result {
    if let Some(figure) = header.figure {
        write!(f, "figure {}", figure.name())?;
        for (word, place) in FigurePlace::KEYWORDS {
            if place == header.figure_place {
                write!(f, " {word}")?;
            }
        }
        writeln!(f)?;
    }
    match &header.code {
        Some(CodeChoice::CurrentStep) => writeln!(f, "code")?,
        Some(CodeChoice::Handler(kind)) => writeln!(f, "code {kind}")?,
        None => {}
    }
    if !header.hidden.is_empty() {
        writeln!(f, "hide {}", header.hidden.join(" "))?;
    }
    write_card_lines(f, &header.cards)?;
    for (client, wish) in &header.words.wishes {
        writeln!(f, "words {client} {}", in_quotes(wish))?;
    }
    for (op, words) in &header.words.requests {
        writeln!(f, "words {} {}", operation_text(op), in_quotes(words))?;
    }
    write_puzzle_lines(f, header, names)?;
    write_show_lines(f, header)?;
    if let Some(speed) = header.speed {
        writeln!(f, "speed {speed}")?;
    }
    write_listing_lines(f, header)?;

    for OrderTask { guarantee, text, done } in &header.orders {
        writeln!(f, "order {} {}: {}", guarantee.name(), in_quotes(text), in_quotes(done))?;
    }
    for button in &header.buttons {
        write_button(f, button, names)?;
    }
    for control in &header.controls {
        match control {
            Control::Setting(setting) => write_setting(f, setting)?,
            Control::Slider(slider) => write_slider(f, slider)?,
        }
    }
    Ok(())
}

fn write_card_lines(f: &mut fmt::Formatter<'_>, cards: &CardChoices) -> fmt::Result {
    let keys: Vec<String> = cards.keys.iter().map(ToString::to_string).collect();
    for (keyword, words) in [("arrange", &cards.order), ("card", &cards.fields), ("show keys", &keys)] {
        if !words.is_empty() {
            writeln!(f, "{keyword} {}", words.join(" "))?;
        }
    }
    Ok(())
}

/// Writes the `allow`, `finish` and `auto` lines, which define the moves of a puzzle.
fn write_puzzle_lines(f: &mut fmt::Formatter<'_>, header: &SceneHeader, names: &Names) -> fmt::Result {
    for AllowedMove { timer, nodes } in &header.allowed_moves {
        match timer {
            Some(TimerButton { name, label }) => write!(f, "allow fire {name} {}", in_quotes(label))?,
            None => write!(f, "allow reboot")?,
        }
        for node in nodes {
            write!(f, " {}", names.name(*node))?;
        }
        writeln!(f)?;
    }
    for pattern in &header.network.manual {
        writeln!(f, "allow deliver {}", pattern_text(pattern, names))?;
    }
    for request in header.finish.iter().flat_map(|finish| &finish.statements) {
        writeln!(f, "finish {}", request.text(names))?;
    }
    for automatic in &header.network.automatic {
        write!(f, "auto {}", pattern_text(&automatic.pattern, names))?;
        if let Some(timer) = &automatic.timer {
            write!(f, ": fire {timer}")?;
        }
        writeln!(f)?;
    }
    Ok(())
}

fn write_show_lines(f: &mut fmt::Formatter<'_>, header: &SceneHeader) -> fmt::Result {
    let flags = [
        ("quorums", header.shows_quorums),
        ("clocks", header.shows_clocks),
        ("people", header.shows_people),
        ("path", header.shows_path),
    ];
    for (name, is_shown) in flags {
        if is_shown {
            writeln!(f, "show {name}")?;
        }
    }
    Ok(())
}

/// Writes the `listing` line and the related lines that follow it, such as `hole`, `carry` and `lattice`.
fn write_listing_lines(f: &mut fmt::Formatter<'_>, header: &SceneHeader) -> fmt::Result {
    if let Some(ShownCode { file, functions, hole }) = &header.listing {
        writeln!(f, "listing {} {}", in_quotes(file), functions.join(" "))?;
        if let Some(hole) = hole {
            write!(f, "{hole}")?;
        }
    }
    match &header.chapter_role {
        Some(ChapterRole::Rule { number, topic }) => writeln!(f, "carry {number} {}", in_quotes(topic))?,
        Some(ChapterRole::All) => writeln!(f, "carry all")?,
        None => {}
    }
    if let Some(lattice) = &header.lattice {
        write!(f, "{lattice}")?;
    }
    Ok(())
}

fn write_button(f: &mut fmt::Formatter<'_>, button: &SceneButton, names: &Names) -> fmt::Result {
    f.write_str("button ")?;
    if let Some(label) = &button.label {
        write!(f, "{} ", in_quotes(label))?;
    }
    let statements: Vec<String> = button
        .statements
        .iter()
        .map(|statement| statement.text(names))
        .collect();
    writeln!(f, "{}", statements.join("; "))
}

fn write_setting(f: &mut fmt::Formatter<'_>, setting: &OptionControl) -> fmt::Result {
    write!(f, "setting {} {}", setting.option, in_quotes(&setting.label))?;
    if let [first, .., last] = &setting.values[..]
        && setting.is_range
    {
        let number = |value: &str| value.trim_end_matches('%').parse::<i64>().unwrap_or_default();
        return match number(&setting.values[1]) - number(first) {
            1 => writeln!(f, " {first} to {last}"),
            step => writeln!(f, " {first} to {last} by {step}"),
        };
    }
    for value in &setting.values {
        write!(f, " {value}")?;
        if let Some(label) = setting.label_of(value) {
            write!(f, ": {}", in_quotes(label))?;
        }
    }
    writeln!(f)
}

fn write_slider(f: &mut fmt::Formatter<'_>, slider: &Slider) -> fmt::Result {
    // A slider has at least two positions, and they are evenly spaced.
    let number_at = |index: usize| slider.positions[index].0;
    let first = number_at(0);
    let step = number_at(1).abs_diff(first);
    let last = number_at(slider.positions.len() - 1);
    let start = number_at(slider.start);
    writeln!(
        f,
        "dial {} {first} to {last} by {step} from {start}: {}",
        in_quotes(&slider.label),
        slider.template
    )
}

impl fmt::Display for Excerpt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.function)?;
        if let Some(from) = &self.from {
            write!(f, " from {}", in_quotes(from))?;
        }
        if let Some(until) = &self.until {
            write!(f, " until {}", in_quotes(until))?;
        }
        Ok(())
    }
}

impl fmt::Display for Hole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "hole {}: {}", self.lines, in_quotes(&self.text))?;
        for FoldedLines { lines, label } in &self.folds {
            writeln!(f, "fold {lines}: {}", in_quotes(label))?;
        }
        for path in &self.attacks {
            writeln!(f, "attack {}", in_quotes(path))?;
        }
        if !self.cluster_sizes.is_empty() {
            f.write_str("servers")?;
            for size in &self.cluster_sizes {
                write!(f, " {size}")?;
            }
            writeln!(f)?;
        }

        // Write the reader's starting code before any `suggestion` line. Otherwise, the parser would treat it as that
        // suggestion's code.
        for line in &self.code {
            writeln!(f, "| {line}")?;
        }
        for Suggestion { answer, code } in &self.suggestions {
            writeln!(f, "suggestion {answer}")?;
            for line in code {
                writeln!(f, "| {line}")?;
            }
        }
        Ok(())
    }
}
