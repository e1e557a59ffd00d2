//! Options for what the stage shows, and for the requests that its people (the clients) can send.
//!
//! A scene's author sets the options in the scene. Without a scene, the playground derives them from the store.

use std::sync::Arc;

use kvs_player::Player;
use kvs_process::message::Call;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, Keyless, Value};
use kvs_process::process::NodeId;
use kvs_sim::Input;
use kvs_sim::schedule::{AuthorsWords, CardChoices};

use super::plot::{Story, StoryRun};
use crate::vocabulary::{plain, request_words};

/// How many clients get request buttons by default, when no scene specifies the buttons.
const PEOPLE_WITH_BUTTONS: usize = 2;

/// What a stage shows. The default shows all nodes, without buttons.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StageOptions {
    /// The names of the nodes and of the kinds of messages to leave out.
    pub hidden: Vec<String>,
    /// The request buttons to show below the clients.
    pub buttons: Vec<RequestButton>,
    /// Buttons that the stage leaves out. It still words their requests by them, and keeps room for those.
    pub unseen_buttons: Vec<RequestButton>,
    /// Short texts to show next to nodes.
    pub notes: Vec<(NodeId, String)>,
    /// Whether the servers that answered the last write and the last read are outlined.
    pub shows_quorums: bool,
    /// Whether to show the clocks of all servers, instead of only the clocks that are wrong.
    pub shows_clocks: bool,
    /// Whether a click on a link opens its menu, instead of cutting or healing it at once.
    pub has_link_menus: bool,
    /// The order of the servers, and the parts of their state to show.
    pub cards: CardChoices,
    /// The key that the scene is about. Requests leave this key out, so they say `write 1`, and not `set x to 1`.
    pub key: Option<Key>,
    /// The author's words for people and requests.
    pub words: AuthorsWords,
    /// Whether the stage is that of a scene, and not of free play.
    pub is_scene: bool,
    /// The scene's runs, for all of which the stage keeps room.
    pub story: Option<Arc<Story>>,
    /// The index of the current one.
    pub run: usize,
    /// The height in pixels beyond which the stage leaves out detail, if that isn't the height of its room.
    pub height_max: Option<u16>,
    /// Whether the frame around a scene's stage can't grow with it, so that its room is the limit.
    pub has_fixed_room: bool,
    /// Whether the picture is for paper. Its messages then rest in their places, and idle clients are left out.
    pub is_still: bool,
    /// The fields that a scene never changes. A card leaves them out, unless the author has chosen its fields.
    pub idle_fields: Vec<&'static str>,
    /// The author's solution to the open task. Its kinds of faults get buttons.
    pub authors_moves: Vec<Input>,
    /// The fault that a hint points at.
    pub marked_move: Option<Input>,
    /// The index of the request button to press next.
    pub marked_button: Option<usize>,
    /// Whether the stage currently ignores clicks.
    pub is_locked: bool,
}

/// A button with which a person sends a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestButton {
    /// The client that sends the request.
    pub client: NodeId,
    /// The request to send.
    pub call: Arc<Call>,
    /// A fixed text for the button, or `None` to show the request that the next click sends.
    ///
    /// Without a fixed text, a button that puts a number counts up: "write 1" becomes "write 2" after a click.
    pub label: Option<String>,
}

impl StageOptions {
    /// Returns the options for experimenting freely with a store: the first two clients get buttons to write and read.
    pub fn for_free_play(player: &Player) -> Self {
        Self::with_requests(player, &default_requests(player, None))
    }

    /// Like [`for_free_play`](Self::for_free_play), but about the first key that the run has put, if there is one.
    pub fn for_its_own_key(player: &Player) -> Self {
        let key = player.recording().inputs().iter().find_map(|(_, input)| match input {
            Input::Call { call, .. } => call.op.puts().first().map(|(key, _)| (*key).clone()),
            _ => None,
        });
        Self::with_requests(player, &default_requests(player, key))
    }

    fn with_requests(player: &Player, requests: &[KVSOperation]) -> Self {
        let mut buttons = Vec::new();
        for client in player.config().client_ids().take(PEOPLE_WITH_BUTTONS) {
            for op in requests {
                buttons.push(RequestButton {
                    client,
                    call: Arc::new(Call {
                        op: op.clone(),
                        to: None,
                    }),
                    label: None,
                });
            }
        }
        buttons.dedup();
        Self {
            buttons,
            ..Self::default()
        }
    }

    /// Whether the stage would rather outgrow its room than give up much detail.
    pub(super) fn prefers_detail(&self) -> bool {
        self.is_scene && !self.has_fixed_room
    }

    pub(super) fn is_main_key(&self, key: &Key) -> bool {
        self.key.as_ref() == Some(key)
    }

    /// Returns these options for a stage whose buttons are elsewhere.
    #[must_use]
    pub fn without_buttons(mut self) -> Self {
        self.unseen_buttons.append(&mut self.buttons);
        self
    }

    /// Returns these options for a picture on paper, which has no controls.
    #[must_use]
    pub fn for_paper(self) -> Self {
        Self {
            authors_moves: Vec::new(),
            height_max: None,
            has_fixed_room: false,
            is_locked: true,
            is_still: true,
            ..self.without_buttons()
        }
    }

    pub(super) fn story_run(&self) -> Option<&StoryRun> {
        self.story.as_ref()?.runs.get(self.run)
    }

