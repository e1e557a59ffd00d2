use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvs_core::zoo::Architecture;
use kvs_maelstrom::{Program, ProgramServer, ProgramStore, Workload};
use wasm_bindgen::prelude::*;
use web_sys::Element;
use yew::prelude::*;

use super::challenges;
use super::search::SearchPanel;
use crate::model::embed::EmbedError;
use crate::model::sentence;
use crate::ui::program::{Editor, OnChange, ProgramChallenge, open_editor};
use crate::ui::shared_player::SharedPlayer;
use kvs_draw::command::Command;
use kvs_draw::player::Player;

#[derive(Properties, PartialEq)]
pub struct ProgramPanelProps {
    pub store: SharedPlayer,
    pub send: Callback<Command>,
}

/// The pause after the last key until the run is repeated with the new program.
const AFTER_MS: u32 = 250;

/// An open editor, and the function that it calls after an edit.
struct OpenEditor {
    editor: Editor,
    _on_change: Closure<OnChange>,
}

/// A program, and the index of its challenge.
type ShownProgram = (Rc<str>, Option<usize>);

/// The task that a cluster belongs to, and which other versions of its program there are.
#[derive(Clone, PartialEq)]
struct ProgramVersions {
    task: Option<ProgramChallenge>,
    /// The index of the challenge. None for the user's own task.
    present: Option<usize>,
    /// Whether the user has written another program for this task.
    has_other: bool,
    /// Whether the program isn't the one that the challenge begins with.
    has_changed: bool,
}

impl ProgramVersions {
    fn new(challenges: &[ProgramChallenge], now: &Architecture) -> Self {
        let present = challenges.iter().position(|challenge| challenge.is_of(now));
        let task = ProgramChallenge::of(challenges, now);
        let shown = now.program().map_or("", Program::as_str);
        let has_other = task.as_ref().is_some_and(|task| task.has_other(shown));
        let has_changed = present.is_some_and(|index| challenges[index].start() != now);
        Self { task, present, has_other, has_changed }
    }
}

#[derive(Default)]
struct Edits {
    /// The program that the editor sent to the run last. The user may have typed more since.
    sent: Option<ShownProgram>,
    /// The newest program, if the run doesn't have it yet, and the index of its challenge.
    pending: Option<(Program, Option<usize>)>,
    /// Sends the newest program.
    timer: Option<Timeout>,
}

/// Sends the newest program to the run, unless the run has it.
fn send_pending(edits: &RefCell<Edits>, store: &SharedPlayer, send: &Callback<Command>) -> Option<Program> {
    let (program, index) = edits.borrow_mut().pending.take()?;
    edits.borrow_mut().sent = Some((program.as_str().into(), index));
    let now = store.read(|player| player.architecture().clone());
    let next = now.clone().running(program.clone());
    // With the first program that may use services, a new run begins, because these are one more node.
    let has_new_node = now.program() != Some(&program) && next.servers != now.servers;
    send.emit(if has_new_node { Command::Compose(next.into()) } else { Command::SetSource(program.as_str().into()) });
    Some(program)
}

impl Drop for OpenEditor {
    fn drop(&mut self) {
        self.editor.close();
    }
}

