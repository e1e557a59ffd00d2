//! The methods of [`Cursor`] that parse the lines that configure the cluster: `zoo` chooses the store and its options,
//! `fix` changes options for the second part of a scene, and `names` renames nodes.

use alloc::borrow::ToOwned;
use alloc::string::String;

use kvs_process::data::spelling::did_you_mean;
use kvs_process::store::{Catalog, ClusterConfig, DistinctOptions, GivenNames, OptionError};

use super::cursor::{Cursor, Parsed};
use crate::schedule::{ParseError, ParseProblem};

/// The maximum length of an option's name or value, in bytes. Longer words are rejected early, because the error
/// message for an invalid option would quote them in full.
const OPTION_WORD_LEN_MAX: usize = 40;

/// How a `names` line treats nodes that the store doesn't have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UnknownNodes {
    Reject,
    /// Unknown nodes are not an error, because the schedule runs on a different store than it was written for.
    Accept,
}

impl Cursor<'_> {
    /// Parses the rest of a line such as `zoo raft replicas=5`.
    pub(super) fn store_config(&mut self, catalog: &Catalog) -> Parsed<ClusterConfig> {
        let column = self.column();
        let name = self.text("a store, such as raft")?;
        let store = catalog.look_up(&name).map_err(|error| self.error_at(column, error))?;

        let mut config = store.config();
        self.apply_options(&mut config)?;
        config
            .validate()
            .map_err(|error| ParseError::at_line_start(self.line_number(), error.into()))?;
        Ok(config)
    }

    /// Parses the rest of a line such as `fix dedupe=on`. Returns the current configuration with these options changed.
    pub(super) fn fixed_config(&mut self) -> Parsed<ClusterConfig> {
        let column = self.column();
        let mut config = self.config().clone();
        self.apply_options(&mut config)?;

        // Reject a `fix` line that changes no option, because it would only run the same store again.
        if config == *self.config() {
            return self.expected("an option with a new value, such as replicas=5");
        }
        config.validate().map_err(|error| self.error_at(column, error))?;
        Ok(config)
    }

    /// Parses `name=value` pairs up to the end of the line, and applies them to `config`.
    fn apply_options(&mut self, config: &mut ClusterConfig) -> Parsed<()> {
        let first_column = self.column();
        let mut given = DistinctOptions::default();
        while !self.is_at_end() {
            self.apply_option(config, &mut given)?;
        }
        given
            .check_effects(config)
            .map_err(|error| self.error_at(first_column, error))
    }

    /// Parses a `name=value` pair, applies it to `config`, and returns it. `given` collects the options of this line,
    /// to detect duplicates.
    pub(super) fn apply_option(
        &mut self,
        config: &mut ClusterConfig,
        given: &mut DistinctOptions,
    ) -> Parsed<(String, String)> {
        let column = self.column();
        let (name, value) = self.assignment()?;
        given
            .record(&name, &value)
            .map_err(|error| self.error_at(column, error))?;
        config.set(&name, &value).map_err(|error| match error {
            OptionError::Unknown { name, .. } => self.error_at(column, unknown_option(name, config)),
            error => self.error_at(column, error),
        })?;
        Ok((name, value))
    }

    /// Parses `name=value`, without checking that the store has such an option.
    pub(super) fn assignment(&mut self) -> Parsed<(String, String)> {
        let short_word = |word: &str| (word.len() <= OPTION_WORD_LEN_MAX).then(|| word.to_owned());
        let name = self.parse_word("an option, such as replicas=5", short_word)?;
        self.expect_sign("=")?;
        let value = self.parse_word("its value", short_word)?;
        Ok((name, value))
    }

    /// Parses the rest of a line such as `names C1=Alice R1=Berlin`.
    pub(super) fn given_names(&mut self, unknown_nodes: UnknownNodes) -> Parsed<GivenNames> {
        let mut names = GivenNames::default();
        while names.is_empty() || !self.is_at_end() {
            let node = self.peek_word().unwrap_or_default();
            if unknown_nodes == UnknownNodes::Accept {
                self.advance();
            } else {
                self.node()?;
            }
            self.expect_sign("=")?;

            let column = self.column();
            let name = self.text("a name, such as Alice")?;
            names.give(node, &name).map_err(|error| self.error_at(column, error))?;
        }
        Ok(names)
    }
}

/// Names the store as a schedule does, and suggests a similar option.
fn unknown_option(name: String, config: &ClusterConfig) -> ParseProblem {
    let known = config.options().map(|(option, _)| option.name);
    let hint = did_you_mean(&name, known).unwrap_or_else(|| "see the list of all options".into());
    ParseProblem::UnknownOption {
        store: config.name(),
        name,
        hint,
    }
}
