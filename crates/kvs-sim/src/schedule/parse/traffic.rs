//! The methods of [`Cursor`] that parse the statements that make clients generate requests.
//!
//! With `traffic`, each client waits for a reply before it sends its next random request. With `open-traffic`, requests
//! are sent at a given rate, whether or not they are answered. `fill` writes a range of keys once.

use kvs_process::message::{OpenTraffic, Traffic};
use kvs_process::time::Span;

use super::cursor::{Cursor, Parsed};
use crate::schedule::ParseProblem;

const DEFAULT_KEYS: u32 = 5;
const DEFAULT_READS_PERCENT: u32 = 50;

/// The optional parameters of random traffic. A field is `None` if the line omits it.
#[derive(Default)]
struct TrafficParameters {
    keys: Option<u32>,
    reads_percent: Option<u32>,
    popular_percent: Option<u32>,
}

impl Cursor<'_> {
    /// Parses the rest of a line such as `traffic every 100ms keys 5 reads 50%`. Returns `None` for `traffic off`.
    pub(super) fn traffic(&mut self) -> Parsed<Option<Traffic>> {
        if self.take_word("off") {
            return Ok(None);
        }
        if !self.take_word("every") {
            return self.expected("`every` or `off`");
        }

        let column = self.column();
        let every = self.span()?;
        if every == Span::ZERO {
            let problem = ParseProblem::Expected {
                expected: "a time above 0s".into(),
                found: "`0s`".into(),
            };
            return Err(self.error_at(column, problem));
        }

        let parameters = self.traffic_parameters(&["keys", "reads"])?;
        Ok(Some(Traffic {
            every,
            keys: parameters.keys.unwrap_or(DEFAULT_KEYS),
            reads_percent: parameters.reads_percent.unwrap_or(DEFAULT_READS_PERCENT),
        }))
    }

    /// Parses the rest of a line such as `open-traffic 200/s popular 50%`. Returns `None` for `open-traffic off`.
    pub(super) fn open_traffic(&mut self) -> Parsed<Option<OpenTraffic>> {
        if self.take_word("off") {
            return Ok(None);
        }

        let rate = self.parse_word("`off`, or the number of requests a second, such as 200/s", |word| {
            word.strip_suffix("/s")?
                .parse()
                .ok()
                .filter(|rate| (1..=OpenTraffic::RATE_MAX).contains(rate))
        })?;
        let parameters = self.traffic_parameters(&["keys", "reads", "popular"])?;
        Ok(Some(OpenTraffic {
            rate,
            keys: parameters.keys.unwrap_or(DEFAULT_KEYS),
            reads_percent: parameters.reads_percent.unwrap_or(DEFAULT_READS_PERCENT),
            popular_percent: parameters.popular_percent.unwrap_or(0),
        }))
    }

    /// Parses parameters such as `keys 5 reads 50%`, in any order. Stops at the first keyword that isn't in `allowed`.
    fn traffic_parameters(&mut self, allowed: &[&str]) -> Parsed<TrafficParameters> {
        let mut parameters = TrafficParameters::default();
        while let Some(keyword) = self.peek_word()
            && allowed.contains(&keyword)
        {
            let parameter = match keyword {
                "keys" => &mut parameters.keys,
                "reads" => &mut parameters.reads_percent,
                _ => &mut parameters.popular_percent,
            };
            if parameter.is_some() {
                return self.fail(ParseProblem::Duplicate(keyword.into()));
            }
            self.advance();

            let value = if keyword == "keys" {
                self.key_count(Traffic::KEYS_MAX)?
            } else {
                self.percentage()?
            };
            *parameter = Some(value);
        }
        Ok(parameters)
    }

    pub(super) fn key_count(&mut self, max: u32) -> Parsed<u32> {
        let expected = format!("a number of keys from 1 to {max}");
        self.parse_word(&expected, |word| {
            word.parse().ok().filter(|keys| (1..=max).contains(keys))
        })
    }

    fn percentage(&mut self) -> Parsed<u32> {
        self.parse_word("a percentage, such as 50%", |word| {
            word.strip_suffix('%')?.parse().ok().filter(|percent| *percent <= 100)
        })
    }
}