/// The editor for the program of the user's own store. Each edit repeats the run with the new program.
#[component]
pub fn ProgramPanel(props: &ProgramPanelProps) -> Html {
    let container = use_node_ref();
    let open = use_mut_ref(|| None::<OpenEditor>);
    let is_too_long = use_state(|| false);
    let challenges = use_memo((), |()| ProgramChallenge::all());
    let (text, stopped) = props.store.read(|player| (text(player), stopped(player)));
    let architecture = props.store.read(|player| player.architecture().clone());
    let workload = architecture.task().map_or(Workload::ReadWrite, |task| task.workload);
    // Not in each frame of a run that plays.
    let task = use_memo(architecture, |now| ProgramVersions::new(&challenges, now));
    let present = task.present;
    // Setting it renders the menu again, with a tick at the solved challenge.
    let passed = use_state(|| None::<usize>);
    let edits = use_mut_ref(Edits::default);
    {
        let (container, open, edits, text) = (container.clone(), open.clone(), edits.clone(), text.clone());
        let (send, store, is_too_long) = (props.send.clone(), props.store.clone(), is_too_long.clone());
        let (challenges, edits, left) = (challenges.clone(), edits.clone(), edits.clone());
        use_effect_with((), move |()| {
            let on_change = Closure::<OnChange>::new(move |text: String, before: String| {
                let program = Program::new(&text);
                is_too_long.set(program.is_none());
                let now = store.read(|player| player.architecture().clone());
                if program.is_some()
                    && let Some(task) = ProgramChallenge::of(&challenges, &now)
                {
                    task.remember(&text, &before);
                }
                let present = challenges.iter().position(|each| each.is_of(&now));
                let timer = {
                    let (edits, store, send) = (edits.clone(), store.clone(), send.clone());
                    Timeout::new(AFTER_MS, move || drop(send_pending(&edits, &store, &send)))
                };
                let mut edits = edits.borrow_mut();
                (edits.pending, edits.timer) = (program.map(|program| (program, present)), Some(timer));
            });
            if let Some(element) = container.cast::<Element>() {
                let editor = open_editor(&element, &text, &on_change);
                *open.borrow_mut() = editor.map(|editor| OpenEditor { editor, _on_change: on_change });
            }
            move || drop((open.borrow_mut().take(), left.take()))
        });
    }
    {
        let (open, edits) = (open.clone(), edits.clone());
        use_effect_with((text.clone(), present), move |shown| {
            if edits.borrow().sent.as_ref() == Some(shown) {
                return;
            }
            // Another run is open, for example by a link, by Undo or by the next challenge.
            edits.take();
            if let Some(OpenEditor { editor, .. }) = &*open.borrow() {
                editor.set_text(&shown.0);
            }
        });
    }
    {
        let stopped = stopped.clone();
        use_effect_with(stopped, move |stopped| {
            if let Some(OpenEditor { editor, .. }) = &*open.borrow() {
                let (line, why) = stopped.as_deref().map_or((None, ""), |(_, why)| position_of(why));
                editor.mark(line, why);
            }
        });
    }
    let on_passed = present.map(|index| {
        let (challenges, passed) = (challenges.clone(), passed.clone());
        Callback::from(move |()| {
            challenges[index].solve();
            passed.set(Some(index));
        })
    });
    let newest = {
        let (store, send) = (props.store.clone(), props.send.clone());
        Callback::from(move |()| send_pending(&edits, &store, &send))
    };
    let on_next = present.map(|index| index + 1).filter(|next| *next < challenges.len()).map(|next| {
        let (challenges, send) = (challenges.clone(), props.send.clone());
        Callback::from(move |_: MouseEvent| challenges::begin(&challenges, Some(next), &send))
    });
    let says = match stopped.as_deref() {
        _ if *is_too_long => Some(sentence(&EmbedError::LongProgram.to_string())),
        Some((name, why)) => Some(sentence(&format!("The program of {name} has stopped: {why}"))),
        None => None,
    };
    html! {
        <section class="panel program" aria-labelledby="program-title">
            <header>
                <h2 id="program-title">{ "Program of each server" }</h2>
                { versions(&task, &text, &newest, &props.send) }
            </header>
            { challenges::challenges(&challenges, present, &props.send) }
            <div class="editor" ref={container} data-testid="editor"></div>
            <p class="trouble" role="status" data-testid="program-trouble">{ says }</p>
            <SearchPanel store={props.store.clone()} send={props.send.clone()} {newest} on_passed={on_passed}
                on_next={on_next} />
            { protocol(workload) }
        </section>
    }
}

/// Buttons that replace the program by another version.
fn versions(
    task: &ProgramVersions,
    shown: &Rc<str>,
    newest: &Callback<(), Option<Program>>,
    send: &Callback<Command>,
) -> Html {
    let compose = |begin: fn(&ProgramChallenge, &str) -> Architecture| {
        let (task, shown, newest, send) = (task.clone(), shown.clone(), newest.clone(), send.clone());
        move |_: MouseEvent| {
            let newest = newest.emit(());
            let shown = newest.as_ref().map_or(&*shown, Program::as_str);
            if let Some(task) = &task.task {
                send.emit(Command::Compose(Box::new(begin(task, shown))));
            }
        }
    };
    html! {
        if task.has_other || task.has_changed {
            <div class="verbs small">
                if task.has_other {
                    <button class="quiet" data-testid="own-program" onclick={compose(ProgramChallenge::go_back)}
                        title="Shows the program that you had here before. The present one is kept: click again to \
                               return to it.">{ "Back to my program" }</button>
                }
                if task.has_changed {
                    <button class="quiet" data-testid="start-over" onclick={compose(|task, _| task.start().clone())}
                        title="Shows the program that this challenge begins with. Yours is kept.">
                        { "Start over" }</button>
                }
            </div>
        }
    }
}

