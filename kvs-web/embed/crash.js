// Detects crashes of the WebAssembly program, and builds the notice that helps readers recover. This is JavaScript
// because the program can't do anything after a panic.
import { createElement } from "../dom.js";

/**
 * The prefix of the program's file names, which tells its errors from those of other scripts on the page. It is cut
 * from a full file name so that the build inserts the release's checksum.
 */
const PROGRAM_PREFIX = "playground.js".slice(0, -".js".length);
/** The name of the error that reports a Rust panic: see kvs-web/src/ui/panic.rs. */
const PANIC = "KvsZooPanic";
/** The errors that browsers throw for a WebAssembly trap or a stack overflow. */
const TRAP = /\b(RuntimeError|RangeError|InternalError)\b/;

/**
 * Calls `listener({ text, isInWorker })` at the first crash of the program, and at the first crash of a background
 * worker. Later errors are ignored, because one crash tends to cause more.
 */
export function onCrash(listener) {
  const reportedThreads = new Set();
  addEventListener("error", ({ error, message, filename }) => {
    // The browser forwards a worker's error without the error object.
    const isInWorker = !error;
    const text = isInWorker ? `${message}\n${filename}` : `${error.name}: ${error.message}\n${error.stack ?? ""}`;
    const crash = { text, isInWorker };
    const thread = isInWorker ? "worker" : "main";
    if (!isFatal(crash) || reportedThreads.has(thread)) return;

    reportedThreads.add(thread);
    listener(crash);
  });
}

function isFatal({ text, isInWorker }) {
  if (text.includes(PANIC)) return true;
  if (!text.includes(PROGRAM_PREFIX)) return false;
  // On the main thread, the program also throws ordinary errors, such as when an author's script calls it wrongly.
  return isInWorker || TRAP.test(text);
}

/** Returns an element that says what has happened, with a link to the same run, and a report to copy. */
export function crashNotice(crash, runUrl) {
  const notice = createElement("section", { className: "crash isolated" });
  notice.setAttribute("role", "alert");
  notice.dataset.testid = "crash";

  const reopenLink = createElement("a", { href: runUrl }, "Open this run again");
  reopenLink.dataset.testid = "crash-again";
  const { copyButton, status, details } = reportControls(reportText(crash, runUrl));
  const actions = createElement("div", { className: "verbs" }, reopenLink, copyButton, status);
  if (crash.isInWorker) actions.append(createElement("button", { onclick: () => notice.remove() }, "Close"));

  const explanation = crash.isInWorker
    ? "A background worker has crashed because of a bug. You can continue, but some results may be missing."
    : "The playground has crashed because of a bug and no longer responds. The link reopens your run.";
  notice.append(createElement("p", {}, explanation), actions, details);
  return notice;
}

function reportText({ text, isInWorker }, runUrl) {
  const headline = `The KVS Zoo Playground has crashed${isInWorker ? " in a background worker" : ""}.`;
  return `${headline}\n\nRun: ${runUrl}\nBrowser: ${navigator.userAgent}\n${text}`;
}

/** Returns the collapsed `details` that hold a report, its `copyButton`, and the `status` line of that button. */
function reportControls(text) {
  const report = createElement("textarea", { readOnly: true, rows: 6, value: text });
  report.setAttribute("aria-label", "Report");
  const summary = "The report contains the error, the link to this run and the name of your browser. Nothing is sent.";
  const details = createElement("details", {}, createElement("summary", {}, summary), report);

  const status = createElement("span", { className: "hint" });
  status.setAttribute("role", "status");

  const copyButton = createElement("button", {}, "Copy a report");
  copyButton.dataset.testid = "crash-report";
  copyButton.addEventListener("click", async () => {
    try {
      await navigator.clipboard.writeText(report.value);
      status.textContent = "Copied.";
    } catch {
      // The clipboard isn't available on pages without HTTPS.
      details.open = true;
      report.select();
      status.textContent = "Press Ctrl+C to copy it (⌘C on a Mac).";
    }
  });
  return { copyButton, status, details };
}
