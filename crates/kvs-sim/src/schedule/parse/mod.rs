//! The parser of schedules. Its errors give the line and the column, and say what was expected there.
//!
//! [`ScheduleParser`] reads a schedule line by line, and keeps the state that spans lines. The grammar within a line is
//! parsed by recursive descent: each rule is a method of [`Cursor`], and the submodules group the rules by topic.
//! Finally, [`validate`] checks the constraints that need the whole schedule.
//!
//! A schedule begins with a *header*, which chooses the store (the `zoo` line) and describes the scene. Statements
//! follow. A `fix` or `instead` line splits them into two *parts*: see [`Schedule::second_part`].

mod config;
mod controls;
mod cursor;
mod expectations;
mod faults;
mod header;
mod lattice;
mod listing;
mod messages;
mod narration;
mod nodes;
mod operations;
mod slips;
mod statements;
mod traffic;
mod validate;

use alloc::string::String;
use alloc::vec::Vec;
use core::num::NonZeroU32;

use kvs_process::model::Key;
use kvs_process::store::{Catalog, ClusterConfig, Names};

use self::config::UnknownNodes;
use self::cursor::{Cursor, Parsed, TokenizedLine};
use self::header::HEADER_KEYWORDS;
pub use self::narration::PROSE_CHARS_MAX;
use super::{LANGUAGE_VERSION, Line, ParseError, ParseProblem, SceneHeader, Schedule, Statement};

/// The seed of a schedule without a `seed` line.
const DEFAULT_SEED: u64 = 1;

/// Where a schedule gets its store from.
#[derive(Clone, Copy)]
pub(super) enum StoreSource<'a> {
    /// The `zoo` line names a store in this catalog. Without that line, the catalog's default store is used.
    Catalog(&'a Catalog),
    /// The caller has chosen the store, and the `zoo` line is ignored.
    Given(&'a ClusterConfig),
}

pub(super) fn parse(text: &str, source: StoreSource<'_>) -> Result<Schedule, ParseError> {
    // Some editors begin every file with a byte order mark.
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);

    let schedule = parse_lines(text, source, &[]).map_err(|error| {
        slips::explain_upper_case(text, &error, |changed| parse_lines(changed, source, &[]).err()).unwrap_or(error)
    })?;
    validate::check_schedule(&schedule)?;

    // A caption may mention a key or a value before the line that writes it.
    let data = data_like_ids(&schedule);
    if data.is_empty() {
        return Ok(schedule);
    }
    parse_lines(text, source, &data)
}

/// Returns the keys and values that a text would otherwise show as the name of a node.
fn data_like_ids(schedule: &Schedule) -> Vec<String> {
    let lines = schedule.parts().flat_map(|part| &part.lines);
    let buttons = schedule.header.buttons.iter().flat_map(|button| &button.statements);
    let names = schedule.names();
    let mut data: Vec<String> = Vec::new();
    for statement in lines.map(|line| &line.statement).chain(buttons) {
        let Statement::Call { call, .. } = statement else {
            continue;
        };
        let mut words: Vec<&str> = call.op.keys().iter().map(Key::as_str).collect();
        words.extend(call.op.puts().into_iter().map(|(_, value)| value.as_str()));
        for word in words {
            let is_id = names.node(word).is_some_and(|node| names.standard(node) == word);
            if is_id && data.iter().all(|known| known != word) {
                data.push(word.into());
            }
        }
    }
    data
}

fn parse_lines(text: &str, source: StoreSource<'_>, data_like_ids: &[String]) -> Parsed<Schedule> {
    let mut parser = ScheduleParser::new(source, data_like_ids);
    for (number, line) in (1..).zip(text.lines()) {
        slips::check_line_breaks(line, number)?;
        parser.parse_line(line, number)?;
    }
    Ok(parser.finish())
}

struct ScheduleParser<'a> {
    source: StoreSource<'a>,
    header: SceneHeader,
    /// The schedule to which new statements are added. A `fix` or `instead` line moves it to `first_part`, and starts a
    /// new one.
    part: Schedule,
    /// The finished first part, once `fix` or `instead` has started a second part.
    first_part: Option<Schedule>,
    /// The node names of `part`. They must be rebuilt whenever its configuration changes.
    names: Names,
    data_like_ids: &'a [String],
    has_version_line: bool,
    has_zoo_line: bool,
    has_seed_line: bool,
    has_names_line: bool,
}

impl<'a> ScheduleParser<'a> {
    fn new(source: StoreSource<'a>, data_like_ids: &'a [String]) -> Self {
        let config = match source {
            StoreSource::Catalog(catalog) => catalog.default_store().config(),
            StoreSource::Given(config) => config.clone(),
        };
        Self {
            source,
            header: SceneHeader::default(),
            names: Names::new(&config),
            part: Schedule::new(config, DEFAULT_SEED),
            first_part: None,
            data_like_ids,
            has_version_line: false,
            has_zoo_line: false,
            has_seed_line: false,
            has_names_line: false,
        }
    }

