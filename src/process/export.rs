//! Runs a [`Process`] as a WebAssembly module for the page. The chapter "Your own store" describes the interface.

use std::collections::BTreeMap;
use std::panic;
use std::path::PathBuf;
use std::sync::OnceLock;

use kvs_core::process::SourceLine;
use kvs_core::server::fields;
use serde_json::{Map, Value as Json, json};

use super::host::{Hosted, Input, Output};
use super::{Process, RequestId};
use crate::data::span;
use crate::{KVSOperation, KVSResponse, KeyValue, NodeId};

/// Makes your [`Process`] a program for the page: `kvs_zoo::export!(MyServer);` in your `lib.rs`.
///
/// Build the module with this command, and drop the `.wasm` file on the editor of the page's store "Your own store":
///
/// ```sh
/// cargo rustc --release --lib --crate-type cdylib --target wasm32-unknown-unknown
/// ```
///
/// The page shows each message with the name of its variant and the line that has sent it, and each field of your
/// struct by its name. You can cut links and crash servers there, share the run as a link, and embed it in a book.
///
/// **The module contains the text of `lib.rs`,** so that the page can show it. To include other files in its place,
/// name them, relative to the file with this line: `export!(MyServer, "server.rs", "server/log.rs");`.
///
/// - Only a `Process` for [`KeyValue`](crate::KeyValue) can be exported.
/// - Servers on the page have no disk: a crash also loses what they have [saved](crate::Context::save).
/// - Messages travel as JSON, so the keys of their maps must be strings or numbers.
#[macro_export]
macro_rules! export {
    ($process:ty) => {
        $crate::export!($process, "lib.rs");
    };
    ($process:ty, $($file:literal),+ $(,)?) => {
        #[cfg(target_arch = "wasm32")]
        const _: () = {
            const SOURCES: &str = concat!($("\0", $file, "\0", include_str!($file)),+);

            #[unsafe(link_section = "kvs-zoo-sources")]
            static SECTION: [u8; SOURCES.len()] = *SOURCES.as_bytes().first_chunk().unwrap();

            #[unsafe(no_mangle)]
            extern "C" fn boot() -> Box<$crate::Module<$process>> {
                $crate::Module::<$process>::keep_panics();
                Box::new($crate::Module::new(file!(), &[$($file),+]))
            }

            #[unsafe(no_mangle)]
            extern "C" fn step(module: &mut $crate::Module<$process>, length: usize) -> usize {
                module.step(length)
            }

            #[unsafe(no_mangle)]
            extern "C" fn last_panic(module: &mut $crate::Module<$process>) -> usize {
                module.last_panic()
            }
        };
    };
}

/// The place and the message of the panic that has stopped this module.
static PANIC: OnceLock<String> = OnceLock::new();

/// The size of the buffer that the page expects at the beginning of a module's state, in bytes.
const BUFFER: usize = 131_072;
/// The field of a message's body that has content without a name.
const UNNAMED: &str = "0";

/// The state of a module.
#[repr(C)]
pub struct Module<P: Process> {
    /// The page writes the input of a step here, and reads the output.
    pub buffer: [u8; BUFFER],
    hosted: Hosted<P, KeyValue>,
    /// The files whose text the module contains, as the compiler names them.
    files: Vec<PathBuf>,
}

impl<P: Process> Module<P> {
    /// Creates a server that has not started. `files` are relative to the file `exporter`.
    pub fn new(exporter: &str, files: &[&str]) -> Self {
        let files = files.iter().map(|file| path(exporter).with_file_name(file)).collect();
        Self { buffer: [0; BUFFER], hosted: Hosted::new(NodeId(0), 0), files }
    }

    /// Keeps the message of a panic from now on. A module can't print it.
    pub fn keep_panics() {
        panic::set_hook(Box::new(|info| {
            let place = info.location().map(|place| format!(" at {place}")).unwrap_or_default();
            PANIC.get_or_init(|| format!("it panicked{place}: {}", info.payload_as_str().unwrap_or("no message")));
        }));
    }

    /// Writes the message of the panic to the buffer. Returns its length: 0 if there was none.
    pub fn last_panic(&mut self) -> usize {
        let message = PANIC.get().map_or("", String::as_str);
        self.buffer.iter_mut().zip(message.bytes()).map(|(place, byte)| *place = byte).count()
    }

    /// Handles the input of this length in the buffer. Returns the length of the output there.
    pub fn step(&mut self, length: usize) -> usize {
        let input = String::from_utf8_lossy(&self.buffer[..length]).into_owned();
        let output = match self.handle(&input).map(|lines| lines.join("\n")) {
            Ok(output) if output.len() <= BUFFER => output,
            Ok(_) => format!("stop the messages and the state of one step have more than {BUFFER} bytes"),
            Err(why) => format!("stop {why}"),
        };
        self.buffer[..output.len()].copy_from_slice(output.as_bytes());
        output.len()
    }

