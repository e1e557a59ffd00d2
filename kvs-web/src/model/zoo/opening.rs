//! The prepared run with which a store opens, to show what is special about that store.
//!
//! A store's [`opening`](kvs_process::store::StoreInfo::opening) is a schedule. It is played up to its first caption.
//! From there on, the reader is in control, and the schedule's task suggests what to try. The schedule also defines the
//! buttons for requests and experiments.

use kvs_draw::stage::{RequestButton, StageOptions};
use kvs_lesson::task::{Progress, has_effect};
use kvs_player::Player;
use kvs_process::message::{Call, Caption};
use kvs_process::model::{KVSOperation, ObjectType, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, Names, Store};
use kvs_process::time::Time;
use kvs_sim::check::play_within;
use kvs_sim::schedule::{AuthorsWords, Line, LineError, RunLimits, SceneHeader, Schedule, Statement, Task};
use kvs_sim::{Input, Recording};

use super::translate::translate_request;

/// The work that a page does at once when it opens a run. Most runs need less, so their first picture is the right one.
pub const OPENING_WORK: u64 = 10_000;

/// A phone has no room for the buttons of more clients than this.
const CLIENTS_WITH_BUTTONS_MAX: u32 = 4;
/// The values that put buttons cycle through, so that every press changes the stored value. For example, a button that
/// the schedule defines as a put of `milk` writes `tea` on its second press.
const GROCERIES: [[&str; 4]; 2] = [["milk", "tea", "jam", "oats"], ["eggs", "rice", "figs", "nuts"]];

/// A store's opening, played up to the point where the reader takes over.
#[derive(Debug, PartialEq)]
pub struct Opening {
    pub(crate) recording: Recording,
    /// The moment at which the reader takes over.
    pub(crate) end: Time,
    pub(crate) header: SceneHeader,
    caption: Caption,
    task: Option<Task>,
    /// The inputs that come after the task in the schedule.
    solution: Vec<Input>,
}

/// How far the reader has come in the task of an opening.
pub enum TaskState<'a> {
    /// There is more to do.
    Open {
        /// The text of the task.
        question: &'a str,
        /// The next input of the solution.
        step: &'a Input,
    },
    /// The reader has just taken the last step. This is the task's closing text.
    Done(&'a str),
    /// The reader has taken all steps, and has made further requests since.
    Past,
}

/// A button of an opening that plays something other than a single request, such as a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExperimentButton {
    /// The text on the button.
    pub label: String,
    /// The schedule statements to play, one per line.
    pub statements: String,
}

impl Opening {
    /// Plays a store's opening up to its first caption. `None` if the store has no opening, or if the opening fails.
    pub fn new(store: &Store, catalog: &Catalog) -> Option<Self> {
        let schedule = Schedule::parse(store.opening, catalog).ok()?;
        Self::from_schedule(schedule)
            .ok()
            .filter(|opening| !opening.caption.headline.is_empty())
    }

    /// Plays a schedule up to its first caption, or to its end if it has none.
    pub(crate) fn from_schedule(mut schedule: Schedule) -> Result<Self, LineError> {
        let is_caption = |line: &Line| matches!(line.statement, Statement::Say(_));
        let first_caption = schedule
            .lines
            .iter()
            .position(is_caption)
            .unwrap_or(schedule.lines.len());

        // Cut the schedule at its first caption. The rest isn't played, and only supplies the text and the solution.
        let mut captions = Vec::new();
        let mut task = None;
        let mut solution = Vec::new();
        for line in schedule.lines.split_off(first_caption) {
            match line.statement {
                Statement::Say(caption) => captions.push(caption),
                Statement::Task(suggested) => task = Some(suggested),
                _ if task.is_none() => {}
                Statement::Act(input) => solution.push(input),
                Statement::Call { client, call, .. } => solution.push(Input::Call { client, call }),
                _ => {}
            }
        }

        schedule.config.name_by_site();
        let outcome = play_within(RunLimits::BROWSER, &schedule, &mut ());
        if let Some(failure) = outcome.failure {
            return Err(failure);
        }
        let caption = match captions.split_first() {
            Some((headline, reason)) => Caption::new(headline).because(reason.join(" ")),
            None => Caption::default(),
        };
        Ok(Self {
            recording: outcome.recording,
            end: outcome.end,
            header: schedule.header,
            caption,
            task,
            solution,
        })
    }

