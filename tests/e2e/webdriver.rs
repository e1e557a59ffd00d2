//! Starts a browser, and sends it commands of [WebDriver](https://www.w3.org/TR/webdriver2/), which are JSON over HTTP.
//!
//! The crates for this protocol are asynchronous, and take a minute to compile. The first tier can't afford that.

use std::io::{self, BufRead, BufReader};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};
use ureq::Agent;

/// The characters that stand for keys: see "Keyboard actions" in the standard.
pub(crate) mod key {
    pub(crate) const TAB: char = '\u{e004}';
    pub(crate) const ENTER: char = '\u{e007}';
    pub(crate) const CONTROL: char = '\u{e009}';
    pub(crate) const ESCAPE: char = '\u{e00c}';
    pub(crate) const PAGE_DOWN: char = '\u{e00f}';
    pub(crate) const HOME: char = '\u{e011}';
    pub(crate) const END: char = '\u{e010}';
    pub(crate) const LEFT: char = '\u{e012}';
    pub(crate) const RIGHT: char = '\u{e014}';
    pub(crate) const DOWN: char = '\u{e015}';
}

/// The field in which a reply has the ID of an element. The standard calls it the "web element identifier".
const ELEMENT_ID: &str = "element-6066-11e4-a52e-4f735466cecf";

/// A browser. Dropping it closes the browser, also while a failed test unwinds.
pub(crate) struct Session {
    agent: Agent,
    /// The address below which the driver takes the commands of this session.
    url: String,
    _driver: Driver,
}

impl Session {
    /// Has a driver start a browser with these capabilities.
    pub(crate) fn start(driver: Driver, capabilities: &Value) -> Self {
        // The body of a reply with an error status says what is wrong.
        let agent = Agent::config_builder()
            .http_status_as_error(false)
            .proxy(None)
            .build()
            .new_agent();
        let sessions = format!("http://127.0.0.1:{}/session", driver.port);
        let request = json!({ "capabilities": { "alwaysMatch": capabilities } });
        let session = value_of("start the browser", agent.post(&sessions).send(request.to_string()));
        let id = session["sessionId"].as_str().expect("a new session has an ID");
        Self {
            agent,
            url: format!("{sessions}/{id}"),
            _driver: driver,
        }
    }

    /// Sends a command without parameters, such as `url`. Panics if it fails.
    pub(crate) fn get(&self, command: &str) -> Value {
        value_of(command, self.agent.get(format!("{}/{command}", self.url)).call())
    }

    /// Sends a command with parameters. Panics if it fails.
    pub(crate) fn post(&self, command: &str, parameters: &Value) -> Value {
        let reply = self
            .agent
            .post(format!("{}/{command}", self.url))
            .send(parameters.to_string());
        value_of(&format!("{command} {parameters}"), reply)
    }

    /// Returns the start of the commands for the first element that a selector matches. Panics if there is none.
    pub(crate) fn element(&self, selector: &str) -> String {
        let element = self.post("element", &json!({ "using": "css selector", "value": selector }));
        format!(
            "element/{}",
            element[ELEMENT_ID].as_str().expect("an element has an ID")
        )
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        let _browser_may_be_gone = self.agent.delete(&self.url).call();
    }
}

/// Returns the result in the reply to a command.
fn value_of(command: &str, reply: Result<ureq::http::Response<ureq::Body>, ureq::Error>) -> Value {
    let reply = reply.unwrap_or_else(|error| panic!("{command}: {error}"));
    let is_success = reply.status().is_success();
    let mut body: Value = serde_json::from_reader(reply.into_body().into_reader()).expect("a driver replies in JSON");
    assert!(is_success, "{command}: {}", body["value"]["message"]);
    body["value"].take()
}

/// The process of a WebDriver server.
pub(crate) struct Driver {
    process: Child,
    port: u16,
}

impl Driver {
    /// Starts a server that doesn't say when and where it listens, such as WebKit's.
    pub(crate) fn start_silent(program: &str) -> Self {
        let free = TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr());
        let address = free.expect("a free port");
        let port = address.port();
        let process = Command::new(program)
            .arg(format!("--port={port}"))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        let mut process =
            process.unwrap_or_else(|error| panic!("{program} does not start ({error}); scripts/setup installs it"));
        while TcpStream::connect(address).is_err() {
            assert!(matches!(process.try_wait(), Ok(None)), "{program} has ended");
            thread::sleep(Duration::from_millis(30));
        }
        Self { process, port }
    }

    /// Starts the server on a free port.
    pub(crate) fn start(program: &str) -> Self {
        // Chromedriver takes a port that is free in IPv6, and ends if another program has the same one in IPv4.
        const ATTEMPTS: usize = 5;
        (0..ATTEMPTS)
            .find_map(|_| Self::try_start(program))
            .unwrap_or_else(|| panic!("{program} finds no free port"))
    }

    /// Returns None if the server ends without naming its port.
    fn try_start(program: &str) -> Option<Self> {
        let process = Command::new(program)
            .arg("--port=0")
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn();
        let mut process =
            process.unwrap_or_else(|error| panic!("{program} does not start ({error}); scripts/setup installs it"));
        let mut output = BufReader::new(process.stdout.take().expect("its output is piped"));
        let Some(port) = (&mut output)
            .lines()
            .map_while(Result::ok)
            .find_map(|line| port_in(&line))
        else {
            process.wait().expect("the driver has ended");
            return None;
        };
        // The server would block when the pipe is full.
        thread::spawn(move || io::copy(&mut output, &mut io::sink()));
        Some(Self { process, port })
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        let _may_have_ended = self.process.kill().and_then(|()| self.process.wait());
    }
}

/// Reads the line with which chromedriver or geckodriver says that it listens.
fn port_in(line: &str) -> Option<u16> {
    let (_, port) = line
        .split_once("successfully on port ")
        .or_else(|| line.split_once("Listening on 127.0.0.1:"))?;
    port.trim_end_matches('.').parse().ok()
}
