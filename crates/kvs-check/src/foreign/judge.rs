//! The methods of [`ForeignHistory`] that check whether a history fits its [model](ModelName), and start the search
//! for that model.
//!
//! A history that doesn't fit its model is an error, because a verdict by the wrong model would be misleading.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use super::by_key::{self, TextTranslator, translate_counter};
use super::error::{CheckOptionError, Error, excerpt};
use super::event::Function;
use super::history::{ForeignHistory, ForeignOperation, OperationEnd};
use super::initial_values::InitialValues;
use super::keys::{KeySource, check_key_fields};
use super::model::ModelName;
use super::store;
use super::syntax::Syntax;
use super::transactions::describe_request;
use crate::linearizable::NotLinearizable;
use crate::model::{Counter, TextModel};
use crate::transactions::{IsolationLevel, MicroOp, Transaction};
use crate::{Budget, CheckProgress, Datum, Verdict};

/// A budget of zero, for validating a history. A search with this budget translates the operations into those of the
/// model, reports any that are invalid, and then gives up.
pub(super) const TRANSLATE_ONLY: Budget = Budget {
    steps: 0,
    configurations: 0,
};

/// Settings for a check, which supply what the history itself doesn't say.
#[derive(Clone, Debug, Default)]
pub struct CheckOptions {
    /// The model to check against. Default: the model that the file declares, or else the first model that supports
    /// every operation in the history.
    pub model: Option<ModelName>,
    /// The initial value of each register or list. For transactions, this can also be a map from keys to their initial
    /// values. Default: none.
    pub initial: Option<Datum>,
    /// Whether the history has its keys in a separate field or inside its values. Default: detected from the
    /// operations.
    pub keys: Option<KeySource>,
    /// The isolation level that transactions must have. Default: strict serializability.
    pub level: Option<IsolationLevel>,
}

impl CheckOptions {
    /// Parses an initial value, written in EDN.
    pub fn parse_initial(text: &str) -> Result<Datum, CheckOptionError> {
        Syntax::Edn
            .parse_single(text)
            .ok_or_else(|| CheckOptionError::Initial { found: excerpt(text) })
    }

    pub(super) fn has_initial_value(&self) -> bool {
        self.initial.as_ref().is_some_and(|initial| *initial != Datum::Nil)
    }
}

impl ForeignHistory {
    /// Checks whether the history is linearizable. Also returns the model that was used.
    ///
    /// An empty history is linearizable by definition. To test a store, prefer [`report`](Self::report), which doesn't
    /// pass a history in which nothing succeeded.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`report`](Self::report), and also if the history consists of transactions.
    pub fn judge(
        &self,
        options: &CheckOptions,
        budget: Budget,
    ) -> Result<(ModelName, Verdict<NotLinearizable>), Error> {
        let model = self.checked_model(options)?;
        if model.has_transactions() {
            return Err(Error::general(format!(
                "a history of the model {model} is judged by its isolation level"
            )));
        }
        let search = |history: &Self| history.search(model, options, budget, &mut |_| {});
        let verdict = search(self)?;
        self.confirm_by_time(&verdict, search)?;
        Ok((model, verdict))
    }

    /// Searches for a linearization. Fails if an operation doesn't fit the model.
    pub(super) fn search(
        &self,
        model: ModelName,
        options: &CheckOptions,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Result<Verdict<NotLinearizable>, Error> {
        check_key_fields(self)?;
        self.check_functions(model)?;

        let validate = |keys| {
            self.search_with_keys(model, options, keys, TRANSLATE_ONLY, &mut |_| {})
                .map(drop)
        };
        let keys = self
            .key_source(model, options)
            .map_err(|error| KeySource::add_suggestion(error, validate))?;
        let has_one_key = keys == KeySource::Apart && self.operations().iter().all(|operation| operation.key.is_none());
        if has_one_key && options.keys.is_none() {
            let expects_keys = self.has(Function::Get) || self.has(Function::Put);
            self.unread_fields.check_keys(expects_keys)?;
        }
        self.search_with_keys(model, options, keys, budget, watch)
    }

    fn search_with_keys(
        &self,
        model: ModelName,
        options: &CheckOptions,
        keys: KeySource,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Result<Verdict<NotLinearizable>, Error> {
        match model {
            ModelName::Kv => {
                let mut translator = TextTranslator::new(self, keys)?;
                by_key::judge(self, keys, TextModel, budget, watch, |call| translator.translate(call))
            }
            ModelName::Counter => by_key::judge(self, keys, Counter, budget, watch, translate_counter),
            _ => store::judge(self, model, options.initial.as_ref(), keys, budget, watch),
        }
    }

    /// Returns where the history writes its keys, as set in the options or else detected from the operations.
    pub(super) fn key_source(&self, model: ModelName, options: &CheckOptions) -> Result<KeySource, Error> {
        match options.keys {
            Some(keys) => Ok(keys),
            None => KeySource::detect(self, model),
        }
    }

    /// Returns the transactions for the isolation checker, rewritten as if all keys had started out empty. Fails if
    /// they don't fit the model.
    pub(super) fn checked_transactions(
        &self,
        model: ModelName,
        initial: Option<&Datum>,
    ) -> Result<Cow<'_, [Transaction]>, Error> {
        self.check_functions(model)?;
        self.check_requests(model)?;

        let mut transactions = Cow::Borrowed(self.transactions.all.as_slice());
        if let Some(initial) = initial {
            InitialValues::new(initial, &self.datums).remove_from(transactions.to_mut(), model)?;
        }
        Ok(transactions)
    }

    /// Checks that the model supports every type of operation in the history.
    fn check_functions(&self, model: ModelName) -> Result<(), Error> {
        let Some(operation) = self.first_unsupported(model) else {
            return Ok(());
        };
        let names: Vec<&str> = model.functions().iter().map(|function| function.name()).collect();
        let cause = format!(
            "the model {model} has no `{}`, only {}",
            operation.function.name(),
            names.join(", ")
        );
        Err(Error::new(operation.called, cause))
    }

    pub(super) fn first_unsupported(&self, model: ModelName) -> Option<&ForeignOperation> {
        self.operations()
            .iter()
            .find(|operation| !model.functions().contains(&operation.function))
    }

    /// Checks that the model supports every request in every transaction. Assumes that all operations are transactions.
    fn check_requests(&self, model: ModelName) -> Result<(), Error> {
        for (operation, transaction) in self.operations().iter().zip(&self.transactions.all) {
            if let Some(request) = transaction
                .requests
                .iter()
                .find(|request| !supports_request(model, request))
            {
                // The requests come from the return if the transaction committed, and from the call otherwise.
                let line = if operation.end == OperationEnd::Done {
                    operation.last_line()
                } else {
                    operation.called
                };
                let request = excerpt(&describe_request(request, &self.datums));
                return Err(Error::new(
                    line,
                    format!("the model {model} has no request such as {request}"),
                ));
            }
        }
        Ok(())
    }
}

fn supports_request(model: ModelName, request: &MicroOp) -> bool {
    let has_lists = model == ModelName::ListAppend;
    match request {
        // A missing key reads as nil, whether the model stores lists or registers.
        MicroOp::Read { value: None, .. } => true,
        MicroOp::Append { .. } | MicroOp::ReadList { .. } => has_lists,
        MicroOp::Write { .. } | MicroOp::Read { .. } => !has_lists,
    }
}