    /// Handles an input, `CLOCK TIME RANDOM MESSAGE`. Returns the lines of the output.
    fn handle(&mut self, input: &str) -> Result<Vec<String>, String> {
        let mut words = input.splitn(4, ' ');
        let mut number = || words.next().and_then(|word| word.parse().ok()).ok_or("the input lacks a number");
        self.hosted.prepare(number()?, number()?, number()?);
        let mut sent = Vec::new();
        let input = match words.next().filter(|line| !line.is_empty()) {
            None => Input::Wake,
            Some(line) => self.input(&serde_json::from_str(line).map_err(|why| why.to_string())?, &mut sent)?,
        };
        for (output, _, line) in self.hosted.step(input) {
            let (to, body) = match output {
                Output::Send(to, message) => (format!("n{}", to.0), to_body(&message)?),
                Output::Reply(id, response) => {
                    let mut body = match response {
                        Some(KVSResponse::PutOk) => json!({ "type": "write_ok" }),
                        Some(KVSResponse::GetResult(value)) => json!({ "type": "read_ok", "value": value }),
                        None => json!({ "type": "error", "code": 11 }),
                    };
                    body["in_reply_to"] = id.number.into();
                    (format!("c{}", id.client.0 - self.hosted.host.servers + 1), body)
                }
            };
            sent.extend(self.place(line));
            sent.push(self.message(&to, &body));
        }
        let wake = self.hosted.next_timer().map(|(due, _)| format!("wake {}", span(*due).as_us()));
        let state = self.hosted.process.iter().flat_map(|process| state(process));
        Ok(sent.into_iter().chain(wake).chain(state).collect())
    }

    /// Returns the line of the output that sends a message.
    fn message(&self, to: &str, body: &Json) -> String {
        json!({ "src": format!("n{}", self.hosted.host.me.0), "dest": to, "body": body }).to_string()
    }

    /// Returns the line of the output that says where the next message comes from. For a file that the module doesn't
    /// contain, the index is the number of files.
    fn place(&self, line: SourceLine) -> Option<String> {
        let SourceLine::Compiled(place) = line else { return None };
        let file = path(place.file());
        Some(format!("at {} {}", self.files.iter().take_while(|known| **known != file).count(), place.line()))
    }

    /// Interprets a message. Adds the reply to `init` to `sent`.
    fn input(&mut self, line: &Json, sent: &mut Vec<String>) -> Result<Input<P::Message, KVSOperation>, String> {
        // Keys and values that are whole numbers arrive as numbers.
        let text = |value: &Json| value.as_str().map_or_else(|| value.to_string(), String::from);
        let index = |name: &Json| {
            let digits = name.as_str().and_then(|name| name.get(1..));
            digits.and_then(|digits| digits.parse::<u32>().ok()).ok_or_else(|| format!("{name} is no node"))
        };
        let (body, from, host) = (&line["body"], index(&line["src"])?, &mut self.hosted.host);
        if text(&line["src"]).starts_with('n') {
            return Ok(Input::Message(NodeId(from), from_body(body)?));
        }
        let op = match body["type"].as_str() {
            Some("init") => {
                host.me = NodeId(index(&body["node_id"])?);
                host.servers = body["node_ids"].as_array().into_iter().flatten().map(|_| 1).sum();
                let reply = json!({ "type": "init_ok", "in_reply_to": body["msg_id"] });
                sent.push(self.message(&text(&line["src"]), &reply));
                return Ok(Input::Boot);
            }
            Some("read") => KVSOperation::Get(text(&body["key"])),
            Some("write") => KVSOperation::Put(text(&body["key"]), text(&body["value"])),
            _ => {
                return Err(format!(
                    "a `Process` takes reads and writes, not {}: set workload=read-write",
                    body["type"]
                ));
            }
        };
        let number = body["msg_id"].as_u64().ok_or("the request has no msg_id")?;
        Ok(Input::Request(RequestId { client: NodeId(host.servers + from - 1), number }, op))
    }
}

/// Converts the name of a file, which a compiler on Windows writes with backslashes.
fn path(file: &str) -> PathBuf {
    file.replace('\\', "/").into()
}

/// Returns the lines of the output that show a server: each field as a variable, and its values as rows. Without
/// values, the fields are the rows.
fn state<P: Process>(process: &P) -> Vec<String> {
    let fields = fields(process);
    let is_name = |name: &str| name.chars().all(|sign| sign.is_alphanumeric() || sign == '_');
    let named = |field| str::split_once(field, ": ").filter(|(name, _)| is_name(name)).unwrap_or(("state", field));
    let fields: Vec<(&str, &str)> = fields.iter().map(String::as_str).map(named).collect();
    // The last value of a key counts.
    let values = Vec::from_iter(BTreeMap::from_iter(process.values()));
    let rows = if values.is_empty() { &fields } else { &values };
    let rows = rows.iter().map(|(key, value)| format!("row {key} = {value}").replace('\n', " "));
    rows.chain(fields.iter().map(|(name, value)| format!("var {name} {value}"))).collect()
}

/// Converts a message to a body whose `type` is the name of its variant, beside the fields of that.
fn to_body<T: crate::Data>(message: &T) -> Result<Json, String> {
    let whole = serde_json::to_value(message).map_err(|why| format!("{message:?} is no JSON: {why}"))?;
    let name: String = format!("{message:?}").chars().take_while(|sign| sign.is_alphanumeric()).collect();
    let mut body = match whole.get(&name) {
        _ if whole == name => Map::new(),
        Some(Json::Object(fields)) if !fields.contains_key("type") => fields.clone(),
        content => Map::from_iter([(UNNAMED.into(), content.unwrap_or(&whole).clone())]),
    };
    body.insert("type".into(), name.into());
    Ok(body.into())
}

/// Reverses [`to_body`].
fn from_body<T: crate::Data>(body: &Json) -> Result<T, String> {
    let mut fields = body.as_object().cloned().unwrap_or_default();
    let name = fields.remove("type").unwrap_or_default();
    let tag = name.as_str().unwrap_or_default();
    let forms = [json!({ tag: fields }), json!({ tag: body[UNNAMED] }), body[UNNAMED].clone(), name.clone()];
    // Two forms can fit a type with optional parts. The right one gives this body again.
    let mut messages = forms.into_iter().filter_map(|form| serde_json::from_value(form).ok());
    messages.find(|message| to_body(message).as_ref() == Ok(body)).ok_or_else(|| format!("can't read {body}"))
}
