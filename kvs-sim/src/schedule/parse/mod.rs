//! The parser. Errors name the line, the column, and what was expected there.

mod cursor;
mod expectations;
mod front;
mod operations;
mod statements;

use alloc::string::String;

use kvs_core::catalog;
use kvs_core::zoo::{Architecture, Names, OptionError};
pub(super) use statements::WORDS_MAX;

use self::cursor::Cursor;
use super::tokens::{Token, tokens};
use super::{Front, Line, ParseError, ParseProblem, QuizAnswer, Schedule, Statement};

/// Parses a schedule. With `store`, names belong to that one, and the `zoo` line changes nothing.
pub(super) fn parse(text: &str, store: Option<Architecture>) -> Result<Schedule, ParseError> {
    let has_store = store.is_some();
    let mut schedule = Schedule::new(store.unwrap_or_else(|| catalog::default_store().architecture()), 1);
    let mut front = Front::default();
    // The first half if there was a `fix`, and the line number of `level`.
    let (mut first, mut level_line) = (None::<Schedule>, 1);
    let mut names = Names::new(&schedule.architecture);
    let (mut has_zoo, mut has_seed, mut has_names) = (false, false, false);
    // Some editors begin every file with a byte order mark.
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    for (number, line) in (1..).zip(text.lines()) {
        let tokens = tokens(line, number)?;
        if tokens.is_empty() {
            continue;
        }
        let mut cursor =
            Cursor { tokens: &tokens, index: 0, line: number, end: columns(line), names: &names, schedule: &schedule };
        let is_head = schedule.lines.is_empty() && first.is_none();
        if let Some(answer) = cursor.answer()? {
            let answers = match schedule.lines.last_mut().map(|line| &mut line.statement) {
                Some(Statement::Ask { answers, .. }) => Some(answers),
                None if is_head => front.level.as_mut().map(|level| &mut level.rules),
                _ => None,
            };
            let stray = ParseError { line: number, column: 1, problem: ParseProblem::StrayAnswer };
            answers.ok_or(stray)?.push(answer);
            continue;
        }
        let had_level = front.level.is_some();
        if is_head && cursor.front(&mut front)?.is_some() {
            level_line = if had_level { level_line } else { number };
            continue;
        }
        match cursor.peek() {
            Some(Token::Word(word)) if is_head && word == "zoo" && front.level.is_some() => {
                return cursor.fail(ParseProblem::LateZoo);
            }
            Some(Token::Word(word)) if is_head && word == "zoo" => {
                if core::mem::replace(&mut has_zoo, true) {
                    return cursor.fail(ParseProblem::Twice(word.clone()));
                }
                cursor.index += 1;
                let architecture = cursor.zoo()?;
                cursor.end_of_line()?;
                if !has_store {
                    schedule.architecture = Architecture { names: schedule.architecture.names, ..architecture };
                    names = Names::new(&schedule.architecture);
                }
            }
            Some(Token::Word(word)) if is_head && word == "names" => {
                if core::mem::replace(&mut has_names, true) {
                    return cursor.fail(ParseProblem::Twice(word.clone()));
                }
                cursor.index += 1;
                schedule.architecture.names = cursor.given_names(has_store)?;
                names = Names::new(&schedule.architecture);
            }
            Some(Token::Word(word)) if is_head && word == "seed" => {
                if core::mem::replace(&mut has_seed, true) {
                    return cursor.fail(ParseProblem::Twice(word.clone()));
                }
                cursor.index += 1;
                let seed = cursor.number("a seed, such as 42")?;
                cursor.end_of_line()?;
                schedule.seed = seed;
            }
            Some(Token::Word(word)) if !is_head && word == "fix" => {
                if first.is_some() {
                    return cursor.fail(ParseProblem::Twice("fix".into()));
                }
                cursor.index += 1;
                let architecture = cursor.fix()?;
                names = Names::new(&architecture);
                let seed = schedule.seed;
                first = Some(core::mem::replace(&mut schedule, Schedule::new(architecture, seed)));
            }
            _ => {
                let statements = cursor.statements()?;
                cursor.end_of_line()?;
                schedule.lines.extend(statements.into_iter().map(|statement| Line { number, statement }));
            }
        }
    }
    if let Some(mut first) = first {
        first.fixed = Some(schedule.into());
        schedule = first;
    }
    if let Some(level) = &front.level {
        check_answers(&level.rules, level_line)?;
    }
    for line in schedule.halves().flat_map(|half| &half.lines) {
        if let Statement::Ask { answers, .. } = &line.statement {
            check_answers(answers, line.number)?;
        }
    }
    schedule.front = front;
    Ok(schedule)
}

/// Checks that there are several answers and exactly one is right.
fn check_answers(answers: &[QuizAnswer], line: u32) -> Result<(), ParseError> {
    let right = answers.iter().filter(|answer| answer.is_right).count();
    let makes_sense = right == 1 && answers.len() > 1;
    makes_sense.then_some(()).ok_or(ParseError { line, column: 1, problem: ParseProblem::Answers })
}

fn columns(line: &str) -> u32 {
    u32::try_from(line.trim_end().chars().count()).unwrap_or(u32::MAX).saturating_add(1)
}

/// Applies settings of link options, and validates the result.
pub(super) fn set_link_options(
    architecture: &mut Architecture,
    changes: &[(String, String)],
) -> Result<(), OptionError> {
    changes.iter().try_for_each(|(name, value)| architecture.set(name, value))?;
    architecture.validate()
}
