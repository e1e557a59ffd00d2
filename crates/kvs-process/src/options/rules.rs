//! Safety rules that can be switched off, to see what breaks without them.
//!
//! [`rules!`](crate::rules!) declares them, a [`RuleSet`] makes them options of a store, and the protocol applies
//! them with [`Context::rule`](crate::process::Context::rule).

use alloc::vec::Vec;
use core::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::mark::Mark;
use crate::options::{OptionSpec, OptionValue, Options, SAFETY};

/// Declares an enum of safety rules, which a protocol applies with [`Context::rule`](crate::process::Context::rule).
///
/// The doc comment of a rule is the help that users see. Each rule is assigned three strings:
///
/// 1. the name of its switch in URLs, schedules and `KVSServer::option`;
/// 2. the label of the switch in the playground;
/// 3. its mark: what a node did because the rule was off, in the past tense. Event logs and explanations put this text
///    after the node's name.
///
/// The strings may be followed by calls to [`.saying(…)`](OptionSpec::saying) and
/// [`.only_with(…)`](OptionSpec::only_with). The store's options must include a [`RuleSet`] of the enum.
///
/// ```
/// # use kvs_process::process::{Context, NodeId, Process};
/// # use kvs_process::model::Request;
/// # use kvs_process::options::{rules, RuleSet};
/// rules! {
///     enum Rule {
///         /// On: a server votes for one candidate. Off: two leaders can be elected.
///         VoteOnce = ("vote-once", "One vote", "voted for a second candidate"),
///         /// On: a vote is on disk before it is sent. Off: a crash can undo it.
///         SyncFirst = ("sync-first", "Sync before voting", "sent a vote before it was on disk"),
///     }
/// }
///
/// #[derive(Clone, Debug)]
/// struct Voter { voted_for: Option<NodeId> }
///
/// impl Process for Voter {
///     type Options = RuleSet<Rule>;
/// #   type Message = ();
/// #   type Timer = ();
/// #   fn boot(cx: &mut Context<'_, Self>) -> Self { Self { voted_for: cx.load() } }
/// #   fn on_request(&mut self, _: Request, _: &mut Context<'_, Self>) {}
///
///     fn on_message(&mut self, candidate: NodeId, _: (), cx: &mut Context<'_, Self>) {
///         if cx.rule(Rule::VoteOnce, self.voted_for.is_some_and(|voted| voted != candidate)) {
///             return;
///         }
///         self.voted_for = Some(candidate);
///         cx.save(&candidate);
///         if cx.rule(Rule::SyncFirst, true) {
///             cx.durably().send(candidate, ());
///         } else {
///             cx.send(candidate, ());
///         }
///     }
/// }
/// ```
#[macro_export]
macro_rules! rules {
    (
        $(#[$meta:meta])*
        $vis:vis enum $Name:ident {
            $(
                $(#[doc = $doc:literal])*
                $Rule:ident = ($name:literal, $label:literal, $mark:literal $(,)?) $(.$method:ident($argument:expr))*,
            )*
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        $vis enum $Name {
            $($(#[doc = $doc])* $Rule,)*
        }

        impl $crate::options::SafetyRule for $Name {
            const OPTIONS: &'static [$crate::options::OptionSpec] =
                &[$($crate::options::switch($name, $label, $mark, concat!($($doc),*))$(.$method($argument))*),*];

            fn index(self) -> usize {
                self as usize
            }
        }
    };
}

#[doc(no_inline)]
pub use rules;

/// Creates the on/off option for a safety rule. The expansion of [`rules!`] calls this.
#[doc(hidden)]
pub const fn switch(name: &'static str, label: &'static str, mark: &'static str, help: &'static str) -> OptionSpec {
    SAFETY.named(name, label).marked(Mark(mark)).of_field::<bool>(help)
}

/// An enum of safety rules, declared with [`rules!`](crate::rules!).
pub trait SafetyRule: Copy + 'static {
    /// The on/off option of each rule, in the order of the variants.
    const OPTIONS: &'static [OptionSpec];

    /// Returns the position of this rule in [`OPTIONS`](Self::OPTIONS).
    fn index(self) -> usize;
}

/// Stores which rules of the enum `R` are on. By default, all are on. `R` can have at most 64 rules.
///
/// Use it directly as the options of a [`Process`](crate::process::Process), or as a field in
/// [`options!`](crate::options!): `#[options(RuleSet<Rule>)] pub rules: RuleSet<Rule> = RuleSet::default(),`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent, bound = "")]
pub struct RuleSet<R> {
    /// Bit `i` is set if the rule with index `i` is off.
    off: u64,
    rules: PhantomData<R>,
}

impl<R: SafetyRule> RuleSet<R> {
    /// Whether a rule is on.
    ///
    /// To apply a rule in a step, prefer [`Context::rule`](crate::process::Context::rule), which also records a mark if
    /// the rule is skipped.
    pub fn is_on(self, rule: R) -> bool {
        self.is_index_on(rule.index())
    }

    /// Returns a copy with `rule` switched on or off.
    #[must_use]
    pub fn with(self, rule: R, is_on: bool) -> Self {
        self.with_index(rule.index(), is_on)
    }

    fn is_index_on(self, index: usize) -> bool {
        self.off & (1 << index) == 0
    }

    fn with_index(self, index: usize, is_on: bool) -> Self {
        let bit = 1 << index;
        let off = if is_on { self.off & !bit } else { self.off | bit };
        Self { off, ..self }
    }

    fn index_of(option: &str) -> Option<usize> {
        R::OPTIONS.iter().position(|rule| rule.name == option)
    }
}

impl<R: SafetyRule> Default for RuleSet<R> {
    fn default() -> Self {
        const { assert!(R::OPTIONS.len() <= 64, "an enum has at most 64 rules") };
        Self {
            off: 0,
            rules: PhantomData,
        }
    }
}

impl<R: SafetyRule> Options for RuleSet<R> {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        R::OPTIONS.iter().collect()
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        let index = Self::index_of(option)?;
        Some(OptionValue::Switch(self.is_index_on(index)))
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        if let Some(index) = Self::index_of(option)
            && let OptionValue::Switch(is_on) = value
        {
            *self = self.with_index(index, is_on);
        }
    }
}

/// Returns the rules that are switched off in these options.
pub fn switched_off(options: &dyn Options) -> Vec<&'static OptionSpec> {
    let mut rules = options.specs();
    rules.retain(|rule| rule.mark.is_some() && options.get(rule.name) == Some(OptionValue::Switch(false)));
    rules
}

#[cfg(test)]
mod tests {
    use alloc::sync::Arc;

    use super::*;
    use crate::disk::{Disk, Honesty};
    use crate::model::Request;
    use crate::process::{ClockReadings, Context, Effect, Event, Host, NodeId, Process};
    use crate::random::{Stream, StreamPurpose};
    use crate::store::{AnyProtocol, ClusterConfig, ProcessProtocol};

    rules! {
        enum Rule {
            /// The first rule.
            First = ("first", "First", "broke the first rule"),
            /// The second rule.
            Second = ("second", "Second", "broke the second rule"),
        }
    }

    /// A process that calls `cx.rule` four times when it boots, and keeps the results.
    #[derive(Clone, Debug)]
    struct Asker([bool; 4]);

    impl Process for Asker {
        type Message = ();
        type Timer = ();
        type Options = RuleSet<Rule>;

        fn boot(cx: &mut Context<'_, Self>) -> Self {
            Self([
                cx.rule(Rule::First, true),
                cx.rule(Rule::First, false),
                cx.rule(Rule::Second, true),
                cx.rule(Rule::First, true),
            ])
        }

        fn on_request(&mut self, _: Request, _: &mut Context<'_, Self>) {}

        fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
    }

    /// Boots a server. Returns the results of its `cx.rule` calls, and the names of the rules that it marked as
    /// skipped.
    fn boot(config: &ClusterConfig) -> ([bool; 4], Vec<&'static str>) {
        let mut node = config.build().remove(0);
        let mut effects = Vec::new();
        let host = Host {
            me: NodeId(0),
            incarnation: 0,
            clocks: ClockReadings::default(),
            effects: &mut effects,
            disk: &mut Arc::new(Disk::new(Honesty::Honest)),
            choices: &mut Stream::new(1, StreamPurpose::Workload),
        };
        node.step(Event::Boot, host);

        let mut skipped_rules = Vec::new();
        for effect in &effects {
            match effect {
                Effect::RuleApplied(_) => {}
                Effect::Mark { mark, .. } => skipped_rules.push(config.rule_of(*mark).unwrap().name),
                _ => panic!("{effect:?} is not a mark"),
            }
        }
        (node.get::<Asker>().unwrap().0, skipped_rules)
    }

    #[test]
    fn a_rule_that_is_off_is_false_and_leaves_one_mark() {
        let mut store = ClusterConfig::without_retries(AnyProtocol::new(ProcessProtocol::<Asker>::default()));
        let (first, value) = store.options().find(|(option, _)| option.name == "first").unwrap();
        assert_eq!(first.group, "Safety");
        assert_eq!(first.help, "The first rule.");
        assert_eq!(value, OptionValue::Switch(true));
        assert_eq!(boot(&store), ([true, false, true, true], vec![]));

        store.set("first", "off").unwrap();
        assert_eq!(boot(&store), ([false, false, true, false], vec!["first"]));

        store.set("first", "on").unwrap();
        store.set("second", "off").unwrap();
        assert_eq!(boot(&store), ([true, false, false, true], vec!["second"]));
    }
}
