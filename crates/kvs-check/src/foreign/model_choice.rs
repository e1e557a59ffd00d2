//! The methods of [`ForeignHistory`] that choose the [model](ModelName) by which a history is judged.
//!
//! The model comes from the [`CheckOptions`] or from a comment in the file, or else it is guessed from the names of the
//! operations. Different *workloads* (Jepsen's kinds of tests) use the same names, so a guess is also checked against
//! the values that reads returned.

use super::error::{Error, unsupported_workload};
use super::event::Function;
use super::history::{ForeignHistory, ForeignOperation};
use super::judge::{CheckOptions, TRANSLATE_ONLY};
use super::model::ModelName;
use crate::Datum;

/// The models to try, in order of preference, if neither the options nor the file specify one.
const DEFAULT_MODELS: [ModelName; 4] = [ModelName::CasRegister, ModelName::Kv, ModelName::Map, ModelName::Store];

impl ForeignHistory {
    /// Returns the model to judge the history by. Fails if an option doesn't apply to that model, or if the model was
    /// guessed and the results of the reads don't fit it.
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

        // No model supports every operation, so the check is going to fail. Pick a model that supports the first
        // operation, so that the error points to the first line that doesn't fit with it.
        let Some(first) = self.operations().first() else {
            return ModelName::Store;
        };
        DEFAULT_MODELS
            .into_iter()
            .find(|model| model.functions().contains(&first.function))
            .unwrap_or(ModelName::Store)
    }

    /// Fails if reads return collections although no write stores any. Jepsen's `set` and `bank` workloads also use
    /// names like `add` and `read`, and must not be mistaken for counters or registers.
    fn check_workload(&self) -> Result<(), Error> {
        let writes_collections = self
            .operations()
            .iter()
            .filter(|operation| matches!(operation.function, Function::Write | Function::Cas))
            .any(|write| contains_map_or_set(self.argument(write)));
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
            let has_key = self.argument(read).as_pair().is_some();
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

    /// Creates the error for a read that unexpectedly returned a collection. Suggests the model `set` if that would
    /// fit.
    fn collection_error(&self, read: &ForeignOperation, collection: &Datum) -> Error {
        let workload = if matches!(collection, Datum::Map(_)) {
            "bank"
        } else {
            "set"
        };
        let evidence = format!("this read returns a collection, as in Jepsen's workload `{workload}`");
        let mut cause = unsupported_workload(&evidence);

        let fits_set_model = self
            .search(ModelName::Set, &CheckOptions::default(), TRANSLATE_ONLY, &mut |_| {})
            .is_ok();
        if fits_set_model {
            cause += ". To check whether a set is linearizable, set the option `model` to set";
        }
        Error::new(read.last_line(), cause)
    }
}

fn contains_map_or_set(datum: &Datum) -> bool {
    match datum {
        Datum::Map(_) | Datum::Set(_) => true,
        Datum::List(items) => items.iter().any(contains_map_or_set),
        _ => false,
    }
}