    /// Finds the opening that `run` began with. The candidates are the openings of the run's own store and of the
    /// default store.
    ///
    /// An opening is recognized by the key of its first write. This way, a run keeps its buttons after a reload or in a
    /// shared link, even if the reader has changed the store's parts or options.
    pub fn recognize(run: &Recording, catalog: &Catalog) -> Option<Self> {
        // Return early if the run has no writes. No opening can match then, so there is no need to simulate them.
        writes(run).next()?;

        let stores = run.config.store.clone().into_iter().chain([catalog.default_store()]);
        stores
            .filter_map(|store| Self::new(&store, catalog))
            .find(|opening| opening.shares_key_with(run))
    }

    /// Whether `run` writes the key of this opening's first write, translated for the run's store.
    fn shares_key_with(&self, run: &Recording) -> bool {
        let original = &self.recording;
        let Some((client, op)) = writes(original).next() else {
            return false;
        };
        let first_write = translate_request(op, client, &original.config, &run.config);
        writes(run).any(|(_, op)| *op == first_write || (op.key().is_some() && op.key() == first_write.key()))
    }

    /// Returns the caption, or `None` if there is none, or once the reader has changed the run.
    pub fn caption(&self, run: &Recording) -> Option<&Caption> {
        (self.is_unchanged(run) && !self.caption.headline.is_empty()).then_some(&self.caption)
    }

    /// Returns the state of the task, if there is one. It ends with another store or another fault, for which its texts
    /// could be false.
    pub fn task_state(&self, player: &Player) -> Option<TaskState<'_>> {
        let task = self.task.as_ref()?;
        let original = &self.recording;
        if *player.config() != original.config {
            return None;
        }

        let actions = player.past_inputs().strip_prefix(original.inputs())?;
        let progress = Progress::new(&self.solution, actions.iter().map(|(_, input)| input));
        if progress.has_strayed {
            return None;
        }
        // The reader may have taken the steps in another order.
        let is_possible = |step: &&Input| player.sim().check(step).is_ok() && has_effect(step, player.world());
        match progress.remaining.iter().find(is_possible) {
            Some(step) => Some(TaskState::Open {
                question: &task.text,
                step,
            }),
            None if progress.is_on_track => task.done.as_deref().map(TaskState::Done),
            None => (progress.remaining.is_empty() && task.done.is_some()).then_some(TaskState::Past),
        }
    }

    /// Returns how many of a run's first inputs come from this opening. After a restart, none do.
    pub(crate) fn inputs_in(&self, run: &Recording) -> usize {
        // A change of the store renumbers the nodes in the inputs, so only compare their times.
        let pairs = self.recording.inputs().iter().zip(run.inputs());
        pairs
            .take_while(|((prepared, _), (actual, _))| prepared.time == actual.time)
            .count()
    }

    /// Whether the schedule has a caption, a task or a button.
    pub(crate) fn has_words(&self) -> bool {
        !self.caption.headline.is_empty() || self.task.is_some() || !self.header.buttons.is_empty()
    }

    /// Whether a run is this opening, without a change.
    pub fn is_unchanged(&self, run: &Recording) -> bool {
        *run == self.recording
    }

    /// Returns the opening's experiment buttons. Returns none if `run` uses a different store than the opening, because
    /// the experiments rely on that store's features.
    pub fn experiments(&self, run: &Recording) -> Vec<ExperimentButton> {
        let original = &self.recording.config;
        if original.name() != run.config.name() {
            return Vec::new();
        }

        let names = Names::new(original);
        let mut experiments = Vec::new();
        for button in &self.header.buttons {
            if let Some(label) = button.label.clone()
                && !button.is_single_request()
            {
                let lines: Vec<String> = button
                    .statements
                    .iter()
                    .map(|statement| statement.text(&names))
                    .collect();
                experiments.push(ExperimentButton {
                    label,
                    statements: lines.join("\n"),
                });
            }
        }
        experiments
    }

    /// Returns the options of the stage, with the request buttons translated for the player's current store.
    pub fn stage_options(&self, player: &Player) -> StageOptions {
        let mut buttons = self.request_buttons(player);
        // A client without buttons, such as one whom the reader has added, gets the first client's requests.
        if player.config().clients <= CLIENTS_WITH_BUTTONS_MAX {
            let mut added: Vec<NodeId> = player.config().client_ids().collect();
            added.retain(|client| buttons.iter().all(|button| button.client != *client));
            let first: Vec<RequestButton> = buttons
                .iter()
                .filter(|button| button.client == buttons[0].client)
                .cloned()
                .collect();
            for client in added {
                buttons.extend(first.iter().map(|button| RequestButton {
                    client,
                    ..button.clone()
                }));
            }
        }

        // If all buttons and writes use the same key, the stage shows values without repeating that key.
        let mut keys: Vec<_> = buttons.iter().map(|button| button.call.op.key()).collect();
        keys.extend(writes(player.recording()).filter_map(|(_, op)| op.key()).map(Some));
        keys.dedup();
        let key = match &keys[..] {
            // Requests without a key go to a single object, such as a counter.
            [None] => player.config().workload().object().map(ObjectType::key),
            [only] => only.cloned(),
            _ => None,
        };
        StageOptions {
            words: words_for_groceries(&buttons),
            buttons,
            key,
            shows_quorums: self.header.shows_quorums,
            ..StageOptions::default()
        }
    }

    fn request_buttons(&self, player: &Player) -> Vec<RequestButton> {
        let original = &self.recording.config;
        let config = player.config();
        let mut buttons = Vec::new();
        for button in &self.header.buttons {
            let [
                Statement::Call {
                    client: original_client,
                    call,
                    ..
                },
            ] = &button.statements[..]
            else {
                continue;
            };
            // Client IDs follow the server IDs, so they shift when the reader changes the number of servers.
            let client = NodeId(original_client.0 - original.servers + config.servers);
            let (original_op, original_label) = match next_grocery(&call.op, client, player) {
                Some((op, grocery)) => (op, Some(format!("put {grocery}"))),
                None => (call.op.clone(), button.label.clone()),
            };

            let op = translate_request(&original_op, *original_client, original, config);
            // A label such as "put milk" would be wrong for a request that now increments a counter.
            let label = if op == original_op { original_label } else { None };
            buttons.push(RequestButton {
                client,
                call: Call { op, to: None }.into(),
                label,
            });
        }
        buttons
    }
}

