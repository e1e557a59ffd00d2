// DOM helpers that the scripts of the playground and of the book share.

/** Creates an HTML element, as in `createElement("a", { href: "raft.html" }, "Raft")`. */
export function createElement(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  Object.assign(element, properties);
  element.append(...children);
  return element;
}

/** The controls that use keys without preventing their default, each with the keys that it uses. */
const KEYS_OF_CONTROLS = [
  ["input, textarea, select, [contenteditable]", /./],
  ["button, summary, a", /^( |Enter)$/],
  // These keys step through a run. At its last step, they must not turn the page of a book.
  ["*", /^Arrow(Left|Right)$/],
];

/**
 * Keeps the keys that an element uses from also triggering the shortcuts of the surrounding page. All others get there,
 * such as those of a presenter's remote control.
 */
export function keepOwnKeys(element) {
  for (const type of ["keydown", "keyup", "keypress"]) {
    element.addEventListener(type, (event) => {
      const [focused] = event.composedPath();
      const isForControl = KEYS_OF_CONTROLS.some(([control, keys]) => focused.closest(control) && keys.test(event.key));
      const closesMenu = event.key === "Escape" && element.shadowRoot?.querySelector(":popover-open, dialog[open]");
      if (isForControl || closesMenu || event.defaultPrevented) event.stopPropagation();
    });
  }
}

/** Returns whether `node` comes before `other` in the document. */
export function precedes(node, other) {
  return Boolean(node.compareDocumentPosition(other) & Node.DOCUMENT_POSITION_FOLLOWING);
}