    /// Words a request that a client sends to a server of her choice, or to any: in the author's words, or else in
    /// those of her button, or else in plain ones.
    pub(super) fn request_words(&self, client: NodeId, op: &KVSOperation, server: Option<NodeId>) -> String {
        // A label may name the server, as in "read in Tokyo".
        let is_same =
            |button: &&RequestButton| button.client == client && button.call.op == *op && button.call.to == server;
        let buttons = self.buttons.iter().chain(&self.unseen_buttons);
        let label = buttons.filter(is_same).find_map(|button| button.label.as_deref());
        match (self.words.of_request(op).or(label), op) {
            (Some(words), _) => words.into(),
            (None, KVSOperation::Put(key, value)) if self.is_main_key(key) => {
                format!("write {}", plain(value.as_str()))
            }
            (None, _) => request_words(op),
        }
    }

    /// Iterates over the servers that a person's buttons are explicitly addressed to.
    pub(super) fn servers_of(&self, client: NodeId) -> impl Iterator<Item = NodeId> {
        let buttons = self.buttons.iter().chain(&self.unseen_buttons);
        buttons
            .filter(move |button| button.client == client)
            .filter_map(|button| button.call.to)
    }

    /// Iterates over the buttons of a person, with their positions among all buttons.
    pub fn buttons_of(&self, client: NodeId) -> impl Iterator<Item = (usize, &RequestButton)> {
        self.buttons
            .iter()
            .enumerate()
            .filter(move |(_, button)| button.client == client)
    }
}

/// Returns a request of each basic kind that the player's store supports. The default key is `x`.
fn default_requests(player: &Player, key: Option<Key>) -> Vec<KVSOperation> {
    let config = player.config();
    let mut requests = Vec::new();
    if let Some(object) = config.workload().object() {
        // Derive the arguments from the number of inputs so far, so that they can vary from click to click.
        let inputs_done = u32::try_from(player.inputs_done()).unwrap_or(u32::MAX);
        for update in object.updates {
            requests.push(update.request((update.argument)(inputs_done + 1)));
        }
        requests.push(KVSOperation::Keyless(Keyless::Read));
    } else if let Some(key) = key.or_else(|| Key::new("x").ok())
        && let Ok(value) = Value::new("1")
    {
        requests.push(KVSOperation::Put(key.clone(), value));
        requests.push(KVSOperation::Get(key));
    }

    if config.servers_run_transactions() {
        requests.insert(0, KVSOperation::Transaction(TransactionOp::Begin));
        requests.push(KVSOperation::Transaction(TransactionOp::Commit));
    }
    requests
}

impl RequestButton {
    /// Returns the words on the button.
    pub fn text(&self, player: &Player, options: &StageOptions) -> String {
        let op = self.next_op(player);
        match (&self.label, &op) {
            (Some(label), _) => label.clone(),
            (None, KVSOperation::Get(key)) if options.is_main_key(key) && options.words.of_request(&op).is_none() => {
                "read".into()
            }
            (None, _) => options.request_words(self.client, &op, self.call.to),
        }
    }

    /// Returns the request that a click would send at the player's current moment.
    pub fn input(&self, player: &Player) -> Input {
        self.input_after(player.past_inputs().iter().map(|(_, input)| input))
    }

    /// Returns the request that a click would send after these inputs.
    pub fn input_after<'a>(&self, past: impl Iterator<Item = &'a Input>) -> Input {
        Input::call(self.client, self.op_after(past), self.call.to)
    }

    /// Returns the operation for the next click. If the button has no fixed label and puts a number, that number counts
    /// up, so that each click writes a new value.
    pub fn next_op(&self, player: &Player) -> KVSOperation {
        self.op_after(player.past_inputs().iter().map(|(_, input)| input))
    }

    fn op_after<'a>(&self, past: impl Iterator<Item = &'a Input>) -> KVSOperation {
        let (key, first) = match &self.call.op {
            KVSOperation::Put(key, value) if self.label.is_none() => (key, value),
            op => return op.clone(),
        };

        // Earlier clicks wrote their numbers in ascending order, so a single pass finds the first unused number.
        let mut value = first.clone();
        for input in past {
            if let Input::Call { call, .. } = input
                && call.op.puts().contains(&(key, &value))
            {
                value = next_number(&value).unwrap_or(value);
            }
        }
        KVSOperation::Put(key.clone(), value)
    }
}

/// Returns the number to write after `value`. Normally that is `value + 1`, but a PIN-like value such as 1111 is
/// followed by 2222. Returns `None` if the value is not a number.
fn next_number(value: &Value) -> Option<Value> {
    let number: u64 = value.as_str().parse().ok()?;
    let digits = value.as_str().as_bytes();
    let is_like_a_pin = digits.len() > 2 && digits[0] != b'9' && digits.iter().all(|digit| *digit == digits[0]);
    let step = if is_like_a_pin {
        "1".repeat(digits.len()).parse().ok()?
    } else {
        1
    };
    Value::new(&number.checked_add(step)?.to_string()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_count_up_and_words_stay() {
        let next = |text| next_number(&Value::new(text).unwrap()).map(|value| value.to_string());
        assert_eq!(next("1").as_deref(), Some("2"));
        assert_eq!(next("11").as_deref(), Some("12"));
        assert_eq!(next("1111").as_deref(), Some("2222"));
        assert_eq!(next("9999").as_deref(), Some("10000"));
        assert_eq!(next("noon"), None);
    }
}
