//! Serves the built page and the test pages, on a port that the system chooses.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;

/// The address of the built page. This process serves it until it ends.
pub(crate) fn site() -> &'static str {
    static SITE: OnceLock<Site> = OnceLock::new();
    &SITE.get_or_init(|| Site::open(built())).address
}

/// A server for a built page, with an address of its own. Browsers may cache all its files for a year.
pub(crate) struct Site {
    pub(crate) address: String,
    is_gone: Arc<AtomicBool>,
}

impl Site {
    pub(crate) fn open(dist: PathBuf) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address = listener.local_addr().expect("an address");
        let is_gone = Arc::new(AtomicBool::new(false));
        let closed = is_gone.clone();
        // One thread per connection and one connection per request, so that no request blocks another.
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                if closed.load(Ordering::SeqCst) {
                    continue;
                }
                let dist = dist.clone();
                thread::spawn(move || serve(&dist, &stream));
            }
        });
        Self {
            address: format!("http://{address}/"),
            is_gone,
        }
    }

    /// Stops answering requests.
    pub(crate) fn close(&self) {
        self.is_gone.store(true, Ordering::SeqCst);
    }
}

/// The folder of the built page.
pub(crate) fn built() -> PathBuf {
    let usual = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../dist");
    let dist = std::env::var_os("KVS_ZOO_DIST").map_or(usual, PathBuf::from);
    assert!(
        dist.join("index.html").exists(),
        "there is no built page; `scripts/test e2e` builds one"
    );
    dist
}

/// The content security policy of a strict book.
const STRICT: &str = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; img-src 'self'; \
                      connect-src 'self'; frame-src 'self'; base-uri 'none'; form-action 'none'";

/// A policy that blocks WebAssembly, as some companies do.
const NO_WASM: &str = "script-src 'self'";

/// Maps a request path to a file and its content security policy. `/no-wasm/` has the built page without WebAssembly.
/// `/a/chapter/` has the test pages, with the built page in `kvs/` below. `/other/` is the book of another author in
/// `KVS_ZOO_BOOK`. All other paths are in the built page.
fn find(dist: &Path, path: &str) -> (PathBuf, Option<&'static str>) {
    let file = |folder: PathBuf, path: &str| {
        let path = if path.is_empty() || path.ends_with('/') {
            format!("{path}index.html")
        } else {
            path.to_owned()
        };
        folder.join(path)
    };
    if let Some(page) = path.strip_prefix("/a/chapter/") {
        return match page.strip_prefix("kvs/") {
            Some(path) => (file(dist.into(), path), Some(STRICT)),
            None => (
                file(Path::new(env!("CARGO_MANIFEST_DIR")).join("pages"), page),
                Some(STRICT),
            ),
        };
    }
    if let Some(path) = path.strip_prefix("/no-wasm/") {
        return (file(dist.into(), path), Some(NO_WASM));
    }
    if let (Some(page), Ok(book)) = (path.strip_prefix("/other/"), std::env::var("KVS_ZOO_BOOK")) {
        return (file(book.into(), page), None);
    }
    (file(dist.into(), path.trim_start_matches('/')), None)
}

/// The address of a page that consists of the README's HTML.
pub(crate) const README_PAGE: &str = "/a/chapter/readme.html";

fn readme_page() -> String {
    let (_, rest) = include_str!("../../../README.md")
        .split_once("```html")
        .expect("the README has a tag");
    format!("<!doctype html>{}", rest.split_once("```").expect("its block ends").0)
}

/// Answers one request for a file.
fn serve(dist: &Path, mut stream: &TcpStream) -> std::io::Result<()> {
    let head = BufReader::new(stream)
        .lines()
        .take_while(|line| line.as_ref().is_ok_and(|line| !line.is_empty()));
    let head = head.collect::<std::io::Result<Vec<String>>>()?;
    let request = head.first().map(String::as_str).unwrap_or_default();
    let path = request
        .split(' ')
        .nth(1)
        .unwrap_or_default()
        .split(['?', '#'])
        .next()
        .unwrap_or_default();
    let (file, policy) = find(dist, path);
    let kind = match file.extension().and_then(std::ffi::OsStr::to_str) {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript",
        Some("css") => "text/css",
        Some("svg") => "image/svg+xml",
        Some("wasm") => "application/wasm",
        _ => "application/octet-stream",
    };
    let policy = policy.map_or_else(String::new, |policy| format!("Content-Security-Policy: {policy}\r\n"));
    // Like a CDN, this folder allows requests from other origins.
    let cors = if path.starts_with("/npm/") {
        "Access-Control-Allow-Origin: *\r\n"
    } else {
        ""
    };
    let content = if path == README_PAGE {
        Ok(readme_page().into_bytes())
    } else {
        std::fs::read(file)
    };
    let (status, body) = content.map_or(("404 Not Found", Vec::new()), |body| ("200 OK", body));
    let tag = {
        let mut hasher = DefaultHasher::new();
        body.hash(&mut hasher);
        format!("\"{:x}\"", hasher.finish())
    };
    let is_known = head
        .iter()
        .any(|line| line.to_lowercase() == format!("if-none-match: {tag}"));
    let status = if is_known { "304 Not Modified" } else { status };
    let cached = if status.starts_with("404") {
        "no-store"
    } else {
        "max-age=31536000"
    };
    write!(
        stream,
        "HTTP/1.1 {status}\r\n{policy}{cors}Content-Type: {kind}\r\nContent-Length: {}\r\n\
         Cache-Control: {cached}\r\nETag: {tag}\r\nConnection: close\r\n\r\n",
        body.len()
    )?;
    if !is_known {
        stream.write_all(&body)?;
    }
    stream.flush()
}