    fn parse_line(&mut self, text: &str, number: u32) -> Parsed<()> {
        let is_in_header = self.part.lines.is_empty() && self.first_part.is_none();

        // A line that starts with `|` contains Rust code, so it bypasses the tokenizer.
        if is_in_header
            && let Some(code) = text.trim_start().strip_prefix('|')
            && let Some(hole) = self.header.hole_mut()
        {
            listing::add_code(hole, code);
            return Ok(());
        }

        let line = TokenizedLine::new(text, number)?;
        let mut cursor = Cursor::new(&line, &self.names, &self.part).with_data_like_ids(self.data_like_ids);
        if cursor.is_at_end() {
            return Ok(());
        }
        if let Some(continuation) = cursor.continuation_line(&self.header)? {
            let previous = self.part.lines.last_mut().map(|line| &mut line.statement);
            return continuation
                .add_to(previous)
                .map_err(|problem| ParseError::at_line_start(number, problem));
        }

        match cursor.peek_word() {
            Some("version") if is_in_header => self.parse_version(&line),
            Some("zoo") if is_in_header => self.parse_zoo(&line),
            Some("names") if is_in_header => self.parse_names(&line),
            Some("seed") if is_in_header => self.parse_seed(&line),
            Some(keyword) if is_in_header && HEADER_KEYWORDS.contains(&keyword) => {
                cursor.scene_header_line(keyword, &mut self.header)
            }
            Some("fix" | "instead") if !is_in_header => self.start_second_part(&line),
            _ => {
                let statements = cursor.statements()?;
                cursor.expect_end()?;
                self.part
                    .lines
                    .extend(statements.into_iter().map(|statement| Line { number, statement }));
                Ok(())
            }
        }
    }

    fn parse_version(&mut self, line: &TokenizedLine<'_>) -> Parsed<()> {
        let mut cursor = Cursor::new(line, &self.names, &self.part);
        take_keyword_once(&mut cursor, &mut self.has_version_line)?;

        let column = cursor.column();
        let version: NonZeroU32 = cursor.number("the version of the language, such as 1")?;
        if version.get() > LANGUAGE_VERSION {
            return Err(cursor.error_at(column, ParseProblem::LaterVersion(version.get())));
        }
        cursor.expect_end()
    }

    fn parse_zoo(&mut self, line: &TokenizedLine<'_>) -> Parsed<()> {
        let mut cursor = Cursor::new(line, &self.names, &self.part);
        if self.header.depends_on_store() {
            return cursor.fail(ParseProblem::LateZoo);
        }
        take_keyword_once(&mut cursor, &mut self.has_zoo_line)?;
        let StoreSource::Catalog(catalog) = self.source else {
            return Ok(());
        };

        let mut config = cursor.store_config(catalog)?;
        cursor.expect_end()?;

        // Keep the names from an earlier `names` line.
        config.names = core::mem::take(&mut self.part.config.names);
        self.part.config = config;
        self.names = self.part.names();
        Ok(())
    }

    fn parse_names(&mut self, line: &TokenizedLine<'_>) -> Parsed<()> {
        let mut cursor = Cursor::new(line, &self.names, &self.part);
        take_keyword_once(&mut cursor, &mut self.has_names_line)?;

        let unknown_nodes = match self.source {
            StoreSource::Catalog(_) => UnknownNodes::Reject,
            StoreSource::Given(_) => UnknownNodes::Accept,
        };
        self.part.config.names = cursor.given_names(unknown_nodes)?;
        self.names = self.part.names();
        Ok(())
    }

    fn parse_seed(&mut self, line: &TokenizedLine<'_>) -> Parsed<()> {
        let mut cursor = Cursor::new(line, &self.names, &self.part);
        take_keyword_once(&mut cursor, &mut self.has_seed_line)?;

        let seed = cursor.number("a seed, such as 42")?;
        cursor.expect_end()?;
        self.part.seed = seed;
        Ok(())
    }

    /// Parses a `fix` or `instead` line, and starts the schedule's second part: a new run with changed options after
    /// `fix`, or an alternative ending after `instead`.
    fn start_second_part(&mut self, line: &TokenizedLine<'_>) -> Parsed<()> {
        let mut cursor = Cursor::new(line, &self.names, &self.part);
        if self.first_part.is_some() {
            return cursor.fail(ParseProblem::ThirdPart);
        }

        let second_part = if cursor.take_word("fix") {
            Schedule::new(cursor.fixed_config()?, self.part.seed)
        } else {
            cursor.expect_word("instead")?;
            cursor.expect_end()?;
            let lines = self.part.setup_for_alternative_ending();
            Schedule {
                lines,
                ..Schedule::new(self.part.config.clone(), self.part.seed)
            }
        };
        self.names = second_part.names();
        self.first_part = Some(core::mem::replace(&mut self.part, second_part));
        Ok(())
    }

    fn finish(self) -> Schedule {
        match self.first_part {
            Some(first_part) => Schedule {
                header: self.header,
                second_part: Some(self.part.into()),
                ..first_part
            },
            None => Schedule {
                header: self.header,
                ..self.part
            },
        }
    }
}

/// Consumes the keyword of a line that may appear only once. Sets `was_seen`, or fails if it is already set.
fn take_keyword_once(cursor: &mut Cursor<'_>, was_seen: &mut bool) -> Parsed<()> {
    if *was_seen {
        let keyword = cursor.peek_word().unwrap_or_default();
        return cursor.fail(ParseProblem::Duplicate(keyword.into()));
    }
    *was_seen = true;
    cursor.advance();
    Ok(())
}