/// Lets a card call a put what its button did, although that has gone on to the next grocery.
fn words_for_groceries(buttons: &[RequestButton]) -> AuthorsWords {
    let mut words = AuthorsWords::default();
    for button in buttons {
        if let KVSOperation::Put(key, value) = &button.call.op
            && let Some(list) = GROCERIES.iter().find(|list| list.contains(&value.as_str()))
        {
            let entry = |grocery: &str| {
                (
                    KVSOperation::Put(key.clone(), Value::abridged(grocery)),
                    format!("put {grocery}"),
                )
            };
            words.requests.extend(list.map(entry));
        }
    }
    words
}

/// Picks the value for the next press of a put button, and returns the put along with that value. For example, if `op`
/// puts `milk` and `client` has written that key once, the next value is `tea`. `None` unless `op` puts the first item
/// of a list in [`GROCERIES`].
fn next_grocery(op: &KVSOperation, client: NodeId, player: &Player) -> Option<(KVSOperation, &'static str)> {
    let KVSOperation::Put(key, value) = op else { return None };
    let list = GROCERIES.iter().find(|list| list[0] == value.as_str())?;
    let done = &player.recording().inputs()[..player.inputs_done()];
    let is_own_put = |input: &Input| match input {
        Input::Call { client: caller, call } => {
            // The put may have been translated into an update of a set or a counter, which has no key.
            *caller == client && call.op.is_write() && call.op.key().is_none_or(|written| written == key)
        }
        _ => false,
    };
    let puts_done = done.iter().filter(|(_, input)| is_own_put(input)).count();
    let grocery = list[puts_done % list.len()];
    Some((KVSOperation::Put(key.clone(), Value::abridged(grocery)), grocery))
}

fn writes(run: &Recording) -> impl Iterator<Item = (NodeId, &KVSOperation)> {
    run.inputs().iter().filter_map(|(_, input)| match input {
        Input::Call { client, call } if call.op.is_write() => Some((*client, &call.op)),
        _ => None,
    })
}
