use alloc::string::String;
use alloc::vec::Vec;

use super::by_key::{Texts, counter};
use super::call::{KeySource, check_keys};
use super::error::{Error, short, unknown_workload};
use super::event::{Datum, Function};
use super::history::{End, ForeignHistory, ForeignOperation};
use super::model::ModelName;
use super::syntax::{Scanner, Syntax};
use super::{by_key, store};
use crate::linearizable::NotLinearizable;
use crate::model::{Counter, TextModel};
use crate::transactions::{IsolationLevel, MicroOp};
use crate::{Budget, CheckProgress, Verdict};

/// Settings that a history may not contain.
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
    pub fn parse_initial(text: &str) -> Result<Datum, String> {
        let wrong = || format!("`{}` is not a value such as nil, true, 3, \"text\" or [1 2]", short(text));
        Scanner::only_datum(Syntax::Edn, text).ok_or_else(wrong)
    }
}

impl ForeignHistory {
    /// Checks whether the history is linearizable. Also returns the model that was used.
    ///
    /// By the definition, even an empty history is. To judge a store, use [`report`](Self::report).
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
            return Err(Error::new(1, format!("a history of the model {model} is judged by its isolation level")));
        }
        Ok((model, self.search(model, options, budget, &mut |_| {})?))
    }

    pub(super) fn search(
        &self,
        model: ModelName,
        options: &CheckOptions,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Result<Verdict<NotLinearizable>, Error> {
        check_keys(self)?;
        self.check_functions(model)?;
        let keys = options.keys.map_or_else(|| KeySource::of(self, model), Ok).map_err(|error| {
            let no_search = Budget { steps: 0, ..budget };
            KeySource::advise(error, |keys| self.search_with(model, options, keys, no_search, &mut |_| {}).map(drop))
        })?;
        self.search_with(model, options, keys, budget, watch)
    }

    fn search_with(
        &self,
        model: ModelName,
        options: &CheckOptions,
        keys: KeySource,
        budget: Budget,
        watch: &mut dyn FnMut(CheckProgress),
    ) -> Result<Verdict<NotLinearizable>, Error> {
        match model {
            ModelName::Kv => {
                let mut texts = Texts::new(self.has(Function::Append));
                by_key::judge(self, keys, TextModel, budget, watch, |call| texts.translate(call))
            }
            ModelName::Counter => by_key::judge(self, keys, Counter, budget, watch, counter),
            _ => store::judge(self, model, options.initial.as_ref(), keys, budget, watch),
        }
    }

    /// Returns the model. Fails if an option doesn't apply to it, or if the workload is unknown.
    pub(super) fn checked_model(&self, options: &CheckOptions) -> Result<ModelName, Error> {
        let model = self.model(options);
        if options.initial.is_some() && !model.has_initial() {
            let fix = "remove the option `initial`, and begin the history with writes";
            return Err(Error::new(1, format!("the model {model} has no initial value: {fix}")));
        }
        if options.level.is_some() && !model.has_transactions() {
            return Err(Error::new(1, format!("the model {model} has no isolation levels: remove the option `level`")));
        }
        if options.model.or(self.model).is_none() && options.initial.is_none() {
            self.check_workload()?;
        }
        Ok(model)
    }

    /// Fails if reads return collections that no write has stored. Jepsen's sets and banks use the names `add` and
    /// `read`, too, but are no counters or registers.
    fn check_workload(&self) -> Result<(), Error> {
        fn has_map_or_set(datum: &Datum) -> bool {
            matches!(datum, Datum::Map(_) | Datum::Set(_))
                || matches!(datum, Datum::List(items) if items.iter().any(has_map_or_set))
        }
        let is_write = |operation: &&ForeignOperation| matches!(operation.function, Function::Write | Function::Cas);
        if self.operations().iter().filter(is_write).any(|write| has_map_or_set(self.datum(write.argument))) {
            return Ok(());
        }
        let has_adds = self.has(Function::Add);
        for read in self.operations().iter().filter(|one| one.function == Function::Read && one.end == End::Done) {
            let answer = read.answered.map_or(&Datum::Nil, |answer| self.datum(answer));
            let value = self.datum(read.argument).pair().and(answer.pair()).map_or(answer, |[_, value]| value);
            if has_map_or_set(value) || (has_adds && matches!(value, Datum::List(_))) {
                let workload = if matches!(value, Datum::Map(_)) { "bank" } else { "set" };
                let cause = format!("this read returns a collection, as in Jepsen's workload `{workload}`");
                let mut cause = unknown_workload(&cause);
                let no_search = Budget { steps: 0, ..Budget::LIVE };
                if self.search(ModelName::Set, &CheckOptions::default(), no_search, &mut |_| {}).is_ok() {
                    cause += ". To check whether a set is linearizable, set the option `model` to set";
                }
                return Err(Error::new(read.returned.unwrap_or(read.called), cause));
            }
        }
        Ok(())
    }

    /// Returns the model by which the history is judged.
    pub fn model(&self, options: &CheckOptions) -> ModelName {
        options.model.or(self.model).unwrap_or_else(|| self.guess())
    }

    /// Fails if the model lacks an operation of the history.
    pub(super) fn check_functions(&self, model: ModelName) -> Result<(), Error> {
        let lacks = |operation: &&ForeignOperation| !model.functions().contains(&operation.function);
        let Some(ForeignOperation { function, called, .. }) = self.operations().iter().find(lacks) else {
            return Ok(());
        };
        let names: Vec<&str> = model.functions().iter().map(|function| function.name()).collect();
        let cause = format!("the model {model} has no `{}`, only {}", function.name(), names.join(", "));
        Err(Error::new(*called, cause))
    }

    pub(super) fn has(&self, function: Function) -> bool {
        self.operations().iter().any(|operation| operation.function == function)
    }

    /// Chooses a model by the operations of the history. The docs of [`foreign`](super) describe the rule.
    fn guess(&self) -> ModelName {
        if self.has(Function::Add) {
            return ModelName::Counter;
        }
        if !self.transactions.all.is_empty() {
            let mut requests = self.transactions.all.iter().flat_map(|transaction| &transaction.requests);
            return self.transactions.model.unwrap_or_else(|| {
                let has_lists = requests.any(|request| matches!(request, MicroOp::ReadList { .. }));
                if has_lists { ModelName::ListAppend } else { ModelName::RwRegister }
            });
        }
        let models = [ModelName::CasRegister, ModelName::Kv, ModelName::Map, ModelName::Store];
        let is_of = |model: &ModelName, operation: &ForeignOperation| model.functions().contains(&operation.function);
        let fits = |model: &ModelName| self.operations().iter().all(|operation| is_of(model, operation));
        // If no model has all, use the first that has the first operation. The error then names the first operation
        // that this model lacks.
        let first = |model: &ModelName| self.operations().first().is_some_and(|operation| is_of(model, operation));
        let found = models.into_iter().find(fits).or_else(|| models.into_iter().find(first));
        found.unwrap_or(ModelName::Store)
    }
}
