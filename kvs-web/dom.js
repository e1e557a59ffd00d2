// DOM helpers that the scripts of the playground and of the book share.

/** Creates an HTML element, as in `createElement("a", { href: "raft.html" }, "Raft")`. */
export function createElement(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  Object.assign(element, properties);
  element.append(...children);
  return element;
}

/** Keeps the keys that are pressed inside an element from triggering the shortcuts of the surrounding page. */
export function stopKeyPropagation(element) {
  for (const type of ["keydown", "keyup", "keypress"]) {
    element.addEventListener(type, (event) => event.stopPropagation());
  }
}

/** Returns whether `node` comes before `other` in the document. */
export function precedes(node, other) {
  return Boolean(node.compareDocumentPosition(other) & Node.DOCUMENT_POSITION_FOLLOWING);
}
