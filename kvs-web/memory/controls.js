// The buttons that export, import and delete the reader's saved progress. Each action returns a status message.
import { createElement } from "../dom.js";
import { addAll, clear, entries, hasUnreadableMarks, isEntry, notifyWatchers } from "./storage.js";

const VERSION = 1;
const FORMAT = `kvs-zoo progress ${VERSION}`;
const FILE_NAME = "kvs-zoo-progress.json";
/** A larger file is rejected unread, because it wouldn't fit into any browser's local storage. */
const FILE_BYTES_MAX = 30_000_000;
const STORAGE_ERRORS = {
  SecurityError: "Storage is blocked in this browser, so the book can't remember anything.",
  QuotaExceededError: "This browser's storage has no room for that file. Nothing has changed.",
};

/** Returns the buttons, and the line that says what they have done. */
export function controls() {
  const status = createElement("p", { role: "status" });
  if (hasUnreadableMarks()) {
    status.textContent =
      "Some of your progress is damaged, or comes from a later version of the book. It stays as it is.";
  }
  const withStatus = (action) => async () => {
    try {
      status.textContent = await action();
    } catch (error) {
      status.textContent = STORAGE_ERRORS[error.name] ?? `That didn't work: ${error.message}`;
    }
    notifyWatchers();
  };

  const picker = createElement("input", { type: "file", accept: ".json", hidden: true });
  // Clear the picker afterward, so that choosing the same file again fires another event.
  picker.onchange = withStatus(() => importFile(picker.files[0]).finally(() => (picker.value = "")));
  return [
    createElement("button", { name: "export", onclick: withStatus(exportFile) }, "Export to a file"),
    createElement("button", { name: "import", onclick: () => picker.click() }, "Import a file"),
    createElement("button", { name: "start-over", onclick: withStatus(startOver) }, "Start over"),
    picker,
    status,
  ];
}

function exportFile() {
  if (entries().length === 0) return "This browser has saved nothing so far.";
  const text = JSON.stringify({ format: FORMAT, entries: entries() }, null, 1);
  const href = URL.createObjectURL(new Blob([text], { type: "application/json" }));
  createElement("a", { href, download: FILE_NAME }).click();
  return `${FILE_NAME} contains your progress, your code, and your Workshop files.`;
}

async function importFile(file) {
  if (file.size > FILE_BYTES_MAX) return "That file is too large for a browser's storage. Nothing has changed.";
  const { format, entries: imported } = parse(await file.text()) ?? {};
  if (Number(/^kvs-zoo progress (\d+)$/.exec(format)?.[1]) > VERSION) {
    return "That file comes from a later version of the book. Nothing has changed.";
  }
  if (format !== FORMAT || !Array.isArray(imported) || !imported.every(isEntry)) {
    return "That file is damaged, or wasn't exported by this book. Nothing has changed.";
  }
  addAll(imported);
  return "File imported. Everything you had already solved or typed in this browser is still there.";
}

/** Returns the value of a JSON text, or null for any other text. */
function parse(text) {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

function startOver() {
  const question = "Delete your progress and all the code you typed into the book? Your Workshop files will be kept.";
  if (!confirm(question)) return "Nothing has changed.";
  clear();
  return "The book has forgotten your progress and your code. Your Workshop files are still there.";
}
