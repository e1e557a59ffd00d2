//! The description of a scene about a mergeable value, such as a CRDT.
//!
//! The reader writes the value's code, and then updates and merges replicas on a timeline. A second view draws the
//! states as a lattice, in which a correct merge moves a replica up to the join (⊔) of two states. A search tests the
//! reader's code against the scene's [`LatticeCheck`]s.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::data::quotes::in_quotes;

/// The settings of a lattice scene. Such a scene consists only of header lines, which `Display` prints.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LatticeScene {
    /// The depth of the search, which tries every run with up to this many updates.
    pub search_depth: u8,
    /// How many extra states the figure draws: besides those of the run, it shows all states that can be reached with
    /// this many updates per replica.
    pub figure_depth: u8,
    /// Whether the figure shows the full contents of each state below the state's label.
    pub shows_contents: bool,
    /// Whether the scene opens on the order of the states, and not on the timeline.
    pub opens_on_order: bool,
    /// The instruction for the reader.
    pub text: String,
    /// For each replica, the names of the updates that it offers as buttons.
    pub replicas: Vec<Vec<String>>,
    /// The properties that the reader's code must have. The first one that fails is reported.
    pub checks: Vec<LatticeCheck>,
    /// The reader's goal, if the scene is a puzzle.
    pub goal: Option<LatticeGoal>,
}

impl LatticeScene {
    /// The maximum number of replicas. Three are enough, because no law of merging, not even associativity, involves
    /// more than three states.
    pub const REPLICAS_MAX: usize = 3;
}

/// The goal of a lattice puzzle, which is to find updates and merges that make a check fail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LatticeGoal {
    /// The check to break.
    pub check: LatticeCheck,
    /// The message that is shown once the puzzle is solved.
    pub done: String,
}

/// A property that a mergeable value should have. The first five are from Shapiro et al., *Conflict-free Replicated
/// Data Types*, 2011, §2.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LatticeCheck {
    /// a ⊔ b = b ⊔ a.
    Commutative,
    /// a ⊔ a = a.
    Idempotent,
    /// (a ⊔ b) ⊔ c = a ⊔ (b ⊔ c).
    Associative,
    /// An update never moves a state down the lattice: a ⊑ update(a).
    Inflationary,
    /// Replicas that have received the same updates are in the same state.
    Convergent,
    /// The value's `answer` method returns `Some` for some states, and `None` for others.
    Nontrivial,
    /// Once the value's `answer` method returns `Some` at a replica, it keeps returning the same result there.
    Monotonic,
    /// A custom check, written as a method of the value, passes in every state.
    Method {
        /// The name of the method.
        name: String,
        /// A short description of the property, for the reader.
        title: String,
    },
}

impl LatticeCheck {
    pub(super) const BUILT_IN: [Self; 7] = [
        Self::Commutative,
        Self::Idempotent,
        Self::Associative,
        Self::Inflationary,
        Self::Convergent,
        Self::Nontrivial,
        Self::Monotonic,
    ];

    /// Returns the name by which a schedule refers to this check.
    pub fn name(&self) -> &str {
        self.name_and_title().0
    }

    /// Returns a short description of the property, for the reader.
    pub fn title(&self) -> &str {
        self.name_and_title().1
    }

    fn name_and_title(&self) -> (&str, &str) {
        match self {
            Self::Commutative => ("commutative", "Commutative"),
            Self::Idempotent => ("idempotent", "Idempotent"),
            Self::Associative => ("associative", "Associative"),
            Self::Inflationary => ("inflationary", "No update goes down"),
            Self::Convergent => ("convergent", "Same updates, same state"),
            Self::Nontrivial => ("nontrivial", "Some states get a yes, and some don't"),
            Self::Monotonic => ("monotonic", "No answer is taken back"),
            Self::Method { name, title } => (name, title),
        }
    }
}

impl fmt::Display for LatticeScene {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let contents = if self.shows_contents { " contents" } else { "" };
        let first = if self.opens_on_order { " first" } else { "" };
        writeln!(
            f,
            "lattice search {} draw {}{contents}{first}: {}",
            self.search_depth,
            self.figure_depth,
            in_quotes(&self.text)
        )?;

        for updates in &self.replicas {
            f.write_str("replica")?;
            for update in updates {
                write!(f, " {}", in_quotes(update))?;
            }
            writeln!(f)?;
        }
        for check in &self.checks {
            match check {
                LatticeCheck::Method { name, title } => writeln!(f, "check {name}: {}", in_quotes(title))?,
                _ => writeln!(f, "check {}", check.name())?,
            }
        }
        if let Some(LatticeGoal { check, done }) = &self.goal {
            writeln!(f, "break {}: {}", check.name(), in_quotes(done))?;
        }
        Ok(())
    }
}
