//! Chooses the model for a history, checks that the two fit together, and starts the matching search.
//!
//! The model comes from the [`CheckOptions`] or from a comment in the file, or else it is guessed from the operations.
//! A history that doesn't fit its model is an error, because a verdict by the wrong model would be misleading.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use super::by_key::{TextTranslator, translate_counter};
use super::error::{CheckOptionError, Error, excerpt, unsupported_workload};
use super::event::Function;
use super::history::{ForeignHistory, ForeignOperation, OperationEnd};
use super::initial_values::InitialValues;
use super::keys::{KeySource, check_key_fields};
use super::model::ModelName;
use super::syntax::Syntax;
use super::transactions::describe_request;
use super::{by_key, store};
use crate::linearizable::NotLinearizable;
use crate::model::{Counter, TextModel};
use crate::transactions::{IsolationLevel, MicroOp, Transaction};
use crate::{Budget, CheckProgress, Datum, Verdict};

/// The models to try for a history that names none, in order of preference.
const DEFAULT_MODELS: [ModelName; 4] = [ModelName::CasRegister, ModelName::Kv, ModelName::Map, ModelName::Store];

/// Settings for a check, which supply what the history itself doesn't say.
#[derive(Clone, Debug, Default)]
pub struct CheckOptions {
    /// The model. Default: the one that the history names, or else the first that has all its operations.
    pub model: Option<ModelName>,
    /// The initial value of each register or list. For transactions, a map gives each key its own. Default: none.
    pub initial: Option<Datum>,
    /// Where the keys are written. Default: detected from the operations.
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
    /// Fails like [`report`](Self::report), and for a history of transactions.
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
        Ok((model, self.search(model, options, budget, &mut |_| {})?))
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

        let keys = self.key_source(model, options).map_err(|error| {
            // A search without steps still translates all operations, which shows whether a key source fits them.
            let no_steps = Budget { steps: 0, ..budget };
            KeySource::add_suggestion(error, |keys| {
                self.search_with_keys(model, options, keys, no_steps, &mut |_| {})
                    .map(drop)
            })
        })?;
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
                let mut translator = TextTranslator::new(self);
                by_key::judge(self, keys, TextModel, budget, watch, |call| translator.translate(call))
            }
            ModelName::Counter => by_key::judge(self, keys, Counter, budget, watch, translate_counter),
            _ => store::judge(self, model, options.initial.as_ref(), keys, budget, watch),
        }
    }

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

    /// Returns the model. Fails if an option doesn't apply to it, or if the workload is unknown.
    pub(super) fn checked_model(&self, options: &CheckOptions) -> Result<ModelName, Error> {
        let model = self.model(options);
        if options.initial.is_some() && !model.allows_initial_value() {
            let fix = "remove the option `initial`, and begin the history with writes";
            return Err(Error::general(format!("the model {model} has no initial value: {fix}")));
        }
        if options.level.is_some() && !model.has_transactions() {
            return Err(Error::general(format!(
                "the model {model} has no isolation levels: remove the option `level`"
            )));
        }

        let is_guessed = options.model.is_none() && self.declared_model.is_none();
        if is_guessed && options.initial.is_none() {
            self.check_workload()?;
        }
        Ok(model)
    }

    /// Returns the model by which the history is judged.
    pub fn model(&self, options: &CheckOptions) -> ModelName {
        options
            .model
            .or(self.declared_model)
            .unwrap_or_else(|| self.guess_model())
    }

    /// Chooses a model by the operations of the history. The docs of [`foreign`](super) describe the rule.
    fn guess_model(&self) -> ModelName {
        if self.has(Function::Add) {
            return ModelName::Counter;
        }
        if self.has_transactions() {
            return self.transactions.guess_model();
        }
        if let Some(model) = DEFAULT_MODELS
            .into_iter()
            .find(|model| self.first_unsupported(*model).is_none())
        {
            return model;
        }

        // No model has all operations, so the check will fail. Go by the first operation, so that the error points to
        // the place where the history departs from its apparent model.
        self.operations()
            .first()
            .and_then(|first| {
                DEFAULT_MODELS
                    .into_iter()
                    .find(|model| model.functions().contains(&first.function))
            })
            .unwrap_or(ModelName::Store)
    }

    /// Fails if reads return collections although no write stores any. Jepsen's `set` and `bank` workloads also use
    /// names like `add` and `read`, and must not be mistaken for counters or registers.
    fn check_workload(&self) -> Result<(), Error> {
        let writes_collections = self
            .operations()
            .iter()
            .filter(|operation| matches!(operation.function, Function::Write | Function::Cas))
            .any(|write| contains_map_or_set(self.datums.get(write.argument)));
        if writes_collections {
            return Ok(());
        }

        let has_adds = self.has(Function::Add);
        for read in self
            .operations()
            .iter()
            .filter(|operation| operation.is_successful_read())
        {
            let answer = read.answer.map_or(&Datum::Nil, |answer| self.datums.get(answer));
            let has_key = self.datums.get(read.argument).as_pair().is_some();
            let value = match answer.as_pair() {
                Some([_, value]) if has_key => value,
                _ => answer,
            };
            if contains_map_or_set(value) || (has_adds && matches!(value, Datum::List(_))) {
                return Err(self.collection_error(read, value));
            }
        }
        Ok(())
    }

    fn collection_error(&self, read: &ForeignOperation, collection: &Datum) -> Error {
        let workload = if matches!(collection, Datum::Map(_)) {
            "bank"
        } else {
            "set"
        };
        let evidence = format!("this read returns a collection, as in Jepsen's workload `{workload}`");
        let mut cause = unsupported_workload(&evidence);

        let no_steps = Budget {
            steps: 0,
            ..Budget::LIVE
        };
        let fits_set_model = self
            .search(ModelName::Set, &CheckOptions::default(), no_steps, &mut |_| {})
            .is_ok();
        if fits_set_model {
            cause += ". To check whether a set is linearizable, set the option `model` to set";
        }
        Error::new(read.last_line(), cause)
    }

    /// Fails if the model lacks an operation of the history.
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

    fn first_unsupported(&self, model: ModelName) -> Option<&ForeignOperation> {
        self.operations()
            .iter()
            .find(|operation| !model.functions().contains(&operation.function))
    }

    /// Fails if the model lacks a request of some transaction. Assumes that all operations are transactions.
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
        // A missing key reads as nil in both models.
        MicroOp::Read { value: None, .. } => true,
        MicroOp::Append { .. } | MicroOp::ReadList { .. } => has_lists,
        MicroOp::Write { .. } | MicroOp::Read { .. } => !has_lists,
    }
}

fn contains_map_or_set(datum: &Datum) -> bool {
    match datum {
        Datum::Map(_) | Datum::Set(_) => true,
        Datum::List(items) => items.iter().any(contains_map_or_set),
        _ => false,
    }
}