/// What a program reads and prints.
fn protocol(workload: Workload) -> Html {
    const KEYS: [(&str, &str, &str); 3] = [
        ("read", "key", "read_ok with value"),
        ("write", "key, value", "write_ok"),
        ("cas", "key, from, to", "cas_ok"),
    ];
    let messages: &[(&str, &str, &str)] = match workload {
        Workload::ReadWrite => &KEYS[..2],
        Workload::LinKv => &KEYS,
        Workload::Echo => &[("echo", "echo", "echo_ok with echo")],
        Workload::UniqueIds => &[("generate", "", "generate_ok with id")],
        Workload::Broadcast => &[
            ("topology", "topology", "topology_ok"),
            ("broadcast", "message", "broadcast_ok"),
            ("read", "", "read_ok with messages, a list"),
        ],
        Workload::GSet => &[("add", "element", "add_ok"), ("read", "", "read_ok with value, a list")],
        Workload::GCounter | Workload::PnCounter => {
            &[("add", "delta", "add_ok"), ("read", "", "read_ok with value, a number")]
        }
        Workload::TxnRwRegister => &[(
            "txn",
            "txn: a list of [\"r\", key, null] and [\"w\", key, value]",
            "txn_ok with txn, in which each read has its value",
        )],
        Workload::TxnListAppend => &[(
            "txn",
            "txn: a list of [\"r\", key, null] and [\"append\", key, value]",
            "txn_ok with txn, in which each read has its list",
        )],
        Workload::Kafka => &[
            ("send", "key, msg", "send_ok with offset"),
            ("poll", "offsets", "poll_ok with msgs"),
            ("commit_offsets", "offsets", "commit_offsets_ok"),
            ("list_committed_offsets", "keys", "list_committed_offsets_ok with offsets"),
        ],
    };
    let init = ("init", "node_id, node_ids", "init_ok");
    html! {
        <details class="protocol">
            <summary>{ "Which messages does it get?" }</summary>
            <p>
                { "A program reads one message per line, in JSON, and sends one with " }<code>{ "console.log" }</code>
                { ". It must answer these:" }
            </p>
            <table>
                <tr><th>{ "type" }</th><th>{ "fields" }</th><th>{ "reply" }</th></tr>
                { for [init].iter().chain(messages).map(|(name, fields, reply)| html! {
                    <tr><td><code>{ name }</code></td><td>{ fields }</td><td>{ reply }</td></tr>
                }) }
            </table>
            <p>
                { "A reply has the " }<code>{ "msg_id" }</code>{ " of its request in " }<code>{ "in_reply_to" }</code>
                { ". Servers can send each other any other type. Print other text with console.error: it appears in \
                the event log." }
            </p>
            <p>{ "Timers, " }<code>{ "Date.now" }</code>{ " and " }<code>{ "Math.random" }</code>
            { " follow the simulated run. This is the " }
                <a href="https://github.com/jepsen-io/maelstrom/blob/main/doc/protocol.md" target="_blank"
                    rel="noopener">{ "protocol of Maelstrom" }</a>{ ", so the same program runs there, too." }</p>
        </details>
    }
}

fn text(player: &Player) -> Rc<str> {
    player.architecture().program().map_or_else(Rc::default, |program| program.as_str().into())
}

/// Returns the first server whose program has stopped, and why.
fn stopped(player: &Player) -> Option<Rc<(String, String)>> {
    let mut servers = player.architecture().server_ids();
    servers.find_map(|server| {
        let why = player.world().node(server).get::<ProgramServer>()?.stopped()?;
        Some(Rc::new((player.names().name(server).into(), why.into())))
    })
}

/// Splits `line 3: TypeError: …` into the line and the rest.
fn position_of(why: &str) -> (Option<u32>, &str) {
    let parts = why.strip_prefix("line ").and_then(|rest| rest.split_once(": "));
    match parts.and_then(|(line, rest)| Some((line.parse().ok()?, rest))) {
        Some((line, rest)) => (Some(line), rest),
        None => (Some(1), why),
    }
}
